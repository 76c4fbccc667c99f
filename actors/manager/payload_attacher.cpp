#include "actors/manager/payload_attacher.h"

#include <spdlog/spdlog.h>

#include <utility>

#include "events/domain/payload_refs.h"

namespace skein {
namespace {

// In Raft's ticks, from the first payload that could not be read.
constexpr unsigned kHandOverEveryTicks = 10, kWithholdTicks = 30, kDamageForgottenTicks = 600;

}  // namespace

void PayloadAttacher::proposed(std::vector<Payload> payloads) {
  for (Payload& payload : payloads) {
    std::string digest = payload.digest();
    unsaved_[std::move(digest)] = std::move(payload);
  }
}

void PayloadAttacher::durable(const std::vector<Payload>& payloads) {
  for (const Payload& payload : payloads) unsaved_.erase(payload.digest());
}

Result<Payload> PayloadAttacher::find(const std::string& digest) const {
  if (const auto fresh = unsaved_.find(digest); fresh != unsaved_.end()) return fresh->second;
  return stored_(digest);
}

std::size_t PayloadAttacher::bytes_of(const Record& record) const {
  std::size_t bytes = 0;
  for (const std::string& digest : payloads_in(record))
    if (const auto fresh = unsaved_.find(digest); fresh != unsaved_.end())
      bytes += fresh->second.data().size();
    else if (const Result<Payload> payload = stored_(digest))
      bytes += payload->data().size();
  return bytes;
}

bool PayloadAttacher::may_omit(const Refusal& why) {
  if (why.code == Errc::not_found) return true;
  if (!damage_ticks_) {
    spdlog::error("log: cannot read payload, withholding its message error={:?}", why.text);
    damage_ticks_ = 0;
  }
  if (*damage_ticks_ < kWithholdTicks) return false;
  spdlog::error("log: cannot read payload, another manager will lack it error={:?}", why.text);
  return true;
}

void PayloadAttacher::tick() {
  if (damage_ticks_ && ++*damage_ticks_ > kDamageForgottenTicks) damage_ticks_.reset();
}

bool PayloadAttacher::wants_other_leader() const {
  return damage_ticks_ && *damage_ticks_ < kWithholdTicks && *damage_ticks_ % kHandOverEveryTicks == 0;
}

bool PayloadAttacher::add_payloads(raft::Message& message) {
  for (const RecordPtr& record : message.records)
    for (const std::string& digest : payloads_in(*record)) {
      Result<Payload> payload = find(digest);
      if (!payload && !may_omit(payload.refusal())) return false;
      if (payload)
        *message.head.mutable_append_request()->add_payloads() = std::move(*payload);
      else
        message.head.mutable_append_request()->set_omits_payloads(true);
    }
  return true;
}

std::vector<raft::Message> PayloadAttacher::seal(std::vector<raft::Message> messages, const PeerHealth& heard,
                                                 const std::string& trouble) {
  std::vector<raft::Message> out;
  out.reserve(messages.size());
  for (raft::Message& message : messages) {
    if (message.head.has_append_request() && !add_payloads(message)) continue;
    if (message.head.has_heartbeat()) heard.notify(*message.head.mutable_heartbeat());
    if (message.head.has_heartbeat_reply()) {
      message.head.mutable_heartbeat_reply()->set_log_level(log_level_);
      message.head.mutable_heartbeat_reply()->set_trouble(trouble);
      heard.notify(*message.head.mutable_heartbeat_reply());
    }
    out.push_back(std::move(message));
  }
  return out;
}

}  // namespace skein
