#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "actors/manager/catch_up.h"
#include "events/store/chain.h"

namespace skein {
namespace {

constexpr std::size_t kSnapshotPartBytes = 1024 * 1024;
constexpr unsigned kReceiverTicks = 50;

}  // namespace

void SnapshotSender::wanted_by(const std::string& peer) {
  takers_[peer] = 0;
  if (prepared_ && !loading_) return offer(peer);
  if (std::exchange(loading_, true)) return;
  host_.beside(
      [this](EventLog& log) -> CatchUpHost::Then { return [this, prepared = load(log)] { loaded(prepared); }; });
}

std::shared_ptr<const SnapshotSender::PreparedSnapshot> SnapshotSender::load(const EventLog& log) {
  const auto snapshot = log.snapshot_before(log.last());
  if (!snapshot) spdlog::error("log: cannot read snapshot error={:?}", snapshot.refusal().text);
  if (!snapshot || !*snapshot || (*snapshot)->managers().empty()) return nullptr;
  auto prepared = std::make_shared<PreparedSnapshot>();
  prepared->index = LogIndex{(*snapshot)->index()};
  prepared->bytes = (*snapshot)->SerializeAsString();
  prepared->digest = view(sha256(prepared->bytes));
  return prepared;
}

void SnapshotSender::loaded(std::shared_ptr<const PreparedSnapshot> prepared) {
  loading_ = false;
  prepared_ = std::move(prepared);
  const auto takers = takers_;
  for (const auto& [peer, ticks] : takers) {
    if (prepared_) {
      offer(peer);
    } else {
      spdlog::error("log: a manager needs a snapshot, but none exists yet manager={}", peer);
      finish(peer, std::nullopt);
    }
  }
}

void SnapshotSender::offer(const std::string& peer) {
  RaftMessage body;
  body.mutable_snapshot_offer()->set_index(prepared_->index.value());
  body.mutable_snapshot_offer()->set_bytes(prepared_->bytes.size());
  body.mutable_snapshot_offer()->set_digest(prepared_->digest);
  host_.send(peer, std::move(body));
}

void SnapshotSender::asked(const std::string& peer, const SnapshotAsk& ask) {
  const auto taker = takers_.find(peer);
  if (taker == takers_.end() || !prepared_) return;
  taker->second = 0;
  if (LogIndex{ask.index()} != prepared_->index) return offer(peer);
  if (!ask.payloads().empty()) return give_payloads(peer, ask);
  if (ask.offset() >= prepared_->bytes.size()) return;
  RaftMessage body;
  SnapshotPart& part = *body.mutable_snapshot_part();
  part.set_index(ask.index());
  part.set_offset(ask.offset());
  part.set_data(prepared_->bytes.substr(ask.offset(), kSnapshotPartBytes));
  host_.send(peer, std::move(body));
}

// What was erased since is not there, and its absence is an answer.
void SnapshotSender::give_payloads(const std::string& peer, const SnapshotAsk& ask) {
  host_.beside([this, peer, ask](EventLog& log) -> CatchUpHost::Then {
    auto body = std::make_shared<RaftMessage>();
    SnapshotPart& part = *body->mutable_snapshot_part();
    part.set_index(ask.index());
    std::size_t bytes = 0;
    int looked_up = 0;
    std::optional<Refusal> damage;
    for (; looked_up < ask.payloads_size() && bytes < kSnapshotPartBytes; ++looked_up) {
      Result<Payload> payload = log.payload(ask.payloads(looked_up));
      if (!payload && payload.refusal().code != Errc::not_found) damage = payload.refusal();
      if (!payload) continue;
      bytes += payload->data().size();
      *part.add_payloads() = *std::move(payload);
    }
    part.set_payloads_looked_up(static_cast<std::uint32_t>(looked_up));
    return [this, peer, body, damage] {
      if (!damage || host_.may_omit_payload(*damage)) host_.send(peer, std::move(*body));
    };
  });
}

void SnapshotSender::done(const std::string& peer, const SnapshotDone& done) {
  if (!takers_.contains(peer)) return;
  finish(peer, done.index() > 0 ? std::optional{LogIndex{done.index()}} : std::nullopt);
}

void SnapshotSender::finish(const std::string& peer, std::optional<LogIndex> index) {
  takers_.erase(peer);
  if (takers_.empty()) prepared_.reset();
  host_.report_snapshot(peer, index);
}

void SnapshotSender::tick() {
  if (loading_) return;
  std::vector<std::string> silent;
  for (auto& [peer, ticks] : takers_)
    if (++ticks > kReceiverTicks) silent.push_back(peer);
  for (const std::string& peer : silent) finish(peer, std::nullopt);
}

}  // namespace skein
