#include "runtime/containers/drivers/volume_records.h"

#include <cstdint>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "events/base/files.h"
#include "runtime/images/digest.h"
#include "runtime/input/json_text.h"

namespace skein {
namespace {

std::optional<Volume> read_volume_record(const std::string& path) {
  const std::optional<std::string> text = read_file(path);
  if (!text) return std::nullopt;
  const nlohmann::json record = json_or_null(*text, kStoredJson);
  try {
    Volume volume;
    record.at("name").get_to(volume.name);
    record.at("driver").get_to(volume.driver);
    record.at("options").get_to(volume.options);
    record.at("labels").get_to(volume.labels);
    record.at("created").get_to(volume.created.ns);
    record.at("anonymous").get_to(volume.anonymous);
    record.at("global").get_to(volume.is_global);
    return volume;
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;  // the volume counts as one that only its driver knows
  }
}

}  // namespace

std::string volume_key(const std::string& name) { return images::hex_of(images::sha256_of(name)); }

std::optional<Volume> VolumeRecords::find(const std::string& name) const { return read_volume_record(path_of(name)); }

std::vector<Volume> VolumeRecords::list() const {
  std::vector<Volume> volumes;
  std::error_code error;
  for (std::filesystem::directory_iterator at{folder_, error}, end; !error && at != end; at.increment(error))
    if (at->path().extension() == ".json")
      if (std::optional<Volume> volume = read_volume_record(at->path())) volumes.push_back(*std::move(volume));
  return volumes;
}

Result<void> VolumeRecords::save(const Volume& volume) const {
  const nlohmann::json record{{"name", volume.name},          {"driver", volume.driver},
                              {"options", volume.options},    {"labels", volume.labels},
                              {"created", volume.created.ns}, {"anonymous", volume.anonymous},
                              {"global", volume.is_global}};
  std::error_code ignored;  // replace_file() reports it
  std::filesystem::create_directories(folder_, ignored);
  return replace_file(path_of(volume.name), record.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

void VolumeRecords::forget(const std::string& name) const {
  std::error_code ignored;
  std::filesystem::remove(path_of(name), ignored);
}

}  // namespace skein
