// Which texts of events, specs and states readers may see: the class of each field that holds text.
//
// What is not listed as harmless is a value (values.h). The classes of existing fields and the list of labels are part
// of the log's format, so changing them needs a new ValueEdition. New fields and new plain errors may be added.
// Pure; any thread.
#pragma once
#include <optional>
#include <string_view>

#include "events/proto/state.pb.h"

namespace skein {

// Of a string, of bytes, or of a list of Label. The keys of labels are harmless.
enum class TextClass : unsigned char {
  harmless,
  value,
  labels,      // values, unless is_harmless_label()
  variables,   // NAME=value
  check,       // values after CMD, CMD-SHELL or NONE
  task_error,  // see has_value_in_error()
  why,         // a value, unless Problem.has_plain_why
};

bool holds_text(const google::protobuf::FieldDescriptor& field);
// nullopt: it is not in the table, so it is a value; and value_fields_test fails.
std::optional<TextClass> class_of(const google::protobuf::FieldDescriptor& field);

bool is_harmless_label(std::string_view key);
// Otherwise the entry is mistyped, such as "PASSWORD: secret", and is a value as a whole.
bool is_variable_name(std::string_view name);
// The error may quote a spec, a program or a registry. The scheduler's reasons and Skein's fixed sentences do not.
bool has_value_in_error(const TaskStatus& status);

}  // namespace skein
