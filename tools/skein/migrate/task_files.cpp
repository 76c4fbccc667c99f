#include "tools/skein/migrate/task_files.h"

#include <archive.h>
#include <archive_entry.h>

#include <memory>

#include "events/base/text_encoding.h"
#include "tools/skein/format/json_part.h"
#include "tools/skein/migrate/plan_parts.h"

namespace skein::cli {
namespace {

constexpr std::size_t kTaskFilesBytesMax = std::size_t{16} << 20;

bool is_at_or_below(const std::string& path, const std::string& top) {
  return (path + "/").starts_with(top.ends_with('/') ? top : top + "/");
}

FileContents files_in_tar(const std::string& bytes) {
  const std::unique_ptr<archive, int (*)(archive*)> tar{::archive_read_new(), ::archive_read_free};
  ::archive_read_support_format_tar(tar.get());
  ::archive_read_open_memory(tar.get(), bytes.data(), bytes.size());
  FileContents files;
  for (archive_entry* entry = nullptr; ::archive_read_next_header(tar.get(), &entry) == ARCHIVE_OK;) {
    const auto size = static_cast<std::size_t>(::archive_entry_size(entry));
    if (::archive_entry_filetype(entry) != AE_IFREG || size > bytes.size()) continue;
    std::string& content = files[::archive_entry_pathname(entry)] = std::string(size, '\0');
    ::archive_read_data(tar.get(), content.data(), size);
  }
  return files;
}

Result<FileContents> files_of_container(EngineClient& engine, const Json& container, const std::string& path) {
  std::string bytes;
  const Result<void> read =
      engine.stream({.path = "/containers/" + text_part(container, "Id") + "/archive?path=" + percent_encode(path)},
                    [&bytes](std::string_view more) { return bytes.append(more).size() <= kTaskFilesBytesMax; });
  if (bytes.size() > kTaskFilesBytesMax) return invalid(path + " has more than 16 MiB");
  if (!read && read.refusal().code != Errc::not_found) return read.refusal();
  return read ? files_in_tar(bytes) : FileContents{};
}

Result<FileContents> files_of_configs(const EngineListing& from, const Json& service, const std::string& path) {
  const Json& spec = part(service, "Spec", "TaskTemplate", "ContainerSpec");
  const Refusal elsewhere = invalid("no task of this engine has " + path + "; repeat this --from a node that runs one");
  for (const Json& mount : part(spec, "Mounts"))
    if (const std::string target = text_part(mount, "Target");
        is_at_or_below(path, target) || is_at_or_below(target, path))
      return elsewhere;
  FileContents files;
  for (const Json& used : part(spec, "Configs")) {
    const std::string name = text_part(part(used, "File"), "Name"), target = name.starts_with('/') ? name : "/" + name;
    const Json* const config = find_named(from.configs, text_part(used, "ConfigID"), "ID");
    if (config != nullptr && is_at_or_below(target, path))
      files[target] = from_base64(text_part(part(*config, "Spec"), "Data")).value_or("");
  }
  return files;
}

}  // namespace

Result<FileContents> read_task_files(EngineClient& engine, const EngineListing& from, const Json& service,
                                     const std::string& path) {
  for (const Json& container : from.containers)
    if (is_running_task(container, text_part(service, "ID"))) return files_of_container(engine, container, path);
  return files_of_configs(from, service, path);
}

}  // namespace skein::cli
