#include "actors/manager/past/segment_recorder.h"

#include <algorithm>
#include <utility>

#include "events/views/event_targets.h"

namespace skein {
namespace {

// A whole state is written when the changes since the last whole one outnumber the objects by this factor. A larger
// factor needs less disk space, and makes questions about the past read more.
constexpr std::size_t kChangesPerWhole = 1;

std::size_t objects_in(const View& view) {
  std::size_t objects = view.task_count();
  for (const AggregateRow& row : aggregate_rows()) objects += view.count(row.kind);
  return objects;
}

}  // namespace

void SegmentRecorder::add(Term32 term) {
  if (term_places_.find(term, [&](std::uint32_t at) { return terms_[at] == term; }) != NumberIndex::kNone) return;
  term_places_.insert(static_cast<std::uint32_t>(terms_.size()), term);
  terms_.push_back(term);
}

void SegmentRecorder::add_object(std::string_view key, const std::string& id, const std::string& name) {
  add(key, id);
  add(key, name);
  if (id.size() >= kIdPrefix) add(std::string{key} + "*", std::string_view{id}.substr(0, kIdPrefix));
}

void SegmentRecorder::add_node_of(const Task& task, const View& view) {
  if (task.node_id().empty() || !nodes_.insert(plan::InlineId{task.node_id()}).second) return;
  const NodePtr node = view.node(task.node_id());
  add_object("node", task.node_id(), node ? node->description().hostname() : "");
}

void SegmentRecorder::add_named(Aggregate kind, const std::string& id, const std::string& name) {
  const bool has_key = kind == Aggregate::service || kind == Aggregate::node || kind == Aggregate::secret;
  add_object(has_key ? aggregate_name(kind) : "object", id, name);
}

void SegmentRecorder::add_stack(const Labels& labels) {
  if (const std::string_view stack = stack_in(labels); !stack.empty()) add("stack", stack);
}

void SegmentRecorder::add_spec(const ServiceSpec& spec) {
  add_stack(spec.labels());
  for (const FileReference& secret : spec.task().container().secrets())
    add_object("secret", secret.id(), secret.name());
}

void SegmentRecorder::add_service_of(const Task& task, const SpecPtr& spec, const View& view) {
  if (spec && !specs_.insert(spec).second) return;
  const ServicePtr service = spec ? nullptr : view.service(task.service_id());
  const ServiceSpec& known = spec ? spec->spec() : service ? service->spec() : ServiceSpec::default_instance();
  add_object("service", task.service_id(), known.name());
  add_spec(known);
}

void SegmentRecorder::add_state(const Object& object) {
  add_named(object.kind(), object.id(), object.name());
  add_stack(object.labels());
  if (const ServicePtr service = object.as<Service>()) add_spec(service->spec());
}

void SegmentRecorder::note_access(const Origin& origin, const Event& event, const View& view) {
  if (const Object node = view.object(Aggregate::node, origin.node_id())) add_state(node);
  add_object("node", origin.node_id(), "");
  if (!event.has_access_logged()) return;
  if (const TaskPtr task = view.task(event.id())) return add_service_of(*task, view.spec_of(*task), view);
  const AccessTarget target = target_of_access(event);
  if (target.kind == Aggregate::unknown) return;
  add(aggregate_name(target.kind), target.typed);
  if (const Result<Object> object = view.find(target.kind, target.typed)) add_state(*object);
}

// Of an event that changes no object.
void SegmentRecorder::note_subject(const std::string& id, const View& view) {
  if (const TaskPtr task = view.task(id)) {
    add_service_of(*task, view.spec_of(*task), view);
    add_node_of(*task, view);
  }
  for (const Aggregate kind : {Aggregate::service, Aggregate::node})
    if (const Object object = view.object(kind, id)) add_state(object);
}

void SegmentRecorder::note_origin(const Origin& origin) {
  add("principal", origin.principal());
  add("principal", person_of(origin.principal()));
  add("via", origin.via());
  add("via", program_of(origin.via()));
  add("command", origin.command_id());
  if (!origin.command_id().empty()) add("command*", std::string_view{origin.command_id()}.substr(0, kIdPrefix));
  add("kind", origin.command_kind());
  if (!origin.reason().empty()) add("reason", origin.reason());
}

void SegmentRecorder::note_record(const Record& record, const View& view) {
  tree_.add(leaf_hash(record.digest()));
  note_origin(record.origin());
  for (const Event& event : record.events()) {
    add(type_term(event.body_case()));
    // An unknown event was ignorable, so it changes no object. A release that knows it searches for it under `log`.
    const Aggregate kind = aggregate_of(event);
    add(aggregate_term(kind == Aggregate::unknown ? Aggregate::log : kind));
    add_object("id", event.id(), event.id());
    if (const std::string_view name = name_in(event); !name.empty()) add("object", name);
    if (is_done_by_person(record.origin(), event)) add("by", kByPeople);
    if (is_access(event))
      note_access(record.origin(), event, view);
    else if (kind == Aggregate::log && !event.id().empty())
      note_subject(event.id(), view);
    for (const ContentsDropped::Version& version : event.contents_dropped().versions())
      add_named(version.secret() ? Aggregate::secret : Aggregate::config, version.file_id(), version.name());
  }
}

void SegmentRecorder::note_change(const FoldedChange& folded, const View& view) {
  const Change& change = folded.change;
  changed_.note(change.kind, change.id);
  if (const auto* task = std::get_if<TaskPtr>(&change.state)) {
    add_service_of(**task, folded.spec, view);
    add_node_of(**task, view);
  } else if (const Object object{change.kind, change.state}; object && row_of(change.kind).has_table()) {
    add_state(object);
  }
}

void SegmentRecorder::take_step(const View& view) {
  changed_since_whole_ += changed_.count();
  steps_.push_back({view.index(), view.changes_of(changed_)});
  changed_.clear();
}

Segment SegmentRecorder::cut(const View& view) {
  changed_since_whole_ += changed_.count();
  Segment segment;
  segment.last = view.index();
  segment.whole = needs_whole_ || changed_since_whole_ > kChangesPerWhole * objects_in(view);
  segment.state = segment.whole ? view.whole_state() : view.changes_of(changed_);
  segment.terms.assign(terms_.begin(), terms_.end());
  std::ranges::sort(segment.terms);
  if (tree_.size() == kSegmentRecords) segment.root = tree_.root();
  segment.steps = std::exchange(steps_, {});
  tree_ = {};
  if (segment.whole) changed_since_whole_ = 0;
  needs_whole_ = false;
  changed_.clear();
  terms_.clear();
  term_places_ = {};
  nodes_.clear();
  specs_.clear();
  return segment;
}

std::optional<Segment> SegmentRecorder::take(const FoldedRecord& folded, const View& view) {
  if (recording_) {
    note_record(*folded.record, view);
    for (const FoldedChange& change : folded.changes) note_change(change, view);
    for (const ServicePtr& service : folded.replaced) add_spec(service->spec());
  }
  if (view.index() != segment_end(view.index())) {
    if (recording_ && !needs_whole_ && view.index().value() % kStepRecords == 0) take_step(view);
    return std::nullopt;
  }
  return std::exchange(recording_, true) ? std::optional{cut(view)} : std::nullopt;
}

}  // namespace skein
