// Values: the texts that may be passwords. Readers get digests for them (events/store/hidden_values.h), and
// `skein log erase` destroys them (erased_values.h). A text is a value unless value_fields.h lists it as harmless.
//
// The places and their order are part of the log's format: fields by number, those of a oneof after the others.
// Pure; any thread.
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace google::protobuf {
class Message;
}

namespace skein {

// Which texts count as values. A record and an erasure say by which edition they were written.
enum class ValueEdition : std::uint32_t {
  first = 0,     // of release 0.3: first_values.h
  by_field = 1,  // needs kValuesByFieldLevel
};
inline constexpr std::uint32_t kValuesByFieldLevel = 3;  // events/store/log_level.h

inline constexpr std::string_view kErasedValue = "erased";

// The value is `text` from `from` on. Values with different owners or names have different digests.
struct ValueLocation {
  std::string_view owner, name;  // of the service, and of the variable, label or option; may be empty
  std::string& text;
  std::size_t from = 0;
};
using ValueVisitor = std::function<void(const ValueLocation&)>;

// Of a Record, a Snapshot, an Outcome, or a part of one. By field, what has been erased is no value any more.
void visit_values(google::protobuf::Message& message, const ValueVisitor& visit,
                  ValueEdition edition = ValueEdition::by_field);
std::size_t count_values(const google::protobuf::Message& message, ValueEdition edition = ValueEdition::by_field);
inline bool has_values(const google::protobuf::Message& message) { return count_values(message) > 0; }

}  // namespace skein
