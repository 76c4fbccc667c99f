#include "actors/leader/content_destroyer.h"

#include <fmt/format.h>

#include <algorithm>
#include <caf/send.hpp>
#include <map>
#include <utility>

#include "actors/base/aggregate_writer.h"
#include "actors/base/origin.h"
#include "events/domain/task_state.h"

namespace skein {
namespace {

constexpr const char* kExpiryCommand = "destroy expired contents";
constexpr std::size_t kUsersNamed = 10;                              // in the text about one version
constexpr std::int64_t kExpiryTimerMax_ns = 3600LL * 1'000'000'000;  // timers do not run while a machine is suspended

// Who needs which of some contents.
class ContentUsers {
 public:
  struct Users {
    std::set<std::string> service_ids;
    std::set<std::string> reasons;
  };

  ContentUsers(const View& view, const kept_contents::Versions& versions, bool with_previous)
      : view_{view}, with_previous_{with_previous} {
    for (const KeptContent* version : versions) users_[version->payload()];
    for (const SpecPtr& spec : view.specs()) add(*spec);
  }
  const Users& of(const std::string& content) const { return users_.at(content); }

 private:
  void add(const SpecVersion& spec) {
    file_versions::each_reference(spec.spec(), [&](const FileReference& reference, bool secret) {
      const FilePtr file = secret ? view_.secret(reference.id()) : view_.config(reference.id());
      const auto users = file ? users_.find(file_versions::content_of(*file, reference)) : users_.end();
      if (users == users_.end()) return;
      std::string reason = reason_of(spec);
      if (reason.empty()) return;
      users->second.service_ids.insert(spec.service_id());
      users->second.reasons.insert(std::move(reason));
    });
  }

  // Empty: nothing needs this spec.
  std::string reason_of(const SpecVersion& spec) {
    const ServicePtr service = view_.service(spec.service_id());
    const std::string& name = spec.spec().name();
    if (service && service->spec_version() == spec.version()) return "service " + name + " uses it";
    if (with_previous_ && service && service->previous_spec_version() == spec.version())
      return "service " + name + " can be rolled back to it";
    const auto [live, is_new] = live_specs_.try_emplace(spec.service_id());
    if (is_new)
      for (const TaskPtr& task : view_.tasks_of_service(spec.service_id()))
        if (is_live(*task)) live->second.insert(task->spec_version());
    return live->second.contains(spec.version()) ? "tasks of service " + name + " still run with it" : "";
  }

  const View& view_;
  const bool with_previous_;
  std::map<std::string, Users> users_;                         // by content
  std::map<std::string, std::set<std::uint64_t>> live_specs_;  // by service id: the versions of its live tasks
};

std::string why_it_remains(const KeptContent& version, const std::set<std::string>& reasons) {
  std::vector<std::string> named{reasons.begin(), reasons.end()};
  if (named.size() > kUsersNamed) {
    named.resize(kUsersNamed);
    named.push_back(fmt::format("and {} more", reasons.size() - kUsersNamed));
  }
  return fmt::format("version {} of {} {} remains: {}", version.number(), version.secret() ? "secret" : "config",
                     version.name(), fmt::join(named, ", "));
}

// A version whose content is current again is dropped although it is used: the file has the content.
ContentDestroyer::Destruction destruction_of(const View& view, const kept_contents::Versions& versions, bool purges) {
  ContentDestroyer::Destruction result;
  if (versions.empty()) return result;
  const ContentUsers users{view, versions, !purges};
  kept_contents::Versions unused;
  std::set<std::string> current;
  for (const KeptContent* version : versions) {
    const FilePtr file = version->secret() ? view.secret_named(version->name()) : view.config_named(version->name());
    const bool is_current = file && file->spec().payload() == version->payload();
    const ContentUsers::Users& its = users.of(version->payload());
    if (is_current) current.insert(version->payload());
    if (is_current || its.reasons.empty()) {
      unused.push_back(version);
      continue;
    }
    result.remains.push_back(why_it_remains(*version, its.reasons));
    result.holders.insert(its.service_ids.begin(), its.service_ids.end());
  }
  result.decision = kept_contents::drop(*view.kept_contents(), unused, current);
  return result;
}

}  // namespace

ContentDestroyer::ContentDestroyer(const CommandParts& parts, Admission& admission)
    : parts_{parts}, admission_{admission} {
  look_soon();
}

void ContentDestroyer::follow(const FoldedRecord& record) {
  if (admission_.kept()->kept().empty()) return;
  const auto may_free_a_version = [this](const FoldedChange& folded) {
    const Change& change = folded.change;
    if (change.kind == Aggregate::service) return destroying_ || holders_.contains(change.id);
    if (change.kind != Aggregate::task)
      return change.kind == Aggregate::cluster || change.kind == Aggregate::kept_contents || change.removed;
    const Task& task = *std::get<TaskPtr>(change.state);
    return !is_live(task) && (destroying_ || holders_.contains(task.service_id()));
  };
  if (std::ranges::any_of(record.changes, may_free_a_version)) look_soon();
}

void ContentDestroyer::look_soon() {
  if (destroying_) changed_meanwhile_ = true;
  if (destroying_ || look_queued_ || admission_.kept()->kept().empty()) return;
  look_queued_ = true;
  caf::delayed_anon_send(parts_.self, kDestroyDelay, Resume{parts_.log.term, [this] { look(); }});
}

void ContentDestroyer::look() {
  look_queued_ = false;
  holders_.clear();
  const WallTime now = parts_.world->clock->now();
  const kept_contents::Expiry expiry =
      kept_contents::expiry(*admission_.kept(), *admission_.cluster(), now.ns, parts_.world->jump_before(now));
  if (expiry.next_ns != 0) look_at_expiry(expiry.next_ns);
  if (!expiry.expired.empty()) destroy_expired();
}

void ContentDestroyer::look_at_expiry(std::int64_t at_ns) {
  const std::int64_t now_ns = parts_.world->clock->now().ns;
  const std::int64_t end_ns = std::clamp(at_ns, now_ns, now_ns + kExpiryTimerMax_ns);
  if (timer_ns_ != 0 && timer_ns_ <= end_ns) return;
  timer_ns_ = end_ns;
  const auto act = [this, end_ns] {
    if (timer_ns_ != end_ns) return;
    timer_ns_ = 0;
    look_soon();
  };
  caf::delayed_anon_send(parts_.self, std::chrono::nanoseconds{end_ns - now_ns}, Resume{parts_.log.term, act});
}

void ContentDestroyer::destroy_expired() {
  destroying_ = true;
  const Reply reply = [this, self = parts_.self, term = parts_.log.term](const Outcome& outcome) {
    Outcome ended = outcome;
    ended.set_command_id(kExpiryCommand);
    caf::anon_send(self, CommandEnded{term, std::move(ended)});
    caf::anon_send(self, Resume{term, [this, failed = outcome.code() != 0] {
                                  destroying_ = false;
                                  if (std::exchange(changed_meanwhile_, false) || failed) look_soon();
                                }});
  };
  admission_.content_gate().enter(kExpiryCommand, ContentGate::Use::exclusive, [this, reply](const Result<void>& may) {
    if (!may) return reply(refused({}, may.refusal()));
    const WallTime now = parts_.world->clock->now();
    const auto decide = [now, jump = parts_.world->jump_before(now)](const View& view) {
      return destruction_of(view, kept_contents::expiry(*view.kept_contents(), *view.cluster(), now.ns, jump).expired,
                            false);
    };
    read(decide, [this, reply](const Destruction& destruction) {
      holders_ = destruction.holders;
      propose(destruction.decision, own_origin("versions", parts_.node_id, std::uint64_t{0}), reply);
    });
  });
}

void ContentDestroyer::purge(const Submit& submit) {
  const std::string& id = submit.command->id();
  if (!admission_.cluster()) return submit.reply(refused(id, {Errc::not_found, "the swarm is not initialized yet"}));
  admission_.content_gate().enter(id, ContentGate::Use::exclusive, [this, submit](const Result<void>& may) {
    if (!may) return submit.reply(refused(submit.command->id(), may.refusal()));
    const auto decide = [command = submit.command](const View& view) {
      return destruction_of(view, kept_contents::concerned_by(*view.kept_contents(), *command), true);
    };
    read(decide, [this, submit](const Destruction& destruction) {
      propose(destruction.decision, origin_of(submit, parts_.node_id),
              [reply = submit.reply, remains = destruction.remains](Outcome outcome) {
                for (const std::string& text : remains) outcome.add_warnings(text);
                reply(outcome);
              });
    });
  });
}

void ContentDestroyer::read(std::function<Destruction(const View&)> decide,
                            std::function<void(const Destruction&)> use) {
  parts_.read(
      [self = parts_.self, term = parts_.log.term, decide = std::move(decide), use = std::move(use)](const View& view) {
        // A manager that stops has no cluster in its View.
        if (view.cluster()) caf::anon_send(self, Resume{term, [use, result = decide(view)] { use(result); }});
      });
}

void ContentDestroyer::propose(const Decision& decision, Origin origin, Reply reply) {
  const auto decide = [decision](const KeptContents&, const DecideContext&) -> Result<Decision> { return decision; };
  parts_.ask(ask_object<KeptContents>(Aggregate::kept_contents, {}, {decide, std::move(origin), std::move(reply)}));
}

}  // namespace skein
