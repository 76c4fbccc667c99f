// long_log: writes a log of many records for a stopped manager, to measure queries about the past (history_times.py)
// and the console (console_times.py).
// usage: long_log SWARM_FOLDER RECORDS [SERVICES TASKS NODES]     prints the size of the records, uncompressed
//
// The records describe 50 services with 20 tasks each on 20 nodes. Tasks fail one after the other and are replaced,
// with one record for each step. Each slot keeps its last five tasks, so the state has about 5,000. After each
// 10,000 records a service gets another image and, every third time, one more variable. At the end everything is
// removed, so that a manager that starts with this log has no work to do.
//
// With a number of services, of tasks for each and of nodes, each task runs from the beginning, and nothing is removed.
// Start the manager with a long --node-comeback then: the nodes do not exist.
#include <fmt/core.h>

#include <deque>
#include <string>
#include <vector>

#include "actors/manager/log_packing.h"
#include "events/store/chain.h"
#include "events/store/journaled_log.h"
#include "events/views/view.h"
#include "runtime/identity/key_lock.h"
#include "runtime/swarm/node_file.h"
#include "runtime/system/system_ports.h"

namespace skein {
namespace {

constexpr std::size_t kTasksKept = 5;
constexpr std::uint64_t kRecordsBetweenUpdates = 10'000;
constexpr std::int64_t kBetweenRecords_ns = 10'000;

struct Size {
  std::uint64_t services = 50, tasks = 20, nodes = 20;
  bool stays = false;
};

struct Slot {
  std::string service_id;
  std::uint64_t spec_version = 0, number = 0;
  std::deque<std::string> tasks = {};  // the last one is running
};

class RecordWriter {
 public:
  explicit RecordWriter(EventLog& log) : log_{log}, last_{log.last(), log.last_term(), 0, log.last_digest()} {
    const auto newest = log.read(log.last(), {1, 1});
    last_.at_ns = newest->front()->at_ns();
    const auto records = log.read(LogIndex{1}, {});
    for (const RecordPtr& record : *records) view_.apply(*record);
    CHECK(view_.index() == log.last(), "the log is not that of a new swarm");
  }
  std::uint64_t next_index() const { return last_.index.value() + 1; }
  std::uint64_t bytes() const { return bytes_; }

  void write(const std::string& via, std::vector<Event> events) {
    auto record = std::make_shared<Record>();
    record->set_index(next_index());
    record->set_term(last_.term.value());
    record->set_at_ns(last_.at_ns + kBetweenRecords_ns);
    Origin& origin = *record->mutable_origin();
    origin.set_principal("skein");
    origin.set_via(via);
    origin.set_cause_index(next_index() - 1);
    for (Event& event : events) *record->add_events() = std::move(event);
    record->set_digest(chain_digest(last_.digest, *record));
    last_ = {LogIndex{record->index()}, last_.term, record->at_ns(), record->digest()};
    bytes_ += record->ByteSizeLong();
    group_.records.push_back(std::move(record));
    if (group_.records.size() == kPackEvery) flush();
  }
  void flush() {
    const Result<void> done = log_.append(group_);
    CHECK(done, "the log takes no records");
    for (const RecordPtr& record : group_.records) view_.apply(*record);
    group_.records.clear();
    const std::uint64_t old = view_.index().value() - std::min(view_.index().value(), kUnpackedRecords);
    CHECK(log_.pack(LogIndex{old}), "the log cannot be packed");
  }
  // The same snapshot that a manager saves before it stops.
  Result<void> save_snapshot() { return log_.save_snapshot(view_.index(), view_.frozen().to_bytes()); }

 private:
  EventLog& log_;
  View view_;
  LogPosition last_;
  AppendGroup group_;
  std::uint64_t bytes_ = 0;  // written so far
};

class FailingCluster {
 public:
  FailingCluster(RecordWriter& writer, const Size& size) : writer_{writer}, size_{size} {}

  void found() {
    for (std::uint64_t i = 0; i < size_.nodes; ++i) add_node(i);
    for (std::uint64_t i = 0; i < size_.services; ++i) create_service(i);
    if (size_.stays)
      for (Slot& slot : slots_) start(slot, "");
  }
  void replace_any() {
    if (!size_.stays && writer_.next_index() / kRecordsBetweenUpdates > updates_) update_any();
    Slot& slot = slots_[rng_.below(slots_.size())];
    const std::string failed = slot.tasks.empty() ? "" : slot.tasks.back();
    if (!failed.empty()) observe(failed, TASK_FAILED);
    start(slot, failed);
    if (slot.tasks.size() <= kTasksKept) return;
    Event reaped = about(slot.tasks.front());
    reaped.mutable_task_reaped();
    slot.tasks.pop_front();
    writer_.write("reaper", {std::move(reaped)});
  }
  void end() {
    if (size_.stays) return writer_.flush();
    std::vector<Event> events;
    for (const Slot& slot : slots_) {
      for (const std::string& task : slot.tasks) events.emplace_back(about(task)).mutable_task_reaped();
      if (slot.number == 1) events.emplace_back(about(slot.service_id)).mutable_service_removed();
    }
    for (const std::string& node : nodes_) events.emplace_back(about(node)).mutable_node_removed();
    writer_.write("orchestrator", std::move(events));
    writer_.flush();
  }

 private:
  static Event about(const std::string& id) {
    Event event;
    event.set_id(id);
    return event;
  }
  void add_node(std::uint64_t number) {
    const std::string& id = nodes_.emplace_back(random_id(rng_));
    Event joined = about(id), ready = about(id);
    NodeDescription& description = *joined.mutable_node_joined()->mutable_description();
    description.set_hostname(fmt::format("worker{}", number));
    description.mutable_resources()->set_nano_cpus(16'000'000'000);
    description.mutable_resources()->set_memory_bytes(std::int64_t{64} << 30);
    joined.mutable_node_joined()->mutable_spec();
    NodeStatus& status = *ready.mutable_node_status_changed()->mutable_status();
    status.set_state(NodeStatus::READY);
    status.set_addr(fmt::format("127.1.{}.{}", number / 250, number % 250 + 1));  // this machine's kernel answers there
    writer_.write("agent", {std::move(joined), std::move(ready)});
  }
  void create_service(std::uint64_t number) {
    Event event = about(random_id(rng_));
    ServiceSpec& spec = *event.mutable_service_created()->mutable_spec();
    spec.set_name(fmt::format("service{}", number));
    spec.mutable_replicated()->set_replicas(size_.tasks);
    spec.mutable_task()->mutable_container()->set_image("registry.example/team/application:1.4.2");
    for (std::uint64_t slot = 1; slot <= size_.tasks; ++slot)
      slots_.push_back({event.id(), writer_.next_index(), slot});
    specs_.push_back(spec);
    writer_.write("orchestrator", {std::move(event)});
  }
  void update_any() {
    const std::uint64_t service = rng_.below(specs_.size());
    ContainerSpec& container = *specs_[service].mutable_task()->mutable_container();
    container.set_image(fmt::format("registry.example/team/application:2.{}", ++updates_));
    if (updates_ % 3 == 0) container.add_env(fmt::format("FEATURE_{}=on", updates_));
    for (std::uint64_t slot = 0; slot < size_.tasks; ++slot)
      slots_[service * size_.tasks + slot].spec_version = writer_.next_index();
    Event event = about(slots_[service * size_.tasks].service_id);
    *event.mutable_service_updated()->mutable_spec() = specs_[service];
    writer_.write("orchestrator", {std::move(event)});
  }
  void observe(const std::string& task, TaskState state) {
    Event event = about(task);
    TaskStatus& status = *event.mutable_task_observed()->mutable_status();
    status.set_state(state);
    status.set_message("started");
    if (state >= TASK_STARTING) status.set_container_id(random_id(rng_) + random_id(rng_) + "0123456789abcd");
    writer_.write("agent", {std::move(event)});
  }
  void start(Slot& slot, const std::string& replaced) {
    Event created = about(slot.tasks.emplace_back(random_id(rng_)));
    TaskCreated& task = *created.mutable_task_created();
    task.set_service_id(slot.service_id);
    task.set_spec_version(slot.spec_version);
    task.set_slot(slot.number);
    task.set_desired(TASK_RUNNING);
    task.set_state(TASK_PENDING);
    task.set_replaces(replaced);
    const std::string id = created.id();
    writer_.write("orchestrator", {std::move(created)});
    Event assigned = about(id);
    assigned.mutable_task_assigned()->set_node_id(nodes_[rng_.below(nodes_.size())]);
    writer_.write("scheduler", {std::move(assigned)});
    for (const TaskState state : {TASK_PREPARING, TASK_STARTING, TASK_RUNNING}) observe(id, state);
  }

  RecordWriter& writer_;
  const Size size_;
  SeededRng rng_{1};
  std::vector<std::string> nodes_;
  std::vector<ServiceSpec> specs_;
  std::vector<Slot> slots_;  // service by service
  std::uint64_t updates_ = 0;
};

Result<void> write(const std::string& folder, std::uint64_t records, const Size& size) {
  auto lock = KeyLock::open(folder, {});
  if (!lock) return lock.refusal();
  const auto node = read_node_file(folder + "/node.json");
  if (!node) return node.refusal();
  if (!*node) return Refusal{Errc::not_found, folder + " is not the folder `swarm` of a manager"};
  LmdbLog::Options options;
  options.directory = folder + "/log";
  options.data_key = (*lock)->data_key();
  options.position_file = position_file_of(folder);
  options.owner = (*node)->cluster_id + "/" + (*node)->node_id;
  auto log = JournaledLog::open(options);
  if (!log) return log.refusal();
  RecordWriter writer{**log};
  FailingCluster cluster{writer, size};
  cluster.found();
  while (writer.next_index() < records) cluster.replace_any();
  cluster.end();
  fmt::print("{} bytes\n", writer.bytes());
  return writer.save_snapshot();
}

}  // namespace
}  // namespace skein

int main(int argc, char** argv) {
  if (argc != 3 && argc != 6)
    return fmt::print(stderr, "usage: long_log SWARM_FOLDER RECORDS [SERVICES TASKS NODES]\n"), 2;
  skein::Size size;
  if (argc == 6) size = {std::stoull(argv[3]), std::stoull(argv[4]), std::stoull(argv[5]), true};
  const auto done = skein::write(argv[1], std::stoull(argv[2]), size);
  if (!done) fmt::print(stderr, "long_log: {}\n", done.refusal().text);
  return done ? 0 : 1;
}
