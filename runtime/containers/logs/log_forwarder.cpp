#include "runtime/containers/logs/log_forwarder.h"

#include <spdlog/spdlog.h>

#include <chrono>
#include <utility>

#include "runtime/attempts/caught.h"
#include "runtime/containers/stored_containers.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kForwardPatience{5};
constexpr int kForwardWaitsMax = 60;
constexpr std::chrono::seconds kSavePositionEvery{1};
constexpr std::size_t kConnectorsMax = 256;
constexpr std::size_t kConnectsToOneCollector = 4;  // at once

}  // namespace

struct LogForwarders::Forwarder {
  std::string task_id, container_id;
  WallTime started;  // the latest run
  std::string lane;  // of collectors_
  std::chrono::milliseconds retry_delay{0};
  Gate running;  // any thread; closed by stop()

  // While `is_lent`, a job of connectors_ owns these two, and the owner does not use them.
  std::unique_ptr<LogSender> sender;
  // Covers the lines that the next daemon would send again. It ends at the end of the log, at a failed delivery, or
  // when the position is saved, so that a forwarder that only waits is not blamed for an end of the daemon.
  std::shared_ptr<void> attempt;

  bool is_lent = false, is_watched = false, has_turn = false, is_paused = false;
  bool save_posted = false, timeout_posted = false;
  std::unique_ptr<Watcher> socket_watcher;  // it keeps the socket open while it waits
  bool awaits_room = false;
  std::uint64_t sent_messages = 0;  // of `sender`, after its last turn
};

LogForwarders::LogForwarders(const ContainerTable& table, std::string host, Attempts& attempts)
    : table_{table},
      host_{std::move(host)},
      attempts_{attempts},
      connectors_{kConnectorsMax},
      folders_{owner_, {}, [this](const std::string& task_id) {
                 const ForwarderPtr& forwarder = by_task_.at(task_id);
                 if (!forwarder->awaits_room) schedule(forwarder);
               }} {}

LogForwarders::~LogForwarders() { close(); }

void LogForwarders::begin(const Container& container) {
  // The file is read here, so that an end of the daemon is counted against the step that the caller is in.
  if (!container.log.forwarded() || LogSender::has_sent_all(container)) return;
  has_begun_ = true;
  if (const Gate::Pass pass = gate_.enter()) owner_.post([this, container] { open(container); });
}

Result<void> LogForwarders::end(const Container& container) {
  await_rest(container.record.task_id);
  if (!gate_.is_closed() || !container.log.forwarded() || LogSender::has_sent_all(container)) return {};
  return Refusal{Errc::unavailable, "the daemon is stopping, and the container's log is not delivered yet"};
}

void LogForwarders::await_rest(const std::string& task_id) {
  const Gate::Pass pass = gate_.enter();
  if (!pass || !has_begun_) return;
  const ForwarderPtr forwarder = owner_.call([&]() -> ForwarderPtr {
    const auto found = by_task_.find(task_id);
    if (found == by_task_.end()) return nullptr;
    schedule(found->second);
    return found->second;
  });
  if (!forwarder) return;
  const auto sent_messages = [&] { return owner_.call([&] { return forwarder->sent_messages; }); };
  std::uint64_t sent = sent_messages();
  for (int waits = 1; forwarder->running.wait_for(kForwardPatience); ++waits) {
    const std::uint64_t before = std::exchange(sent, sent_messages());
    if (sent != before && waits < kForwardWaitsMax) continue;
    spdlog::error("containers: a container is removed, and its last log lines were not delivered container={}",
                  forwarder->container_id);
    break;
  }
  owner_.call([&] { stop(forwarder); });
}

void LogForwarders::suspend() {
  gate_.refuse();
  if (has_begun_) owner_.post([this] { stop_all(); });
}

void LogForwarders::stop_all() {
  while (!by_task_.empty()) stop(ForwarderPtr{by_task_.begin()->second});
}

void LogForwarders::close() {
  gate_.close();
  owner_.post([this] {
    folders_.stop();
    stop_all();
  });
  owner_.close();
  collectors_.wait_until_idle();
  connectors_.close();
}

void LogForwarders::open(const Container& container) {
  const std::string& task_id = container.record.task_id;
  if (const auto sending = by_task_.find(task_id); sending != by_task_.end()) {
    sending->second->started = container.record.started;
    return;
  }
  const auto destination = log_destination(container.record.task->spec().log_driver());
  if (!destination) return;  // it was valid when the container was created
  const auto forwarder = by_task_[task_id] = std::make_shared<Forwarder>();
  forwarder->task_id = task_id;
  forwarder->started = container.record.started;
  forwarder->container_id = container.record.id;
  forwarder->lane = fmt::format("{}:{} {}", destination->host, destination->port,
                                std::hash<std::string>{}(task_id) % kConnectsToOneCollector);
  forwarder->retry_delay = std::chrono::milliseconds{destination->retry_delay_ms};
  // Attempts::begin() waits while other interrupted work runs.
  run_blocking(forwarder, [this, forwarder, container, destination = *destination] {
    const std::string& id = container.record.id;
    forwarder->attempt =
        attempts_.begin(container_subject(id), kForwardStep, start_subject(*container.record.task, id));
    LogSource source{container.record.log_path, [this, task = forwarder->task_id] { return table_.running(task); }};
    forwarder->sender = std::make_unique<LogSender>(destination, container, host_, std::move(source));
    // In the same job, so that the attempt does not include the wait for other containers' connections.
    return forwarder->sender->step() == Need::connection ? forwarder->sender->connect() : Need::nothing;
  });
}

void LogForwarders::run_blocking(const ForwarderPtr& forwarder, std::function<Need()> work) {
  forwarder->is_lent = true;
  collectors_.post(forwarder->lane, [this, forwarder, work = std::move(work)](const Lanes::Turn&) {
    if (forwarder->running.is_closed()) return;
    const Result<Need> need = caught([&]() -> Result<Need> { return work(); });
    owner_.post([this, forwarder, need] {
      forwarder->is_lent = false;
      if (!forwarder->running.is_closed()) provide(forwarder, need);
    });
  });
}

// A job that waits for its time must not keep a forwarder that has stopped, and with it its connection.
WorkPool::Job LogForwarders::if_alive(const ForwarderPtr& forwarder, std::function<void(const ForwarderPtr&)> job) {
  return [weak = std::weak_ptr{forwarder}, job = std::move(job)] {
    if (const ForwarderPtr alive = weak.lock(); alive && !alive->running.is_closed()) job(alive);
  };
}

void LogForwarders::schedule(const ForwarderPtr& forwarder) {
  if (forwarder->is_lent || forwarder->is_paused || std::exchange(forwarder->has_turn, true)) return;
  owner_.post(if_alive(forwarder, [this](const ForwarderPtr& alive) { take_turn(alive); }));
}

void LogForwarders::take_turn(const ForwarderPtr& forwarder) {
  forwarder->has_turn = false;
  if (!std::exchange(forwarder->is_watched, true)) folders_.add(forwarder->task_id, forwarder->sender->folder());
  const Result<Need> need = caught([&]() -> Result<Need> { return forwarder->sender->step(); });
  forwarder->sent_messages = forwarder->sender->sent_messages();
  save_later(forwarder);
  provide(forwarder, need);
}

void LogForwarders::provide(const ForwarderPtr& forwarder, const Result<Need>& need) {
  if (!need) {
    spdlog::error("containers: log lines are not delivered container={} error={:?}", forwarder->container_id,
                  need.refusal().text);
    return stop(forwarder);
  }
  if (*need == Need::connection || *need == Need::pause) {
    forwarder->socket_watcher.reset();
    forwarder->awaits_room = false;
  }
  switch (*need) {
    case Need::nothing:
      return schedule(forwarder);
    case Need::lines:
      return forwarder->attempt.reset();
    case Need::connection:
      if (forwarder->sender->has_unsaved_position()) forwarder->sender->save_position();
      return run_blocking(forwarder, [forwarder] { return forwarder->sender->connect(); });
    case Need::room:
      forwarder->attempt.reset();
      return wait_for_room(forwarder);
    case Need::pause:
      forwarder->attempt.reset();
      forwarder->is_paused = true;
      return owner_.post_after(forwarder->retry_delay, if_alive(forwarder, [this](const ForwarderPtr& alive) {
                                 alive->is_paused = false;
                                 schedule(alive);
                               }));
    case Need::no_step:
      forwarder->sender->save_position();
      return forwarder->sender->continue_with_run(forwarder->started) ? schedule(forwarder) : stop(forwarder);
  }
}

void LogForwarders::wait_for_room(const ForwarderPtr& forwarder) {
  if (!forwarder->socket_watcher) forwarder->socket_watcher = std::make_unique<Watcher>();
  if (!std::exchange(forwarder->awaits_room, true)) {
    const WorkPool::Job resume = if_alive(forwarder, [this](const ForwarderPtr& alive) {
      alive->awaits_room = false;
      schedule(alive);
    });
    forwarder->socket_watcher->when_writable(forwarder->sender->socket(), [this, resume] { owner_.post(resume); });
  }
  if (std::exchange(forwarder->timeout_posted, true)) return;
  owner_.post_after(LogWire::kTimeout, if_alive(forwarder, [this](const ForwarderPtr& alive) {
                      alive->timeout_posted = false;
                      schedule(alive);
                    }));
}

void LogForwarders::save_later(const ForwarderPtr& forwarder) {
  if (!forwarder->sender->has_unsaved_position() || std::exchange(forwarder->save_posted, true)) return;
  owner_.post_after(kSavePositionEvery, if_alive(forwarder, [](const ForwarderPtr& alive) {
                      alive->save_posted = false;
                      if (alive->is_lent) return;  // it was saved before
                      alive->sender->save_position();
                      alive->attempt.reset();
                    }));
}

void LogForwarders::stop(const ForwarderPtr& forwarder) {
  if (forwarder->running.is_closed()) return;
  forwarder->socket_watcher.reset();
  if (!forwarder->is_lent) {
    if (forwarder->sender && forwarder->sender->has_unsaved_position()) forwarder->sender->save_position();
    forwarder->attempt.reset();
  }
  folders_.remove(forwarder->task_id);
  by_task_.erase(forwarder->task_id);
  forwarder->running.refuse();
}

}  // namespace skein
