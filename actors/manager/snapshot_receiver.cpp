#include <spdlog/spdlog.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "actors/manager/catch_up.h"
#include "events/domain/payload_refs.h"
#include "events/store/chain.h"

namespace skein {
namespace {

constexpr std::size_t kPayloadsAtOnce = 256;
constexpr unsigned kSnapshotRepetitionsMax = 5;

}  // namespace

bool SnapshotReceiver::still_taking(std::uint64_t number) {
  if (!taking_ || taken_ != number) return false;
  taking_->busy = false;
  return true;
}

// The same snapshot has the same bytes on every manager, so another leader may go on with it.
void SnapshotReceiver::offered(const std::string& by, const SnapshotOffer& offer) {
  if (taking_ && taking_->offer.index() == offer.index() && taking_->offer.digest() == offer.digest()) {
    taking_->from = by;
    return ask();
  }
  ++taken_;
  taking_.emplace();
  taking_->from = by;
  taking_->offer = offer;
  spdlog::info("log: receiving a snapshot index={} manager={} bytes={}", offer.index(), by, offer.bytes());
  ask();
}

void SnapshotReceiver::ask() {
  if (taking_->busy) return;
  RaftMessage body;
  SnapshotAsk& ask = *body.mutable_snapshot_ask();
  ask.set_index(taking_->offer.index());
  ask.set_offset(taking_->bytes.size());
  const std::size_t end = std::min(taking_->wanted.size(), taking_->looked_up + kPayloadsAtOnce);
  for (std::size_t i = taking_->looked_up; i < end; ++i) ask.add_payloads(taking_->wanted[i]);
  host_.send(taking_->from, std::move(body));
}

void SnapshotReceiver::part(const std::string& by, const SnapshotPart& part) {
  if (!taking_ || taking_->busy || by != taking_->from || part.index() != taking_->offer.index()) return;
  if (taking_->snapshot) return take_payloads(part);
  if (part.offset() != taking_->bytes.size() || part.data().empty()) return;  // an answer that came twice
  taking_->timer.answered();
  taking_->bytes += part.data();
  taking_->bytes.size() < taking_->offer.bytes() ? ask() : open();
}

void SnapshotReceiver::open() {
  taking_->busy = true;
  auto bytes = std::make_shared<const std::string>(std::exchange(taking_->bytes, {}));
  host_.beside([this, number = taken_, bytes, digest = taking_->offer.digest()](EventLog& log) -> CatchUpHost::Then {
    auto snapshot = std::make_shared<Snapshot>();
    std::vector<std::string> wanted;
    if (view(sha256(*bytes)) == digest && snapshot->ParseFromString(*bytes)) {
      for (std::string& payload : payloads_in(*snapshot))
        if (!log.payload(payload)) wanted.push_back(std::move(payload));
    } else {
      snapshot.reset();
    }
    return [this, number, snapshot, wanted] {
      if (still_taking(number)) opened(snapshot, wanted);
    };
  });
}

void SnapshotReceiver::opened(std::shared_ptr<const Snapshot> snapshot, std::vector<std::string> wanted) {
  if (!snapshot) {
    spdlog::error("log: snapshot damaged in transit, requesting it again manager={}", taking_->from);
    return taking_.reset();  // it will be offered again
  }
  taking_->snapshot = std::move(snapshot);
  taking_->wanted = std::move(wanted);
  taking_->wanted.empty() ? install() : ask();
}

void SnapshotReceiver::take_payloads(const SnapshotPart& part) {
  if (part.payloads_looked_up() == 0 || taking_->looked_up + part.payloads_looked_up() > taking_->wanted.size()) return;
  const auto asked = taking_->wanted.begin() + static_cast<std::ptrdiff_t>(taking_->looked_up);
  const auto end = asked + part.payloads_looked_up();
  for (const Payload& payload : part.payloads()) {
    if (std::find(asked, end, payload.digest()) == end) return;  // an answer that came twice
    if (payload.digest() != payload_digest(payload.salt(), payload.data())) return;
  }
  taking_->timer.answered();
  taking_->looked_up += part.payloads_looked_up();
  std::ranges::copy(part.payloads(), std::back_inserter(taking_->payloads));
  taking_->looked_up < taking_->wanted.size() ? ask() : install();
}

void SnapshotReceiver::install() {
  taking_->busy = true;
  host_.beside([this, number = taken_, snapshot = taking_->snapshot](EventLog& log) -> CatchUpHost::Then {
    const Result<void> saved = save_snapshot(log, *snapshot);
    if (!saved) spdlog::error("log: cannot save snapshot error={:?}", saved.refusal().text);
    const auto view = saved ? std::make_shared<View>(View::from_snapshot(*snapshot)) : nullptr;
    return [this, number, view] {
      if (still_taking(number)) installed(view);
    };
  });
}

void SnapshotReceiver::installed(std::shared_ptr<View> view) {
  Taking taken = *std::exchange(taking_, std::nullopt);
  const Snapshot& has = *taken.snapshot;
  RaftMessage body;
  body.mutable_snapshot_done()->set_index(view ? has.index() : 0);
  const auto say_done = [this, to = taken.from, body] { host_.send(to, body); };
  if (!view) return say_done();
  // Not earlier: the leader would go on from there with a log that a crash has emptied.
  host_.restore({{LogIndex{has.index()}, Term{has.term()}, has.at_ns(), has.record_digest()},
                 {has.managers().begin(), has.managers().end()},
                 std::move(taken.payloads),
                 std::move(view),
                 say_done});
}

void SnapshotReceiver::tick() {
  if (!taking_ || taking_->busy || !taking_->timer.tick()) return;
  taking_->timer.repetitions() > kSnapshotRepetitionsMax ? taking_.reset() : ask();
}

}  // namespace skein
