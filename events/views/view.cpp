#include "events/views/view.h"

#include <utility>

#include "events/base/overloaded.h"
#include "events/views/fold.h"
#include "events/views/view_state.h"

namespace skein {
namespace {

std::vector<TaskPtr> read(const TaskTable& table, const std::vector<TaskTable::Number>& numbers) {
  std::vector<TaskPtr> out;
  out.reserve(numbers.size());
  table.each_of(numbers, [&](TaskTable::Number number) { out.push_back(table.get(number)); });
  return out;
}

template <class State>
StatePtr<State> named(const ViewTables& tables, Aggregate kind, std::string_view name) {
  const std::string* id = tables.of(kind).names.find(name);
  return id == nullptr ? nullptr : tables.table<State>(kind).get(*id);
}

}  // namespace

ViewTables::ViewTables() {
  for (const AggregateRow& row : aggregate_rows()) {
    const auto make = [&]<class State>(Evolve<State>) { of(row.kind).states = AggregateTable<State>{row.digest}; };
    std::visit(overloaded{[](std::monostate) {}, make}, row.evolve);
  }
}

void ViewTables::index_names() {
  each_table(*this, [this](const AggregateRow& row, const auto& table) {
    if (!row.is_named()) return;
    for (const auto& state : table.all()) of(row.kind).names.put(object_name(*state), state->id());
  });
}

DigestSum ViewTables::settle() {
  DigestSum total;
  each_table(*this, [&](const AggregateRow&, auto& table) {
    table.settle();
    total += table.sum();
  });
  tasks.settle();
  for (const DigestSum& sum : {tasks.sum(), specs.sum(), commands.sum(), removals.sum()}) total += sum;
  if (cluster) total += skein::state_digest(DigestKind::cluster, singletons.join(*cluster));
  return total;
}

void ViewTables::remove_task(TaskTable::Number task) {
  const PackedTaskKeys keys = tasks.keys(task);
  specs.task_gone(keys.service_id, keys.spec_version);
  tasks.remove(task);
}

void ViewTables::end_record(const RecordHead& head, std::uint64_t record_term) {
  tasks.pack_now_and_then();
  specs.drop_unnamed();
  index = head.index;
  term = record_term;
  at_ns = head.at_ns;
}

View::View() : state_{std::make_unique<State>()} {}
View::~View() = default;
View::View(View&&) noexcept = default;
View& View::operator=(View&&) noexcept = default;

std::vector<Change> View::apply(const Record& record) { return Fold{*state_, record}.run(); }
void View::advance(const Record& record) { Fold{*state_, record}.run_without_changes(); }

LogIndex View::index() const { return LogIndex{state_->index}; }
Term View::term() const { return Term{state_->term}; }
const std::vector<TimeSetBack>& View::set_back() const { return state_->set_back; }
WallTime View::time() const { return WallTime{state_->at_ns}; }
const std::string& View::record_digest() const { return state_->record_digest; }
std::string View::state_digest() const { return state_->settle().bytes(); }

DigestSum View::digest_without_commands() const {
  DigestSum sum = state_->settle();
  sum -= state_->commands.sum();
  return sum;
}

ClusterPtr View::cluster() const { return state_->cluster; }
const Singletons& View::singletons() const { return state_->singletons; }

ClusterPtr View::joined_cluster(bool with_homes) const {
  if (!cluster()) return nullptr;
  return std::make_shared<const Cluster>(singletons().join(*cluster(), with_homes ? 0 : Cluster::kVolumesFieldNumber));
}

Object View::object(Aggregate kind, std::string_view id) const {
  Object found;
  if (row_of(kind).has_table())
    visit_table(state_->of(kind), [&](const auto& table) { found = {kind, table.get(id)}; });
  return found;
}

std::vector<Object> View::objects(Aggregate kind) const {
  std::vector<Object> all;
  if (!row_of(kind).has_table()) return all;
  visit_table(state_->of(kind), [&](const auto& table) {
    all.reserve(table.size());
    for (auto& state : table.all()) all.emplace_back(kind, std::move(state));
  });
  return all;
}

std::size_t View::count(Aggregate kind) const {
  std::size_t size = 0;
  if (row_of(kind).has_table()) visit_table(state_->of(kind), [&](const auto& table) { size = table.size(); });
  return size;
}

NodePtr View::node(std::string_view id) const { return state_->table<Node>(Aggregate::node).get(id); }
ServicePtr View::service(std::string_view id) const { return state_->table<Service>(Aggregate::service).get(id); }
NetworkPtr View::network(std::string_view id) const { return state_->table<Network>(Aggregate::network).get(id); }
FilePtr View::secret(std::string_view id) const { return state_->table<File>(Aggregate::secret).get(id); }
FilePtr View::config(std::string_view id) const { return state_->table<File>(Aggregate::config).get(id); }
TaskPtr View::task(std::string_view id) const {
  const TaskTable::Number number = state_->tasks.find(id);
  return number == TaskTable::kNone ? nullptr : state_->tasks.get(number);
}

ServicePtr View::service_named(std::string_view name) const {
  return named<Service>(*state_, Aggregate::service, name);
}
NetworkPtr View::network_named(std::string_view name) const {
  return named<Network>(*state_, Aggregate::network, name);
}
FilePtr View::secret_named(std::string_view name) const { return named<File>(*state_, Aggregate::secret, name); }
FilePtr View::config_named(std::string_view name) const { return named<File>(*state_, Aggregate::config, name); }

std::vector<NodePtr> View::nodes() const { return state_->table<Node>(Aggregate::node).all(); }
std::vector<ServicePtr> View::services() const { return state_->table<Service>(Aggregate::service).all(); }
std::vector<NetworkPtr> View::networks() const { return state_->table<Network>(Aggregate::network).all(); }
std::vector<FilePtr> View::secrets() const { return state_->table<File>(Aggregate::secret).all(); }
std::vector<FilePtr> View::configs() const { return state_->table<File>(Aggregate::config).all(); }
std::vector<TaskPtr> View::tasks() const { return read(state_->tasks, state_->tasks.all()); }
std::size_t View::task_count() const { return state_->tasks.size(); }

std::size_t View::snapshot_items() const { return task_count() + state_->commands.all().size(); }

void View::prefetch_tasks(std::span<const std::string_view> ids) const { state_->tasks.prefetch(ids); }
std::vector<TaskPtr> View::tasks_of_service(std::string_view service_id) const {
  return read(state_->tasks, state_->tasks.of_service(service_id));
}
std::vector<TaskProgress> View::progress_in_service(std::string_view service_id) const {
  return state_->tasks.progress_in_service(service_id);
}
std::vector<TaskPtr> View::tasks_on_node(std::string_view node_id) const {
  return read(state_->tasks, state_->tasks.on_node(node_id));
}
std::vector<TaskProgress> View::progress_in_slot(std::string_view service_id, std::uint64_t slot) const {
  return state_->tasks.progress(state_->tasks.in_slot(service_id, slot));
}

std::vector<TaskPtr> View::tasks_in_slot(std::string_view service_id, std::uint64_t slot) const {
  return read(state_->tasks, state_->tasks.in_slot(service_id, slot));
}
std::vector<TaskPtr> View::tasks_of_container(std::string_view id_prefix) const {
  return read(state_->tasks, state_->tasks.with_container(id_prefix));
}

SpecPtr View::spec(std::string_view service_id, std::uint64_t version) const {
  return state_->specs.find(service_id, version);
}

bool View::was_removed(std::string_view node_id) const { return state_->removals.contains(node_id); }

std::vector<std::string> View::removed_nodes() const {
  std::vector<std::string> ids;
  for (const RemovedNodes::Node& node : state_->removals.all().nodes()) ids.push_back(node.id());
  return ids;
}

const std::vector<RaftPeer>& View::managers() const { return state_->managers; }
std::uint32_t View::log_level() const { return state_->log_level; }
bool View::lacks_values() const { return state_->specs.last_erasure() > state_->index; }
std::vector<SpecPtr> View::specs() const { return state_->specs.all(); }
const ServiceImages* View::images_of(std::string_view service_id) const { return state_->images.find(service_id); }

const std::deque<RememberedCommand>& View::remembered_commands() const { return state_->commands.all(); }

const RememberedCommand* View::remembered(std::string_view command_id) const {
  return state_->commands.find(command_id);
}

}  // namespace skein
