#include "actors/rehearsal/simulated_nodes.h"

#include <algorithm>
#include <chrono>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "actors/rehearsal/simulated_volumes.h"
#include "events/domain/task_state.h"

namespace skein {
namespace {

constexpr std::chrono::milliseconds kPause{10};
constexpr std::size_t kRounds = 200;  // pauses until everybody's heart has beaten

const char* words_for(TaskState state) {
  switch (state) {
    case TASK_READY:
      return "prepared";
    case TASK_RUNNING:
      return "started";
    case TASK_COMPLETE:
      return "finished";
    default:
      return "shutdown";
  }
}

// What a node that does as it is told has to say of a task; nothing if that is so already.
std::optional<TaskStatus> done_as_told(const AssignedTask& task, const Clock& clock) {
  const TaskState wanted = std::min(task.desired(), TASK_SHUTDOWN);  // one that is to be removed has to stop, too
  TaskStatus status = task.status();
  if (is_terminal(status.state()) || status.state() >= wanted) return std::nullopt;
  status.set_state(wanted);
  status.set_message(words_for(wanted));
  status.set_at_ns(clock.now().ns);
  if (wanted < TASK_RUNNING) return status;
  std::string container = task.id();
  container.resize(64, '0');
  status.set_container_id(std::move(container));
  status.set_has_container(true);
  return status;
}

}  // namespace

class SimulatedNodes::One final : public Sink<wire::ToAgent> {
 public:
  One(NodePtr node, const Clock& clock, std::shared_ptr<std::atomic<std::uint64_t>> started,
      std::shared_ptr<const std::set<std::string>> present)
      : node_{std::move(node)}, clock_{clock}, started_{std::move(started)}, present_{std::move(present)} {}

  void attend(ManagerEndpoint& endpoint, const std::shared_ptr<One>& self) {
    auto message = std::make_shared<wire::FromAgent>();
    wire::AgentHello& hello = *message->mutable_hello();
    *hello.mutable_description() = node_->description();
    hello.set_addr(node_->status().addr());
    hello.set_manager_addr(node_->manager().addr());
    *hello.mutable_attached() = node_->attached();
    hello.set_keeps_volumes(true);
    const std::lock_guard lock{mutex_};  // the first answers wait
    manager_ = endpoint.attend(node_->id(), self);
    manager_->put(std::move(message));
    auto first = std::make_shared<wire::FromAgent>();
    first->mutable_volume_reports()->set_complete(true);
    manager_->put(std::move(first));
  }
  void beat() {
    auto message = std::make_shared<wire::FromAgent>();
    message->mutable_heartbeat();
    say(std::move(message));
  }
  void hang_up() {
    const std::lock_guard lock{mutex_};
    manager_.reset();
  }

  void put(std::shared_ptr<const wire::ToAgent> message) override {
    auto answer = std::make_shared<wire::FromAgent>();
    if (message->has_networks() && !message->networks().more())
      answer->mutable_mesh_true()->set_index(message->networks().index());
    if (!message->read_logs().images_asked().empty()) {
      answer->mutable_log_lines()->set_order_id(message->read_logs().id());
      answer->mutable_log_lines()->set_end(true);
      answer->mutable_log_lines()->set_error("the nodes of a rehearsal have no images");
    }
    if (message->has_volume_orders())
      *answer->mutable_volume_reports() =
          simulated_volume_reports(message->volume_orders(), node_->id(), *present_, clock_.now().ns);
    for (const AssignedTask& task : message->assignments().update()) obey(task, *answer);
    if (answer->body_case() != wire::FromAgent::BODY_NOT_SET) say(std::move(answer));
  }
  // The further fields are the contents of networks, which a simulated node does not need.
  void put_all(std::vector<Outgoing<wire::ToAgent>> messages) override {
    for (Outgoing<wire::ToAgent>& each : messages) put(std::move(each.message));
  }
  void end(const Refusal& /*why*/) override { hang_up(); }

 private:
  void obey(const AssignedTask& task, wire::FromAgent& answer) {
    std::optional<TaskStatus> status = done_as_told(task, clock_);
    if (!status) return;
    if (status->state() == TASK_RUNNING) ++*started_;
    TaskReport& report = *answer.mutable_reports()->add_reports();
    report.set_task_id(task.id());
    *report.mutable_status() = *std::move(status);
  }
  void say(std::shared_ptr<const wire::FromAgent> message) {
    const std::lock_guard lock{mutex_};
    if (manager_) manager_->put(std::move(message));
  }

  const NodePtr node_;
  const Clock& clock_;
  const std::shared_ptr<std::atomic<std::uint64_t>> started_;
  const std::shared_ptr<const std::set<std::string>> present_;  // the ids of all simulated nodes
  std::mutex mutex_;
  FromAgentSink manager_;  // null: the session is over
};

SimulatedNodes::SimulatedNodes(const std::shared_ptr<ManagerEndpoint>& endpoint, const std::vector<NodePtr>& nodes,
                               const Clock& clock, Heartbeats heartbeats) {
  const auto present = std::make_shared<std::set<std::string>>();
  for (const NodePtr& node : nodes) present->insert(node->id());
  for (const NodePtr& node : nodes) {
    nodes_.push_back(std::make_shared<One>(node, clock, started_, present));
    nodes_.back()->attend(*endpoint, nodes_.back());
  }
  if (heartbeats == Heartbeats::by_thread) hearts_ = std::jthread{[this](const std::stop_token& stop) { beat(stop); }};
}

void SimulatedNodes::send_heartbeats() {
  for (const auto& node : nodes_) node->beat();
}

SimulatedNodes::~SimulatedNodes() {
  hearts_ = {};
  for (const auto& node : nodes_) node->hang_up();
}

// A few at a time, so that a manager hears an even murmur.
void SimulatedNodes::beat(const std::stop_token& stop) {
  const std::size_t some = nodes_.size() / kRounds + 1;
  for (std::size_t at = 0; !stop.stop_requested(); std::this_thread::sleep_for(kPause))
    for (std::size_t i = 0; i < std::min(some, nodes_.size()); ++i) nodes_[at++ % nodes_.size()]->beat();
}

}  // namespace skein
