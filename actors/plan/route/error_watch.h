// ErrorWatch: which routes fail many requests or have become slow, from what the entry nodes count. One owner, no
// threads.
//
// A verdict rests on the last 20 requests, or on those of the last 3 s if they are more; so a quiet route is judged,
// too. Earlier requests of a route that works make up what is usual. A new leader knows none. Times that have lasted
// for an hour become the usual ones.
#pragma once
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "events/domain/request_times.h"
#include "events/proto/routes.pb.h"

namespace skein::plan {

struct RequestCounts {
  std::uint64_t requests = 0, failed = 0;
};

class ErrorWatch {
 public:
  // Former tasks may have failed the requests so far, so a route that has changed is judged anew.
  void follow(const RouteChanges& changes);
  void count(const RouteTraffic& traffic, std::int64_t now_ns, std::uint64_t index);

  std::vector<RouteErrors> failing(std::int64_t now_ns) const;
  std::vector<SlowRoute> slow(std::int64_t now_ns) const;
  RequestCounts usual(const std::string& service_id) const;  // of all its routes

 private:
  struct Sample {
    std::int64_t at_ns = 0;
    RequestCounts counts;
    RequestTimes times;
  };
  struct Onset {
    std::int64_t ns = 0;  // 0: the condition does not hold
    std::uint64_t index = 0;
    void update(bool holds, const Onset& now) { *this = !holds ? Onset{} : ns == 0 ? now : *this; }
  };
  struct Route {
    std::deque<Sample> recent;
    RequestCounts sum, usual;  // the former is that of `recent`
    RequestTimes times, usual_times;
    Onset failing, slow;
    void drop_oldest();
  };

  std::map<std::string, Route> routes_;  // by key
};

}  // namespace skein::plan
