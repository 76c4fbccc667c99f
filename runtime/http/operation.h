// Operation: all that is declared about one thing that a client can ask for, on any socket.
//
// Routers, rules, auditors' rights, the log of accesses and the tables in docs/user/engine.md use these rows and
// nothing else; `skeind operations` prints them. Plain values; their texts are literals.
#pragma once
#include <string_view>
#include <vector>

#include "runtime/http/message.h"

namespace skein {

// Decides whether rules apply, and when the operation is logged as an access. With `--log-access all`, all but `quiet`
// are always logged.
enum class Effect : unsigned char {
  quiet,     // reads; never logged, because clients repeat it by themselves
  read,      // reads; logged if it is denied to an auditor
  disclose,  // reads output or files; rules apply, and it is logged if it is denied
  step,      // part of another operation; rules apply, and it is logged if it is refused
  command,   // changes the cluster; rules apply. The log has the command, or an access with its refusal
  act,       // changes this node, or shows what only few may see; rules apply, and it is logged
  refused,   // Docker has it and this daemon does not; logged
};
constexpr bool has_rules(Effect effect) { return effect >= Effect::disclose && effect <= Effect::act; }

// What the operation is about, if the path or the query names it. The handler tells others to the Permit.
struct RequestSubject {
  enum class Kind : unsigned char { none, name, container, exec, image, volume, network, service, task };
  Kind kind = Kind::none;          // `name`: something without labels, or a command whose labels are checked later
  std::string_view named_by = {};  // a capture of the path, or "?key" for a parameter
};
inline constexpr RequestSubject kById{RequestSubject::Kind::name, "id"}, kByName{RequestSubject::Kind::name, "name"};
inline constexpr RequestSubject kContainerId{RequestSubject::Kind::container, "id"},
    kExecId{RequestSubject::Kind::exec, "id"};
inline constexpr RequestSubject kImageName{RequestSubject::Kind::image, "name"},
    kVolumeName{RequestSubject::Kind::volume, "name"};
inline constexpr RequestSubject kNetworkId{RequestSubject::Kind::network, "id"},
    kServiceId{RequestSubject::Kind::service, "id"};
inline constexpr RequestSubject kTaskId{RequestSubject::Kind::task, "id"};

enum class Body : unsigned char { none, json, archive };  // only an archive may exceed Request::kBodyBytesMax
enum class Readers : unsigned char { users, auditors };   // `auditors`: they may ask, too

struct Operation {
  std::string_view method;  // "gRPC" for a call of the control socket
  std::string_view path;    // a pattern of the router, or the name of the call
  std::string_view action;  // in docker's words: "container kill"
  Effect effect = Effect::read;
  RequestSubject subject = {};
  Body body = Body::none;
  Readers readers = Readers::users;
};

template <class Context>
struct Handler {
  Operation operation;
  Result<Response> (*run)(const Context&, const Request&) = nullptr;
};

template <class Context>
std::vector<Operation> operations_of(const std::vector<Handler<Context>>& handlers) {
  std::vector<Operation> operations;
  operations.reserve(handlers.size());
  for (const Handler<Context>& handler : handlers) operations.push_back(handler.operation);
  return operations;
}

}  // namespace skein
