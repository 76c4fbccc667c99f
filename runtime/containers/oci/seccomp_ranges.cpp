#include "runtime/containers/oci/seccomp_ranges.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <span>

namespace skein {
namespace {

// A step is an instruction other than a jump. Jumps do not change the accumulator, so its value alone decides which
// step follows.
constexpr std::uint16_t kBpfLoad = BPF_LD | BPF_W | BPF_ABS, kBpfAnd = BPF_ALU | BPF_AND | BPF_K;
constexpr std::uint16_t kBpfReturn = BPF_RET | BPF_K, kBpfJump = BPF_JMP | BPF_JA;
constexpr std::uint16_t kBpfIfEqual = BPF_JMP | BPF_JEQ | BPF_K, kBpfIfAbove = BPF_JMP | BPF_JGT | BPF_K;
constexpr std::uint16_t kBpfIfAtLeast = BPF_JMP | BPF_JGE | BPF_K;
constexpr std::uint64_t kBpfValuesEnd = std::uint64_t{1} << 32U;

// The values from `first` until the next range lead to the instruction `step`.
struct BpfRange {
  std::uint32_t first = 0, step = 0;
};
using BpfRanges = std::vector<BpfRange>;  // ascending from 0; neighbours have different steps

// Appends what `source` has for the values in [begin, end).
void append_ranges(const BpfRanges& source, std::uint64_t begin, std::uint64_t end, BpfRanges& out) {
  if (begin >= end) return;
  auto each = std::ranges::upper_bound(source, begin, {}, &BpfRange::first) - 1;
  for (; each != source.end() && each->first < end; ++each)
    if (out.empty() || out.back().step != each->step)
      out.push_back({std::max(each->first, static_cast<std::uint32_t>(begin)), each->step});
}

BpfRanges ranges_of_comparison(const sock_filter& comparison, const BpfRanges& if_true, const BpfRanges& if_false) {
  const std::uint64_t value = comparison.k;
  const std::uint64_t begin = comparison.code == kBpfIfAbove ? value + 1 : value;
  const std::uint64_t end = comparison.code == kBpfIfEqual ? value + 1 : kBpfValuesEnd;
  BpfRanges ranges;
  append_ranges(if_false, 0, begin, ranges);
  append_ranges(if_true, begin, end, ranges);
  append_ranges(if_false, end, kBpfValuesEnd, ranges);
  return ranges;
}

// For each instruction, the first step from there on. Of equal returns, that is the last.
std::optional<std::vector<BpfRanges>> ranges_by_instruction(const BpfProgram& filter) {
  std::vector<BpfRanges> ranges(filter.size());
  std::map<std::uint32_t, std::uint32_t> returns;
  for (auto at = static_cast<std::uint32_t>(filter.size()); at-- > 0;) {
    const sock_filter& one = filter[at];
    const auto after = std::span{ranges}.subspan(at + 1);
    const bool compares = one.code == kBpfIfEqual || one.code == kBpfIfAbove || one.code == kBpfIfAtLeast;
    if (one.code == kBpfReturn)
      ranges[at] = {{0, returns.try_emplace(one.k, at).first->second}};
    else if ((one.code == kBpfLoad || one.code == kBpfAnd) && !after.empty())
      ranges[at] = {{0, at}};
    else if (one.code == kBpfJump && one.k < after.size())
      ranges[at] = after[one.k];
    else if (compares && std::max(one.jt, one.jf) < after.size())
      ranges[at] = ranges_of_comparison(one, after[one.jt], after[one.jf]);
    else
      return std::nullopt;
  }
  return ranges;
}

// Writes a program from its end, because jumps lead only forward. The labels of steps are their indexes in the filter.
class BpfWriter {
 public:
  explicit BpfWriter(std::size_t steps) : sizes_at_(steps) {}

  std::size_t size() const { return reversed_.size(); }
  BpfProgram program() const { return {reversed_.rbegin(), reversed_.rend()}; }

  void prepend_step(std::size_t label, const sock_filter& step) {
    reversed_.push_back(step);
    sizes_at_[label] = size();
  }

  void prepend_branches(const BpfRanges& ranges) { bring_within(0, prepend_search(ranges)); }

 private:
  std::size_t distance_to(std::size_t label) const { return size() - sizes_at_[label]; }

  void bring_within(std::size_t distance_max, std::size_t label) {
    if (distance_to(label) > distance_max)
      prepend_step(label, {kBpfJump, 0, 0, static_cast<std::uint32_t>(distance_to(label))});
  }

  std::size_t prepend_comparison(std::uint16_t code, std::uint32_t value, std::size_t if_true, std::size_t if_false) {
    constexpr std::size_t kOffsetMax = std::numeric_limits<std::uint8_t>::max();
    bring_within(kOffsetMax - 1, if_true);  // a jump to `if_false` may come in between
    bring_within(kOffsetMax, if_false);
    const std::size_t label = sizes_at_.size();
    sizes_at_.emplace_back();
    prepend_step(label, {code, static_cast<std::uint8_t>(distance_to(if_true)),
                         static_cast<std::uint8_t>(distance_to(if_false)), value});
    return label;
  }

  // Returns the label of its start.
  std::size_t prepend_search(std::span<const BpfRange> ranges) {
    if (ranges.size() == 1) return ranges.front().step;
    if (ranges.size() == 3 && ranges[0].step == ranges[2].step && ranges[1].first + 1 == ranges[2].first)
      return prepend_comparison(kBpfIfEqual, ranges[1].first, ranges[1].step, ranges[0].step);
    const std::size_t half = ranges.size() / 2;
    const std::size_t upper = prepend_search(ranges.subspan(half)), lower = prepend_search(ranges.first(half));
    return prepend_comparison(kBpfIfAtLeast, ranges[half].first, upper, lower);
  }

  BpfProgram reversed_;
  std::vector<std::size_t> sizes_at_;  // by label: size() just after its instruction was written
};

std::vector<bool> reachable_steps(const BpfProgram& filter, const std::vector<BpfRanges>& ranges) {
  std::vector<bool> is_reachable(filter.size());
  for (std::size_t at = 0; at < filter.size(); ++at)
    if (at == 0 || (is_reachable[at - 1] && filter[at - 1].code != kBpfReturn))
      for (const BpfRange& range : ranges[at]) is_reachable[range.step] = true;
  return is_reachable;
}

}  // namespace

BpfProgram with_merged_ranges(const BpfProgram& filter) {
  if (filter.empty() || filter.size() > BPF_MAXINSNS) return filter;
  const auto ranges = ranges_by_instruction(filter);
  if (!ranges) return filter;
  const std::vector<bool> is_reachable = reachable_steps(filter, *ranges);
  BpfWriter writer{filter.size()};
  for (std::size_t at = filter.size(); at-- > 0 && writer.size() < filter.size();) {
    if (!is_reachable[at]) continue;
    if (filter[at].code != kBpfReturn) writer.prepend_branches((*ranges)[at + 1]);
    writer.prepend_step(at, filter[at]);
  }
  if (writer.size() < filter.size()) writer.prepend_branches(ranges->front());
  return writer.size() < filter.size() ? writer.program() : filter;
}

}  // namespace skein
