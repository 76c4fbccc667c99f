#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "actors/manager/catch_up.h"
#include "events/store/history_piece.h"
#include "events/store/log_beginning.h"

namespace skein {
namespace {

constexpr std::size_t kRecordsAtOnce = 1000;
constexpr std::size_t kBytesAtOnce = 1024 * 1024;  // more only if a single record has more
constexpr unsigned kPauseTicks = 600;

// An empty part says that they are not here.
HistoryPart look_up(const EventLog& log, std::uint64_t after, std::uint64_t upto) {
  HistoryPart part;
  part.set_upto(upto);
  if (upto <= after) return part;
  const Result<HistoryPiece> piece =
      records_upto(log, LogIndex{upto}, {std::min(kRecordsAtOnce, upto - after), kBytesAtOnce});
  if (!piece) return part;
  part.set_before_term(piece->before.term.value());
  part.set_before_at_ns(piece->before.at_ns);
  part.set_before_digest(piece->before.digest);
  for (const RecordPtr& record : piece->records) *part.add_records() = *record;
  return part;
}

bool has_beginning(const EventLog& log) {
  const Result<std::shared_ptr<const Snapshot>> beginning = beginning_of(log);
  return beginning && *beginning != nullptr;
}

}  // namespace

void HistoryFiller::asked(const std::string& by, const HistoryAsk& ask) {
  const std::uint64_t after = std::max(ask.after(), dropped_.value());
  host_.beside([this, by, after, upto = ask.upto()](const EventLog& log) -> CatchUpHost::Then {
    auto body = std::make_shared<RaftMessage>();
    *body->mutable_history_part() = look_up(log, after, upto);
    return [this, by, body] { host_.send(by, std::move(*body)); };
  });
}

void HistoryFiller::tick(const std::vector<std::string>& others) {
  others_ = others;
  if (busy_ || others_.empty() || !lacks_records()) return;
  if (pause_ticks_ > 0) {
    --pause_ticks_;
  } else if (!asked_ || timer_.tick()) {
    ++next_;
    ask();
  }
}

void HistoryFiller::set_dropped(LogIndex last) {
  if (last > dropped_) pause_ticks_ = 0;
  dropped_ = std::max(dropped_, last);
}

void HistoryFiller::ask() {
  asked_ = true;
  RaftMessage body;
  body.mutable_history_ask()->set_upto(log_.base().index.value());
  body.mutable_history_ask()->set_after(dropped_.value());
  host_.send(others_[next_ % others_.size()], std::move(body));
}

void HistoryFiller::part(const HistoryPart& part) {
  if (!asked_ || busy_ || part.upto() != log_.base().index.value()) return;
  asked_ = false;
  part.records().empty() ? void(timer_ = {}) : timer_.answered();
  if (!part.records().empty() && part.records(0).index() <= dropped_.value()) return;  // dropped since the question
  if (part.records().empty()) {
    if (++in_vain_ < others_.size()) return;
    in_vain_ = 0;
    pause_ticks_ = kPauseTicks;
    return;
  }
  in_vain_ = 0;
  busy_ = true;
  auto records = std::make_shared<std::vector<RecordPtr>>();
  for (const Record& record : part.records()) records->push_back(std::make_shared<const Record>(record));
  const LogPosition before{prev(LogIndex{records->front()->index()}), Term{part.before_term()}, part.before_at_ns(),
                           part.before_digest()};
  const bool is_first = !std::exchange(has_looked_for_beginning_, true);
  host_.beside([this, before, records, is_first](EventLog& log) -> CatchUpHost::Then {
    // After a restart, the decision to drop these records may not be folded yet.
    if (is_first && has_beginning(log))
      return [this, base = log.base().index] {
        busy_ = false;
        set_dropped(base);
      };
    return [this, outcome = log.fill_before(before, *records)] { filled(outcome); };
  });
}

void HistoryFiller::filled(const Result<void>& outcome) {
  busy_ = false;
  if (!outcome) {
    spdlog::error("log: cannot add older records error={:?}", outcome.refusal().text);
    pause_ticks_ = kPauseTicks;
  } else if (!lacks_records()) {
    spdlog::info("log: all older records received");
  } else {
    ask();
  }
}

}  // namespace skein
