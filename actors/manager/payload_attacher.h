// PayloadAttacher: what the log actor adds to Raft's messages before they leave (events/raft/message.h).
//
//   append requests  the payloads their records refer to. An erased payload is simply absent; the receiver's log has
//                    the record of its end, too
//   heartbeats       which managers the leader has not heard of lately or cannot take part, so that every manager can
//                    say so; the answer, which events this manager can read (events/store/log_level.h), and its own
//                    trouble
//
// Payloads that are not on the disk yet are kept here until they are, because a leader sends while it writes. Owned by
// the log actor.
//
// A message with a payload that cannot be read is dropped for up to three seconds. In that time the payload is repaired
// (payload_repair.h), or a manager with a good copy takes the lead. After that
// the message is sent without it, so that the cluster stays available.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "actors/manager/peer_health.h"
#include "events/base/result.h"
#include "events/raft/message.h"

namespace skein {

class PayloadAttacher {
 public:
  using Reader = std::function<Result<Payload>(const std::string& digest)>;
  PayloadAttacher(Reader stored, std::uint32_t log_level) : stored_{std::move(stored)}, log_level_{log_level} {}

  void proposed(std::vector<Payload> payloads);
  void durable(const std::vector<Payload>& payloads);

  // `trouble`: why this manager cannot take part; empty: it can.
  std::vector<raft::Message> seal(std::vector<raft::Message> messages, const PeerHealth& heard,
                                  const std::string& trouble);
  std::size_t bytes_of(const Record& record) const;  // of its payloads

  bool may_omit(const Refusal& why);  // a payload that was not read for this reason
  bool wants_other_leader() const;    // ask before each tick()
  void tick();

 private:
  bool add_payloads(raft::Message& message);  // false: the message must not be sent
  Result<Payload> find(const std::string& digest) const;

  Reader stored_;
  std::uint32_t log_level_;                 // that this manager can read
  std::map<std::string, Payload> unsaved_;  // by digest
  std::optional<unsigned> damage_ticks_;    // since a payload could not be read
};

}  // namespace skein
