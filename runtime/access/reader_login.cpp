#include "runtime/access/reader_login.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <utility>

#include "runtime/api/api_context.h"

namespace skein {
namespace {

constexpr const char* kCookie = "skein_token";
constexpr std::string_view kBearer = "Bearer ";

constexpr const char* kLoginPage = R"(<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>Skein</title>
<link rel="stylesheet" href="style.css">
<main><h1>Skein</h1><p>{}</p>
<form method="post" action="login"><label>Token <input name="token" type="password" autofocus required></label>
<button>Open the console</button></form>
<p class="quiet">An operator makes one: skein access create NAME --read-only --scope console,output</p></main></html>
)";

// Empty: none was given. python3-consul puts it into the query.
std::string token_in(const Request& request) {
  if (std::string token = request.header("X-Consul-Token"); !token.empty()) return token;
  if (const std::string given = request.header("Authorization"); given.starts_with(kBearer))
    return given.substr(kBearer.size());
  const std::string cookie = request.cookie(kCookie);
  return cookie.empty() ? request.target.query.get("token") : cookie;
}

// Ends, as if the client had gone, once `lapsed` is true.
class LapsingStream final : public OutStream {
 public:
  LapsingStream(OutStream& out, const std::function<bool()>& lapsed) : out_{out}, lapsed_{lapsed} {}
  bool open() override { return !has_lapsed() && out_.open(); }
  bool write(std::string_view bytes) override { return !has_lapsed() && out_.write(bytes); }
  bool gone() override { return has_lapsed() || out_.gone(); }
  bool was_cut() const { return was_cut_; }

 private:
  bool has_lapsed() {
    if (!was_cut_ && lapsed_()) was_cut_ = true;
    return was_cut_;
  }
  OutStream& out_;
  const std::function<bool()>& lapsed_;
  std::atomic<bool> was_cut_{false};  // the threads that follow the output of tasks ask, too
};

void end_with_token(Response& response, std::function<bool()> lapsed) {
  if (!response.stream) return;
  response.stream = [stream = std::move(response.stream), lapsed = std::move(lapsed)](OutStream& out) -> Result<void> {
    LapsingStream watched{out, lapsed};
    Result<void> done = stream(watched);
    return watched.was_cut() ? Refusal{Errc::unauthenticated, "the token was removed or has expired"} : done;
  };
}

// The page's own files show nothing of the cluster; the login page needs its style.
bool is_style(const Request& request) {
  return request.method == "GET" && request.target.segments.size() == 1 && request.target.segments[0] == "style.css";
}

}  // namespace

Result<AccessToken> ReaderLogin::reader_of(const std::string& token) const {
  Result<AccessToken> reader = log_.reader_of(token);
  if (!reader || std::ranges::contains(access::scopes_of(*reader), scope_)) return reader;
  return Refusal{Errc::forbidden, "the token of " + reader->name() + " lacks the scope " + access::scope_name(scope_)};
}

Response ReaderLogin::refuse_token(const Request& request, const Refusal& why) const {
  NodeAccess access;
  access.mutable_access()->set_action("login");
  access.mutable_access()->set_name(access::scope_name(scope_));
  access.mutable_access()->set_refusal(why.text);
  log_.note_unauthenticated(request.peer.address, std::move(access));
  return turn_away(request, why.text);
}

Response ReaderLogin::turn_away(const Request& request, const std::string& why) const {
  const bool by_browser = has_page() && request.header("Accept").find("text/html") != std::string::npos;
  if (!by_browser) return error_response(has_page() ? 401 : 403, why);
  Response response = plain_response(401, fmt::format(fmt::runtime(kLoginPage), why), "text/html; charset=utf-8");
  return response;
}

// "token=..." as a form sends it: the same rules as a query's.
Response ReaderLogin::log_in(const Request& request) const {
  const Result<std::string> body = request.whole_body(4096);
  if (!body) return error_response(body.refusal());
  const Result<Target> form = parse_target("/?" + *body);
  const std::string token = form ? form->query.get("token") : "";
  const Result<AccessToken> reader = reader_of(token);
  if (!reader) return refuse_token(request, reader.refusal());
  Response response = plain_response(303, {}, "text/plain");
  response.headers = {{"Location", "/"},
                      {"Set-Cookie", fmt::format("{}={}; Path=/; HttpOnly;{} SameSite=Lax", kCookie, token,
                                                 request.peer.tls ? " Secure;" : "")}};
  return response;
}

Response ReaderLogin::answer(const Answer& inner, Request& request) const {
  if (!request.peer.certified) {
    if (has_page() && is_style(request)) return inner(request);
    const bool logs_in = request.method == "POST" && request.target.segments == std::vector<std::string>{"login"};
    if (has_page() && logs_in) return log_in(request);
    const std::string token = token_in(request);
    if (token.empty()) return turn_away(request, "This needs a token, or a client certificate.");
    const Result<AccessToken> reader = reader_of(token);
    if (!reader) return refuse_token(request, reader.refusal());
    if (const Result<void> seated = request.on_login ? request.on_login() : Result<void>{}; !seated)
      return error_response(seated.refusal());
    request.peer.principal = reader->name() + " (token)";
    request.peer.reads_only = true;
    request.peer.lacks_output = !std::ranges::contains(access::scopes_of(*reader), AccessToken::OUTPUT);
    request.lapsed = [&log = log_, token] { return !log.reader_of(token); };
  }
  log_.note_reader(caller_of(request), access::scope_name(scope_));
  Response response = inner(request);
  if (request.lapsed) end_with_token(response, request.lapsed);
  return response;
}

}  // namespace skein
