#include "runtime/plugins/plugin_request.h"

#include <curl/curl.h>
#include <fmt/format.h>

#include <memory>
#include <utility>

namespace skein {
namespace {

constexpr long kAnswered = 200;
constexpr const char* kDaemonStops = "the daemon is shutting down";

struct FreePluginCall {
  void operator()(CURL* curl) const { curl_easy_cleanup(curl); }
  void operator()(curl_slist* list) const { curl_slist_free_all(list); }
};

std::unique_ptr<curl_slist, FreePluginCall> plugin_headers() {
  curl_slist* list = curl_slist_append(nullptr, "Accept: application/vnd.docker.plugins.v1.2+json");
  list = curl_slist_append(list, "Content-Type: application/json");
  return std::unique_ptr<curl_slist, FreePluginCall>{
      curl_slist_append(list, "Expect:")};  // the body goes along at once
}

class PluginTransfer {
 public:
  PluginTransfer(const PluginRequest& request, const Gate& gate) : request_{request}, gate_{gate} {}

  PluginReply run(const PluginAddress& to) {
    const auto headers = plugin_headers();
    const std::string url = to.origin + "/" + request_.method;
    set_address(to);
    set(CURLOPT_URL, url.c_str());
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_TIMEOUT_MS, static_cast<long>(request_.timeout.count()));
    set(CURLOPT_HTTPHEADER, headers.get());
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request_.body.size()));
    set(CURLOPT_POSTFIELDS, request_.body.c_str());
    set(CURLOPT_WRITEFUNCTION, &PluginTransfer::take);
    set(CURLOPT_WRITEDATA, this);
    set(CURLOPT_NOPROGRESS, 0L);
    set(CURLOPT_XFERINFOFUNCTION, &PluginTransfer::watch);
    set(CURLOPT_XFERINFODATA, this);
    const CURLcode code = curl_easy_perform(curl_.get());
    using Kind = PluginReply::Kind;
    if (code != CURLE_OK) return {number(CURLINFO_REQUEST_SIZE) == 0 ? Kind::unsent : Kind::lost, reason(code)};
    return {number(CURLINFO_RESPONSE_CODE) == kAnswered ? Kind::answered : Kind::refused, std::move(answer_)};
  }

 private:
  static std::size_t take(char* bytes, std::size_t size, std::size_t count, void* self) {
    PluginTransfer& transfer = *static_cast<PluginTransfer*>(self);
    if (transfer.answer_.size() + size * count > transfer.request_.answer_max) return 0;
    transfer.answer_.append(bytes, size * count);
    return size * count;
  }
  static int watch(void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    return static_cast<PluginTransfer*>(self)->gate_.is_closed() ? 1 : 0;
  }

  template <class Value>
  void set(CURLoption option, Value value) {
    curl_easy_setopt(curl_.get(), option, value);
  }
  long number(CURLINFO info) const {
    long value = 0;
    curl_easy_getinfo(curl_.get(), info, &value);
    return value;
  }
  void set_address(const PluginAddress& to) {
    set(CURLOPT_PROXY, "");
    if (!to.socket.empty()) set(CURLOPT_UNIX_SOCKET_PATH, to.socket.c_str());
    if (!to.cert_file.empty()) set(CURLOPT_SSLCERT, to.cert_file.c_str());
    if (!to.key_file.empty()) set(CURLOPT_SSLKEY, to.key_file.c_str());
    if (!to.ca_file.empty()) return set(CURLOPT_CAINFO, to.ca_file.c_str());
    set(CURLOPT_SSL_VERIFYPEER, 0L);
    set(CURLOPT_SSL_VERIFYHOST, 0L);
  }
  std::string reason(CURLcode code) const {
    if (code == CURLE_WRITE_ERROR) return fmt::format("the answer is larger than {} MiB", request_.answer_max >> 20);
    if (code == CURLE_ABORTED_BY_CALLBACK) return kDaemonStops;
    return curl_easy_strerror(code);
  }

  const PluginRequest& request_;
  const Gate& gate_;
  std::unique_ptr<CURL, FreePluginCall> curl_{curl_easy_init()};
  std::string answer_;
};

}  // namespace

PluginReply post_to_plugin(const PluginAddress& address, const PluginRequest& request, const Gate& gate) {
  if (gate.is_closed()) return {PluginReply::Kind::unsent, kDaemonStops};
  return PluginTransfer{request, gate}.run(address);
}

}  // namespace skein
