#include "actors/plan/service/task_files.h"

#include <algorithm>
#include <optional>
#include <string>

#include "events/base/text.h"

namespace skein::plan {
namespace {

void set_file_owner(TaskFile& file, const FileReference& reference) {
  const std::string user = reference.uid().empty() ? "0" : reference.uid();
  const std::string group = reference.gid().empty() ? "0" : reference.gid();
  const std::optional<std::uint32_t> uid = parse_number<std::uint32_t>(user), gid = parse_number<std::uint32_t>(group);
  file.uid = uid.value_or(0);
  file.gid = gid.value_or(0);
  if (!uid || !gid) file.owner = user + ":" + group;
}

std::string path_of(const AssignedFile& file) {
  const std::string& target = file.reference().file_name();
  if (!target.empty() && target.front() == '/') return target;
  return (file.secret() ? "/run/secrets/" : "/") + (target.empty() ? file.reference().name() : target);
}

using References = google::protobuf::RepeatedPtrField<FileReference>;

Result<void> check_arrival(const AssignedTask& task, const References& references, bool secret) {
  for (const FileReference& reference : references) {
    const auto is_it = [&](const AssignedFile& file) {
      return file.secret() == secret && file.reference().id() == reference.id();
    };
    const bool here = std::any_of(task.files().begin(), task.files().end(), is_it);
    if (!here && !reference.runtime_target())
      return Refusal{Errc::not_found,
                     (secret ? "secret " : "config ") + reference.name() + " is not available on the manager"};
  }
  return {};
}

}  // namespace

Result<std::vector<TaskFile>> task_files(const AssignedTask& task) {
  const ContainerSpec& container = task.spec().container();
  if (Result<void> ok = check_arrival(task, container.secrets(), true); !ok) return ok.refusal();
  if (Result<void> ok = check_arrival(task, container.configs(), false); !ok) return ok.refusal();
  std::vector<TaskFile> files;
  for (const AssignedFile& assigned : task.files()) {
    if (assigned.reference().runtime_target()) continue;
    TaskFile& file = files.emplace_back();
    file.path = path_of(assigned);
    file.data = assigned.data();
    file.mode = assigned.reference().mode();
    set_file_owner(file, assigned.reference());
    file.secret = assigned.secret();
    file.templated = assigned.templated();
  }
  return files;
}

}  // namespace skein::plan
