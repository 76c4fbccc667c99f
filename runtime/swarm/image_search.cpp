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
  return node.status().state() == NodeStatus::READY &&
         std::ranges::any_of(node.spec().labels(),
                             [](const Label& label) { return label.key() == kLabel && label.value() == kShare; });
}

std::vector<std::string> sharing_nodes(Gateway& gateway) {
  std::vector<std::string> ids;
  gateway.read([&](const View& view) {
    for (const NodePtr& node : view.nodes())
      if (shares_images(*node) && node->id() != gateway.node_id()) ids.push_back(node->id());
  });
  return ids;
}

// An image that one node sends, as an archive that can be read at any pace.
class SentImage {
 public:
  SentImage(std::unique_ptr<LogInflow> inflow, const std::stop_token& stop) : inflow_{std::move(inflow)}, stop_{stop} {}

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
      if (stop_.stop_requested()) return Refusal{Errc::unavailable, "this node is stopping"};
    } while (!lines_ && std::chrono::steady_clock::now() < until);
    return lines_ ? Result<void>{} : Refusal{Errc::unavailable, "the node sends no data"};
  }

  const std::unique_ptr<LogInflow> inflow_;
  const std::stop_token& stop_;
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

Result<void> take_from(wire::LogOrder order, Gateway& gateway, ImageStore& images, const std::stop_token& stop) {
  const std::string reference = order.image();
  SentImage sent{gateway.read_logs(std::move(order)), stop};
  const Result<bool> begun = sent.next();
  if (!begun) return begun.refusal();
  if (!*begun) return Refusal{Errc::not_found, "the node sends no data"};
  const std::string id = sent.image_id();
  const ByteSource archive = [&](char* into, std::size_t size_max) { return sent.read(into, size_max); };
  return images.load_as(reference, id, archive, ImageSender::worker);
}

Refusal no_such_image(const std::string& reference) { return {Errc::not_found, "No such image: " + reference}; }

}  // namespace

Result<void> ImageSearch::look_for(const std::string& reference, const std::shared_ptr<Gateway>& gateway) {
  const std::lock_guard lock{mutex_};
  forget_old();
  if (const auto known = searches_.find(reference); known != searches_.end() && known->second.outcome) {
    Result<void> outcome = *known->second.outcome;
    if (outcome) searches_.erase(known);
    return outcome;
  }
  const Refusal ask_again{Errc::exhausted, "searching other nodes for image " + reference + "; try again"};
  const auto running = std::ranges::count_if(searches_, [](const auto& each) { return !each.second.outcome; });
  if (stopped_ || searches_.contains(reference) || running >= std::ptrdiff_t{kRunningMax}) return ask_again;
  searches_[reference].thread =
      std::jthread{[this, reference, gateway](const std::stop_token& stop) { run(reference, *gateway, stop); }};
  return ask_again;
}

void ImageSearch::run(const std::string& reference, Gateway& gateway, const std::stop_token& stop) {
  Result<void> taken = no_such_image(reference);
  Refusal reason = no_such_image(reference);  // for the node that waits for the image
  const std::vector<std::string> nodes = sharing_nodes(gateway);
  wire::LogOrder order = nodes.empty() ? wire::LogOrder{} : order_for(reference, images_);
  for (const std::string& node : nodes) {
    if (stop.stop_requested()) break;
    order.set_node_id(node);
    taken = take_from(order, gateway, images_, stop);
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
  const std::lock_guard lock{mutex_};
  const auto search = searches_.find(reference);
  if (search == searches_.end()) return;  // stop() has removed it
  search->second.outcome = taken ? taken : reason;
  search->second.ended = std::chrono::steady_clock::now();
}

// Destroys only threads that have finished, so it does not block.
void ImageSearch::forget_old() {
  const auto now = std::chrono::steady_clock::now();
  std::erase_if(searches_, [&](const auto& each) { return each.second.outcome && now - each.second.ended > kPause; });
}

void ImageSearch::stop() {
  std::map<std::string, Search> ending;
  {
    const std::lock_guard lock{mutex_};
    stopped_ = true;
    ending.swap(searches_);
  }
}

}  // namespace skein
