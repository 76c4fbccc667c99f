// Fuzz targets: parsers of what others send, fed with any bytes. A target returns; it never crashes, CHECKs or hangs.
//
//   SKEIN_FUZZ(cron, "30 3 * * mon-fri", "@daily") { (void)CronSchedule::parse(input); }
//
// in a file NAME_fuzz.cpp of this folder makes a target with a small corpus. It may also CHECK what must hold for every
// input: that what was written reads back the same, say. fuzz_test runs each target with its corpus and twenty thousand
// mutations of it, the same ones every time; libfuzzer/ runs it for as long as you like.
//
//   SKEIN_FUZZ_LARGE(cron, fuzz::repeated("1,") + "1 * * * *")
//
// after a target adds deep or long inputs of its own format to those of large_inputs(). They run once, unchanged.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace skein::fuzz {

struct Target {
  const char* name;
  void (*run)(std::string_view input);
  std::vector<std::string> corpus;
  std::vector<std::string> (*large)() = nullptr;
};

std::vector<Target>& targets();  // all of this program

struct Registration {
  explicit Registration(Target target) { targets().push_back(std::move(target)); }
  Registration(std::string_view name, std::vector<std::string> (*large)());
};

inline constexpr std::size_t kLarge = 200'000;
std::string repeated(std::string_view text, std::size_t count = kLarge);
std::string nested(std::string_view open, std::string_view inside, std::string_view close, std::size_t depth = kLarge);

// The target's own large inputs; deep and long ones in common notations; and its corpus with single bytes repeated.
std::vector<std::string> large_inputs(const Target& target);

// Bytes with zeros among them, as a corpus entry.
template <std::size_t size>
std::string bytes(const char (&text)[size]) {
  return {text, size - 1};
}

}  // namespace skein::fuzz

#define SKEIN_FUZZ(name, ...)                                                                                  \
  static void fuzz_##name(std::string_view input);                                                             \
  static const skein::fuzz::Registration kFuzz_##name{skein::fuzz::Target{#name, fuzz_##name, {__VA_ARGS__}}}; \
  static void fuzz_##name([[maybe_unused]] std::string_view input)

#define SKEIN_FUZZ_LARGE(name, ...) \
  static const skein::fuzz::Registration kFuzzLarge_##name{#name, [] { return std::vector<std::string>{__VA_ARGS__}; }};
