// The second process: reads the log and writes the result, or where it crashed.
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstring>
#include <memory>
#include <optional>
#include <string_view>

#include "actors/ports/log_watch.h"
#include "events/domain/erased_values.h"
#include "events/store/erasure_cover.h"
#include "events/store/journaled_log.h"
#include "events/store/lmdb/lmdb_log.h"
#include "runtime/proof/chain_check.h"
#include "runtime/proof/log_check.h"
#include "runtime/proof/needed_payloads.h"
#include "runtime/proof/snapshot_check.h"
#include "runtime/proof/stopped_log.h"

namespace skein {
namespace {

constexpr std::size_t kArguments = 6;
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
void report_crash(int /*signal*/) {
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
  for (const int signal : {SIGSEGV, SIGBUS, SIGABRT, SIGFPE, SIGILL}) std::signal(signal, &report_crash);
}

std::optional<DataKey> read_key() {
  std::array<char, DataKey::kBytes> bytes{};
  if (::read(STDIN_FILENO, bytes.data(), bytes.size()) != ssize_t{DataKey::kBytes}) return std::nullopt;
  return DataKey::from_bytes({bytes.data(), bytes.size()});
}

Result<std::uint64_t> check_payloads(const LmdbLog& log, LogMeter& meter) {
  return log.verify_payloads([&meter](std::uint64_t done, std::uint64_t total) {
    if (done == 0) meter.begin("payloads", total);
    meter.add(1);
  });
}

Result<std::size_t> verify_journaled(const EventLog& log, LogIndex from, ReadBounds bounds) {
  const auto records = log.read(from, bounds);
  if (!records) return records.refusal();
  ErasureCover cover{log};
  for (const RecordPtr& record : *records)
    if (is_erased(*record))
      if (auto named = cover.check_record(LogIndex{record->index()}, LogIndex{record->hidden().erased_by()}); !named)
        return named.refusal();
  return records->size();
}

// `log` is `store`, or has the records of the journal after it.
Result<LogCheckReport> check_all(const EventLog& log, const LmdbLog& store, const LogCheckOrder& order,
                                 LogMeter& meter) {
  LogCheckReport report{std::min(order.last, log.last())};
  const LogIndex first = std::max(order.first, log.first());
  report.records = report.last < first ? 0 : report.last.value() - prev(first).value();
  meter.begin("records", report.records);
  const auto verify = [&](LogIndex from, ReadBounds bounds) {
    return from <= store.last() ? store.verify_erased_too(from, bounds, log) : verify_journaled(log, from, bounds);
  };
  const ChainReading reading{order.records_at_once, [](LogIndex from) { read_now("record", from); },
                             [&meter](std::uint64_t records) { meter.add(records); }, verify};
  if (const auto read = verify_range(log, {first, report.last}, reading); !read) return read.refusal();
  read_now("payload", {});
  if (const Result<void> keys = store.verify_keys(); !keys) return keys.refusal();
  if (order.stopped && !order.deep) {  // the daemon starts from the newest snapshot
    read_now("snapshot", log.last());
    if (const auto newest = log.snapshot_before(log.last()); !newest) return newest.refusal();
  }
  if (!order.deep) return report;
  const Result<std::uint64_t> payloads = check_payloads(store, meter);  // after a failure, the state names the owner
  if (!payloads && payloads.refusal().code != Errc::fault) return payloads.refusal();
  const Result<CheckedSnapshots> snapshots = check_snapshots(log, report.last, meter, read_now);
  if (!snapshots) return snapshots.refusal();
  read_now("payload", {});
  LostPayloads lost;
  if (order.stopped || !payloads) lost = lost_payloads(log, needed_payloads(snapshots->state));
  if (!order.stopped) lost.missing.clear();  // they may have been erased since; the daemon looks for them
  if (const Result<void> whole = report_lost(lost); !whole) return whole.refusal();
  if (!payloads) return payloads.refusal();
  report.payloads = *payloads;
  report.snapshots = snapshots->count;
  return report;
}

Result<std::unique_ptr<LmdbLog>> open_store(const LogCheckOrder& order, const DataKey& key, bool for_repair) {
  LmdbLog::Options options = stopped_log_options(order.directory, key);
  options.stopped = order.stopped;
  options.for_repair = for_repair;
  return LmdbLog::open_to_read(options);
}

Result<LogCheckReport> read_log(const LogCheckOrder& order, const DataKey& key, LogMeter& meter) {
  if (order.stopped) {
    const auto log = JournaledLog::open_stopped(stopped_log_options(order.directory, key));
    Result<LogCheckReport> report = log ? check_all(**log, (*log)->store(), order, meter) : log.refusal();
    if (report && order.deep) report->payloads += (*log)->payloads_in_journal();
    return report;
  }
  const auto store = open_store(order, key, false);
  return store ? check_all(**store, **store, order, meter) : store.refusal();
}

// Ranges that are few: a log with more of them is worth no repair.
Result<std::string> list_damage(const LogCheckOrder& order, const DataKey& key, LogMeter& meter) {
  const auto log = open_store(order, key, true);
  if (!log) return log.refusal();
  if (!(*log)->verify_pages()) return std::string{"page"};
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
         std::to_string(report->snapshots) + " " + std::to_string(report->records);
}

}  // namespace

int run_log_check(const std::vector<std::string>& arguments) {
  const std::optional<DataKey> key = arguments.size() == kArguments ? read_key() : std::nullopt;
  if (!key) return 1;
  prepare_for_a_crash();
  const LogCheckOrder order{arguments[0],
                            LogIndex{std::stoull(arguments[1])},
                            LogIndex{std::stoull(arguments[2])},
                            arguments[3] == "deep",
                            std::stoull(arguments[4]),
                            {},
                            arguments[5] == "stopped"};
  const std::string said = answer(order, arguments[3], *key);
  say(said + "\n");
  return said.starts_with("bad") ? 1 : 0;
}

}  // namespace skein
