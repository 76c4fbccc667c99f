#include "actors/plan/service/canary_watch.h"

#include <algorithm>

#include "events/domain/canary.h"
#include "events/domain/entry_label.h"
#include "events/domain/service_dirty.h"

namespace skein::plan {
namespace {

constexpr std::uint64_t kReportedRequestsMax = 100'000'000;  // of one task in one report; keeps the sums exact
constexpr std::int64_t kReporterSilence_ns = 3'000'000'000;

}  // namespace

void CanaryWatch::follow(const Service& service, std::int64_t now_ns) {
  const Canary& canary = service.canary();
  const bool is_starting = canary.phase() == Canary::STARTING;  // the share is still that of the step before
  decltype(step_) step;
  if (canary.active() && (!is_starting || canary.step() > 0))
    step.emplace(service.update_status().started_at_ns(), canary.step() - (is_starting ? 1 : 0));
  now_ns_ = now_ns;
  if (std::exchange(step_, step) == step) return;
  since_ns_ = now_ns;
  failed_at_ns_ = 0;
  figures_.Clear();
  times_ = {};
  new_unanswered_.clear();
  old_unanswered_.clear();
  if (!step) reporters_.clear();
  for (auto& [name, reporter] : reporters_) reporter.missed_ns = 0;
}

void CanaryWatch::on_report(const std::string& node_name) {
  Reporter& reporter = reporters_.try_emplace(node_name, Reporter{now_ns_, 0}).first->second;
  if (now_ns_ - reporter.heard_ns > kReporterSilence_ns)
    reporter.missed_ns += now_ns_ - std::max(reporter.heard_ns, since_ns_);
  reporter.heard_ns = now_ns_;
}

void CanaryWatch::set_usual(std::uint64_t requests, std::uint64_t failed) {
  if (!usual_) usual_.emplace(requests, failed);
}

CanaryFigures CanaryWatch::against_usual() const {
  CanaryFigures figures = figures_;
  figures.set_old_requests(usual_ ? usual_->first : 0);
  figures.set_old_failed(usual_ ? usual_->second : 0);
  return figures;
}

void CanaryWatch::expect_entry_nodes(const Service& service, const std::vector<const Node*>& nodes) {
  if (!step_) return;
  for (const Node* node : nodes) {
    const bool was_down =
        node->status().state() == NodeStatus::DOWN && node->down_since_ns() < service.update_status().started_at_ns();
    if (!was_down && route::is_entry_node(*node, route::EntryRule::managers))
      reporters_.try_emplace(node->description().hostname(), Reporter{now_ns_, 0});
  }
}

std::string CanaryWatch::silent_node() const {
  for (const auto& [name, reporter] : reporters_)
    if (now_ns_ - reporter.heard_ns > kReporterSilence_ns) return name;
  return {};
}

std::int64_t CanaryWatch::missed_ns() const {
  std::int64_t most_ns = 0;
  for (const auto& [name, reporter] : reporters_) most_ns = std::max(most_ns, reporter.missed_ns);
  return most_ns;
}

void CanaryWatch::count(const Service& service, const TaskWithSpec& task, const TaskTraffic& traffic) {
  if (!step_) return;
  const std::uint64_t requests = std::min(traffic.requests(), kReportedRequestsMax);
  const std::uint64_t failed = std::min(traffic.failed(), requests);
  const std::uint64_t unanswered = std::min(traffic.unanswered(), kReportedRequestsMax);
  const double took_ms = static_cast<double>(requests) * traffic.answer_ms();
  if (!canary::has_task(service, *task.task)) {
    times_.old_ms += took_ms;
    old_unanswered_[traffic.task_id()] = unanswered;
    figures_.set_old_requests(figures_.old_requests() + requests);
    figures_.set_old_failed(figures_.old_failed() + failed);
  } else if (!tasks_dirty(*task.spec, service) || only_placement_differs(*task.spec, service)) {
    times_.new_ms += took_ms;
    figures_.set_requests(figures_.requests() + requests);
    figures_.set_failed(figures_.failed() + failed);
    if (failed > 0) failed_at_ns_ = now_ns_;
    new_unanswered_[traffic.task_id()] = unanswered;
  }
}

CanaryFigures CanaryWatch::with_unanswered_failed() const {
  CanaryFigures figures = figures_;
  for (const auto& [task, count] : new_unanswered_) {
    figures.set_requests(figures.requests() + count);
    figures.set_failed(figures.failed() + count);
  }
  for (const auto& [task, count] : old_unanswered_) {
    figures.set_old_requests(figures.old_requests() + count);
    figures.set_old_failed(figures.old_failed() + count);
  }
  return figures;
}

}  // namespace skein::plan
