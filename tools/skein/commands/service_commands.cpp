// service create, update, scale, rollback, promote, rm.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <ostream>
#include <set>
#include <utility>
#include <vector>

#include "tools/skein/client/converge.h"
#include "tools/skein/client/image_pin.h"
#include "tools/skein/client/service_wait.h"
#include "tools/skein/flags/credentials.h"
#include "tools/skein/flags/spec_flags.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/session.h"
#include "tools/skein/usage.h"

namespace skein::cli {
namespace {

struct ChangeFlags {
  bool detach = false;
  bool quiet = false;
  bool rollback = false;
  bool registry_auth = false;  // the registry's credentials go with the spec
  bool as_written = false;     // the image's tag is not pinned to a digest
  std::string service;
};

// Flags that are no value of theirs are misuse (125), a spec that makes no sense is a failure (1).
int refuse(Session& session, const Refusal& refusal) {
  return refusal.code == Errc::invalid ? session.misuse(refusal.text) : session.complain(refusal.text);
}

void warn(Session& session, const Outcome& outcome) {
  for (const std::string& warning : outcome.warnings()) session.console.err << warning << '\n';
}

int wait(Session& session, const ChangeFlags& flags, const std::vector<AwaitedService>& services) {
  return flags.detach ? kDone : converge(session, services, flags.quiet);
}

void add_change_flags(CLI::App& command, ChangeFlags& flags) {
  command.add_flag("-d,--detach", flags.detach, "Exit immediately instead of waiting for the service to converge");
  command.add_flag("-q,--quiet", flags.quiet, "Suppress progress output");
  command.add_flag("--with-registry-auth", flags.registry_auth, "Send registry authentication details to swarm agents");
  command.add_flag("--no-resolve-image", flags.as_written,
                   "Do not query the registry to resolve image digest and supported platforms");
}

// IMAGE [COMMAND] [ARG...]: what follows the image belongs to the container, flags and all.
int create(Session& session, const SpecFlags& spec_flags, const ChangeFlags& flags,
           const std::vector<std::string>& rest) {
  ServiceSpec spec;
  if (auto applied = spec_flags.apply(spec); !applied) return refuse(session, applied.refusal());
  if (spec.mode_case() == ServiceSpec::MODE_NOT_SET) spec.mutable_replicated()->set_replicas(1);
  if (spec.has_replicated_job() && spec_flags.values_of("--replicas").empty())
    spec.mutable_replicated_job()->set_total_completions(spec.replicated_job().max_concurrent());
  ContainerSpec& container = *spec.mutable_task()->mutable_container();
  container.set_image(rest.front());
  for (std::size_t i = 1; i < rest.size(); ++i) container.add_args(rest[i]);
  if (auto resolved = resolve(session, spec); !resolved) return session.complain(resolved.refusal().text);
  if (!flags.as_written) pin_image(session, spec);
  Command command;
  if (flags.registry_auth)
    command.mutable_create_service()->set_registry_auth(registry_auth_for(session.console, container.image()));
  *command.mutable_create_service()->mutable_spec() = std::move(spec);
  const auto outcome = session.client->submit(std::move(command));
  if (!outcome) return session.fail(outcome.refusal());
  warn(session, *outcome);
  session.console.out << outcome->object_id() << std::endl;
  return wait(session, flags, {{outcome->object_id(), outcome->object_id(), outcome->index()}});
}

Command update_of(const Service& service, ServiceSpec spec) {
  Command command;
  UpdateService& update = *command.mutable_update_service();
  update.set_service_id(service.id());
  update.set_expected_revision(service.revision());
  update.set_auth_from(UpdateService::SPEC);
  *update.mutable_spec() = std::move(spec);
  return command;
}

int submit_update(Session& session, Command command, const ChangeFlags& flags, const std::string& shown) {
  const std::string service_id = command.update_service().service_id();
  const auto outcome = session.client->submit(std::move(command));
  if (!outcome) return session.fail(outcome.refusal());
  warn(session, *outcome);
  session.console.out << shown << std::endl;
  return wait(session, flags, {{service_id, flags.service, outcome->index()}});
}

// A spec has the ids of its networks, and --network-rm may have names.
Result<void> remove_networks(Session& session, const std::vector<std::string>& typed, ServiceSpec& spec) {
  if (typed.empty()) return {};
  ServiceSpec named;
  for (const std::string& each : typed) named.mutable_task()->add_networks()->set_target(each);
  if (auto resolved = resolve(session, named); !resolved) return resolved;
  auto& networks = *spec.mutable_task()->mutable_networks();
  if (networks.empty()) networks.Swap(spec.mutable_networks());  // where old clients put them
  for (const NetworkAttachmentConfig& gone : named.task().networks()) {
    const auto is_it = [&](const NetworkAttachmentConfig& each) { return each.target() == gone.target(); };
    networks.erase(std::remove_if(networks.begin(), networks.end(), is_it), networks.end());
  }
  return {};
}

// Of several attachments to one network, the last one stays.
void drop_repeated_networks(ServiceSpec& spec) {
  auto& networks = *spec.mutable_task()->mutable_networks();
  std::set<std::string> later;
  for (int at = networks.size() - 1; at >= 0; --at)
    if (!later.insert(networks[at].target()).second) networks.DeleteSubrange(at, 1);
}

int update(Session& session, const SpecFlags& spec_flags, const ChangeFlags& flags) {
  if (flags.rollback && !spec_flags.empty()) return session.complain("other flags may not be combined with --rollback");
  const auto service = find_service(session, flags.service);
  if (!service) return session.fail(service.refusal());
  ServiceSpec spec = service->spec();
  if (auto removed = remove_networks(session, spec_flags.values_of("--network-rm"), spec); !removed)
    return session.complain(removed.refusal().text);
  if (auto applied = spec_flags.apply(spec); !applied) return refuse(session, applied.refusal());
  if (auto resolved = resolve(session, spec); !resolved) return session.complain(resolved.refusal().text);
  if (!spec_flags.values_of("--network-add").empty()) drop_repeated_networks(spec);
  const std::string image = spec.task().container().image();
  if (image != service->spec().task().container().image() && !flags.as_written) pin_image(session, spec);
  Command command = update_of(*service, std::move(spec));
  command.mutable_update_service()->set_rollback(flags.rollback);
  command.mutable_update_service()->set_renews_image(!spec_flags.values_of("--image").empty());
  if (flags.registry_auth)
    command.mutable_update_service()->set_registry_auth(registry_auth_for(session.console, image));
  return submit_update(session, std::move(command), flags, flags.service);
}

struct Scale {
  std::string service;
  std::uint64_t replicas = 0;
};

Result<Scale> parse_scale(const std::string& text) {
  const std::size_t equals = text.find('=');
  if (equals == std::string::npos || equals == 0 || equals + 1 == text.size())
    return Refusal{Errc::invalid, "invalid scale specifier '" + text + "': use SERVICE=REPLICAS, as in web=3"};
  const std::string name = text.substr(0, equals);
  const auto replicas = parse_natural(text.substr(equals + 1));
  if (!replicas)
    return Refusal{Errc::invalid,
                   name + ": invalid replicas value " + text.substr(equals + 1) + ": " + replicas.refusal().text};
  return Scale{name, *replicas};
}

Result<AwaitedService> submit_scale(Session& session, const Scale& scale) {
  const auto service = find_service(session, scale.service);
  if (!service) return service.refusal();
  ServiceSpec spec = service->spec();
  if (spec.has_replicated())
    spec.mutable_replicated()->set_replicas(scale.replicas);
  else if (spec.has_replicated_job())
    spec.mutable_replicated_job()->set_total_completions(scale.replicas);
  else
    return Refusal{Errc::failed_precondition, "scale can only be used with replicated or replicated-job mode"};
  const auto outcome = session.client->submit(update_of(*service, std::move(spec)));
  if (!outcome) return outcome.refusal();
  warn(session, *outcome);
  return AwaitedService{service->id(), scale.service, outcome->index()};
}

// All are scaled before any is waited for.
int scale(Session& session, const ChangeFlags& flags, const std::vector<std::string>& typed) {
  std::vector<Scale> scales;
  for (const std::string& text : typed) {
    auto parsed = parse_scale(text);
    if (!parsed) return session.complain(parsed.refusal().text);
    scales.push_back(std::move(*parsed));
  }
  int code = kDone;
  std::vector<AwaitedService> scaled;
  for (const Scale& each : scales) {
    const auto service = submit_scale(session, each);
    if (!service) {
      code = session.complain(each.service + ": " + service.refusal().text);
      continue;
    }
    session.console.out << fmt::format("{} scaled to {}", each.service, each.replicas) << std::endl;
    scaled.push_back(*service);
  }
  return std::max(code, wait(session, flags, scaled));
}

struct PromoteFlags {
  bool all = false;
  bool reject = false;
  std::string service;
};

int promote(Session& session, const PromoteFlags& flags) {
  const auto service = find_service(session, flags.service);
  if (!service) return session.fail(service.refusal());
  Command command;
  PromoteService& body = *command.mutable_promote_service();
  body.set_service_id(service->id());
  body.set_expected_revision(service->revision());
  body.set_order(flags.reject ? Canary::REJECT : flags.all ? Canary::ALL_STEPS : Canary::NEXT_STEP);
  if (const auto outcome = session.client->submit(std::move(command)); !outcome) return session.fail(outcome.refusal());
  session.console.out << flags.service << '\n';
  return kDone;
}

int remove(Session& session, const std::vector<std::string>& names) {
  int code = kDone;
  for (const std::string& name : names) {
    const auto service = find_service(session, name);
    if (!service) {
      code = session.fail(service.refusal());
      continue;
    }
    Command command;
    command.mutable_remove_service()->set_service_id(service->id());
    if (auto outcome = session.client->submit(std::move(command)); !outcome)
      code = session.fail(outcome.refusal());
    else
      session.console.out << name << '\n';
  }
  return code;
}

void add_create_service(CLI::App& service, Session& session) {
  CLI::App* command = service.add_subcommand("create", "Create a new service")->prefix_command();
  const auto flags = std::make_shared<ChangeFlags>();
  const auto spec = SpecFlags::for_create(*command);
  add_change_flags(*command, *flags);
  command->callback([=, &session] {
    session.action = [=, &session] {
      if (const auto fault = fault_in_words(*command, {"IMAGE"})) return session.misuse(*fault);
      return create(session, *spec, *flags, command->remaining());
    };
  });
}

void add_update_service(CLI::App& service, Session& session) {
  CLI::App* command = service.add_subcommand("update", "Update a service");
  const auto flags = std::make_shared<ChangeFlags>();
  const auto spec = SpecFlags::for_update(*command);
  add_change_flags(*command, *flags);
  command->add_flag("--rollback", flags->rollback, "Rollback to previous specification");
  command->add_option("service", flags->service)->required();
  command->callback([=, &session] { session.action = [=, &session] { return update(session, *spec, *flags); }; });
}

void add_rollback(CLI::App& service, Session& session) {
  CLI::App* command = service.add_subcommand("rollback", "Revert changes to a service's configuration");
  const auto flags = std::make_shared<ChangeFlags>();
  flags->rollback = true;
  add_change_flags(*command, *flags);
  command->add_option("service", flags->service)->required();
  command->callback([=, &session] { session.action = [=, &session] { return update(session, SpecFlags{}, *flags); }; });
}

void add_promote(CLI::App& service, Session& session) {
  CLI::App* command = service.add_subcommand("promote", "End the present step of a service's canary");
  const auto flags = std::make_shared<PromoteFlags>();
  CLI::Option* all = command->add_flag("--all", flags->all, "Leave out the remaining steps, too");
  command->add_flag("--reject", flags->reject, "Roll the update back as one that has failed")->excludes(all);
  command->add_option("service", flags->service)->required();
  command->callback([=, &session] { session.action = [=, &session] { return promote(session, *flags); }; });
}

void add_scale(CLI::App& service, Session& session) {
  CLI::App* command = service.add_subcommand("scale", "Scale one or multiple replicated services");
  const auto flags = std::make_shared<ChangeFlags>();
  const auto typed = std::make_shared<std::vector<std::string>>();
  add_change_flags(*command, *flags);
  command->add_option("scales", *typed)->option_text("service=replicas")->required();
  command->callback([=, &session] { session.action = [=, &session] { return scale(session, *flags, *typed); }; });
}

void add_remove_service(CLI::App& service, Session& session) {
  CLI::App* command = service.add_subcommand("rm", "Remove one or more services")->alias("remove");
  const auto names = std::make_shared<std::vector<std::string>>();
  command->add_option("services", *names)->required();
  command->callback([=, &session] { session.action = [=, &session] { return remove(session, *names); }; });
}

}  // namespace

void add_service_change_commands(CLI::App& service, Session& session) {
  add_create_service(service, session);
  add_update_service(service, session);
  add_rollback(service, session);
  add_promote(service, session);
  add_scale(service, session);
  add_remove_service(service, session);
}

}  // namespace skein::cli
