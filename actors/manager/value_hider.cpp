#include "actors/manager/value_hider.h"

#include <span>
#include <utility>

#include "events/domain/settings.h"

namespace skein {
namespace {

std::string random_value_key(Rng& rng) {
  std::string key(kValueKeyBytes, '\0');
  rng.fill(std::as_writable_bytes(std::span{key}));
  return key;
}

}  // namespace

// If the key cannot be read, values are still hidden; only their digests differ from those of other terms.
void ValueHider::follow(const Cluster& cluster, const std::string& key_payload, const World& world) {
  is_on_ = settings::is_on(cluster.spec(), settings::kValuesHide);
  cluster_id_ = cluster.id();
  if (!key_.empty() || key_payload.empty()) return;
  const Result<Payload> stored = world.payload(key_payload);
  key_ = stored ? stored->data() : random_value_key(*world.make_rng());
}

void ValueHider::create_key(raft::Raft& raft, PayloadAttacher& payloads, const DecideContext& context) {
  const Payload key = detach(random_value_key(context.rng), context.rng);
  Record draft;
  draft.set_at_ns(context.now.ns);
  draft.mutable_origin()->set_principal("skein");
  draft.mutable_origin()->set_via("raft");
  Event& event = *draft.add_events() = event_for(cluster_id_);
  event.mutable_value_key_created()->set_key_payload(key.digest());
  if (!raft.propose({std::move(draft)}, {key})) return;
  payloads.proposed({key});
  key_ = key.data();
}

void ValueHider::hide(Record& draft, Rng& rng, ValueEdition edition) const {
  if (hides()) add_value_digests(draft, key_, rng, edition);
}

}  // namespace skein
