#include "tools/skein/format/record_text.h"

#include <fmt/format.h>

#include "events/views/event_targets.h"
#include "runtime/api/json/record_json.h"
#include "runtime/history/event_words.h"
#include "tools/skein/format/rows.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

Style event_style(const Event& event) {
  return event.body_case() == Event::kTaskObserved ? style_of(event.task_observed().status().state()) : Style::plain;
}

std::string reason_of(const Origin& origin) {
  return origin.reason().empty() ? "" : fmt::format("  (reason: {})", origin.reason());
}

// What a failed task has said last, a line each.
Printable last_words(const Terminal& console, const TaskFailureDescribed& failure) {
  Printable out;
  const auto add = [&](const char* what, const std::string& text) {
    out += cut(console, fmt::format("{:>12}{}: {}", "", what, text)) + "\n";
  };
  if (!failure.health_output().empty()) add("health check", failure.health_output());
  for (const OutputLine& line : failure.output()) add(line.error_stream() ? "stderr" : "stdout", line.text());
  return out;
}

}  // namespace

std::string time_text(std::int64_t at_ns) {
  std::string text = rfc3339(WallTime{at_ns}).substr(0, 23);
  text[10] = ' ';
  return text + "Z";
}

std::string who(const Origin& origin) {
  std::string text = origin.principal().empty() ? "?" : origin.principal();
  if (!origin.acting_as().empty()) text += " as " + origin.acting_as();
  return origin.via().empty() ? text : text + " via " + origin.via();
}

Printable event_text(const Terminal& console, const Record& record, const Event& event, const std::string& name) {
  const std::string type = event_type(event);
  const std::string told = what_happened(event), text = told.empty() ? name : told;
  const std::string line = fmt::format(
      "{:>8}  {}  {:<28}  {:<20}  {:<12}  {}", record.index(), time_text(record.at_ns()), who(record.origin()),
      type.empty() ? "(unknown)" : type, short_id(event.id()), text + reason_of(record.origin()));
  return dressed(console, event_style(event), cut(console, line.substr(0, line.find_last_not_of(' ') + 1)));
}

Printable short_event_text(const Terminal& console, const Record& record, const Event& event, const EventParties& who) {
  const std::string time = rfc3339(WallTime{record.at_ns()}), type = event_type(event);
  const auto& [name, by] = who;
  const std::string text = what_happened_to(name, event);
  const std::string& id = record.origin().command_id();
  const std::string command = id.empty() ? "" : " [" + short_command_id(id, kShortestIdSize) + "]";
  const std::string line = fmt::format("{:>6} {} {}Z {}{}{}{}{}", record.index(), time.substr(5, 5), time.substr(11, 8),
                                       type.empty() ? "(unknown)" : type, name.empty() ? "" : " " + name,
                                       by.empty() ? "" : " by " + by, command, text.empty() ? "" : ": " + text);
  return dressed(console, event_style(event), cut(console, line));
}

Printable step_text(const Terminal& console, const control::WhyStep& step) {
  const Record& record = step.record();
  const Origin& origin = record.origin();
  std::string head = fmt::format("{:>8}  {}  {}", record.index(), time_text(record.at_ns()), who(origin));
  if (!origin.command_kind().empty()) head += ": " + origin.command_kind();
  head += reason_of(origin);
  if (origin.cause_index() != 0) head += fmt::format("  (because of {})", origin.cause_index());
  Printable out = dressed(console, Style::strong, cut(console, head)) + "\n";
  for (const Event& event : record.events()) {
    const std::string text = what_happened(event);
    const std::string id = event.id().empty() ? "" : " " + short_id(event.id());
    const std::string line = fmt::format("{:>10}{}{}{}", "", event_type(event), id, text.empty() ? "" : ": " + text);
    out += dressed(console, event_style(event), cut(console, line)) + "\n";
    if (event.has_task_failure_described()) out += last_words(console, event.task_failure_described());
  }
  if (step.events_left_out() != 0) out += printable("{:>10}and {} more\n", "", step.events_left_out());
  return out;
}

}  // namespace skein::cli
