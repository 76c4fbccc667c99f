#include "tools/skein/migrate/volume_folder.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "runtime/containers/files/root_fs.h"
#include "tools/skein/format/json_part.h"

namespace skein::cli {
namespace {

// The process that listens on the socket, which may be in other namespaces; 0: it is not visible from here.
pid_t listener_on(const std::string& socket) {
  const UniqueFd fd{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  socket.copy(address.sun_path, sizeof address.sun_path - 1);
  ucred peer{};
  socklen_t size = sizeof peer;
  if (!fd || ::connect(fd.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0 ||
      ::getsockopt(fd.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0)
    return 0;
  return peer.pid;
}

}  // namespace

// A forwarded socket has a listener here, too, but only the engine has created a directory for the new container.
UniqueFd open_volume(EngineClient& engine, const std::string& socket, const std::string& holder) {
  const auto info = engine.get("/info");
  const auto container = engine.get("/containers/" + holder + "/json");
  const pid_t listener = listener_on(socket);
  if (!info || !container || listener == 0 || part(*container, "Mounts").empty()) return {};
  const std::string root = "/proc/" + std::to_string(listener) + "/root";
  const std::string own = text_part(*info, "DockerRootDir") + "/containers/" + holder;
  if (!open_in_root(root, own, O_PATH | O_DIRECTORY)) return {};
  return open_in_root(root, text_part(part(*container, "Mounts").front(), "Source"), O_RDONLY | O_DIRECTORY);
}

}  // namespace skein::cli
