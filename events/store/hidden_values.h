// Hidden values: the keyed digests that stand for the texts that may be passwords (events/domain/values.h).
//
// "DB_PASSWORD=secret" becomes "DB_PASSWORD=hidden:3f9a1c0e7b2d4e55": the first 8 bytes of an HMAC-SHA256 of the
// service's name, the value's name and the value, with the cluster's key.
//
// A stored record has the real values. If it also has their digests (Record.hidden), the chain covers its public form,
// in which the digests replace the values of its edition (chain.h). Pure; any thread.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "events/base/rng.h"
#include "events/domain/values.h"
#include "events/proto/record.pb.h"

namespace skein {

inline constexpr std::uint32_t kHiddenValuesLevel = 2;  // log_level.h
inline constexpr std::size_t kValueKeyBytes = 32;

// For readers, whatever the edition of a record is. With an empty key, each value becomes the word "hidden". What is
// erased stays as it is.
void hide_values(Record& record, std::string_view key);
void hide_values(google::protobuf::Message& part, std::string_view key);  // as for visit_values()

// The chain covers values of the record, so a proof shows them, and no erasure removes them.
bool has_chained_values(const Record& record);

// For the leader: sets Record.hidden and TaskStatus.error_is_erasable, and leaves the values.
void add_value_digests(Record& record, std::string_view key, Rng& rng, ValueEdition edition = ValueEdition::by_field);
// Replaces the values by the digests in Record.hidden.
void replace_by_logged_digests(Record& record);

}  // namespace skein
