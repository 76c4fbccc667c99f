#include "actors/leader/service_commands.h"

#include <algorithm>
#include <caf/send.hpp>
#include <utility>

#include "actors/base/aggregate_writer.h"
#include "actors/base/origin.h"
#include "actors/plan/network/attachments.h"
#include "events/domain/file_versions.h"
#include "events/domain/kept_contents.h"
#include "events/domain/service.h"
#include "events/domain/spec/volume_options.h"
#include "events/domain/update_warnings.h"
#include "events/domain/volume_homes.h"

namespace skein {
namespace {

bool wants_virtual_ips(const ServiceSpec& spec) {
  return spec.endpoint().mode() != EndpointSpec::DNSRR && plan::needs_networks(spec);
}

Reply with_warnings(Reply reply, std::vector<std::string> warnings) {
  if (!reply || warnings.empty()) return reply;
  return [reply = std::move(reply), warnings = std::move(warnings)](Outcome outcome) {
    if (outcome.code() == 0) outcome.mutable_warnings()->Add(warnings.begin(), warnings.end());
    reply(outcome);
  };
}

Result<Decision> followed_by(Result<Decision> decision, const std::vector<Event>& events) {
  if (decision && !decision->empty()) decision->events.insert(decision->events.end(), events.begin(), events.end());
  return decision;
}

// All tasks of a cluster volume run on its owner. The label skein.volumes says that they may write at the same time.
Result<void> check_one_writer(const Admission& admission, const Service& present, const ServiceSpec& wanted) {
  const bool is_stopped = present.spec().has_replicated() && present.spec().replicated().replicas() == 0;
  if (wanted.replicated().replicas() < 2 || std::ranges::contains(wanted.labels(), "skein.volumes", &Label::key) ||
      !service::has_one_slot(is_stopped ? present.previous_spec() : present.spec()))
    return {};
  const std::vector<Object> volumes = admission.objects(Aggregate::volume);
  const std::vector<volume::Mounted> first = volume::mounted_by(wanted, 1);
  for (const volume::Mounted& each : volume::mounted_by(wanted, 2))
    if (!each.mount->read_only() && std::ranges::contains(first, each.name, &volume::Mounted::name) &&
        std::ranges::contains(volumes, each.name, &Object::name))
      return Refusal{Errc::conflict, "further tasks of service " + wanted.name() + " would write to volume " +
                                         each.name +
                                         " at the same time; if its program allows that, add the label "
                                         "skein.volumes=shared to the service"};
  return {};
}

Result<void> check_owned_volumes(const Admission& admission, const std::string& service_id, const ServiceSpec& wanted) {
  if (!admission.cluster()) return {};
  if (const ServicePtr present = admission.service(service_id))
    if (Result<void> alone = check_one_writer(admission, *present, wanted); !alone) return alone;
  const auto is_mounted = [&](const VolumeHome& home) {
    const NodePtr node = admission.nodes()->find(home.node_id());
    return node && std::ranges::contains(node->description().mounted_volumes(), home.volume());
  };
  return volume_homes::check_one_user(*admission.storage(), admission.cluster()->spec(),
                                      admission.service(service_id).get(), wanted, is_mounted);
}

}  // namespace

// The next spec of a service, and the function by which its actor decides on it.
struct ServiceCommands::NextSpec {
  std::string service_id;
  std::shared_ptr<const ServiceSpec> spec;
  std::string command;  // command id
  std::function<Result<Decision>(const Service&, const Endpoint&, const DecideContext&)> decide;
  Origin origin;
  Reply reply;
  const Command* asked = nullptr;  // valid during set_spec(); null: no user has sent one
};

// ---- one update at a time ------------------------------------------------------------------------------------------

void ServiceCommands::in_turn(const std::string& service_id, const std::string& command, std::function<void()> act) {
  auto start = [this, service_id, command, act = std::move(act)] {
    service_of_[command] = service_id;
    act();
  };
  const auto [turns, free] = turns_.try_emplace(service_id);
  if (!free) return turns->second.push_back(std::move(start));
  start();
}

void ServiceCommands::ended(const Outcome& outcome) {
  const auto command = service_of_.extract(outcome.command_id());
  if (command.empty()) return;
  const std::string& id = command.mapped();
  // If the outcome is unknown, the command may still be committed in this term, so its ports stay claimed.
  if (static_cast<Errc>(outcome.code()) != Errc::outcome_unknown) admission_.settle_ports(id);
  if (outcome.code() != 0) caf::anon_send(parts_.networks, EndpointUnused{id});
  const auto turns = turns_.find(id);
  if (turns == turns_.end()) return;
  if (turns->second.empty()) return void(turns_.erase(turns));
  const std::function<void()> next = std::move(turns->second.front());
  turns->second.pop_front();
  next();
}

// For a command that no user has sent. It has an id, so that its claims are released like those of any other command.
Reply ServiceCommands::ending(const std::string& command, Reply inner) const {
  return [self = parts_.self, term = parts_.log.term, command, inner = std::move(inner)](const Outcome& outcome) {
    Outcome ended = outcome;
    ended.set_command_id(command);
    caf::anon_send(self, CommandEnded{term, std::move(ended)});
    inner(outcome);
  };
}

// ---- contents of secrets and configs -------------------------------------------------------------------------------

// Runs `act` when the contents that `spec` may name cannot change until the command has ended.
void ServiceCommands::with_contents(const ServiceSpec& spec, const std::string& command, const Reply& reply,
                                    std::function<void()> act) {
  if (!file_versions::has_references(spec)) return act();
  admission_.content_gate().enter(command, ContentGate::Use::shared,
                                  [command, reply, act = std::move(act)](const Result<void>& may) {
                                    may ? act() : reply(refused(command, may.refusal()));
                                  });
}

std::vector<Event> ServiceCommands::released(const std::string& service_id, const ServiceSpec& next) const {
  const ServicePtr service = admission_.service(service_id);
  if (!service || admission_.kept()->kept().empty()) return {};
  return kept_contents::released(*admission_.kept(), *admission_.cluster(), service->spec(), next,
                                 admission_.file_finder());
}

void ServiceCommands::refresh(const std::string& service_id, const Reply& reply) {
  const std::string command = "refresh " + service_id;
  in_turn(service_id, command, [this, service_id, command, end = ending(command, reply)] {
    const ServicePtr service = admission_.service(service_id);
    with_contents(service ? service->spec() : ServiceSpec::default_instance(), command, end,
                  [this, service_id, end] { begin_refresh(service_id, end); });
  });
}

void ServiceCommands::begin_refresh(const std::string& service_id, const Reply& reply) {
  const ServicePtr service = admission_.service(service_id);
  const std::uint64_t cause = service ? file_versions::due_since(*service, admission_.file_finder()) : 0;
  if (cause == 0) return reply(accepted({}, 0, service_id));
  auto pinned = std::make_shared<ServiceSpec>(service->spec());
  file_versions::pin(*pinned, *service, admission_.file_finder());
  const auto decide = [pinned, version = service->spec_version(), events = released(service_id, *pinned)](
                          const Service& now, const DecideContext&) -> Result<Decision> {
    if (now.spec_version() != version) return Decision{};
    return followed_by(service::refresh(now, *pinned), events);
  };
  parts_.ask(
      {service_id, Ask<Service>{decide, own_origin("versions", parts_.node_id, cause), reply}, Aggregate::service});
}

// ---- virtual IPs ---------------------------------------------------------------------------------------------------

// The networks actor adds virtual IPs to `endpoint`. `user` is called on that actor's thread.
void ServiceCommands::add_virtual_ips(const std::string& service_id, const std::shared_ptr<const ServiceSpec>& spec,
                                      const Endpoint& endpoint, const EndpointUser& user) {
  const auto on_addresses = [endpoint, user](const Result<std::vector<VirtualIp>>& addresses) {
    if (!addresses) return user(addresses.refusal());
    Endpoint whole = endpoint;
    whole.mutable_virtual_ips()->Assign(addresses->begin(), addresses->end());
    user(std::move(whole));
  };
  caf::anon_send(parts_.networks, WantVirtualIps{service_id, spec, on_addresses});
}

// ---- create --------------------------------------------------------------------------------------------------------

void ServiceCommands::create(const Submit& submit) {
  with_contents(submit.command->create_service().spec(), submit.command->id(), submit.reply,
                [this, submit] { begin_creation(submit); });
}

void ServiceCommands::begin_creation(Submit submit) {
  const auto pinned = admission_.with_contents(admission_.with_network_ids(submit.command), Service{});
  if (!pinned) return submit.reply(refused(submit.command->id(), pinned.refusal()));
  submit.command = *pinned;
  const std::string& command = submit.command->id();
  const std::shared_ptr<const ServiceSpec> spec{submit.command, &submit.command->create_service().spec()};
  Result<void> admitted = admission_.check_references(*spec);
  if (admitted) admitted = admission_.check_replicas({}, *spec);
  if (admitted) admitted = admission_.claim_name(command, Aggregate::service, spec->name());
  if (admitted) admitted = check_owned_volumes(admission_, {}, *spec);
  if (admitted) admitted = admission_.check_routes({}, *spec, *parts_.world);
  if (!admitted) return submit.reply(refused(command, admitted.refusal()));
  submit.reply = with_warnings(std::move(submit.reply), service::warnings_of_creation(*spec));
  const NewService service{submit, creator_.new_id()};
  service_of_[command] = service.id;
  admission_.claims().refer(command, spec);
  const Result<Endpoint> endpoint = admission_.claim_ports(service.id, *spec, submit.command.get());
  if (!endpoint) return submit.reply(refused(command, endpoint.refusal()));
  if (!wants_virtual_ips(*spec)) return propose(service, *endpoint);
  new_services_[command] = service;
  add_virtual_ips(service.id, spec, *endpoint,
                  [self = parts_.self, term = parts_.log.term, command](const Result<Endpoint>& whole) {
                    caf::anon_send(self, EndpointChosen{term, command, whole});
                  });
}

void ServiceCommands::endpoint_chosen(const EndpointChosen& chosen) {
  const auto waiting = new_services_.extract(chosen.command_id);
  if (waiting.empty()) return;
  const NewService& service = waiting.mapped();
  if (chosen.endpoint) return propose(service, *chosen.endpoint);
  service.submit.reply(refused(chosen.command_id, chosen.endpoint.refusal()));
}

void ServiceCommands::propose(const NewService& service, const Endpoint& endpoint) {
  creator_.create(service.submit, service.id, [&](const DecideContext& context) {
    return service::decide(new_object<Service>(service.id), service.submit.command->create_service(), endpoint,
                           context);
  });
}

// ---- update, roll back and remove ----------------------------------------------------------------------------------

void ServiceCommands::update(const Submit& submit) {
  in_turn(submit.command->update_service().service_id(), submit.command->id(), [this, submit] {
    const UpdateService& command = submit.command->update_service();
    const ServicePtr service = admission_.service(command.service_id());
    with_contents(service::target_spec(service ? *service : Service::default_instance(), command), submit.command->id(),
                  submit.reply, [this, submit] { begin_update(submit); });
  });
}

void ServiceCommands::begin_update(Submit submit) {
  const std::string id = submit.command->update_service().service_id();
  const ServicePtr service = admission_.service(id);
  if (!service) return submit.reply(refused(submit.command->id(), {Errc::not_found, "service " + id + " not found"}));
  const auto pinned = admission_.with_contents(admission_.with_network_ids(submit.command), *service);
  if (!pinned) return submit.reply(refused(submit.command->id(), pinned.refusal()));
  submit.command = *pinned;
  const ServiceSpec& wanted = service::target_spec(*service, submit.command->update_service());
  if (Result<void> ok = admission_.check_replicas(id, wanted); !ok)
    return submit.reply(refused(submit.command->id(), ok.refusal()));
  if (!submit.command->update_service().rollback())
    submit.reply = with_warnings(std::move(submit.reply), service::warnings_of_update(*service, wanted));
  const auto decide = [kept = submit.command](const Service& now, const Endpoint& endpoint,
                                              const DecideContext& context) {
    return service::decide(now, kept->update_service(), endpoint, context);
  };
  const auto owner = std::make_shared<std::pair<ServicePtr, std::shared_ptr<const Command>>>(service, submit.command);
  set_spec({id,
            {owner, &wanted},
            submit.command->id(),
            decide,
            origin_of(submit, parts_.node_id),
            submit.reply,
            submit.command.get()});
}

void ServiceCommands::roll_back(const RollBack& request) {
  const std::string command = "roll back " + request.service_id;
  in_turn(request.service_id, command, [this, request, command, reply = ending(command, request.reply)] {
    const ServicePtr service = admission_.service(request.service_id);
    with_contents(service ? service->previous_spec() : ServiceSpec::default_instance(), command, reply,
                  [this, request, command, reply] { begin_roll_back(request, command, reply); });
  });
}

void ServiceCommands::begin_roll_back(const RollBack& request, const std::string& command, const Reply& reply) {
  const ServicePtr service = admission_.service(request.service_id);
  if (!service || service->spec_version() != request.spec_version) return reply(accepted({}, 0, request.service_id));
  const auto decide = [request](const Service& now, const Endpoint& endpoint,
                                const DecideContext& context) -> Result<Decision> {
    if (now.spec_version() != request.spec_version) return Decision{};
    return service::roll_back_automatically(now, endpoint, request.why, context);
  };
  set_spec({request.service_id, {service, &service->previous_spec()}, command, decide, request.origin, reply});
}

void ServiceCommands::set_spec(const NextSpec& next) {
  const auto refuse = [&next](const Refusal& why) { next.reply(refused(next.origin.command_id(), why)); };
  if (Result<void> ok = admission_.check_references(*next.spec); !ok) return refuse(ok.refusal());
  if (Result<void> ok = check_owned_volumes(admission_, next.service_id, *next.spec); !ok) return refuse(ok.refusal());
  if (Result<void> ok = admission_.check_routes(next.service_id, *next.spec, *parts_.world); !ok)
    return refuse(ok.refusal());
  const ServiceActor actor = parts_.service_actor(next.service_id);
  if (!actor) return refuse({Errc::not_found, "service " + next.service_id + " not found"});
  admission_.claims().refer(next.command, next.spec);
  const Result<Endpoint> chosen = admission_.claim_ports(next.service_id, *next.spec, next.asked);
  if (!chosen) return refuse(chosen.refusal());
  const auto ask = [actor, next, events = released(next.service_id, *next.spec)](const Result<Endpoint>& endpoint) {
    if (!endpoint) return next.reply(refused(next.origin.command_id(), endpoint.refusal()));
    const auto decide = [decide = next.decide, endpoint = *endpoint, events](const Service& now,
                                                                             const DecideContext& context) {
      return followed_by(decide(now, endpoint, context), events);
    };
    caf::anon_send(actor, Ask<Service>{decide, next.origin, next.reply});
  };
  wants_virtual_ips(*next.spec) ? add_virtual_ips(next.service_id, next.spec, *chosen, ask) : ask(chosen);
}

void ServiceCommands::remove(const Submit& submit) {
  const auto decide = [kept = submit.command, events = released(submit.command->remove_service().service_id(), {})](
                          const Service& now, const DecideContext& context) {
    return followed_by(service::decide(now, kept->remove_service(), context), events);
  };
  parts_.ask({submit.command->remove_service().service_id(),
              Ask<Service>{decide, origin_of(submit, parts_.node_id), submit.reply}, Aggregate::service});
}

}  // namespace skein
