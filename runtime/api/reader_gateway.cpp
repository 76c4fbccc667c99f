#include "runtime/api/reader_gateway.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "events/domain/settings.h"
#include "events/domain/status_query.h"
#include "events/store/hidden_values.h"
#include "runtime/api/api_context.h"

namespace skein {
namespace {

constexpr const char* kOnlyReads = "a reader can only read the log and the state";

// A manager that stops has no cluster in its View.
bool is_hiding(const ClusterPtr& cluster) {
  return !cluster || settings::is_on(cluster->spec(), settings::kValuesHide);
}

ClusterPtr current_cluster(Gateway& gateway) {
  return read(gateway, [](const View& view) { return view.cluster(); });
}

void hide_in_records(std::span<RecordPtr> records, Gateway& gateway) {
  const auto shows_values = [](const RecordPtr& record) { return has_values(*record); };
  if (std::ranges::none_of(records, shows_values)) return;
  const std::optional<std::string> key = value_key(gateway);
  if (!key) return;
  for (RecordPtr& record : records) {
    if (!shows_values(record)) continue;
    auto copy = std::make_shared<Record>(*record);
    hide_values(*copy, *key);
    record = std::move(copy);
  }
}

class ReaderTail final : public LogTail {
 public:
  ReaderTail(std::shared_ptr<Gateway> gateway, LogIndex from)
      : gateway_{std::move(gateway)}, tail_{gateway_->tail(from)} {}

  Result<std::vector<RecordPtr>> next(std::chrono::milliseconds wait) override {
    Result<std::vector<RecordPtr>> records = tail_->next(wait);
    if (records) hide_in_records(*records, *gateway_);
    return records;
  }

 private:
  const std::shared_ptr<Gateway> gateway_;
  const std::unique_ptr<LogTail> tail_;
};

class ReaderGateway final : public Gateway {
 public:
  explicit ReaderGateway(std::shared_ptr<Gateway> gateway) : inner_{std::move(gateway)} {}

  std::optional<std::string> key() const { return value_key(*inner_); }

  std::unique_ptr<LogTail> tail(LogIndex from) override { return std::make_unique<ReaderTail>(inner_, from); }
  Result<RecordPtr> record(LogIndex index) override {
    Result<RecordPtr> found = inner_->record(index);
    if (found) hide_in_records({&*found, 1}, *inner_);
    return found;
  }

  void submit_then(Command command, const Caller& caller, std::function<void(const Outcome&)> reply) override {
    if (is_status_query(command)) return inner_->submit_then(std::move(command), caller, std::move(reply));
    reply(submit(std::move(command), caller));
  }
  Outcome submit(Command command, const Caller& caller) override {
    if (is_status_query(command)) return inner_->submit(std::move(command), caller);
    Outcome outcome;
    outcome.set_command_id(command.id());
    outcome.set_code(static_cast<std::uint32_t>(Errc::forbidden));
    outcome.set_text(kOnlyReads);
    return outcome;
  }
  Result<std::string> payload(const std::string& /*digest*/) override { return Refusal{Errc::forbidden, kOnlyReads}; }

  Result<void> barrier() override { return inner_->barrier(); }
  void read(const std::function<void(const View&)>& reader) override { inner_->read(reader); }
  Result<void> read_at(Moment moment, const std::function<void(const View&)>& reader) override {
    return inner_->read_at(moment, reader);
  }
  Result<void> read_specs_at(Moment moment, const std::function<void(const View&)>& reader) override {
    return inner_->read_specs_at(moment, reader);
  }
  Result<std::vector<LogRange>> where(const TermQuery& query, LogIndex from) override {
    return inner_->where(query, from);
  }
  Result<LogIndex> first_since(WallTime time) override { return inner_->first_since(time); }
  LogIndex first_index() override { return inner_->first_index(); }
  LogStatus log_status() override { return inner_->log_status(); }
  Result<std::uint64_t> verify(const LogWatch& watch) override { return inner_->verify(watch); }
  Result<ReplayReport> replay(const LogWatch& watch) override { return inner_->replay(watch); }
  std::unique_ptr<LogInflow> read_logs(wire::LogOrder order) override { return inner_->read_logs(std::move(order)); }
  std::string node_id() const override { return inner_->node_id(); }
  std::string leader_id() const override { return inner_->leader_id(); }
  std::optional<WallTime> cluster_time() const override { return inner_->cluster_time(); }
  std::vector<ManagerSeen> managers() const override { return inner_->managers(); }

 private:
  const std::shared_ptr<Gateway> inner_;
};

}  // namespace

bool is_reader(const Request& request) {
  return request.peer.reads_only || request.peer.auditor || request.header(kValuesHeader) == "hidden";
}

bool hides_values(Gateway* gateway) { return gateway == nullptr || is_hiding(current_cluster(*gateway)); }

std::optional<std::string> value_key(Gateway& gateway) {
  const auto [cluster, digest] = read(gateway, [](const View& view) {
    return std::pair{view.cluster(), view.value_key_payload()};
  });
  if (!is_hiding(cluster)) return std::nullopt;
  if (digest.empty()) return std::string{};
  Result<std::string> key = gateway.payload(digest);
  return key ? *std::move(key) : std::string{};
}

std::shared_ptr<Gateway> reader_gateway(std::shared_ptr<Gateway> gateway) {
  return std::make_shared<ReaderGateway>(std::move(gateway));
}

void hide_like_records(Gateway& gateway, google::protobuf::Message& part) {
  const auto* of_reader = dynamic_cast<const ReaderGateway*>(&gateway);
  if (of_reader == nullptr || !has_values(part)) return;
  if (const std::optional<std::string> key = of_reader->key()) hide_values(part, *key);
}

std::shared_ptr<Gateway> gateway_for_reader(const Request& request, std::shared_ptr<Gateway> gateway) {
  return is_reader(request) ? reader_gateway(std::move(gateway)) : std::move(gateway);
}

}  // namespace skein
