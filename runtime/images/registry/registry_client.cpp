#include "runtime/images/registry/registry_client.h"

#include <chrono>
#include <nlohmann/json.hpp>

#include "events/base/text.h"
#include "events/base/text_encoding.h"
#include "runtime/images/digest.h"
#include "runtime/images/json_read.h"
#include "runtime/images/registry/registry_errors.h"
#include "runtime/system/gate.h"

namespace skein::images {
namespace {

constexpr int kResumesMax = 100;  // in all, also if each brought something
constexpr const char* kAccept =
    "Accept: application/vnd.oci.image.index.v1+json, application/vnd.oci.image.manifest.v1+json, "
    "application/vnd.docker.distribution.manifest.list.v2+json, application/vnd.docker.distribution.manifest.v2+json";

// Docker Hub's name is not where its registry is.
std::string api_host(const std::string& domain) { return domain == "docker.io" ? "registry-1.docker.io" : domain; }

std::optional<Challenge> challenge_in(const HttpReply& reply) {
  std::optional<Challenge> basic;
  const auto [from, to] = reply.headers.equal_range("www-authenticate");
  for (auto at = from; at != to; ++at) {
    auto challenge = parse_challenge(at->second);
    if (challenge && challenge->scheme == "bearer") return challenge;
    if (challenge && challenge->scheme == "basic") basic = challenge;
  }
  return basic;
}

void blot_out(std::string& text, const std::string& secret) {
  if (secret.size() >= 4) replace_text(text, secret, "***");  // a shorter one may be an ordinary word
}

}  // namespace

// A blob on its way: what is there, its hash, and what an answer to a Range means.
struct RegistryClient::Download {
  const Descriptor& described;
  const BlobSink& sink;
  Sha256 hash;
  std::uint64_t have = 0;
  bool answered = false;  // the current answer has been looked at

  Refusal wrong() const {
    return {Errc::invalid, "filesystem layer verification failed for digest " + described.digest};
  }

  Result<void> begin(const HttpReply& head) {
    answered = true;
    if (head.status == 206) {
      const bool fits = head.header("content-range").starts_with("bytes " + std::to_string(have) + "-");
      return fits ? Result<void>{} : Refusal{Errc::invalid, "the registry sent a different range than requested"};
    }
    have = 0;  // it does not know ranges: from the beginning
    hash = Sha256{};
    return {};
  }

  Result<void> take(const HttpReply& head, std::string_view bytes) {
    if (!answered) {
      if (auto r = begin(head); !r) return r;
    }
    if (have + bytes.size() > described.size) return wrong();
    if (auto r = sink(bytes, have); !r) return r;
    hash.update(bytes);
    have += bytes.size();
    return {};
  }
};

RegistryClient::RegistryClient(RegistryAccess access) : access_{std::move(access)}, fetch_{access_.silence_s} {}

RegistryClient::RegistryClient(const RegistryClient& other)
    : access_{other.access_},
      fetch_{access_.silence_s},
      base_{other.base_},
      challenge_{other.challenge_},
      token_{other.token_},
      mount_source_{other.mount_source_} {}

std::string RegistryClient::url(const char* kind, const std::string& what) const {
  return base_ + "/v2/" + access_.reference.path + "/" + kind + "/" + what;
}

// A registry that repeats what it was sent must not bring it into our logs.
Refusal RegistryClient::scrubbed(Refusal refusal) const {
  const auto& own = access_.credentials;
  const std::string basic = basic_authorization(own);
  blot_out(refusal.text, own.password);
  blot_out(refusal.text, own.identity_token);
  blot_out(refusal.text, own.registry_token);
  if (!basic.empty()) blot_out(refusal.text, basic.substr(6));
  return refusal;
}

Result<HttpReply> RegistryClient::exchange(HttpRequest request) {
  const Refusal cancelled{Errc::unavailable, "the transfer is cancelled"};
  if (access_.stop.stop_requested()) return cancelled;
  if (access_.stop.stop_possible()) request.cancelled = [this] { return access_.stop.stop_requested(); };
  Result<HttpReply> reply = fetch_.run(request);
  if (!reply && access_.stop.stop_requested()) return cancelled;
  return reply;
}

Result<HttpReply> RegistryClient::ping(const std::string& base) {
  HttpRequest request;
  request.url = base + "/v2/";
  request.allow_http = access_.insecure;
  request.certificates = access_.certificates;
  return exchange(std::move(request));
}

Result<void> RegistryClient::connect() {
  const std::string host = api_host(access_.reference.domain);
  base_ = access_.mirror.empty() ? "https://" + host : access_.mirror;
  auto reply = ping(base_);
  if (!reply && reply.refusal().code == Errc::unavailable && access_.insecure && access_.mirror.empty()) {
    base_ = "http://" + host;
    reply = ping(base_);
  }
  if (!reply) {
    Refusal refusal = scrubbed(reply.refusal());
    if (!access_.insecure && access_.mirror.empty() && refusal.detail == Detail::server_has_no_tls)
      refusal.text += "; to use it without TLS, start skeind with --insecure-registry " + access_.reference.domain;
    return refusal;
  }
  // Only the challenge matters: a proxy may pass nothing but the paths of repositories. A failing mirror is skipped.
  if (!access_.mirror.empty() && is_worth_a_retry(reply->status)) return refusal_of(*reply);
  if (reply->status == 401) challenge_ = challenge_in(*reply);
  return {};
}

Result<void> RegistryClient::log_in() {
  HttpRequest request;
  request.url = base_ + "/v2/";
  const auto reply = get(std::move(request));
  if (!reply) return reply.refusal();
  if (reply->status == 200) return {};
  const bool denied = reply->status == 401 || reply->status == 403;
  return Refusal{denied ? Errc::unauthenticated : Errc::fault,
                 "login attempt to " + shown_url(base_ + "/v2/") + " failed with status: " +
                     std::to_string(reply->status) + (reply->status == 401 ? " Unauthorized" : "")};
}

Result<std::string> RegistryClient::authorization(const std::string& url) {
  if (!challenge_) return std::string{};
  if (!access_.credentials.registry_token.empty()) return "Bearer " + access_.credentials.registry_token;
  if (challenge_->scheme == "basic") {
    const std::string basic = basic_authorization(access_.credentials);
    if (!basic.empty()) return basic;
    return Refusal{Errc::unauthenticated, "Get \"" + shown_url(url) + "\": no basic auth credentials"};
  }
  if (token_.empty()) {
    auto fresh = token();
    if (!fresh) return scrubbed(fresh.refusal());
    token_ = *std::move(fresh);
  }
  return "Bearer " + token_;
}

HttpRequest RegistryClient::token_request() const {
  const auto& own = access_.credentials;
  const std::string realm = challenge_->at("realm");
  const bool may_tell = realm.starts_with("https://") || base_.starts_with("http://");
  std::string query = "service=" + percent_encode(challenge_->at("service"));
  const std::string actions = access_.writes ? ":pull,push" : ":pull";
  if (!access_.reference.path.empty())
    query += "&scope=" + percent_encode("repository:" + access_.reference.path + actions);
  if (!mount_source_.empty()) query += "&scope=" + percent_encode("repository:" + mount_source_ + ":pull");
  HttpRequest request;
  request.allow_http = access_.insecure;
  request.certificates = access_.certificates;  // a private registry's token service has the same CA
  request.url = realm;
  if (may_tell && !own.identity_token.empty()) {
    request.form =
        "grant_type=refresh_token&client_id=skein&refresh_token=" + percent_encode(own.identity_token) + "&" + query;
    return request;
  }
  if (may_tell) request.authorization = basic_authorization(own);
  if (!request.authorization.empty()) query = "account=" + percent_encode(own.username) + "&" + query;
  request.url += (realm.find('?') == std::string::npos ? "?" : "&") + query;
  return request;
}

// distribution-spec's "Token Authentication Specification" and its OAuth2 form.
Result<std::string> RegistryClient::token() {
  if (origin_of(challenge_->at("realm")).empty()) {
    return Refusal{Errc::invalid, "the registry's authentication challenge contains no token service"};
  }
  auto reply = exchange(token_request());
  if (!reply) return reply.refusal();
  if (is_worth_a_retry(reply->status)) return Refusal{Errc::unavailable, refusal_of(*reply).text};
  if (reply->status != 200) return refusal_of(*reply);
  const auto body = parse_json(reply->body);
  std::string token = text_at(body, "token");
  if (token.empty()) token = text_at(body, "access_token");
  if (token.empty()) return Refusal{Errc::fault, "authorization server did not include a token in the response"};
  return token;
}

// Repeats the request once: if the token has expired, or if the registry sends its first challenge.
Result<HttpReply> RegistryClient::get(HttpRequest request) {
  request.allow_http = access_.insecure;
  request.certificates = access_.certificates;
  for (bool again = false;; again = true) {
    const bool at_home = origin_of(request.url) == origin_of(base_);  // an upload may be led elsewhere
    auto value = at_home ? authorization(request.url) : Result<std::string>{std::string{}};
    if (!value) return value.refusal();
    request.authorization = *value;
    auto reply = exchange(request);
    if (!reply) return scrubbed(reply.refusal());
    if (!again && !challenge_ && reply->status == 401 && at_home && !reply->from_elsewhere) {
      challenge_ = challenge_in(*reply);
      if (challenge_) continue;
    }
    const bool ran_out = reply->status == 401 && challenge_ && challenge_->scheme == "bearer" && !token_.empty();
    if (again || !ran_out) return reply;
    if (*value == "Bearer " + token_) token_.clear();
  }
}

void RegistryClient::set_mount_source(const std::string& repository) {
  if (repository != mount_source_) token_.clear();
  mount_source_ = repository;
}

bool RegistryClient::wait_to_retry(RetryKind kind, int failures, std::chrono::seconds asked, const Wait& wait) const {
  const auto length = retry_pause(kind, failures, std::chrono::seconds{access_.retry_delay_s}, asked);
  if (!length || failures >= access_.attempts || access_.stop.stop_requested()) return false;
  if (wait) return static_cast<bool>(wait(*length));
  Gate pause;
  const std::stop_callback interrupt{access_.stop, [&pause] { pause.refuse(); }};
  return pause.wait_for(*length);
}

Result<HttpReply> RegistryClient::get_retrying(const HttpRequest& request, RetryKind kind) {
  for (int tries = 1;; ++tries) {
    auto reply = get(request);
    const bool retry = reply ? is_worth_a_retry(reply->status) : reply.refusal().code == Errc::unavailable;
    if (!retry || !wait_to_retry(kind, tries, reply ? retry_after(*reply) : std::chrono::seconds{0})) return reply;
  }
}

Result<HttpReply> RegistryClient::call(HttpRequest request, bool again) {
  return again ? get_retrying(request) : get(std::move(request));
}

Refusal RegistryClient::refusal_of(const HttpReply& reply) const {
  const bool pulls = !access_.writes && !access_.reference.path.empty();
  Refusal refusal = scrubbed(pulls ? registry_refusal(reply, access_.reference) : plain_registry_refusal(reply));
  if (const std::chrono::seconds asked = retry_after(reply); asked.count() > 0)
    refusal.text += " (retry after " + std::to_string(asked.count()) + " s)";
  return refusal;
}

Result<ServedManifest> RegistryClient::manifest(const std::string& tag_or_digest) {
  HttpRequest request;
  request.url = url("manifests", tag_or_digest);
  request.headers = {kAccept};
  auto reply = get_retrying(request);
  if (!reply) return reply.refusal();
  if (reply->status != 200) return refusal_of(*reply);
  ServedManifest served{std::move(reply->body), {}, {}};
  served.digest = sha256_of(served.bytes);
  const std::string said = reply->header("docker-content-digest");
  const bool asked_otherwise = is_sha256(tag_or_digest) && served.digest != tag_or_digest;
  if (asked_otherwise || (is_sha256(said) && said != served.digest)) {
    return Refusal{Errc::invalid,
                   "manifest verification failed for digest " + (asked_otherwise ? tag_or_digest : said)};
  }
  auto manifest = parse_manifest(served.bytes, reply->header("content-type"));
  if (!manifest) return manifest.refusal();
  served.manifest = *std::move(manifest);
  return served;
}

Result<std::string> RegistryClient::small_blob(const Descriptor& described) {
  HttpRequest request;
  request.url = url("blobs", described.digest);
  auto reply = get_retrying(request, RetryKind::blob);
  if (!reply) return reply.refusal();
  if (reply->status != 200) return refusal_of(*reply);
  if (sha256_of(reply->body) != described.digest) {
    return Refusal{Errc::invalid, "image config verification failed for digest " + described.digest};
  }
  return std::move(reply->body);
}

Result<void> RegistryClient::blob(const Descriptor& described, const BlobSink& sink, const Wait& wait) {
  Download download{described, sink, {}, 0, false};
  HttpRequest request;
  request.url = url("blobs", described.digest);
  request.sink = [&](const HttpReply& head, std::string_view bytes) { return download.take(head, bytes); };
  int tries = 0;
  for (int resumes = 0; download.have < described.size || resumes == 0; ++resumes) {
    const std::uint64_t before = download.have;
    download.answered = false;
    request.from = before;
    auto reply = get(request);
    const bool broke = !reply && reply.refusal().code == Errc::unavailable;
    if (!reply && !broke) return reply.refusal();
    const bool served = reply && (reply->status == 200 || reply->status == 206);
    if (reply && !served && !is_worth_a_retry(reply->status)) return refusal_of(*reply);
    if (served && download.have == described.size) break;
    const bool progressed = download.have > before;
    tries = progressed ? 1 : tries + 1;
    const std::chrono::seconds asked = reply ? retry_after(*reply) : std::chrono::seconds{0};
    const RetryKind kind = progressed ? RetryKind::quick : RetryKind::blob;
    if (resumes < kResumesMax && wait_to_retry(kind, tries, asked, wait)) continue;
    if (broke) return reply.refusal();
    if (!served) return Refusal{Errc::unavailable, refusal_of(*reply).text};
    return Refusal{Errc::unavailable, "Get \"" + shown_url(request.url) + "\": unexpected EOF"};
  }
  return download.hash.digest() == described.digest ? Result<void>{} : download.wrong();
}

}  // namespace skein::images
