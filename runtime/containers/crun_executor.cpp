#include "runtime/containers/crun_executor.h"

#include "runtime/containers/executor_core.h"

namespace skein {

Result<std::unique_ptr<CrunExecutor>> CrunExecutor::open(Options options) {
  auto core = Core::open(std::move(options));
  if (!core) return core.refusal();
  return std::unique_ptr<CrunExecutor>{new CrunExecutor{std::move(*core)}};
}

CrunExecutor::CrunExecutor(std::unique_ptr<Core> core) : core_{std::move(core)} {}
CrunExecutor::~CrunExecutor() = default;

void CrunExecutor::prepare(PrepareRequest request, Done done) { core_->prepare(std::move(request), std::move(done)); }
void CrunExecutor::gateways_are(std::function<std::string()> of_tasks, std::string of_own) {
  core_->gateways_are(std::move(of_tasks), std::move(of_own));
}
void CrunExecutor::cancel_prepares() { core_->cancel_prepares(); }
void CrunExecutor::suspend() { core_->suspend(); }
void CrunExecutor::shut_down(const TaskId& task, std::chrono::milliseconds grace, Done done) {
  core_->shut_down(task.str(), grace, std::move(done));
}
void CrunExecutor::remove_tasks() { core_->remove_tasks(); }
Result<void> CrunExecutor::erase_output(const OutputErasure& order) { return core_->erase_output(order); }
void CrunExecutor::start(const TaskId& task, Done done) { core_->start(task.str(), std::move(done)); }
void CrunExecutor::stop(const TaskId& task, Done done) { core_->stop(task.str(), std::move(done)); }
void CrunExecutor::remove(const TaskId& task, Done done) { remove(task, AnonymousVolumes::removed, std::move(done)); }
void CrunExecutor::remove(const TaskId& task, AnonymousVolumes volumes, Done done) {
  core_->remove(task.str(), volumes, std::move(done));
}

void CrunExecutor::lay_out(PrepareRequest request, Done done) { core_->lay_out(std::move(request), std::move(done)); }
void CrunExecutor::renew(PrepareRequest request, Done done) { core_->renew(std::move(request), std::move(done)); }
void CrunExecutor::rewire(PrepareRequest request, Done done) { core_->rewire(std::move(request), std::move(done)); }
void CrunExecutor::change(StandaloneSpec spec, Done done) { core_->change(std::move(spec), std::move(done)); }
void CrunExecutor::set_restart(const TaskId& task, const RestartState& state, std::function<void()> done) {
  core_->set_restart(task.str(), state, std::move(done));
}
void CrunExecutor::fail_start(const TaskId& task, const std::string& why, std::function<void()> done) {
  core_->fail_start(task.str(), why, std::move(done));
}
void CrunExecutor::after_earlier_calls(const TaskId& task, std::function<void()> work) {
  core_->after_earlier_calls(task.str(), std::move(work));
}
void CrunExecutor::on_standalone_end(std::function<void(const std::string&, ContainerEnd)> ended) {
  core_->on_standalone_end(std::move(ended));
}

void CrunExecutor::exec_health(const TaskId& task, std::vector<std::string> argv, std::int64_t timeout_ms,
                               std::function<void(Result<int>)> done) {
  core_->exec_health(task.str(), std::move(argv), timeout_ms, std::move(done));
}

void CrunExecutor::set_health(const TaskId& task, Health health, std::uint64_t failing) {
  core_->set_health(task.str(), health, failing);
}
void CrunExecutor::set_image_source(ImageSource get) { core_->set_image_source(std::move(get)); }
void CrunExecutor::set_image_fallback(ImageFallback fetch) { core_->set_image_fallback(std::move(fetch)); }
void CrunExecutor::on_exit(std::function<void(ContainerExit)> told) { core_->on_exit(std::move(told)); }
Result<std::vector<FoundContainer>> CrunExecutor::recover() { return core_->recover(); }
std::vector<std::string> CrunExecutor::set_aside() const { return core_->attempts().messages(); }
Attempts& CrunExecutor::attempts() const { return core_->attempts(); }
const ContainerDirectory& CrunExecutor::directory() const { return core_->table(); }
LiveContainers& CrunExecutor::live() const { return core_->live(); }
Volumes& CrunExecutor::volumes() const { return core_->volumes(); }

}  // namespace skein
