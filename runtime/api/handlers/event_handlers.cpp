#include <algorithm>
#include <cstdint>
#include <deque>

#include "events/views/log_times.h"
#include "runtime/api/handlers/handlers.h"
#include "runtime/api/handlers/label_list.h"
#include "runtime/api/query_time.h"
#include "runtime/api/streams/event_narrator.h"
#include "runtime/api/streams/node_notices.h"
#include "runtime/http/stream_cut.h"
#include "runtime/query/filters.h"

namespace skein {
namespace {

constexpr std::chrono::milliseconds kEventsEvery{100};  // whether the client is still there, and at the clock
constexpr std::chrono::milliseconds kNoWait{0};

// The node's own types, and each aggregate that has a table.
const std::vector<const char*>& object_types() {
  static const std::vector<const char*> types = [] {
    std::vector<const char*> all{"container", "plugin", "daemon"};
    for (const AggregateRow& row : aggregate_rows())
      if (row.has_table()) all.push_back(row.name);
    return all;
  }();
  return types;
}

struct EventQuestion {
  Filters filters;
  std::optional<WallTime> since, until;
};

Result<EventQuestion> read_event_question(const Request& request) {
  const Query& query = request.target.query;
  std::vector<std::string_view> keys{"type", "event", "image", "label", "scope"};
  keys.insert(keys.end(), object_types().begin(), object_types().end());
  auto filters = Filters::parse(query.get("filters"), keys);
  if (!filters) return filters.refusal();
  auto since = query_time(query.get("since"));
  if (!since) return since.refusal();
  auto until = query_time(query.get("until"));
  if (!until) return until.refusal();
  if (*since && *until && **until < **since) return Refusal{Errc::invalid, "`since` time cannot be after `until` time"};
  return EventQuestion{std::move(*filters), *since, *until};
}

std::string attribute(const Notice& notice, const std::string& key) {
  const auto it = notice.attributes.find(key);
  return it == notice.attributes.end() ? std::string{} : it->second;
}

// `service=web`: notices of that type, by id or name.
bool of_object(const Filters& filters, const char* type, const Notice& notice) {
  if (!filters.has(type)) return true;
  return notice.type == type && (filters.prefix(type, notice.id) || filters.exact(type, attribute(notice, "name")));
}

// Of images themselves and of containers made of them, with or without the tag.
bool of_image(const Filters& filters, const Notice& notice) {
  if (!filters.has("image")) return true;
  const std::string name = attribute(notice, notice.type == "image" ? "name" : "image");
  return (notice.type == "image" && filters.exact("image", notice.id)) || filters.exact("image", name) ||
         filters.exact("image", name.substr(0, name.find(':', name.rfind('/') + 1)));
}

// "health_status: healthy" is one of the events "health_status".
bool is_event(const Filters& filters, const std::string& action) {
  return filters.exact("event", action) || filters.exact("event", action.substr(0, action.find(':')));
}

bool wanted(const EventQuestion& question, const Notice& notice) {
  const Filters& filters = question.filters;
  const bool objects =
      std::ranges::all_of(object_types(), [&](const char* type) { return of_object(filters, type, notice); });
  return objects && of_image(filters, notice) && filters.exact("type", notice.type) &&
         is_event(filters, notice.action) && filters.exact("scope", notice.swarm ? "swarm" : "local") &&
         filters.labels("label", label_list(notice.attributes)) &&
         (!question.since || notice.at_ns >= question.since->ns) &&
         (!question.until || notice.at_ns <= question.until->ns);
}

constexpr const char* kEventsLost = "events_lost";  // passes all filters: a lost event may have matched

// What happened on this node, put between what the log tells.
class Telling {
 public:
  Telling(const ApiContext& context, const EventQuestion& question, OutStream& out)
      : context_{context},
        question_{question},
        out_{out},
        place_{question.since ? NodeNotices::Cursor{} : context.notices.end()},
        local_since_ns_{context.notices.complete_since_ns()} {}

  // False when the client has gone.
  bool notify(const Notice& notice) {
    return (!wanted(question_, notice) && notice.action != kEventsLost) ||
           out_.write(dump(notice_to_json(notice)) + "\n");
  }
  bool tell_local(std::chrono::milliseconds wait, std::int64_t up_to_ns = INT64_MAX) {
    std::vector<Notice> notices = context_.notices.next(place_, wait);
    if (place_.missed > 0)
      waiting_.push_back(
          {"daemon", kEventsLost, {}, {{"count", std::to_string(place_.missed)}}, false, notices.front().at_ns});
    for (Notice& notice : notices) waiting_.push_back(std::move(notice));
    while (!waiting_.empty() && waiting_.front().at_ns <= up_to_ns) {
      if (!notify(waiting_.front())) return false;
      waiting_.pop_front();
    }
    return true;
  }
  // Containers of tasks are told by the log only for the time before this life of the daemon.
  bool notify(EventNarrator& narrator, const Record& record, WallTime at) {
    if (!tell_local(kNoWait, at.ns)) return false;
    for (Notice& notice : narrator.notices_of(record)) {
      notice.at_ns = at.ns;
      if ((notice.swarm || notice.at_ns < local_since_ns_) && !notify(notice)) return false;
    }
    return true;
  }
  bool late() const { return question_.until && context_.clock.now() > *question_.until; }

 private:
  const ApiContext& context_;
  const EventQuestion& question_;
  OutStream& out_;
  NodeNotices::Cursor place_;
  std::deque<Notice> waiting_;
  const std::int64_t local_since_ns_;
};

struct Start {
  EventNarrator narrator;
  LogIndex from;
};

// Where to begin and what to know there. `since` begins with the state of that moment; before the log's first record
// there was none, so the replay begins at its start with an empty one. As with dockerd, dropped events are left out.
Result<Start> begin(Gateway& gateway, const EventQuestion& question, const std::vector<TimeSetBack>& set_back) {
  Start start{EventNarrator{gateway.node_id()}, LogIndex{1}};
  const auto seed = [&](const View& view) {
    start.narrator.seed(view);
    start.from = next(view.index());
  };
  const WallTime newest = read(gateway, [](const View& view) { return view.time(); });
  if (!question.since || *question.since >= newest) {
    gateway.read(seed);
    return start;
  }
  const LogIndex oldest = gateway.first_index();
  const auto first = gateway.record(oldest);
  const bool from_oldest = first && corrected_time(set_back, **first) >= *question.since;
  if (from_oldest && oldest == LogIndex{1}) return start;
  if (auto there = gateway.read_at(from_oldest ? Moment{prev(oldest)} : Moment{*question.since}, seed); !there)
    return there.refusal();
  return start;
}

// Ends with the swarm, too: a gateway of a swarm this node has left tells nothing any more.
Result<void> tell_all(const ApiContext& context, const EventQuestion& question, Gateway& gateway, OutStream& out) {
  Telling telling{context, question, out};
  const std::vector<TimeSetBack> set_back = read(gateway, [](const View& view) { return view.set_back(); });
  auto start = begin(gateway, question, set_back);
  if (!start) return start.refusal();
  if (!out.open()) return {};
  const auto tail = gateway.tail(start->from);
  while (!out.gone() && context.gateway().get() == &gateway) {
    const bool late = telling.late();
    auto records = tail->next(late ? kNoWait : kEventsEvery);
    if (!records) return records.refusal();
    for (const RecordPtr& record : *records) {
      const WallTime at = corrected_time(set_back, *record);
      const bool beyond = question.until && at > *question.until;
      if (beyond) return (void)telling.tell_local(kNoWait), Result<void>{};
      if (!telling.notify(start->narrator, *record, at)) return {};
    }
    if (records->empty() && (!telling.tell_local(kNoWait) || late)) return {};
  }
  return question.until ? stream_cut() : Result<void>{};
}

// A node that is no manager knows only what happens on it.
Result<void> tell_local(const ApiContext& context, const EventQuestion& question, OutStream& out) {
  Telling telling{context, question, out};
  if (!out.open()) return {};
  while (!out.gone()) {
    const bool late = telling.late();
    if (!telling.tell_local(late ? kNoWait : kEventsEvery) || late) return {};
  }
  return question.until ? stream_cut() : Result<void>{};
}

Result<Response> events(const ApiContext& context, const Request& request) {
  auto question = read_event_question(request);
  if (!question) return question.refusal();
  Response response;
  response.stream = [&context, question = *question, gateway = context.gateway()](OutStream& out) {
    return gateway ? tell_all(context, question, *gateway, out) : tell_local(context, question, out);
  };
  return response;
}

}  // namespace

ApiHandlers event_handlers() {
  return {
      {{"GET", "/events", "system events", Effect::read}, events},
  };
}

}  // namespace skein
