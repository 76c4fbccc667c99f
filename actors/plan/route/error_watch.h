// ErrorWatch: which routes fail many requests, from what the entry nodes count. One owner, no threads.
//
// A verdict rests on the last 20 requests, or on those of the last 3 s if they are more; so a quiet route is judged,
// too. Earlier requests of a route that works make up what is usual. A new leader knows none.
#pragma once
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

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
  RequestCounts usual(const std::string& service_id) const;  // of all its routes

 private:
  struct Sample {
    std::int64_t at_ns = 0;
    RequestCounts counts;
  };
  struct Route {
    std::deque<Sample> recent;
    RequestCounts sum, usual;   // the former is that of `recent`
    std::int64_t since_ns = 0;  // 0: it works
    std::uint64_t since_index = 0;
    void drop_oldest();
  };

  std::map<std::string, Route> routes_;  // by key
};

}  // namespace skein::plan
