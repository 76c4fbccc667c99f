#include "actors/manager/past/segment_recorder.h"

#include <algorithm>
#include <utility>

#include "events/proto/history.pb.h"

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

void SegmentRecorder::add_object(std::string_view key, const std::string& id, const std::string& name) {
  add(key, id);
  add(key, name);
  if (id.size() >= kIdPrefix) add(std::string{key} + "*", std::string_view{id}.substr(0, kIdPrefix));
}

void SegmentRecorder::add_node_of(const Task& task, const View& view) {
  if (task.node_id().empty() || !nodes_.insert(task.node_id()).second) return;
  const NodePtr node = view.node(task.node_id());
  add_object("node", task.node_id(), node ? node->description().hostname() : "");
}

void SegmentRecorder::note_record(const Record& record) {
  tree_.add(leaf_hash(record.digest()));
  const Origin& origin = record.origin();
  add("principal", origin.principal());
  add("via", origin.via());
  add("command", origin.command_id());
  add("kind", origin.command_kind());
  if (!origin.reason().empty()) add("reason", origin.reason());
  for (const Event& event : record.events()) {
    terms_.insert(type_term(event.body_case()));
    // An unknown event was ignorable, so it changes no object. A release that knows it searches for it under `log`.
    const Aggregate kind = aggregate_of(event);
    terms_.insert(aggregate_term(kind == Aggregate::unknown ? Aggregate::log : kind));
    add_object("id", event.id(), event.id());
  }
}

void SegmentRecorder::note_change(const FoldedChange& folded, const View& view) {
  const Change& change = folded.change;
  if (change.kind != Aggregate::log) changed_.note(change.kind, change.id);
  if (const auto* task = std::get_if<TaskPtr>(&change.state)) {
    add_object("service", (*task)->service_id(), folded.spec ? folded.spec->spec().name() : "");
    add_node_of(**task, view);
  } else if (const auto* service = std::get_if<ServicePtr>(&change.state)) {
    add_object("service", (*service)->id(), (*service)->spec().name());
  } else if (const auto* node = std::get_if<NodePtr>(&change.state)) {
    add_object("node", (*node)->id(), (*node)->description().hostname());
  }
}

void SegmentRecorder::take_step(const View& view) {
  changed_since_whole_ += changed_.count();
  steps_.push_back({view.index(), view.changes_of(changed_).SerializeAsString()});
  changed_.clear();
}

Segment SegmentRecorder::cut(const View& view) {
  changed_since_whole_ += changed_.count();
  Segment segment;
  segment.last = view.index();
  segment.whole = needs_whole_ || changed_since_whole_ > kChangesPerWhole * objects_in(view);
  segment.state = (segment.whole ? view.whole_state() : view.changes_of(changed_)).SerializeAsString();
  segment.terms.assign(terms_.begin(), terms_.end());
  std::ranges::sort(segment.terms);
  if (tree_.size() == kSegmentRecords) segment.root = tree_.root();
  segment.steps = std::exchange(steps_, {});
  tree_ = {};
  if (segment.whole) changed_since_whole_ = 0;
  needs_whole_ = false;
  changed_.clear();
  terms_.clear();
  nodes_.clear();
  return segment;
}

std::optional<Segment> SegmentRecorder::take(const FoldedRecord& folded, const View& view) {
  if (recording_) {
    note_record(*folded.record);
    for (const FoldedChange& change : folded.changes) note_change(change, view);
  }
  if (view.index() != segment_end(view.index())) {
    if (recording_ && !needs_whole_ && view.index().value() % kStepRecords == 0) take_step(view);
    return std::nullopt;
  }
  return std::exchange(recording_, true) ? std::optional{cut(view)} : std::nullopt;
}

}  // namespace skein
