// Each target with its corpus, kRuns mutations of it, and its large inputs. The beginning of an input that ends the
// process is printed as a C string.
#include <gtest/gtest.h>
#include <pthread.h>
#include <unistd.h>

#include <array>
#include <csignal>

#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/mutate.h"

namespace skein::fuzz {
namespace {

constexpr int kRuns = 20'000;
constexpr std::uint64_t kSeed = 20;
constexpr std::size_t kShownBytes = 4096;
#ifdef __SANITIZE_ADDRESS__
constexpr std::size_t kFrameGrowth = 8;  // the sanitizer puts unused bytes around each variable, and reuses no slot
#else
constexpr std::size_t kFrameGrowth = 1;
#endif
constexpr std::size_t kConnectionStackBytes = kFrameGrowth * (std::size_t{512} << 10);  // as in runtime/http/server.h

std::string_view current;  // what the target is reading

void put(std::string_view text) {
  if (::write(STDERR_FILENO, text.data(), text.size()) < 0) return;
}

void tell_input(int signal) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  put("\nthe input was \"");
  for (const char c : current.substr(0, kShownBytes)) {
    const auto byte = static_cast<unsigned char>(c);
    const char text[] = {'\\', 'x', kDigits[byte >> 4], kDigits[byte & 15]};
    put({text, sizeof text});
  }
  put("\"\n");
  ::signal(signal, SIG_DFL);
  ::raise(signal);
}

void run(const Target& target, const std::string& input) {
  current = input;
  target.run(input);
}

// The handler has a stack of its own, so that it also runs when the thread's stack is used up.
void tell_input_on_crash() {
  static std::array<char, std::size_t{256} << 10> memory;
  const stack_t stack{.ss_sp = memory.data(), .ss_flags = 0, .ss_size = memory.size()};
  stack_t present{};
  if (::sigaltstack(nullptr, &present) == 0 && present.ss_flags == SS_DISABLE) ::sigaltstack(&stack, nullptr);
  struct sigaction action = {};
  action.sa_handler = tell_input;
  action.sa_flags = SA_ONSTACK;
  for (const int signal : {SIGABRT, SIGSEGV, SIGFPE}) ::sigaction(signal, &action, nullptr);
}

void* run_large_inputs(void* argument) {
  tell_input_on_crash();
  const Target& target = *static_cast<const Target*>(argument);
  for (const std::string& input : large_inputs(target)) run(target, input);
  return nullptr;
}

class Fuzz : public testing::TestWithParam<Target> {};

TEST_P(Fuzz, TakesAnything) {
  tell_input_on_crash();
  const Target& target = GetParam();
  ASSERT_FALSE(target.corpus.empty());
  for (const std::string& input : target.corpus) run(target, input);
  SeededRng rng{kSeed};
  for (int i = 0; i < kRuns; ++i) run(target, mutated(target.corpus, rng));
}

TEST_P(Fuzz, TakesDeepAndLongInputsOnTheStackOfAConnection) {
  Target target = GetParam();
  pthread_attr_t attributes;
  pthread_t thread{};
  ASSERT_EQ(::pthread_attr_init(&attributes), 0);
  ASSERT_EQ(::pthread_attr_setstacksize(&attributes, kConnectionStackBytes), 0);
  ASSERT_EQ(::pthread_create(&thread, &attributes, run_large_inputs, &target), 0);
  EXPECT_EQ(::pthread_join(thread, nullptr), 0);
  ::pthread_attr_destroy(&attributes);
}

INSTANTIATE_TEST_SUITE_P(Of, Fuzz, testing::ValuesIn(targets()),
                         [](const testing::TestParamInfo<Target>& target) { return std::string{target.param.name}; });

}  // namespace
}  // namespace skein::fuzz
