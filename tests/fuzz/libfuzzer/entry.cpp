// The targets of this folder as libFuzzer wants them; SKEIN_FUZZ_TARGET names the one to run.
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <string>

#include "tests/fuzz/fuzz.h"

namespace {

const skein::fuzz::Target& chosen() {
  const char* name = std::getenv("SKEIN_FUZZ_TARGET");
  for (const skein::fuzz::Target& target : skein::fuzz::targets())
    if (name != nullptr && std::string{name} == target.name) return target;
  std::fprintf(stderr, "SKEIN_FUZZ_TARGET names no target; there are:\n");
  for (const skein::fuzz::Target& target : skein::fuzz::targets()) std::fprintf(stderr, "  %s\n", target.name);
  std::exit(1);
}

}  // namespace

// Writes the target's own corpus into the folder SKEIN_FUZZ_CORPUS, and runs its large inputs once.
extern "C" int LLVMFuzzerInitialize(int*, char***) {
  const char* folder = std::getenv("SKEIN_FUZZ_CORPUS");
  int number = 0;
  for (const std::string& input : chosen().corpus)
    if (folder != nullptr) std::ofstream{std::string{folder} + "/own-" + std::to_string(number++)} << input;
  for (const std::string& input : skein::fuzz::large_inputs(chosen())) chosen().run(input);
  return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const skein::fuzz::Target& target = chosen();
  target.run({reinterpret_cast<const char*>(data), size});
  return 0;
}
