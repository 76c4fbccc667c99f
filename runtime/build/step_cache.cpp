#include "runtime/build/step_cache.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string_view>

#include "runtime/images/digest.h"
#include "runtime/images/json_read.h"

namespace skein::build {
namespace {

// Raise the number when a step gets another result: then nothing that was built before is taken from the cache.
constexpr std::string_view kKeyPrefix = "skein.2:";
constexpr std::size_t kKeyDigits = 40;

}  // namespace

std::string step_key(const BuildStep& step, const std::vector<std::string>& layers, const std::string& config) {
  images::Sha256 hash;
  for (const std::string* part : {&step.text, &step.detail, &config}) {
    hash.update(std::to_string(part->size()) + ":");
    hash.update(*part);
  }
  for (const std::string& layer : layers) hash.update(layer);
  return std::string{kKeyPrefix} + images::hex_of(hash.digest()).substr(0, kKeyDigits);
}

// After a build with --no-cache, its images replace the earlier ones.
StepCache::StepCache(const ImageStore& images) {
  std::vector<Image> all = images.list();
  std::sort(all.begin(), all.end(), [](const Image& a, const Image& b) { return a.created < b.created; });
  for (const Image& image : all)
    if (image.comment.starts_with(kKeyPrefix)) made_[image.comment + image.step_json] = image.id;
}

Result<void> StepCache::add_steps_of(const ImageStore& images, const Image& image) {
  const auto history = images.history(image.id);
  if (!history) return history.refusal();
  bool has_keys = false;
  for (const nlohmann::json& step : *history) {
    const std::string key = images::text_at(step, "Comment");
    if (!key.starts_with(kKeyPrefix)) continue;
    contained_.emplace(key, given_.size());
    has_keys = true;
  }
  if (!has_keys) return invalid("it was not made by this builder");
  given_.push_back(image);
  return {};
}

std::optional<std::string> StepCache::made_by(const std::string& key, const std::string& step_json) const {
  const auto found = made_.find(key + step_json);
  return found == made_.end() ? std::nullopt : std::optional{found->second};
}

const Image* StepCache::containing(const std::string& key) const {
  const auto found = contained_.find(key);
  return found == contained_.end() ? nullptr : &given_[found->second];
}

}  // namespace skein::build
