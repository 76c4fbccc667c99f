#include "runtime/images/registry/registry_retry.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "events/base/clock.h"
#include "events/base/text.h"

namespace skein::images {
namespace {

constexpr std::chrono::seconds kQuickRetryAfterMax{10}, kBlobRetryAfterMax{60};
constexpr std::chrono::milliseconds kQuickRetryUnit{100};
constexpr int kQuickRetryDoublingsMax = 5;

}  // namespace

bool is_worth_a_retry(long status) { return status == 408 || status == 429 || status >= 500; }

std::chrono::seconds retry_after(const HttpReply& reply) {
  const std::string text = reply.header("retry-after");
  auto count = leading_number<std::int64_t>(text);
  const std::optional<std::int64_t> until = seconds_of_http_date(text);
  const std::optional<std::int64_t> sent = seconds_of_http_date(reply.header("date"));
  if (until && sent) count = *until - *sent;
  return std::chrono::seconds{std::max<std::int64_t>(count, 0)};
}

std::optional<std::chrono::milliseconds> retry_pause(RetryKind kind, int failures, std::chrono::seconds delay,
                                                     std::chrono::seconds asked) {
  const bool quick = kind == RetryKind::quick;
  if (asked > (quick ? kQuickRetryAfterMax : kBlobRetryAfterMax)) return std::nullopt;
  std::chrono::milliseconds own = delay * failures;
  if (quick) own = kQuickRetryUnit * (1 << std::min(failures, kQuickRetryDoublingsMax));
  return std::max<std::chrono::milliseconds>(own, asked);
}

}  // namespace skein::images
