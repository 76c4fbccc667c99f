// RequestLog: reads the lines that HAProxy writes for requests, counts them by route, and stores them.
//
// HAProxy writes to a pipe that outlives the daemon, and never waits: what does not fit is lost, and named as a gap.
// Without requests there is no thread. Threads: any; one worker thread owns the state, and another runs searches.
// Design: docs/dev/design/requests.md.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "events/proto/routes.pb.h"
#include "events/proto/usage.pb.h"
#include "runtime/entry/request_files.h"
#include "runtime/entry/request_series.h"
#include "runtime/system/watcher.h"
#include "runtime/system/work_pool.h"

namespace skein::entry {

// Since the daemon has started.
struct RouteTotals {
  std::string host_path, service_name;
  std::map<std::uint32_t, std::uint64_t> by_status;
  RequestFigures figures;
  std::uint64_t sum_ms = 0;
};

class RequestLog {
 public:
  RequestLog(std::string folder, RequestBudget budget, const Clock& clock);  // the clock outlives it
  ~RequestLog();
  RequestLog(const RequestLog&) = delete;
  RequestLog& operator=(const RequestLog&) = delete;
  RequestLog(RequestLog&&) = delete;
  RequestLog& operator=(RequestLog&&) = delete;

  void follow(std::shared_ptr<const RouteChanges> changes);
  void read_from(UniqueFd pipe);  // after the rest of the former one. Empty: there is no proxy
  void note_lost(std::uint64_t count);
  void clear();  // the files too

  // The part of the answer that is about requests. Does not block.
  void ask(UsageRequest request, std::function<void(const NodeUsage&)> answer);
  // These three block.
  void end_answers();  // waits for those that are under way; later searches get none
  std::map<std::string, RequestFigures> take_unreported();  // by key: since the last call, or the route's last change
  std::vector<RouteTotals> totals();

 private:
  struct Route {
    RouteTotals totals = {};
    RequestFigures unreported = {};
    RequestSeries series = {};
    bool logs_nothing = true;
    std::int64_t since_ns = 0, gone_ns = 0;  // the latter is 0 while it exists
  };
  void count_stored();
  void await_lines();
  void drain();
  void take_lines();
  bool count(std::string_view line);  // true: it is to be stored
  void store(std::string_view lines);
  void expire_later();
  NodeUsage usage_for(const UsageRequest& request) const;

  const std::string folder_;
  const RequestBudget budget_;
  const Clock& clock_;
  RequestFiles files_{folder_, budget_};
  std::map<std::string, Route, std::less<>> routes_;  // by key
  UniqueFd pipe_;
  std::string unread_;      // the beginning of a line
  std::uint64_t lost_ = 0;  // requests that no line of the files stands for yet
  bool awaits_expiry_ = false, is_failing_ = false;
  std::unique_ptr<Watcher> watcher_;
  WorkPool searcher_{1};
  WorkPool owner_{1};
};

}  // namespace skein::entry
