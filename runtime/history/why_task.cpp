#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "actors/plan/service/slots.h"
#include "actors/plan/service/start_order.h"
#include "runtime/history/event_words.h"
#include "runtime/history/why_story.h"
#include "runtime/query/state_names.h"

namespace skein {
namespace {

constexpr const char* kNoCause = "; the cause was not recorded";
constexpr const char* kOlderLeader =
    "A leader of a release before 0.3 made a decision about this task. It did not record causes, so nobody is named.";
constexpr int kWaitsListed = 2;  // the last reasons for which it was held back

bool tells_to_stop(const Event& event) {
  return event.has_task_desired_state_set() && event.task_desired_state_set().desired() > TASK_COMPLETE;
}
bool tells_of_end(const Event& event) { return event.task_observed().status().state() > TASK_RUNNING; }

class TaskStory {
 public:
  TaskStory(Narrator& narrator, const WhySubject& subject, const WhyLife& life)
      : narrator_{narrator},
        facts_{narrator.facts()},
        known_{subject.task},
        task_{*subject.task.task},
        life_{life},
        is_on_lost_node_{subject.is_on_lost_node},
        is_delayed_{subject.is_delayed},
        name_{facts_.name_of(known_)},
        node_{task_.node_id().empty() ? "" : facts_.name_of(Aggregate::node, task_.node_id())} {}

  std::string explain() {
    created_ = first([](const Event& event) { return event.has_task_created(); });
    if (!created_ && !life_.is_whole) created_ = search(Cause::TASK_REPLACED);
    if (created_) before_ = facts_.task_at(created_->index(), task_.replaces());
    if (!plan::wanted(task_)) stopped_ = life_.is_whole ? first(tells_to_stop) : search(Cause::TASK_STOPPED);
    if (plan::ended(task_)) ended_ = life_.is_whole ? first(tells_of_end) : search(Cause::TASK_ENDED);
    std::string text = sentence();
    list_steps();
    return text;
  }

 private:
  template <class Test>
  RecordPtr first(const Test& test) const {
    const auto is_it = [&](const Event& event) { return event.id() == task_.id() && test(event); };
    const auto found = std::ranges::find_if(
        life_.records, [&](const RecordPtr& record) { return std::ranges::any_of(record->events(), is_it); });
    return found == life_.records.end() ? nullptr : *found;
  }
  RecordPtr search(Cause::Kind kind) {
    return facts_.find({kind, task_.id(), task_.service_id(), task_.revision()}).record;
  }
  std::string on_node() const { return node_.empty() ? "" : " on " + node_; }

  std::string sentence() {
    const bool ended_first = plan::ended(task_) && task_.status().state() != TASK_ORPHANED &&
                             (plan::wanted(task_) || plan::ended_by_itself(task_)) &&
                             (!stopped_ || !ended_ || ended_->index() < stopped_->index());
    if (ended_first) return ended_sentence();
    if (!plan::wanted(task_)) {
      const char* stopping = is_on_lost_node_ ? " is to be stopped" : " is being stopped";
      return name_ + (plan::ended(task_) ? " was stopped" : stopping) + on_node() + because(stopped_);
    }
    if (task_.status().state() == TASK_ORPHANED) return name_ + " was given up" + on_node() + because(ended_);
    if (task_.status().state() >= TASK_ASSIGNED && is_delayed_) {
      const std::string end = time_words(task_.start_not_before_ns());
      return name_ + " waits" + on_node() + " until its restart delay ends at " + end + creation_words() +
             lost_node_words();
    }
    if (task_.status().state() >= TASK_ASSIGNED) {
      const std::string cause = because(created_);
      return name_ + (plan::running(task_) ? " runs" : " is starting") + on_node() + cause + waited() +
             lost_node_words();
    }
    const bool is_held = !task_.status().error().empty();
    return fmt::format("{} {}{}", name_, is_held ? waiting_words(narrator_, task_) : "has no node yet",
                       creation_words());
  }

  std::string ended_sentence() {
    std::string text = narrator_.clause({Cause::TASK_ENDED, task_.id(), task_.service_id(), ended_});
    if (!ended_ || !text.starts_with("it ")) {
      const EndWords words = end_words(facts_.shown_status(task_), node_);
      text = "it " + words.verb + words.detail;
    }
    return name_ + text.substr(2) + creation_words();
  }

  std::string lost_node_words() const {
    return is_on_lost_node_ ? "; that is its last known state, as " + node_ + " is down" : "";
  }

  std::string creation_words() {
    if (!created_) return "; the log does not have the record of its creation";
    const std::string cause = because(created_);
    return cause == kNoCause ? "; the cause of its creation was not recorded" : "; it was created" + cause;
  }

  // " because root drained node2 at ...", or what is known instead.
  std::string because(const RecordPtr& decision) {
    if (!decision) return "; the log does not have the record of that decision";
    if (!decision->origin().has_cause()) {
      narrator_.add_note(kOlderLeader);
      return circumstances(*decision) + kNoCause;
    }
    FoundCause cause = facts_.cause_of(*decision, task_.service_id(), &task_);
    std::string text = narrator_.main_clause(cause);
    const std::string same_name = "task " + name_ + " ";
    if (cause.object == task_.replaces() && text.starts_with(same_name))
      text.replace(0, same_name.size(), "the task before it ");
    return text.empty() ? "; the cause is not known" : " because " + text;
  }

  // What was true when an older leader decided. It may or may not have been the cause.
  std::string circumstances(const Record& decision) {
    const bool is_creation = &decision == created_.get();
    const Task* task = is_creation ? before_.task.get() : &task_;
    if (task == nullptr || task->node_id().empty()) return {};
    const std::string node_name = facts_.name_of(Aggregate::node, task->node_id());
    if (is_creation && plan::ended_by_itself(*task)) {
      const EndWords words = end_words(facts_.shown_status(*task), node_name);
      return ", in place of a task that " + words.verb + words.detail;
    }
    std::string text = is_creation ? ", in place of a task on " + node_name : "";
    const NodePtr node = facts_.node_at(decision.index(), task->node_id());
    if (node && node->status().state() == NodeStatus::DOWN) return text + ", which was down then";
    if (node && node->spec().availability() == NodeSpec::DRAIN) return text + ", which was drained then";
    return text;
  }

  std::string waited() {
    const RecordPtr assigned = first([](const Event& event) { return event.has_task_assigned(); });
    if (!assigned || !assigned->origin().has_cause() || assigned->origin().cause().kind() == Cause::NEXT_STEP)
      return {};
    const std::string text = narrator_.clause(facts_.cause_of(*assigned, task_.service_id(), &task_));
    return text.empty() ? "; it had to wait, and the log does not say what ended that" : "; it waited until " + text;
  }

  // Empty for a routine step.
  std::string step_text(const Record& record, const Event& event) {
    switch (event.body_case()) {
      case Event::kTaskCreated:
        if (!before_.task || before_.task->node_id().empty()) return name_ + " was created";
        return fmt::format("{} was created in place of the task on {}", name_,
                           facts_.name_of(Aggregate::node, before_.task->node_id()));
      case Event::kTaskHeldBack:
        return --waits_left_ < kWaitsListed ? name_ + " waited: " + event.task_held_back().reason() : "";
      case Event::kTaskAssigned:
        return name_ + " was assigned to " + node_;
      case Event::kTaskDesiredStateSet:
        return stopped_ && record.index() == stopped_->index() ? name_ + " was told to stop" : "";
      case Event::kTaskObserved: {
        const TaskState state = event.task_observed().status().state();
        if (state == TASK_RUNNING && !std::exchange(has_run_, true)) return name_ + " began to run";
        const bool is_present = record.index() == task_.revision() && state < TASK_RUNNING;
        return is_present ? name_ + " is " + state_name(state) : "";
      }
      case Event::kTaskReaped:
        return name_ + " was dropped from the task history";
      case Event::kAccessLogged:
        return person_words(record.origin()) + ": " + what_happened(event) + reason_words(record.origin());
      default:
        return {};
    }
  }

  void list_steps() {
    std::map<std::uint64_t, RecordPtr> records;
    for (const RecordPtr& record : life_.records) records[record->index()] = record;
    for (const RecordPtr& record : {created_, stopped_, ended_})
      if (record) records[record->index()] = record;
    for (const auto& [index, record] : records)
      waits_left_ += static_cast<int>(std::ranges::count_if(record->events(), &Event::has_task_held_back));
    if (ended_) narrator_.add_end_of_task(*ended_, known_);
    std::uint32_t folded = 0;
    for (const auto& [index, record] : records) {
      ++folded;
      for (const Event& event : record->events()) {
        if (event.id() != task_.id()) continue;
        const bool is_end = ended_ && index == ended_->index() && tells_of_end(event);
        std::string text = step_text(*record, event);
        if (text.empty() && !is_end) continue;
        narrator_.add_step(*record, event, std::move(text)).set_folded(std::max(std::exchange(folded, 0U), 1U) - 1);
      }
    }
  }

  Narrator& narrator_;
  LogFacts& facts_;
  const KnownTask& known_;
  const Task& task_;
  const WhyLife& life_;
  const bool is_on_lost_node_, is_delayed_;
  const std::string name_, node_;
  RecordPtr created_, stopped_, ended_;
  KnownTask before_;  // the task that it replaces, when it was created
  int waits_left_ = 0;
  bool has_run_ = false;
};

}  // namespace

std::string waiting_words(Narrator& narrator, const Task& task) {
  for (const std::string& constraint : narrator.facts().unmet_constraints(task))
    narrator.add_note("No node that is ready and active meets the constraint " + constraint + ".");
  return (plan::waited_for_service(task) ? "" : "waits for a node: ") + task.status().error();
}

std::string task_story(Narrator& narrator, const WhySubject& subject, const WhyLife& life) {
  return TaskStory{narrator, subject, life}.explain();
}

}  // namespace skein
