#include "runtime/console/comparison.h"

#include <string>
#include <variant>
#include <vector>

#include "events/base/ascii.h"
#include "runtime/api/json/change_json.h"
#include "runtime/history/revert/revert_request.h"
#include "runtime/history/spec_diff.h"
#include "runtime/history/spec_versions.h"

namespace skein {
namespace {

void put_compared_moment(const Moment& moment, control::Moment& into) {
  if (const auto* index = std::get_if<LogIndex>(&moment)) return into.set_index(index->value());
  into.set_time_ns(std::get<WallTime>(moment).ns);
}

// As `skein diff` does, it hides the values that may be passwords from operators, too.
SpecReader spec_reader_for(const PageRequest& page) { return {page.unfiltered, page.value_key().value_or(""), {}}; }

Json planned_item_json(const RevertItem& item) {
  ObjectChange object;
  *object.mutable_fields() = item.fields();
  return {{"kind", item.part().kind()},
          {"name", item.part().name()},
          {"action", lower_case(RevertPart::Action_Name(item.part().action()))},
          {"fields", object_change_to_json(object, {}).value("fields", Json::array())},
          {"notes", texts_json(item.notes())}};
}

Json shown_plan_json(const RevertPlan& plan) {
  Json out{{"index", plan.to_index()},
           {"objects", Json::array()},
           {"refusals", texts_json(plan.refusals())},
           {"warnings", texts_json(plan.warnings())},
           {"better", Json::array()},
           {"notCovered", texts_json(plan.not_covered())}};
  for (const RevertItem& item : plan.items()) out["objects"].push_back(planned_item_json(item));
  for (const OfferedMoment& moment : plan.offered())
    out["better"].push_back(
        Json{{"index", moment.index()}, {"time", time_json(moment.at_ns())}, {"text", moment.text()}});
  return out;
}

}  // namespace

Result<Json> comparison(const PageRequest& page) {
  const Result<std::optional<Moment>> typed = moment_in_query(page.query(), "from");
  if (!typed) return typed.refusal();
  control::DiffRequest request;
  if (const std::optional<Moment>& from = *typed) put_compared_moment(*from, *request.mutable_from());
  if (page.at) put_compared_moment(*page.at, *request.mutable_to());
  const Result<ChangeReport> report = diff_specs(spec_reader_for(page), request);
  if (!report) return report.refusal();
  return changes_to_json(*report);
}

Result<Json> versions_page(const PageRequest& page) {
  control::ServiceHistoryRequest request;
  request.set_service(page.query().get("service"));
  const Result<ChangeReport> report = service_versions(spec_reader_for(page), request);
  if (!report) return report.refusal();
  return changes_to_json(*report);
}

Result<Json> plan_page(const PageRequest& page) {
  const LogIndex* index = page.at ? std::get_if<LogIndex>(&*page.at) : nullptr;
  if (index == nullptr) return invalid("a plan needs the index of a record");
  RevertRequest request;
  request.set_to_index(index->value());
  request.set_stack(page.query().get("stack"));
  request.set_service(page.query().get("service"));
  std::vector<std::string> to_pull;
  const RevertPorts ports{
      page.unfiltered, [](const Command& /*step*/) { return Result<void>{}; },
      [&](const std::vector<std::string>& images) { return locate_images(page.unfiltered, images); },
      [&](const std::string& image, const std::string& /*auth*/) {
        to_pull.push_back(image);
        return Result<void>{};
      }};
  Result<PreparedRevert> prepared = prepare_revert(ports, request);
  if (!prepared) return prepared.refusal();
  for (const std::string& image : to_pull)
    prepared->plan.add_warnings("No node that has answered has the image " + image +
                                ". The command asks its registry, and may be refused.");
  return shown_plan_json(prepared->plan);
}

}  // namespace skein
