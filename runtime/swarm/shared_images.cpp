#include "runtime/swarm/shared_images.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <optional>

#include "events/domain/image_pins.h"
#include "events/domain/node.h"
#include "events/domain/tunnel.h"
#include "runtime/swarm/image_expiry.h"
#include "runtime/system/host_address.h"

namespace skein {
namespace {

constexpr int kBusyTriesMax = 600;
constexpr std::chrono::seconds kBusyPeerPause{1};

// Repeats the call while the other side is busy.
Result<void> retry_while_busy(const std::function<Result<void>()>& ask, const Gate& gate, const std::stop_token& stop) {
  Result<void> taken = ask();
  for (int tries = 1; !taken && taken.refusal().code == Errc::exhausted && tries < kBusyTriesMax; ++tries) {
    if (!gate.wait_for(kBusyPeerPause) || stop.stop_requested()) break;
    taken = ask();
  }
  return taken;
}

// The spec of one of the node's tasks that has this image; nullptr if there is none.
SpecPtr spec_with_image(const View& view, const std::string& node_id, const std::string& image) {
  for (const TaskPtr& task : view.tasks_on_node(node_id)) {
    SpecPtr service = view.spec_of(*task);
    if (!service) continue;
    const TaskSpec& spec = service->spec().task();
    if (image == image_pins::pin_or_name(spec)) return service;
    const ServiceImages* ran = image_pins::pinned(spec) == nullptr ? view.images_of(task->service_id()) : nullptr;
    const auto is_adopted = [&](const ImageRun& run) {
      return run.reference() == spec.container().image() &&
             image == image_pins::exact_name(image_pins::adopt(spec, run.image()));
    };
    if (ran != nullptr && std::ranges::any_of(ran->runs(), is_adopted)) return service;
  }
  return nullptr;
}

struct ImageNeed {
  NodePtr node;
  SpecPtr spec;
  ClusterPtr cluster;
};

// A follower may not have folded the task's assignment yet.
Result<ImageNeed> need_of(Gateway& gateway, const std::string& node_id, const std::string& image) {
  ImageNeed need;
  const auto look = [&] {
    gateway.read([&](const View& view) {
      need = {view.node(node_id), spec_with_image(view, node_id, image), view.cluster()};
    });
    return need.node && need.spec;
  };
  if (look() || (gateway.barrier() && look())) return need;
  return Refusal{Errc::forbidden, "node " + node_id + " has no task with image " + image};
}

bool uses_only_registries(const Node& node) {
  return std::ranges::any_of(node.spec().labels(), [](const Label& label) {
    return label.key() == "skein.images" && label.value() == "registry";
  });
}

bool is_unreachable(Gateway& gateway, const std::string& node_id) {
  NodePtr node;
  gateway.read([&](const View& view) { node = view.node(node_id); });
  return !node || node::is_down_or_disconnected(*node);
}

Result<wire::ImageAdvice> advise_on_expiry(Gateway& gateway, const wire::ImageQuestion& question) {
  const auto unneeded = unneeded_images(gateway, {question.references().begin(), question.references().end()});
  if (!unneeded) return unneeded.refusal();
  wire::ImageAdvice advice;
  advice.mutable_unneeded()->Assign(unneeded->begin(), unneeded->end());
  return advice;
}

std::string address_with_port(const ImageNeed& need, std::uint32_t port) {
  const std::string& host = tunnel::host_of(need.cluster->spec(), *need.node);
  constexpr std::uint32_t kPortMax = 65535;
  if (port == 0 || port > kPortMax || host.empty()) return {};
  return join_host_port(split_host_port(host).host, std::to_string(port));
}

}  // namespace

Result<std::string> SharedImages::find_for(const std::string& node_id, const std::string& reference) {
  const std::shared_ptr<Gateway> gateway = gateway_();
  if (!gateway) return Refusal{Errc::unavailable, "this node is not a manager"};
  if (const Result<ImageNeed> need = need_of(*gateway, node_id, reference); !need) return need.refusal();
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

Result<wire::ImageAdvice> SharedImages::locate(const std::string& node_id, const wire::ImageQuestion& question) {
  const std::shared_ptr<Gateway> gateway = gateway_();
  const Gate::Pass pass = gate_.enter();
  if (!gateway || !pass) return Refusal{Errc::unavailable, "this node is not a manager"};
  if (question.kind() == wire::ImageQuestion::UNNEEDED) return advise_on_expiry(*gateway, question);
  const bool is_about_other = question.kind() == wire::ImageQuestion::MAY_SEND;
  const Result<ImageNeed> need = need_of(*gateway, is_about_other ? question.node_id() : node_id, question.reference());
  if (!need) return need.refusal();
  const ServiceSpec& spec = need->spec->spec();
  const bool is_alone = spec.has_replicated() && spec.replicated().replicas() <= 1;
  if (question.asks_naming()) {
    wire::ImageAdvice advice;
    if (const Result<Image> image = images_.find(question.reference())) advice.set_named_at_ns(image->named_at.ns);
    return advice;
  }
  if (is_about_other || is_alone || uses_only_registries(*need->node)) return wire::ImageAdvice{};
  const std::string image = need->node->description().platform().architecture() + " " + question.reference();
  if (question.kind() == wire::ImageQuestion::WHERE) return advise(*gateway, image, node_id);
  return tracker_owner_.call([&] {
    const auto now = std::chrono::steady_clock::now();
    const bool has_it = question.kind() == wire::ImageQuestion::HAVE;
    const std::string addr = has_it ? address_with_port(*need, question.port()) : std::string{};
    addr.empty() ? tracker_.failed(image, node_id, question.node_id(), now) : tracker_.has(image, node_id, addr, now);
    if (!addr.empty()) spdlog::debug("images: offered by a node image={:?} node={}", image, node_id);
    return wire::ImageAdvice{};
  });
}

// Skips sources that the log shows as unreachable. The loop ends because each repetition removes one from the tracker.
wire::ImageAdvice SharedImages::advise(Gateway& gateway, const std::string& image, const std::string& node_id) {
  const auto now = std::chrono::steady_clock::now();
  for (std::string source;;) {
    wire::ImageAdvice advice = tracker_owner_.call([&] {
      if (!source.empty()) tracker_.forget(image, source, now);
      wire::ImageAdvice next = tracker_.ask(image, node_id, now);
      source = next.step() == wire::ImageAdvice::WAIT ? tracker_.puller(image, now) : next.node_id();
      return next;
    });
    if (source.empty() || !is_unreachable(gateway, source)) return advice;
    spdlog::info("images: not waiting for an unreachable node image={:?} node={}", image, source);
  }
}

Result<void> SharedImages::fetch_from(const std::string& addr, const Credentials& mine, const wire::ImageWanted& wanted,
                                      const std::stop_token& stop) {
  const auto take = [&](const std::string& id, const ByteSource& archive) {
    return images_.load_as(wanted.reference(), id, archive, ImageSender::manager);
  };
  return retry_while_busy([&] { return client_.fetch({addr}, mine, wanted, take, stop); }, gate_, stop);
}

// Managers may have different images under one tag: one that a user has built there, and copies of its predecessors.
std::vector<wire::ManagerAddress> SharedImages::last_named_first(std::vector<wire::ManagerAddress> managers,
                                                                 const Credentials& mine, const std::string& reference,
                                                                 const std::stop_token& stop) {
  std::erase_if(managers, [&](const wire::ManagerAddress& each) { return each.node_id() == mine.self.node_id; });
  if (managers.size() < 2 || image_pins::is_image_id(reference) || reference.find('@') != std::string::npos)
    return managers;
  wire::ImageQuestion question;
  question.set_kind(wire::ImageQuestion::MAY_SEND);
  question.set_reference(reference);
  question.set_node_id(mine.self.node_id);
  question.set_asks_naming(true);
  std::map<std::string, std::int64_t> named_at_ns;  // by node; -1: it does not answer
  for (const wire::ManagerAddress& manager : managers) {
    const ImageClient::Locate locate = client_.locator(manager.addr(), mine);
    const auto ask = [&]() -> Result<void> {
      const Result<wire::ImageAdvice> advice = locate(question);
      named_at_ns[manager.node_id()] = advice ? advice->named_at_ns() : -1;
      return advice ? Result<void>{} : advice.refusal();
    };
    if (!stop.stop_requested()) static_cast<void>(retry_while_busy(ask, gate_, stop));
  }
  std::ranges::stable_sort(managers, std::greater{},
                           [&](const wire::ManagerAddress& each) { return named_at_ns[each.node_id()]; });
  return managers;
}

Result<void> SharedImages::fetch(const std::vector<wire::ManagerAddress>& managers, const Credentials& mine,
                                 const std::string& reference, const std::stop_token& stop) {
  Result<void> taken = Refusal{Errc::not_found, "no manager has image " + reference};
  wire::ImageWanted wanted;
  wanted.set_reference(reference);
  for (std::string& chain : images_.layers_here()) *wanted.add_layers_there() = std::move(chain);
  std::optional<Refusal> reason;  // the first that says more than that the image is missing
  for (const wire::ManagerAddress& manager : last_named_first(managers, mine, reference, stop)) {
    taken = fetch_from(manager.addr(), mine, wanted, stop);
    if (taken) spdlog::info("images: fetched from a manager image={:?} manager={}", reference, manager.node_id());
    if (taken || stop.stop_requested()) return taken;
    const Refusal& why = taken.refusal();
    if (!reason && why.code == Errc::failed_precondition) reason = why;
    if (!reason && why.code != Errc::not_found && why.code != Errc::forbidden)
      reason = Refusal{Errc::failed_precondition,
                       "the manager at " + manager.addr() + " may have it, but did not send it: " + why.text};
  }
  if (const std::shared_ptr<Gateway> gateway = gateway_())
    taken = retry_while_busy([&] { return search_.look_for(reference, gateway); }, gate_, stop);
  return taken || !reason ? taken : *reason;
}

void SharedImages::stop() {
  gate_.refuse();
  client_.stop();
  search_.stop();
}

}  // namespace skein
