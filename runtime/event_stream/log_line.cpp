#include "runtime/event_stream/log_line.h"

#include <fmt/format.h>
#include <google/protobuf/util/json_util.h>

#include <charconv>
#include <string_view>

#include "events/base/text_encoding.h"
#include "runtime/api/json/record_json.h"
#include "runtime/history/record_filter.h"

namespace skein {
namespace {

template <class Value>
bool read_whole(std::string_view text, Value& into) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), into);
  return error == std::errc{} && end == text.data() + text.size();
}

std::string aggregate_of_line(const Event& event) {
  return event.body_case() == Event::BODY_NOT_SET ? "" : aggregate_name(aggregate_of(event));
}

EventPosition behind(const Record& record, int event) {
  return {record.index(), static_cast<std::uint32_t>(event + 1)};
}

std::string event_body_json(const Event& event) {
  const auto* field = Event::descriptor()->FindFieldByNumber(static_cast<int>(event.body_case()));
  std::string text;
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  if (!field) return "{}";  // this version does not know the event's kind
  const auto done =
      google::protobuf::util::MessageToJsonString(event.GetReflection()->GetMessage(event, field), &text, options);
  return done.ok() ? text : "{}";
}

// Appends a member, whose value is JSON text, to the object.
std::string joined(const Json& object, const char* name, const std::string& json) {
  std::string out = dump(object);
  out.back() = ',';
  return out + '"' + name + "\":" + json + "}";
}

// `data` is JSON text.
std::string with_data(Json head, const std::string& data) {
  head["datacontenttype"] = "application/json";
  head["dataschema"] = fmt::format("urn:skein:log-line:{}", kLineSchema);
  return joined(head, "data", data);
}

}  // namespace

std::string to_text(EventPosition position) { return fmt::format("{}.{}", position.index, position.event); }

Result<EventPosition> parse_position(const std::string& text) {
  EventPosition position;
  const std::size_t dot = text.find('.');
  const bool whole = dot == std::string::npos;
  const bool read = read_whole(std::string_view{text}.substr(0, dot), position.index) &&
                    (whole || read_whole(std::string_view{text}.substr(dot + 1), position.event));
  if (!read)
    return Refusal{Errc::invalid,
                   "invalid position '" + text + "': use INDEX.EVENT or INDEX, for example 4711.2 or 4711"};
  if (whole) ++position.index;
  return position;
}

std::string log_line(const Record& record, int event) {
  const Origin& origin = record.origin();
  const Event& body = record.events(event);
  Json head{{"schema", kLineSchema},
            {"position", to_text(behind(record, event))},
            {"index", record.index()},
            {"term", record.term()},
            {"time", rfc3339(WallTime{record.at_ns()})},
            {"digest", hex(record.digest())},
            {"principal", origin.principal()},
            {"via", origin.via()},
            {"origin_node", origin.node_id()},
            {"command", origin.command_id()},
            {"kind", origin.command_kind()},
            {"cause", origin.cause_index()},
            {"type", event_type(body)},
            {"aggregate", aggregate_of_line(body)},
            {"id", body.id()}};
  put(head, "reason", origin.reason());
  put(head, "acting_as", origin.acting_as());
  if (origin.has_cause()) head["cause_kind"] = Cause::Kind_Name(origin.cause().kind());
  return joined(head, "event", event_body_json(body));
}

std::string bookmark_line(const Bookmark& bookmark) {
  Json line{{"schema", kLineSchema},
            {"position", to_text(bookmark.position)},
            {"time", rfc3339(bookmark.now)},
            {"type", "Bookmark"}};
  if (bookmark.before != nullptr)
    line.update(Json{{"index", bookmark.before->index()}, {"digest", hex(bookmark.before->digest())}});
  return dump(line);
}

std::string cloud_event(const Record& record, int event, const std::string& line, const std::string& source) {
  const Event& body = record.events(event);
  const Json head{{"specversion", "1.0"},
                  {"id", to_text(behind(record, event))},
                  {"source", source},
                  {"type", "skein." + event_type(body)},
                  {"subject", aggregate_of_line(body) + "/" + body.id()},
                  {"time", rfc3339(WallTime{record.at_ns()})}};
  return with_data(head, line);
}

std::string cloud_bookmark(const Bookmark& bookmark, const std::string& source) {
  const Json head{{"specversion", "1.0"},
                  {"id", "bookmark/" + to_text(bookmark.position)},
                  {"source", source},
                  {"type", "skein.Bookmark"},
                  {"time", rfc3339(bookmark.now)}};
  return with_data(head, bookmark_line(bookmark));
}

}  // namespace skein
