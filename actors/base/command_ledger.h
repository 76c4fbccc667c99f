// CommandLedger: makes repeating a command harmless. A command id is carried out once; a repeat hears the outcome of
// the first, whether that is known already or still under way.
//
// If the caller has chosen the id, another command with the same id is refused (events/domain/command_fingerprint.h).
// Refusals are not remembered: nothing happened, so trying again is a new try. The memory follows the log (Origin
// .command_id), so it holds across leaders; how many are kept is CommandMemory's to say. Reports of accesses are
// remembered apart, so that they displace no commands of users. Not an actor, not thread-safe.
#pragma once
#include <string>
#include <unordered_map>
#include <vector>

#include "actors/base/messages.h"
#include "actors/base/world.h"
#include "events/domain/command_fingerprint.h"
#include "events/views/access_memory.h"
#include "events/views/command_memory.h"

namespace skein {

class CommandLedger {
 public:
  void start(const LeaderSeed& seed, WorldPtr world);
  void follow(const FoldedRecord& record);

  // conflict: an earlier command has this id, and differs.
  Result<void> check_id(const Command& command);
  std::string fingerprint(const Command& command);  // empty: the edge has made its id

  // The outcome of an earlier command with this id; nullptr if there is none.
  const RememberedCommand* find(const std::string& command_id) const;

  // The answer to a command of this term whose record may yet be committed; nullptr: there is none. Carrying it out
  // again would do it twice.
  const Outcome* find_unknown(const std::string& command_id) const;

  // True: the first of its id, carry it out. False: another is under way, `reply` waits for its outcome.
  bool begin(const Command& command, Reply reply);
  // Answers all that wait for the command.
  void end(const Outcome& outcome);
  // The lead was lost: nobody will answer what is under way.
  void lose_all(const std::string& why);

 private:
  struct UnderWay {
    std::string request_digest;
    std::vector<Reply> replies;
  };
  struct Unknown {
    std::string request_digest;
    Outcome outcome;
  };
  void read_keys();
  bool is_other_command(const Command& command);

  WorldPtr world_;
  ClusterPtr cluster_;
  std::string value_key_payload_;
  bool has_read_keys_ = false;
  std::vector<FingerprintKey> keys_;  // the first is for new fingerprints
  CommandMemory done_;
  AccessMemory accesses_;
  std::unordered_map<std::string, UnderWay> under_way_;
  std::unordered_map<std::string, Unknown> unknown_;
};

}  // namespace skein
