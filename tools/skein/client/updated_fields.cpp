#include "tools/skein/client/updated_fields.h"

#include <algorithm>

#include "runtime/history/spec_versions.h"

namespace skein::cli {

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
  for (const ObjectChange& object : report->objects()) names_[{object.by(), object.id()}] = changed_field_words(object);
}

std::string UpdatedFields::of(const Record& record, const Event& event) const {
  const auto found = is_spec_update(event) ? names_.find({record.index(), event.id()}) : names_.end();
  return found == names_.end() ? std::string{} : found->second;
}

}  // namespace skein::cli
