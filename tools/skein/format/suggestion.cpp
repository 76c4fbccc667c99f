#include "tools/skein/format/suggestion.h"

#include "events/base/nearest_word.h"

namespace skein::cli {

std::string suggestion(const std::string& typed, const std::vector<std::string>& words) {
  return did_you_mean(typed, words);
}

}  // namespace skein::cli
