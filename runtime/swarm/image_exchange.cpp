#include "runtime/swarm/image_exchange.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <cstdlib>
#include <vector>

#include "runtime/images/manifest.h"
#include "runtime/system/host_address.h"

namespace skein {
namespace {

// The pause between two questions grows by a step, up to twenty.
constexpr std::chrono::milliseconds kAdviceStep{50};
constexpr int kAdviceStepsMax = 20;
constexpr int kAdviceQuestionsMax = 300;              // five minutes
constexpr std::chrono::minutes kLastTransferTime{5};  // after the manager has stopped naming this node
// A node that can reach no other one excludes this many senders that work.
constexpr int kSendersMax = 2;

std::chrono::milliseconds advice_pause(int question) { return std::min(question, kAdviceStepsMax) * kAdviceStep; }

wire::ImageQuestion image_question(wire::ImageQuestion::Kind kind, const std::string& reference) {
  wire::ImageQuestion question;
  question.set_kind(kind);
  question.set_reference(reference);
  return question;
}

std::vector<wire::ManagerAddress> managers_by_id(NodeFile file) {
  std::ranges::sort(file.managers, {}, [](const wire::ManagerAddress& each) { return each.node_id(); });
  return std::move(file.managers);
}

}  // namespace

Result<void> ImageExchange::get(const std::string& reference, const Pull& pull, const std::stop_token& stop) {
  if (reference.find('@') == std::string::npos) return pull();
  for (int looks = 1; looks <= kAdviceQuestionsMax && !stop.stop_requested(); ++looks) {
    if (parts_.images.find(reference)) return {};
    if (owner_.call([&] { return under_way_.insert(reference).second; })) {
      const std::shared_ptr<void> ends{nullptr, [&](void*) { owner_.call([&] { under_way_.erase(reference); }); }};
      return follow_advice(reference, pull, stop);
    }
    if (!gate_.wait_for(advice_pause(looks))) break;  // another task of this node gets it
  }
  return pull();
}

Result<void> ImageExchange::follow_advice(const std::string& reference, const Pull& pull, const std::stop_token& stop) {
  Adviser manager;
  for (int senders = 0; senders < kSendersMax; ++senders) {
    const wire::ImageAdvice advice = wait_for_advice(manager, reference, stop);
    if (!advice.offer()) break;
    const bool is_from_node = advice.step() == wire::ImageAdvice::FETCH;
    Result<void> got = is_from_node ? fetch(reference, advice, stop) : pull();
    if (!got && is_from_node && stop.stop_requested()) return got;  // a report would exclude a sender that works
    got ? report_image(manager, reference) : report_failure(manager, reference, advice.node_id());
    if (got || !is_from_node) return got;
    spdlog::warn("images: cannot fetch from another node image={:?} node={} error={:?}", reference, advice.node_id(),
                 got.refusal().text);
  }
  return pull();
}

wire::ImageAdvice ImageExchange::wait_for_advice(Adviser& manager, const std::string& reference,
                                                 const std::stop_token& stop) {
  const wire::ImageQuestion question = image_question(wire::ImageQuestion::WHERE, reference);
  for (int asked = 1; asked <= kAdviceQuestionsMax && !stop.stop_requested(); ++asked) {
    const Result<wire::ImageAdvice> advice = ask(manager, question);
    if (!advice && advice.refusal().code != Errc::exhausted) break;
    if (advice && advice->step() != wire::ImageAdvice::WAIT) return *advice;
    if (!gate_.wait_for(advice_pause(asked))) break;
  }
  return {};
}

// The other managers get the report too, because nodes ask the next one when this one fails.
void ImageExchange::report_image(Adviser& manager, const std::string& reference) {
  wire::ImageQuestion report = image_question(wire::ImageQuestion::HAVE, reference);
  report.set_port(owner_.call([&] { return offer(reference); }));
  (void)ask(manager, report);
  if (report.port() == 0) return;
  for (const wire::ManagerAddress& other : managers_by_id(parts_.file()))
    if (other.node_id() != manager.node_id)
      reporter_.post([this, report, locate = adviser_at(other).locate] {
        if (!gate_.is_closed()) (void)locate(report);
      });
}

void ImageExchange::report_failure(Adviser& manager, const std::string& reference, const std::string& sender_id) {
  wire::ImageQuestion report = image_question(wire::ImageQuestion::FAILED, reference);
  report.set_node_id(sender_id);
  (void)ask(manager, report);
}

Result<std::vector<std::string>> ImageExchange::unneeded(const std::vector<std::string>& references) {
  wire::ImageQuestion question = image_question(wire::ImageQuestion::UNNEEDED, {});
  question.mutable_references()->Assign(references.begin(), references.end());
  Adviser manager;
  const Result<wire::ImageAdvice> advice = ask(manager, question);
  if (!advice) return advice.refusal();
  return std::vector<std::string>{advice->unneeded().begin(), advice->unneeded().end()};
}

ImageExchange::Adviser ImageExchange::adviser_at(const wire::ManagerAddress& manager) {
  const std::shared_ptr<const Credentials> mine = parts_.credentials();
  if (manager.node_id() != mine->self.node_id) return {manager.node_id(), client_.locator(manager.addr(), *mine)};
  return {manager.node_id(),
          [this, mine](const wire::ImageQuestion& it) { return parts_.own_manager.locate(mine->self.node_id, it); }};
}

// All nodes ask the managers in the same order, so one of them knows about all.
Result<wire::ImageAdvice> ImageExchange::ask(Adviser& manager, const wire::ImageQuestion& question) {
  Result<wire::ImageAdvice> advice =
      manager.locate ? manager.locate(question) : Refusal{Errc::unavailable, "no manager is known"};
  const auto is_answered = [&advice] { return advice || advice.refusal().code != Errc::unavailable; };
  if (is_answered()) return advice;
  for (const wire::ManagerAddress& each : managers_by_id(parts_.file())) {
    manager = adviser_at(each);
    advice = manager.locate(question);
    if (is_answered()) break;
  }
  return advice;
}

// The digest of an index also proves its images for other processors.
Result<void> ImageExchange::fetch(const std::string& reference, const wire::ImageAdvice& advice,
                                  const std::stop_token& stop) {
  wire::ImageWanted wanted;
  wanted.set_reference(reference);
  for (std::string& chain : parts_.images.layers_here()) *wanted.add_layers_there() = std::move(chain);
  const auto take = [&](const std::string& id, const ByteSource& archive) {
    return parts_.images.load_as(reference, id, archive, ImageSender::worker);
  };
  if (auto taken = client_.fetch({advice.addr(), advice.node_id()}, *parts_.credentials(), wanted, take, stop); !taken)
    return taken;
  const Result<Image> image = parts_.images.find(reference);
  if (!image) return image.refusal();
  if (image->architecture != images::this_platform().architecture) {
    (void)parts_.images.remove(reference, false, [](const std::string&) { return std::string{}; });
    return Refusal{Errc::invalid, "it has sent an image for " + image->architecture};
  }
  spdlog::info("images: fetched from another node image={:?} node={}", reference, advice.node_id());
  return {};
}

std::uint32_t ImageExchange::offer(const std::string& reference) {
  if (gate_.is_closed()) return 0;
  const std::string listen = parts_.file().listen_addr;
  if (!port_yielded_.expired())
    return static_cast<std::uint32_t>(std::strtoul(split_host_port(listen).port.c_str(), nullptr, 10));
  if (!server_) {
    WireServer::Options options{listen, parts_.credentials, {}, {}, std::make_shared<Revocations>(), parts_.clock};
    options.images = {std::shared_ptr<void>{}, static_cast<ImageProvider*>(this)};  // this object owns the server
    options.only_images = true;
    Result<std::unique_ptr<WireServer>> server = WireServer::start(std::move(options));
    if (!server) {
      spdlog::warn("images: cannot offer images to other nodes error={:?}", server.refusal().text);
      return 0;
    }
    server_ = *std::move(server);
  }
  std::multiset<std::string> offered = *offered_.get();
  offered.insert(reference);
  offered_.set(std::move(offered));
  owner_.post_after(ImageTracker::kOfferTime + kLastTransferTime, [this, reference] { withdraw(reference); });
  return static_cast<std::uint32_t>(server_->port());
}

void ImageExchange::withdraw(const std::string& reference) {
  std::multiset<std::string> offered = *offered_.get();
  offered.extract(reference);
  if (offered.empty()) server_.reset();
  offered_.set(std::move(offered));
}

std::shared_ptr<const void> ImageExchange::yield_port() {
  return owner_.call([this] {
    server_.reset();
    std::shared_ptr<const void> held = std::make_shared<const bool>();
    port_yielded_ = held;
    return held;
  });
}

Result<std::string> ImageExchange::find_for(const std::string& node_id, const std::string& reference) {
  if (!offered_.get()->contains(reference)) return Refusal{Errc::not_found, "this node does not offer " + reference};
  wire::ImageQuestion question = image_question(wire::ImageQuestion::MAY_SEND, reference);
  question.set_node_id(node_id);
  Adviser manager;
  if (const Result<wire::ImageAdvice> may = ask(manager, question); !may) return may.refusal();
  const Result<Image> image = parts_.images.find(reference);
  return image ? Result<std::string>{image->id} : image.refusal();
}

Result<void> ImageExchange::send(const std::string& reference, const std::set<std::string>& layers_there,
                                 const std::function<bool(std::string_view)>& sink) {
  return parts_.images.send(reference, layers_there, sink);
}

void ImageExchange::stop() {
  gate_.refuse();
  client_.stop();
  owner_.call([this] { server_.reset(); });
}

}  // namespace skein
