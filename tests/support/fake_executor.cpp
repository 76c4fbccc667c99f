#include "tests/support/fake_executor.h"

#include <algorithm>
#include <utility>

namespace skein::test {

void FakeExecutor::answer(Done done, Result<ContainerInfo> info) {
  if (!waits) return done(std::move(info));
  kept_.push_back([done = std::move(done), info = std::move(info)] { done(info); });
}

void FakeExecutor::answer_all() {
  for (auto kept = std::exchange(kept_, {}); !kept.empty(); kept.pop_front()) kept.front()();
}

void FakeExecutor::prepare(PrepareRequest request, Done done) {
  const std::string& id = request.task->id();
  calls.push_back("prepare " + id);
  if (!refuse_prepare.empty()) return answer(std::move(done), Refusal{Errc::not_found, refuse_prepare});
  const std::string& image = request.task->spec().container().image();
  if (!missing_image.empty() && image == missing_image)
    return answer(std::move(done), Refusal{Errc::not_found, "No such image: " + image});
  containers[id] = {false, request.task, std::move(request.files), std::move(request.registry_auth)};
  ContainerInfo info = info_of(id);
  if (const auto named = image_ids.find(image); named != image_ids.end()) {
    ExactImage exact;
    exact.set_id(named->second);
    info.image = containers[id].image = std::make_shared<const ExactImage>(std::move(exact));
  }
  answer(std::move(done), std::move(info));
}

void FakeExecutor::start(const TaskId& task, Done done) {
  calls.push_back("start " + task.str());
  containers.at(task.str()).running = true;
  answer(std::move(done), info_of(task.str()));
}

void FakeExecutor::stop(const TaskId& task, Done done) {
  calls.push_back("stop " + task.str());
  const auto stop_now = [this, id = task.str(), done = std::move(done)] {
    if (!containers.contains(id)) return done(ContainerInfo{});
    if (const bool runs = containers.at(id).running; runs && on_stop) on_stop(id);
    if (containers.at(id).running) exit(id, 143);
    done(info_of(id));
  };
  if (!waits) return stop_now();
  kept_.emplace_back(stop_now);
}

void FakeExecutor::remove(const TaskId& task, Done done) {
  calls.push_back("remove " + task.str());
  containers.erase(task.str());
  answer(std::move(done), ContainerInfo{});
}

Result<std::vector<FoundContainer>> FakeExecutor::recover() {
  std::vector<FoundContainer> found;
  for (const auto& [id, container] : containers) {
    FoundContainer& one = found.emplace_back();
    one.task = TaskId{id};
    one.info = info_of(id);
    one.info.image = container.image;
    one.running = container.running;
  }
  return found;
}

void FakeExecutor::exit(const std::string& task, int code) {
  Container& container = containers.at(task);
  CHECK(container.running, task);
  container.running = false;
  if (told_) told_({TaskId{task}, code, false, {}, failure});
}

std::size_t FakeExecutor::running() const {
  return static_cast<std::size_t>(
      std::count_if(containers.begin(), containers.end(), [](const auto& item) { return item.second.running; }));
}

}  // namespace skein::test
