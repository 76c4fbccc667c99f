#include "actors/manager/beginning_transfer.h"

#include <spdlog/spdlog.h>

#include <climits>
#include <utility>

#include "actors/manager/catch_up.h"
#include "events/store/chain.h"
#include "events/store/log_beginning.h"

namespace skein {
namespace {

constexpr std::size_t kBeginningPartBytes = 1024 * 1024;
constexpr unsigned kBeginningRepetitionsMax = 3;
constexpr unsigned kBeginningPatienceTicks = 100;

// The log may have got a beginning, or a snapshot may have replaced its records, since the transfer began. The sender
// may not have carried out an erasure yet, so erasures are repeated here.
Result<void> store_fetched_beginning(EventLog& log, const DroppedRecords& dropped, const std::string& bytes,
                                     const std::string& digest) {
  const LogIndex index{dropped.last_index()};
  if (log.base().index > index || beginning_of(log)) return {};
  if (Snapshot snapshot;
      view(sha256(bytes)) != digest || !snapshot.ParseFromString(bytes) || !is_beginning_after(snapshot, dropped))
    return Refusal{Errc::fault, "it is not the one that the leader has decided on"};
  if (Result<void> stored = store_beginning(log, index, bytes); !stored) return stored;
  return log.forget_erased();
}

}  // namespace

// ---- sending -------------------------------------------------------------------------------------------------------

std::shared_ptr<const BeginningTransfer::Offered> BeginningTransfer::load(const EventLog& log, std::uint64_t index) {
  if (log.base().index.value() != index) return nullptr;
  const Result<std::shared_ptr<const Snapshot>> beginning = beginning_of(log);
  if (!beginning || !*beginning || (*beginning)->index() != index) return nullptr;
  auto offered = std::make_shared<Offered>(Offered{index, (*beginning)->SerializeAsString(), {}});
  offered->digest = view(sha256(offered->bytes));
  return offered;
}

void BeginningTransfer::asked(const std::string& by, const BeginningAsk& ask) {
  if (offered_ && offered_->index == ask.index()) return answer(by, ask);
  if (std::exchange(loading_, true)) return;
  host_.beside([this, by, ask](const EventLog& log) -> CatchUpHost::Then {
    return [this, by, ask, loaded = load(log, ask.index())] {
      loading_ = false;
      if (loaded) offered_ = loaded;
      answer(by, ask);
    };
  });
}

void BeginningTransfer::answer(const std::string& to, const BeginningAsk& ask) {
  RaftMessage body;
  BeginningPart& part = *body.mutable_beginning_part();
  part.set_index(ask.index());
  part.set_offset(ask.offset());
  if (offered_ && offered_->index == ask.index() && ask.offset() < offered_->bytes.size()) {
    unused_ticks_ = 0;
    part.set_bytes(offered_->bytes.size());
    part.set_digest(offered_->digest);
    part.set_data(offered_->bytes.substr(ask.offset(), kBeginningPartBytes));
  }
  host_.send(to, std::move(body));
}

// ---- receiving -----------------------------------------------------------------------------------------------------

void BeginningTransfer::fetch(const DroppedRecords& dropped) {
  if (!fetch_) fetch_ = Fetch{dropped};
}

// After one round without success the transfer ends, and the retention actor asks for it again.
void BeginningTransfer::tick(const std::vector<std::string>& others) {
  if (offered_ && ++unused_ticks_ > kBeginningPatienceTicks) offered_.reset();
  if (!fetch_ || fetch_->storing) return;
  if (!fetch_->from.empty()) {
    if (!fetch_->timer.tick()) return;
    if (fetch_->timer.repetitions() <= kBeginningRepetitionsMax) return ask();
  }
  if (fetch_->asked >= others.size()) return fetch_.reset();
  fetch_ = Fetch{fetch_->dropped, fetch_->asked + 1, others[fetch_->asked]};
  ask();
}

void BeginningTransfer::ask() {
  RaftMessage body;
  body.mutable_beginning_ask()->set_index(fetch_->dropped.last_index());
  body.mutable_beginning_ask()->set_offset(fetch_->bytes.size());
  host_.send(fetch_->from, std::move(body));
}

void BeginningTransfer::part(const std::string& by, const BeginningPart& part) {
  if (!fetch_ || fetch_->storing || by != fetch_->from || part.index() != fetch_->dropped.last_index() ||
      part.offset() != fetch_->bytes.size())
    return;
  if (part.data().empty() || part.bytes() > INT_MAX || (part.offset() > 0 && part.digest() != fetch_->digest))
    return fetch_->from.clear();
  fetch_->timer.answered();
  fetch_->digest = part.digest();
  fetch_->bytes += part.data();
  fetch_->bytes.size() < part.bytes() ? ask() : store();
}

void BeginningTransfer::store() {
  fetch_->storing = true;
  const auto bytes = std::make_shared<const std::string>(std::exchange(fetch_->bytes, {}));
  host_.beside([this, bytes, dropped = fetch_->dropped, digest = fetch_->digest](EventLog& log) -> CatchUpHost::Then {
    return [this, stored = store_fetched_beginning(log, dropped, *bytes, digest)] {
      if (stored) return fetch_.reset();
      spdlog::error("log: cannot store the state with which the log begins manager={} error={:?}", fetch_->from,
                    stored.refusal().text);
      fetch_ = Fetch{fetch_->dropped, fetch_->asked};
    };
  });
}

}  // namespace skein
