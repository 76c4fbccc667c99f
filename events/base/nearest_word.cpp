#include "events/base/nearest_word.h"

#include <algorithm>
#include <numeric>

#include "events/base/ascii.h"

namespace skein {
namespace {

// The Levenshtein distance: how many letters must be inserted, deleted or replaced.
std::size_t edit_distance(const std::string& a, const std::string& b) {
  std::vector<std::size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (std::size_t i = 0; i < a.size(); ++i) {
    std::size_t diagonal = row[0]++;
    for (std::size_t j = 0; j < b.size(); ++j) {
      const std::size_t replaced = diagonal + (a[i] == b[j] ? 0 : 1);
      diagonal = row[j + 1];
      row[j + 1] = std::min({row[j + 1] + 1, row[j] + 1, replaced});
    }
  }
  return row.back();
}

}  // namespace

std::string did_you_mean(const std::string& typed, const std::vector<std::string>& words) {
  constexpr std::size_t kLongest = 64;
  if (typed.size() > kLongest || words.empty()) return "";
  const std::string wanted = lower_case(typed);
  const auto far = [&wanted](const std::string& word) { return edit_distance(wanted, lower_case(word)); };
  const auto nearest = std::ranges::min_element(words, {}, far);
  const std::size_t near_enough = std::max<std::size_t>(1, wanted.size() / 3);
  return far(*nearest) <= near_enough ? "; did you mean \"" + *nearest + "\"?" : "";
}

}  // namespace skein
