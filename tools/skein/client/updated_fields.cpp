#include "tools/skein/client/updated_fields.h"

#include <algorithm>

#include "events/domain/spec/spec_changes.h"
#include "events/views/aggregates.h"
#include "runtime/query/spec_state.h"

namespace skein::cli {
namespace {

// The line of a changed setting has its name already.
bool is_spec_update(const Event& event) {
  return may_change_spec(event.body_case()) && !creates_object(event) && !removes_object(event) &&
         !event.has_setting_changed();
}

}  // namespace

void UpdatedFields::look_at(const google::protobuf::RepeatedPtrField<Record>& records) {
  names_.clear();
  control::ChangedFieldsRequest request;
  for (const Record& record : records) {
    if (std::ranges::any_of(record.events(), is_spec_update)) request.add_index(record.index());
    if (request.index_size() == kChangedRecordsMax) ask(std::exchange(request, {}));
  }
  ask(request);
}

void UpdatedFields::ask(const control::ChangedFieldsRequest& request) {
  if (request.index().empty()) return;
  const Result<ChangeReport> report = session_.client->changed_fields(request);
  if (!report) return;
  for (const ObjectChange& object : report->objects()) {
    std::string names = field_names({object.fields().begin(), object.fields().end()});
    if (object.values_erased()) names += names.empty() ? "perhaps erased values" : ", perhaps erased values";
    names_[{object.by(), object.id()}] = names.empty() ? "nothing" : std::move(names);
  }
}

std::string UpdatedFields::of(const Record& record, const Event& event) const {
  const auto found = is_spec_update(event) ? names_.find({record.index(), event.id()}) : names_.end();
  return found == names_.end() ? std::string{} : found->second;
}

}  // namespace skein::cli
