#include "runtime/containers/files/volume_absences.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <sstream>
#include <system_error>

#include "events/base/files.h"

namespace skein {
namespace {

constexpr const char* kAnyNode = "-";

}  // namespace

void VolumeAbsences::write(const std::string& kind, const std::string& name, const std::string& content) const {
  std::error_code ignored;
  std::filesystem::create_directories(folder_ + kind, ignored);
  const Flush flush = content.empty() ? Flush::none : Flush::all;  // losing these only rejects a task
  if (const Result<void> written = replace_file(folder_ + kind + "/" + name, content, flush); !written)
    spdlog::warn("volumes: cannot write a note error={:?}", written.refusal().text);
}

void VolumeAbsences::note_presence(const std::string& name) const {
  (void)::mkdir(present_.c_str(), S_IRWXU);
  (void)::mknod((present_ + "/" + name).c_str(), S_IFREG | S_IRUSR, 0);
}

void VolumeAbsences::note_removal(const std::string& name) const { ::unlink((present_ + "/" + name).c_str()); }

bool VolumeAbsences::was_present(const std::string& name) const {
  return ::access((present_ + "/" + name).c_str(), F_OK) == 0;
}

void VolumeAbsences::note_move(const VolumeOnNode& from, const std::string& to_hostname) const {
  write("/gone", from.name,
        fmt::format(
            "{0} {1}\nhas moved from this node to {2}; to run the task there: skein volume release --node {2} {3}",
            from.node_id, from.index, to_hostname, from.name));
}

void VolumeAbsences::note_adoption(const std::string& name, const std::string& kept_as) const {
  write(
      "/gone", name,
      fmt::format("{} 0\nwas copied into a volume of the driver skein, which the log does not know; its files of that "
                  "time are in the volume {}",
                  kAnyNode, kept_as));
}

void VolumeAbsences::forget(const std::string& name) const { ::unlink((folder_ + "/gone/" + name).c_str()); }

void VolumeAbsences::note_restore(const std::string& node_id, std::uint64_t last_index,
                                  const std::vector<std::string>& present) const {
  discard_path(folder_ + "/had");
  for (const std::string& name : present) write("/had", name, {});
  write({}, "restored", fmt::format("{} {}\n", node_id, last_index));
}

bool VolumeAbsences::is_from_backup(const VolumeOnNode& home) const {
  std::istringstream note{read_text(folder_ + "/restored")};
  VolumeOnNode restored;
  return note >> restored.node_id >> restored.index && restored.node_id == home.node_id &&
         home.index <= restored.index && ::access((folder_ + "/had/" + home.name).c_str(), F_OK) != 0;
}

Result<void> VolumeAbsences::check(const VolumeOnNode& home, bool exists) const {
  const auto refusal = [&home](const std::string& cause) {
    return Refusal{
        Errc::failed_precondition,
        fmt::format("volume {0} {1}; to start without that data, type on this node: docker volume create {0}",
                    home.name, cause)};
  };
  std::istringstream note{read_text(folder_ + "/gone/" + home.name)};
  VolumeOnNode left;
  if (std::string cause; std::getline(note >> left.node_id >> left.index >> std::ws, cause)) {
    const bool is_of_this_cluster = left.node_id == home.node_id || left.node_id == kAnyNode;
    if (is_of_this_cluster && (!exists || home.index < left.index)) return refusal(cause);
    forget(home.name);
  }
  if (!exists && was_present(home.name))
    return refusal("has lost its folder on this node; mount its disk or put the folder back, and restart skeind");
  if (!is_from_backup(home)) return {};
  if (!exists)
    return refusal(
        "is not on this node, which was restored from a backup without plain volumes; to fill it, type "
        "`skein volume restore --from-backup`, or scale the service to 0 and copy the files");
  write("/had", home.name, {});
  return {};
}

}  // namespace skein
