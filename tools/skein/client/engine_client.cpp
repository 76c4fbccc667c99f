#include "tools/skein/client/engine_client.h"

#include <curl/curl.h>
#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <cstdio>
#include <istream>
#include <memory>
#include <utility>

#include "runtime/input/json_text.h"
#include "tools/skein/client/no_answer.h"

namespace skein::cli {
namespace {

constexpr std::string_view kUnixPrefix = "unix://";
constexpr int kMajor = 1, kMinor = 47;  // of the API: the newest that is spoken here

struct Exchange {
  const EngineClient::Take& take;
  std::istream* upload;
  CURL* curl;
  std::string error_body;
  bool stopped = false;
  std::size_t gathered_max = 0;
  std::string gathered{};
  Detail detail = Detail::none;
};

std::size_t on_header(char* bytes, std::size_t size, std::size_t count, void* self) {
  constexpr std::string_view kName = "Skein-Detail: ";
  const std::string_view line{bytes, size * count};
  if (line.starts_with(kName)) {
    unsigned char number = 0;
    std::from_chars(line.data() + kName.size(), line.data() + line.size(), number);
    static_cast<Exchange*>(self)->detail = static_cast<Detail>(number);
  }
  return line.size();
}

std::size_t on_bytes(char* bytes, std::size_t size, std::size_t count, void* self) {
  auto& exchange = *static_cast<Exchange*>(self);
  long status = 0;
  ::curl_easy_getinfo(exchange.curl, CURLINFO_RESPONSE_CODE, &status);
  if (status >= 400) {
    exchange.error_body.append(bytes, size * count);
    return size * count;
  }
  if (exchange.gathered_max != 0) {
    exchange.gathered.append(bytes, size * count);
    return size * count;
  }
  exchange.stopped = !exchange.take({bytes, size * count});
  return exchange.stopped ? 0 : size * count;
}

std::size_t on_upload(char* into, std::size_t size, std::size_t count, void* self) {
  auto& exchange = *static_cast<Exchange*>(self);
  exchange.upload->read(into, static_cast<std::streamsize>(size * count));
  if (exchange.upload->bad()) return CURL_READFUNC_ABORT;
  return static_cast<std::size_t>(exchange.upload->gcount());
}

struct Cleanup {
  void operator()(CURL* curl) const { ::curl_easy_cleanup(curl); }
  void operator()(curl_slist* list) const { ::curl_slist_free_all(list); }
};
using Curl = std::unique_ptr<CURL, Cleanup>;
using HeaderLines = std::unique_ptr<curl_slist, Cleanup>;

HeaderLines headers_of(const EngineClient::Call& call, const std::string& reason) {
  curl_slist* list = ::curl_slist_append(nullptr, ("Content-Type: " + call.content_type).c_str());
  if (!call.registry_auth.empty()) list = ::curl_slist_append(list, ("X-Registry-Auth: " + call.registry_auth).c_str());
  if (call.as_reader) list = ::curl_slist_append(list, "Skein-Values: hidden");
  if (!reason.empty()) list = ::curl_slist_append(list, ("Skein-Reason: " + reason).c_str());
  return HeaderLines{list};
}

std::string version_path(int minor) { return fmt::format("/v{}.{}", kMajor, minor); }

void prepare(CURL* curl, const EngineClient::Call& call, const std::string& socket, Exchange& exchange) {
  const auto set = [curl](CURLoption option, auto value) { ::curl_easy_setopt(curl, option, value); };
  set(CURLOPT_UNIX_SOCKET_PATH, socket.c_str());
  set(CURLOPT_PROXY, "");
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_USERAGENT, "skein/" SKEIN_VERSION);
  set(CURLOPT_WRITEFUNCTION, &on_bytes);
  set(CURLOPT_WRITEDATA, &exchange);
  set(CURLOPT_HEADERFUNCTION, &on_header);
  set(CURLOPT_HEADERDATA, &exchange);
  if (call.upload != nullptr) {
    set(CURLOPT_UPLOAD, 1L);
    set(CURLOPT_READFUNCTION, &on_upload);
    set(CURLOPT_READDATA, &exchange);
  } else if (call.method == "POST" || call.method == "PUT") {
    set(CURLOPT_POSTFIELDSIZE, static_cast<long>(call.body.size()));
    set(CURLOPT_COPYPOSTFIELDS, call.body.c_str());
  }
  set(CURLOPT_CUSTOMREQUEST, call.method.c_str());
  if (call.method == "HEAD") set(CURLOPT_NOBODY, 1L);
}

// As curl_easy_perform(), and hands the gathered bytes over whenever no more can be read without waiting.
CURLcode perform_gathering(Exchange& exchange) {
  constexpr int kPollMs = 1000;
  const std::unique_ptr<CURLM, decltype(&::curl_multi_cleanup)> multi{::curl_multi_init(), &::curl_multi_cleanup};
  if (!multi || ::curl_multi_add_handle(multi.get(), exchange.curl) != CURLM_OK) return CURLE_FAILED_INIT;
  for (int running = 1; running != 0 && !exchange.stopped;) {
    int ready = 0;
    if (::curl_multi_perform(multi.get(), &running) != CURLM_OK) running = 0;
    const int wait_ms = exchange.gathered.empty() ? kPollMs : 0;
    if (running != 0 && ::curl_multi_poll(multi.get(), nullptr, 0, wait_ms, &ready) != CURLM_OK) running = 0;
    if (!exchange.gathered.empty() && (ready == 0 || exchange.gathered.size() >= exchange.gathered_max))
      exchange.stopped = !exchange.take(std::exchange(exchange.gathered, {}));
  }
  int left = 0;
  const CURLMsg* const done = ::curl_multi_info_read(multi.get(), &left);
  const CURLcode code = done == nullptr ? CURLE_RECV_ERROR : done->data.result;
  ::curl_multi_remove_handle(multi.get(), exchange.curl);
  return code;
}

Errc errc_of(long status) {
  switch (status) {
    case 400:
      return Errc::invalid;
    case 401:
      return Errc::unauthenticated;
    case 403:
      return Errc::forbidden;
    case 404:
      return Errc::not_found;
    case 409:
      return Errc::conflict;
    case 501:
      return Errc::unimplemented;
    case 503:
      return Errc::unavailable;
    default:
      return Errc::fault;
  }
}

// The daemon's {"message": ...} as a refusal.
Refusal engine_refusal(long status, const std::string& body, Detail detail = Detail::none) {
  const Json json = ordered_json_or_null(body);
  const bool told = json.is_object() && json.contains("message") && json["message"].is_string();
  return {errc_of(status), told ? json["message"].get<std::string>() : "status " + std::to_string(status), detail};
}

UniqueFd connect_to(const std::string& path) {
  UniqueFd fd{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  if (!fd || ::connect(fd.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0) return {};
  return fd;
}

}  // namespace

EngineClient::EngineClient(std::string host) : EngineClient{std::move(host), version_path(kMinor), kSkeind} {}

EngineClient::EngineClient(std::string host, std::string version, const char* daemon)
    : host_{std::move(host)},
      socket_{host_.substr(kUnixPrefix.size())},
      version_{std::move(version)},
      daemon_{daemon} {}

Result<EngineClient> EngineClient::to_docker(const std::string& host) {
  if (!host.starts_with(kUnixPrefix) || host.size() == kUnixPrefix.size())
    return Refusal{Errc::invalid, "unable to parse host " + host + ": only unix://PATH is supported",
                   Detail::no_daemon};
  const auto about = EngineClient{host, "", kDockerd}.get("/version");
  if (!about) return about.refusal();
  int major = 0, minor = 0;
  const std::string spoken = about->value("ApiVersion", std::string{});
  if (std::sscanf(spoken.c_str(), "%d.%d", &major, &minor) != 2 || major != kMajor)
    return Refusal{Errc::unimplemented, "the daemon at " + host + " uses version \"" + spoken +
                                            "\" of Docker's API, which skein does not support"};
  return EngineClient{host, version_path(std::min(minor, kMinor)), kDockerd};
}

Refusal EngineClient::nobody() const { return no_answer_at(host_, daemon_); }

Result<void> EngineClient::stream(const Call& call, const Take& take) {
  return perform(call, take, [](void*) {});
}

Result<void> EngineClient::perform(const Call& call, const Take& take, const std::function<void(void*)>& look) {
  // The daemon would take "/containers//json" for the list of containers.
  if (const std::string route = call.path.substr(0, call.path.find('?'));
      route.ends_with('/') || route.find("//") != route.npos)
    return invalid("invalid name or ID: value is empty");
  const Curl curl{::curl_easy_init()};
  Exchange exchange{take, call.upload, curl.get(), {}, false, call.gathered_bytes};
  prepare(curl.get(), call, socket_, exchange);
  ::curl_easy_setopt(curl.get(), CURLOPT_URL, ("http://localhost" + version_ + call.path).c_str());
  const HeaderLines headers = headers_of(call, reason_);
  ::curl_easy_setopt(curl.get(), CURLOPT_HTTPHEADER, headers.get());
  const CURLcode code = call.gathered_bytes == 0 ? ::curl_easy_perform(curl.get()) : perform_gathering(exchange);
  if (exchange.stopped) return {};
  if (code == CURLE_COULDNT_CONNECT) return nobody();
  if (code == CURLE_PARTIAL_FILE && daemon_ == kSkeind &&
      call.path.starts_with("/containers/"))  // maybe of another node
    return Refusal{Errc::unavailable,
                   "the answer broke off: a daemon on its way has stopped, or the leader has changed"};
  if (code == CURLE_GOT_NOTHING || code == CURLE_RECV_ERROR || code == CURLE_SEND_ERROR || code == CURLE_PARTIAL_FILE)
    return cut_off_at(host_, daemon_);
  if (code != CURLE_OK) return Refusal{Errc::unavailable, ::curl_easy_strerror(code)};
  long status = 0;
  ::curl_easy_getinfo(curl.get(), CURLINFO_RESPONSE_CODE, &status);
  if (status >= 400) return engine_refusal(status, exchange.error_body, exchange.detail);
  look(curl.get());
  return {};
}

Result<void> EngineClient::lines(const Call& call, const std::function<bool(const Json&)>& take) {
  std::string buffer;
  return stream(call, [&](std::string_view bytes) {
    buffer += bytes;
    std::size_t begin = 0;
    bool more = true;
    for (std::size_t end = 0; more && (end = buffer.find('\n', begin)) != std::string::npos; begin = end + 1) {
      const Json line = ordered_json_or_null(std::string_view{buffer}.substr(begin, end - begin), kStoredJson);
      if (!line.is_null()) more = take(line);
    }
    buffer.erase(0, begin);
    return more;
  });
}

Result<Json> EngineClient::ask(const Call& call) {
  std::string body;
  const auto done = stream(call, [&](std::string_view bytes) {
    body += bytes;
    return true;
  });
  if (!done) return done.refusal();
  return ordered_json_or_null(body, kStoredJson);
}

Result<std::string> EngineClient::header(const Call& call, const std::string& name) {
  std::string value;
  const Take nothing = [](std::string_view) { return true; };
  const auto done = perform(call, nothing, [&](CURL* curl) {
    curl_header* found = nullptr;
    if (::curl_easy_header(curl, name.c_str(), 0, CURLH_HEADER, -1, &found) == CURLHE_OK) value = found->value;
  });
  if (!done) return done.refusal();
  return value;
}

Result<UniqueFd> EngineClient::upgrade(const std::string& path, const Json& body, std::string& early) {
  UniqueFd fd = connect_to(socket_);
  if (!fd) return nobody();
  const std::string text = dump(body);
  const std::string request = fmt::format(
      "POST {}{} HTTP/1.1\r\nHost: localhost\r\nUser-Agent: skein/{}\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n"
      "{}Content-Type: application/json\r\nContent-Length: {}\r\n\r\n{}",
      version_, path, SKEIN_VERSION, reason_.empty() ? "" : "Skein-Reason: " + reason_ + "\r\n", text.size(), text);
  if (::send(fd.get(), request.data(), request.size(), MSG_NOSIGNAL) != static_cast<ssize_t>(request.size()))
    return nobody();
  std::string head;
  std::array<char, 4096> block;
  while (head.find("\r\n\r\n") == std::string::npos) {
    const auto count = ::recv(fd.get(), block.data(), block.size(), 0);
    if (count <= 0) return nobody();
    head.append(block.data(), static_cast<std::size_t>(count));
  }
  const std::string rest = head.substr(head.find("\r\n\r\n") + 4);
  const long status = std::strtol(head.c_str() + std::string_view{"HTTP/1.1 "}.size(), nullptr, 10);
  if (status != 101) return engine_refusal(status, rest);
  early = rest;
  return fd;
}

}  // namespace skein::cli
