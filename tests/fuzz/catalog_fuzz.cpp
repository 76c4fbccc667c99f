// What readers of the catalog may send: filters, requests and questions by DNS.
#include <nlohmann/json.hpp>

#include "events/base/check.h"
#include "runtime/catalog/answers.h"
#include "runtime/catalog/blocking_query.h"
#include "runtime/catalog/dns_reply.h"
#include "runtime/catalog/filter.h"
#include "tests/fuzz/fuzz.h"

using skein::fuzz::bytes;
using skein::fuzz::nested;
using skein::fuzz::repeated;

namespace skein::catalog {
namespace {

const CatalogState& small_catalog() {
  static const CatalogState kState = [] {
    CatalogChanges changes;
    changes.set_complete(true);
    changes.set_index(1);
    changes.add_nodes()->set_id("n1");
    changes.mutable_nodes(0)->set_addr("192.0.2.1");
    changes.add_containers()->set_node_id("n1");
    changes.mutable_containers(0)->set_passing(true);
    CatalogService& service = *changes.mutable_containers(0)->add_services();
    service.set_name("web");
    service.add_tags("v1");
    CatalogState state;
    state.apply(changes);
    return state;
  }();
  return kState;
}

}  // namespace
}  // namespace skein::catalog

SKEIN_FUZZ(catalog_filter, R"(Service.Tags contains "v1" and not Node.Meta["os"] == `linux` or (Checks is not empty))",
           R"("v1" not in Tags and Name matches "^a(b|c)*$")") {
  using namespace skein::catalog;
  const auto element = nlohmann::json::parse(R"({"Tags": ["v1"], "Name": "web", "Node": {"Meta": {"os": "linux"}},
                                                 "Service": {"Tags": []}, "Checks": [{"Status": "passing"}]})");
  if (const auto filter = parse_filter(std::string{input}, element)) (void)(*filter)(element);
}
SKEIN_FUZZ_LARGE(catalog_filter, nested("(", "Name==a", ")", 4000), repeated("not ", 2000) + "Name==a",
                 repeated("Name==a or ", 700) + "Name==a", repeated(R"(Name matches `\pL{400}` or )", 200) + "Name==a")

SKEIN_FUZZ(catalog_request, "/v1/health/service/web?passing=1&tag=v1&index=7&wait=1m30s",
           "/v1/catalog/services?filter=ServiceName==web&node-meta=a:b&pretty", "/v1/agent/service/x:y:80?hash=1") {
  using namespace skein;
  auto target = parse_target(input);
  if (!target) return;
  Request request;
  request.method = "GET";
  request.target = std::move(*target);
  if (const auto query = catalog::blocking_query(request.target.query))
    CHECK(query->wait.count() >= 0 && query->wait.count() <= 600'000, "a wait has a bound");
  CHECK(catalog::answer(catalog::small_catalog(), request, {"n1", 0}).status >= 200);
}
SKEIN_FUZZ_LARGE(catalog_request, "/v1/catalog/nodes?wait=" + repeated("-") + "1s",
                 "/v1/catalog/nodes?" + repeated("node-meta=a:b&", 4000),
                 "/v1/health/service/web?" + repeated("tag=v1&"))

SKEIN_FUZZ(catalog_dns, bytes("\x12\x34\x01\0\0\1\0\0\0\0\0\0\3web\7service\6consul\0\0\x21\0\1"),
           bytes("\x12\x34\x01\0\0\1\0\0\0\0\0\0\4_web\4_tcp\6consul\0\0\x21\0\1"),
           bytes("\x12\x34\x01\0\0\1\0\0\0\0\0\1\1"
                 "1\1"
                 "2\1"
                 "0\3"
                 "192\7in-addr\4arpa\0\0\x0c\0\1\0\0\x29\x10\0\0\0\0\0\0\0")) {
  using namespace skein::catalog;
  std::mt19937 random{1};
  CHECK(dns_reply(small_catalog(), std::string{input}, true, random).size() <= 65535, "an answer fits");
  (void)dns_reply(small_catalog(), std::string{input}, false, random);
}
