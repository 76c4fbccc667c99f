#include "tools/skein/format/revert_text.h"

#include <ostream>
#include <string>

#include "events/domain/spec/spec_changes.h"
#include "runtime/api/json/change_json.h"
#include "tools/skein/format/record_text.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

std::string revert_verb(const RevertPart& part) {
  return part.kind() == "volume" ? "restore" : lower(RevertPart::Action_Name(part.action()));
}

std::string revert_subject(const RevertRequest& request) {
  if (!request.stack().empty()) return "stack " + request.stack();
  if (!request.service().empty()) return "service " + request.service();
  return request.command().empty() ? "the whole cluster" : "the objects of the command";
}

void print_revert_item(Terminal& console, const RevertItem& item) {
  const RevertPart& part = item.part();
  const bool removes = part.action() == RevertPart::REMOVE || part.action() == RevertPart::REPLACE;
  console.out << dressed(console, removes ? Style::bad : Style::strong,
                         printable("{} {} {}", revert_verb(part), part.kind(), part.name()))
              << '\n';
  for (const FieldChange& field : item.fields()) {
    console.out << "  " << change_text(field);
    if (field.restarts() != FieldChange::NONE && part.action() == RevertPart::UPDATE)
      console.out << dressed(console, Style::busy,
                             field.restarts() == FieldChange::ALL ? "  (restarts tasks)"
                                                                  : "  (restarts tasks on nodes that do not match)");
    console.out << '\n';
  }
  for (const std::string& note : item.notes()) console.out << "  " << note << '\n';
}

Json revert_item_json(const RevertItem& item) {
  ObjectChange object;
  *object.mutable_fields() = item.fields();
  return {{"kind", item.part().kind()},
          {"name", item.part().name()},
          {"action", revert_verb(item.part())},
          {"fields", object_change_to_json(object, {}).value("fields", Json::array())},
          {"notes", texts_json(item.notes())}};
}

}  // namespace

void print_revert_plan(Terminal& console, const RevertRequest& request, const RevertPlan& plan) {
  console.out << printable("Revert {} to index {} ({}).\n", revert_subject(request), plan.to_index(),
                           time_text(plan.to_ns()));
  if (!plan.undoes().empty()) console.out << printable("This undoes {}.\n", plan.undoes());
  console.out << '\n';
  for (const RevertItem& item : plan.items()) print_revert_item(console, item);
  if (plan.items().empty() && plan.refusals().empty()) console.out << "Nothing to change.\n";
  console.out << '\n';
  for (const std::string& warning : plan.warnings()) console.out << dressed(console, Style::busy, warning) << '\n';
  for (const OfferedMoment& moment : plan.offered())
    console.out << printable("  The nearest good moment {}: --to {} ({})\n", moment.text(), moment.index(),
                             time_text(moment.at_ns()));
  for (int i = 0; i < plan.not_covered_size(); ++i)
    console.out << (i == 0 ? "Not covered: " : "; ") << plan.not_covered(i);
  console.out << '.' << std::endl;
}

Json revert_plan_json(const RevertPlan& plan) {
  Json out{{"to", {{"index", plan.to_index()}, {"time", time_json(plan.to_ns())}}},
           {"planned_at", plan.planned_at_index()},
           {"undoes", plan.undoes()},
           {"objects", Json::array()},
           {"steps", plan.steps()},
           {"with_data", plan.with_data()},
           {"refusals", texts_json(plan.refusals())},
           {"warnings", texts_json(plan.warnings())},
           {"better_moments", Json::array()},
           {"not_covered", texts_json(plan.not_covered())}};
  for (const RevertItem& item : plan.items()) out["objects"].push_back(revert_item_json(item));
  for (const OfferedMoment& moment : plan.offered())
    out["better_moments"].push_back(Json{{"index", moment.index()}, {"time", time_json(moment.at_ns())}});
  return out;
}

}  // namespace skein::cli
