#include "events/domain/payload_refs.h"

#include <google/protobuf/descriptor.h>

#include <map>
#include <string_view>

namespace skein {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

bool is_reference(const FieldDescriptor& field) {
  const std::string_view name = field.name();
  return field.type() == FieldDescriptor::TYPE_BYTES && !field.is_repeated() &&
         (name == "payload" || name.ends_with("_payload"));
}

// For each kind of message the fields that are references or lead to some. Most events have none and cost one look-up.
class Paths {
 public:
  Paths() {
    learn(Event::descriptor());
    learn(Snapshot::descriptor());
  }
  const std::vector<const FieldDescriptor*>& of(const Descriptor* type) const { return fields_.at(type); }

 private:
  const std::vector<const FieldDescriptor*>& learn(const Descriptor* type) {
    const auto [at, is_new] = fields_.try_emplace(type);
    if (!is_new || type == PayloadErased::descriptor() || type == ContentKept::descriptor()) return at->second;
    for (int i = 0; i < type->field_count(); ++i) {
      const FieldDescriptor* field = type->field(i);
      if (is_reference(*field) || (field->message_type() != nullptr && !learn(field->message_type()).empty()))
        at->second.push_back(field);
    }
    return at->second;
  }
  std::map<const Descriptor*, std::vector<const FieldDescriptor*>> fields_;  // a map: references into it stay good
};

void collect(const Paths& paths, const Message& message, std::vector<std::string>& out) {
  const google::protobuf::Reflection& reflection = *message.GetReflection();
  for (const FieldDescriptor* field : paths.of(message.GetDescriptor())) {
    const int count = field->is_repeated() ? reflection.FieldSize(message, field) : 0;
    if (is_reference(*field)) {
      if (std::string digest = reflection.GetString(message, field); !digest.empty()) out.push_back(std::move(digest));
    } else if (field->is_repeated()) {
      for (int i = 0; i < count; ++i) collect(paths, reflection.GetRepeatedMessage(message, field, i), out);
    } else if (reflection.HasField(message, field)) {
      collect(paths, reflection.GetMessage(message, field), out);
    }
  }
}

const Paths& all_paths() {
  static const Paths paths;
  return paths;
}

}  // namespace

std::vector<std::string> payloads_in(const Record& record) {
  std::vector<std::string> found;
  for (const Event& event : record.events()) collect(all_paths(), event, found);
  return found;
}

std::vector<std::string> payloads_in(const Snapshot& snapshot) { return payloads_in_part(snapshot); }

std::vector<std::string> payloads_in_part(const Message& part) {
  std::vector<std::string> found;
  collect(all_paths(), part, found);
  return found;
}

}  // namespace skein
