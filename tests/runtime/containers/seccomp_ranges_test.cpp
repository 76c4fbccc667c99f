// Generated filters before and after their ranges are merged. The kernel runs both, as filters of a socket.
#include "runtime/containers/oci/seccomp_ranges.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <random>

#include "events/base/unique_fd.h"

namespace skein {
namespace {

using FilterInput = std::array<std::uint32_t, 4>;
constexpr std::uint32_t kResults = 4;  // a socket filter returns the length of the packet

std::vector<ssize_t> results_by_kernel(BpfProgram program, const std::vector<FilterInput>& inputs) {
  std::array<int, 2> ends{};
  EXPECT_EQ(::socketpair(AF_UNIX, SOCK_DGRAM, 0, ends.data()), 0);
  const UniqueFd sender{ends[0]}, receiver{ends[1]};
  const sock_fprog attached{static_cast<unsigned short>(program.size()), program.data()};
  EXPECT_EQ(::setsockopt(receiver.get(), SOL_SOCKET, SO_ATTACH_FILTER, &attached, sizeof attached), 0);
  std::vector<ssize_t> results;
  for (FilterInput input : inputs) {
    for (std::uint32_t& word : input) word = htonl(word);
    ::send(sender.get(), input.data(), sizeof input, 0);
    results.push_back(::recv(receiver.get(), input.data(), sizeof input, MSG_DONTWAIT));
    EXPECT_GT(results.back(), 0);
  }
  return results;
}

class FilterMaker {
 public:
  explicit FilterMaker(std::uint32_t seed) : random_{seed}, size_{2 + below(1500)}, values_{4 + below(900)} {}

  // Near 0 or near the largest.
  std::uint32_t value() { return below(20) == 0 ? ~below(3) : below(values_); }

  BpfProgram filter() {
    BpfProgram program{{BPF_LD | BPF_W | BPF_ABS, 0, 0, 0}};
    const std::uint32_t others_permille = 5 + below(100);
    for (std::uint32_t left = size_ + kResults; left > kResults; --left) {
      if (below(1000) < others_permille)
        add_other(left - 1, program);
      else  // as in a list of libseccomp, many comparisons lead to one place
        program.push_back({BPF_JMP | BPF_JEQ | BPF_K, static_cast<std::uint8_t>((left - 2) % 250), 0, value()});
    }
    for (std::uint32_t result = 1; result <= kResults; ++result) program.push_back({BPF_RET | BPF_K, 0, 0, result});
    return program;
  }

 private:
  std::uint32_t below(std::uint32_t end) { return static_cast<std::uint32_t>(random_() % end); }

  // May add one instruction more than was counted, which only moves the targets of earlier jumps.
  void add_other(std::uint32_t following, BpfProgram& program) {
    const auto offset = [&] { return static_cast<std::uint8_t>(below(std::min(following, 256U))); };
    const std::array<sock_filter, 7> kinds{{{BPF_LD | BPF_W | BPF_ABS, 0, 0, 4 * below(4)},
                                            {BPF_ALU | BPF_AND | BPF_K, 0, 0, ~below(8)},
                                            {BPF_JMP | BPF_JA, 0, 0, below(following)},
                                            {BPF_RET | BPF_K, 0, 0, 1 + below(kResults)},
                                            {BPF_JMP | BPF_JEQ | BPF_K, offset(), offset(), value()},
                                            {BPF_JMP | BPF_JGT | BPF_K, offset(), 0, value()},
                                            {BPF_JMP | BPF_JGE | BPF_K, 0, offset(), value()}}};
    const sock_filter& chosen = kinds.at(below(kinds.size()));
    const bool ends_list = chosen.code == (BPF_JMP | BPF_JA) || chosen.code == (BPF_RET | BPF_K);
    if (ends_list) program.push_back({BPF_JMP | BPF_JEQ | BPF_K, 0, 1, value()});
    program.push_back(chosen);
  }

  std::mt19937 random_;
  const std::uint32_t size_, values_;
};

TEST(SeccompRanges, AShortenedFilterReturnsTheSame) {
  int shortened = 0, with_far_jumps = 0;
  for (std::uint32_t seed = 1; seed <= 200; ++seed) {
    FilterMaker maker{seed};
    const BpfProgram filter = maker.filter(), merged = with_merged_ranges(filter);
    ASSERT_LE(merged.size(), filter.size());
    if (merged.size() == filter.size()) continue;
    ++shortened;
    with_far_jumps += std::ranges::any_of(
        merged, [](const sock_filter& one) { return one.code == (BPF_JMP | BPF_JA) && one.k > 250; });
    std::vector<FilterInput> inputs(1500);
    for (FilterInput& input : inputs) std::ranges::generate(input, [&] { return maker.value(); });
    ASSERT_EQ(results_by_kernel(merged, inputs), results_by_kernel(filter, inputs)) << "seed " << seed;
  }
  EXPECT_GT(shortened, 100);
  EXPECT_GT(with_far_jumps, 10);
}

TEST(SeccompRanges, AnUnusualOrInvalidFilterStaysAsItIs) {
  const sock_filter allow{BPF_RET | BPF_K, 0, 0, 1};
  const auto size_with = [&](const sock_filter& last) { return with_merged_ranges({allow, allow, last}).size(); };
  EXPECT_EQ(size_with(allow), 1U);
  EXPECT_EQ(size_with({BPF_RET | BPF_A, 0, 0, 0}), 3U);
  EXPECT_EQ(size_with({BPF_LD | BPF_W | BPF_ABS, 0, 0, 0}), 3U);
  EXPECT_EQ(size_with({BPF_JMP | BPF_JA, 0, 0, 0}), 3U);
  EXPECT_EQ(size_with({BPF_JMP | BPF_JEQ | BPF_K, 0, 0, 0}), 3U);
  EXPECT_TRUE(with_merged_ranges({}).empty());
}

}  // namespace
}  // namespace skein
