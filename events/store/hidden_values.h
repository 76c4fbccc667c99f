// Hidden values: the texts of events that may be passwords, and the keyed digests that stand for them.
//
//   variables, command and arguments, the command of a health check, options of volumes and log drivers,
//   the last output and health output of a failed task
//
// "DB_PASSWORD=secret" becomes "DB_PASSWORD=hidden:3f9a1c0e7b2d4e55": the first 8 bytes of an HMAC-SHA256 of the
// service's name, the value's name and the value, with the cluster's key.
//
// A stored record has the real values. If it also has their digests (Record.hidden), the chain covers its public form,
// in which the digests replace the values (chain.h). So the list of fields and their order are part of the log's format
// and never change; more fields need a new field in HiddenValues. Pure; any thread.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "events/base/rng.h"
#include "events/proto/record.pb.h"

namespace skein {

inline constexpr std::uint32_t kHiddenValuesLevel = 2;  // log_level.h
inline constexpr std::size_t kValueKeyBytes = 32;

bool has_values(const Event& event);
bool has_values(const Record& record);

// For readers. With an empty key, each value becomes the word "hidden". What is erased stays as it is.
void hide_values(Record& record, std::string_view key);
void hide_values(ServiceSpec& spec, std::string_view key);

// For the leader: sets Record.hidden, and leaves the values.
void add_value_digests(Record& record, std::string_view key, Rng& rng);
// Replaces the values by the digests in Record.hidden.
void replace_by_logged_digests(Record& record);

}  // namespace skein
