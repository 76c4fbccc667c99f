#include "runtime/acme/challenge_probe.h"

#include <cstdint>
#include <string>

#include "events/base/ascii.h"
#include "runtime/acme/acme_answers.h"
#include "runtime/system/http/http_fetch.h"

namespace skein::acme {
namespace {

constexpr const char* kOrderProbeToken = "skein-checks-that-the-order-is-known-000000";
constexpr std::uint32_t kEntryProbeSeconds = 2;
constexpr std::uint32_t kNameProbeSeconds = 5;

// `address` is empty: at the host's own.
Result<void> fetch_probe(const AcmeCall& call, const std::string& address, const IsStopped& is_stopped) {
  const std::string token = call.is_ordered ? kOrderProbeToken : kProbeToken;
  images::HttpRequest request;
  request.url = "http://" + (address.empty() ? call.host : address) + "/.well-known/acme-challenge/" + token;
  request.headers.push_back("Host: " + call.host);
  request.allow_http = true;
  request.follows = false;
  request.direct = !address.empty();
  request.limit_s = address.empty() ? kNameProbeSeconds : kEntryProbeSeconds;
  request.cancelled = is_stopped;
  const Result<images::HttpReply> reply = images::HttpFetch{request.limit_s}.run(request);
  if (!reply) {
    const std::string& text = reply.refusal().text;
    const std::size_t after_url = text.find("\": ");
    return invalid(after_url == std::string::npos ? text : text.substr(after_url + 3));
  }
  if (reply->status == 200 && trimmed(reply->body) == token + "." + call.thumbprint) return {};
  return invalid("another server answers, with the status " + std::to_string(reply->status));
}

}  // namespace

AcmeAnswer probe_entry_nodes(const AcmeCall& call, const IsStopped& is_stopped) {
  AcmeAnswer answer;
  for (const std::string& address : call.addresses)
    if (is_stopped() || !fetch_probe(call, address, is_stopped)) answer.silent.push_back(address);
  if (answer.silent.size() < call.addresses.size()) answer.status = AcmeAnswer::Status::valid;
  return answer;
}

AcmeAnswer probe_public_name(const AcmeCall& call, const IsStopped& is_stopped) {
  const Result<void> answered = fetch_probe(call, {}, is_stopped);
  return answered ? AcmeAnswer{} : AcmeAnswer{.error = AcmeError{{}, one_line(answered.refusal().text), 0}};
}

}  // namespace skein::acme
