#include "actors/manager/catch_up_host.h"

#include <spdlog/spdlog.h>

#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <utility>

#include "events/domain/problems.h"

namespace skein {
namespace {

class LogActorHost final : public CatchUpHost {
 public:
  explicit LogActorHost(LogSelf self) : self_{self} {}

  void send(const std::string& to, RaftMessage body) override {
    body.set_version(1);
    body.set_from(self_->state.args.raft.id);
    body.set_to(to);
    if (self_->state.args.peers != nullptr) self_->state.args.peers->send({{std::move(body), {}}});
  }
  void beside(std::function<Then(EventLog&)> work) override {
    self_->state.args.disk->beside(
        [me = LogActor{self_}, work = std::move(work)](EventLog& log) { caf::anon_send(me, DoneBeside{work(log)}); });
  }
  void with_view(Lane lane, PlanWork plan) override {
    const auto read = [me = LogActor{self_}, disk = self_->state.args.disk, lane,
                       plan = std::move(plan)](const View& view) {
      auto job = [me, work = plan(view)](EventLog& log) { caf::anon_send(me, DoneBeside{work(log)}); };
      lane == Lane::beside ? disk->beside(std::move(job)) : disk->between_appends(std::move(job));
    };
    self_->send(self_->state.args.view, ReadView{read});
  }
  void report_lost_payloads(const std::string& owners) override {
    self_->state.heard.set_own_warning(problems::kLostPayloads, owners);
  }
  // Some payloads are read only once: the unlock key when it changes, the keys of encrypted networks in each term.
  void note_repaired_payloads() override {
    const LogArgs& args = self_->state.args;
    if (args.on_repaired) self_->send(args.view, ReadView{args.on_repaired});
    self_->send(self_, HandOver{});
  }
  void report_snapshot(const std::string& peer, std::optional<LogIndex> index) override {
    self_->state.raft->report_snapshot(peer, index);
  }
  bool may_omit_payload(const Refusal& why) override { return self_->state.mail->may_omit(why); }
  void restore(Restored restored) override {
    LogState& state = self_->state;
    const LogIndex index = restored.at.index;
    if (state.leading != Term{}) return restored.durable();  // with all records, then
    const Result<void> begun = state.raft->restore(restored.at, raft::Membership{std::move(restored.managers)});
    if (!begun) spdlog::info("log: snapshot ignored index={} reason={:?}", index.value(), begun.refusal().text);
    // Else the log had that record, and those before it.
    if (!begun || state.raft->applied() != index) return restored.durable();
    spdlog::info("log: restored snapshot index={}", index.value());
    state.follow_log_level(restored.view->log_level());
    state.restored = std::move(restored);
  }

 private:
  const LogSelf self_;
};

}  // namespace

std::unique_ptr<CatchUpHost> make_catch_up_host(LogSelf self) { return std::make_unique<LogActorHost>(self); }

}  // namespace skein
