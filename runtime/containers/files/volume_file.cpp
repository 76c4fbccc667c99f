#include "runtime/containers/files/volume_file.h"

#include <cerrno>
#include <cstring>
#include <nlohmann/json.hpp>

#include "events/base/files.h"
#include "runtime/input/json_text.h"

namespace skein {

bool is_flushed_at_creation(const Volume& volume) { return !volume.anonymous || !volume.options.empty(); }

Result<void> write_volume_file(const Volume& volume, const std::string& dir) {
  const nlohmann::json about{{"created", volume.created.ns},
                             {"options", volume.options},
                             {"labels", volume.labels},
                             {"anonymous", volume.anonymous}};
  const std::string text = about.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  const Flush flush = is_flushed_at_creation(volume) ? Flush::all : Flush::none;
  const Result<void> written = replace_file(dir + "/volume.json", text, flush);
  return written ? written : Refusal{Errc::fault, "create " + volume.name + ": " + written.refusal().text};
}

Result<Volume> read_volume_file(const std::string& dir) {
  const std::string path = dir + "/volume.json";
  const std::optional<std::string> text = read_file(path);
  if (!text && errno != ENOENT) return Refusal{Errc::fault, "cannot read " + path + ": " + std::strerror(errno)};
  Volume volume{};
  if (!text || text->find_first_not_of('\0') == std::string::npos) return volume;
  try {
    const auto about = json_or_null(*text, kStoredJson);
    about.at("options").get_to(volume.options);
    volume.created = {about.value("created", std::int64_t{0})};
    volume.labels = about.value("labels", volume.labels);
    volume.anonymous = about.value("anonymous", false);
    return volume;
  } catch (const nlohmann::json::exception&) {
    return Refusal{Errc::fault, path +
                                    " is damaged; if the volume has mount options, unmount its _data, remove the "
                                    "volume and create it again; otherwise delete only that file"};
  }
}

}  // namespace skein
