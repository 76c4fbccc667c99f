#include "runtime/swarm/output_expiry.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <ranges>

#include "events/base/ids.h"
#include "events/domain/erased_values.h"
#include "events/domain/erasure.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kOutputExpiryLook{10};
constexpr std::int64_t kUnsaidKeep_ns = kSecondNs * 7 * 86'400;  // the default of --output-keep-age
constexpr std::int64_t kOutputKeepMax_ns = kSecondNs * 100 * 366 * 86'400;
constexpr std::int64_t kExpiryPause_ns = 600 * kSecondNs;  // whatever times the nodes name
constexpr std::int64_t kEarlyShare = 7;                    // lines may go this part of their time early

}  // namespace

void OutputExpiry::close() {
  is_closing_ = true;
  owner_.close();
}

void OutputExpiry::look_later() {
  owner_.post_after(kOutputExpiryLook, [this] {
    look_later();
    const std::shared_ptr<Gateway> gateway = gateway_();
    if (!gateway || gateway->leader_id() != gateway->node_id()) {
      read_upto_ = {};
      return logged_.clear();
    }
    if (const Result<void> done = look(*gateway); !done)
      spdlog::debug("log: output of failed tasks has not expired yet error={:?}", done.refusal().text);
  });
}

Result<void> OutputExpiry::look(Gateway& gateway) {
  if (Result<void> read = read_failures(gateway); !read) return read;
  std::erase_if(logged_, [first = gateway.first_index()](const Logged& each) { return each.index < first.value(); });
  const std::int64_t now_ns = gateway.cluster_time().value_or(clock_.now()).ns;
  if (std::ranges::none_of(logged_, [now_ns](const Logged& each) { return each.expires_ns <= now_ns; })) return {};
  if (clock_.steady_ns() < pause_until_ns_) return {};
  Command command;
  ValuesErased& erased = *command.mutable_erase_values()->mutable_erased();
  const auto is_due = [now_ns](const Logged& each) { return each.soon_ns <= now_ns; };
  for (const Logged& each : logged_ | std::views::filter(is_due) | std::views::take(erasure::kEntriesAtOnce)) {
    erased.add_records(each.index);
    if (!each.error_task.empty()) erased.add_error_tasks(each.error_task);
  }
  std::sort(erased.mutable_error_tasks()->begin(), erased.mutable_error_tasks()->end());
  const std::uint64_t last = *erased.records().rbegin();
  const Outcome outcome = gateway.submit(std::move(command), {"skein", "expiry"});
  if (outcome.code() != 0) return Refusal{static_cast<Errc>(outcome.code()), outcome.text()};
  pause_until_ns_ = clock_.steady_ns() + kExpiryPause_ns;
  std::erase_if(logged_, [&](const Logged& each) { return each.index <= last && is_due(each); });
  return {};
}

Result<void> OutputExpiry::read_failures(Gateway& gateway) {
  LogIndex last;
  gateway.read([&last](const View& view) { last = view.index(); });
  if (last <= read_upto_) return {};
  const LogIndex first = std::max(next(read_upto_), gateway.first_index());
  const Result<std::vector<LogRange>> ranges = gateway.where({{type_term(Event::kTaskFailureDescribed)}}, first);
  if (!ranges) return ranges.refusal();
  for (const LogRange& range : *ranges) {
    LogIndex at = std::max(range.first, first);
    for (const std::unique_ptr<LogTail> tail = gateway.tail(at); at <= std::min(range.last, last);) {
      const Result<std::vector<RecordPtr>> records = tail->next(std::chrono::seconds{1});
      if (!records) return records.refusal();
      if (is_closing_ || records->empty()) return Refusal{Errc::unavailable, "reading the log was stopped"};
      for (const RecordPtr& record : *records) note(*record);
      at = next(read_upto_);
    }
  }
  read_upto_ = std::max(read_upto_, last);
  return {};
}

void OutputExpiry::note(const Record& record) {
  if (record.index() <= read_upto_.value()) return;
  read_upto_ = LogIndex{record.index()};
  const auto failure = std::ranges::find_if(record.events(), &Event::has_task_failure_described);
  if (failure == record.events().end() || is_erased(record) || !has_values(*failure) || !can_be_erased(record)) return;
  const std::int64_t said_ns = failure->task_failure_described().keep_ns();
  const std::int64_t keep_ns = said_ns > 0 ? std::min(said_ns, kOutputKeepMax_ns) : kUnsaidKeep_ns;
  const auto has_error = [](const Event& event) { return event.task_observed().status().error_is_erasable(); };
  logged_.push_back({record.index(), record.at_ns() + keep_ns - (keep_ns / kEarlyShare), record.at_ns() + keep_ns,
                     std::ranges::any_of(record.events(), has_error) ? failure->id() : ""});
}

}  // namespace skein
