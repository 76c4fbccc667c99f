#include "runtime/swarm/shared_images.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>

#include "events/domain/image_pins.h"

namespace skein {
namespace {

constexpr int kBusyTriesMax = 600;
constexpr std::chrono::seconds kBusyPause{1};

// Repeats the call while the other side is busy.
Result<void> retry_while_busy(const std::function<Result<void>()>& ask, const Gate& gate) {
  Result<void> taken = ask();
  for (int tries = 1; !taken && taken.refusal().code == Errc::exhausted && tries < kBusyTriesMax; ++tries) {
    if (!gate.wait_for(kBusyPause)) break;
    taken = ask();
  }
  return taken;
}

bool runs_a_task_with(const View& view, const std::string& node_id, const std::string& image) {
  const std::vector<TaskPtr> tasks = view.tasks_on_node(node_id);
  return std::any_of(tasks.begin(), tasks.end(), [&](const TaskPtr& task) {
    const SpecPtr service = view.spec_of(*task);
    if (!service) return false;
    const ExactImage* pinned = image_pins::pinned(service->spec().task());
    return image == (pinned != nullptr ? pinned->id() : service->spec().task().container().image());
  });
}

}  // namespace

Result<std::string> SharedImages::find_for(const std::string& node_id, const std::string& reference) {
  const std::shared_ptr<Gateway> gateway = gateway_();
  if (!gateway) return Refusal{Errc::unavailable, "this node is not a manager"};
  bool needs = false;
  gateway->read([&](const View& view) { needs = runs_a_task_with(view, node_id, reference); });
  if (!needs) return Refusal{Errc::forbidden, "node " + node_id + " has no task with image " + reference};
  auto image = images_.find(reference);
  if (!image && image.refusal().code == Errc::not_found) {
    if (const auto found = search_.look_for(reference, gateway); !found) return found.refusal();
    image = images_.find(reference);
  }
  if (!image) return image.refusal();
  return image->id;
}

Result<void> SharedImages::send(const std::string& reference, const std::set<std::string>& layers_there,
                                const std::function<bool(std::string_view)>& sink) {
  return images_.send(reference, layers_there, sink);
}

Result<void> SharedImages::fetch_from(const std::string& addr, const Credentials& mine,
                                      const wire::ImageWanted& wanted) {
  const auto take = [&](const std::string& id, const ByteSource& archive) {
    return images_.load_as(wanted.reference(), id, archive, ImageSender::manager);
  };
  return retry_while_busy([&] { return client_.fetch(addr, mine, wanted, take); }, gate_);
}

Result<void> SharedImages::fetch(const std::vector<wire::ManagerAddress>& managers, const Credentials& mine,
                                 const std::string& reference) {
  Result<void> taken = Refusal{Errc::not_found, "no manager has image " + reference};
  wire::ImageWanted wanted;
  wanted.set_reference(reference);
  for (std::string& chain : images_.layers_here()) *wanted.add_layers_there() = std::move(chain);
  for (const wire::ManagerAddress& manager : managers) {
    if (manager.node_id() == mine.self.node_id) continue;
    taken = fetch_from(manager.addr(), mine, wanted);
    if (!taken) continue;
    spdlog::info("images: fetched from a manager image={:?} manager={}", reference, manager.node_id());
    return {};
  }
  const std::shared_ptr<Gateway> gateway = gateway_();
  if (!gateway) return taken;
  return retry_while_busy([&] { return search_.look_for(reference, gateway); }, gate_);
}

void SharedImages::stop() {
  gate_.refuse();
  client_.stop();
  search_.stop();
}

}  // namespace skein
