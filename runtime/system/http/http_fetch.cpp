#include "runtime/system/http/http_fetch.h"

#include <curl/curl.h>
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <mutex>
#include <optional>
#include <sstream>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/check.h"
#include "events/base/files.h"
#include "events/base/unique_fd.h"
#include "runtime/system/host_paths.h"

namespace skein::images {
namespace {

constexpr std::size_t kBodyMax = std::size_t{8} << 20;
constexpr std::size_t kHeadersMax = 1000;
constexpr int kRedirectsMax = 10;
constexpr long kConnectSeconds = 15;

struct FreeList {
  void operator()(curl_slist* list) const { curl_slist_free_all(list); }
};
using HeaderList = std::unique_ptr<curl_slist, FreeList>;

void append(HeaderList& list, const std::string& line) { list.reset(curl_slist_append(list.release(), line.c_str())); }

struct FreeUrl {
  void operator()(CURLU* url) const { curl_url_cleanup(url); }
};

// One part of a URL; empty: none, or the URL is malformed.
std::string url_part(const std::string& url, CURLUPart part, unsigned flags = 0) {
  const std::unique_ptr<CURLU, FreeUrl> parsed{curl_url()};
  char* text = nullptr;
  if (!parsed || curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) != CURLUE_OK) return {};
  if (curl_url_get(parsed.get(), part, &text, flags) != CURLUE_OK) return {};
  std::string out{text};
  curl_free(text);
  return out;
}

std::string host_of(const std::string& url) { return url_part(url, CURLUPART_HOST); }

bool is_loopback_host(const std::string& host) {
  return host == "localhost" || host.starts_with("127.") || host == "[::1]";
}

// `detail` may name a proxy, so it is not shown. OpenSSL reads "HTTP/" as the header of a TLS record.
Refusal transfer_failure(const std::string& call, CURLcode code, std::string_view detail) {
  if (code == CURLE_SSL_CONNECT_ERROR && detail.find("wrong version number") != std::string_view::npos)
    return {Errc::unavailable, call + ": server gave HTTP response to HTTPS client", Detail::server_has_no_tls};
  const bool no_authorities = code == CURLE_SSL_CACERT_BADFILE && ::access(system_authorities_file(), R_OK) != 0;
  return {Errc::unavailable,
          call + ": " + curl_easy_strerror(code) + (no_authorities ? "; install the package ca-certificates" : "")};
}

bool is_redirect(long status) {
  return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

void start_curl_once() {
  static std::once_flag once;
  std::call_once(once, [] { CHECK(curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK); });
}

HttpProxies& own_proxies() {
  static HttpProxies proxies;
  return proxies;
}

// libcurl ignores entries with a port. Those for the port of this URL are given to it without one.
std::string without_own_port(std::string hosts, const std::string& url) {
  const std::string ending = ":" + url_part(url, CURLUPART_PORT, CURLU_DEFAULT_PORT) + ",";
  std::ranges::replace(hosts, ' ', ',');
  hosts += ",";
  for (std::size_t at = hosts.find(ending); at != std::string::npos; at = hosts.find(ending, at))
    hosts.erase(at, ending.size() - 1);
  return hosts;
}

// Those that SSL_CERT_FILE and SSL_CERT_DIR name, as for Go's clients. Read once.
const std::string& authorities_of_environment() {
  static const std::string all = [] {
    const auto variable = [](const char* name) {
      const char* value = ::secure_getenv(name);
      return std::string{value != nullptr ? value : ""};
    };
    std::string found = read_text(variable("SSL_CERT_FILE"));
    std::istringstream folders{variable("SSL_CERT_DIR")};
    std::error_code absent;
    for (std::string folder; std::getline(folders, folder, ':');)
      for (const auto& entry : std::filesystem::directory_iterator{folder, absent})
        if (entry.is_regular_file(absent)) found += "\n" + read_text(entry.path());
    return found.empty() ? found : found + "\n";
  }();
  return all;
}

void use_proxy(CURL* curl, const std::string& url) {
  const HttpProxies& proxies = own_proxies();
  const std::string& proxy = url.starts_with("https:") ? proxies.https : proxies.http;
  if (!proxy.empty()) curl_easy_setopt(curl, CURLOPT_PROXY, proxy.c_str());
  const std::string direct =
      proxies.none.find(':') == std::string::npos ? proxies.none : without_own_port(proxies.none, url);
  if (!direct.empty()) curl_easy_setopt(curl, CURLOPT_NOPROXY, direct.c_str());
  if (is_loopback_host(host_of(url))) curl_easy_setopt(curl, CURLOPT_PROXY, "");
}

}  // namespace

struct HttpFetch::Exchange {
  const HttpRequest& request;
  CURL* curl;
  HttpReply reply;
  std::optional<Refusal> refusal;
  UniqueFd file = {};      // what is sent, if it is one
  std::uint64_t sent = 0;  // of the body

  static std::size_t give_body(char* into, std::size_t size, std::size_t count, void* self) {
    auto& exchange = *static_cast<Exchange*>(self);
    const std::size_t room = size * count;
    std::size_t given = 0;
    if (exchange.file) {
      const ssize_t n = ::read(exchange.file.get(), into, room);
      if (n < 0) return CURL_READFUNC_ABORT;
      given = static_cast<std::size_t>(n);
    } else {
      given = exchange.request.body.copy(into, room, exchange.sent);
    }
    exchange.sent += given;
    if (exchange.request.sent) exchange.request.sent(exchange.request.file_from + exchange.sent);
    return given;
  }

  static std::size_t take_header(char* bytes, std::size_t size, std::size_t count, void* self) {
    auto& reply = static_cast<Exchange*>(self)->reply;
    const std::string_view line{bytes, size * count};
    const std::size_t colon = line.find(':');
    if (line.starts_with("HTTP/")) reply.headers.clear();  // an interim answer's headers do not count
    if (colon == std::string_view::npos) return line.size();
    if (reply.headers.size() >= kHeadersMax) return 0;
    reply.headers.emplace(lower_case(trimmed(line.substr(0, colon))), trimmed(line.substr(colon + 1)));
    return line.size();
  }

  static int is_cancelled(void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    return static_cast<Exchange*>(self)->request.cancelled() ? 1 : 0;
  }

  static std::size_t take_body(char* bytes, std::size_t size, std::size_t count, void* self) {
    return static_cast<Exchange*>(self)->take({bytes, size * count}) ? size * count : 0;
  }

  bool take(std::string_view bytes) {
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &reply.status);
    if (request.sink && (reply.status == 200 || reply.status == 206)) {
      if (auto r = request.sink(reply, bytes); !r) refusal = r.refusal();
    } else if (reply.body.size() + bytes.size() > kBodyMax) {
      refusal =
          Refusal{Errc::invalid, "Get \"" + shown_url(request.url) + "\": the response is too large: the limit is " +
                                     std::to_string(kBodyMax) + " bytes"};
    } else {
      reply.body += bytes;
    }
    return !refusal;
  }
};

std::string HttpReply::header(const std::string& name) const {
  const auto found = headers.find(name);
  return found == headers.end() ? std::string{} : found->second;
}

std::string resolved_url(const std::string& base, const std::string& location) {
  const std::unique_ptr<CURLU, FreeUrl> url{curl_url()};
  char* text = nullptr;
  if (!url || curl_url_set(url.get(), CURLUPART_URL, base.c_str(), 0) != CURLUE_OK) return {};
  if (curl_url_set(url.get(), CURLUPART_URL, location.c_str(), 0) != CURLUE_OK) return {};
  if (curl_url_get(url.get(), CURLUPART_URL, &text, 0) != CURLUE_OK) return {};
  std::string out{text};
  curl_free(text);
  return out;
}

std::string shown_url(const std::string& url) {
  const std::string scheme = url_part(url, CURLUPART_SCHEME);
  if (scheme.empty()) return "(malformed URL)";
  const std::string port = url_part(url, CURLUPART_PORT);
  return scheme + "://" + host_of(url) + (port.empty() ? "" : ":" + port) + url_part(url, CURLUPART_PATH);
}

std::string origin_of(const std::string& url) {
  const std::string scheme = lower_case(url_part(url, CURLUPART_SCHEME));
  if (scheme != "http" && scheme != "https") return {};
  return scheme + "://" + lower_case(host_of(url)) + ":" + url_part(url, CURLUPART_PORT, CURLU_DEFAULT_PORT);
}

void set_proxies(HttpProxies proxies) {
  // Go's clients, and so Docker's, write "*.example.com" for what libcurl calls ".example.com".
  for (std::size_t at = proxies.none.find("*."); at != std::string::npos; at = proxies.none.find("*."))
    proxies.none.erase(at, 1);
  own_proxies() = std::move(proxies);
}

HttpFetch::HttpFetch(std::uint32_t silence_s) : silence_s_{silence_s} {
  start_curl_once();
  curl_ = curl_easy_init();
  CHECK(curl_ != nullptr);
}

HttpFetch::~HttpFetch() { curl_easy_cleanup(curl_); }

void HttpFetch::prepare(Exchange& exchange, const std::string& url) {
  const HttpRequest& request = exchange.request;
  curl_easy_reset(curl_);
  curl_easy_setopt(curl_, CURLOPT_URL, url.c_str());
  curl_easy_setopt(curl_, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl_, CURLOPT_PROTOCOLS_STR, request.allow_http ? "http,https" : "https");
  curl_easy_setopt(curl_, CURLOPT_CONNECTTIMEOUT, std::min<long>(kConnectSeconds, silence_s_));
  curl_easy_setopt(curl_, CURLOPT_LOW_SPEED_LIMIT, 1L);
  curl_easy_setopt(curl_, CURLOPT_LOW_SPEED_TIME, static_cast<long>(silence_s_) * request.silence_factor);
  curl_easy_setopt(curl_, CURLOPT_USERAGENT, "skein/" SKEIN_VERSION);
  curl_easy_setopt(curl_, CURLOPT_HEADERFUNCTION, &Exchange::take_header);
  curl_easy_setopt(curl_, CURLOPT_HEADERDATA, &exchange);
  curl_easy_setopt(curl_, CURLOPT_WRITEFUNCTION, &Exchange::take_body);
  curl_easy_setopt(curl_, CURLOPT_WRITEDATA, &exchange);
  curl_easy_setopt(curl_, CURLOPT_CAINFO, system_authorities_file());
  use_proxy(curl_, url);
  if (request.allow_http) {
    curl_easy_setopt(curl_, CURLOPT_SSL_VERIFYPEER, 0L);
    curl_easy_setopt(curl_, CURLOPT_SSL_VERIFYHOST, 0L);
  }
  use_certificates(request.certificates);
  if (!request.roots.empty()) {
    std::string roots = request.roots;
    curl_blob blob{roots.data(), roots.size(), CURL_BLOB_COPY};
    curl_easy_setopt(curl_, CURLOPT_CAINFO_BLOB, &blob);
    curl_easy_setopt(curl_, CURLOPT_CAPATH, nullptr);
  }
  if (request.direct) curl_easy_setopt(curl_, CURLOPT_PROXY, "");
  curl_easy_setopt(curl_, CURLOPT_TIMEOUT, static_cast<long>(request.limit_s));
  if (request.cancelled) {
    curl_easy_setopt(curl_, CURLOPT_XFERINFOFUNCTION, &Exchange::is_cancelled);
    curl_easy_setopt(curl_, CURLOPT_XFERINFODATA, &exchange);
    curl_easy_setopt(curl_, CURLOPT_NOPROGRESS, 0L);
  }
  if (request.from > 0) curl_easy_setopt(curl_, CURLOPT_RANGE, (std::to_string(request.from) + "-").c_str());
  if (!request.form.empty()) {
    curl_easy_setopt(curl_, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.form.size()));
    curl_easy_setopt(curl_, CURLOPT_POSTFIELDS, request.form.c_str());
  }
}

Result<void> HttpFetch::prepare_upload(Exchange& exchange) {
  const HttpRequest& request = exchange.request;
  if (request.method.empty()) return {};
  if (request.method == "HEAD") {
    curl_easy_setopt(curl_, CURLOPT_NOBODY, 1L);
    return {};
  }
  if (!request.file.empty()) {
    exchange.file.reset(::open(request.file.c_str(), O_RDONLY | O_CLOEXEC));
    if (!exchange.file || ::lseek(exchange.file.get(), static_cast<off_t>(request.file_from), SEEK_SET) < 0)
      return Refusal{Errc::fault, "cannot read " + request.file};
  }
  const std::uint64_t size = request.file.empty() ? request.body.size() : request.file_size - request.file_from;
  curl_easy_setopt(curl_, CURLOPT_UPLOAD, 1L);
  curl_easy_setopt(curl_, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  curl_easy_setopt(curl_, CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(size));
  curl_easy_setopt(curl_, CURLOPT_READFUNCTION, &Exchange::give_body);
  curl_easy_setopt(curl_, CURLOPT_READDATA, &exchange);
  return {};
}

// Docker's files in certs.d/<host>: every *.crt is a CA's certificate, good beside those of the system; X.cert with
// X.key is ours.
void HttpFetch::use_certificates(const std::string& directory) {
  std::string authorities = authorities_of_environment();
  std::error_code absent;
  for (const auto& entry : std::filesystem::directory_iterator{directory, absent}) {
    const std::filesystem::path& path = entry.path();
    if (path.extension() == ".crt") {
      std::ifstream in{path};
      authorities += std::string{std::istreambuf_iterator<char>{in}, {}} + "\n";
    }
    const std::string key = std::filesystem::path{path}.replace_extension(".key");
    if (path.extension() != ".cert" || ::access(key.c_str(), R_OK) != 0) continue;
    curl_easy_setopt(curl_, CURLOPT_SSLCERT, path.c_str());
    curl_easy_setopt(curl_, CURLOPT_SSLKEY, key.c_str());
  }
  if (authorities.empty()) return;
  authorities += read_text(system_authorities_file());  // the blob replaces that file
  curl_blob blob{authorities.data(), authorities.size(), CURL_BLOB_COPY};
  curl_easy_setopt(curl_, CURLOPT_CAINFO_BLOB, &blob);
  curl_easy_setopt(curl_, CURLOPT_CAPATH, "/etc/ssl/certs");
}

Result<HttpReply> HttpFetch::once(const HttpRequest& request, const std::string& url, bool with_authorization) {
  Exchange exchange{request, curl_, {}, {}};
  prepare(exchange, url);
  if (auto ready = prepare_upload(exchange); !ready) return ready.refusal();
  HeaderList headers;
  if (!request.method.empty()) append(headers, "Expect:");  // registries take the body at once
  for (const auto& line : request.headers) append(headers, line);
  if (with_authorization) append(headers, "Authorization: " + request.authorization);
  curl_easy_setopt(curl_, CURLOPT_HTTPHEADER, headers.get());
  std::array<char, CURL_ERROR_SIZE> detail{};
  curl_easy_setopt(curl_, CURLOPT_ERRORBUFFER, detail.data());
  const CURLcode code = curl_easy_perform(curl_);
  curl_easy_setopt(curl_, CURLOPT_ERRORBUFFER, nullptr);
  curl_easy_setopt(curl_, CURLOPT_HTTPHEADER, nullptr);
  if (exchange.refusal) return *exchange.refusal;
  std::string verb = request.form.empty() ? "Get" : "Post";
  if (!request.method.empty()) verb = request.method.front() + lower_case(request.method.substr(1));
  if (code != CURLE_OK) return transfer_failure(verb + " \"" + shown_url(url) + "\"", code, detail.data());
  curl_easy_getinfo(curl_, CURLINFO_RESPONSE_CODE, &exchange.reply.status);
  return std::move(exchange.reply);
}

Result<HttpReply> HttpFetch::run(const HttpRequest& request) {
  const std::string home = origin_of(request.url);
  std::string url = request.url;
  for (int redirects = 0; redirects <= kRedirectsMax; ++redirects) {
    const bool with_authorization = !request.authorization.empty() && origin_of(url) == home;
    auto reply = once(request, url, with_authorization);
    if (reply) reply->from_elsewhere = origin_of(url) != home;
    if (!reply || !request.follows || !is_redirect(reply->status)) return reply;
    char* next = nullptr;
    curl_easy_getinfo(curl_, CURLINFO_REDIRECT_URL, &next);
    const Refusal refused{Errc::invalid, "Get \"" + shown_url(request.url) + "\": bad redirect"};
    // A form carries a refresh token: it goes nowhere but where it was addressed.
    if (!next || !request.form.empty() || !(request.method.empty() || request.method == "HEAD")) return refused;
    const std::string target = next;
    const bool leaves_tls = origin_of(url).starts_with("https:") && !origin_of(target).starts_with("https:");
    if (origin_of(target).empty() || (leaves_tls && !request.allow_http)) return refused;
    url = target;
  }
  return Refusal{Errc::invalid, "Get \"" + shown_url(request.url) + "\": stopped after 10 redirects"};
}

}  // namespace skein::images
