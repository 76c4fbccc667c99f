// LogFollower: reads lines of the daemon's /skein/v2/log, in order, without gap or repetition.
//
// When the daemon stops, a follower connects again and continues after the last complete line. If the daemon has
// another log then, the follower ends with Errc::conflict. Blocks its thread.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "runtime/api/json/json_out.h"
#include "tools/skein/session.h"

namespace skein::cli {

// A record that was read. It identifies the log: after a restore or in a new swarm, its index means another record.
struct LogMark {
  std::uint64_t index = 0;  // 0: none
  std::string digest{};     // hexadecimal
};

struct EventLine {
  std::string text;  // without the newline
  Json json{};
  std::string position{};
  bool is_bookmark = false;  // the line is not an event
  LogMark mark{};
};

std::optional<EventLine> parse_event_line(std::string text);  // nullopt: not a JSON object

// conflict: the daemon's log does not have this record. unavailable: ask again later.
Result<void> check_same_log(Session& session, const LogMark& mark);

// Whether a manager answers. If it stops later, the follower waits for it.
bool is_served(Session& session);

class LogFollower {
 public:
  struct Options {
    std::vector<std::pair<std::string, std::string>> query{};  // parameters of the stream, without `follow` and `after`
    std::string after{};                                       // a position; empty: the query defines the start
    bool follow = false;
    LogMark mark{};          // the last record that was read; checked before each connection
    bool as_reader = false;  // as in EngineClient::Call
  };
  LogFollower(Session& session, Options options) : session_{session}, options_{std::move(options)} {}
  // Called with all lines that have arrived, including bookmarks: the first one has the start position. `take` returns
  // false to stop.
  using Take = std::function<bool(const std::vector<EventLine>& lines)>;
  Result<void> run(const Take& take);

 private:
  Result<void> read_once(const Take& take);

  Session& session_;
  Options options_;
};

}  // namespace skein::cli
