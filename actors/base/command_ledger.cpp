#include "actors/base/command_ledger.h"

#include <utility>

namespace skein {

void CommandLedger::start(const LeaderSeed& seed, WorldPtr world) {
  world_ = std::move(world);
  cluster_ = seed.cluster;
  value_key_payload_ = seed.singletons.get<HiddenValuesKey>()->value_key_payload();
  has_read_keys_ = false;
  for (const RememberedCommand& command : seed.commands)
    if (!accesses_.restore(command)) done_.restore(command);
}

void CommandLedger::follow(const FoldedRecord& record) {
  done_.note(*record.record);
  accesses_.note(*record.record);
  for (const FoldedChange& folded : record.changes) {
    const auto* cluster = std::get_if<ClusterPtr>(&folded.change.state);
    const auto* key = std::get_if<StatePtr<HiddenValuesKey>>(&folded.change.state);
    if (cluster != nullptr) cluster_ = *cluster;
    if (key != nullptr) value_key_payload_ = (*key)->value_key_payload();
    if (cluster != nullptr || key != nullptr) has_read_keys_ = false;
  }
}

// Any secret of the cluster that readers of the log cannot get will do. The key of hidden values is never replaced,
// but a cluster may have none.
void CommandLedger::read_keys() {
  if (std::exchange(has_read_keys_, true) || !cluster_ || !world_->payload) return;
  keys_.clear();
  for (const std::string& digest :
       {value_key_payload_, cluster_->root_ca_key_payload(), cluster_->manager_token_payload()})
    if (!digest.empty())
      if (const Result<Payload> key = world_->payload(digest)) keys_.push_back({digest, key->data()});
}

std::string CommandLedger::fingerprint(const Command& command) {
  if (command.request_digest().empty()) return {};
  read_keys();
  return command_fingerprint(command, keys_);
}

bool CommandLedger::is_other_command(const Command& command) {
  if (const RememberedCommand* done = done_.find(command.id())) {
    read_keys();
    return contradicts(done->fingerprint(), command, keys_);
  }
  const auto differs = [&](const auto& commands) {
    const auto first = commands.find(command.id());
    return first != commands.end() && !first->second.request_digest.empty() &&
           first->second.request_digest != command.request_digest();
  };
  return differs(under_way_) || differs(unknown_);
}

Result<void> CommandLedger::check_id(const Command& command) {
  if (command.request_digest().empty() || !is_other_command(command)) return {};
  const RememberedCommand* done = done_.find(command.id());
  const std::string where = done != nullptr ? " (record " + std::to_string(done->index()) + ")" : "";
  return Refusal{Errc::conflict, "the id " + command.id() + " belongs to another command" + where +
                                     "; repeat a command unchanged, or give it a new id"};
}

const RememberedCommand* CommandLedger::find(const std::string& command_id) const {
  const RememberedCommand* const done = done_.find(command_id);
  return done != nullptr ? done : accesses_.find(command_id);
}

const Outcome* CommandLedger::find_unknown(const std::string& command_id) const {
  const auto found = unknown_.find(command_id);
  return found == unknown_.end() ? nullptr : &found->second.outcome;
}

bool CommandLedger::begin(const Command& command, Reply reply) {
  auto [waiting, first] = under_way_.try_emplace(command.id());
  if (first) waiting->second.request_digest = command.request_digest();
  if (reply) waiting->second.replies.push_back(std::move(reply));
  return first;
}

void CommandLedger::end(const Outcome& outcome) {
  const auto it = under_way_.find(outcome.command_id());
  if (it == under_way_.end()) return;
  if (static_cast<Errc>(outcome.code()) == Errc::outcome_unknown)
    unknown_[outcome.command_id()] = {it->second.request_digest, outcome};
  const std::vector<Reply> replies = std::move(it->second.replies);
  under_way_.erase(it);
  for (const Reply& reply : replies) reply(outcome);
}

void CommandLedger::lose_all(const std::string& why) {
  done_ = CommandMemory{};
  accesses_ = AccessMemory{};
  unknown_.clear();
  keys_.clear();
  for (auto& [id, command] : std::exchange(under_way_, {})) {
    Outcome outcome;
    outcome.set_command_id(id);
    outcome.set_code(static_cast<std::uint32_t>(Errc::outcome_unknown));
    outcome.set_text("outcome unknown, command " + id + ": " + why);
    for (const Reply& reply : command.replies) reply(outcome);
  }
}

}  // namespace skein
