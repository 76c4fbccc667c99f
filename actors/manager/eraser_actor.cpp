#include "actors/manager/eraser_actor.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <chrono>
#include <memory>
#include <utility>

#include "actors/base/crash_loudly.h"
#include "events/domain/erasure.h"
#include "events/store/erasure_work.h"

namespace skein {
namespace {

constexpr std::chrono::milliseconds kEraserLook{2000};
constexpr std::chrono::milliseconds kEraserRetry{200};  // while a reader of the database is in the way

// Used on the disk's second thread only.
class EraserSteps {
 public:
  explicit EraserSteps(std::shared_ptr<SegmentStore> segments) : segments_{std::move(segments)} {}

  EraserStepEnded take(EventLog& log, const ErasuresRead& read) {
    if (!work_) work_ = std::make_unique<ErasureWork>(log, segments_.get());
    if (work_->done()) return begin(log, read);
    Result<void> done = work_->step();
    if (done && work_->done()) done = log.note_erased(goal_);
    if (done) return {Next::step};
    if (done.refusal().code == Errc::unavailable) return {Next::look_soon};
    return {Next::look_later, done.refusal().text};
  }

 private:
  using Next = EraserStepEnded::Next;

  // Waits while older records are arriving: each part of them would make the work begin again.
  EraserStepEnded begin(const EventLog& log, const ErasuresRead& read) {
    const Result<ErasureMark> mark = log.erasure_mark();
    if (!mark) return {Next::look_later, mark.refusal().text};
    std::vector<LogIndex> open{std::ranges::upper_bound(read.erasures, mark->upto), read.erasures.end()};
    if (open.empty()) return {read.finished < read.erasures.back() ? Next::report : Next::look_later};
    const LogIndex base = log.base().index;
    const bool is_filling = base < std::exchange(base_, base);
    const auto is_to_come = [&](LogIndex erasure) { return read.dropped < erasure && erasure <= base; };
    if (is_filling || std::ranges::any_of(open, is_to_come)) return {Next::look_later};
    // The plan has not seen records that were decided to be dropped. While they are here, their values are, too, and
    // get into the log's beginning. So the work is done once for the other records, and again after the drop.
    const bool has_dropped = read.dropped <= base;
    if (!has_dropped && std::exchange(begun_early_, open.back()) == open.back()) return {Next::look_later};
    goal_ = {has_dropped ? open.back() : mark->upto, mark->additions};
    work_->begin(std::move(open));
    return {Next::step};
  }

  const std::shared_ptr<SegmentStore> segments_;
  std::unique_ptr<ErasureWork> work_;
  ErasureMark goal_;
  LogIndex base_;         // of the log at the last look
  LogIndex begun_early_;  // the last erasure that was begun while records were still to be dropped
};

struct EraserState {
  static inline const char* name = "eraser";
  EraserArgs args;
  EraserSources sources;
  std::shared_ptr<EraserSteps> steps;
  std::shared_ptr<const ErasuresRead> read;
  bool busy = false;        // an answer of the view, the disk or the forwarder is awaited
  bool look_again = false;  // there was news meanwhile
  std::uint64_t timer = 0;
  std::string failure;  // that was logged last
};

using EraserSelf = EraserActor::stateful_pointer<EraserState>;

void look_for_erasures(EraserSelf self) {
  EraserState& state = self->state;
  state.look_again = state.busy || !state.sources.view;
  if (state.look_again) return;
  state.busy = true;
  self->send(state.sources.view, ReadView{[me = EraserActor{self}, node = state.args.node_id](const View& view) {
               ErasuresRead read;
               for (const std::uint64_t index : view.erasures().records()) read.erasures.emplace_back(index);
               read.finished = LogIndex{erasure::finished_on(view.erasures(), node)};
               if (view.cluster()) read.dropped = LogIndex{view.cluster()->dropped().last_index()};
               caf::anon_send(me, std::move(read));
             }});
}

void take_eraser_step(EraserSelf self) {
  self->state.args.disk->beside([me = EraserActor{self}, steps = self->state.steps, read = self->state.read](
                                    EventLog& log) { caf::anon_send(me, steps->take(log, *read)); });
}

// If it is refused, the next look finds that the log does not say so yet.
void report_erasure(EraserSelf self) {
  EraserState& state = self->state;
  auto command = std::make_shared<Command>();
  command->set_id(random_id(*state.args.world->make_rng()));
  command->mutable_finish_erasure()->set_node_id(state.args.node_id);
  command->mutable_finish_erasure()->set_upto(state.read->erasures.back().value());
  const auto reply = [me = EraserActor{self}](const Outcome&) { caf::anon_send(me, EraserStepEnded{}); };
  self->send(state.sources.forwarder, Submit{std::move(command), {"skein", "eraser"}, reply});
}

void on_erasures_read(EraserSelf self, const ErasuresRead& read) {
  self->state.read = std::make_shared<const ErasuresRead>(read);
  if (!read.erasures.empty()) return take_eraser_step(self);
  self->state.busy = false;
  if (self->state.look_again) look_for_erasures(self);
}

void on_eraser_step(EraserSelf self, const EraserStepEnded& ended) {
  using Next = EraserStepEnded::Next;
  EraserState& state = self->state;
  if (!ended.failure.empty() && std::exchange(state.failure, ended.failure) != ended.failure)
    spdlog::error("log: cannot erase values, retrying error={:?}", ended.failure);
  if (ended.next == Next::step) return take_eraser_step(self);
  if (ended.next == Next::report) return report_erasure(self);
  state.busy = false;
  if (state.look_again) return look_for_erasures(self);
  self->delayed_send(self, ended.next == Next::look_soon ? kEraserRetry : kEraserLook, LookForErasures{++state.timer});
}

EraserActor::behavior_type eraser_behavior(EraserSelf self, const EraserArgs& args) {
  crash_loudly(self);
  self->state.args = args;
  self->state.steps = std::make_shared<EraserSteps>(args.segments);
  return {
      [self](const EraserSources& sources) {
        self->state.sources = sources;
        if (self->state.look_again) look_for_erasures(self);
      },
      [self](LookForErasures look) {
        if (look.timer == 0 || look.timer == self->state.timer) look_for_erasures(self);
      },
      [self](const ErasuresRead& read) { on_erasures_read(self, read); },
      [self](const EraserStepEnded& ended) { on_eraser_step(self, ended); },
  };
}

}  // namespace

EraserActor spawn_eraser(caf::actor_system& system, EraserArgs args) {
  return system.spawn(eraser_behavior, std::move(args));
}

}  // namespace skein
