#include "runtime/swarm/image_search.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <cstring>

namespace skein {
namespace {

constexpr std::string_view kLabel = "skein.images", kShare = "share";
constexpr std::chrono::milliseconds kWait{200};  // how often the search checks whether it is to stop
constexpr std::chrono::seconds kSilenceMax{30};

bool shares_images(const Node& node) {
  return std::ranges::any_of(node.spec().labels(),
                             [](const Label& label) { return label.key() == kLabel && label.value() == kShare; });
}

std::vector<std::string> nodes_to_ask(Gateway& gateway, const std::function<bool(const Node&)>& is_asked) {
  std::vector<std::string> ids;
  gateway.read([&](const View& view) {
    for (const NodePtr& node : view.nodes())
      if (node->status().state() == NodeStatus::READY && is_asked(*node) && node->id() != gateway.node_id())
        ids.push_back(node->id());
  });
  return ids;
}

// An image that one node sends, as an archive that can be read at any pace.
class SentImage {
 public:
  SentImage(std::unique_ptr<LogInflow> inflow, const Gate& gate) : inflow_{std::move(inflow)}, gate_{gate} {}

  // Waits for data. Returns false at the end of the archive.
  Result<bool> next() {
    while (at_ == piece().size()) {
      if (ended_) return false;
      at_ = 0;
      if (lines_ && ++line_ < lines_->lines_size()) continue;
      line_ = 0;
      if (lines_ && !lines_->error().empty()) return Refusal{Errc::unavailable, lines_->error()};
      ended_ = lines_ && lines_->end();
      if (ended_)
        lines_.reset();
      else if (auto received = receive(); !received)
        return received.refusal();
    }
    return true;
  }
  const std::string& image_id() const { return lines_->lines(line_).task_id(); }
  Result<std::size_t> read(char* into, std::size_t size_max) {
    const Result<bool> more = next();
    if (!more) return more.refusal();
    const std::size_t size = std::min(size_max, piece().size() - at_);
    std::memcpy(into, piece().data() + at_, size);
    at_ += size;
    return size;
  }

 private:
  std::string_view piece() const {
    return lines_ && line_ < lines_->lines_size() ? std::string_view{lines_->lines(line_).text()} : std::string_view{};
  }
  Result<void> receive() {
    const auto until = std::chrono::steady_clock::now() + kSilenceMax;
    do {
      lines_ = inflow_->next(kWait);
      if (gate_.is_closed()) return Refusal{Errc::unavailable, "this node is stopping"};
    } while (!lines_ && std::chrono::steady_clock::now() < until);
    return lines_ ? Result<void>{} : Refusal{Errc::unavailable, "the node sends no data"};
  }

  const std::unique_ptr<LogInflow> inflow_;
  const Gate& gate_;
  std::shared_ptr<const wire::LogLines> lines_;
  int line_ = 0;        // of lines_
  std::size_t at_ = 0;  // in that line's text
  bool ended_ = false;
};

// What is asked of each node.
wire::LogOrder order_for(const std::string& reference, const ImageStore& images) {
  wire::LogOrder order;
  order.set_image(reference);
  for (std::string& chain : images.layers_here()) *order.add_layers_there() = std::move(chain);
  return order;
}

Result<void> take_from(wire::LogOrder order, Gateway& gateway, ImageStore& images, const Gate& gate) {
  const std::string reference = order.image();
  SentImage sent{gateway.read_logs(std::move(order)), gate};
  const Result<bool> begun = sent.next();
  if (!begun) return begun.refusal();
  if (!*begun) return Refusal{Errc::not_found, "the node sends no data"};
  const std::string id = sent.image_id();
  const ByteSource archive = [&](char* into, std::size_t size_max) { return sent.read(into, size_max); };
  return images.load_as(reference, id, archive, ImageSender::worker);
}

Refusal no_such_image(const std::string& reference) { return {Errc::not_found, "No such image: " + reference}; }

Refusal ask_again(const std::string& reference) {
  return {Errc::exhausted, "searching other nodes for image " + reference + "; try again"};
}

}  // namespace

Result<void> ImageSearch::look_for(const std::string& reference, const std::shared_ptr<Gateway>& gateway) {
  const Gate::Pass pass = gate_.enter();
  if (!pass) return ask_again(reference);
  return owner_.call([&] { return find_or_start(reference, gateway); });
}

Result<void> ImageSearch::find_or_start(const std::string& reference, const std::shared_ptr<Gateway>& gateway) {
  const auto now = std::chrono::steady_clock::now();
  std::erase_if(searches_, [&](const auto& each) { return each.second.outcome && now - each.second.ended > kPause; });
  if (const auto known = searches_.find(reference); known != searches_.end() && known->second.outcome) {
    Result<void> outcome = *known->second.outcome;
    if (outcome) searches_.erase(known);
    return outcome;
  }
  const auto running = std::ranges::count_if(searches_, [](const auto& each) { return !each.second.outcome; });
  if (running < std::ptrdiff_t{kRunningMax} && searches_.try_emplace(reference).second)
    searchers_.post([this, reference, gateway] {
      owner_.post(
          [this, reference, outcome = take_from_other_nodes(reference, shares_images, *gateway, images_, gate_)] {
            searches_[reference] = {outcome, std::chrono::steady_clock::now()};
          });
    });
  return ask_again(reference);
}

Result<void> take_from_other_nodes(const std::string& reference, const std::function<bool(const Node&)>& is_asked,
                                   Gateway& gateway, ImageStore& images, const Gate& gate) {
  Result<void> taken = no_such_image(reference);
  Refusal reason = no_such_image(reference);  // for the node that waits for the image
  const std::vector<std::string> nodes = nodes_to_ask(gateway, is_asked);
  wire::LogOrder order = nodes.empty() ? wire::LogOrder{} : order_for(reference, images);
  for (const std::string& node : nodes) {
    if (gate.is_closed()) break;
    order.set_node_id(node);
    taken = take_from(order, gateway, images, gate);
    if (taken) {
      spdlog::info("images: fetched from another node image={:?} node={}", reference, node);
      break;
    }
    if (taken.refusal().code == Errc::failed_precondition) {
      reason = taken.refusal();
      spdlog::warn("images: image of another node refused image={:?} node={} reason={:?}", reference, node,
                   reason.text);
      continue;
    }
    spdlog::debug("images: cannot fetch from another node image={:?} node={} reason={:?}", reference, node,
                  taken.refusal().text);
  }
  return taken ? taken : reason;
}

void ImageSearch::stop() {
  gate_.close();
  searchers_.close();
  owner_.close();
}

}  // namespace skein
