#include "tools/skein/client/event_names.h"

#include <optional>

#include "events/views/view.h"
#include "runtime/query/answer_objects.h"
#include "tools/skein/format/rows.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

std::optional<control::Kind> kind_of(const Event& event) {
  const AggregateRow& row = row_of(aggregate_of(event));
  if (!row.has_table() && row.kind != Aggregate::task) return std::nullopt;
  return static_cast<control::Kind>(row.listed_as);
}

// For records from an agent's report, the principal is "node <id>".
std::string reporting_node(const Origin& origin) {
  constexpr std::string_view kNode = "node ";
  return origin.principal().starts_with(kNode) ? origin.principal().substr(kNode.size()) : "";
}

}  // namespace

bool is_removal(const Event& event) { return removes_object(event) && !event.has_task_reaped(); }

void EventNames::learn(const Event& event) {
  if (const std::string* name = created_name(event)) names_[event.id()] = *name;
  if (event.has_node_joined()) names_[event.id()] = event.node_joined().description().hostname();
  if (removes_object(event)) removed_.push_back(event.id());
  if (!event.has_task_created() || event.task_created().slot() == 0) return;
  if (const auto service = names_.find(event.task_created().service_id()); service != names_.end())
    names_[event.id()] = service->second + "." + std::to_string(event.task_created().slot());
}

EventNames::Ids EventNames::unknown_of(const Record& record) const {
  Ids out;
  for (const Event& event : record.events())
    if (const auto kind = kind_of(event); kind && !names_.contains(event.id())) out[*kind].insert(event.id());
  const std::string node = reporting_node(record.origin());
  if (!node.empty() && !names_.contains(node)) out[control::NODES].insert(node);
  return out;
}

void EventNames::ask(const Ids& ids, std::uint64_t at) {
  for (const auto& [kind, wanted] : ids) {
    control::Question question;
    question.set_kind(kind);
    if (at != 0) question.mutable_at()->set_index(at);
    for (const std::string& id : wanted) question.add_typed(id);
    const auto answer = session_.ask(question);
    if (!answer) continue;
    for (const Node& node : answer->nodes()) names_[node.id()] = node.description().hostname();
    for (const Service& service : answer->services()) names_[service.id()] = service.spec().name();
    for (const Task& task : answer->tasks()) names_[task.id()] = task_label(*answer, task);
    if (const AggregateRow* row = aggregate_listed_as(kind); row->is_named())
      for (const Object& object : objects_in(*answer, row->kind)) names_[object.id()] = object.name();
  }
}

void EventNames::look_at(const Records& records) {
  for (const std::string& id : removed_) names_.erase(id);
  removed_.clear();
  Ids unknown;
  for (const Record& record : records) {
    for (const Event& event : record.events()) learn(event);
    for (auto& [kind, ids] : unknown_of(record)) unknown[kind].merge(ids);
  }
  ask(unknown, 0);
  for (const Record& record : records)  // as of the moment before the record
    if (record.index() > 1) ask(unknown_of(record), record.index() - 1);
}

std::string EventNames::name_of(const std::string& id) const {
  const auto known = names_.find(id);
  return known == names_.end() ? short_id(id) : known->second;
}

std::string EventNames::of(const Event& event) const { return name_of(event.id()); }

std::string EventNames::of(const Origin& origin) const {
  const std::string node = reporting_node(origin);
  return node.empty() ? origin.principal().substr(0, origin.principal().find(" (")) : name_of(node);
}

}  // namespace skein::cli
