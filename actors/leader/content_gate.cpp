#include "actors/leader/content_gate.h"

#include <utility>

namespace skein {

void ContentGate::enter(const std::string& command, Use use, Start start) {
  waiting_.push_back({command, use, std::move(start)});
  admit();
}

void ContentGate::ended(const Outcome& outcome) {
  if (unknown_ || !inside_.contains(outcome.command_id())) return;
  unknown_ = exclusive_ && !logged_ && static_cast<Errc>(outcome.code()) == Errc::outcome_unknown;
  if (!unknown_) inside_.erase(outcome.command_id());
  admit();
}

// The leader's own destruction has no command id in the log.
void ContentGate::follow(const Record& record) {
  if (!exclusive_ || inside_.empty()) return;
  const bool drops = !record.events().empty() && record.events(0).has_contents_dropped();
  if (!drops && !inside_.contains(record.origin().command_id())) return;
  logged_ = true;
  if (std::exchange(unknown_, false)) inside_.clear();
}

void ContentGate::admit() {
  while (!waiting_.empty()) {
    const bool fits = inside_.empty() || (!exclusive_ && waiting_.front().use == Use::shared);
    if (!fits && !unknown_) return;
    const Waiting next = std::move(waiting_.front());
    waiting_.pop_front();
    if (unknown_) {
      next.start(Refusal{Errc::unavailable, "a change of a secret or config still waits for the disk; try again"});
      continue;
    }
    inside_.insert(next.command);
    exclusive_ = next.use == Use::exclusive;
    logged_ = false;
    next.start({});
  }
}

}  // namespace skein
