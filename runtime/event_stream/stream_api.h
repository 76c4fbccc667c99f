// StreamApi: GET /skein/v2/log, the event log as a stream (docs/user/stream.md), and /skein/v2/log/schema, the schema
// of its lines.
//
// Threads: any at once. Outlives the server that uses it.
#pragma once
#include <functional>
#include <memory>
#include <vector>

#include "actors/ports/gateway.h"
#include "runtime/event_stream/line_feed.h"
#include "runtime/http/router.h"

namespace skein {

class StreamApi {
 public:
  struct Options {
    std::function<std::shared_ptr<Gateway>()> gateway;  // nullptr while this node is not a manager
    const Clock& clock;
  };
  explicit StreamApi(Options options);
  StreamApi(const StreamApi&) = delete;
  StreamApi& operator=(const StreamApi&) = delete;

  static std::vector<Operation> operations();
  void add_to(Router& router) const;  // which this object outlives

 private:
  static std::vector<Handler<StreamApi>> handlers();
  static Result<Response> stream(const StreamApi& api, const Request& request);

  const Options options_;
  mutable LineFeeds feeds_{false}, readers_feeds_{true};
};

// Whether a request is for a stream without an end: the log or Docker's events. For ConnectionRules::lasts.
bool asks_to_follow(const Request& request);

}  // namespace skein
