#include "runtime/node/usage/usage_sampler.h"

#include <algorithm>
#include <utility>

#include "events/domain/usage_steps.h"
#include "runtime/containers/task_images.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kSampleEvery{15};
constexpr std::chrono::seconds kIdleSampleEvery{60};

// Totals from which rates are computed.
struct TrafficTotals {
  double cpu_seconds = 0, received = 0, sent = 0, read = 0, written = 0;

  void add(const std::vector<InterfaceCounters>& interfaces) {
    for (const InterfaceCounters& each : interfaces) {
      received += static_cast<double>(each.rx_bytes);
      sent += static_cast<double>(each.tx_bytes);
    }
  }
};

double seconds_of_ns(std::int64_t ns) { return static_cast<double>(ns) / static_cast<double>(kSecondNs); }

TrafficTotals traffic_totals(const Usage& usage) {
  TrafficTotals totals{seconds_of_ns(static_cast<std::int64_t>(usage.cpu_ns))};
  totals.add(usage.interfaces);
  for (const DiskCounter& each : usage.disk_bytes) {
    if (each.operation == "read" || each.operation == "Read") totals.read += static_cast<double>(each.count);
    if (each.operation == "write" || each.operation == "Write") totals.written += static_cast<double>(each.count);
  }
  return totals;
}

TrafficTotals traffic_totals(const MachineCounters& machine) {
  TrafficTotals totals{machine.busy_seconds()};
  totals.add(machine.interfaces);
  for (const DiskTraffic& disk : machine.disks) {
    totals.read += static_cast<double>(disk.read_bytes);
    totals.written += static_cast<double>(disk.written_bytes);
  }
  return totals;
}

// A counter goes down when an interface or a disk is removed.
void set_usage_rates(const TrafficTotals& before, const TrafficTotals& after, std::int64_t length_ns,
                     UsageFigures& out) {
  const auto rate = [&](double TrafficTotals::*total) {
    return length_ns <= 0 ? 0 : std::max(0.0, after.*total - before.*total) / seconds_of_ns(length_ns);
  };
  out.set_cpu_cores(rate(&TrafficTotals::cpu_seconds));
  out.set_received_bytes_per_second(rate(&TrafficTotals::received));
  out.set_sent_bytes_per_second(rate(&TrafficTotals::sent));
  out.set_read_bytes_per_second(rate(&TrafficTotals::read));
  out.set_written_bytes_per_second(rate(&TrafficTotals::written));
}

UsageLevel level_of_usage(const UsageFigures& figures) {
  return {figures.cpu_cores(), static_cast<double>(figures.memory_bytes())};
}

const std::string& series_key(const TaskUsage& usage) {
  return usage.task_id().empty() ? usage.container_id() : usage.task_id();
}

std::string stack_of_task(const AssignedTask& task) {
  for (const auto* labels : {&task.service_labels(), &task.spec().container().labels()})
    for (const Label& label : *labels)
      if (label.key() == "com.docker.stack.namespace") return label.value();
  return {};
}

}  // namespace

std::uint64_t working_set_bytes(const Usage& usage) {
  const auto inactive = usage.memory_counters.find(usage.unified ? "inactive_file" : "total_inactive_file");
  if (inactive == usage.memory_counters.end()) return usage.memory_bytes;
  return usage.memory_bytes - std::min(usage.memory_bytes, inactive->second);
}

UsageSampler::UsageSampler(const ContainerDirectory& containers, const LiveContainers& live, const Clock& clock,
                           std::string data_root)
    : containers_{containers}, live_{live}, clock_{clock}, data_root_{std::move(data_root)} {
  owner_.post([this] {
    for (const ContainerRecord& each : containers_.list())
      if (each.running && each.task && !is_standalone(each)) note_start(*each.task);
    take_sample();
  });
  subscription_ = containers.subscribe([this](const ContainerRecord* before, const ContainerRecord* after) {
    if (after == nullptr || !after->task || is_standalone(*after)) return;
    if (after->running && (before == nullptr || !before->running))
      owner_.post([this, task = after->task] { note_start(*task); });
    if (after->oom_killed && before != nullptr && !before->oom_killed)
      owner_.post([this, id = after->task->service_id()] {
        if (const auto service = services_.find(id); service != services_.end()) ++service->second.tally.oom_kills;
      });
  });
}

UsageSampler::~UsageSampler() { stop(); }

void UsageSampler::stop() {
  subscription_.reset();
  owner_.close();
}

void UsageSampler::note_start(const AssignedTask& task) {
  ServiceRuns& service = services_[task.service_id()];
  service.tally.name = task.service_name();
  service.seen_ns = clock_.steady_ns();
  const std::size_t spec_hash = hash_of_version(task);
  const auto [slot, is_first] = service.slots.try_emplace(task.slot());
  const bool restarts = !is_first && slot->second.spec_hash == spec_hash && task.desired() != TASK_COMPLETE;
  slot->second = {spec_hash, restarts ? slot->second.restarts + 1 : 0};
  if (restarts) ++service.tally.restarts;
  if (service.slots.size() > kUsageSeriesMax) service.slots.erase(service.slots.begin());
  if (services_.size() > kUsageSeriesMax)
    services_.erase(std::ranges::min_element(services_, {}, [](const auto& each) { return each.second.seen_ns; }));
}

void UsageSampler::sample_later(std::chrono::seconds delay) {
  owner_.post_after(delay, [this, timer = ++timer_] {
    if (timer == timer_) take_sample();
  });
}

void UsageSampler::refresh() {
  if (!last_ || clock_.steady_ns() - last_->steady_ns >= kSecondNs) take_sample();
}

void UsageSampler::add_container(const ContainerRecord& record, std::int64_t length_ns, NodeSample& into) {
  Result<Usage> counters = live_.usage(record.id);
  if (!counters) return;  // it has just ended
  ContainerSample& sample = into.containers[record.id];
  sample = {{}, *std::move(counters), record.image, {}, {}, record.pid, record.started, record.restart.count};
  sample.shown.set_container_id(record.id);
  sample.shown.set_name(record.name);
  if (record.task && !is_standalone(record)) {
    sample.shown.set_task_id(record.task_id);
    sample.shown.set_service_id(record.task->service_id());
    sample.shown.set_service_name(record.task->service_name());
    sample.stack = stack_of_task(*record.task);
    sample.node_id = record.task->node_id();
    if (const auto service = services_.find(record.task->service_id()); service != services_.end()) {
      service->second.seen_ns = into.steady_ns;
      if (const auto slot = service->second.slots.find(record.task->slot()); slot != service->second.slots.end())
        sample.restarts = slot->second.restarts;
    }
  }
  UsageFigures& figures = *sample.shown.mutable_figures();
  const ContainerSample* before =
      last_ && last_->containers.contains(record.id) ? &last_->containers.at(record.id) : nullptr;
  if (before != nullptr && before->started == record.started)
    set_usage_rates(traffic_totals(before->counters), traffic_totals(sample.counters), length_ns, figures);
  else
    set_usage_rates({}, traffic_totals(sample.counters), std::max(kSecondNs, sample.counters.at.ns - record.started.ns),
                    figures);
  figures.set_memory_bytes(working_set_bytes(sample.counters));
  if (sample.counters.memory_limit_bytes < into.machine.memory("MemTotal"))
    figures.set_memory_limit_bytes(sample.counters.memory_limit_bytes);
  figures.set_pids(sample.counters.pids);
}

void UsageSampler::take_sample() {
  auto now = std::make_shared<NodeSample>();
  now->steady_ns = clock_.steady_ns();
  now->machine = read_machine_counters();
  const std::int64_t length_ns = last_ ? now->steady_ns - last_->steady_ns : 0;
  if (last_) set_usage_rates(traffic_totals(last_->machine), traffic_totals(now->machine), length_ns, now->figures);
  now->figures.set_memory_limit_bytes(now->machine.memory("MemTotal"));
  now->figures.set_memory_bytes(now->machine.memory("MemTotal") - now->machine.memory("MemAvailable"));
  for (const ContainerRecord& record : containers_.list())
    if (record.running) add_container(record, length_ns, *now);
  std::erase_if(services_,
                [&](const auto& each) { return each.second.seen_ns < now->steady_ns - usage::kCoarseSpanNs; });
  for (const auto& [id, service] : services_) now->services.push_back(service.tally);

  UsageHistory::Levels of_services, of_containers;
  for (const auto& [id, container] : now->containers) {
    const UsageLevel level = of_containers[series_key(container.shown)] = level_of_usage(container.shown.figures());
    if (container.shown.service_id().empty()) continue;
    UsageLevel& sum = of_services[container.shown.service_id()];
    sum = {sum.cpu_cores + level.cpu_cores, sum.memory_bytes + level.memory_bytes};
  }
  if (last_) history_.add(clock_.now().ns, length_ns, level_of_usage(now->figures), of_services, of_containers);
  sample_later(now->containers.empty() && services_.empty() ? kIdleSampleEvery : kSampleEvery);
  last_ = std::move(now);
}

std::shared_ptr<const NodeSample> UsageSampler::sample() {
  return owner_.call([this] {
    refresh();
    return last_;
  });
}

NodeUsage UsageSampler::usage_for(const UsageRequest& request) {
  if (!request.node() && !request.tasks() && request.span_ns() == 0) return {};
  // A series alone is answered from memory, unless its newest step would be missing.
  if (request.node() || request.tasks() || !last_ || last_->containers.empty()) refresh();
  NodeUsage out;
  if (request.node()) {
    *out.mutable_figures() = last_->figures;
    out.set_cpus(static_cast<std::uint32_t>(last_->machine.cpu_seconds.size()));
    const DiskSpace space = read_disk_space(data_root_);
    out.set_disk_bytes(space.bytes);
    out.set_disk_free_bytes(space.free_bytes);
  }
  for (const auto& [id, container] : last_->containers)
    if (request.tasks() && (request.service_id().empty() || request.service_id() == container.shown.service_id()) &&
        (request.task_id().empty() || request.task_id() == series_key(container.shown)))
      *out.add_tasks() = container.shown;
  history_.write_to(out, request, clock_.now().ns);
  return out;
}

void UsageSampler::ask(const UsageRequest& request, std::function<void(NodeUsage)> answer) {
  owner_.post([this, request, answer = std::move(answer)] { answer(usage_for(request)); });
}

}  // namespace skein
