// The kinds of aggregate, and the table that declares each of them once (aggregates.cpp).
//
// The fold, snapshots, stored states, digests, the leader's admission, lists, filters, metrics and the names in events
// are driven by this table. docs/dev/checklists/add-an-aggregate.md lists what a new kind needs besides its row.
// Pure; any thread.
#pragma once
#include <array>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "events/base/result.h"
#include "events/proto/record.pb.h"
#include "events/proto/state.pb.h"

namespace skein {

class Command;
struct DecideContext;
struct Decision;
struct RecordHead;

// The numbers are stored in the log's search index (terms.h): append only, before `unknown`.
// `log` stands for events that change no object. `unknown` has no row. The kinds after it are singletons
// (singletons.h), whose numbers are not stored.
enum class Aggregate : unsigned char {
  log,
  cluster,
  node,
  service,
  task,
  network,
  secret,
  config,
  volume,
  certificate,
  unknown,
  storage,
  kept_contents,
  route_authority,
  value_key,
  access_tokens,
  open_problems,
  erasures,
  alarms
};
inline constexpr std::size_t kAggregateCount = static_cast<std::size_t>(Aggregate::unknown);  // without singletons
inline constexpr std::size_t kRowCount = static_cast<std::size_t>(Aggregate::alarms) + 1;

// The numbers are part of the state digest (digest_sum.h): append only.
enum class DigestKind : unsigned char {
  cluster = 1,
  node = 2,
  service = 3,
  task = 4,
  network = 5,
  secret = 6,
  config = 7,
  spec = 8,
  command = 9,
  removal = 10,
  volume = 11,
  certificate = 12,
};

// One alternative for each state message that the View keeps in an AggregateTable.
template <template <class> class Of, class... More>
using OfEachTable = std::variant<std::monostate, Of<Node>, Of<Service>, Of<Network>, Of<File>, Of<ClusterVolume>,
                                 Of<SiteCertificate>, More...>;
// Likewise for the singletons.
template <template <class> class Of, template <class...> class List>
using OfEachSingleton = List<Of<Storage>, Of<KeptContents>, Of<RouteAuthority>, Of<HiddenValuesKey>, Of<AccessTokens>,
                             Of<ProblemList>, Of<Erasures>, Of<Alarms>>;

template <class State>
using StatePtr = std::shared_ptr<const State>;
template <class... More>
using AnyStateOr = OfEachTable<StatePtr, StatePtr<Cluster>, StatePtr<Task>, More...>;
using AnyState = OfEachSingleton<StatePtr, AnyStateOr>;

template <class State>
using Evolve = void (*)(State&, const Event&, const RecordHead&);
template <class... Alternatives>
using NoneOr = std::variant<std::monostate, Alternatives...>;

// Field numbers in Event.body or Command.body, both inclusive.
struct NumberRange {
  int first = 0;
  int last = -1;
  constexpr bool contains(int number) const { return first <= number && number <= last; }
};

struct AggregateRow {
  Aggregate kind = Aggregate::unknown;
  const char* name = "";    // "config": in messages, filters and events, and as `config_id` in commands
  const char* plural = "";  // "configs": the field in Snapshot and StateDelta, the API's path, the metric
  const char* title = "";   // "Configs": the help text of the metric
  std::array<NumberRange, 3> events = {};  // those of a singleton are among those of its host
  NumberRange commands = {};
  int created_by = -1;  // the number of the event that creates an object
  int removed_by = -1;
  int listed_as = -1;               // control::Kind; -1: cannot be listed
  DigestKind digest = {};           // NOLINT(bugprone-invalid-enum-default-initialization): 0 is none
  OfEachTable<Evolve> evolve = {};  // its alternative selects the state message; none: the kind has no table
  // Set for kinds whose objects have a unique spec.name. REQUIRES: the event is `created_by`.
  const std::string& (*created_name)(const Event&) = nullptr;
  // True if the leader, queries and the console have no code of their own for this kind, and handle it as an Object.
  bool generic = false;
  // Decides the commands for which the leader has no code of its own. An empty `state` stands for a new object `id`.
  Result<Decision> (*decide)(const AnyState& state, const std::string& id, const Command&,
                             const DecideContext&) = nullptr;
  // Of a singleton: the kind under which its events are shown and searched, and with which it is stored.
  Aggregate host = Aggregate::unknown;
  OfEachSingleton<Evolve, NoneOr> evolve_singleton = {};

  constexpr bool has_table() const { return evolve.index() != 0; }
  constexpr bool is_singleton() const { return host != Aggregate::unknown; }
  constexpr bool is_named() const { return created_name != nullptr; }
};

std::span<const AggregateRow> aggregate_rows();  // in the order of Aggregate, without singletons
std::span<const AggregateRow> singleton_rows();
const AggregateRow& row_of(Aggregate kind);  // of `unknown`: a row with the default values
const char* aggregate_name(Aggregate kind);

// These return nullptr if no row matches.
const AggregateRow* aggregate_named(std::string_view name);
const AggregateRow* aggregate_with_plural(std::string_view plural);
const AggregateRow* aggregate_listed_as(int kind);

// These return `unknown` for a number that no row has, and for a message without a body that this release knows.
Aggregate aggregate_of_event(int number);
Aggregate aggregate_of(const Event& event);
Aggregate aggregate_of(const Command& command);
// The same, but the singleton instead of its host.
Aggregate owner_of(const Event& event);
Aggregate owner_of(const Command& command);

// The field `<name>_id` of a command, by the name of its row.
std::optional<std::string> object_id_in(const Command& command);

bool creates_object(const Event& event);
bool removes_object(const Event& event);
// The name of the object that the event creates; nullptr if it creates none, or one of a kind without unique names.
const std::string* created_name(const Event& event);

}  // namespace skein
