// BeginningTransfer: how a manager that never had the dropped records gets the snapshot with which the log begins
// (events/store/log_beginning.h).
//
//   BeginningAsk: bytes from an offset  -->  any other manager
//                                       <--  BeginningPart, or that it does not have this beginning
//
// Managers keep different hashes in it, so all parts come from one of them. The whole is compared with the logged
// decision before it is stored. Part of catching up (catch_up.h): on the log actor's thread.
#pragma once
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/manager/request_timer.h"
#include "events/proto/retention.pb.h"
#include "events/store/event_log.h"

namespace skein {

class CatchUpHost;

class BeginningTransfer {
 public:
  explicit BeginningTransfer(CatchUpHost& host) : host_{host} {}
  void fetch(const DroppedRecords& dropped);  // nothing if a transfer is under way
  void asked(const std::string& by, const BeginningAsk& ask);
  void part(const std::string& by, const BeginningPart& part);
  void tick(const std::vector<std::string>& others);
  bool fetching() const { return fetch_.has_value(); }

 private:
  struct Offered {
    std::uint64_t index = 0;
    std::string bytes, digest;
  };
  struct Fetch {
    DroppedRecords dropped;
    std::size_t asked = 0;  // managers, so far
    std::string from = {};  // empty: the next one is to be asked
    std::string bytes = {}, digest = {};
    RequestTimer timer = {};
    bool storing = false;
  };
  static std::shared_ptr<const Offered> load(const EventLog& log, std::uint64_t index);
  void answer(const std::string& to, const BeginningAsk& ask);
  void ask();
  void store();

  CatchUpHost& host_;
  std::shared_ptr<const Offered> offered_;  // while somebody takes from it
  unsigned unused_ticks_ = 0;
  bool loading_ = false;
  std::optional<Fetch> fetch_;
};

}  // namespace skein
