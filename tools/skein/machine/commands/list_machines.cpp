// machine ls: all machines with their state, all asked at once.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <thread>

#include "runtime/input/pattern.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/machine/commands/machine_commands.h"

namespace skein::cli {
namespace {

struct MachineListFlags {
  ReadFlags read;
  int timeout_s = 10;
};

// A row, as docker-machine's template fields name it.
struct SeenMachine {
  std::string name{}, active = "-", driver{}, state{}, url{}, swarm{}, version = "Unknown", error{};
  std::vector<std::string> labels{};
  std::int64_t response_ns = 0;
};

// Fields that only the provider or the engine can tell.
bool needs_answers(const MachineListFlags& flags) {
  if (flags.read.quiet) return false;
  if (flags.read.format.find("{{") == std::string::npos) return true;
  for (const char* field : {"State", "URL", "Active", "Swarm", "DockerVersion", "Error", "ResponseTime"})
    if (flags.read.format.find(field) != std::string::npos) return true;
  return false;
}

class MachineLister {
 public:
  MachineLister(MachineRun& run, const MachineListFlags& flags) : run_{run}, limit_ms_{flags.timeout_s * 1000L} {}

  SeenMachine look(const std::string& name, bool ask) const;

 private:
  void ask_engine(KnownMachine& machine, SeenMachine& seen) const;
  MachineRun& run_;
  const long limit_ms_;
};

void MachineLister::ask_engine(KnownMachine& machine, SeenMachine& seen) const {
  auto engine = run_.engine(machine);
  const auto about = engine ? engine->ask({.path = "/info", .limit_ms = limit_ms_}) : Result<Json>{engine.refusal()};
  if (!about || !about->is_object()) {
    seen.error = about ? "its engine makes no sense" : about.refusal().text;
    return;
  }
  seen.version = "v" + about->value("ServerVersion", std::string{"?"});
  const Json swarm = about->value("Swarm", Json::object());
  if (swarm.value("LocalNodeState", std::string{}) == "active")
    seen.swarm = swarm.value("ControlAvailable", false) ? "manager" : "worker";
}

SeenMachine MachineLister::look(const std::string& name, bool ask) const {
  SeenMachine seen{.name = name};
  const std::int64_t began = run_.session().console.now().ns;
  const auto machine = run_.open(name);
  if (!machine) {
    seen.driver = "not found";
    seen.state = state_text(MachineState::error);
    seen.error = machine.refusal().text;
    return seen;
  }
  seen.driver = (*machine)->record.driver_name();
  seen.labels = MachineRecord::texts((*machine)->record.engine(), "Labels");
  if (!ask) return seen;
  const auto state = (*machine)->driver.state((*machine)->work);
  seen.state = state_text(state ? *state : MachineState::error);
  if (!state) seen.error = state.refusal().text;
  const bool has_engine = state && (*state == MachineState::running || *state == MachineState::none);
  if (const auto url = (*machine)->driver.url((*machine)->work); url && has_engine) {
    seen.url = *url;
    if (*url == run_.session().console.environment("DOCKER_HOST")) seen.active = "*";
    if ((*machine)->record.is_complete()) ask_engine(**machine, seen);
  }
  if (!(*machine)->record.is_complete() && seen.error.empty())
    seen.error = "not finished; repeat its 'create', or remove it";
  seen.response_ns = run_.session().console.now().ns - began;
  return seen;
}

using MachineFilter = std::pair<std::string, std::string>;

bool fits_filter(const SeenMachine& seen, const MachineFilter& filter) {
  const auto& [key, value] = filter;
  if (key == "name") return Pattern::compile(value)->found_in(seen.name);
  if (key == "label") return std::ranges::find(seen.labels, value) != seen.labels.end();
  return lower(key == "driver" ? seen.driver : key == "state" ? seen.state : seen.swarm) == lower(value);
}

Result<std::vector<MachineFilter>> parse_machine_filters(const std::vector<std::string>& typed) {
  std::vector<MachineFilter> out;
  for (const std::string& each : typed) {
    const std::size_t equals = each.find('=');
    if (equals == std::string::npos) return invalid("Unsupported filter syntax: " + each + "; write key=value");
    const std::string key = lower(each.substr(0, equals));
    if (std::string{" swarm driver state name label "}.find(" " + key + " ") == std::string::npos)
      return invalid("Unsupported filter key '" + key + "'; there are swarm, driver, state, name and label");
    out.emplace_back(key, each.substr(equals + 1));
    if (key == "name" && !Pattern::compile(out.back().second))
      return invalid("the filter " + each + " is no regular expression");
  }
  return out;
}

// Of one key any may fit, all keys must.
bool is_wanted_machine(const SeenMachine& seen, const std::vector<MachineFilter>& filters) {
  return std::ranges::all_of(filters, [&](const MachineFilter& one) {
    return std::ranges::any_of(
        filters, [&](const MachineFilter& other) { return other.first == one.first && fits_filter(seen, other); });
  });
}

Listing machine_rows(const std::vector<SeenMachine>& machines) {
  Listing listing{{{"NAME", "Name"},
                   {"ACTIVE", "Active"},
                   {"DRIVER", "DriverName"},
                   {"STATE", "State"},
                   {"URL", "URL"},
                   {"SWARM", "Swarm"},
                   {"DOCKER", "DockerVersion"},
                   {"ERRORS", "Error"},
                   {nullptr, "ActiveHost"},
                   {nullptr, "ResponseTime"}}};
  for (const SeenMachine& each : machines)
    listing.add({each.name, each.active, each.driver,
                 Cell{each.state, each.state == "Running" ? Style::good : Style::plain}, each.url, each.swarm,
                 each.version, Cell{each.error, Style::bad}, each.active == "*" ? "true" : "false",
                 go_duration(each.response_ns)});
  return listing;
}

// -f is --filter in docker and --format in docker-machine; no filter contains a template.
void take_template(ReadFlags& read) {
  const auto found = std::ranges::find_if(
      read.filters, [](const std::string& typed) { return typed.find("{{") != std::string::npos; });
  if (found == read.filters.end()) return;
  read.format = *found;
  read.filters.erase(found);
}

int list_machines(MachineRun& run, const MachineListFlags& flags) {
  Session& session = run.session();
  const auto options = flags.read.listing();
  const auto filters = parse_machine_filters(flags.read.filters);
  if (!options || !filters) return session.complain((options ? filters.refusal() : options.refusal()).text);
  const std::vector<std::string> names = run.store().names();
  const MachineLister lister{run, flags};
  const bool asks = needs_answers(flags) || !filters->empty();
  std::vector<SeenMachine> seen(names.size());
  {
    std::vector<std::jthread> threads;
    threads.reserve(names.size());
    for (std::size_t i = 0; i < names.size(); ++i)
      threads.emplace_back([&, i] { seen[i] = lister.look(names[i], asks); });
  }
  std::erase_if(seen, [&](const SeenMachine& each) { return !is_wanted_machine(each, *filters); });
  return session.show(machine_rows(seen), *options);
}

}  // namespace

void add_machine_list(CLI::App& group, Session& session, const MachineFlags& flags) {
  CLI::App* command = group.add_subcommand("ls", "List machines");
  const auto own = std::make_shared<MachineListFlags>();
  own->read.add_output(*command);
  command->add_option("-t,--timeout", own->timeout_s, "Seconds to wait for a machine's engine")->capture_default_str();
  command->callback([=, &session, &flags] {
    session.action = [=, &session, &flags] {
      MachineRun run{session, flags};
      take_template(own->read);
      return list_machines(run, *own);
    };
  });
}

}  // namespace skein::cli
