// ValueHider: gives the records that the leader writes the digests of their values (events/store/hidden_values.h), if
// the cluster's setting values.hide is on, and creates the key for them. It is the only writer of HiddenValuesKey.
//
// Owned by the log actor, which starts each term with a new one.
#pragma once
#include <string>

#include "actors/base/world.h"
#include "actors/manager/payload_attacher.h"
#include "events/domain/decision.h"
#include "events/raft/raft.h"
#include "events/store/hidden_values.h"

namespace skein {

class ValueHider {
 public:
  // `key_payload` may be older than a key that create_key() has proposed.
  void follow(const Cluster& cluster, const std::string& key_payload, const World& world);
  bool lacks_key() const { return is_on_ && key_.empty(); }
  // Proposes ValueKeyCreated; if Raft refuses, the key is still missing. REQUIRES kHiddenValuesLevel.
  void create_key(raft::Raft& raft, PayloadAttacher& payloads, const DecideContext& context);
  bool hides() const { return is_on_ && !key_.empty(); }
  void hide(Record& draft, Rng& rng, ValueEdition edition = ValueEdition::by_field) const;  // only if hides()

 private:
  bool is_on_ = false;
  std::string cluster_id_;
  std::string key_;
};

}  // namespace skein
