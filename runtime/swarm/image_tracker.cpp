#include "runtime/swarm/image_tracker.h"

#include <algorithm>

namespace skein {

ImageTracker::Known& ImageTracker::known(const std::string& image, Time now) {
  const auto expire = [now](Known& each) {
    std::erase_if(each.holders, [now](const auto& holder) { return holder.second.until <= now; });
    std::erase_if(each.receivers, [now](const auto& receiver) { return receiver.second.until <= now; });
    return each.holders.empty() && each.receivers.empty() && each.registry_until <= now;
  };
  if (now >= tidied_at_ + kPatience) {
    tidied_at_ = now;
    for (auto at = images_.begin(); at != images_.end();) at = expire(at->second) ? images_.erase(at) : std::next(at);
  }
  Known& found = images_[image];
  expire(found);
  return found;
}

wire::ImageAdvice ImageTracker::ask(const std::string& image, const std::string& node_id, Time now) {
  Known& state = known(image, now);
  state.receivers.erase(node_id);
  state.holders.erase(node_id);
  wire::ImageAdvice advice;
  if (now < state.registry_until) return advice;
  advice.set_offer(true);
  std::map<std::string, std::size_t> load;  // by source
  for (const auto& [id, receiver] : state.receivers) ++load[receiver.source];
  const auto least =
      std::ranges::min_element(state.holders, {}, [&load](const auto& each) { return load[each.first]; });
  if (least == state.holders.end() ? load[""] > 0 : load[least->first] >= kReceiversMax) {
    advice.set_step(wire::ImageAdvice::WAIT);
    return advice;
  }
  if (least != state.holders.end()) {
    advice.set_step(wire::ImageAdvice::FETCH);
    advice.set_node_id(least->first);
    advice.set_addr(least->second.addr);
  }
  state.receivers[node_id] = {advice.node_id(), now + kPatience};
  return advice;
}

void ImageTracker::has(const std::string& image, const std::string& node_id, const std::string& addr, Time now) {
  Known& state = known(image, now);
  state.receivers.erase(node_id);
  state.holders[node_id] = {addr, now + kOfferTime};
}

void ImageTracker::failed(const std::string& image, const std::string& node_id, const std::string& source, Time now) {
  Known& state = known(image, now);
  state.receivers.erase(node_id);
  state.holders.erase(source);
  if (state.holders.empty()) state.registry_until = now + kPatience;
}

std::string ImageTracker::puller(const std::string& image, Time now) {
  for (const auto& [id, receiver] : known(image, now).receivers)
    if (receiver.source.empty()) return id;
  return {};
}

void ImageTracker::forget(const std::string& image, const std::string& node_id, Time now) {
  Known& state = known(image, now);
  state.receivers.erase(node_id);
  state.holders.erase(node_id);
}

}  // namespace skein
