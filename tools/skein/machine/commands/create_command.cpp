// machine create: makes hosts, and nodes of them. A create that was cut off is continued by the same command.
#include <CLI/CLI.hpp>
#include <atomic>
#include <climits>
#include <memory>

#include "events/base/text.h"
#include "tools/skein/machine/commands/create_flags.h"
#include "tools/skein/machine/commands/machine_commands.h"
#include "tools/skein/machine/provision/provisioner.h"

namespace skein::cli {
namespace {

struct CreateOrder {
  CreateFlags flags;
  std::vector<std::string> names;
  int count = 0;
};

// "node{}" with a count of 2: node1, node2.
Result<std::vector<std::string>> names_to_create(const CreateOrder& order) {
  std::vector<std::string> out = order.names;
  if (order.count > 0) {
    if (order.names.size() != 1) return invalid("--count needs one name, in which {} stands for the number");
    out.clear();
    const std::string form = order.names.front();
    const std::size_t at = std::min(form.find("{}"), form.size());
    const std::string rest = at == form.size() ? "" : form.substr(at + 2);
    for (int i = 1; i <= order.count; ++i) out.push_back(form.substr(0, at) + std::to_string(i) + rest);
  }
  for (const std::string& name : out) {
    if (auto valid = MachineStore::check_name(name); !valid) return valid.refusal();
    if (name.size() > HOST_NAME_MAX)
      return invalid("the name " + name + " is too long: that of a host has at most " + std::to_string(HOST_NAME_MAX) +
                     " characters");
  }
  return out;
}

class Creation {
 public:
  Creation(MachineRun& run, const Driver& driver, DriverOptions general, DriverOptions options)
      : run_{run}, driver_{driver}, general_{std::move(general)}, options_{std::move(options)} {}

  Result<void> create(const std::string& name);
  bool made_something() const { return made_something_; }

 private:
  Result<void> prepare(KnownMachine& machine, bool is_new);
  Result<void> start_if_stopped(MachineWork& work) const;
  Result<void> make(KnownMachine& machine) const;

  MachineRun& run_;
  const Driver& driver_;
  const DriverOptions general_, options_;
  std::atomic<bool> made_something_ = false;
};

// Up to where nothing has been made yet.
Result<void> Creation::prepare(KnownMachine& machine, bool is_new) {
  const Json before = machine.record.json();
  note_engine_options(machine.record, general_);
  auto done = driver_.configure(machine.work, options_);
  if (machine.record.json() != before) machine.work.undo_step("configure");  // other flags than last time
  if (!done || !is_new) return done;
  machine.work.say("Running pre-create checks...");
  return driver_.check(machine.work);
}

// A host that its driver cannot start may be booting, so provisioning waits for it.
Result<void> Creation::start_if_stopped(MachineWork& work) const {
  const Result<MachineState> state = driver_.state(work);
  if (!state || *state != MachineState::stopped) return {};
  const Result<void> started = driver_.start(work);
  return started || started.refusal().code == Errc::unimplemented ? Result<void>{} : started;
}

Result<void> Creation::make(KnownMachine& machine) const {
  MachineWork& work = machine.work;
  if (auto saved = work.save(); !saved) return saved;
  if (machine.record.has_done("create"))
    if (auto started = start_if_stopped(work); !started) return started;
  if (auto done = work.step("create", "Creating machine", [&] { return driver_.create(work); }); !done) return done;
  if (driver_.has_ssh())
    if (auto done = Provisioner{work, driver_, run_.certs()}.run(); !done) return done;
  machine.record.set_done(kLastStep, true);
  if (auto saved = work.save(); !saved) return saved;
  work.say(printable("Ready. To connect your Docker client to it, type: eval $(skein machine env {})", work.name()));
  return {};
}

Result<void> Creation::create(const std::string& name) {
  const MachineStore& store = run_.store();
  const bool is_new = !store.has(name);
  if (auto made = store.make_folder(name); !made) return made;
  const auto lock = store.lock(name);
  if (!lock) return lock.refusal();
  auto record = is_new ? Result<MachineRecord>{MachineRecord{name, driver_.name()}} : store.load(name);
  if (!record) return record.refusal();
  if (!is_new && (record->is_complete() || record->driver_name() != driver_.name())) {
    made_something_ = true;
    return Refusal{Errc::already_exists, "Docker machine \"" + name + "\" already exists"};
  }
  KnownMachine machine{std::move(*record), driver_, store.folder_of(name), run_.surroundings(), options_};
  if (auto ready = prepare(machine, is_new); !ready) {
    if (is_new)
      if (auto gone = store.forget(name); !gone) return gone;
    return ready;
  }
  made_something_ = true;
  if (auto made = make(machine); !made)
    return Refusal{made.refusal().code, made.refusal().text +
                                            "\nTo continue from there, repeat the command; to remove "
                                            "what exists, type: skein machine rm " +
                                            name};
  return {};
}

std::string unknown_driver(const std::string& typed) {
  return "Driver \"" + typed + "\" not found. There are: " + join_text(drivers(), ", ", &Driver::name);
}

int create_machines(MachineRun& run, const CreateOrder& order) {
  Session& session = run.session();
  const auto names = names_to_create(order);
  if (!names) return session.complain(names.refusal().text);
  const FlagSources sources{session.console.environment,
                            [&](const Printable& line) { session.console.err << line << '\n'; }};
  const auto general = order.flags.general(sources);
  if (!general) return session.complain(general.refusal().text);
  const Driver* driver = find_driver(general->text("driver"));
  if (driver == nullptr) return session.complain(unknown_driver(general->text("driver")));
  const auto options = order.flags.of_driver(*driver, sources);
  if (!options) return session.complain(options.refusal().text);
  if (auto ready = run.certs().prepare(session.console.now()); !ready) return session.complain(ready.refusal().text);
  Creation creation{run, *driver, *general, *options};
  const int code = run.change_names(*names, [&](const std::string& name) { return creation.create(name); });
  return code == kDone || creation.made_something() ? code : MachineRun::kNothingMade;
}

}  // namespace

void add_machine_create(CLI::App& group, Session& session, const MachineFlags& flags) {
  CLI::App* command = group.add_subcommand("create", "Create machines");
  const auto order = std::make_shared<CreateOrder>();
  order->flags.add_to(*command);
  command->add_option("-n,--count", order->count, "Number of machines; {} in the name stands for each one's number")
      ->check(CLI::Range(1, 200));
  command->add_option("names", order->names)->required();
  command->callback([=, &session, &flags] {
    session.action = [=, &session, &flags] {
      MachineRun run{session, flags};
      return create_machines(run, *order);
    };
  });
}

}  // namespace skein::cli
