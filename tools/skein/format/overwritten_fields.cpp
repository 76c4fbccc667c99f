#include "tools/skein/format/overwritten_fields.h"

#include <set>
#include <string>
#include <utility>

namespace skein::cli {
namespace {

FieldChanges changed_values(ServiceSpec before, ServiceSpec after) {
  for (ServiceSpec* spec : {&before, &after}) {
    spec->mutable_task()->clear_force_update();
    ContainerSpec& container = *spec->mutable_task()->mutable_container();
    container.clear_pull();
    for (auto* references : {container.mutable_secrets(), container.mutable_configs()})
      for (FileReference& reference : *references) reference.clear_content();
  }
  FieldChanges changes = compare_specs(before, after);
  std::erase_if(changes, [](const FieldChange& change) { return change.reason() == FieldChange::OTHER_FORM; });
  return changes;
}

// An entry of a list counts as one field, because it is added and removed whole: "mounts[/data]".
std::string whole_entry_of(const FieldChange& change) {
  const std::size_t end = change.field().find("].");
  return end == std::string::npos ? change.field() : change.field().substr(0, end + 1);
}

}  // namespace

FieldChanges overwritten_fields(const ServiceSpec* before, const ServiceSpec& asked, const ServiceSpec& now) {
  ServiceSpec earlier = before != nullptr ? *before : asked;
  if (before == nullptr) earlier.clear_task();
  std::set<std::string> own;
  for (const FieldChange& change : changed_values(std::move(earlier), asked)) own.insert(whole_entry_of(change));
  FieldChanges later = changed_values(asked, now);
  std::erase_if(later, [&own](const FieldChange& change) { return !own.contains(whole_entry_of(change)); });
  return later;
}

}  // namespace skein::cli
