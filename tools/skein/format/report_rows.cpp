#include "tools/skein/format/report_rows.h"

#include <fmt/format.h>

#include <set>

#include "events/views/event_targets.h"
#include "runtime/api/control_operations.h"
#include "runtime/api/json/event_words.h"
#include "runtime/api/json/record_json.h"
#include "tools/skein/format/record_text.h"

namespace skein::cli {
namespace {

// In the words of access rules: "service update".
std::string action_in_report(const Origin& origin, const Event& event) {
  if (event.has_access_logged()) return event.access_logged().action();
  const google::protobuf::OneofDescriptor* bodies = Command::descriptor()->FindOneofByName("body");
  for (int i = 0; i < bodies->field_count(); ++i) {
    if (bodies->field(i)->message_type()->name() != origin.command_kind()) continue;
    Command command;
    Command::GetReflection()->MutableMessage(&command, bodies->field(i));
    if (event.has_service_rolled_back()) command.mutable_update_service()->set_rollback(true);
    if (const std::string_view action = action_of(command); !action.empty()) return std::string{action};
  }
  return event_type(event);
}

std::string result_in_report(const Event& event) {
  if (event.has_accesses_dropped()) return "unknown";
  return event.access_logged().refusal().empty() ? "done" : "refused";
}

std::string access_details(const AccessLogged& access) {
  std::vector<std::string> parts;
  if (!access.refusal().empty()) parts.push_back(access.refusal());
  if (!access.program().empty()) parts.push_back("program " + access.program());
  if (!access.image().empty()) parts.push_back("image " + access.image());
  for (const std::string& mount : access.mounts()) parts.push_back("mount " + mount);
  parts.insert(parts.end(), access.options().begin(), access.options().end());
  return fmt::format("{}", fmt::join(parts, ", "));
}

std::string details_in_report(const Event& event, const ReportContext& context) {
  if (event.has_access_logged()) return access_details(event.access_logged());
  if (!context.changes.empty()) return context.changes;
  std::string text = what_happened(event);
  if (text == context.name) return "";
  if (text.starts_with(context.name + ": ")) text.erase(0, context.name.size() + 2);
  for (const FileReference& secret : event.service_created().spec().task().container().secrets())
    text += ", secret " + secret.name();
  return text;
}

std::string object_in_report(const Event& event, const ReportContext& context) {
  if (const std::string_view name = name_in(event); !name.empty()) return std::string{name};
  if (event.has_contents_dropped()) {
    std::set<std::string> names;
    for (const ContentsDropped::Version& version : event.contents_dropped().versions()) names.insert(version.name());
    return fmt::format("{}", fmt::join(names, ", "));
  }
  if (event.has_access_token_created() || event.has_access_token_removed()) return event.id();
  return aggregate_of(event) == Aggregate::cluster ? "" : context.name;
}

}  // namespace

std::vector<Column> report_columns() {
  return {{"INDEX", "Index"},     {"TIME", "Time"},       {"PERSON", "Person"},   {"ACTION", "Action"},
          {"OBJECT", "Object"},   {"RESULT", "Result"},   {"COMMAND", "Command"}, {"REASON", "Reason"},
          {"DETAILS", "Details"}, {nullptr, "Principal"}, {nullptr, "ActingAs"},  {nullptr, "Via"},
          {nullptr, "Node"},      {nullptr, "Type"},      {nullptr, "ID"}};
}

std::vector<std::string> report_row(const Record& record, const Event& event, const ReportContext& context,
                                    ReportFor reader) {
  const Origin& origin = record.origin();
  const bool whole = reader == ReportFor::programs;
  return {std::to_string(record.index()),
          whole ? rfc3339(WallTime{record.at_ns()}) : time_text(record.at_ns()),
          std::string{person_of(origin.principal())},
          action_in_report(origin, event),
          object_in_report(event, context),
          result_in_report(event),
          whole ? origin.command_id() : short_command_id(origin.command_id()),
          origin.reason(),
          details_in_report(event, context),
          origin.principal(),
          origin.acting_as(),
          origin.via(),
          context.node,
          event_type(event),
          event.id()};
}

}  // namespace skein::cli
