// ContentGate: orders the commands that name contents of secrets and configs against those that change what exists.
//
//   shared      a service's creation, update or rollback; the removal of a file
//   exclusive   a new version, a restored one, the destruction of old ones
//
// Commands enter in the order in which they ask, and leave when they have ended, which is after their record was
// folded. So no spec is pinned to a content that has just been replaced, and none names one that is being destroyed.
// Part of the leadership actor; used on its thread only.
#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <set>
#include <string>

#include "events/base/result.h"
#include "events/proto/commands.pb.h"
#include "events/proto/record.pb.h"

namespace skein {

class ContentGate {
 public:
  enum class Use : std::uint8_t { shared, exclusive };
  // Called once, possibly inside enter(). Refused (unavailable): the outcome of an exclusive command is unknown. Its
  // command must end in any case, and not inside this call.
  using Start = std::function<void(const Result<void>&)>;

  void enter(const std::string& command, Use use, Start start);
  void ended(const Outcome& outcome);  // of any command
  void follow(const Record& record);

 private:
  struct Waiting {
    std::string command;
    Use use;
    Start start;
  };
  void admit();

  std::deque<Waiting> waiting_;
  std::set<std::string> inside_;  // command ids
  bool exclusive_ = false;        // the one that is inside
  bool logged_ = false;           // its record was folded
  bool unknown_ = false;          // it has ended, but its record may still be committed in this term
};

}  // namespace skein
