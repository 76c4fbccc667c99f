// Events to a topic of Kafka, by librdkafka: kafka://HOST:PORT[,HOST:PORT...]/TOPIC.
//
// The key of a message is the id of the object that the event is about, so events of one object stay in order. The
// header `event-id` identifies repetitions. An event counts as sent once all replicas in sync have it.
#include <fmt/format.h>
#include <librdkafka/rdkafka.h>

#include <array>
#include <utility>

#include "tools/skein/ship/client_library.h"
#include "tools/skein/ship/client_settings.h"
#include "tools/skein/ship/event_sink.h"
#include "tools/skein/ship/shipped_event.h"

namespace skein::cli {
namespace {

constexpr const char* kScheme = "kafka://";
constexpr const char* kDeliveredWithin_ms = "30000";
constexpr int kPoll_ms = 100;
constexpr const char* kNoObject = "cluster";  // key of events without an id

struct KafkaLibrary {
  decltype(rd_kafka_conf_new)* conf_new = nullptr;
  decltype(rd_kafka_conf_destroy)* conf_destroy = nullptr;
  decltype(rd_kafka_conf_set)* conf_set = nullptr;
  decltype(rd_kafka_conf_set_opaque)* conf_set_opaque = nullptr;
  decltype(rd_kafka_conf_set_dr_msg_cb)* conf_set_delivery = nullptr;
  decltype(rd_kafka_conf_set_error_cb)* conf_set_error = nullptr;
  decltype(rd_kafka_conf_set_log_cb)* conf_set_log = nullptr;
  decltype(rd_kafka_new)* create = nullptr;
  decltype(rd_kafka_producev)* produce = nullptr;
  decltype(rd_kafka_poll)* poll = nullptr;
  decltype(rd_kafka_purge)* purge = nullptr;
  decltype(rd_kafka_flush)* flush = nullptr;
  decltype(rd_kafka_destroy)* destroy = nullptr;
  decltype(rd_kafka_err2str)* text_of = nullptr;

  static Result<KafkaLibrary> load() {
    const auto library = ClientLibrary::load("librdkafka.so.1", "librdkafka1");
    if (!library) return library.refusal();
    KafkaLibrary all;
    const bool found =
        library->find("rd_kafka_conf_new", all.conf_new) && library->find("rd_kafka_conf_destroy", all.conf_destroy) &&
        library->find("rd_kafka_conf_set", all.conf_set) &&
        library->find("rd_kafka_conf_set_opaque", all.conf_set_opaque) &&
        library->find("rd_kafka_conf_set_dr_msg_cb", all.conf_set_delivery) &&
        library->find("rd_kafka_conf_set_error_cb", all.conf_set_error) &&
        library->find("rd_kafka_conf_set_log_cb", all.conf_set_log) && library->find("rd_kafka_new", all.create) &&
        library->find("rd_kafka_producev", all.produce) && library->find("rd_kafka_poll", all.poll) &&
        library->find("rd_kafka_purge", all.purge) && library->find("rd_kafka_flush", all.flush) &&
        library->find("rd_kafka_destroy", all.destroy) && library->find("rd_kafka_err2str", all.text_of);
    if (found) return all;
    return Refusal{Errc::failed_precondition, "this version of librdkafka is too old"};
  }
};

struct KafkaTarget {
  std::string brokers, topic;
  ClientSettings settings;
};

// What became of the messages that are under way. librdkafka calls back from poll() and flush() only.
struct Deliveries {
  std::size_t pending = 0;
  rd_kafka_resp_err_t error = RD_KAFKA_RESP_ERR_NO_ERROR;
  std::string trouble;  // with a broker, in the library's words

  static void on_delivery(rd_kafka_t* /*producer*/, const rd_kafka_message_t* message, void* opaque) {
    auto& self = *static_cast<Deliveries*>(opaque);
    --self.pending;
    if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) self.error = message->err;
  }
  static void on_error(rd_kafka_t* /*producer*/, int /*error*/, const char* reason, void* opaque) {
    static_cast<Deliveries*>(opaque)->trouble = reason;
  }
};

// These do not pass by themselves.
bool is_lasting(rd_kafka_resp_err_t error) {
  constexpr std::array kLasting{RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED,
                                RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED, RD_KAFKA_RESP_ERR_TOPIC_EXCEPTION,
                                RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC, RD_KAFKA_RESP_ERR__AUTHENTICATION};
  return std::find(kLasting.begin(), kLasting.end(), error) != kLasting.end();
}

class KafkaSink final : public EventSink {
 public:
  KafkaSink(const KafkaLibrary& library, KafkaTarget target) : library_{library}, target_{std::move(target)} {}
  ~KafkaSink() override { close(); }
  KafkaSink(const KafkaSink&) = delete;
  KafkaSink& operator=(const KafkaSink&) = delete;

  Result<void> open() {
    if (producer_ != nullptr) return {};
    rd_kafka_conf_t* const settings = library_.conf_new();
    if (auto done = configure(settings); !done) {
      library_.conf_destroy(settings);
      return done;
    }
    std::array<char, 512> why{};
    producer_ = library_.create(RD_KAFKA_PRODUCER, settings, why.data(), why.size());
    if (producer_ != nullptr) return {};
    library_.conf_destroy(settings);
    return Refusal{Errc::invalid, fmt::format("Kafka: {}", why.data())};
  }

  Result<void> send(const EventLines& events) override {
    if (auto ready = open(); !ready) return ready;
    deliveries_ = {};
    for (const EventLine& event : events) {
      if (const auto error = produce(event); error != RD_KAFKA_RESP_ERR_NO_ERROR) return fail(error);
      ++deliveries_.pending;
    }
    while (deliveries_.pending > 0 && deliveries_.error == RD_KAFKA_RESP_ERR_NO_ERROR)
      library_.poll(producer_, kPoll_ms);
    return deliveries_.error == RD_KAFKA_RESP_ERR_NO_ERROR ? Result<void>{} : fail(deliveries_.error);
  }

 private:
  Result<void> configure(rd_kafka_conf_t* settings) {
    ClientSettings all{{"bootstrap.servers", target_.brokers},
                       {"client.id", "skein"},
                       {"enable.idempotence", "true"},
                       {"message.timeout.ms", kDeliveredWithin_ms}};
    all.insert(all.end(), target_.settings.begin(), target_.settings.end());
    std::array<char, 512> why{};
    for (const auto& [name, value] : all)
      if (library_.conf_set(settings, name.c_str(), value.c_str(), why.data(), why.size()) != RD_KAFKA_CONF_OK)
        return Refusal{Errc::invalid, fmt::format("Kafka does not accept the setting {}", name)};
    library_.conf_set_opaque(settings, &deliveries_);
    library_.conf_set_delivery(settings, &Deliveries::on_delivery);
    library_.conf_set_error(settings, &Deliveries::on_error);
    library_.conf_set_log(settings, nullptr);
    return {};
  }

  rd_kafka_resp_err_t produce(const EventLine& event) {
    const Json& line = event.json.contains("data") ? event.json["data"] : event.json;
    std::string key = line.value("id", "");
    if (key.empty()) key = kNoObject;  // Kafka spreads messages without a key
    const std::string id = shipped_id(event);
    return library_.produce(producer_, RD_KAFKA_V_TOPIC(target_.topic.c_str()), RD_KAFKA_V_KEY(key.data(), key.size()),
                            RD_KAFKA_V_VALUE(const_cast<char*>(event.text.data()), event.text.size()),
                            RD_KAFKA_V_HEADER("position", event.position.data(), event.position.size()),
                            RD_KAFKA_V_HEADER("event-id", id.data(), id.size()),
                            RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY), RD_KAFKA_V_END);
  }

  // What is under way is given up with the producer: the same events are sent again, or the command ends.
  Refusal fail(rd_kafka_resp_err_t error) {
    const std::string trouble = deliveries_.trouble.empty() ? "" : " (" + deliveries_.trouble + ")";
    close();
    const bool too_large =
        error == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE || error == RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE;
    const Errc otherwise = is_lasting(error) ? Errc::invalid : Errc::unavailable;
    return {too_large ? Errc::exhausted : otherwise,
            fmt::format("Kafka at {}: {}{}", target_.brokers, library_.text_of(error), trouble)};
  }

  void close() {
    if (producer_ == nullptr) return;
    library_.purge(producer_, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
    library_.flush(producer_, kPoll_ms);
    library_.destroy(std::exchange(producer_, nullptr));
  }

  const KafkaLibrary library_;
  const KafkaTarget target_;
  Deliveries deliveries_;
  rd_kafka_t* producer_ = nullptr;
};

}  // namespace

Result<std::unique_ptr<EventSink>> kafka_sink(const SinkOptions& options) {
  const std::string place = options.destination.substr(std::string_view{kScheme}.size());
  const std::size_t slash = place.find('/');
  if (slash == std::string::npos || slash == 0 || slash + 1 == place.size() || place.find('@') != std::string::npos)
    return Refusal{Errc::invalid,
                   "give kafka://HOST:PORT[,HOST:PORT]/TOPIC, and users and passwords in --client-config"};
  auto settings = read_client_settings(options.client_config);
  if (!settings) return settings.refusal();
  const auto library = KafkaLibrary::load();
  if (!library) return library.refusal();
  auto sink = std::make_unique<KafkaSink>(
      *library, KafkaTarget{place.substr(0, slash), place.substr(slash + 1), *std::move(settings)});
  if (auto opened = sink->open(); !opened) return opened.refusal();
  return std::unique_ptr<EventSink>{std::move(sink)};
}

}  // namespace skein::cli
