// alarm: who is told of problems, silences, and acknowledgements (docs/user/alarms.md).
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <istream>
#include <iterator>
#include <memory>
#include <ostream>
#include <utility>

#include "events/base/duration.h"
#include "events/domain/alarms.h"
#include "events/views/object.h"
#include "runtime/api/json/json_out.h"
#include "tools/skein/client/cluster_access.h"
#include "tools/skein/commands/cluster_state.h"
#include "tools/skein/flags/hidden_line.h"
#include "tools/skein/flags/typed_words.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

constexpr const char* kReceiverTypes = "slack, pagerduty, ntfy, mail, alertmanager, webhook or heartbeat";
constexpr const char* kReceiverSecretLabel = "skein.alarm";  // of a secret that `alarm add` has created

struct ReceiverFlags {
  std::string name, type, secret, cluster_name;
  std::vector<std::string> surplus;
  bool only_critical = false;
};

Result<std::string> oldest_manager(Session& session) {
  const auto nodes = all_of(access_of(session), control::NODES);
  if (!nodes) return nodes.refusal();
  const auto oldest = std::ranges::min_element(nodes->nodes(), {}, [](const Node& node) {
    return std::pair{node.role() != MANAGER, node.created_at_ns()};
  });
  return oldest == nodes->nodes().end() ? std::string{} : oldest->description().hostname();
}

// The address is no argument, so that no history of a shell has it.
Result<Outcome> store_address(Session& session, const AlarmReceiver& receiver) {
  Terminal& console = session.console;
  Command command;
  CreateSecret& secret = *command.mutable_create_secret();
  secret.mutable_spec()->set_name(receiver.secret());
  Label& label = *secret.mutable_spec()->add_labels();
  label.set_key(kReceiverSecretLabel);
  label.set_value(receiver.name());
  secret.set_data(::isatty(STDIN_FILENO) == 1 ? read_hidden_line(console, "Address (it is not shown): ")
                                              : std::string{std::istreambuf_iterator<char>{console.in}, {}});
  if (secret.data().empty()) return invalid("give the address on the standard input, or name its secret by --secret");
  return session.client->submit(std::move(command));
}

Result<Outcome> remove_address(Session& session, const std::string& secret_id) {
  Command command;
  command.mutable_remove_secret()->set_secret_id(secret_id);
  return session.client->submit(std::move(command));
}

int add_receiver(Session& session, const ReceiverFlags& flags) {
  if (!flags.surplus.empty())
    return session.misuse("the address is no argument, because it is secret: type it when asked, or pipe it in");
  const auto type = alarms::type_named(flags.type);
  if (!type) return session.misuse(std::string{"the type must be "} + kReceiverTypes);
  const auto cluster_name = flags.cluster_name.empty() ? oldest_manager(session) : flags.cluster_name;
  const auto known = cluster_name ? session.client->survey(control::SurveyRequest::ALARMS) : cluster_name.refusal();
  if (!known) return session.fail(known.refusal());
  Command command;
  AlarmReceiver& receiver = *command.mutable_add_alarm_receiver()->mutable_receiver();
  receiver.set_name(flags.name.empty() ? alarms::type_name(*type) : flags.name);
  receiver.set_type(*type);
  receiver.set_secret(flags.secret.empty() ? "alarm-" + receiver.name() : flags.secret);
  receiver.set_least_severity(flags.only_critical ? Problem::CRITICAL : Problem::WARNING);
  receiver.set_cluster_name(*cluster_name);
  if (const auto possible = alarms::decide(known->alarms(), command, {}); !possible)
    return session.complain(possible.refusal().text);
  const Result<Outcome> stored = flags.secret.empty() ? store_address(session, receiver) : Outcome{};
  if (!stored) return session.fail(stored.refusal());
  if (const auto added = session.client->submit(command); !added) {
    if (flags.secret.empty() && added.refusal().code != Errc::outcome_unknown)
      (void)remove_address(session, stored->object_id());
    return session.fail(added.refusal());
  }
  session.console.out << receiver.name() << '\n';
  return kDone;
}

// Prints each name that `fill` and the cluster have accepted.
int submit_for_each(Session& session, const std::vector<std::string>& names, void (*fill)(Command&, const std::string&),
                    const char* done_words = "") {
  int code = kDone;
  for (const std::string& name : names) {
    Command command;
    fill(command, name);
    if (const auto done = session.client->submit(std::move(command)); !done)
      code = session.complain(name + ": " + done.refusal().text);
    else
      session.console.out << name << done_words << '\n';
  }
  return code;
}

int remove_receivers(Session& session, const std::vector<std::string>& names) {
  int code = submit_for_each(session, names, [](Command& command, const std::string& name) {
    command.mutable_remove_alarm_receiver()->set_name(name);
  });
  const auto left = session.client->survey(control::SurveyRequest::ALARMS);
  const auto secrets = left ? all_of(access_of(session), control::SECRETS) : left.refusal();
  if (!secrets) return session.fail(secrets.refusal());
  const auto is_of_removed = [&names](const Label& label) {
    return label.key() == kReceiverSecretLabel && std::ranges::contains(names, label.value());
  };
  for (const File& secret : secrets->files()) {
    if (std::ranges::none_of(secret.spec().labels(), is_of_removed) ||
        std::ranges::contains(left->alarms().receivers(), secret.spec().name(), &AlarmReceiver::secret))
      continue;
    if (const auto gone = remove_address(session, secret.id()); !gone) code = session.fail(gone.refusal());
  }
  return code;
}

int test_receivers(Session& session, std::vector<std::string> names) {
  if (names.empty()) {
    const auto known = session.client->survey(control::SurveyRequest::ALARMS);
    if (!known) return session.fail(known.refusal());
    for (const AlarmReceiver& receiver : known->alarms().receivers()) names.push_back(receiver.name());
    if (names.empty()) return session.complain("there is no receiver; see \"skein alarm add --help\"");
  }
  return submit_for_each(
      session, names,
      [](Command& command, const std::string& name) { command.mutable_test_alarm_receiver()->set_name(name); },
      " has taken the test");
}

int list_receivers(Session& session, const ReadFlags& flags) {
  const auto options = flags.listing();
  if (!options) return session.complain(options.refusal().text);
  control::Question question;
  if (auto put = flags.put_moment(question, session); !put) return session.misuse(put.refusal().text);
  const auto answer = session.client->survey_at(control::SurveyRequest::ALARMS, question.at());
  if (!answer) return session.fail(answer.refusal());
  Listing out{{{"NAME", "Name"},
               {"TYPE", "Type"},
               {"SECRET", "Secret"},
               {"GETS", "Gets"},
               {"OPEN", "Open"},
               {"ERROR", "Error"}}};
  for (const AlarmReceiver& receiver : answer->alarms().receivers()) {
    const char* gets = receiver.least_severity() == Problem::CRITICAL ? "critical" : "all";
    out.add({receiver.name(), alarms::type_name(receiver.type()), receiver.secret(),
             receiver.type() == AlarmReceiver::HEARTBEAT ? "" : gets, std::to_string(receiver.open_size()),
             receiver.failure()});
  }
  session.console.width = 0;  // the error is in the last column
  const int code = session.show(out, *options);
  for (const AlarmSilence& silence : answer->alarms().silences())
    if (silence.until_ns() > answer->at_ns())
      session.console.err << printable("Silenced until {}: {}\n",
                                       time_json(silence.until_ns() / kSecondNs * kSecondNs).get<std::string>(),
                                       silence.name().empty() ? "all" : silence.name());
  return code;
}

// It may be created later, so this is no reason to refuse.
bool covers_nothing(Session& session, const std::string& name) {
  const auto is_covered = [&name](const std::string& other) { return other == name || other.starts_with(name + "_"); };
  const auto has_covered = [&](const auto& objects) {
    return std::ranges::any_of(objects, [&](const auto& object) { return is_covered(object_name(object)); });
  };
  for (const control::Kind kind : {control::NODES, control::SERVICES, control::VOLUMES, control::CERTIFICATES}) {
    control::Question question;
    question.set_kind(kind);
    const auto all = session.client->ask(question);
    if (!all || has_covered(all->nodes()) || has_covered(all->services()) || has_covered(all->volumes()) ||
        has_covered(all->certificates()))
      return false;
  }
  return name != "cluster";
}

int silence_alarms(Session& session, const std::string& time, std::vector<std::string> names) {
  const Result<std::int64_t> for_ns = time == "off" ? 0 : parse_duration(time);
  if (!for_ns) return session.misuse("the time must be like 30m, 2h or 1d, or off");
  if (names.empty() && *for_ns == 0) {
    const auto known = session.client->survey(control::SurveyRequest::ALARMS);
    if (!known) return session.fail(known.refusal());
    for (const AlarmSilence& silence : known->alarms().silences())
      if (silence.until_ns() > known->at_ns()) names.push_back(silence.name());
  } else if (names.empty()) {
    names.emplace_back();
  }
  int code = kDone;
  for (const std::string& name : names) {
    Command command;
    command.mutable_silence_alarms()->set_name(name);
    command.mutable_silence_alarms()->set_for_ns(*for_ns);
    if (const auto done = session.client->submit(std::move(command)); !done)
      code = session.fail(done.refusal());
    else
      session.console.out << (name.empty() ? "all" : name) << '\n';
    if (!name.empty() && *for_ns != 0 && covers_nothing(session, name))
      session.console.err << "WARNING: no node, stack, service or volume is named " << name << '\n';
  }
  return code;
}

void add_new_receiver(CLI::App& alarm, Session& session) {
  CLI::App* command = alarm.add_subcommand("add", "Add a receiver; its address is read from the standard input");
  const auto flags = std::make_shared<ReceiverFlags>();
  command->add_option("type", flags->type, kReceiverTypes)->required();
  command->add_option("surplus", flags->surplus)->group("");
  command->add_option("--name", flags->name, "Of the receiver (default: its type)")->check(check_not_empty);
  command->add_option("--secret", flags->secret, "Take the address from this secret")->check(check_not_empty);
  command->add_flag("--only-critical", flags->only_critical, "Send no warnings");
  command->add_option("--cluster-name", flags->cluster_name, "In its messages (default: that of the oldest manager)")
      ->check(check_not_empty);
  command->callback([=, &session] { session.action = [=, &session] { return add_receiver(session, *flags); }; });
}

template <class Act>
CLI::Option* add_with_names(CLI::App* command, Session& session, const char* help, const Act& act) {
  const auto names = std::make_shared<std::vector<std::string>>();
  command->callback([=, &session] { session.action = [=, &session] { return act(session, *names); }; });
  return command->add_option("names", *names, help)->check(check_not_empty);
}

int acknowledge_problems(Session& session, const std::vector<std::string>& names) {
  return submit_for_each(session, names, [](Command& command, const std::string& name) {
    command.mutable_acknowledge_problems()->set_name(name);
  });
}

}  // namespace

void add_alarm_commands(CLI::App& app, Session& session) {
  CLI::App& alarm = *app.add_subcommand("alarm", "Manage who is told of problems")->require_subcommand(1);
  add_new_receiver(alarm, session);
  add_list_of_cluster(*alarm.add_subcommand("ls", "List receivers and silences"), session, list_receivers);
  add_with_names(alarm.add_subcommand("rm", "Remove receivers"), session, "receivers", remove_receivers)->required();
  add_with_names(alarm.add_subcommand("test", "Send a test to receivers"), session, "receivers (default: all)",
                 test_receivers);
  CLI::App* silence = alarm.add_subcommand("silence", "Hold new alarms back for a time");
  const auto time = std::make_shared<std::string>();
  silence->add_option("time", *time, "such as 30m or 2h; off lifts the silence")->required();
  add_with_names(silence, session, "nodes, stacks, services or volumes (default: all)",
                 [time](Session& own, const auto& names) { return silence_alarms(own, *time, names); });
  add_with_names(alarm.add_subcommand("ack", "Acknowledge a loss of data, which ends its problem"), session,
                 "as in \"skein status\"", acknowledge_problems)
      ->required();
}

}  // namespace skein::cli
