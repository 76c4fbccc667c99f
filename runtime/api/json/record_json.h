// Log records as JSON for people. A message keeps the names of the .proto, holds only what is set, enums by name and
// bytes as hex. Events hold digests of payloads, never payloads. Pure; any thread.
#pragma once
#include <google/protobuf/message.h>

#include <string>

#include "events/proto/record.pb.h"
#include "runtime/api/json/json_out.h"

namespace skein {

Json message_to_json(const google::protobuf::Message& message);
std::string event_type(const Event& event);  // "ServiceCreated"; "" for a kind this binary does not know

}  // namespace skein
