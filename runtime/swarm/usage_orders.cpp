#include "runtime/swarm/usage_orders.h"

#include <cstddef>
#include <memory>

namespace skein {
namespace {

void put_usage_answer(const std::string& order_id, const std::string& bytes, const NodeLogs::Put& put) {
  constexpr std::size_t kPartBytes = kLogMessageBytes;
  const bool fits = bytes.size() <= kPartBytes * kLogWindow;
  for (std::size_t at = 0;; at += kPartBytes) {
    auto lines = std::make_shared<wire::LogLines>();
    const bool is_last = !fits || at + kPartBytes >= bytes.size();
    lines->set_order_id(order_id);
    lines->set_end(is_last);
    if (fits)
      lines->add_lines()->set_text(bytes.substr(at, kPartBytes));
    else
      lines->set_error("it has too many containers for one answer; ask for one service");
    put(std::move(lines));
    if (is_last) return;
  }
}

}  // namespace

void UsageOrders::read(const wire::LogOrder& order, Put put) {
  if (!order.has_usage() || !ask_) return others_.read(order, std::move(put));
  ask_(order.usage(),
       [id = order.id(), put = std::move(put)](const std::string& bytes) { put_usage_answer(id, bytes, put); });
}

}  // namespace skein
