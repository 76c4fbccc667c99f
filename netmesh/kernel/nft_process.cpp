#include "netmesh/kernel/nft_process.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <libnftnl/table.h>
#include <nftables/libnftables.h>
#include <sched.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <map>
#include <mutex>
#include <optional>
#include <string_view>
#include <system_error>

#include "events/base/files.h"
#include "netmesh/plan/names.h"

// libnftables collects the kernel's tables with this function of libnftnl, and then reads the sets of all that it has
// collected. Version 1.0.6 crashes on a set that 1.1.2 or later has written. So it gets only our table.
extern "C" [[gnu::visibility("default")]] void nftnl_table_list_add_tail(nftnl_table* r, nftnl_table_list* list) {
  if (std::string_view{::nftnl_table_get_str(r, NFTNL_TABLE_NAME)} == skein::mesh::kTable)
    ::nftnl_table_list_add(r, list);
  else
    ::nftnl_table_free(r);
}

namespace skein::mesh {
namespace {

constexpr const char* kNftProcessName = "skein-nftables";
constexpr timeval kNftAnswerTime{120, 0}, kNftIdleTime{10, 0};
constexpr int kNftNice = -5;  // as the sweep that waits for it

// A request is the id of a session with two descriptors: its namespace, and a file with the command. The output or the
// error replaces the command, and the answer is one byte, 1 for success. An id without descriptors ends the session.
struct NftRequest {
  explicit NftRequest(std::uint64_t session = 0) : id{session} {}
  NftRequest(const NftRequest&) = delete;
  NftRequest& operator=(const NftRequest&) = delete;

  using Files = std::array<int, 2>;
  std::uint64_t id;
  iovec data{&id, sizeof id};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(Files))> control{};
  msghdr header{nullptr, 0, &data, 1, control.data(), control.size(), 0};
};

bool replace_content(int file, std::string_view text) {
  return ::ftruncate(file, 0) == 0 && ::pwrite(file, text.data(), text.size(), 0) == std::ssize(text) &&
         ::lseek(file, 0, SEEK_SET) == 0;
}

// ---- in the process ----

bool run_in_library(nft_ctx*& context, int netns, int file) {
  const std::optional<std::string> command = read_all(file);
  if (!command || ::setns(netns, CLONE_NEWNET) != 0) return false;
  if (context == nullptr) {
    context = ::nft_ctx_new(NFT_CTX_DEFAULT);
    ::nft_ctx_output_set_flags(context, NFT_CTX_OUTPUT_JSON | NFT_CTX_OUTPUT_NUMERIC_PROTO);
    ::nft_ctx_buffer_output(context);
    ::nft_ctx_buffer_error(context);
  }
  const bool has_worked = ::nft_run_cmd_from_buffer(context, command->c_str()) == 0;
  const std::string_view output = ::nft_ctx_get_output_buffer(context), error = ::nft_ctx_get_error_buffer(context);
  return replace_content(file, has_worked ? output : error) && has_worked;
}

// Between commands it is in an empty namespace, so that it keeps none of a task alive.
[[noreturn]] void serve_nft_requests(int connection) {
  ::prctl(PR_SET_NAME, kNftProcessName);
  ::setpriority(PRIO_PROCESS, 0, kNftNice);
  ::unshare(CLONE_NEWNET);
  const UniqueFd home{::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC)};
  std::map<std::uint64_t, nft_ctx*> contexts;
  ::setsockopt(connection, SOL_SOCKET, SO_RCVTIMEO, &kNftIdleTime, sizeof kNftIdleTime);
  for (;;) {
    NftRequest request;
    const ssize_t got = TEMP_FAILURE_RETRY(::recvmsg(connection, &request.header, 0));
    // After the shutdown, a request is either here already or cannot be sent.
    if (got < 0 && errno == EAGAIN && ::shutdown(connection, SHUT_RD) == 0) continue;
    if (got <= 0) ::_exit(0);
    if (const cmsghdr* part = CMSG_FIRSTHDR(&request.header)) {
      NftRequest::Files files{};
      std::memcpy(files.data(), CMSG_DATA(part), sizeof files);
      const UniqueFd netns{files[0]}, text{files[1]};
      const bool has_worked = run_in_library(contexts[request.id], netns.get(), text.get());
      ::setns(home.get(), CLONE_NEWNET);
      ::send(connection, &has_worked, 1, MSG_NOSIGNAL);
    } else if (const auto ended = contexts.extract(request.id); ended && ended.mapped() != nullptr) {
      ::nft_ctx_free(ended.mapped());
    }
  }
}

// Runs before main(), so that every program with a mesh can be that process. It forks, so nobody has to wait for its
// end.
[[gnu::constructor(101)]] void become_nft_process(int count, char** arguments) {
  if (count != 1 || std::string_view{arguments[0]} != kNftProcessName) return;
  if (::fork() != 0) ::_exit(0);
  serve_nft_requests(STDIN_FILENO);
}

// ---- in its parent ----

Refusal nft_failure(const char* what) {
  return {Errc::fault, fmt::format("nftables: {}: {}", what, std::generic_category().message(errno))};
}

class NftProcess {
 public:
  std::uint64_t new_id() {
    const std::scoped_lock lock{mutex_};
    return ++last_id_;
  }

  // False: the library has refused the command.
  Result<bool> run(std::uint64_t id, const NftRequest::Files& files) {
    NftRequest request{id};
    cmsghdr* const part = CMSG_FIRSTHDR(&request.header);
    part->cmsg_len = CMSG_LEN(sizeof files);
    part->cmsg_level = SOL_SOCKET;
    part->cmsg_type = SCM_RIGHTS;
    std::memcpy(CMSG_DATA(part), files.data(), sizeof files);
    const auto send = [&] { return TEMP_FAILURE_RETRY(::sendmsg(connection_.get(), &request.header, MSG_NOSIGNAL)); };
    const std::scoped_lock lock{mutex_};
    if (send() < 0 && (!start() || send() < 0)) return nft_failure("cannot start its process");
    char has_worked = 0;
    if (TEMP_FAILURE_RETRY(::recv(connection_.get(), &has_worked, 1, 0)) == 1) return has_worked != 0;
    connection_.reset();
    return Refusal{Errc::unavailable, "nftables: its process has ended"};
  }

  void close(std::uint64_t id) {
    const std::scoped_lock lock{mutex_};
    ::send(connection_.get(), &id, sizeof id, MSG_NOSIGNAL);
  }

 private:
  bool start() {
    connection_.reset();
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) return false;
    UniqueFd ours{ends[0]};
    const UniqueFd theirs{ends[1]};
    ::setsockopt(ours.get(), SOL_SOCKET, SO_RCVTIMEO, &kNftAnswerTime, sizeof kNftAnswerTime);
    posix_spawn_file_actions_t actions{};
    ::posix_spawn_file_actions_init(&actions);
    ::posix_spawn_file_actions_adddup2(&actions, theirs.get(), STDIN_FILENO);
    ::posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
    std::string name = kNftProcessName;
    const std::array<char*, 2> arguments{name.data(), nullptr};
    pid_t pid = 0;
    errno = ::posix_spawn(&pid, "/proc/self/exe", &actions, nullptr, arguments.data(), environ);
    if (errno == 0) {
      TEMP_FAILURE_RETRY(::waitpid(pid, nullptr, 0));
      connection_ = std::move(ours);
    }
    ::posix_spawn_file_actions_destroy(&actions);
    return static_cast<bool>(connection_);
  }

  std::mutex mutex_;
  UniqueFd connection_;
  std::uint64_t last_id_ = 0;
};

NftProcess& nft_process() {
  static NftProcess process;
  return process;
}

}  // namespace

Result<NftSession> NftSession::open() {
  UniqueFd netns{::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC)};
  if (!netns) return nft_failure("cannot open the namespace");
  return NftSession{std::move(netns), nft_process().new_id()};
}

NftSession::~NftSession() {
  if (netns_) nft_process().close(id_);
}

Result<std::string> NftSession::run(const std::string& command) {
  const UniqueFd file{::memfd_create("nftables", MFD_CLOEXEC)};
  if (!file || !replace_content(file.get(), command)) return nft_failure("cannot pass the command");
  const Result<bool> has_worked = nft_process().run(id_, {netns_.get(), file.get()});
  if (!has_worked) return has_worked.refusal();
  std::optional<std::string> text = read_all(file.get());
  if (!text) return nft_failure("cannot read the answer");
  if (*has_worked) return *std::move(text);
  const bool is_absent = text->contains("No such file or directory");
  return Refusal{is_absent ? Errc::not_found : Errc::fault, "nftables: " + text->substr(0, text->find('\n'))};
}

}  // namespace skein::mesh
