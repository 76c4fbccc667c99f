#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "runtime/query/answer_objects.h"
#include "runtime/query/object_rows.h"
#include "runtime/query/state_names.h"
#include "tools/skein/format/rows.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

constexpr std::size_t kErrorMax = 30;

struct Row {
  TaskPtr task;
  TaskRow shown;
  std::string label;
};

std::string label_of(const Task& task, const std::string& service) {
  return (service.empty() ? task.service_id() : service) + "." +
         (task.slot() != 0 ? std::to_string(task.slot()) : task.node_id());
}

std::string error_text(const std::string& error, bool whole) {
  return error.empty() ? "" : in_quotes(whole ? error : shortened(error, kErrorMax));
}

std::string current_state(const Task& task, WallTime now) {
  const std::int64_t for_ns = std::max<std::int64_t>(0, now.ns - task.status().at_ns());
  return capitalised(state_name(task.status().state())) + " " + lower(human_duration(for_ns)) + " ago";
}

// By name; of one name the newest first.
std::vector<Row> in_order(const control::Answer& answer) {
  std::vector<Row> rows;
  for (const JoinedTask& joined : joined_tasks_in(answer)) {
    const TaskRow shown = task_row(joined);
    rows.push_back({joined.task, shown, label_of(*joined.task, shown.service)});
  }
  std::stable_sort(rows.begin(), rows.end(), [](const Row& a, const Row& b) {
    if (a.label != b.label) return natural_less(a.label, b.label);
    return a.task->created_at_ns() > b.task->created_at_ns();
  });
  return rows;
}

}  // namespace

Style style_of(TaskState state) {
  switch (state) {
    case TASK_RUNNING:
    case TASK_COMPLETE:
      return Style::good;
    case TASK_FAILED:
    case TASK_REJECTED:
    case TASK_ORPHANED:
      return Style::bad;
    case TASK_SHUTDOWN:
    case TASK_REMOVE:
      return Style::faint;
    default:
      return Style::busy;
  }
}

std::string task_label(const control::Answer& answer, const Task& task) {
  for (const Service& service : answer.services())
    if (service.id() == task.service_id()) return label_of(task, service.spec().name());
  for (const SpecVersion& spec : answer.specs())
    if (spec.service_id() == task.service_id()) return label_of(task, spec.spec().name());
  return label_of(task, {});
}

Listing task_rows(const control::Answer& answer, const RowOptions& options) {
  Listing out{{{"ID", "ID"},
               {"NAME", "Name"},
               {"IMAGE", "Image"},
               {"NODE", "Node"},
               {"DESIRED STATE", "DesiredState"},
               {"CURRENT STATE", "CurrentState"},
               {"ERROR", "Error"},
               {"PORTS", "Ports"}}};
  std::string above;
  for (const Row& row : in_order(answer)) {
    const Task& task = *row.task;
    Cell name{row.label == above ? " \\_ " + row.label : row.label};
    name.json = row.label;
    above = row.label;
    out.add({options.no_trunc ? task.id() : short_id(task.id()),
             std::move(name),
             options.no_trunc ? row.shown.image : without_digest(row.shown.image),
             row.shown.node.empty() ? task.node_id() : row.shown.node,
             capitalised(state_name(task.desired())),
             {current_state(task, options.now), style_of(task.status().state())},
             error_text(row.shown.error, options.no_trunc),
             ports_text(task.status().host_ports(), PortConfig::HOST)});
  }
  return out;
}

}  // namespace skein::cli
