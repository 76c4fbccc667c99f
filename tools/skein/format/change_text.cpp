#include "tools/skein/format/change_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <vector>

#include "events/domain/spec/spec_changes.h"
#include "events/views/event_targets.h"
#include "runtime/api/json/change_json.h"
#include "tools/skein/format/record_text.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

constexpr std::size_t kLineHeadColumns = 48;  // index, time, type and name of a short line of `log tail`

bool is_first_version(const ObjectChange& object) {
  return object.how() == ObjectChange::CREATED || object.how() == ObjectChange::KEPT;
}

Printable field_line(const Terminal& console, const ObjectChange& object, const FieldChange& field) {
  const bool plain = is_first_version(object) && field.has_after();
  Printable line = plain ? field.field() + (field.after().empty() ? "" : ": " + field.after()) : change_text(field);
  if (field.restarts() == FieldChange::ALL) line += dressed(console, Style::busy, "  (restarts tasks)");
  if (field.restarts() == FieldChange::MISPLACED)
    line += dressed(console, Style::busy, "  (restarts tasks on nodes that do not match)");
  return line;
}

std::string author_line(std::uint64_t index, const ChangeAuthors& authors) {
  const auto found = authors.find(index);
  if (found == authors.end()) return index == 0 ? "author not found" : fmt::format("at index {}", index);
  const Origin& origin = found->second->origin();
  std::string line = fmt::format("by {} at {}, index {}", who(origin), time_text(found->second->at_ns()), index);
  if (!origin.command_id().empty()) line += fmt::format(", command {}", short_command_id(origin.command_id()));
  if (origin.command_id().empty() && origin.cause_index() != 0)
    line += fmt::format(", because of index {}", origin.cause_index());
  return origin.reason().empty() ? line : line + " (reason: " + origin.reason() + ")";
}

Printable object_line(const Terminal& console, const ObjectChange& object) {
  std::string line = fmt::format("{} {}: {}", object.kind(), object.name(), how_word(object.how()));
  if (object.automatic()) line += " because the update failed";
  if (object.how() == ObjectChange::RECREATED && object.fields().empty() && !object.values_erased())
    line += " with the same spec";
  if (object.how() == ObjectChange::RECREATED && object.kind() == "volume") line += "; the earlier data was removed";
  if (object.runs_again()) line += "; the job runs again";
  if (object.values_erased()) line += "; values were erased, and are not compared";
  return dressed(console, object.how() == ObjectChange::REMOVED ? Style::bad : Style::strong, line);
}

void print_with_authors(Terminal& console, const ObjectChange& object, const ChangeAuthors& authors) {
  std::map<std::vector<std::uint64_t>, std::vector<const FieldChange*>> groups;  // by the records that made them
  const bool is_version = object.how() != ObjectChange::RECREATED && object.by() != 0;
  if (object.how() != ObjectChange::CHANGED || is_version) groups[{object.by()}];
  for (const FieldChange& field : object.fields()) {
    if (field.by().empty())
      groups[{is_version ? object.by() : 0}].push_back(&field);
    else
      groups[{field.by().begin(), field.by().end()}].push_back(&field);
  }
  for (const auto& [records, fields] : groups) {
    for (const std::uint64_t index : records)
      console.out << (index == records.front() ? "  " : "  and ") << author_line(index, authors) << '\n';
    for (const FieldChange* field : fields) console.out << "    " << field_line(console, object, *field) << '\n';
  }
}

// `successor`: the next version of the same service, if there is one.
Cell rollout_cell(const ObjectChange& version, const ObjectChange* successor) {
  if (successor != nullptr && successor->automatic()) return {"failed", Style::bad};
  switch (version.rollout().state()) {
    case UpdateStatus::UPDATING:
    case UpdateStatus::ROLLBACK_STARTED:
      return {successor != nullptr ? "not finished" : "in progress", Style::busy};
    case UpdateStatus::PAUSED:
    case UpdateStatus::ROLLBACK_PAUSED:
      return {"paused", Style::bad};
    case UpdateStatus::COMPLETED:
    case UpdateStatus::ROLLBACK_COMPLETED:
      return {"completed", Style::good};
    default:
      return "-";
  }
}

std::string version_summary(const ObjectChange& version, std::size_t names_max) {
  if (version.how() == ObjectChange::REMOVED) return how_word(version.how());
  if (is_first_version(version))
    return fmt::format("{}, image {}", how_word(version.how()), without_digest(version.image()));
  std::string names = field_names({version.fields().begin(), version.fields().end()}, names_max);
  if (version.values_erased()) names += names.empty() ? "(values erased)" : " (values erased)";
  if (names.empty()) names = version.runs_again() ? "none; the job ran again" : "none";
  return version.how() == ObjectChange::ROLLED_BACK ? "rolled back: " + names : names;
}

}  // namespace

void print_changes(Terminal& console, const ChangeReport& report) {
  const ChangeAuthors authors = authors_in(report);
  for (const ObjectChange& object : report.objects()) {
    console.out << object_line(console, object) << '\n';
    if (!authors.empty() || report.search_limited()) {
      print_with_authors(console, object, authors);
    } else {
      for (const FieldChange& field : object.fields())
        console.out << "  " << field_line(console, object, field) << '\n';
    }
    if (!object.rollout().message().empty()) console.out << "  rollout: " << object.rollout().message() << '\n';
  }
}

Listing version_rows(const ChangeReport& history, std::size_t names_max) {
  Listing rows{{{"INDEX", "Index"},
                {"TIME", "Time"},
                {"WHO", "Who"},
                {"ROLLOUT", "Rollout"},
                {"CHANGES", "Changes"},
                {"REASON", "Reason"}}};
  const ChangeAuthors authors = authors_in(history);
  for (int i = 0; i < history.objects_size(); ++i) {
    const ObjectChange& version = history.objects(i);
    const bool has_successor = i + 1 < history.objects_size() && history.objects(i + 1).id() == version.id();
    const auto found = authors.find(version.by());
    const ChangeAuthor& author = found != authors.end() ? *found->second : ChangeAuthor::default_instance();
    const std::string& principal = author.origin().principal();
    rows.add({std::to_string(version.by()), author.index() != 0 ? time_text(author.at_ns()) : "",
              principal.substr(0, principal.find(" (")),
              rollout_cell(version, has_successor ? &history.objects(i + 1) : nullptr),
              version_summary(version, names_max), author.origin().reason()});
  }
  return rows;
}

Printable with_changed_fields(const Terminal& console, const Printable& line, const std::string& fields) {
  if (fields.empty()) return line;
  const Printable end = printable("  (changed: {})", fields);
  if (console.width == 0) return line + end;
  const std::size_t room = console.width - std::min(console.width, width_of(end.text()));
  return cut(console, cut_to(std::max(room, kLineHeadColumns), line) + end);
}

}  // namespace skein::cli
