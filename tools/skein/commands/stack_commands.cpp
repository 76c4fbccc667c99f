// stack: deploy, ls, ps, services, rm, config. A stack is a compose file's services, networks, secrets and configs,
// known by a label; the cluster knows nothing else of it.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <set>
#include <utility>

#include "tools/skein/build/stack_builds.h"
#include "tools/skein/client/image_pin.h"
#include "tools/skein/client/log_position.h"
#include "tools/skein/client/service_wait.h"
#include "tools/skein/commands/change_commands.h"
#include "tools/skein/commands/stack_clone_command.h"
#include "tools/skein/commands/stack_lists.h"
#include "tools/skein/commands/stack_logs.h"
#include "tools/skein/commands/stack_plan.h"
#include "tools/skein/compose/compose_file.h"
#include "tools/skein/compose/compose_service.h"
#include "tools/skein/compose/compose_variables.h"
#include "tools/skein/compose/stack_deployment.h"
#include "tools/skein/compose/stack_name.h"
#include "tools/skein/compose/stack_parts.h"
#include "tools/skein/flags/credentials.h"
#include "tools/skein/flags/environment.h"
#include "tools/skein/flags/typed_words.h"
#include "tools/skein/format/rows.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/rehearsal/cluster_copy.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

struct ComposeFlags {
  std::vector<std::string> files, env_files, profiles;
  std::string name;
};

struct DeployFlags : ComposeFlags {
  std::string resolve_image = "always";
  bool prune = false, registry_auth = false, quiet = false, detach = false;
  bool plan = false, show_values = false, build = false;
  std::string format;
  std::optional<std::string> unchanged_since;
  std::set<std::string> built;  // the images of --build, which no registry has
};

// Texts of ours stand alone, the cluster's are told to be.
int refuse_stack(Session& session, const Refusal& refusal) {
  const bool ours =
      refusal.code == Errc::invalid || refusal.code == Errc::not_found || refusal.code == Errc::out_of_sequence;
  return ours ? session.complain(refusal.text) : session.fail(refusal);
}

// An image that is the same in the file as before stays what it was pinned to, unless the registry is to be asked
// again.
Result<void> pin_images(Session& session, const DeployFlags& flags, StackParts& parts) {
  const auto there = all_of(access_of(session), control::SERVICES);
  if (!there) return there.refusal();
  std::map<std::string, const ServiceSpec*> before;
  for (const Service& service : there->services()) before[service.spec().name()] = &service.spec();
  for (StackService& service : parts.services) {
    const std::string image = service.spec.task().container().image();
    const auto old = before.find(service.spec.name());
    if (flags.built.contains(image)) continue;
    if (flags.registry_auth) service.registry_auth = registry_auth_for(session.console, image);
    if (flags.resolve_image != "always" && old != before.end() && image == image_in_file(*old->second)) {
      service.spec.mutable_task()->mutable_container()->set_image(old->second->task().container().image());
      *service.spec.mutable_task()->mutable_placement()->mutable_platforms() =
          old->second->task().placement().platforms();
    } else if (flags.resolve_image != "never") {
      pin_image(session, service.spec);
    }
  }
  return {};
}

Result<void> try_on_copy(Session& session, const StackParts& parts, const StackObjects* checked) {
  const auto copy = ClusterCopy::take(session);
  if (!copy) return copy.refusal();
  const auto nobody = [](const std::string&) {};
  return StackDeployment{parts, (*copy)->access_without_comparing(), {nobody, nobody}, checked}.run();
}

Result<StackObjects> check_unchanged(Session& session, const StackParts& parts, const std::string& typed) {
  const auto since = state_moment(session, typed);
  if (!since) return since.refusal();
  return objects_unchanged_since(parts, access_of(session), *since);
}

int deploy(Session& session, const DeployFlags& flags, StackParts parts, const StackObjects* checked) {
  if (auto same = check_contents(parts, access_of(session)); !same) return refuse_stack(session, same.refusal());
  if (auto pinned = pin_images(session, flags, parts); !pinned) return refuse_stack(session, pinned.refusal());
  if (flags.plan) {
    const auto differs = print_stack_plan(session, parts, checked, {*parse_format(flags.format), flags.show_values});
    return !differs ? refuse_stack(session, differs.refusal()) : *differs ? kDiffers : kDone;
  }
  if (auto possible = try_on_copy(session, parts, checked); !possible) return refuse_stack(session, possible.refusal());
  Terminal& console = session.console;
  StackDeployment deployment{parts,
                             access_of(session),
                             {[&console](const std::string& text) { console.out << text << std::endl; },
                              [&console](const std::string& text) { console.err << text << '\n'; }},
                             checked};
  if (auto done = deployment.run(); !done) {
    const int code = refuse_stack(session, done.refusal());
    if (done.refusal().code == Errc::out_of_sequence)
      console.err << "It was changed during the deployment, which has stopped there; the steps before it are done.\n";
    return code;
  }
  return flags.detach ? kDone : converge(session, deployment.changed(), flags.quiet);
}

Result<ComposeFile> load(Session& session, const ComposeFlags& flags, bool interpolate = true) {
  auto file = load_compose({flags.files, session.console.in, environment_of(session.console), interpolate,
                            flags.env_files, flags.profiles, flags.name});
  if (file)
    for (const std::string& warning : file->warnings) session.console.err << "WARNING: " << warning << '\n';
  return file;
}

int deploy(Session& session, DeployFlags flags) {
  if (flags.resolve_image != "always" && flags.resolve_image != "changed" && flags.resolve_image != "never")
    return session.complain("Invalid option " + flags.resolve_image + " for flag --resolve-image");
  if (!flags.plan && (flags.show_values || !flags.format.empty()))
    return session.misuse("--format and --show-values need --plan");
  if (const auto format = parse_format(flags.format); !format) return session.misuse(format.refusal().text);
  if (flags.plan && flags.build) return session.misuse("--plan changes nothing, so it cannot be used with --build");
  auto file = load(session, flags);
  if (!file) return session.complain(file.refusal().text);
  flags.name = file->name;
  if (flags.name.empty()) return session.misuse("name the stack, or put \"name: STACK\" into the file");
  if (const auto valid = check_stack_name(flags.name); !valid) return session.complain(valid.refusal().text);
  if (flags.build) {
    std::erase(file->unsupported, "build");
    auto built = build_stack_images(session, {flags.name, flags.files.front(), flags.quiet}, file->document);
    if (!built) return refuse_stack(session, built.refusal());
    flags.built = *std::move(built);
  }
  if (!file->unsupported.empty()) {
    session.console.err << "Ignoring unsupported options: ";
    for (std::size_t i = 0; i < file->unsupported.size(); ++i)
      session.console.err << (i == 0 ? "" : ", ") << file->unsupported[i];
    session.console.err << "\n\n";
  }
  auto parts = stack_parts({flags.name, file->document});
  if (!parts) return session.complain(parts.refusal().text);
  parts->prune = flags.prune;
  parts->inactive = file->inactive;
  if (!flags.unchanged_since) return deploy(session, flags, *std::move(parts), nullptr);
  const auto checked = check_unchanged(session, *parts, *flags.unchanged_since);
  if (!checked) return refuse_stack(session, checked.refusal());
  return deploy(session, flags, *std::move(parts), &*checked);
}

void add_compose_flags(CLI::App& command, ComposeFlags& flags) {
  const auto add = [&command](const char* name, std::vector<std::string>& values, const char* help) {
    command.add_option(name, values, help)->allow_extra_args(false)->check(check_not_empty);
  };
  add("-c,--compose-file", flags.files, "Path to a Compose file, or \"-\" to read from stdin");
  add("--env-file", flags.env_files, "File of variables, in place of .env beside the Compose file");
  add("--profile", flags.profiles, "Include the services of this profile");
}

void add_deploy(CLI::App& stack, Session& session) {
  CLI::App* command = stack.add_subcommand("deploy", "Deploy a new stack or update an existing stack")->alias("up");
  const auto flags = std::make_shared<DeployFlags>();
  add_compose_flags(*command, *flags);
  command->add_flag("--build", flags->build, "Build the images of services with the key \"build\" first");
  command->add_flag("--prune", flags->prune, "Prune services that are no longer referenced");
  command->add_flag("--with-registry-auth", flags->registry_auth,
                    "Send registry authentication details to Swarm agents");
  command->add_option("--resolve-image", flags->resolve_image,
                      "Query the registry to resolve image digest and supported platforms (always, changed, never)");
  command->add_flag("-d,--detach", flags->detach, "Exit immediately instead of waiting for the services to converge");
  command->add_flag("-q,--quiet", flags->quiet, "Suppress progress output");
  command->add_flag("--plan", flags->plan, "Show what would change, and change nothing (status 2 if anything would)");
  command->add_option("--format", flags->format, "Format of the plan: table or json");
  command->add_flag("--show-values", flags->show_values, kShowValuesHelp);
  add_text_option(*command, "--if-unchanged-since", flags->unchanged_since,
                  "Refuse if an object of the stack was changed after this log index, such as that of a plan");
  const CLI::Option* name = command->add_option("stack", flags->name, "Default: the key \"name\" of the file");
  command->callback([=, &session] {
    session.action = [=, &session] {
      const Result<void> valid = name->empty() ? Result<void>{} : check_stack_name(flags->name);
      return valid ? deploy(session, *flags) : session.complain(valid.refusal().text);
    };
  });
}

// Removes a stack's objects kind by kind; one that fails does not keep the others.
class StackRemoval {
 public:
  StackRemoval(Session& session, const std::string& stack) : session_{session}, stack_{stack} {}

  template <class List, class Put>
  void remove(const char* kind, const List& list, const Put& put) {
    std::map<std::string, std::string> ids;  // by name
    for (const auto& each : list)
      if (stack_of(each.spec().labels()) == stack_) ids[each.spec().name()] = each.id();
    for (const auto& [name, id] : ids) {
      ++found_;
      session_.console.out << "Removing " << kind << ' ' << name << std::endl;
      Command command;
      put(command, id);
      if (const auto gone = session_.client->submit(std::move(command)); !gone) code_ = session_.fail(gone.refusal());
    }
  }
  int end() {
    if (found_ == 0) session_.console.err << "Nothing found in stack: " << stack_ << '\n';
    return code_;
  }

 private:
  Session& session_;
  const std::string& stack_;
  int found_ = 0, code_ = kDone;
};

int remove_stack(Session& session, const std::string& name) {
  const auto services = all_of(access_of(session), control::SERVICES);
  if (!services) return session.fail(services.refusal());
  const auto secrets = all_of(access_of(session), control::SECRETS),
             configs = all_of(access_of(session), control::CONFIGS);
  const auto networks = all_of(access_of(session), control::NETWORKS);
  StackRemoval removal{session, name};
  removal.remove("service", services->services(),
                 [](Command& c, const std::string& id) { c.mutable_remove_service()->set_service_id(id); });
  if (secrets)
    removal.remove("secret", secrets->files(),
                   [](Command& c, const std::string& id) { c.mutable_remove_secret()->set_secret_id(id); });
  if (configs)
    removal.remove("config", configs->files(),
                   [](Command& c, const std::string& id) { c.mutable_remove_config()->set_config_id(id); });
  if (networks)
    removal.remove("network", networks->networks(),
                   [](Command& c, const std::string& id) { c.mutable_remove_network()->set_network_id(id); });
  return removal.end();
}

void add_remove_stack(CLI::App& stack, Session& session) {
  CLI::App* command = stack.add_subcommand("rm", "Remove one or more stacks")->alias("remove")->alias("down");
  const auto names = std::make_shared<std::vector<std::string>>();
  command->add_option("stacks", *names)->required();
  command->callback([=, &session] {
    session.action = [=, &session] {
      for (const std::string& name : *names)
        if (const auto valid = check_stack_name(name); !valid) return session.complain(valid.refusal().text);
      int code = kDone;
      for (const std::string& name : *names) code = std::max(code, remove_stack(session, name));
      return code;
    };
  });
}

void add_config(CLI::App& stack, Session& session) {
  CLI::App* command = stack.add_subcommand("config", "Outputs the final config file, after merges and interpolations");
  const auto flags = std::make_shared<ComposeFlags>();
  const auto as_written = std::make_shared<bool>(false);
  add_compose_flags(*command, *flags);
  command->add_flag("--skip-interpolation", *as_written, "Skip interpolation and output only merged config");
  command->callback([=, &session] {
    session.action = [=, &session] {
      auto file = load(session, *flags, !*as_written);
      if (!file) return session.complain(file.refusal().text);
      if (!*as_written) escape_variables(file->document);  // so that `stack deploy` reads the same from it
      session.console.out.as_it_is(to_yaml(printable(std::move(file->document))));
      return kDone;
    };
  });
}

}  // namespace

void add_stack_commands(CLI::App& app, Session& session) {
  CLI::App* stack = app.add_subcommand("stack", "Manage Swarm stacks")->require_subcommand(1);
  add_deploy(*stack, session);
  add_stack_lists(*stack, session);
  add_stack_logs(*stack, session);
  add_remove_stack(*stack, session);
  add_config(*stack, session);
  add_stack_clone(*stack, session);
}

}  // namespace skein::cli
