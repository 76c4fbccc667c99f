#include "runtime/history/filter_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>
#include <string_view>

#include "events/base/nearest_word.h"
#include "events/base/text_encoding.h"
#include "events/views/event_targets.h"
#include "runtime/history/record_filter.h"
#include "runtime/history/record_stream.h"

namespace skein {
namespace {

constexpr std::size_t kCheckedNamesMax = 100;  // each may cost a search
constexpr std::size_t kQuotedValueMax = 200;
constexpr std::uint64_t kRecordsForSuggestion = 4096;

struct KeyAndValue {
  explicit KeyAndValue(const std::string& filter)
      : key{filter.substr(0, filter.find('='))}, value{filter.substr(std::min(filter.size(), key.size() + 1))} {}
  std::string key, value;
};

std::vector<std::string> body_names(const google::protobuf::Descriptor& message) {
  std::vector<std::string> out;
  const google::protobuf::OneofDescriptor* body = message.FindOneofByName("body");
  out.reserve(static_cast<std::size_t>(body->field_count()));
  for (int i = 0; i < body->field_count(); ++i) out.push_back(body->field(i)->message_type()->name());
  return out;
}

std::vector<std::string> aggregate_names() {
  std::vector<std::string> out;
  for (const AggregateRow& row : aggregate_rows()) out.emplace_back(row.name);
  return out;
}

Result<void> check_word(const char* what, const std::string& value, const std::vector<std::string>& words) {
  if (std::ranges::find(words, value) != words.end()) return {};
  std::string advice = did_you_mean(value, words);
  if (advice.empty()) advice = fmt::format("; use one of {}", fmt::join(words, ", "));
  return invalid(fmt::format("unknown {} \"{}\"{}", what, bounded_text(value, kQuotedValueMax), advice));
}

// Whether an event of some type passes these filters, which are about types and aggregates.
bool some_type_passes(const std::vector<std::string>& filters) {
  Record all;
  const google::protobuf::OneofDescriptor* body = Event::descriptor()->FindOneofByName("body");
  for (int i = 0; i < body->field_count(); ++i)
    Event::GetReflection()->MutableMessage(all.add_events(), body->field(i));
  return !RecordFilter::parse(filters)->events_of(all).empty();
}

// An empty id, command, kind or reason selects the events that have none.
Result<void> check_filter_form(const std::string& filter) {
  const KeyAndValue typed{filter};
  if (typed.key == "aggregate") return check_word("aggregate", typed.value, aggregate_names());
  if (typed.key == "kind" && !typed.value.empty()) return check_word("kind of command", typed.value, command_kinds());
  if (typed.key == "type" && !some_type_passes({filter})) return check_word("event type", typed.value, event_types());
  const bool may_be_empty = typed.key == "id" || typed.key == "command" || typed.key == "kind" || typed.key == "reason";
  if (typed.value.empty() && !may_be_empty) return invalid("invalid filter '" + filter + "': it needs a value");
  return {};
}

// What the cluster has at present that the key can name.
std::set<std::string> present_names(const View& view, const std::string& key) {
  std::set<std::string> names;
  for (const AggregateRow& row : aggregate_rows()) {
    if (key != row.name && key != "object" && key != "stack") continue;
    for (const Object& object : view.objects(row.kind))
      names.emplace(key == "stack" ? stack_in(object.labels()) : std::string_view{object.name()});
  }
  names.erase("");
  return names;
}

// The people or programs in the newest records.
std::set<std::string> recent_callers(Gateway& gateway, const std::string& key, const std::function<bool()>& gone) {
  control::SubscribeRequest request;
  const std::uint64_t first = gateway.first_index().value();
  gateway.read([&](const View& view) {
    request.set_from(std::max(view.index().value(), first + kRecordsForSuggestion) - kRecordsForSuggestion);
  });
  std::set<std::string> names;
  const auto take = [&](const control::RecordBatch& batch) {
    for (const Record& record : batch.records()) {
      const Origin& origin = record.origin();
      names.insert(key == "via" ? origin.via() : origin.principal());
      names.insert(key == "via" ? program_of(origin.via()) : std::string{person_of(origin.principal())});
    }
    return true;
  };
  static_cast<void>(stream_batches(gateway, request, {take, gone}));  // only for a suggestion
  return names;
}

// True if the log cannot be read, too: the stream reports that.
bool may_be_in_log(Gateway& gateway, const std::string& filter, const std::function<bool()>& gone) {
  control::SubscribeRequest request;
  request.add_filter(filter);
  bool found = false;
  const auto take = [&](const control::RecordBatch& batch) {
    found = !batch.records().empty();
    return !found;
  };
  return !stream_batches(gateway, request, {take, gone}) || found || gone();
}

std::string advice_on_name(const KeyAndValue& typed, const std::set<std::string>& names) {
  if (typed.key == "id") return "; id= takes an id or at least its first 4 characters, object= takes names, too";
  if (typed.key == "reason") return "; reason= takes the whole text of a reason";
  if (typed.key == "command")
    return typed.value.size() < kIdPrefix ? "; command= takes an id or at least its first 4 characters" : "";
  const auto longer = names.lower_bound(typed.value);
  std::string advice = did_you_mean(typed.value, {names.begin(), names.end()});
  if (!advice.empty() || longer == names.end() || !longer->starts_with(typed.value)) return advice;
  return "; did you mean \"" + *longer + "\"?";
}

Result<void> check_name_in_log(Gateway& gateway, const std::string& filter, const std::function<bool()>& gone) {
  const KeyAndValue typed{filter};
  std::set<std::string> names;
  gateway.read([&](const View& view) { names = present_names(view, typed.key); });
  if (names.contains(typed.value) || may_be_in_log(gateway, filter, gone)) return {};
  if (typed.key == "principal" || typed.key == "via") names = recent_callers(gateway, typed.key, gone);
  return invalid(fmt::format("no event in the log matches {}={}{}", typed.key,
                             bounded_text(typed.value, kQuotedValueMax), advice_on_name(typed, names)));
}

}  // namespace

std::vector<std::string> event_types() { return body_names(*Event::descriptor()); }
std::vector<std::string> command_kinds() { return body_names(*Command::descriptor()); }

Result<void> check_filter_forms(const std::vector<std::string>& filters) {
  if (const auto parsed = RecordFilter::parse(filters); !parsed) return parsed.refusal();
  std::vector<std::string> of_types;
  for (const std::string& filter : filters) {
    if (auto valid = check_filter_form(filter); !valid) return valid;
    if (filter.starts_with("type=") || filter.starts_with("aggregate=")) of_types.push_back(filter);
  }
  if (of_types.empty() || some_type_passes(of_types)) return {};
  return invalid(fmt::format("no event can match {}: the type belongs to another aggregate", fmt::join(of_types, " ")));
}

bool names_something(const std::string& filter) {
  constexpr std::array<std::string_view, 10> kNaming{"id",   "principal", "via",   "command", "service",
                                                     "node", "secret",    "stack", "object",  "reason"};
  const KeyAndValue typed{filter};
  return !typed.value.empty() && std::ranges::find(kNaming, typed.key) != kNaming.end();
}

Result<void> check_filters(Gateway& gateway, const std::vector<std::string>& filters,
                           const std::function<bool()>& gone) {
  if (auto valid = check_filter_forms(filters); !valid) return valid;
  if (static_cast<std::size_t>(std::ranges::count_if(filters, names_something)) > kCheckedNamesMax)
    return invalid(fmt::format("too many filters: at most {} may have names or ids", kCheckedNamesMax));
  for (const std::string& filter : filters)
    if (names_something(filter))
      if (auto known = check_name_in_log(gateway, filter, gone); !known) return known;
  return {};
}

}  // namespace skein
