#include "tools/skein/machine/ecs/ecs_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "runtime/system/http/http_fetch.h"
#include "runtime/system/system_ports.h"
#include "tools/skein/format/json_part.h"
#include "tools/skein/machine/ecs/ecs_error.h"

namespace skein::cli {
namespace {

using std::chrono::milliseconds;

constexpr std::uint32_t kSilenceSeconds = 20;  // of one exchange
constexpr milliseconds kFirstPause{500};
constexpr milliseconds kLongestPause{15'000};
constexpr std::int64_t kPatienceNs = 120 * kSecondNs;
constexpr std::int64_t kUnansweredPatienceNs = 20 * kSecondNs;
constexpr int kPageSize = 50;  // as asked for; the answer may have a smaller one
constexpr int kPagesMax = 1000;

bool is_busy(long status) { return status >= 500 || status == 429; }

Refusal ecs_refusal(const std::string& action, const EcsReply& reply, const Json& answer) {
  const std::string code = text_part(answer, "Code");
  if (code.empty()) {
    const std::string text = fmt::format("{}: the API endpoint answered with HTTP status {}", action, reply.status);
    return {is_busy(reply.status) ? Errc::unavailable : Errc::invalid, text};
  }
  Refusal refusal = refusal_of({action, code, text_part(answer, "Message"), text_part(answer, "RequestId")});
  if (is_busy(reply.status) && refusal.code == Errc::invalid) refusal.code = Errc::unavailable;
  return refusal;
}

// The parameter that limits a page. With MaxResults and MaxResult, the answer has a token for the next page.
const char* page_size_parameter(const std::string& action) {
  if (action == "DescribeInstances" || action == "DescribeSecurityGroups") return "MaxResults";
  return action == "DescribeRouteEntryList" ? "MaxResult" : "PageSize";
}

// Between half of `pause` and all of it, so that several clients do not come back together.
milliseconds spread(milliseconds pause) {
  const auto half = static_cast<std::uint64_t>(pause.count() / 2);
  return milliseconds{half + SystemRng{}.below(half + 1)};
}

}  // namespace

std::string new_ecs_token() {
  SystemRng chance;
  return fmt::format("{:016x}{:016x}", chance.next(), chance.next());
}

std::function<Result<EcsReply>(const std::string& url)> ecs_exchange() {
  auto fetch = std::make_shared<images::HttpFetch>(kSilenceSeconds);
  return [fetch](const std::string& url) -> Result<EcsReply> {
    images::HttpRequest request;
    request.url = url;
    request.allow_http = url.starts_with("http://");
    auto reply = fetch->run(request);
    if (!reply) return reply.refusal();
    return EcsReply{reply->status, std::move(reply->body)};
  };
}

EcsApi::EcsApi(EcsService service, EcsAccess access, EcsSurroundings around)
    : service_{std::move(service)}, access_{std::move(access)}, around_{std::move(around)} {}

std::string EcsApi::signed_url(const std::string& action, const EcsParameters& parameters,
                               const std::string& version) const {
  EcsParameters all = parameters;
  all["Action"] = action;
  all["Version"] = version;
  all["Format"] = "JSON";
  all["RegionId"] = service_.region;
  all["AccessKeyId"] = access_.key_id;
  all["SecurityToken"] = access_.token;
  all["SignatureMethod"] = "HMAC-SHA1";
  all["SignatureVersion"] = "1.0";
  all["SignatureNonce"] = new_ecs_token();
  all["Timestamp"] = rfc3339(around_.now()).substr(0, 19) + "Z";
  std::erase_if(all, [](const auto& parameter) { return parameter.second.empty(); });
  return service_.url + "/?" + signed_query(all, access_.secret);
}

Result<Json> EcsApi::once(const std::string& action, const EcsParameters& parameters,
                          const std::string& version) const {
  const auto reply = around_.get(signed_url(action, parameters, version));
  if (!reply) return Refusal{reply.refusal().code, action + ": " + reply.refusal().text};
  has_answered_ = true;
  Json answer = Json::parse(reply->body, nullptr, false);
  if (reply->status == 200 && answer.is_object()) return answer;
  return ecs_refusal(action, *reply, answer);
}

Result<Json> EcsApi::call(const std::string& action, const EcsParameters& parameters) const {
  const std::int64_t began = around_.now().ns;
  for (milliseconds pause = kFirstPause;; pause = std::min(2 * pause, kLongestPause)) {
    auto answer = once(action, parameters, service_.version);
    if (!answer && answer.refusal().code == Errc::unimplemented && !service_.other_version.empty())
      answer = once(action, parameters, service_.other_version);
    if (answer || answer.refusal().code != Errc::unavailable || around_.interrupted()) return answer;
    const milliseconds next = spread(pause);
    const std::int64_t waited = around_.now().ns - began;
    const std::int64_t limit = has_answered_ ? kPatienceNs : kUnansweredPatienceNs;
    if (waited + next.count() * 1'000'000 > limit)
      return Refusal{Errc::unavailable, fmt::format("{}; tried for {} s", answer.refusal().text, waited / kSecondNs)};
    around_.wait_note(answer.refusal().text);
    around_.pause(next);
  }
}

Result<void> EcsApi::each(const std::string& action, EcsParameters parameters, Path path,
                          const std::function<bool(const Json&)>& visit) const {
  parameters[page_size_parameter(action)] = std::to_string(kPageSize);
  std::int64_t seen = 0;
  for (int page = 1; page <= kPagesMax; ++page) {
    const auto answer = call(action, parameters);
    if (!answer) return answer.refusal();
    const Json* items = &*answer;
    for (const char* key : path) items = &part(*items, key);
    if (!items->is_array()) return {};
    for (const Json& item : *items)
      if (!visit(item)) return {};
    seen += static_cast<std::int64_t>(items->size());
    if (const std::string token = text_part(*answer, "NextToken"); !token.empty()) {
      parameters["NextToken"] = token;
      continue;
    }
    if (items->empty() || parameters.contains("NextToken") || seen >= number_part(*answer, "TotalCount")) return {};
    parameters["PageNumber"] = std::to_string(page + 1);
  }
  return {};
}

}  // namespace skein::cli
