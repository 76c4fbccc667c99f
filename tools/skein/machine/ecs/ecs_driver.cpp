#include "tools/skein/machine/ecs/ecs_driver.h"

#include "tools/skein/format/json_part.h"
#include "tools/skein/machine/ecs/ecs_address.h"
#include "tools/skein/machine/ecs/ecs_creation.h"
#include "tools/skein/machine/ecs/ecs_data_disk.h"
#include "tools/skein/machine/ecs/ecs_flags.h"
#include "tools/skein/machine/ecs/ecs_load_balancer.h"
#include "tools/skein/machine/ecs/ecs_login.h"
#include "tools/skein/machine/ecs/ecs_offer.h"
#include "tools/skein/machine/ecs/ecs_power.h"
#include "tools/skein/machine/ecs/ecs_removal.h"
#include "tools/skein/machine/ecs/ecs_route.h"
#include "tools/skein/machine/ecs/ecs_security_group.h"

namespace skein::cli {
namespace {

constexpr const char* kPasswordStep = "ecs-password";
constexpr const char* kDiskStep = "ecs-disk";

// Whether there may be an instance.
bool is_begun(const MachineWork& work) {
  return !work.field("InstanceId").empty() || !work.field("CreateToken").empty();
}

std::string address_of(const EcsInstance& instance, bool is_private) {
  if (is_private) return instance.private_ip;
  return instance.public_ip.empty() ? instance.eip : instance.public_ip;
}

// An address may be given anew at each start.
Result<void> start_instance(EcsSession& session) {
  EcsInstance instance;
  const bool is_private = part(session.work.fields(), "PrivateIPOnly") == Json(true);
  const auto started = switch_ecs_instance(session, EcsPower::on);
  if (!started) return started.refusal();
  auto reachable = session.work.wait_for({.what = "the instance's address"}, [&]() -> Result<void> {
    const auto found = find_ecs_instance(session);
    if (!found) return found.refusal();
    instance = *found;
    return address_of(instance, is_private).empty() ? not_yet("it has none yet") : Result<void>{};
  });
  if (!reachable) return reachable;
  Json& fields = session.work.fields();
  fields["IPAddress"] = address_of(instance, is_private);
  fields["PrivateIPAddress"] = instance.private_ip;
  fields["Zone"] = instance.zone;
  return session.work.save();
}

Result<void> make_instance(EcsSession& session) {
  if (auto chosen = choose_ecs_image(session); !chosen) return chosen;
  if (auto made = make_ecs_instance(session); !made) return made;
  return wait_for_new_instance(session);
}

// What makes a host of the provider's parts. Ids are stored in records: never rename one.
struct EcsStep {
  const char* id;
  const char* title;
  Result<void> (*action)(EcsSession&);
  bool (*is_wanted)(const Json& fields) = [](const Json&) { return true; };
};

constexpr EcsStep kSteps[] = {
    {"ecs-login", "Preparing the SSH key", prepare_ecs_login},
    {"ecs-security-group", "Configuring the security group", use_ecs_security_group},
    {"ecs-instance", "Creating the instance", make_instance},
    {"ecs-address", "Getting a public address", give_ecs_address,
     [](const Json& fields) { return part(fields, "PrivateIPOnly") != Json(true); }},
    {"ecs-start", "Starting the instance", start_instance},
    {"ecs-route", "Routing the containers' subnet", add_ecs_route,
     [](const Json& fields) { return !text_part(fields, "RouteCIDR").empty(); }},
    {"ecs-load-balancer", "Joining the load balancer", [](EcsSession& each) { return join_load_balancer(each.work); },
     [](const Json& fields) { return !text_part(fields, "SLBID").empty(); }},
};

void forget_steps(MachineWork& work) {
  for (const EcsStep& step : kSteps) work.undo_step(step.id);
  work.undo_step(kPasswordStep);
  work.undo_step(kDiskStep);
}

Result<void> switch_power(MachineWork& work, EcsPower power) {
  auto session = open_ecs_session(work);
  if (!session) return session.refusal();
  if (power == EcsPower::on) return start_instance(*session);
  const auto done = switch_ecs_instance(*session, power);
  return done ? Result<void>{} : done.refusal();
}

MachineState state_of(const std::string& status) {
  if (status == "Running") return MachineState::running;
  if (status == "Stopped") return MachineState::stopped;
  if (status == "Stopping") return MachineState::stopping;
  return status == "Starting" || status == "Pending" ? MachineState::starting : MachineState::error;
}

}  // namespace

std::vector<DriverFlag> EcsDriver::flags() const { return ecs_flags(); }

Result<void> EcsDriver::configure(MachineWork& work, const DriverOptions& options) const {
  const auto fields = ecs_fields(options);
  if (!fields) return fields.refusal();
  if (is_begun(work)) return {};
  const std::string region = work.field("Region");
  if (!work.field("OwnKeyPair").empty() && region != text_part(*fields, "Region"))
    return invalid("the machine was begun in " + region + "; remove it before you make it elsewhere");
  forget_steps(work);
  work.fields().update(*fields);
  return {};
}

// The stock says nothing about an instance that has been asked for.
Result<void> EcsDriver::check(MachineWork& work) const {
  if (is_begun(work)) return {};
  auto session = open_ecs_session(work);
  if (!session) return session.refusal();
  if (auto offered = choose_ecs_offer(*session); !offered) return offered;
  if (auto chosen = choose_ecs_image(*session); !chosen) return chosen;
  return work.field("SLBID").empty() ? Result<void>{} : check_load_balancer(work);
}

Result<void> EcsDriver::create(MachineWork& work) const {
  auto session = open_ecs_session(work);
  if (!session) return session.refusal();
  if (!is_begun(work))  // a repeated `create` has read the flags again, without check()
    if (auto offered = choose_ecs_offer(*session); !offered) return offered;
  for (const EcsStep& step : kSteps)
    if (step.is_wanted(work.fields()))
      if (auto done = work.step(step.id, step.title, [&] { return step.action(*session); }); !done) return done;
  const auto address = ssh(work);
  if (!address) return address.refusal();
  if (!address->password.empty())
    if (auto done = work.step(kPasswordStep, "Replacing the password by the machine's SSH key",
                              [&] { return put_key_on_instance(work, *address); });
        !done)
      return done;
  if (number_part(work.fields(), "DiskSize") == 0) return {};
  return work.step(kDiskStep, "Mounting the data disk", [&]() -> Result<void> {
    const auto by_key = ssh(work);
    return by_key ? mount_data_disk(work, *by_key) : by_key.refusal();
  });
}

Result<void> EcsDriver::remove(MachineWork& work) const {
  if (auto removed = remove_ecs_machine(work); !removed) return removed;
  forget_steps(work);
  return {};
}

Result<void> EcsDriver::start(MachineWork& work) const { return switch_power(work, EcsPower::on); }
Result<void> EcsDriver::stop(MachineWork& work) const { return switch_power(work, EcsPower::off); }
Result<void> EcsDriver::kill(MachineWork& work) const { return switch_power(work, EcsPower::cut); }

Result<void> EcsDriver::restart(MachineWork& work) const {
  auto session = open_ecs_session(work);
  return session ? reboot_ecs_instance(*session) : session.refusal();
}

Result<MachineState> EcsDriver::state(MachineWork& work) const {
  if (!is_begun(work)) return MachineState::none;
  auto session = open_ecs_session(work);
  if (!session) return session.refusal();
  const auto instance = find_ecs_instance(*session);
  if (instance) return state_of(instance->status);
  return instance.refusal().code == Errc::not_found ? Result<MachineState>{MachineState::gone} : instance.refusal();
}

Result<SshAddress> EcsDriver::ssh(MachineWork& work) const {
  auto address = Driver::ssh(work);
  if (!address || work.field("SSHLogin") != kLoginByPassword || work.record().has_done(kPasswordStep)) return address;
  auto password = work.secret(kEcsPassword);
  if (!password) return password.refusal();
  address->password = std::move(*password);
  address->key_path.clear();
  return address;
}

}  // namespace skein::cli
