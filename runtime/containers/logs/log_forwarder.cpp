#include "runtime/containers/logs/log_forwarder.h"

#include <spdlog/spdlog.h>

#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <fstream>

#include "events/base/files.h"
#include "runtime/attempts/caught.h"
#include "runtime/containers/logs/line_position.h"
#include "runtime/containers/logs/log_message.h"
#include "runtime/containers/logs/log_reader.h"
#include "runtime/containers/logs/log_wire.h"
#include "runtime/containers/stored_containers.h"

namespace skein {
namespace {

using SteadyClock = std::chrono::steady_clock;

constexpr std::chrono::seconds kPatience{5};
constexpr std::chrono::seconds kNoteEvery{1};

// How far the log has been sent.
struct Position : LinePosition {
  bool done = false;  // the container has ended and all has been sent
};

Position read_position(const std::string& path) {
  Position position;
  std::ifstream{path} >> position.at >> position.lines >> position.done;
  return position;
}

void write_position(const std::string& path, const Position& position) {
  // If it cannot be written, some lines are sent twice after a restart.
  (void)replace_file(path, fmt::format("{} {} {:d}\n", position.at, position.lines, position.done), Flush::none);
}

std::string position_path(const Container& container) { return container.dir + "/log-sent"; }

}  // namespace

struct LogForwarders::Forwarder {
  std::thread thread;
  std::mutex mutex;
  std::condition_variable changed;
  bool stopping = false, finished = false;

  bool stopped() {
    const std::lock_guard lock{mutex};
    return stopping;
  }
  // False: it is time to stop.
  bool pause(std::chrono::milliseconds time) {
    std::unique_lock lock{mutex};
    return !changed.wait_for(lock, time, [&] { return stopping; });
  }
  void finish() {
    const std::lock_guard lock{mutex};
    finished = true;
    changed.notify_all();
  }
  void stop(std::chrono::seconds patience) {
    {
      std::unique_lock lock{mutex};
      changed.wait_for(lock, patience, [&] { return finished; });
      stopping = true;
      changed.notify_all();
    }
    thread.join();
  }
};

namespace {

// Sends line after line; keeps the position.
class Sending {
 public:
  Sending(const LogDestination& destination, const Container& container, const std::string& host,
          std::function<bool(std::chrono::milliseconds)> pause)
      : messages_{destination, container.record, host},
        wire_{destination},
        retry_delay_{destination.retry_delay_ms},
        pause_{std::move(pause)},
        path_{position_path(container)},
        position_{read_position(path_)},
        skip_{position_} {}

  const Position& position() const { return position_; }
  bool take(const LogLine& line) {
    if (skip_.skips(line)) return true;
    std::string_view text = line.text;
    if (text.ends_with('\n')) text.remove_suffix(1);
    do {
      const auto piece = text.substr(0, LogMessages::kTextMax);
      text.remove_prefix(piece.size());
      if (!deliver(line, piece)) return false;
    } while (!text.empty());
    position_.pass(line);
    if (SteadyClock::now() - noted_ > kNoteEvery) note(false);
    return true;
  }
  void note(bool done) {
    position_.done = done;
    write_position(path_, position_);
    noted_ = SteadyClock::now();
  }

 private:
  bool deliver(const LogLine& line, std::string_view text) {
    for (const auto& message : messages_.of(line, text)) {
      while (true) {
        const auto sent = wire_.send(message);
        if (sent) break;
        if (!troubled_) spdlog::warn("containers: cannot deliver log lines, retrying error={:?}", sent.refusal().text);
        troubled_ = true;
        if (!pause_(retry_delay_)) return false;
      }
      troubled_ = false;
    }
    return true;
  }

  const LogMessages messages_;
  LogWire wire_;
  const std::chrono::milliseconds retry_delay_;
  const std::function<bool(std::chrono::milliseconds)> pause_;
  const std::string path_;
  Position position_;
  LineSkip skip_;
  SteadyClock::time_point noted_;
  bool troubled_ = false;
};

}  // namespace

LogForwarders::LogForwarders(const ContainerTable& table, std::string host, Attempts& attempts)
    : table_{table}, host_{std::move(host)}, attempts_{attempts} {}
LogForwarders::~LogForwarders() { close(); }

void LogForwarders::begin(const Container& container) {
  if (!container.log.forwarded() || read_position(position_path(container)).done) return;
  const std::lock_guard lock{mutex_};
  auto& forwarder = by_task_[container.record.task_id];
  if (forwarder) return;
  forwarder = std::make_unique<Forwarder>();
  forwarder->thread = std::thread{[this, container, &mine = *forwarder] {
    const Result<void> ran = caught([&]() -> Result<void> {
      run(container, mine);
      return {};
    });
    if (!ran)
      spdlog::error("containers: log lines are not delivered container={} error={:?}", container.record.id,
                    ran.refusal().text);
    mine.finish();
  }};
}

// The attempt covers the lines that a next daemon would send again. It ends at the end of the log, at a failed
// delivery, or when the position has been noted, so that a forwarder that only waits is not blamed for an end of the
// daemon.
void LogForwarders::run(const Container& container, Forwarder& forwarder) const {
  const std::string& id = container.record.id;
  auto attempt = attempts_.begin(container_subject(id), kForwardStep, start_subject(*container.record.task, id));
  const SteadyClock::time_point attempt_until = SteadyClock::now() + kNoteEvery;
  int passes = 0;  // over the log's file
  const auto destination = log_destination(container.record.task->spec().log_driver());
  if (!destination) return;  // it was fine when the container was made
  Sending sending{*destination, container, host_, [&](auto time) {
                    attempt.reset();
                    return forwarder.pause(time);
                  }};
  const auto& task = container.record.task_id;
  const LogSource source{container.record.log_path, [&] {
                           if (attempt && ++passes > 1) attempt.reset();
                           const auto now = table_.get(task);
                           return now && now->phase != Phase::ended;
                         }};
  LogQuery query;
  query.follow = true;
  query.since.ns = sending.position().at;
  const auto take = [&](const LogLine& line) {
    if (attempt && SteadyClock::now() > attempt_until) attempt.reset();
    return sending.take(line);
  };
  (void)read_log(source, query, take, [&] { return forwarder.stopped(); });
  sending.note(!forwarder.stopped());
}

void LogForwarders::end(const std::string& task_id) {
  std::unique_ptr<Forwarder> forwarder;
  {
    const std::lock_guard lock{mutex_};
    const auto found = by_task_.find(task_id);
    if (found == by_task_.end()) return;
    forwarder = std::move(found->second);
    by_task_.erase(found);
  }
  forwarder->stop(kPatience);
}

void LogForwarders::close() {
  std::map<std::string, std::unique_ptr<Forwarder>> all;
  {
    const std::lock_guard lock{mutex_};
    all.swap(by_task_);
  }
  for (auto& [task, forwarder] : all) forwarder->stop(std::chrono::seconds{0});
}

}  // namespace skein
