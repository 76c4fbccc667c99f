#include "tests/fuzz/fuzz.h"

#include <algorithm>

#include "events/base/check.h"

namespace skein::fuzz {

std::vector<Target>& targets() {
  static std::vector<Target> all;
  return all;
}

Registration::Registration(std::string_view name, std::vector<std::string> (*large)()) {
  const auto found = std::ranges::find(targets(), name, &Target::name);
  CHECK(found != targets().end(), "SKEIN_FUZZ_LARGE must follow its target");
  found->large = large;
}

std::string repeated(std::string_view text, std::size_t count) {
  std::string out;
  for (std::size_t n = 0; n < count; ++n) out += text;
  return out;
}

std::string nested(std::string_view open, std::string_view inside, std::string_view close, std::size_t depth) {
  return repeated(open, depth).append(inside).append(repeated(close, depth));
}

std::vector<std::string> large_inputs(const Target& target) {
  constexpr std::size_t kPlaces = 6;  // in each input of the corpus
  std::vector<std::string> all = target.large != nullptr ? target.large() : std::vector<std::string>{};
  all.insert(all.end(), {nested("[", "", "]"), nested(R"({"a":)", "1", "}"), nested("(", "a", ")"), repeated("a/"),
                         repeated("-"), repeated("1"), std::string(kLarge, '\0')});
  for (const std::string& input : target.corpus)
    for (std::size_t at = 0; at < input.size(); at += input.size() / kPlaces + 1)
      all.push_back(std::string{input}.insert(at, kLarge, input[at]));
  return all;
}

}  // namespace skein::fuzz
