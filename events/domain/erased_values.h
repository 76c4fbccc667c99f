// How erased values look in a spec (docs/dev/design/erasure.md).
//
// `skein log erase` destroys all values of a spec (events/store/hidden_values.h lists them), or none. In a View, live
// or of the past, each of them is then the word "erased" ("DB_PASSWORD=erased"), and ServiceSpec.erased_by is the index
// of the record that ordered it. Such a spec cannot become the current one again. Pure; any thread.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "events/base/result.h"
#include "events/proto/record.pb.h"
#include "events/proto/types.pb.h"

namespace skein {

inline constexpr std::string_view kErasedValue = "erased";

inline bool has_erased_values(const ServiceSpec& spec) { return spec.erased_by() != 0; }
// Refused (failed_precondition), naming the service and the erasure, if `spec` has erased values.
Result<void> check_not_erased(const ServiceSpec& spec);

// A record that was erased is read in its public form: "DB_PASSWORD=hidden:3f9a1c0e7b2d4e55".
inline bool is_erased(const Record& record) { return record.hidden().erased_by() != 0; }
// Such a record with its specs as a View has them; nothing for any other record.
std::optional<Record> with_erased_specs(const Record& record);

// Of several erasures, the first counts. Returns whether `spec` has changed.
bool erase_values(ServiceSpec& spec, std::uint64_t by);

// The value is `text` from `from` on. Values with different owners or names have different digests.
struct ValuePlace {
  std::string_view owner, name;
  std::string& text;
  std::size_t from = 0;
};
using ValueVisitor = std::function<void(const ValuePlace&)>;
// The places and their order are part of the log's format.
void visit_values(ServiceSpec& spec, const ValueVisitor& visit);
void visit_values(google::protobuf::RepeatedPtrField<Label>& options, std::string_view owner,
                  const ValueVisitor& visit);

}  // namespace skein
