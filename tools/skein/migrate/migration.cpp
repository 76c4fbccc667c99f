#include "tools/skein/migrate/migration.h"

#include <ostream>

#include "events/base/text_encoding.h"
#include "tools/skein/format/json_part.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/migrate/container_definition.h"
#include "tools/skein/migrate/image_copy.h"
#include "tools/skein/migrate/migration_plan.h"
#include "tools/skein/migrate/migration_table.h"
#include "tools/skein/migrate/volume_owners.h"

namespace skein::cli {
namespace {

constexpr std::int64_t kToldEvery = 4 << 20;  // bytes

}  // namespace

Migration::Migration(Session& session, EngineClient& from, const SecretValues& secrets, ClusterObjects::AuthOf auth_of)
    : session_{session},
      from_{from},
      to_{session.engine()},
      secrets_{secrets},
      cluster_{access_of(session), std::move(auth_of)},
      volumes_{from_, from.socket(), to_},
      status_{StatusLine::on_err(session.console)} {}

void Migration::run(std::vector<MigrationStep>& steps) {
  for (MigrationStep& step : steps) {
    if (step.state != MigrationStep::State::wanted) continue;
    if (interrupt_.came()) break;
    hold_back_if_lacking(step, steps);
    if (step.state != MigrationStep::State::wanted) {
      notify(step);
      continue;
    }
    progress_of(step)(0);
    const auto done = carry_out(step);
    if (!done && is_interrupted(done.refusal())) break;
    step.state = done ? MigrationStep::State::done : MigrationStep::State::impossible;
    if (!done) step.note = done.refusal().text;
    if (done && step.kind == ObjectKind::volume) copied_volumes_.insert(step.name);
    notify(step);
  }
  status_.clear();
}

Result<void> Migration::carry_out(MigrationStep& step) {
  if (step.kind == ObjectKind::image) return copy_image(from_, to_, step, progress_of(step));
  if (step.kind == ObjectKind::volume) return volumes_.copy(step, progress_of(step));
  if (step.kind == ObjectKind::container) return create_container(step);
  if (step.kind == ObjectKind::service) return create_service(step);
  if (step.of_cluster)
    return cluster_.create(step, step.kind == ObjectKind::secret ? secrets_.value(step.name) : std::string{});
  return create_network(step);
}

Result<void> Migration::create_service(MigrationStep& step) {
  if (auto owned = become_owner_of_volumes(session_, step, copied_volumes_); !owned) return owned;
  return cluster_.create(step, {});
}

Result<void> Migration::create_network(MigrationStep& step) {
  const auto made = to_.post("/networks/create", step.body);
  if (made) return {};
  if (!is_subnet_taken(made.refusal())) return made.refusal();
  step.note = other_subnet_note(step.body);
  step.body.erase("IPAM");
  const auto again = to_.post("/networks/create", step.body);
  return again ? Result<void>{} : again.refusal();
}

void Migration::fit_addresses(MigrationStep& step) {
  for (const auto& [name, endpoint] : step.body["NetworkingConfig"]["EndpointsConfig"].items()) {
    const auto network = to_.get("/networks/" + percent_encode(name));
    if (network && drop_foreign_address(endpoint, *network))
      step.note = "gets another address: network " + name + " has another subnet here";
  }
}

Result<void> Migration::create_container(MigrationStep& step) {
  if (!step.body.is_null()) {
    fit_addresses(step);
    const auto made = to_.post("/containers/create?name=" + percent_encode(step.name), step.body);
    if (!made) return made.refusal();
    for (const Json& warning : part(*made, "Warnings")) step.note += warning.get<std::string>() + " ";
  }
  if (!step.starts) return {};
  const auto started = to_.post("/containers/" + step.name + "/start");
  return started ? Result<void>{}
                 : Refusal{started.refusal().code, "is here, but does not start: " + started.refusal().text};
}

Transferred Migration::progress_of(const MigrationStep& step) {
  return [this, &step, told = std::int64_t{-kToldEvery}](std::int64_t bytes) mutable {
    if (bytes - told < kToldEvery) return !interrupt_.came();
    told = bytes;
    Printable line = printable("{} {}", kind_name(step.kind), step.name);
    if (bytes > 0) line += printable(": {}", decimal_size(bytes, 3));
    if (bytes > 0 && step.bytes > 0) line += printable(" of {}", decimal_size(step.bytes, 3));
    status_.show(line);
    return !interrupt_.came();
  };
}

void Migration::notify(const MigrationStep& step) {
  if (session_.console.err_terminal) return;
  session_.console.err << printable("{} {}: {}\n", kind_name(step.kind), step.name, state_name(step.state))
                       << std::flush;
}

}  // namespace skein::cli
