// The fields of specs as the comparison sees them (spec_changes.h): their names, the keys of lists, and values as text.
//
// A field without a rule here has the name of its descriptor, and a list without one is compared by position. The
// suffixes _ns and _bytes give the unit. Pure: any thread.
#pragma once
#include <google/protobuf/message.h>

#include <optional>
#include <string>
#include <vector>

namespace skein::spec_fields {

using Field = google::protobuf::FieldDescriptor;

// A message twice: with the values that are compared, and as the reader may see it. Both have the same structure.
struct Part {
  const google::protobuf::Message* real = nullptr;
  const google::protobuf::Message* shown = nullptr;
};

struct Value {
  std::vector<std::string> words;   // what is compared; never shown
  std::optional<std::string> text;  // none: not set
  bool concealed = false;           // it has no text
};

// An element of a list: a value, or a message whose fields are compared.
struct Entry {
  std::string key;
  Value value;
  Part part = {};
};

enum class Shape : unsigned char { value, message, list };
Shape shape_of(const Field& field);

// Empty for a message whose fields users know without it: "task.container.image" is "image".
std::string name_of(const Field& field);
bool is_key(const Field& field);  // of the entries of a list

// Each REQUIRES that the field has its shape.
Value value_of(const Part& part, const Field& field);
Part part_of(const Part& part, const Field& field);
std::vector<Entry> entries_of(const Part& part, const Field& field);

}  // namespace skein::spec_fields
