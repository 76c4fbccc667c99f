// Passes what a manager says in one attempt to the session actor, as messages. Threads: any.
#pragma once
#include <caf/send.hpp>
#include <cstdint>
#include <memory>
#include <utility>

#include "actors/base/node_messages.h"

namespace skein {

class ManagerMessageSink final : public Sink<wire::ToAgent> {
 public:
  ManagerMessageSink(SessionActor session, std::uint64_t attempt) : session_{std::move(session)}, attempt_{attempt} {}
  void put(std::shared_ptr<const wire::ToAgent> message) override {
    caf::anon_send(session_, FromManager{attempt_, std::move(message)});
  }
  void end(const Refusal& why) override { caf::anon_send(session_, SessionEnded{attempt_, why}); }

 private:
  const SessionActor session_;
  const std::uint64_t attempt_;
};

}  // namespace skein
