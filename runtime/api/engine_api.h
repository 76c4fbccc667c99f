// EngineApi: Docker's Engine API over this node and its cluster; what the stock docker CLI talks to.
//
// Is: the table of handlers and the headers every response carries. Is not: a server; hand answer() to an HttpServer:
//   HttpServer server{{.rules = {.answer = api.answer(), .headers = api.headers()}}};
// Holds references to all of its options: they outlive it, and it outlives the server. Threads: any at once.
// Source: Docker Engine API v1.47; engine-api.md in docs/dev/design says what is covered.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "runtime/api/access_checks.h"
#include "runtime/http/response_writer.h"
#include "runtime/http/router.h"

namespace skein {

struct ApiContext;
class ClaimRegistry;
class Clock;
class ContainerDirectory;
struct ContainerRecord;
class Gateway;
class ImageStore;
class LiveContainers;
class LocalNetworks;
class NodeControl;
class StandaloneContainers;
class Rng;
class Volumes;

class EngineApi {
 public:
  struct Options {
    ImageStore& images;
    const ContainerDirectory& containers;
    LiveContainers& live;
    Volumes& volumes;
    StandaloneContainers& standalone;
    ClaimRegistry& claims;
    LocalNetworks& networks;
    NodeControl& node;
    std::function<std::shared_ptr<Gateway>()> gateway;  // nullptr while this node is not a manager
    const Clock& clock;
    Rng& rng;  // real chance: makes join tokens' secrets and unlock keys. Used by many threads
    AccessChecks checks = {};
  };
  explicit EngineApi(Options options);
  ~EngineApi();

  static std::vector<Operation> operations();
  Router& router();  // for a guard and further handlers; before the first request
  const ApiContext& context() const;

  Answer answer() const;  // valid as long as this object
  HeaderList headers() const;
  // In `docker events`: the daemon has read its configuration again. Any thread.
  void tell_reload(std::map<std::string, std::string> settings) const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace skein
