// Events to a JetStream stream of NATS: nats://HOST:PORT/SUBJECT, or tls:// after "nats+".
//
// The id of a message is that of its event and the subject: a stream drops repeated ids, whatever their subjects. An
// event counts as sent once the stream has acknowledged it. If the server has no JetStream, or no stream stores the
// subject, shipping waits and says so.
#include <fmt/format.h>
#include <nats/nats.h>

#include <mutex>
#include <optional>
#include <utility>

#include "tools/skein/ship/client_library.h"
#include "tools/skein/ship/client_settings.h"
#include "tools/skein/ship/event_sink.h"
#include "tools/skein/ship/shipped_event.h"

namespace skein::cli {
namespace {

constexpr std::int64_t kAcknowledgedWithin_ms = 10'000;

struct NatsLibrary {
  decltype(natsOptions_Create)* options_new = nullptr;
  decltype(natsOptions_Destroy)* options_destroy = nullptr;
  decltype(natsOptions_SetURL)* set_url = nullptr;
  decltype(natsOptions_SetAllowReconnect)* set_reconnect = nullptr;
  decltype(natsOptions_SetToken)* set_token = nullptr;
  decltype(natsOptions_SetUserInfo)* set_user = nullptr;
  decltype(natsOptions_SetUserCredentialsFromFiles)* set_credentials = nullptr;
  decltype(natsOptions_LoadCATrustedCertificates)* set_authorities = nullptr;
  decltype(natsConnection_Connect)* connect = nullptr;
  decltype(natsConnection_Destroy)* disconnect = nullptr;
  decltype(natsConnection_JetStream)* open_stream = nullptr;
  decltype(jsOptions_Init)* stream_options = nullptr;
  decltype(jsPubOptions_Init)* publish_options = nullptr;
  decltype(jsCtx_Destroy)* close_stream = nullptr;
  decltype(js_PublishAsync)* publish = nullptr;
  decltype(js_PublishAsyncComplete)* complete = nullptr;
  decltype(natsStatus_GetText)* text_of = nullptr;

  static Result<NatsLibrary> load() {
    const std::string version = fmt::format("{}.{}", NATS_VERSION_MAJOR, NATS_VERSION_MINOR);  // each has its own ABI
    const auto library = ClientLibrary::load("libnats.so." + version, "libnats" + version);
    if (!library) return library.refusal();
    NatsLibrary all;
    const bool found =
        library->find("natsOptions_Create", all.options_new) &&
        library->find("natsOptions_Destroy", all.options_destroy) && library->find("natsOptions_SetURL", all.set_url) &&
        library->find("natsOptions_SetAllowReconnect", all.set_reconnect) &&
        library->find("natsOptions_SetToken", all.set_token) &&
        library->find("natsOptions_SetUserInfo", all.set_user) &&
        library->find("natsOptions_SetUserCredentialsFromFiles", all.set_credentials) &&
        library->find("natsOptions_LoadCATrustedCertificates", all.set_authorities) &&
        library->find("natsConnection_Connect", all.connect) &&
        library->find("natsConnection_Destroy", all.disconnect) &&
        library->find("natsConnection_JetStream", all.open_stream) &&
        library->find("jsOptions_Init", all.stream_options) &&
        library->find("jsPubOptions_Init", all.publish_options) && library->find("jsCtx_Destroy", all.close_stream) &&
        library->find("js_PublishAsync", all.publish) && library->find("js_PublishAsyncComplete", all.complete) &&
        library->find("natsStatus_GetText", all.text_of);
    if (found) return all;
    return Refusal{Errc::failed_precondition, "this version of libnats is too old"};
  }
};

// The first message that the server did not take. The library calls back on its own thread.
class PublishFailure {
 public:
  static void on_error(jsCtx* /*stream*/, jsPubAckErr* error, void* closure) {
    auto& self = *static_cast<PublishFailure*>(closure);
    const std::lock_guard lock{self.mutex_};
    if (self.why_) return;
    const char* text = error->ErrText != nullptr ? error->ErrText : "not acknowledged";
    if (error->Err == NATS_NO_RESPONDERS) text = "no JetStream stream stores this subject; create one first";
    self.why_ = Refusal{error->ErrCode == JSStreamMessageExceedsMaximumErr ? Errc::exhausted : Errc::unavailable, text};
  }
  std::optional<Refusal> take() {
    const std::lock_guard lock{mutex_};
    return std::exchange(why_, std::nullopt);
  }

 private:
  std::mutex mutex_;
  std::optional<Refusal> why_;
};

struct NatsTarget {
  std::string url, subject;
  ClientSettings settings;
};

class NatsSink final : public EventSink {
 public:
  NatsSink(const NatsLibrary& library, NatsTarget target) : library_{library}, target_{std::move(target)} {}
  ~NatsSink() override {
    close();
    library_.options_destroy(options_);
  }
  NatsSink(const NatsSink&) = delete;
  NatsSink& operator=(const NatsSink&) = delete;

  Result<void> configure() {
    natsStatus status = library_.options_new(&options_);
    if (status == NATS_OK) status = library_.set_url(options_, target_.url.c_str());
    if (status == NATS_OK) status = library_.set_reconnect(options_, false);  // the events are sent again, instead
    if (status != NATS_OK) return Refusal{Errc::invalid, fmt::format("NATS: {}", library_.text_of(status))};
    for (const auto& [name, value] : target_.settings)
      if (set(name, value) != NATS_OK)
        return Refusal{Errc::invalid, fmt::format("NATS does not accept the setting {}; there are token, user "
                                                  "(NAME:PASSWORD), credentials (FILE) and authorities (FILE)",
                                                  name)};
    return {};
  }

  Result<void> send(const EventLines& events) override {
    failure_.take();  // a late one concerns earlier events
    natsStatus status = connect();
    for (const EventLine& event : events)
      if (status == NATS_OK) status = publish(event);
    jsPubOptions wait;
    library_.publish_options(&wait);
    wait.MaxWait = kAcknowledgedWithin_ms;
    if (status == NATS_OK) status = library_.complete(stream_, &wait);
    const std::optional<Refusal> failure = failure_.take();
    if (status == NATS_OK && !failure) return {};
    close();
    const Refusal why = failure.value_or(
        Refusal{status == NATS_MAX_PAYLOAD ? Errc::exhausted : Errc::unavailable, library_.text_of(status)});
    return Refusal{why.code, fmt::format("NATS at {}: {}", target_.url, why.text)};
  }

 private:
  natsStatus set(const std::string& name, const std::string& value) {
    if (name == "token") return library_.set_token(options_, value.c_str());
    if (name == "credentials") return library_.set_credentials(options_, value.c_str(), nullptr);
    if (name == "authorities") return library_.set_authorities(options_, value.c_str());
    const std::size_t colon = value.find(':');
    if (name != "user" || colon == std::string::npos) return NATS_INVALID_ARG;
    return library_.set_user(options_, value.substr(0, colon).c_str(), value.substr(colon + 1).c_str());
  }
  natsStatus connect() {
    if (stream_ != nullptr) return NATS_OK;
    if (const natsStatus status = library_.connect(&connection_, options_); status != NATS_OK) return status;
    jsOptions settings;
    library_.stream_options(&settings);
    settings.PublishAsync.ErrHandler = &PublishFailure::on_error;
    settings.PublishAsync.ErrHandlerClosure = &failure_;
    return library_.open_stream(&stream_, connection_, &settings);
  }
  natsStatus publish(const EventLine& event) {
    jsPubOptions settings;
    library_.publish_options(&settings);
    const std::string id = shipped_id(event) + "/" + target_.subject;
    settings.MsgId = id.c_str();
    return library_.publish(stream_, target_.subject.c_str(), event.text.data(), static_cast<int>(event.text.size()),
                            &settings);
  }
  void close() {
    if (stream_ != nullptr) library_.close_stream(std::exchange(stream_, nullptr));
    if (connection_ != nullptr) library_.disconnect(std::exchange(connection_, nullptr));
  }

  const NatsLibrary library_;
  const NatsTarget target_;
  PublishFailure failure_;
  natsOptions* options_ = nullptr;
  natsConnection* connection_ = nullptr;
  jsCtx* stream_ = nullptr;
};

}  // namespace

Result<std::unique_ptr<EventSink>> nats_sink(const SinkOptions& options) {
  const std::string& to = options.destination;
  const std::string url = to.starts_with("nats+") ? to.substr(std::string_view{"nats+"}.size()) : to;
  const std::size_t host = url.find("://") + 3, slash = url.find('/', host);
  if (slash == std::string::npos || slash == host || slash + 1 == url.size() || url.find('@') != std::string::npos)
    return Refusal{Errc::invalid,
                   "give nats://HOST:PORT/SUBJECT or nats+tls://HOST:PORT/SUBJECT, and passwords in --client-config"};
  auto settings = read_client_settings(options.client_config);
  if (!settings) return settings.refusal();
  const auto library = NatsLibrary::load();
  if (!library) return library.refusal();
  auto sink = std::make_unique<NatsSink>(*library,
                                         NatsTarget{url.substr(0, slash), url.substr(slash + 1), *std::move(settings)});
  if (auto ready = sink->configure(); !ready) return ready.refusal();
  return std::unique_ptr<EventSink>{std::move(sink)};
}

}  // namespace skein::cli
