#include "runtime/swarm/manager_keys.h"

#include <openssl/crypto.h>
#include <spdlog/spdlog.h>

namespace skein {

void ManagerKeys::restart(const View& from) {
  if (begun_) look_at_lock(from);
}

void ManagerKeys::follow(const Change& change) {
  if (const auto* cluster = std::get_if<ClusterPtr>(&change.state); cluster != nullptr && follows_)
    turn_lock(**cluster);
}

void ManagerKeys::begin(const View& now) {
  begun_ = true;
  look_at_lock(now);
}

void ManagerKeys::look_at_lock(const View& now) {
  if (now.index() < newest_) return;
  follows_ = true;
  if (const ClusterPtr cluster = now.cluster()) turn_lock(*cluster);
}

void ManagerKeys::turn_lock(const Cluster& cluster) {
  const std::string& payload = cluster.unlock_key_payload();
  if (payload == payload_) return;
  std::string key;
  if (!payload.empty()) {
    Result<Payload> read = parts_.log.payload(payload);
    if (!read && read.refusal().code == Errc::not_found)  // a new manager also folds the records of earlier keys
      return spdlog::info("keys: unlock key is not stored, it may have been replaced");
    if (!read) return spdlog::error("keys: cannot read unlock key error={:?}", read.refusal().text);
    key = read->data();
    OPENSSL_cleanse(read->mutable_data()->data(), read->data().size());
  }
  const Result<void> turned = parts_.lock.follow(key, parts_.identity);
  OPENSSL_cleanse(key.data(), key.size());
  if (!turned)
    return spdlog::error("keys: this manager's keys could not be {} error={:?}",
                         payload.empty() ? "unlocked" : "locked", turned.refusal().text);
  payload_ = payload;
}

}  // namespace skein
