#include "events/domain/values.h"

#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <type_traits>
#include <vector>

#include "events/domain/first_values.h"
#include "events/domain/value_fields.h"
#include "events/proto/commands.pb.h"
#include "events/proto/record.pb.h"

namespace skein {
namespace value_walk {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

// A field that has values, or a message that leads to some.
struct Step {
  const FieldDescriptor* field = nullptr;
  TextClass text_class = TextClass::value;
};
struct Steps {
  std::vector<Step> fields;                             // by number
  std::map<const FieldDescriptor*, Step> alternatives;  // of oneofs
};

// Most events have no values, and cost a few look-ups.
class StepTable {
 public:
  StepTable() {
    for (const Descriptor* root : {Record::descriptor(), Snapshot::descriptor(), Outcome::descriptor()}) learn(root);
  }
  const Steps& of(const Descriptor* type) const { return steps_.at(type); }

 private:
  // NOLINTNEXTLINE(misc-no-recursion): as deep as the schema, which has no cycle
  bool learn(const Descriptor* type) {
    const auto [at, is_new] = steps_.try_emplace(type);
    Steps& steps = at->second;
    for (int i = 0; is_new && i < type->field_count(); ++i) {
      const FieldDescriptor* field = type->field(i);
      const Step step{field, class_of(*field).value_or(TextClass::value)};
      const bool counts = holds_text(*field) ? step.text_class != TextClass::harmless
                                             : field->message_type() != nullptr && learn(field->message_type());
      if (counts && field->real_containing_oneof() != nullptr) steps.alternatives.emplace(field, step);
      if (counts && field->real_containing_oneof() == nullptr) steps.fields.push_back(step);
    }
    std::ranges::sort(steps.fields, {}, [](const Step& step) { return step.field->number(); });
    return !steps.fields.empty() || !steps.alternatives.empty();
  }

  std::map<const Descriptor*, Steps> steps_;
};

const Steps& steps_of(const Descriptor* type) {
  static const StepTable kTable;
  return kTable.of(type);
}

// Where the value begins in entry `at` of a field of `parent`; nullopt: it has none.
std::optional<std::size_t> value_in(const std::string& text, const Message& parent, const Step& step, int at) {
  const auto whole_if = [](bool is_value) { return is_value ? std::optional<std::size_t>{0} : std::nullopt; };
  switch (step.text_class) {
    case TextClass::variables: {
      const std::size_t equals = text.find('=');
      if (!is_variable_name(std::string_view{text}.substr(0, equals))) return 0;
      return equals == std::string::npos ? std::nullopt : std::optional{equals + 1};
    }
    case TextClass::check:
      return whole_if(at > 0 || (text != "CMD" && text != "CMD-SHELL" && text != "NONE"));
    case TextClass::task_error: {
      const auto& status = dynamic_cast<const TaskStatus&>(parent);
      return whole_if(has_value_in_error(status) && (!status.error_is_erasable() || text != kErasedValue));
    }
    case TextClass::why:
      return whole_if(!dynamic_cast<const Problem&>(parent).has_plain_why());
    default:
      return 0;
  }
}

// Part: Message, or const Message. Absent messages stay absent: setting one would change the bytes of a record.
template <class Part>
class Walk {
 public:
  explicit Walk(const ValueVisitor& visit) : visit_{visit} {}

  // NOLINTNEXTLINE(misc-no-recursion): as deep as the schema
  void message(Part& part) {
    const Descriptor* type = part.GetDescriptor();
    const Steps& steps = steps_of(type);
    const bool is_spec = type == ServiceSpec::descriptor();
    if (is_spec) spec_ = &dynamic_cast<const ServiceSpec&>(part);
    for (const Step& step : steps.fields) field(part, step);
    for (int i = 0; !steps.alternatives.empty() && i < type->real_oneof_decl_count(); ++i) {
      const auto set =
          steps.alternatives.find(part.GetReflection()->GetOneofFieldDescriptor(part, type->oneof_decl(i)));
      if (set != steps.alternatives.end()) field(part, set->second);
    }
    if (is_spec) spec_ = &ServiceSpec::default_instance();
  }

 private:
  static constexpr bool kChanges = !std::is_const_v<Part>;

  static Part& child(Part& part, const FieldDescriptor* field, int at) {
    const google::protobuf::Reflection& fields = *part.GetReflection();
    if constexpr (kChanges)
      return field->is_repeated() ? *fields.MutableRepeatedMessage(&part, field, at)
                                  : *fields.MutableMessage(&part, field);
    else
      return field->is_repeated() ? fields.GetRepeatedMessage(part, field, at) : fields.GetMessage(part, field);
  }

  // NOLINTNEXTLINE(misc-no-recursion): as deep as the schema
  void field(Part& part, const Step& step) {
    const google::protobuf::Reflection& fields = *part.GetReflection();
    const FieldDescriptor* field = step.field;
    const int count = field->is_repeated() ? fields.FieldSize(part, field) : int{fields.HasField(part, field)};
    for (int at = 0; at < count; ++at) {
      if (field->message_type() == nullptr)
        text(part, step, at);
      else if (field->message_type() == Label::descriptor())
        label(child(part, field, at), step);
      else
        message(child(part, field, at));
    }
  }

  void text(Part& part, const Step& step, int at) {
    const google::protobuf::Reflection& fields = *part.GetReflection();
    const FieldDescriptor* field = step.field;
    std::string text = field->is_repeated() ? fields.GetRepeatedString(part, field, at) : fields.GetString(part, field);
    const std::optional<std::size_t> from = value_in(text, part, step, at);
    if (!from) return;
    place(text.substr(0, *from == 0 ? 0 : *from - 1), text, *from);
    if constexpr (kChanges)
      field->is_repeated() ? fields.SetRepeatedString(&part, field, at, text) : fields.SetString(&part, field, text);
  }

  void label(Part& part, const Step& step) {
    auto& label = dynamic_cast<std::conditional_t<kChanges, Label, const Label>&>(part);
    if (step.text_class == TextClass::labels && (label.value().empty() || is_harmless_label(label.key()))) return;
    std::string text = label.value();
    place(label.key(), text, 0);
    if constexpr (kChanges) label.set_value(std::move(text));
  }

  void place(const std::string& name, std::string& text, std::size_t from) {
    if (spec_->erased_by() == 0 || std::string_view{text}.substr(from) != kErasedValue)
      visit_({spec_->name(), name, text, from});
  }

  const ValueVisitor& visit_;
  const ServiceSpec* spec_ = &ServiceSpec::default_instance();  // that is being walked
};

}  // namespace
}  // namespace value_walk

void visit_values(google::protobuf::Message& message, const ValueVisitor& visit, ValueEdition edition) {
  if (edition == ValueEdition::first) return visit_first_values(message, visit);
  value_walk::Walk<google::protobuf::Message>{visit}.message(message);
}

std::size_t count_values(const google::protobuf::Message& message, ValueEdition edition) {
  std::size_t count = 0;
  const ValueVisitor counter = [&count](const ValueLocation&) { ++count; };
  if (edition == ValueEdition::first) {
    const std::unique_ptr<google::protobuf::Message> copy{message.New()};
    copy->CopyFrom(message);
    visit_first_values(*copy, counter);
  } else {
    value_walk::Walk<const google::protobuf::Message>{counter}.message(message);
  }
  return count;
}

}  // namespace skein
