#include "events/domain/erased_values.h"

namespace skein {
namespace {

// A mistyped one, such as "PASSWORD: secret", is a value as a whole.
void visit_variable(std::string& entry, std::string_view owner, const ValueVisitor& visit) {
  const std::string_view name = std::string_view{entry}.substr(0, entry.find('='));
  if (name.find_first_of(" \t:@/") != std::string_view::npos)
    visit({owner, {}, entry});
  else if (name.size() < entry.size())
    visit({owner, name, entry, name.size() + 1});
}

void visit_container(ContainerSpec& spec, std::string_view owner, const ValueVisitor& visit) {
  for (std::string& word : *spec.mutable_command()) visit({owner, {}, word});
  for (std::string& word : *spec.mutable_args()) visit({owner, {}, word});
  for (std::string& entry : *spec.mutable_env()) visit_variable(entry, owner, visit);
  for (Mount& mount : *spec.mutable_mounts()) visit_values(*mount.mutable_volume_options(), owner, visit);
  for (int word = 1; word < spec.healthcheck().test_size(); ++word)  // the first is CMD, CMD-SHELL or NONE
    visit({owner, {}, *spec.mutable_healthcheck()->mutable_test(word)});
}

}  // namespace

void visit_values(google::protobuf::RepeatedPtrField<Label>& options, std::string_view owner,
                  const ValueVisitor& visit) {
  for (Label& option : options) visit({owner, option.key(), *option.mutable_value()});
}

// The checks keep absent messages absent: setting one would change the bytes of the record.
void visit_values(ServiceSpec& spec, const ValueVisitor& visit) {
  if (spec.task().has_container()) visit_container(*spec.mutable_task()->mutable_container(), spec.name(), visit);
  if (spec.task().has_log_driver())
    visit_values(*spec.mutable_task()->mutable_log_driver()->mutable_options(), spec.name(), visit);
}

Result<void> check_not_erased(const ServiceSpec& spec) {
  if (!has_erased_values(spec)) return {};
  return Refusal{Errc::failed_precondition, "the values of this spec of service " + spec.name() +
                                                " were erased (record " + std::to_string(spec.erased_by()) +
                                                "), so it cannot run again; set the wanted values by an update"};
}

bool erase_values(ServiceSpec& spec, std::uint64_t by) {
  if (has_erased_values(spec) && spec.erased_by() <= by) return false;
  spec.set_erased_by(by);
  visit_values(spec, [](const ValuePlace& place) { place.text.replace(place.from, std::string::npos, kErasedValue); });
  return true;
}

std::optional<Record> with_erased_specs(const Record& record) {
  if (!is_erased(record)) return std::nullopt;
  Record erased = record;
  const std::uint64_t by = record.hidden().erased_by();
  for (Event& event : *erased.mutable_events()) {
    if (event.has_service_created()) erase_values(*event.mutable_service_created()->mutable_spec(), by);
    if (event.has_service_updated()) erase_values(*event.mutable_service_updated()->mutable_spec(), by);
  }
  return erased;
}

}  // namespace skein
