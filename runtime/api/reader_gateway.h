// The cluster as readers see it who may not run containers: while the setting values.hide is on, the records that they
// get have keyed digests in place of the values that may be passwords (events/store/hidden_values.h).
//
// The setting is read for each batch of records that has values, so it also applies to streams that are open. The View
// is not changed: whoever shows a spec from it calls value_key(). Threads: as Gateway.
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "actors/ports/gateway.h"
#include "runtime/http/message.h"

namespace skein {

// With the value "hidden", a client that may see the values asks to get what a reader gets.
inline constexpr const char* kValuesHeader = "Skein-Values";

bool is_reader(const Request& request);
bool hides_values(Gateway* gateway);  // true without a gateway
// The key with which to hide values; empty: the cluster has none. nullopt: the setting is off.
std::optional<std::string> value_key(Gateway& gateway);

// Refuses payloads, and all commands but those that read a status.
std::shared_ptr<Gateway> reader_gateway(std::shared_ptr<Gateway> gateway);
// For a copy of a part of the View: hides its values if `gateway` hides those of records. Not within Gateway::read().
void hide_like_records(Gateway& gateway, google::protobuf::Message& part);
// `gateway` itself, unless is_reader().
std::shared_ptr<Gateway> gateway_for_reader(const Request& request, std::shared_ptr<Gateway> gateway);

}  // namespace skein
