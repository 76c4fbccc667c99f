#include "events/views/aggregates.h"

#include <algorithm>
#include <array>

#include "events/domain/certificate.h"
#include "events/domain/config.h"
#include "events/domain/network.h"
#include "events/domain/node.h"
#include "events/domain/secret.h"
#include "events/domain/service.h"
#include "events/domain/volume.h"
#include "events/proto/control.pb.h"

namespace skein {
namespace {

template <auto created>
const std::string& name_in_spec(const Event& event) {
  return (event.*created)().spec().name();
}

// The cluster is one object, and tasks are packed (task_table.h). These two have no table; Fold has code for them.
constexpr std::array<AggregateRow, kAggregateCount + 1> kAggregateRows{{
    {.kind = Aggregate::log, .name = "log", .events = {10, 19}, .more_events = {140, 159}, .commands = {60, 99}},
    {.kind = Aggregate::cluster,
     .name = "cluster",
     .events = {20, 39},
     .more_events = {180, 199},
     .commands = {10, 19},
     .created_by = Event::kClusterFounded,
     .listed_as = control::CLUSTER,
     .digest = DigestKind::cluster},
    {.kind = Aggregate::node,
     .name = "node",
     .plural = "nodes",
     .events = {40, 59},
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
     .events = {60, 79},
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
     .events = {80, 99},
     .created_by = Event::kTaskCreated,
     .removed_by = Event::kTaskReaped,
     .listed_as = control::TASKS,
     .digest = DigestKind::task},
    {.kind = Aggregate::network,
     .name = "network",
     .plural = "networks",
     .title = "Networks of the cluster",
     .events = {100, 119},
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
     .events = {120, 129},
     .commands = {50, 54},
     .created_by = Event::kSecretCreated,
     .removed_by = Event::kSecretRemoved,
     .listed_as = control::SECRETS,
     .digest = DigestKind::secret,
     .evolve = secret::evolve,
     .created_name = name_in_spec<&Event::secret_created>,
     .generic = true},
    {.kind = Aggregate::config,
     .name = "config",
     .plural = "configs",
     .title = "Configs",
     .events = {130, 139},
     .commands = {55, 59},
     .created_by = Event::kConfigCreated,
     .removed_by = Event::kConfigRemoved,
     .listed_as = control::CONFIGS,
     .digest = DigestKind::config,
     .evolve = config::evolve,
     .created_name = name_in_spec<&Event::config_created>,
     .generic = true},
    {.kind = Aggregate::volume,
     .name = "volume",
     .plural = "volumes",
     .title = "Volumes of the cluster",
     .events = {160, 179},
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
     .events = {200, 219},
     .commands = {120, 139},
     .created_by = Event::kCertificateCreated,
     .removed_by = Event::kCertificateRemoved,
     .listed_as = control::CERTIFICATES,
     .digest = DigestKind::certificate,
     .evolve = certificate::evolve,
     .created_name = name_in_spec<&Event::certificate_created>,
     .generic = true},
    {.kind = Aggregate::unknown},
}};

constexpr bool rows_are_in_order() {
  for (std::size_t i = 0; i < kAggregateRows.size(); ++i)
    if (static_cast<std::size_t>(kAggregateRows[i].kind) != i) return false;
  return true;
}
static_assert(rows_are_in_order(), "kAggregateRows needs one row for each value of Aggregate, in that order");

constexpr std::size_t event_numbers_end() {
  int last = 0;
  for (const AggregateRow& row : kAggregateRows) last = std::max({last, row.events.last, row.more_events.last});
  return static_cast<std::size_t>(last) + 1;
}

// The fold looks up every event twice, so this is an array.
constexpr auto kKindByEventNumber = [] {
  std::array<Aggregate, event_numbers_end()> kinds{};
  kinds.fill(Aggregate::unknown);
  for (const AggregateRow& row : kAggregateRows)
    for (const NumberRange& range : {row.events, row.more_events})
      for (int number = range.first; number <= range.last; ++number) kinds[static_cast<std::size_t>(number)] = row.kind;
  return kinds;
}();

template <class Matches>
const AggregateRow* first_row(const Matches& matches) {
  const auto rows = aggregate_rows();
  const auto found = std::ranges::find_if(rows, matches);
  return found == rows.end() ? nullptr : &*found;
}

}  // namespace

std::span<const AggregateRow> aggregate_rows() { return std::span{kAggregateRows}.first(kAggregateCount); }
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

Aggregate aggregate_of_event(int number) {
  const auto at = static_cast<std::size_t>(number);
  return at < kKindByEventNumber.size() ? kKindByEventNumber[at] : Aggregate::unknown;
}

Aggregate aggregate_of(const Event& event) { return aggregate_of_event(event.body_case()); }

Aggregate aggregate_of(const Command& command) {
  const AggregateRow* found =
      first_row([&](const AggregateRow& row) { return row.commands.contains(command.body_case()); });
  return found == nullptr ? Aggregate::unknown : found->kind;
}

bool creates_object(const Event& event) { return event.body_case() == row_of(aggregate_of(event)).created_by; }
bool removes_object(const Event& event) { return event.body_case() == row_of(aggregate_of(event)).removed_by; }

const std::string* created_name(const Event& event) {
  const AggregateRow& row = row_of(aggregate_of(event));
  return row.is_named() && event.body_case() == row.created_by ? &row.created_name(event) : nullptr;
}

}  // namespace skein
