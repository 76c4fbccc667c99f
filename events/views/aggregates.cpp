#include "events/views/aggregates.h"

#include <algorithm>
#include <array>
#include <ranges>

#include "events/domain/access.h"
#include "events/domain/alarms.h"
#include "events/domain/certificate.h"
#include "events/domain/config.h"
#include "events/domain/erasure.h"
#include "events/domain/kept_contents.h"
#include "events/domain/network.h"
#include "events/domain/node.h"
#include "events/domain/problems.h"
#include "events/domain/secret.h"
#include "events/domain/service.h"
#include "events/domain/stamp.h"
#include "events/domain/volume.h"
#include "events/domain/volume_homes.h"
#include "events/proto/control.pb.h"

namespace skein {
namespace {

template <auto created>
const std::string& name_in_spec(const Event& event) {
  return (event.*created)().spec().name();
}

template <class State, Result<Decision> (*decide)(const State&, const Command&, const DecideContext&)>
Result<Decision> decide_with(const AnyState& state, const std::string& id, const Command& command,
                             const DecideContext& context) {
  if (const auto* known = std::get_if<StatePtr<State>>(&state)) return decide(**known, command, context);
  State fresh;
  if constexpr (requires { fresh.id(); }) fresh.set_id(id);
  return decide(fresh, command, context);
}

// The other commands of secrets and configs need facts (actors/leader/file_commands.h).
Result<Decision> create_file(const File& state, const Command& command, const DecideContext& context) {
  return command.has_create_secret() ? secret::decide(state, command.create_secret(), context)
                                     : config::decide(state, command.create_config(), context);
}

void evolve_value_key(HiddenValuesKey& state, const Event& event, const RecordHead& head) {
  state.set_value_key_payload(event.value_key_created().key_payload());
  stamp_changed(state, head);
}

// The cluster is one object, and tasks are packed (task_table.h). These two have no table; Fold has code for them.
constexpr std::array<AggregateRow, kRowCount> kAggregateRows{{
    {.kind = Aggregate::log, .name = "log", .events = {{{10, 19}, {140, 159}}}, .commands = {60, 99}},
    {.kind = Aggregate::cluster,
     .name = "cluster",
     .events = {{{20, 39}, {180, 199}}},
     .commands = {10, 19},
     .created_by = Event::kClusterFounded,
     .listed_as = control::CLUSTER,
     .digest = DigestKind::cluster},
    {.kind = Aggregate::node,
     .name = "node",
     .plural = "nodes",
     .events = {{{40, 59}}},
     .commands = {20, 29},
     .created_by = Event::kNodeJoined,
     .removed_by = Event::kNodeRemoved,
     .listed_as = control::NODES,
     .digest = DigestKind::node,
     .evolve = node::evolve},
    {.kind = Aggregate::service,
     .name = "service",
     .plural = "services",
     .title = "Services",
     .events = {{{60, 79}}},
     .commands = {30, 39},
     .created_by = Event::kServiceCreated,
     .removed_by = Event::kServiceRemoved,
     .listed_as = control::SERVICES,
     .digest = DigestKind::service,
     .evolve = service::evolve,
     .created_name = name_in_spec<&Event::service_created>},
    {.kind = Aggregate::task,
     .name = "task",
     .plural = "tasks",
     .events = {{{80, 99}}},
     .created_by = Event::kTaskCreated,
     .removed_by = Event::kTaskReaped,
     .listed_as = control::TASKS,
     .digest = DigestKind::task},
    {.kind = Aggregate::network,
     .name = "network",
     .plural = "networks",
     .title = "Networks of the cluster",
     .events = {{{100, 119}}},
     .commands = {40, 49},
     .created_by = Event::kNetworkCreated,
     .removed_by = Event::kNetworkRemoved,
     .listed_as = control::NETWORKS,
     .digest = DigestKind::network,
     .evolve = network::evolve,
     .created_name = name_in_spec<&Event::network_created>},
    {.kind = Aggregate::secret,
     .name = "secret",
     .plural = "secrets",
     .title = "Secrets",
     .events = {{{120, 129}}},
     .commands = {50, 54},
     .created_by = Event::kSecretCreated,
     .removed_by = Event::kSecretRemoved,
     .listed_as = control::SECRETS,
     .digest = DigestKind::secret,
     .evolve = secret::evolve,
     .created_name = name_in_spec<&Event::secret_created>,
     .generic = true,
     .decide = decide_with<File, create_file>},
    {.kind = Aggregate::config,
     .name = "config",
     .plural = "configs",
     .title = "Configs",
     .events = {{{130, 139}}},
     .commands = {55, 59},
     .created_by = Event::kConfigCreated,
     .removed_by = Event::kConfigRemoved,
     .listed_as = control::CONFIGS,
     .digest = DigestKind::config,
     .evolve = config::evolve,
     .created_name = name_in_spec<&Event::config_created>,
     .generic = true,
     .decide = decide_with<File, create_file>},
    {.kind = Aggregate::volume,
     .name = "volume",
     .plural = "volumes",
     .title = "Volumes of the cluster",
     .events = {{{160, 179}}},
     .commands = {100, 119},
     .created_by = Event::kVolumeCreated,
     .removed_by = Event::kVolumeRemoved,
     .listed_as = control::VOLUMES,
     .digest = DigestKind::volume,
     .evolve = volume::evolve,
     .created_name = name_in_spec<&Event::volume_created>,
     .generic = true},
    {.kind = Aggregate::certificate,
     .name = "certificate",
     .plural = "certificates",
     .title = "Certificates of routes",
     .events = {{{200, 219}}},
     .commands = {120, 139},
     .created_by = Event::kCertificateCreated,
     .removed_by = Event::kCertificateRemoved,
     .listed_as = control::CERTIFICATES,
     .digest = DigestKind::certificate,
     .evolve = certificate::evolve,
     .created_name = name_in_spec<&Event::certificate_created>,
     .generic = true},
    {.kind = Aggregate::unknown},
    {.kind = Aggregate::storage,
     .events = {{{28, 30}, {180, 184}, {195, 197}}},
     .host = Aggregate::cluster,
     .evolve_singleton = volume_homes::evolve},
    {.kind = Aggregate::kept_contents,
     .events = {{{38, 39}}},
     .host = Aggregate::cluster,
     .evolve_singleton = kept_contents::evolve},
    {.kind = Aggregate::route_authority,
     .events = {{{185, 187}}},
     .host = Aggregate::cluster,
     .evolve_singleton = certificate::evolve_authority},
    {.kind = Aggregate::value_key,
     .events = {{{31, 31}}},
     .host = Aggregate::cluster,
     .evolve_singleton = evolve_value_key},
    {.kind = Aggregate::access_tokens,
     .events = {{{143, 144}}},
     .commands = {61, 62},
     .decide = decide_with<AccessTokens, access::decide>,
     .host = Aggregate::log,
     .evolve_singleton = access::evolve},
    {.kind = Aggregate::open_problems,
     .events = {{{146, 147}}},
     .commands = {63, 63},
     .decide = decide_with<ProblemList, problems::decide>,
     .host = Aggregate::log,
     .evolve_singleton = problems::evolve},
    {.kind = Aggregate::erasures,
     .plural = "erasures",
     .events = {{{18, 19}}},
     .host = Aggregate::log,
     .evolve_singleton = erasure::evolve},
    {.kind = Aggregate::alarms,
     .plural = "alarms",
     .events = {{{148, 152}}},
     .host = Aggregate::log,
     .evolve_singleton = alarms::evolve},
}};

constexpr bool rows_are_in_order() {
  for (std::size_t i = 0; i < kAggregateRows.size(); ++i)
    if (static_cast<std::size_t>(kAggregateRows[i].kind) != i) return false;
  return true;
}
static_assert(rows_are_in_order(), "kAggregateRows needs one row for each value of Aggregate, in that order");

constexpr std::size_t event_numbers_end() {
  int last = 0;
  for (const AggregateRow& row : kAggregateRows)
    for (const NumberRange& range : row.events) last = std::max(last, range.last);
  return static_cast<std::size_t>(last) + 1;
}

// The fold looks up every event twice, so this is an array. Singletons come last, and replace their hosts.
constexpr auto kOwnerByEventNumber = [] {
  std::array<Aggregate, event_numbers_end()> kinds{};
  kinds.fill(Aggregate::unknown);
  for (const AggregateRow& row : kAggregateRows)
    for (const NumberRange& range : row.events)
      for (int number = range.first; number <= range.last; ++number) kinds[static_cast<std::size_t>(number)] = row.kind;
  return kinds;
}();

Aggregate owner_of_event(int number) {
  const auto at = static_cast<std::size_t>(number);
  return at < kOwnerByEventNumber.size() ? kOwnerByEventNumber[at] : Aggregate::unknown;
}

Aggregate shown_as(Aggregate owner) { return owner > Aggregate::unknown ? row_of(owner).host : owner; }

template <class Matches>
const AggregateRow* first_row(const Matches& matches) {
  const auto rows = aggregate_rows();
  const auto found = std::ranges::find_if(rows, matches);
  return found == rows.end() ? nullptr : &*found;
}

}  // namespace

std::span<const AggregateRow> aggregate_rows() { return std::span{kAggregateRows}.first(kAggregateCount); }
std::span<const AggregateRow> singleton_rows() { return std::span{kAggregateRows}.subspan(kAggregateCount + 1); }
const AggregateRow& row_of(Aggregate kind) { return kAggregateRows[static_cast<std::size_t>(kind)]; }
const char* aggregate_name(Aggregate kind) { return row_of(kind).name; }

const AggregateRow* aggregate_named(std::string_view name) {
  return first_row([&](const AggregateRow& row) { return name == row.name; });
}

const AggregateRow* aggregate_with_plural(std::string_view plural) {
  return first_row([&](const AggregateRow& row) { return !plural.empty() && plural == row.plural; });
}

const AggregateRow* aggregate_listed_as(int kind) {
  return first_row([&](const AggregateRow& row) { return kind >= 0 && kind == row.listed_as; });
}

Aggregate aggregate_of_event(int number) { return shown_as(owner_of_event(number)); }
Aggregate aggregate_of(const Event& event) { return aggregate_of_event(event.body_case()); }
Aggregate aggregate_of(const Command& command) { return shown_as(owner_of(command)); }
Aggregate owner_of(const Event& event) { return owner_of_event(event.body_case()); }

Aggregate owner_of(const Command& command) {
  for (const AggregateRow& row : kAggregateRows | std::views::reverse)
    if (row.commands.contains(command.body_case())) return row.kind;
  return Aggregate::unknown;
}

std::optional<std::string> object_id_in(const Command& command) {
  const auto* kind = Command::descriptor()->FindFieldByNumber(command.body_case());
  if (kind == nullptr) return {};
  const google::protobuf::Message& body = Command::GetReflection()->GetMessage(command, kind);
  const auto* id = body.GetDescriptor()->FindFieldByName(std::string{aggregate_name(owner_of(command))} + "_id");
  if (id == nullptr) return {};
  return body.GetReflection()->GetString(body, id);
}

bool creates_object(const Event& event) { return event.body_case() == row_of(aggregate_of(event)).created_by; }
bool removes_object(const Event& event) { return event.body_case() == row_of(aggregate_of(event)).removed_by; }

const std::string* created_name(const Event& event) {
  const AggregateRow& row = row_of(aggregate_of(event));
  return row.is_named() && event.body_case() == row.created_by ? &row.created_name(event) : nullptr;
}

}  // namespace skein
