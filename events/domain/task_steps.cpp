#include "events/domain/task_steps.h"

#include <climits>

#include "events/base/canonical_fields.h"

namespace skein {
namespace {

TaskState read_state(CanonicalFields& fields, int field) { return static_cast<TaskState>(fields.int32(field)); }

bool read_created(std::string_view bytes, TaskStep::Created& created) {
  CanonicalFields fields{bytes};
  created.service_id = fields.text(TaskCreated::kServiceIdFieldNumber);
  created.spec_version = fields.uint64(TaskCreated::kSpecVersionFieldNumber);
  created.slot = fields.uint64(TaskCreated::kSlotFieldNumber);
  created.node_id = fields.text(TaskCreated::kNodeIdFieldNumber);
  created.desired = read_state(fields, TaskCreated::kDesiredFieldNumber);
  created.state = read_state(fields, TaskCreated::kStateFieldNumber);
  created.job_iteration = fields.uint64(TaskCreated::kJobIterationFieldNumber);
  created.start_not_before_ns = fields.int64(TaskCreated::kStartNotBeforeNsFieldNumber);
  created.replaces = fields.text(TaskCreated::kReplacesFieldNumber);
  return fields.at_end();
}

bool is_canonical_network(std::string_view bytes) {
  CanonicalFields fields{bytes};
  fields.text(TaskNetwork::kNetworkIdFieldNumber);
  while (!fields.text(TaskNetwork::kAddressesFieldNumber).empty()) continue;
  while (!fields.text(TaskNetwork::kAliasesFieldNumber).empty()) continue;
  return fields.at_end();
}

bool read_assigned(std::string_view bytes, TaskStep::Assigned& assigned) {
  CanonicalFields fields{bytes};
  assigned.node_id = fields.text(TaskAssigned::kNodeIdFieldNumber);
  assigned.networks = fields.rest();
  while (const auto network = fields.message(TaskAssigned::kNetworksFieldNumber))
    if (!is_canonical_network(*network)) return false;
  return fields.at_end();
}

bool read_desired(std::string_view bytes, TaskStep::DesiredStateSet& set) {
  CanonicalFields fields{bytes};
  set.desired = read_state(fields, TaskDesiredStateSet::kDesiredFieldNumber);
  return fields.at_end();
}

bool read_observed(std::string_view bytes, TaskStep::Observed& observed) {
  CanonicalFields outer{bytes};
  observed.status = outer.message(TaskObserved::kStatusFieldNumber).value_or("");
  CanonicalFields fields{observed.status};
  observed.state = read_state(fields, TaskStatus::kStateFieldNumber);
  observed.at_ns = fields.int64(TaskStatus::kAtNsFieldNumber);
  fields.text(TaskStatus::kMessageFieldNumber);
  fields.text(TaskStatus::kErrorFieldNumber);
  fields.text(TaskStatus::kContainerIdFieldNumber);
  fields.int64(TaskStatus::kPidFieldNumber);
  fields.int32(TaskStatus::kExitCodeFieldNumber);
  fields.flag(TaskStatus::kHasContainerFieldNumber);
  fields.flag(TaskStatus::kOomKilledFieldNumber);
  fields.int32(TaskStatus::kReasonFieldNumber);
  return fields.at_end() && outer.at_end();
}

bool read_step_body(CanonicalFields& fields, TaskStep& step) {
  if (const auto body = fields.message(Event::kTaskObservedFieldNumber))
    return read_observed(*body, step.body.emplace<TaskStep::Observed>());
  if (const auto body = fields.message(Event::kTaskCreatedFieldNumber))
    return read_created(*body, step.body.emplace<TaskStep::Created>());
  if (const auto body = fields.message(Event::kTaskAssignedFieldNumber))
    return read_assigned(*body, step.body.emplace<TaskStep::Assigned>());
  if (const auto body = fields.message(Event::kTaskDesiredStateSetFieldNumber))
    return read_desired(*body, step.body.emplace<TaskStep::DesiredStateSet>());
  step.body.emplace<TaskStep::Reaped>();
  const auto body = fields.message(Event::kTaskReapedFieldNumber);
  return body && body->empty();
}

bool read_step(std::string_view bytes, TaskStep& step) {
  CanonicalFields fields{bytes};
  step.id = fields.text(Event::kIdFieldNumber);
  return read_step_body(fields, step) && fields.at_end();
}

}  // namespace

[[gnu::flatten]] bool TaskStepReader::add(LogIndex index, std::string_view digest, std::string_view canonical) {
  CanonicalFields fields{canonical};
  if (canonical.size() > INT_MAX || fields.uint64(Record::kIndexFieldNumber) != index.value()) return false;
  const std::uint64_t term = fields.uint64(Record::kTermFieldNumber);
  const RecordHead head{index.value(), fields.int64(Record::kAtNsFieldNumber)};
  const std::optional<std::string_view> origin = fields.message(Record::kOriginFieldNumber);
  std::size_t count = count_;
  while (const auto event = fields.message(Record::kEventsFieldNumber)) {
    if (count == steps_.size()) steps_.emplace_back();
    TaskStep& step = steps_[count++];
    if (!read_step(*event, step)) return false;
    step.head = head;
    step.term = term;
    step.digest = digest;
  }
  if (count == count_ || !fields.at_end() || (origin && !is_origin_without_command(*origin))) return false;
  count_ = count;
  return true;
}

bool TaskStepReader::is_origin_without_command(std::string_view bytes) {
  CanonicalFields fields{bytes};
  fields.text(Origin::kPrincipalFieldNumber);
  fields.text(Origin::kNodeIdFieldNumber);
  fields.uint64(Origin::kCauseIndexFieldNumber);
  fields.text(Origin::kViaFieldNumber);
  if (fields.at_end()) return true;
  return origin_.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) && origin_.command_id().empty();
}

}  // namespace skein
