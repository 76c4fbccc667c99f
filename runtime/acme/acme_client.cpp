#include "runtime/acme/acme_client.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "runtime/acme/acme_answers.h"
#include "runtime/acme/jws.h"
#include "runtime/system/http/http_fetch.h"

namespace skein {

struct AcmeSession {
  images::HttpFetch fetch{acme::kExchangeSeconds};
  std::optional<acme::AuthorityDirectory> directory;
  std::string nonce;  // empty: none is at hand
};

namespace acme {
namespace {

constexpr int kBadNoncesMax = 20;
constexpr int kOrderPagesMax = 20;
constexpr std::size_t kOrdersSearched = 20;  // the newest; more than a leader has under way

// One call. Its functions return nothing after they have put an error into the answer.
class AuthorityCall {
 public:
  AuthorityCall(const AcmeCall& call, const IsStopped& is_stopped)
      : call_{call},
        login_{*call.login},
        is_stopped_{is_stopped},
        session_{call.session ? call.session : std::make_shared<AcmeSession>()} {}

  AcmeAnswer run() {
    if (load_directory()) dispatch();
    answer_.session = session_;
    answer_.retry_after_ns = retry_after_ns_;
    return std::move(answer_);
  }

 private:
  using Reply = std::optional<images::HttpReply>;

  std::nullopt_t fail(AcmeError error) {
    answer_.error = std::move(error);
    return std::nullopt;
  }
  std::nullopt_t fail(const Refusal& why) { return fail({{}, one_line(why.text), 0}); }

  Reply exchange(const std::string& method, const std::string& url, std::string body) {
    if (!is_https_url(url)) return fail(invalid("the authority's answer lacks an https URL"));
    images::HttpRequest request;
    request.url = url;
    request.method = method;
    request.body = std::move(body);
    if (method == "POST") request.headers.emplace_back("Content-Type: application/jose+json");
    request.roots = login_.roots;
    request.limit_s = kExchangeSeconds;
    request.cancelled = is_stopped_;
    Result<images::HttpReply> reply = session_->fetch.run(request);
    if (!reply) {
      const bool distrusted = reply.refusal().text.find("SSL peer certificate") != std::string::npos;
      return fail(invalid("the authority cannot be reached: " + reply.refusal().text +
                          (distrusted ? "; a private authority needs its root in the setting acme.roots" : "")));
    }
    if (std::string nonce = reply->header("replay-nonce"); is_base64url(nonce)) session_->nonce = std::move(nonce);
    retry_after_ns_ = read_retry_after(reply->header("retry-after"), call_.now);
    if (reply->status / 100 != 2) return fail(read_error(reply->body, static_cast<int>(reply->status)));
    return std::move(*reply);
  }

  bool load_directory() {
    if (!session_->directory) {
      const Reply reply = exchange("", login_.directory, {});
      if (!reply && answer_.error->status != 404) return false;
      Result<AuthorityDirectory> read = read_directory(reply ? reply->body : std::string{});
      if (!read) fail(invalid("the authority is not usable: " + read.refusal().text));
      if (!read) return false;
      session_->directory = std::move(*read);
    }
    directory_ = *session_->directory;
    return true;
  }

  // `signer`: the header's member that names the key. An empty payload reads the object.
  Reply post(const std::string& url, const std::string& payload, nlohmann::json signer) {
    for (int refused = 0; refused < kBadNoncesMax; ++refused) {
      if (session_->nonce.empty() && !exchange("HEAD", directory_.new_nonce, {})) return std::nullopt;
      if (session_->nonce.empty()) return fail(invalid("the authority's answer lacks a nonce"));
      signer["nonce"] = std::exchange(session_->nonce, {});
      signer["url"] = url;
      const Result<nlohmann::json> message = sign_with_key(signer, payload, login_.key_pem);
      if (!message) return fail(message.refusal());
      answer_.error.reset();
      Reply reply = exchange("POST", url, message->dump());
      if (reply || answer_.error->type != "badNonce") return reply;
    }
    return std::nullopt;
  }
  Reply post(const std::string& url, const std::string& payload = {}) {
    return post(url, payload, {{"kid", login_.account_url}});
  }

  template <class T>
  bool accept(const Result<T>& read) {
    if (!read) fail(read.refusal());
    return static_cast<bool>(read);
  }

  bool take_location(const images::HttpReply& reply, const std::string& base) {
    const std::string location = reply.header("location");
    answer_.url = location.empty() ? location : images::resolved_url(base, location);
    if (!is_https_url(answer_.url)) fail(invalid("the authority's answer lacks a Location with an https URL"));
    return !answer_.error;
  }

  Reply new_account(const nlohmann::json& contact) {
    if (!directory_.terms.empty() && !login_.agrees) return fail({"termsNotAgreed", directory_.terms, 0});
    if (directory_.needs_binding && login_.binding_id.empty())
      return fail({"externalAccountRequired", "external account binding", 0});
    const Result<nlohmann::json> jwk = public_jwk(login_.key_pem);
    if (!jwk) return fail(jwk.refusal());
    nlohmann::json request{{"termsOfServiceAgreed", login_.agrees}};
    if (!contact.empty()) request["contact"] = contact;
    if (!login_.binding_id.empty()) {
      const Result<nlohmann::json> binding = sign_with_hmac(
          {{"kid", login_.binding_id}, {"url", directory_.new_account}}, jwk->dump(), login_.binding_key);
      if (!binding) return fail(binding.refusal());
      request["externalAccountBinding"] = *binding;
    }
    Reply reply = post(directory_.new_account, request.dump(), {{"jwk", *jwk}});
    return reply && take_location(*reply, directory_.new_account) ? std::move(reply) : std::nullopt;
  }

  // An account that exists already is not changed by newAccount.
  void register_account() {
    nlohmann::json contact = nlohmann::json::array();
    if (!login_.email.empty()) contact.push_back("mailto:" + login_.email);
    answer_.url = login_.account_url;
    Reply reply;
    if (answer_.url.empty()) reply = new_account(contact);
    if (!answer_.error && (!reply || reply->status != 201))
      reply = post(answer_.url, nlohmann::json{{"contact", contact}}.dump(), {{"kid", answer_.url}});
    if (!reply) return;
    if (const Result<AuthorityAccount> account = read_account(reply->body); accept(account))
      answer_.orders_url = account->orders_url;
  }

  void find_order() {
    std::vector<std::string> urls;
    std::string page = call_.url;
    for (int pages = 0; pages < kOrderPagesMax && !page.empty(); ++pages) {
      const Reply reply = post(std::exchange(page, {}));
      if (!reply) return;
      for (std::string& url : read_order_list(reply->body)) urls.push_back(std::move(url));
      for (auto [link, end] = reply->headers.equal_range("link"); link != end && page.empty(); ++link)
        page = read_next_link(link->second);
    }
    std::ranges::reverse(urls);
    urls.resize(std::min(urls.size(), kOrdersSearched));
    for (const std::string& url : urls) {
      const Reply reply = post(url);
      if (!reply) return;
      const Result<AuthorityOrder> order = read_order(reply->body);
      if (!order || order->hosts != std::vector{call_.host} || order->answer.status > AcmeAnswer::Status::ready)
        continue;
      answer_.url = url;
      return;
    }
  }

  void create_order() {
    nlohmann::json request{{"identifiers", nlohmann::json::array({{{"type", "dns"}, {"value", call_.host}}})}};
    const std::string plain = request.dump();
    const bool replaces = !directory_.renewal_info.empty() && !call_.renewal_id.empty();
    if (replaces) request["replaces"] = call_.renewal_id;
    Reply reply = post(directory_.new_order, request.dump());
    // An order that failed may have named that certificate already.
    if (!reply && replaces && answer_.error->status / 100 == 4 && answer_.error->status != 429)
      reply = post(directory_.new_order, plain);
    if (reply) take_location(*reply, directory_.new_order);
  }

  void finalize() {
    if (const Result<std::string> request = signing_request(call_.key_pem, call_.host); accept(request))
      post(call_.url, nlohmann::json{{"csr", base64url(*request)}}.dump());
  }

  void read_object() {
    Reply reply = post(call_.url);
    if (!reply) return;
    if (call_.kind == AcmeCall::Kind::download) {
      answer_.chain = std::move(reply->body);
    } else if (call_.kind == AcmeCall::Kind::read_order) {
      if (Result<AuthorityOrder> order = read_order(reply->body); accept(order)) answer_ = std::move(order->answer);
    } else if (Result<AcmeAnswer> read = read_authorization(reply->body, call_.thumbprint); accept(read)) {
      answer_ = std::move(*read);
    }
  }

  void ask_window() {
    if (directory_.renewal_info.empty()) return;
    const char* slash = directory_.renewal_info.ends_with('/') ? "" : "/";
    const Reply reply = exchange("", directory_.renewal_info + slash + call_.renewal_id, {});
    if (!reply) return;
    if (Result<AcmeAnswer> window = read_window(reply->body); accept(window)) answer_ = std::move(*window);
  }

  void dispatch() {
    switch (call_.kind) {
      case AcmeCall::Kind::register_account:
        return register_account();
      case AcmeCall::Kind::find_order:
        return find_order();
      case AcmeCall::Kind::create_order:
        return create_order();
      case AcmeCall::Kind::start_challenge:
        return void(post(call_.url, "{}"));
      case AcmeCall::Kind::finalize:
        return finalize();
      case AcmeCall::Kind::read_window:
        return ask_window();
      default:
        return read_object();
    }
  }

  const AcmeCall& call_;
  const AcmeLogin& login_;
  const IsStopped& is_stopped_;
  std::shared_ptr<AcmeSession> session_;
  AuthorityDirectory directory_;
  std::int64_t retry_after_ns_ = 0;  // of the last reply
  AcmeAnswer answer_;
};

}  // namespace

AcmeAnswer ask_acme_server(const AcmeCall& call, const IsStopped& is_stopped) {
  return AuthorityCall{call, is_stopped}.run();
}

}  // namespace acme
}  // namespace skein
