#include "runtime/alarms/alarm_service.h"

#include <curl/curl.h>

#include <memory>
#include <string_view>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/text.h"
#include "runtime/alarms/alarm_formats.h"
#include "runtime/system/host_paths.h"
#include "runtime/system/http/http_fetch.h"

namespace skein::alarms {
namespace {

constexpr std::uint32_t kDeliverySeconds = 8;  // a test is answered before the forwarder gives its command up

// The path of a webhook's URL is its password, and an answer may quote it.
Result<void> post_alarm(const AlarmMessage& message, const Address& address, const std::atomic<bool>& stopped) {
  images::HttpRequest request;
  request.url = address.url;
  request.allow_http = lower_case(address.url).starts_with("http:");
  request.follows = false;
  request.limit_s = kDeliverySeconds;
  request.cancelled = [&stopped] { return stopped.load(); };
  if (message.type != AlarmReceiver::HEARTBEAT) {
    Post post = post_of(message, address);
    request.method = "POST";
    request.headers = std::move(post.headers);
    request.body = std::move(post.body);
  }
  const std::string origin = images::origin_of(address.url);
  const Result<images::HttpReply> reply = images::HttpFetch{kDeliverySeconds}.run(request);
  if (!reply) {
    std::string text = reply.refusal().text;
    replace_text(text, images::shown_url(address.url), origin);
    return Refusal{Errc::unavailable, std::move(text)};
  }
  if (reply->status / 100 == 2) return {};
  return Refusal{Errc::unavailable, origin + " has answered with status " + std::to_string(reply->status)};
}

std::size_t give_mail(char* into, std::size_t size, std::size_t count, void* rest) {
  auto& left = *static_cast<std::string_view*>(rest);
  const std::size_t given = left.copy(into, size * count);
  left.remove_prefix(given);
  return given;
}

int is_mail_stopped(void* stopped, curl_off_t /*unused*/, curl_off_t /*unused*/, curl_off_t /*unused*/,
                    curl_off_t /*unused*/) {
  return static_cast<const std::atomic<bool>*>(stopped)->load() ? 1 : 0;
}

// A password goes only by TLS, to a server that is verified. Without one, TLS is used as between mail servers: if it
// is offered, and with any certificate.
Result<void> mail_alarm(const AlarmMessage& message, const Address& address, const std::atomic<bool>& stopped) {
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> handle{curl_easy_init(), curl_easy_cleanup};
  CURL* const curl = handle.get();
  if (curl == nullptr) return Refusal{Errc::fault, "libcurl does not start"};
  std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> to{nullptr, curl_slist_free_all};
  for (const std::string& each : address.to) to.reset(curl_slist_append(to.release(), each.c_str()));
  const std::string mail = mail_of(message, address);
  std::string_view rest = mail;
  const bool verifies = address.has_login || lower_case(address.url).starts_with("smtps:");
  curl_easy_setopt(curl, CURLOPT_URL, address.url.c_str());
  curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "smtp,smtps");
  curl_easy_setopt(curl, CURLOPT_PROXY, "");
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_TIMEOUT, static_cast<long>(kDeliverySeconds));
  curl_easy_setopt(curl, CURLOPT_USE_SSL, static_cast<long>(verifies ? CURLUSESSL_ALL : CURLUSESSL_TRY));
  curl_easy_setopt(curl, CURLOPT_SSL_VERIFYPEER, verifies ? 1L : 0L);
  curl_easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, verifies ? 2L : 0L);
  curl_easy_setopt(curl, CURLOPT_CAINFO, system_authorities_file());
  curl_easy_setopt(curl, CURLOPT_MAIL_FROM, address.from.c_str());
  curl_easy_setopt(curl, CURLOPT_MAIL_RCPT, to.get());
  curl_easy_setopt(curl, CURLOPT_UPLOAD, 1L);
  curl_easy_setopt(curl, CURLOPT_READFUNCTION, give_mail);
  curl_easy_setopt(curl, CURLOPT_READDATA, &rest);
  curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, is_mail_stopped);
  curl_easy_setopt(curl, CURLOPT_XFERINFODATA, &stopped);
  curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
  const CURLcode code = curl_easy_perform(curl);
  if (code == CURLE_OK) return {};
  long status = 0;
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
  const std::string cause =
      code == CURLE_USE_SSL_FAILED ? "it offers no TLS for the password" : curl_easy_strerror(code);
  return Refusal{Errc::unavailable, "the mail server has not taken the message: " + cause +
                                        (status >= 400 ? " (status " + std::to_string(status) + ")" : "")};
}

}  // namespace

Result<void> AlarmService::check(AlarmReceiver::Type type, const std::string& address) const {
  const Result<Address> parsed = parse_address(type, address);
  return parsed ? Result<void>{} : parsed.refusal();
}

void AlarmService::send(AlarmMessage message, std::function<void(Result<void>)> done) {
  pool_.post([this, message = std::move(message), done = std::move(done)] {
    if (stopped_) return;
    const Result<Address> address = parse_address(message.type, message.address);
    const auto deliver = message.type == AlarmReceiver::MAIL ? mail_alarm : post_alarm;
    const Result<void> result = address ? deliver(message, *address, stopped_) : address.refusal();
    if (!stopped_) done(result);
  });
}

void AlarmService::stop() {
  stopped_ = true;
  pool_.close();
}

}  // namespace skein::alarms
