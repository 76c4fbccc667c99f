// The second process: reads the log and writes the result, or where it crashed.
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <csignal>
#include <cstring>
#include <optional>
#include <string_view>

#include "actors/ports/log_watch.h"
#include "events/base/check.h"
#include "events/store/lmdb/lmdb_log.h"
#include "events/views/digest_ledger.h"
#include "runtime/proof/chain_check.h"
#include "runtime/proof/log_check.h"

namespace skein {
namespace {

constexpr std::size_t kArguments = 5;
constexpr std::uint64_t kRangesMax = 10'000;

// What this thread is reading, for the signal handler.
thread_local const char* reading_part = "start";
thread_local std::uint64_t reading_index = 0;

void read_now(const char* part, LogIndex index) {
  reading_part = part;
  reading_index = index.value();
}

// One call for each line: several threads write.
void say(std::string_view text) { static_cast<void>(!::write(STDOUT_FILENO, text.data(), text.size())); }

// Calls only functions that are allowed in a signal handler.
void tell_crash(int /*signal*/) {
  std::array<char, 64> line{};
  std::size_t at = line.size();
  const auto put_before = [&](std::string_view text) {
    at -= text.size();
    std::memcpy(line.data() + at, text.data(), text.size());
  };
  put_before("\n");
  std::uint64_t index = reading_index;
  do line[--at] = static_cast<char>('0' + index % 10);
  while ((index /= 10) != 0);
  put_before(" ");
  put_before(reading_part);
  put_before("crash ");
  say({line.data() + at, line.size() - at});
  ::_exit(1);
}

void say_progress(const LogProgress& now) {
  say("progress " + std::to_string(now.done) + " " + std::to_string(now.total) + " " + now.stage + "\n");
}

void prepare_for_a_crash() {
  const rlimit none{0, 0};
  ::setrlimit(RLIMIT_CORE, &none);  // the data key is in memory
  ::prctl(PR_SET_DUMPABLE, 0);
  for (const int signal : {SIGSEGV, SIGBUS, SIGABRT, SIGFPE, SIGILL}) std::signal(signal, &tell_crash);
}

std::optional<DataKey> read_key() {
  std::array<char, DataKey::kBytes> bytes{};
  if (::read(STDIN_FILENO, bytes.data(), bytes.size()) != ssize_t{DataKey::kBytes}) return std::nullopt;
  return DataKey::from_bytes({bytes.data(), bytes.size()});
}

// Folds the records, and compares the state with that of each snapshot.
class SnapshotCheck {
 public:
  SnapshotCheck(const EventLog& log, LogMeter& meter) : log_{log}, meter_{meter} {}

  Result<std::uint64_t> run(LogIndex last) {
    const auto snapshots = log_.snapshots();
    if (!snapshots) return snapshots.refusal();
    folds_ = log_.base().index == LogIndex{};
    meter_.begin("snapshots", last.value());
    for (const LogIndex index : *snapshots) {
      if (index > last) break;
      if (Result<void> same = compare(index); !same) return same.refusal();
    }
    if (Result<void> folded = fold_to(last); !folded) return folded.refusal();
    return checked_;
  }

 private:
  Result<void> compare(LogIndex index) {
    if (Result<void> folded = fold_to(index); !folded) return folded;
    read_now("snapshot", index);
    const auto snapshot = log_.snapshot_before(index);
    if (!snapshot) return snapshot.refusal();
    if (!*snapshot || (*snapshot)->index() != index.value()) return {};  // removed in the meantime
    ++checked_;
    View stored = View::from_snapshot(**snapshot);
    if (folds_ && stored.state_digest() != view_.state_digest())
      return Refusal{Errc::fault, "the snapshot at " + std::to_string(index.value()) +
                                      " is not the state that the records before it give: it was changed"};
    if (!folds_) meter_.add(index.value());
    if (!folds_) view_ = std::move(stored);  // older records are missing, so folding begins here
    folds_ = true;
    return {};
  }
  Result<void> fold_to(LogIndex index) {
    while (folds_ && view_.index() < index) {
      const LogIndex from = next(view_.index());
      read_now("record", from);
      const auto records = log_.read(from, {std::min<std::size_t>(1024, index.value() - view_.index().value())});
      if (!records) return records.refusal();
      if (records->empty()) return Refusal{Errc::fault, "the log ends before index " + std::to_string(index.value())};
      for (const RecordPtr& record : *records) {
        view_.apply(*record);
        if (const auto noted = ledger_.note(view_, *record); !noted) return noted.refusal();
      }
      meter_.add(records->size());
    }
    return {};
  }

  const EventLog& log_;
  LogMeter& meter_;
  View view_;
  DigestLedger ledger_;
  bool folds_ = true;
  std::uint64_t checked_ = 0;
};

Result<std::uint64_t> check_payloads(const LmdbLog& log, LogMeter& meter) {
  return log.verify_payloads([&meter](std::uint64_t done, std::uint64_t total) {
    if (done == 0) meter.begin("payloads", total);
    meter.add(1);
  });
}

Result<LogCheckReport> read_log(const LogCheckOrder& order, const DataKey& key, LogMeter& meter) {
  LmdbLog::Options options;
  options.directory = order.directory;
  options.data_key = key;
  const auto log = LmdbLog::open_to_read(options);
  if (!log) return log.refusal();
  LogCheckReport report{std::min(order.last, (*log)->last())};
  const LogIndex first = std::max(order.first, (*log)->first());
  meter.begin("records", report.last < first ? 0 : report.last.value() - prev(first).value());
  const ChainReading reading{order.records_at_once, [](LogIndex from) { read_now("record", from); },
                             [&meter](std::uint64_t records) { meter.add(records); }};
  if (const auto read = verify_range(**log, {first, report.last}, reading); !read) return read.refusal();
  read_now("payload", {});
  if (const Result<void> keys = (*log)->verify_keys(); !keys) return keys.refusal();
  if (!order.deep) return report;
  const Result<std::uint64_t> payloads = check_payloads(**log, meter);
  if (!payloads) return payloads.refusal();
  const Result<std::uint64_t> snapshots = SnapshotCheck{**log, meter}.run(report.last);
  if (!snapshots) return snapshots.refusal();
  report.payloads = *payloads;
  report.snapshots = *snapshots;
  return report;
}

// Ranges that are few: a log with more of them is worth no repair.
Result<std::string> list_damage(const LogCheckOrder& order, const DataKey& key, LogMeter& meter) {
  LmdbLog::Options options;
  options.directory = order.directory;
  options.data_key = key;
  const auto log = LmdbLog::open_to_read(options);
  if (!log) return log.refusal();
  std::string list = "damage";
  std::uint64_t ranges = 0;
  bool inside = false;
  const LogIndex first = std::max(order.first, (*log)->first()), end = next(std::min(order.last, (*log)->last()));
  meter.begin("search for damage", end < first ? 0 : end.value() - first.value());
  for (LogIndex index = first; index <= end; index = next(index)) {
    read_now("record", index);
    meter.add(index < end ? 1 : 0);
    const bool damaged = index < end && !(*log)->term_at(index);
    if (damaged && !inside && ++ranges > kRangesMax)
      return Refusal{Errc::fault, "the event log in " + order.directory + " is damaged in too many places"};
    if (damaged != inside) list += " " + std::to_string(damaged ? index.value() : prev(index).value());
    inside = damaged;
  }
  return list;
}

std::string bad(const Refusal& refusal) {
  return "bad " + std::to_string(static_cast<unsigned>(refusal.code)) + " " + refusal.text;
}

std::string answer(const LogCheckOrder& order, const std::string& task, const DataKey& key) {
  const LogWatch watch{.progress = say_progress};
  LogMeter meter{watch};
  if (task == "damage") {
    const Result<std::string> list = list_damage(order, key, meter);
    return list ? *list : bad(list.refusal());
  }
  const Result<LogCheckReport> report = read_log(order, key, meter);
  if (!report) return bad(report.refusal());
  return "good " + std::to_string(report->last.value()) + " " + std::to_string(report->payloads) + " " +
         std::to_string(report->snapshots);
}

}  // namespace

int run_log_check(const std::vector<std::string>& arguments) {
  const std::optional<DataKey> key = arguments.size() == kArguments ? read_key() : std::nullopt;
  if (!key) return 1;
  prepare_for_a_crash();
  const LogCheckOrder order{arguments[0], LogIndex{std::stoull(arguments[1])}, LogIndex{std::stoull(arguments[2])},
                            arguments[3] == "deep", std::stoull(arguments[4])};
  const std::string said = answer(order, arguments[3], *key);
  say(said + "\n");
  return said.starts_with("bad") ? 1 : 0;
}

}  // namespace skein
