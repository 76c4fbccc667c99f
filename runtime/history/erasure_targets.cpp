#include "runtime/history/erasure_targets.h"

#include <algorithm>
#include <chrono>
#include <string_view>

#include "events/base/text_encoding.h"

namespace skein {
namespace {

constexpr std::string_view kErasureStackLabel = "com.docker.stack.namespace";
constexpr std::size_t kErasureTypedMax = 80;  // in a message

// The services that the log knows.
class KnownServices {
 public:
  void note(const std::string& id, const ServiceSpec& spec) {
    ids_.insert(id);
    by_name_[spec.name()].insert(id);
    for (const Label& label : spec.labels())
      if (label.key() == kErasureStackLabel) by_stack_[label.value()].insert(id);
  }
  void note(const Record& record) {
    for (const Event& event : record.events()) {
      if (event.has_service_created()) note(event.id(), event.service_created().spec());
      if (event.has_service_updated()) note(event.id(), event.service_updated().spec());
    }
  }

  Result<std::set<std::string>> named(const std::string& typed) const {
    if (const auto found = by_name_.find(typed); found != by_name_.end()) return found->second;
    std::set<std::string> ids;
    for (auto id = ids_.lower_bound(typed); id != ids_.end() && id->starts_with(typed); ++id) ids.insert(*id);
    const std::string shown = bounded_text(typed, kErasureTypedMax);
    if (ids.empty() || typed.size() < kIdPrefix) return Refusal{Errc::not_found, "the log has no service " + shown};
    if (ids.size() > 1) return Refusal{Errc::invalid, "service " + shown + " is ambiguous"};
    return ids;
  }
  Result<std::set<std::string>> of_stack(const std::string& name) const {
    if (const auto found = by_stack_.find(name); found != by_stack_.end()) return found->second;
    return Refusal{Errc::not_found, "the log has no stack " + bounded_text(name, kErasureTypedMax)};
  }

 private:
  std::set<std::string> ids_;
  std::map<std::string, std::set<std::string>> by_name_, by_stack_;
};

Result<void> add_erasure_services(const ErasureSource& source, const EraseRequest& request, ErasureTargets& targets) {
  KnownServices known;
  const auto note_specs = [&known](const View& view) {
    for (const SpecPtr& spec : view.specs()) known.note(spec->service_id(), spec->spec());
  };
  if (auto read = source.read_beginning(note_specs); !read) return read;
  TermQuery query{{type_term(Event::kServiceCreated)}};
  if (!request.stacks().empty()) query.front().push_back(type_term(Event::kServiceUpdated));
  if (auto read = source.each_record(query, [&](const Record& record) { known.note(record); }); !read) return read;
  std::vector<Result<std::set<std::string>>> found;
  for (const std::string& typed : request.services()) found.push_back(known.named(typed));
  for (const std::string& stack : request.stacks()) found.push_back(known.of_stack(stack));
  for (const auto& ids : found) {
    if (!ids) return ids.refusal();
    for (const std::string& id : *ids) targets[id] = {!request.only_output(), true, {}};
  }
  return {};
}

// "web.1.ID" stands for ID.
Result<void> add_erasure_tasks(const ErasureSource& source, const EraseRequest& request, ErasureTargets& targets) {
  std::map<std::string, std::map<std::string, std::string>> found;  // by what was typed: service ids by task id
  TermQuery query(1);
  for (const std::string& typed : request.tasks()) {
    const std::string prefix = typed.substr(typed.rfind('.') + 1);
    if (prefix.size() < kIdPrefix)
      return Refusal{Errc::invalid, "name task " + bounded_text(typed, kErasureTypedMax) +
                                        " by its id, which \"docker service ps\" and \"skein log tail\" show"};
    found[prefix];
    query.front().push_back(term_of("id*", prefix.substr(0, kIdPrefix)));
  }
  const auto note = [&found](const std::string& id, const std::string& service_id) {
    for (auto at = found.lower_bound(id.substr(0, kIdPrefix)); at != found.end() && at->first <= id; ++at)
      if (id.starts_with(at->first)) at->second[id] = service_id;
  };
  Result<void> read = source.read_beginning([&note](const View& view) {
    for (const TaskPtr& task : view.tasks()) note(task->id(), task->service_id());
  });
  if (read)
    read = source.each_record(query, [&note](const Record& record) {
      for (const Event& event : record.events())
        if (event.has_task_created()) note(event.id(), event.task_created().service_id());
    });
  if (!read) return read;
  for (const auto& [prefix, tasks] : found) {
    const std::string shown = bounded_text(prefix, kErasureTypedMax);
    if (tasks.empty()) return Refusal{Errc::not_found, "the log has no task " + shown};
    if (tasks.size() > 1) return Refusal{Errc::invalid, "task " + shown + " is ambiguous"};
    targets[tasks.begin()->second].tasks.insert(tasks.begin()->first);
  }
  return {};
}

}  // namespace

Result<void> ErasureSource::each_record(const TermQuery& query, const std::function<void(const Record&)>& visit) const {
  const Result<std::vector<LogRange>> ranges = gateway.where(query, first);
  if (!ranges) return ranges.refusal();
  for (const LogRange& range : *ranges) {
    const std::unique_ptr<LogTail> tail = gateway.tail(range.first);
    for (LogIndex at = range.first, end = std::min(range.last, last); at <= end;) {
      if (gone && gone()) return Refusal{Errc::unavailable, "reading the log was stopped"};
      const Result<std::vector<RecordPtr>> records = tail->next(std::chrono::seconds{1});
      if (!records) return records.refusal();
      if (records->empty() || records->front()->index() != at.value())
        return Refusal{Errc::unavailable,
                       "record " + std::to_string(at.value()) + " is not on this manager yet; try another manager"};
      for (const RecordPtr& record : *records)
        if (record->index() <= end.value()) visit(*record);
      at = next(LogIndex{records->back()->index()});
    }
  }
  return {};
}

Result<void> ErasureSource::read_beginning(const std::function<void(const View&)>& reader) const {
  return prev(first) == LogIndex{} ? Result<void>{} : gateway.read_at(prev(first), reader);
}

Result<ErasureTargets> find_erasure_targets(const ErasureSource& source, const EraseRequest& request) {
  const int services = request.services_size() + request.stacks_size();
  if (services + request.tasks_size() + request.accesses_size() > kErasureNamesMax)
    return Refusal{Errc::invalid, "name at most " + std::to_string(kErasureNamesMax) + " objects at once"};
  ErasureTargets targets;
  Result<void> found = services > 0 ? add_erasure_services(source, request, targets) : Result<void>{};
  if (found && !request.tasks().empty()) found = add_erasure_tasks(source, request, targets);
  if (!found) return found.refusal();
  return targets;
}

}  // namespace skein
