#include "runtime/api/json/change_json.h"

#include <string>
#include <utility>

#include "events/base/ascii.h"
#include "runtime/api/json/enum_names.h"
#include "runtime/query/spec_state.h"

namespace skein {
namespace {

// The keys are those of `skein log tail --format json`.
Json author_json(std::uint64_t index, const ChangeAuthors& authors) {
  Json out{{"index", index}};
  const auto found = authors.find(index);
  if (found == authors.end()) return out;
  const Origin& origin = found->second->origin();
  out["time"] = time_json(found->second->at_ns());
  out["principal"] = origin.principal();
  out["via"] = origin.via();
  out["command"] = origin.command_id();
  put(out, "reason", origin.reason());
  put(out, "as", origin.acting_as());
  put(out, "cause", std::uint64_t{origin.cause_index()});
  return out;
}

Json field_change_json(const FieldChange& field, const ChangeAuthors& authors) {
  Json out{{"field", field.field()}};
  if (field.has_before()) out["before"] = field.before();
  if (field.has_after()) out["after"] = field.after();
  put(out, "note", field.note());
  out["restarts"] = lower_case(FieldChange::Restarts_Name(field.restarts()));
  for (const std::uint64_t index : field.by()) out["by"].push_back(author_json(index, authors));
  return out;
}

}  // namespace

ChangeAuthors authors_in(const ChangeReport& report) {
  ChangeAuthors authors;
  for (const ChangeAuthor& author : report.authors()) authors.emplace(author.index(), &author);
  return authors;
}

const char* how_word(ObjectChange::How how) {
  switch (how) {
    case ObjectChange::CREATED:
      return "created";
    case ObjectChange::REMOVED:
      return "removed";
    case ObjectChange::RECREATED:
      return "recreated";
    case ObjectChange::ROLLED_BACK:
      return "rolled back";
    case ObjectChange::KEPT:
      return "existing";
    default:
      return "changed";
  }
}

Json object_change_to_json(const ObjectChange& object, const ChangeAuthors& authors) {
  Json out{{"kind", object.kind()}, {"name", object.name()}, {"id", object.id()}, {"change", how_word(object.how())}};
  if (object.by() != 0) out["by"] = author_json(object.by(), authors);
  put(out, "image", object.image());
  put(out, "automatic", object.automatic());
  put(out, "runs_again", object.runs_again());
  put(out, "values_erased", object.values_erased());
  if (const UpdateStatus& rollout = object.rollout(); object.has_rollout())
    out["rollout"] = Json{{"state", name_of(rollout.state())}, {"message", rollout.message()}};
  Json fields = Json::array();
  for (const FieldChange& field : object.fields()) fields.push_back(field_change_json(field, authors));
  out["fields"] = std::move(fields);
  return out;
}

Json changes_to_json(const ChangeReport& report) {
  const auto moment = [](std::uint64_t index, std::int64_t at_ns) {
    return Json{{"index", index}, {"time", time_json(at_ns)}};
  };
  Json out{{"from", moment(report.from_index(), report.from_ns())}};
  if (report.to_index() != 0) out["to"] = moment(report.to_index(), report.to_ns());
  out["differs"] = has_differences(report);
  put(out, "search_limited", report.search_limited());
  const ChangeAuthors authors = authors_in(report);
  Json objects = Json::array();
  for (const ObjectChange& object : report.objects()) objects.push_back(object_change_to_json(object, authors));
  out["objects"] = std::move(objects);
  return out;
}

}  // namespace skein
