// What a worker sends in its session, given to the decisions and plans of the leader that read it.
#include <google/protobuf/text_format.h>

#include "actors/plan/catalog/catalog_updates.h"
#include "actors/plan/network/network_updates.h"
#include "events/base/check.h"
#include "events/domain/access.h"
#include "events/domain/node.h"
#include "events/domain/task.h"
#include "events/proto/wire.pb.h"
#include "runtime/api/json/node_json.h"
#include "runtime/catalog/answers.h"
#include "tests/fuzz/fuzz.h"

namespace skein {
namespace {

template <class Message>
Message session_message(const std::string& text) {
  Message message;
  CHECK(google::protobuf::TextFormat::ParseFromString(text, &message));
  return message;
}

std::string from_agent(const std::string& text) { return session_message<wire::FromAgent>(text).SerializeAsString(); }

// A leader's knowledge of one worker with one task, on an attachable network.
class SessionLeader {
 public:
  SessionLeader() {
    static const auto kNetwork = std::make_shared<const Network>(
        session_message<Network>(R"(id: "net" spec { name: "blue" driver: "overlay" attachable: true })"));
    static const auto kNode = session_message<Node>(R"(id: "n1" revision: 1 description { hostname: "one" })");
    static const auto kTask = session_message<Task>(
        R"(id: "t1" revision: 1 node_id: "n1" service_id: "s1" desired: TASK_RUNNING status { state: TASK_ASSIGNED })");
    static const auto kService = session_message<Service>(R"(id: "s1" endpoint { ports { published_port: 80 } })");
    node_ = kNode;
    task_ = kTask;
    networks_.set_network(kNetwork);
    catalog_.set_service(kService);
    tell_plans();
  }

  void hello(const wire::AgentHello& hello) {
    DescribeNode describe;
    describe.set_node_id(node_.id());
    *describe.mutable_description() = hello.description();
    change_node(node::decide(node_, describe, {WallTime{1}, rng_}));
    for (AttachedContainer container : hello.attached()) {
      const auto networks = networks_.attachable(container.networks());
      if (!networks || networks_.is_held_elsewhere(node_.id(), container.id())) continue;
      container.mutable_networks()->Assign(networks->begin(), networks->end());
      change_node(node::attach(node_, container));
    }
    (void)dump(node_to_json(node_, ""));
  }

  void report(const TaskReport& report) {
    const TaskState before = task_.status().state();
    if (const auto decision = task::observe(task_, report.status()))
      for (const Event& event : decision->events) task::evolve(task_, event, {2, 2});
    CHECK(task_.status().state() >= before, "the observed state only grows");
    if (report.has_failure()) (void)access::failure_described(task_.id(), report.failure());
  }

  void report(const CatalogReport& report) { catalog_.reported(node_.id(), report); }

  // What other nodes are told, and what their catalogs then answer.
  void tell_others() {
    tell_plans();
    networks_.listen(node_.id());
    (void)networks_.take();
    (void)catalog_.take();
    catalog::CatalogState state;
    CatalogChanges whole = catalog_.whole();
    whole.set_index(1);
    for (const CatalogChanges& part : plan::in_parts(std::move(whole), 1000)) state.apply(part);
    for (const char* path : {"/v1/catalog/services", "/v1/health/service/web"}) {
      Request request;
      request.method = "GET";
      request.target = *parse_target(path);
      CHECK(catalog::answer(state, request, {node_.id(), 0}).status >= 200);
    }
  }

 private:
  void change_node(const Result<Decision>& decision) {
    if (!decision) return;
    for (const Event& event : decision->events) node::evolve(node_, event, {2, 2});
  }
  void tell_plans() {
    static const auto kSpec = std::make_shared<const SpecVersion>();
    networks_.set_node(node_);
    networks_.set_task(task_, *kSpec);
    catalog_.set_node(node_);
    catalog_.set_task(task_, kSpec);
  }

  SeededRng rng_{1};
  Node node_;
  Task task_;
  plan::CatalogUpdates catalog_;
  plan::NetworkUpdates networks_;
};

SKEIN_FUZZ(session_messages,
           from_agent(R"(hello { addr: "10.0.0.1" description { hostname: "two" engine_labels { key: "a" value: "b" } }
                                 attached { id: "c1" name: "c" networks { network_id: "blue" aliases: "a" } } })"),
           from_agent(R"(reports { reports { task_id: "t1" status { state: TASK_RUNNING message: "started" pid: 7 } }
                                   reports { task_id: "t1" status { state: TASK_FAILED error: "exit 1" }
                                             failure { memory_pressure_percent: 1 } } })"),
           from_agent(R"(catalog_report { complete: true gone: "c2" images { task_id: "t1" variables: "SERVICE_NAME=a" }
                           containers { id: "c1" name: "c" passing: true services { name: "web" tags: "a" port: 80
                                        address: "10.0.0.1" meta { key: "a" value: "b" } } } })"),
           from_agent(R"(access_report { id: "r" what { dropped { count: 1 } accesses { id: "c1" access {
                           action: "container exec" name: "c" mounts: "/:/host" program: "sh" } } } })")) {
  wire::FromAgent message;
  const google::protobuf::LogSilencer silence;  // about texts that are not UTF-8
  if (!message.ParseFromArray(input.data(), static_cast<int>(input.size()))) return;
  SessionLeader leader;
  if (message.has_hello()) leader.hello(message.hello());
  for (const TaskReport& report : message.reports().reports()) leader.report(report);
  if (message.has_catalog_report()) leader.report(message.catalog_report());
  if (message.has_access_report()) (void)access::decide(message.access_report().what());
  leader.tell_others();
}
SKEIN_FUZZ_LARGE(session_messages, fuzz::nested("\xfb\x01", "", "\xfc\x01"),  // groups of an unknown field
                 from_agent("hello { description { hostname: '" + fuzz::repeated("a") + "' } }"),
                 from_agent("reports {" + fuzz::repeated("reports { status { state: TASK_RUNNING } }", 20'000) + "}"),
                 from_agent("catalog_report {" + fuzz::repeated("containers { id: 'c' }", 20'000) + "}"),
                 from_agent("catalog_report { images { task_id: 't1' variables: 'SERVICE_TAGS=" +
                            fuzz::repeated("a,", 30'000) + "' } }"),
                 from_agent("access_report { what {" + fuzz::repeated("accesses {}", 20'000) + "} }"))

}  // namespace
}  // namespace skein
