// Router: finds the action for a method and a path.
//
// Patterns: "/services/{id}/update"; "{name...}" takes one or more segments (image names hold slashes), at most once a
// pattern. Every handler answers with and without a "/v1.41" prefix, which becomes Request::version. Handlers are tried
// in the order they were added, so add "/images/json" before "/images/{name...}/json". An unknown path or method is 404
// "page not found", as Docker answers both. A pattern that ends with "?key" or "?key=value" takes only requests with
// that parameter. HEAD is answered like GET. Threads: add() before use; find-and-run from any thread at once.
#pragma once
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/http/message.h"
#include "runtime/http/operation.h"

namespace skein {

using Action = std::function<Result<Response>(const Request&)>;
using Answer = std::function<Response(Request&)>;  // what a server needs: always a response

class Router {
 public:
  // Gets every request, also one for an unknown path. It answers itself, or calls `inner`.
  using Guard = std::function<Response(const Operation& operation, Request& request, const Answer& inner)>;

  // Runs in place of an action. It answers itself, or calls `action`.
  using Detour = std::function<Result<Response>(const Operation&, const Request&, const Action& action)>;

  void add(const Operation& operation, Action action);
  // A read without an action word, for a router without a guard. Both texts outlive the router.
  void add(std::string_view method, std::string_view pattern, Action action);
  // `context` outlives the router.
  template <class Context>
  void add(const std::vector<Handler<Context>>& handlers, const Context& context) {
    for (const Handler<Context>& handler : handlers)
      add(handler.operation, [&context, run = handler.run](const Request& request) { return run(context, request); });
  }
  void guard_with(Guard guard) { guard_ = std::move(guard); }
  // Runs after the guard, before any action that was found; its refusal is the answer.
  void check_with(std::function<Result<void>(const Request&)> check) { check_ = std::move(check); }
  void detour_with(Detour detour) { detour_ = std::move(detour); }

  Response answer(Request& request) const;
  // Sets the version and the captures of the request, as answer() does.
  const Operation& operation_of(Request& request) const;

 private:
  struct Entry {
    Operation operation;
    std::vector<std::string> pattern;
    std::string key, value;  // that the query must have; an empty value stands for any
    Action action;
  };
  const Entry* find(Request& request) const;
  Response run(const Entry* entry, const Request& request) const;

  std::vector<Entry> entries_;
  Guard guard_;
  Detour detour_;
  std::function<Result<void>(const Request&)> check_;
};

}  // namespace skein
