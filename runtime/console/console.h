// Console: shows the cluster in a browser: serves a page and its data, for now or any moment of the past.
//
// It is read-only: it answers only GET requests, and these change nothing. It is not a server: pass answer() to
// a ListenerGuard. The data handlers may change with the page; other programs use the Engine API and the event
// stream. Threads: any at once. A page that waits for changes occupies its connection's thread.
#pragma once
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "actors/ports/gateway.h"
#include "actors/ports/log_audit.h"
#include "runtime/http/router.h"

namespace skein {

struct ApiContext;

class Console {
 public:
  struct Options {
    std::function<std::shared_ptr<Gateway>()> gateway;  // nullptr while this node is not a manager
    std::function<std::shared_ptr<LogAudit>()> audit;   // likewise
    Answer engine;                                      // EngineApi::answer(), for logs and this node's containers
    const ApiContext& api;                              // outlives the console
  };
  explicit Console(Options options);
  Console(const Console&) = delete;
  Console& operator=(const Console&) = delete;

  static std::vector<Operation> operations();
  void guard_with(Router::Guard guard) { router_.guard_with(std::move(guard)); }  // before the first request

  Answer answer() const {  // valid as long as this object
    return [this](Request& request) { return router_.answer(request); };
  }

 private:
  const Options options_;
  Router router_;
};

}  // namespace skein
