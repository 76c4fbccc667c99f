// Suggests the most similar valid word for a mistyped one. Pure.
#pragma once
#include <string>
#include <vector>

namespace skein {

// "; did you mean \"update\"?", or "" if no word is similar.
std::string did_you_mean(const std::string& typed, const std::vector<std::string>& words);

}  // namespace skein
