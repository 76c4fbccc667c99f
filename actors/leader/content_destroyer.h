// ContentDestroyer: destroys kept versions of secrets and configs when they expire, or when a user purges them.
//
// Never destroyed: a content that a file has, that a service's spec names, or that of a task which is to run. The
// content of a previous spec does not expire, but it is purged. References to removed files do not count.
// It looks only when the next version expires, when the cluster has changed, or when a service has changed that held
// an expired version. Part of the leadership actor; used on its thread only.
#pragma once
#include <chrono>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "actors/leader/admission.h"
#include "actors/leader/command_parts.h"
#include "events/domain/kept_contents.h"

namespace skein {

inline constexpr std::chrono::milliseconds kDestroyDelay{500};  // from a change to the look that follows it

class ContentDestroyer {
 public:
  ContentDestroyer(const CommandParts& parts, Admission& admission);
  ContentDestroyer(const ContentDestroyer&) = delete;
  ContentDestroyer& operator=(const ContentDestroyer&) = delete;

  void purge(const Submit& submit);         // PurgeSecret or PurgeConfig
  void follow(const FoldedRecord& record);  // after the admission has followed it

  struct Destruction {
    Decision decision;
    std::vector<std::string> remains;  // for people: each version that stays, and why
    std::set<std::string> holders;     // ids of the services for which they stay
  };

 private:
  void look_soon();
  void look();
  void look_at_expiry(std::int64_t at_ns);
  void destroy_expired();
  // Runs `decide` on the view's thread, then `use` on this one.
  void read(std::function<Destruction(const View&)> decide, std::function<void(const Destruction&)> use);
  void propose(const Decision& decision, Origin origin, Reply reply);

  const CommandParts& parts_;
  Admission& admission_;
  std::set<std::string> holders_;  // of expired versions, at the last look
  bool look_queued_ = false;
  bool destroying_ = false;
  bool changed_meanwhile_ = false;  // while destroying_
  std::int64_t timer_ns_ = 0;       // when the timer for the next expiry ends; 0: there is none
};

}  // namespace skein
