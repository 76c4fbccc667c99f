// ManagerKeys: carries out on this manager what the log says about the lock over the keys on its disk.
//
// follow() is ManagerParts::on_change: called by the actor that folds the log, so once a command that turned the lock
// is answered, this manager is locked. Its work is a few small files, and only when something changed. While an old log
// is folded again after a start, the lock stands as it is: it must not be opened for a moment because it once was, and
// the key of an earlier lock is erased. It is followed from begin() on, and not before the state holds all that the log
// had at the start. Threads: as NodeSystem calls. Errors: to the daemon's log; what
// could not be written is tried again at the next change or start.
#pragma once
#include <string>

#include "events/store/event_log.h"
#include "events/views/view.h"
#include "runtime/identity/key_lock.h"

namespace skein {

class ManagerKeys {
 public:
  // All of it outlives this.
  struct Parts {
    EventLog& log;
    KeyLock& lock;
    NodeIdentity& identity;
  };
  explicit ManagerKeys(Parts parts) : parts_{parts}, newest_{parts.log.last()} {}

  void restart(const View& from);  // what follow() goes on from; again when the log of the start is folded
  void follow(const Change& change);
  void begin(const View& now);  // inside Gateway::read, so that it comes in order with follow()

 private:
  void look_at_lock(const View& now);
  void turn_lock(const Cluster& cluster);

  const Parts parts_;
  const LogIndex newest_;            // of the log at the start
  bool begun_ = false;               // somebody wants the lock to be followed
  bool follows_ = false;             // and the state is new enough
  std::string payload_ = "unknown";  // of the unlock key that was followed last
};

}  // namespace skein
