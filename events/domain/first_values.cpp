#include "events/domain/first_values.h"

#include "events/proto/record.pb.h"

namespace skein {
namespace {

void visit_first_options(google::protobuf::RepeatedPtrField<Label>& options, std::string_view owner,
                         const ValueVisitor& visit) {
  for (Label& option : options) visit({owner, option.key(), *option.mutable_value()});
}

void visit_first_variable(std::string& entry, std::string_view owner, const ValueVisitor& visit) {
  const std::string_view name = std::string_view{entry}.substr(0, entry.find('='));
  if (name.find_first_of(" \t:@/") != std::string_view::npos)
    visit({owner, {}, entry});
  else if (name.size() < entry.size())
    visit({owner, name, entry, name.size() + 1});
}

void visit_first_container(ContainerSpec& spec, std::string_view owner, const ValueVisitor& visit) {
  for (std::string& word : *spec.mutable_command()) visit({owner, {}, word});
  for (std::string& word : *spec.mutable_args()) visit({owner, {}, word});
  for (std::string& entry : *spec.mutable_env()) visit_first_variable(entry, owner, visit);
  for (Mount& mount : *spec.mutable_mounts()) visit_first_options(*mount.mutable_volume_options(), owner, visit);
  for (int word = 1; word < spec.healthcheck().test_size(); ++word)  // the first is CMD, CMD-SHELL or NONE
    visit({owner, {}, *spec.mutable_healthcheck()->mutable_test(word)});
}

// The checks keep absent messages absent: setting one would change the bytes of the record.
void visit_first_spec(ServiceSpec& spec, const ValueVisitor& visit) {
  if (spec.task().has_container()) visit_first_container(*spec.mutable_task()->mutable_container(), spec.name(), visit);
  if (spec.task().has_log_driver())
    visit_first_options(*spec.mutable_task()->mutable_log_driver()->mutable_options(), spec.name(), visit);
}

void visit_first_cluster(ClusterSpec& spec, const ValueVisitor& visit) {
  if (spec.has_default_log_driver())
    visit_first_options(*spec.mutable_default_log_driver()->mutable_options(), {}, visit);
}

void visit_first_failure(TaskFailureDescribed& failure, const ValueVisitor& visit) {
  if (!failure.health_output().empty()) visit({{}, {}, *failure.mutable_health_output()});
  for (OutputLine& line : *failure.mutable_output()) visit({{}, {}, *line.mutable_text()});
}

void visit_first_event(Event& event, const ValueVisitor& visit) {
  if (event.service_created().has_spec()) visit_first_spec(*event.mutable_service_created()->mutable_spec(), visit);
  if (event.service_updated().has_spec()) visit_first_spec(*event.mutable_service_updated()->mutable_spec(), visit);
  if (event.cluster_founded().has_spec()) visit_first_cluster(*event.mutable_cluster_founded()->mutable_spec(), visit);
  if (event.cluster_spec_changed().has_spec())
    visit_first_cluster(*event.mutable_cluster_spec_changed()->mutable_spec(), visit);
  if (event.has_task_failure_described()) visit_first_failure(*event.mutable_task_failure_described(), visit);
}

}  // namespace

void visit_first_values(google::protobuf::Message& message, const ValueVisitor& visit) {
  if (auto* spec = dynamic_cast<ServiceSpec*>(&message)) visit_first_spec(*spec, visit);
  if (auto* event = dynamic_cast<Event*>(&message)) visit_first_event(*event, visit);
  if (auto* record = dynamic_cast<Record*>(&message))
    for (Event& event : *record->mutable_events()) visit_first_event(event, visit);
}

}  // namespace skein
