#include "runtime/control/last_seen.h"

#include <algorithm>
#include <set>
#include <vector>

namespace skein {
namespace {

constexpr std::size_t kIdPrefixMin = kIdPrefix;

const std::string* name_given(const Event& event) {
  if (event.has_service_created()) return &event.service_created().spec().name();
  if (event.has_node_joined()) return &event.node_joined().description().hostname();
  return nullptr;
}

bool removes(const Event& event, control::Kind kind) {
  if (kind == control::TASKS) return event.has_task_reaped();
  if (kind == control::SERVICES) return event.has_service_removed();
  return kind == control::NODES && event.has_node_removed();
}

class Search {
 public:
  Search(control::Kind kind, const std::string& typed) : kind_{kind}, typed_{typed} {}

  void look(const Record& record) {
    for (const Event& event : record.events()) {
      const std::string* name = name_given(event);
      if (name && *name == typed_) named_.insert(event.id());
      const bool by_id = typed_.size() >= kIdPrefixMin && event.id().starts_with(typed_);
      if (removes(event, kind_) && (by_id || named_.contains(event.id())))
        found_ = std::max(found_, LogIndex{record.index()});
    }
  }
  LogIndex found() const { return found_; }
  const std::set<std::string>& named() const { return named_; }

 private:
  const control::Kind kind_;
  const std::string& typed_;
  std::set<std::string> named_;
  LogIndex found_;
};

// Reads the matching ranges up to `end`. If the last range reaches `end`, sets `end` before that range, so that the
// next search does not read it again.
Result<void> search_where(Gateway& gateway, const TermQuery& query, LogIndex& end, Search& search,
                          const std::function<bool()>& gone) {
  const auto ranges = gateway.where(query, LogIndex{1});
  if (!ranges) return ranges.refusal();
  for (const LogRange& range : *ranges) {
    const LogIndex last = std::min(range.last, end);
    const auto tail = gateway.tail(range.first);
    for (LogIndex at = prev(range.first); at < last && !gone();) {
      const auto records = tail->next(std::chrono::milliseconds{0});
      if (!records) return records.refusal();
      if (records->empty()) break;
      for (const RecordPtr& record : *records) search.look(*record);
      at = LogIndex{records->back()->index()};
    }
    if (last == end) end = std::min(end, prev(range.first));
  }
  return {};
}

// Events that give an object of this kind its name, and those that remove it.
struct Kinds {
  Event::BodyCase named, removed;
  const char* filter;
};
Kinds kinds_of(control::Kind kind) {
  if (kind == control::TASKS) return {Event::BODY_NOT_SET, Event::kTaskReaped, ""};
  if (kind == control::SERVICES) return {Event::kServiceCreated, Event::kServiceRemoved, "service"};
  return {Event::kNodeJoined, Event::kNodeRemoved, "node"};
}

}  // namespace

Result<LogIndex> removal_of(Gateway& gateway, control::Kind kind, const std::string& typed,
                            const std::function<bool()>& gone) {
  LogIndex end;
  gateway.read([&](const View& view) { end = view.index(); });
  const Kinds kinds = kinds_of(kind);
  Search search{kind, typed};
  if (kinds.named != Event::BODY_NOT_SET) {
    const TermQuery named{{type_term(kinds.named)}, {term_of(kinds.filter, typed)}};
    if (auto done = search_where(gateway, named, end, search, gone); !done) return done.refusal();
  }
  std::vector<Term32> ids;
  for (const std::string& id : search.named()) ids.push_back(term_of("id", id));
  if (typed.size() >= kIdPrefixMin) ids.push_back(term_of("id*", typed.substr(0, kIdPrefix)));
  if (auto done = search_where(gateway, {{type_term(kinds.removed)}, ids}, end, search, gone); !done)
    return done.refusal();
  return search.found();
}

}  // namespace skein
