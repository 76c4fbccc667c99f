// PayloadRepair: fetches from other managers the payloads that the state needs and this manager cannot read.
//
//   PayloadsAsk: digests  -->  all other managers
//                         <--  PayloadsPart, from those that have some
//
// All payloads are read after a change of leader, after a snapshot or an incomplete append, and once an hour. Lost ones
// are requested again every ten seconds. A payload is verified by its digest, and stored only if the state still needs
// it, so an erased one does not return. Part of catching up (catch_up.h): on the log actor's thread.
#pragma once
#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "events/proto/raft.pb.h"
#include "events/views/payload_owners.h"

namespace skein {

class CatchUpHost;

class PayloadRepair {
 public:
  explicit PayloadRepair(CatchUpHost& host) : host_{host} {}

  void check_all_soon();
  void check(const std::string& digest);  // after a failed read
  void asked(const std::string& by, const PayloadsAsk& ask);
  void part(const PayloadsPart& part);
  void tick(const std::vector<std::string>& others);

 private:
  void begin_check(bool checks_all);
  void checked(std::vector<NeededPayload> unreadable);
  void stored(const Result<std::size_t>& count);

  CatchUpHost& host_;
  std::vector<std::string> others_;
  std::set<std::string> lost_;      // at the last check
  std::set<std::string> suspects_;  // for the next check
  std::string reported_;            // the owners of those that were lost at two checks in a row
  unsigned ticks_until_all_ = 0;    // 0: no check of all is planned
  unsigned ticks_until_retry_ = 0;
  bool is_checking_ = false;
};

}  // namespace skein
