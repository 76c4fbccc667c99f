#include "runtime/event_stream/log_schema.h"

#include <google/protobuf/descriptor.h>

#include <map>
#include <string>

#include "events/proto/record.pb.h"
#include "runtime/event_stream/log_line.h"

namespace skein {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::EnumDescriptor;
using google::protobuf::FieldDescriptor;

constexpr std::uint64_t kExactMax = (std::uint64_t{1} << 53) - 1;

Json text_schema(const char* about) { return Json{{"type", "string"}, {"description", about}}; }
Json number_schema(const char* about) {
  return Json{{"type", "integer"}, {"minimum", 0}, {"maximum", kExactMax}, {"description", about}};
}
Json reference_to(const std::string& name) { return Json{{"$ref", "#/$defs/" + name}}; }

Json names_of(const EnumDescriptor& type) {
  Json names = Json::array();
  for (int i = 0; i < type.value_count(); ++i) names.push_back(type.value(i)->name());
  return Json{{"type", "string"}, {"examples", std::move(names)}};  // newer versions may add values
}

// Definitions of message types by name.
class Definitions {
 public:
  const std::map<std::string, Json>& all() const { return all_; }

  Json message(const Descriptor& type) {
    const std::string name = type.full_name().substr(type.file()->package().size() + 1);
    if (all_.contains(name)) return reference_to(name);
    all_[name] = Json::object();  // set first, because a type may contain itself
    Json fields = Json::object();
    for (int i = 0; i < type.field_count(); ++i) fields[type.field(i)->name()] = field(*type.field(i));
    all_[name] = Json{{"type", "object"}, {"properties", std::move(fields)}};
    return reference_to(name);
  }

 private:
  Json field(const FieldDescriptor& field) {
    return field.is_repeated() ? Json{{"type", "array"}, {"items", single(field)}} : single(field);
  }
  Json single(const FieldDescriptor& field) {
    switch (field.cpp_type()) {
      case FieldDescriptor::CPPTYPE_MESSAGE:
        return message(*field.message_type());
      case FieldDescriptor::CPPTYPE_ENUM:
        return names_of(*field.enum_type());
      case FieldDescriptor::CPPTYPE_INT64:
      case FieldDescriptor::CPPTYPE_UINT64:
        return Json{{"type", "string"}, {"pattern", "^-?[0-9]+$"}};
      case FieldDescriptor::CPPTYPE_BOOL:
        return Json{{"type", "boolean"}};
      case FieldDescriptor::CPPTYPE_STRING:
        if (field.type() == FieldDescriptor::TYPE_BYTES) return Json{{"type", "string"}, {"contentEncoding", "base64"}};
        return Json{{"type", "string"}};
      case FieldDescriptor::CPPTYPE_INT32:
      case FieldDescriptor::CPPTYPE_UINT32:
        return Json{{"type", "integer"}};
      case FieldDescriptor::CPPTYPE_DOUBLE:
      case FieldDescriptor::CPPTYPE_FLOAT:
        return Json{{"type", "number"}};
    }
    return Json::object();
  }

  std::map<std::string, Json> all_;
};

Json common_fields() {
  return Json{
      {"schema", {{"const", kLineSchema}}},
      {"position", {{"type", "string"}, {"pattern", "^[0-9]+[.][0-9]+$"}, {"description", "continue with after="}}},
      {"index", number_schema("of the record; its events happened together")},
      {"term", number_schema("of the leader that wrote the record")},
      {"time", {{"type", "string"}, {"format", "date-time"}, {"description", "UTC, nanoseconds"}}},
      {"digest", {{"type", "string"}, {"pattern", "^[0-9a-f]{64}$"}, {"description", "SHA-256 of the log so far"}}},
      {"principal", text_schema("user, node or part of Skein that caused it")},
      {"via", text_schema("program that sent the command")},
      {"reason", text_schema("reason or ticket that the caller gave; may be missing")},
      {"acting_as", text_schema("user whose rights were used, if not the principal's; may be missing")},
      {"origin_node", text_schema("id of the node that received the command")},
      {"command", text_schema("id of the command; empty: the cluster's own decision")},
      {"kind", text_schema("of command")},
      {"cause", number_schema("index of the record that led to this one; 0: none")},
      {"cause_kind", text_schema("why the leader decided so: NODE_DRAINED, TASK_ENDED ...; may be missing")},
      {"type", text_schema("of the event; Bookmark: a position, and the index and digest of the record before it")},
      {"aggregate", text_schema("kind of object: service, task, node ...")},
      {"id", text_schema("of the object")},
      {"omitted_bytes", number_schema("size of the whole line, if skein log ship has left `event` empty")},
      {"event",
       {{"type", "object"}, {"description", "fields that are set, as defined for the type; 64-bit numbers are text"}}}};
}

// A rule: if the type is X, the event matches the definition of X.
Json rule_for(const std::string& type) {
  return Json{{"if", {{"properties", {{"type", {{"const", type}}}}}}},
              {"then", {{"properties", {{"event", reference_to(type)}}}}}};
}

}  // namespace

Json log_line_schema() {
  Definitions definitions;
  Json rules = Json::array();
  rules.push_back(Json{{"if", {{"properties", {{"type", {{"const", "Bookmark"}}}}}}},
                       {"else", {{"required", {"index", "term", "digest", "principal", "cause", "id", "event"}}}}});
  const auto* body = Event::descriptor()->FindOneofByName("body");
  for (int i = 0; i < body->field_count(); ++i) {
    definitions.message(*body->field(i)->message_type());
    rules.push_back(rule_for(body->field(i)->message_type()->name()));
  }
  Json types = Json::object();
  for (const auto& [name, definition] : definitions.all()) types[name] = definition;
  return Json{{"$schema", "https://json-schema.org/draft/2020-12/schema"},
              {"$id", "urn:skein:log-line:" + std::to_string(kLineSchema)},
              {"title", "A line of Skein's event log"},
              {"type", "object"},
              {"required", {"schema", "position", "time", "type"}},
              {"properties", common_fields()},
              {"allOf", std::move(rules)},
              {"$defs", std::move(types)}};
}

}  // namespace skein
