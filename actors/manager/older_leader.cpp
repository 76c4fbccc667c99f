#include "actors/manager/older_leader.h"

#include <algorithm>

#include "actors/base/aggregate_writer.h"
#include "events/domain/canary.h"
#include "events/domain/spec/route_labels.h"
#include "events/domain/spec/volume_options.h"
#include "events/store/log_level.h"

namespace skein {
namespace {

Refusal needs_newer_managers() {
  return {Errc::failed_precondition, "this needs a newer version of skein on all managers; update them first"};
}

const ServiceSpec& spec_in(const Command& command) {
  return command.has_create_service() ? command.create_service().spec() : command.update_service().spec();
}

bool has_new_parts(const ServiceSpec& spec) { return route::has_routes(spec) || volume::names_driver(spec); }

bool may_be_led_by_0_2(const View& state, const std::string& leader_id) {
  const auto is_old_manager = [](const NodePtr& node) {
    return node && node->role() == MANAGER && level_of_release(node->description().engine_version()) == kFirstLogLevel;
  };
  return leader_id.empty() ? std::ranges::any_of(state.nodes(), is_old_manager) : is_old_manager(state.node(leader_id));
}

bool starts_canary(const UpdateService& update, const View& state) {
  const ServicePtr service = state.service(update.service_id());
  return service && !update.skips_canary() && canary::is_needed(*service, update.spec());
}

}  // namespace

bool may_need_new_leader(const Command& command) {
  if (command.update_service().rollback()) return false;
  return has_new_parts(spec_in(command)) || canary::policy_of(command.update_service().spec()).has_value();
}

Result<void> check_leader_release(const Command& command, const View& state, const std::string& leader_id) {
  if (!may_need_new_leader(command) || !may_be_led_by_0_2(state, leader_id)) return {};
  if (has_new_parts(spec_in(command)) || starts_canary(command.update_service(), state)) return needs_newer_managers();
  return {};
}

Outcome with_release_named(const Command& command, const Outcome& answer) {
  const bool is_unknown = command.body_case() != Command::BODY_NOT_SET && answer.text() == "the command is empty";
  return is_unknown ? refused(command.id(), needs_newer_managers()) : answer;
}

}  // namespace skein
