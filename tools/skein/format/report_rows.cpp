#include "tools/skein/format/report_rows.h"

#include "events/views/event_targets.h"
#include "runtime/api/json/record_json.h"
#include "runtime/history/event_words.h"
#include "tools/skein/format/record_text.h"

namespace skein::cli {
namespace {

std::string result_in_report(const Event& event) {
  if (event.has_accesses_dropped()) return "unknown";
  return event.access_logged().refusal().empty() ? "done" : "refused";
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
  return {
      std::to_string(record.index()),
      whole ? rfc3339(WallTime{record.at_ns()}) : time_text(record.at_ns()),
      std::string{person_of(origin.principal())},
      action_in_report(origin, event),
      object_in_report(context.name, event),
      result_in_report(event),
      whole ? origin.command_id() : short_command_id(origin.command_id()),
      origin.reason(),
      context.changes.empty() || event.has_access_logged() ? details_in_report(context.name, event) : context.changes,
      origin.principal(),
      origin.acting_as(),
      origin.via(),
      context.node,
      event_type(event),
      event.id()};
}

}  // namespace skein::cli
