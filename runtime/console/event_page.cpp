#include "runtime/console/event_page.h"

#include <algorithm>

#include "events/views/terms.h"
#include "runtime/api/json/record_json.h"
#include "runtime/history/event_words.h"
#include "runtime/history/record_filter.h"
#include "runtime/history/spec_versions.h"
#include "runtime/query/joins.h"

namespace skein {
namespace {

constexpr std::uint64_t kChunk = 1'024;
constexpr std::uint64_t kLookedAtMax = 64 * kChunk;
constexpr std::chrono::milliseconds kPageNoWait{0};
constexpr int kReadsForNames = 8;  // of past states, for the names of what was removed

// The kinds for which the page has details to link to.
const char* kind_of(const Event& event) {
  const Aggregate kind = aggregate_of(event);
  return kind == Aggregate::node || kind == Aggregate::service || kind == Aggregate::task ? aggregate_name(kind) : "";
}

// The records in [first, end) that pass the filter, oldest first.
Result<std::vector<RecordPtr>> read_chunk(Gateway& gateway, const std::vector<std::string>& filters,
                                          std::uint64_t first, std::uint64_t end) {
  auto filter = RecordFilter::parse(filters);
  if (!filter) return filter.refusal();
  const auto seed = [&](const View& view) { filter->seed(view); };
  if (filter->needs_seed() && first > 1)
    if (auto read = gateway.read_at(LogIndex{first - 1}, seed); !read) return read.refusal();
  std::vector<RecordPtr> picked;
  const auto tail = gateway.tail(LogIndex{first});
  for (std::uint64_t at = first; at < end;) {
    const auto records = tail->next(kPageNoWait);
    if (!records) return records.refusal();
    if (records->empty()) break;
    for (const RecordPtr& record : *records) {
      at = record->index() + 1;
      if (record->index() >= end) break;
      if (RecordPtr kept = filter->pick(record)) picked.push_back(std::move(kept));
    }
  }
  return picked;
}

struct Page {
  std::vector<RecordPtr> records;  // newest first
  std::uint64_t next = 0;
};

Result<Page> read_page(Gateway& gateway, const EventQuestion& question, std::uint64_t end) {
  const auto filter = RecordFilter::parse(question.filters);
  if (!filter) return filter.refusal();
  const auto ranges = gateway.where(filter->terms(), gateway.first_index());
  if (!ranges) return ranges.refusal();
  Page page;
  std::uint64_t looked_at = 0;
  for (auto range = ranges->rbegin(); range != ranges->rend(); ++range) {
    std::uint64_t upper = std::min(end, range->last == kOpenEnd ? end : range->last.value() + 1);
    while (upper > range->first.value()) {
      if (page.records.size() >= question.records_max || looked_at >= kLookedAtMax) {
        page.next =
            page.records.size() > question.records_max ? page.records[question.records_max - 1]->index() : upper;
        page.records.resize(std::min(page.records.size(), question.records_max));
        return page;
      }
      const std::uint64_t lower = std::max(range->first.value(), upper - std::min(upper - 1, kChunk));
      const auto picked = read_chunk(gateway, question.filters, lower, upper);
      if (!picked) return picked.refusal();
      page.records.insert(page.records.end(), picked->rbegin(), picked->rend());
      looked_at += upper - lower;
      upper = lower;
    }
  }
  if (page.records.size() > question.records_max) {
    page.records.resize(question.records_max);
    page.next = page.records.back()->index();
  }
  return page;
}

// `shown`: the same records as JSON. Nothing is added if the earlier states cannot be read.
void add_changed_fields(Gateway& gateway, const std::vector<RecordPtr>& records, Json& shown) {
  control::ChangedFieldsRequest request;
  for (const RecordPtr& record : records)
    if (std::ranges::any_of(record->events(), is_spec_update)) request.add_index(record->index());
  const Result<ChangeReport> report = changed_fields({gateway, std::string{}, {}}, request);
  if (!report) return;
  for (const ObjectChange& update : report->objects())
    for (Json& record : shown)
      if (record["index"] == update.by() && update.how() != ObjectChange::CREATED &&
          update.how() != ObjectChange::REMOVED)
        for (Json& event : record["events"])
          if (event["id"] == update.id()) event["fields"] = changed_field_words(update);
}

}  // namespace

void add_names(const Record& record, const View& view, EventNames& names) {
  for (const Event& event : record.events())
    if (event.body_case() != Event::BODY_NOT_SET)
      if (std::string& name = names[event.id()]; name.empty())
        name = name_for_people(view, aggregate_of(event), event.id());
}

Json record_to_json(const Record& record, const EventNames& names) {
  const Origin& origin = record.origin();
  Json out{{"index", record.index()}, {"time", rfc3339(WallTime{record.at_ns()})}, {"principal", origin.principal()}};
  put(out, "via", origin.via());
  put(out, "reason", origin.reason());
  put(out, "as", origin.acting_as());
  put(out, "kind", origin.command_kind());
  put(out, "cause", origin.cause_index());
  if (origin.has_cause()) out["causeKind"] = Cause::Kind_Name(origin.cause().kind());
  put(out, "revert", origin.revert_index());
  Json& events = out["events"] = Json::array();
  for (const Event& event : record.events()) {
    if (event.body_case() == Event::BODY_NOT_SET) continue;  // from a newer version
    Json& told = events.emplace_back(Json{{"type", event_type(event)}, {"id", event.id()}});
    put(told, "about", std::string{kind_of(event)});
    if (const auto name = names.find(event.id()); name != names.end()) put(told, "name", name->second);
    put(told, "text", what_happened(event));
  }
  return out;
}

Result<Json> event_page(Gateway& gateway, const EventQuestion& question) {
  LogIndex now;
  gateway.read([&](const View& view) { now = view.index(); });
  const std::uint64_t before = question.before.value();
  const std::uint64_t end = before == 0 ? now.value() + 1 : std::min(before, now.value() + 1);
  const auto page = read_page(gateway, question, end);
  if (!page) return page.refusal();
  EventNames names;
  const auto look = [&](const View& view) {
    for (const RecordPtr& record : page->records) add_names(*record, view, names);
  };
  if (end > now.value())
    gateway.read(look);
  else if (auto read = gateway.read_at(LogIndex{std::max<std::uint64_t>(1, end - 1)}, look); !read)
    return read.refusal();
  int reads = 0;
  for (const RecordPtr& record : page->records) {
    const auto lacks_name = [&](const Event& event) {
      return removes_object(event) && !event.has_task_reaped() && names[event.id()].empty();
    };
    if (std::ranges::any_of(record->events(), lacks_name) && ++reads <= kReadsForNames)
      (void)gateway.read_at(LogIndex{record->index() - 1}, look);  // ids stay if that state is gone
  }
  Json out{{"records", Json::array()}, {"next", page->next}};
  for (const RecordPtr& record : page->records) out["records"].push_back(record_to_json(*record, names));
  if (question.for_fields != nullptr) add_changed_fields(*question.for_fields, page->records, out["records"]);
  return out;
}

}  // namespace skein
