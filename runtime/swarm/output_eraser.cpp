#include "runtime/swarm/output_eraser.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <sstream>
#include <utility>

#include "events/base/files.h"
#include "events/domain/erasure.h"

namespace skein {
namespace {

constexpr const char* kOutputErasedFile = "/output-erased";
constexpr std::chrono::seconds kOutputErasureRetry{10};

}  // namespace

// If the file is lost, the orders that the leader still has are carried out again.
OutputEraser::OutputEraser(const SwarmParts& parts, std::function<void()> on_done)
    : parts_{parts}, on_done_{std::move(on_done)} {
  std::istringstream stored{read_text(parts_.dir() + kOutputErasedFile)};
  std::uint64_t index = 0;
  std::int64_t at_ns = 0;
  if (!(stored >> index >> at_ns)) return;
  done_index_ = index;
  done_at_ns_ = at_ns;
}

void OutputEraser::follow(std::vector<OutputErasure> orders) {
  if (orders.empty()) return;
  owner_.post([this, orders = std::move(orders)] {
    orders_ = orders;
    work();
  });
}

void OutputEraser::describe(NodeDescription& node) const {
  node.set_output_erased_index(done_index_);
  node.set_output_erased_at_ns(done_at_ns_);
}

void OutputEraser::work() {
  for (const OutputErasure& order : orders_) {
    const Result<void> done = carry_out(order);
    if (done) continue;
    spdlog::error("containers: cannot erase output, retrying error={:?}", done.refusal().text);
    if (std::exchange(retries_, true)) return;
    return owner_.post_after(kOutputErasureRetry, [this] {
      retries_ = false;
      work();
    });
  }
}

Result<void> OutputEraser::carry_out(const OutputErasure& order) {
  NodeDescription before;
  describe(before);
  if (erasure::has_carried_out(before, order)) return {};
  if (Result<void> erased = parts_.executor.erase_output(order); !erased) return erased;
  if (parts_.on_output_erased) parts_.on_output_erased(order.service_id());
  const std::uint64_t index = std::max(before.output_erased_index(), order.index());
  const std::int64_t at_ns = std::max(before.output_erased_at_ns(), order.at_ns());
  if (auto saved = replace_file(parts_.dir() + kOutputErasedFile, fmt::format("{} {}\n", index, at_ns)); !saved)
    return saved;
  done_index_ = index;
  done_at_ns_ = at_ns;
  on_done_();
  return {};
}

}  // namespace skein
