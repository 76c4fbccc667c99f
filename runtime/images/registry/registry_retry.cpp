#include "runtime/images/registry/registry_retry.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <ctime>
#include <string>

namespace skein::images {
namespace {

constexpr std::chrono::seconds kQuickRetryAfterMax{10}, kBlobRetryAfterMax{60};
constexpr std::chrono::milliseconds kQuickRetryUnit{100};
constexpr int kQuickRetryDoublingsMax = 5;

// Parses "Sun, 06 Nov 1994 08:49:37 GMT".
std::optional<std::time_t> seconds_of_http_date(const std::string& text) {
  std::tm parts{};
  if (::strptime(text.c_str(), "%a, %d %b %Y %H:%M:%S GMT", &parts) == nullptr) return std::nullopt;
  return ::timegm(&parts);
}

}  // namespace

bool is_worth_a_retry(long status) { return status == 408 || status == 429 || status >= 500; }

std::chrono::seconds retry_after(const HttpReply& reply) {
  const std::string text = reply.header("retry-after");
  std::int64_t count = 0;  // stays 0 if the text is not a number
  std::from_chars(text.data(), text.data() + text.size(), count);
  const std::optional<std::time_t> until = seconds_of_http_date(text);
  const std::optional<std::time_t> sent = seconds_of_http_date(reply.header("date"));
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
