// View: folds TaskSteps into serialised tasks, with the result that Fold has for the same records.
#include <cstddef>
#include <variant>

#include "events/base/check.h"
#include "events/domain/task_steps.h"
#include "events/views/view.h"
#include "events/views/view_state.h"

namespace skein {
namespace {

// Visits the body of one step.
struct StepFold {
  ViewTables& tables;
  const TaskStep& step;
  const TaskTable::Number task = tables.tasks.find(step.id);

  void operator()(const TaskStep::Created& created) const {
    CHECK(task == TaskTable::kNone, "task was created twice");
    const std::uint64_t version = created.spec_version == 0 ? step.head.index : created.spec_version;
    if (!created.service_id.empty()) tables.specs.tasks_born(created.service_id, version, 1);
    tables.tasks.add_changing(tables.task_editor.create(step.id, created, step.head),
                              {step.id, created.service_id, created.node_id, version, created.slot});
  }
  void operator()(const TaskStep::Assigned& assigned) const {
    if (evolve(assigned)) tables.tasks.set_node(task, assigned.node_id);
  }
  void operator()(const TaskStep::DesiredStateSet& set) const { evolve(set); }
  void operator()(const TaskStep::Observed& observed) const { evolve(observed); }
  void operator()(const TaskStep::Reaped&) const {
    if (task != TaskTable::kNone) tables.remove_task(task);
  }

  template <class Body>
  bool evolve(const Body& body) const {  // false: the task does not exist
    if (task == TaskTable::kNone) return false;
    tables.tasks.replace_bytes(task, tables.task_editor.evolve(tables.tasks.edit_bytes(task), body, step.head));
    return true;
  }
};

}  // namespace

void View::advance(const TaskSteps& records) {
  for (std::size_t at = 0; at < records.steps.size(); ++at) {
    const TaskStep& step = records.steps[at];
    CHECK(step.head.index == state_->index + 1, "records must be folded one after the other");
    std::visit(StepFold{*state_, step}, step.body);
    if (at + 1 == records.steps.size() || records.steps[at + 1].head.index != step.head.index)
      state_->end_record(step.head, step.term);
  }
  if (!records.steps.empty()) state_->record_digest = records.steps.back().digest;
}

}  // namespace skein
