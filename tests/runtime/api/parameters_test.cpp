// Every parameter that Docker documents is honoured or refused by its name (parameter_table.h says how that is seen).
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <map>
#include <regex>
#include <sstream>

#include "tests/runtime/api/parameter_table.h"
#include "tests/runtime/api/world.h"

namespace skein {
namespace {

Event file_event(bool secret, const std::string& id, const std::string& name) {
  Event event = event_about(id);
  FileSpec& spec =
      secret ? *event.mutable_secret_created()->mutable_spec() : *event.mutable_config_created()->mutable_spec();
  spec.set_name(name);
  spec.set_payload("pay");
  return event;
}

// A swarm with something of everything, so that a filter has something to leave out.
struct FullWorld : ApiWorld {
  FullWorld() {
    found_swarm();
    node.data_root = "/proc/none";  // builds and prunes must not touch the files of a daemon
    gateway->on_submit = [](const Command&) { return Outcome{}; };
    gateway->payloads["pay"] = "hello";
    gateway->append(file_event(true, "secretidsecretidsecretid1", "key"));
    gateway->append(file_event(false, "configidconfigidconfigid1", "conf"));
    Event back = event_about("networkidnetworkidnetwor1");
    back.mutable_network_created()->mutable_spec()->set_name("back");
    back.mutable_network_created()->mutable_spec()->set_driver("overlay");
    gateway->append(back);
    Event locked = event_about("obm3qfqspv0gati3pkiu96jdl");
    *locked.mutable_cluster_spec_changed()->mutable_spec() = locked_spec();
    gateway->append(locked);
    images.images[0].os = "linux", images.images[0].architecture = "amd64";
    images.images[0].config.exposed_ports = {"80/tcp"};
    images.images.emplace_back().id = "sha256:nameless";
    run_guests();
    make_files();
    clock.at = WallTime{1'795'400'000 * kSecondNs};  // after all that happened: /events ends
  }

  // All that can be seen of a request: its answer, and what was asked of the cluster, the node and its stores.
  std::string look(const DocumentedRoute& route, const std::string& target, const nlohmann::json& body,
                   Headers headers = {}) {
    headers.insert(route.with.begin(), route.with.end());
    const Answer answer = ask(route.method, target, body.is_null() ? std::string{} : body.dump(), headers);
    status = answer.status;
    text = answer.body;
    std::ostringstream all;
    all << answer.status << answer.content_type << answer.body << images.asked;
    for (const Command& command : gateway->commands) all << command.DebugString();
    for (const ContainerRecord& container : containers.containers)
      all << (container.standalone ? stored_task(*container.standalone) : *container.task).DebugString();
    all << live.asked << containers.asked << plain.volumes_removed_of;
    for (const Volume& volume : volumes.list()) all << volume.name;
    return without_chance(all.str() + text_of(node.last_init) + text_of(node.last_join));
  }
  int status = 0;
  std::string text;

 private:
  static std::string text_of(const SwarmInit& init) {
    return fmt::format("{} {} {} {} {} {} {} {}", init.listen_addr, init.advertise_addr, init.data_path_addr,
                       init.data_path_port, init.subnet_size, init.force_new_cluster,
                       fmt::join(init.default_addr_pool, ","), init.spec.DebugString());
  }
  static std::string text_of(const SwarmJoin& join) {
    return fmt::format("{} {} {} {} {}", join.listen_addr, join.advertise_addr, join.data_path_addr, join.join_token,
                       fmt::join(join.remote_addrs, ","));
  }
  ClusterSpec locked_spec() const {
    ClusterSpec spec;
    gateway->read([&](const View& view) { spec = view.cluster()->spec(); });
    spec.set_auto_lock_managers(true);
    return spec;
  }
  // What differs between two worlds in any case.
  std::string without_chance(const std::string& seen) const {
    static const std::regex kTime{R"("CreatedAt":"[^"]*")"};
    std::string out = std::regex_replace(seen, kTime, "");
    for (std::size_t at; (at = out.find(folder.file(""))) != std::string::npos;) out.erase(at, folder.file("").size());
    return out;
  }
  // Containers of `docker run`: "guest" is on the network "back" and does not run, "busy" runs.
  void run_guests() {
    AssignedTask guest;
    guest.set_id("guesttaskguesttaskguestta1");
    guest.set_service_name("guest");
    guest.mutable_spec()->mutable_container()->set_image("bb:1");
    guest.add_networks()->set_network_id("networkidnetworkidnetwor1");
    (void)plain.create(spec_of_stored(guest));
    guest.set_id("busytaskbusytaskbusytaskb1");
    guest.set_service_name("busy");
    guest.clear_networks();
    containers.lines[*plain.create(spec_of_stored(guest))] = {{false, {}, "earlier\n"}};
    (void)plain.run(*containers.find("busy"), {ContainerCommand::Kind::start});
    live.on_stop = [this](const std::string& id) {
      for (ContainerRecord& each : containers.containers)
        if (each.id == id) each.running = false;
    };
    live.usage_now.cpu_ns = 7;
    (void)live.make_exec("busy", {.argv = {"true"}, .out = true, .err = true});
  }
  // Files of every container, and volumes with and without a name.
  void make_files() {
    live.folder = folder.file("root");
    std::filesystem::create_directories(live.folder + "/data");
    (void)volumes.create({.name = "data", .mountpoint = {}, .options = {}, .labels = {}});
    (void)volumes.create({.name = "nameless", .mountpoint = {}, .options = {}, .labels = {}, .anonymous = true});
  }
};

std::string encoded(const std::string& text) {
  std::string out;
  for (const char c : text) out += fmt::format("%{:02X}", static_cast<unsigned char>(c));
  return out;
}

// `target` with one query parameter set anew.
std::string with_query(const std::string& target, const std::string& name, const std::string& value) {
  const std::size_t mark = std::min(target.find('?'), target.size());
  std::string out = target.substr(0, mark) + "?" + name + "=" + encoded(value);
  std::istringstream pairs{target.substr(std::min(mark + 1, target.size()))};
  for (std::string pair; std::getline(pairs, pair, '&');)
    if (!pair.starts_with(name + "=")) out += "&" + pair;
  return out;
}

// Letters and digits alone, so that "SigningCAKey" is found in "a signing CA key".
std::string squeezed(const std::string& text) {
  std::string out;
  for (const char c : text)
    if (std::isalnum(static_cast<unsigned char>(c)) != 0)
      out.push_back(static_cast<char>(std::tolower(static_cast<unsigned char>(c))));
  return out;
}

// Names the parameter, what holds it, or the value.
bool names(const std::string& message, const Parameter& parameter) {
  const std::string heard = squeezed(message);
  if (!parameter.called.empty() && heard.find(squeezed(parameter.called)) != std::string::npos) return true;
  std::istringstream parts{parameter.name};
  for (std::string part; std::getline(parts, part, '.');)
    if (part != "TaskTemplate" && part != "Spec" && heard.find(squeezed(part)) != std::string::npos) return true;
  return parameter.value.is_string() && heard.find(squeezed(parameter.value.get<std::string>())) != std::string::npos;
}

std::string target_with(const DocumentedRoute& route, const Parameter& parameter) {
  if (parameter.place == Parameter::Place::body || parameter.place == Parameter::Place::header) return route.target;
  const std::string value = parameter.value.get<std::string>();
  if (parameter.place == Parameter::Place::query) return with_query(route.target, parameter.name, value);
  return with_query(route.target, "filters", nlohmann::json{{parameter.name, {value}}}.dump());
}

nlohmann::json body_with(const DocumentedRoute& route, const Parameter& parameter, const nlohmann::json& value) {
  nlohmann::json body = route.send;
  if (parameter.place == Parameter::Place::body) put_at(body, parameter.name, value);
  return body;
}

Headers headers_with(const Parameter& parameter) {
  if (parameter.place != Parameter::Place::header) return {};
  return {{parameter.name, parameter.value.get<std::string>()}};
}

bool is_registered(const std::string& name) {
  const testing::UnitTest& all = *testing::UnitTest::GetInstance();
  for (int i = 0; i < all.total_test_suite_count(); ++i)
    for (int j = 0; j < all.GetTestSuite(i)->total_test_count(); ++j)
      if (name == std::string{all.GetTestSuite(i)->name()} + "." + all.GetTestSuite(i)->GetTestInfo(j)->name())
        return true;
  return false;
}

std::vector<DocumentedRoute> documented_routes() {
  return read_parameter_table(SKEIN_TEST_DATA "/api/parameters.json");
}

// `before`: what is seen without the parameter; `refused`: so is the request.
void expect_honoured_or_refused(const DocumentedRoute& route, const Parameter& parameter, const std::string& before,
                                bool refused) {
  SCOPED_TRACE(route.method + " " + route.pattern + ": " + parameter.name);
  FullWorld asked;
  const std::string after = asked.look(route, target_with(route, parameter),
                                       body_with(route, parameter, parameter.value), headers_with(parameter));
  if (!parameter.no_effect.empty()) {
    EXPECT_EQ(before, after) << "said to have no effect: " << parameter.no_effect;
  } else if (asked.status >= 400 && asked.status != 404 && !refused) {
    EXPECT_TRUE(names(asked.text, parameter)) << "refused without its name: " << asked.text;
  } else {
    EXPECT_NE(before, after) << "is silently ignored";
  }
}

void expect_all_honoured_or_refused(const DocumentedRoute& route) {
  SCOPED_TRACE(route.method + " " + route.pattern);
  FullWorld world;
  const std::string before = world.look(route, route.target, route.refused ? nlohmann::json::object() : route.send);
  EXPECT_EQ(world.status == 501, route.refused) << world.text;
  EXPECT_EQ(world.text.find("page not found"), std::string::npos) << "there is no such route";
  for (const Parameter& parameter : route.parameters) {
    if (parameter.shown_by.empty())
      expect_honoured_or_refused(route, parameter, before, world.status >= 400);
    else
      EXPECT_TRUE(is_registered(parameter.shown_by)) << parameter.shown_by;
  }
}

TEST(Parameters, AreHonouredOrRefusedByName) {
  for (const DocumentedRoute& route : documented_routes()) expect_all_honoured_or_refused(route);
}

// The table of calls in the manual is made from the operations.
TEST(Parameters, EachDocumentedCallIsDeclaredAsWorkingOrRefused) {
  ApiWorld world;
  for (const DocumentedRoute& route : documented_routes()) {
    Request request;
    request.method = route.method;
    request.target = *parse_target(route.pattern);
    const Operation& operation = world.api.router().operation_of(request);
    EXPECT_FALSE(operation.path.empty()) << route.method << " " << route.pattern;
    EXPECT_EQ(operation.effect == Effect::refused, route.refused) << route.method << " " << route.pattern;
  }
}

nlohmann::json empty_like(const nlohmann::json& value) {
  if (value.is_string()) return "";
  if (value.is_boolean()) return false;
  if (value.is_number()) return 0;
  return value.is_array() ? nlohmann::json::array() : nlohmann::json::object();
}

void expect_nothing_accepted(const DocumentedRoute& route) {
  FullWorld plain;
  plain.look(route, route.target, route.send);
  for (const Parameter& parameter : route.parameters) {
    if (parameter.place != Parameter::Place::body || has_at(route.send, parameter.name)) continue;
    for (const nlohmann::json& nothing : {nlohmann::json{}, empty_like(parameter.value)}) {
      if (nothing == parameter.value) continue;  // a flag that is on unless it is switched off
      FullWorld asked;
      asked.look(route, route.target, body_with(route, parameter, nothing));
      EXPECT_EQ(asked.status, plain.status)
          << route.method << ' ' << route.pattern << ": " << parameter.name << " = " << nothing << ": " << asked.text;
    }
  }
}

// Clients send the fields that nobody has set, too.
TEST(Parameters, AreAcceptedWhileTheyAskForNothing) {
  for (const DocumentedRoute& route : documented_routes())
    if (!route.refused) expect_nothing_accepted(route);
}

}  // namespace
}  // namespace skein
