// StepCache: finds the result of a build step among the images of the node, and of --cache-from.
//
// A step's key is a hash of all that decides its result. It is the comment of the step in the image's history, so it
// stays with the image in a registry. Images of other builders have no such keys. Threads: one owner.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "runtime/images/image_store.h"

namespace skein::build {

struct BuildStep {
  std::string text;      // for the history
  std::string detail{};  // what decides the result besides the text, the configuration and the layers below
};

std::string step_key(const BuildStep& step, const std::vector<std::string>& layers, const std::string& config);

class StepCache {
 public:
  StepCache() = default;  // finds nothing
  explicit StepCache(const ImageStore& images);
  // Adds the steps in the history of an image. Refused: it has no keys.
  Result<void> add_steps_of(const ImageStore& images, const Image& image);

  // The id of an image of this node that the step has made. `step_json` names the image before it.
  std::optional<std::string> made_by(const std::string& key, const std::string& step_json) const;
  // An image of add_steps_of() that contains the step; null: none.
  const Image* containing(const std::string& key) const;

 private:
  std::map<std::string, std::string> made_;  // by key and step_json
  std::vector<Image> given_;
  std::map<std::string, std::size_t> contained_;  // by key: a place in given_
};

}  // namespace skein::build
