// Outgoing: a message to send, with further fields that are encoded already and shared with other messages.
// Protobuf reads joined encodings as one message, so a receiver cannot tell the two apart.
#pragma once
#include <memory>

#include "events/base/check.h"
#include "events/base/shared_bytes.h"

namespace skein {

template <class Message>
struct Outgoing {
  std::shared_ptr<const Message> message;
  std::shared_ptr<const ByteChain> further_fields = nullptr;  // null: none

  // As the receiver parses it.
  std::shared_ptr<const Message> whole() const {
    if (!further_fields) return message;
    auto all = std::make_shared<Message>(*message);
    CHECK(all->MergeFromString(chain_bytes(*further_fields)), "cannot parse the encoded fields of a message");
    return all;
  }
};

}  // namespace skein
