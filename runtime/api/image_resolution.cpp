#include "runtime/api/image_resolution.h"

#include <algorithm>
#include <chrono>
#include <stop_token>
#include <utility>
#include <vector>

#include "events/base/text_encoding.h"
#include "events/domain/image_choice.h"
#include "events/domain/image_pins.h"
#include "events/domain/image_reference.h"
#include "events/domain/service.h"
#include "events/store/log_level.h"
#include "events/views/ran_images.h"
#include "runtime/containers/task_images.h"
#include "runtime/images/manifest.h"
#include "runtime/query/image_locations.h"
#include "runtime/system/watcher.h"

namespace skein {
namespace {

// Without an answer, an older image runs; or, if none is known, the nodes ask the registry themselves.
constexpr std::int64_t kRegistryWaitMs = 20'000, kRegistryWaitIfNodesAskMs = 3'000;
constexpr std::size_t kRegistryErrorMax = 300;

std::vector<NodePtr> all_nodes(Gateway& gateway) {
  std::vector<NodePtr> nodes;
  gateway.read([&](const View& view) { nodes = view.nodes(); });
  return nodes;
}

bool managers_read_pins(const View& view) {
  return view.log_level() >= kResolvedImagesLevel || std::ranges::none_of(view.nodes(), [](const NodePtr& node) {
           return node->role() == MANAGER && readable_level(node->description()) < kResolvedImagesLevel;
         });
}

// As the leader will, so that the two specs can be compared.
void use_network_ids(const View& view, const ServiceSpec& current, ServiceSpec& wanted) {
  for (const NetworkAttachmentConfig& attached : service::networks(current)) {
    const NetworkPtr network = view.network(attached.target());
    for (auto* list : {wanted.mutable_networks(), wanted.mutable_task()->mutable_networks()})
      for (NetworkAttachmentConfig& each : *list)
        if (network && each.target() == network->spec().name()) each.set_target(network->id());
  }
}

// Where all nodes are alike, an image for another processor is meant to be emulated.
bool restricts_nodes(const ExactImage& image, Gateway& gateway) {
  if (image.architecture() == images::this_platform().architecture) return true;
  const std::vector<NodePtr> nodes = all_nodes(gateway);
  return std::ranges::any_of(nodes, [&nodes](const NodePtr& node) {
    return node->description().platform().architecture() != nodes.front()->description().platform().architecture();
  });
}

// "https://index.docker.io/v1/" is docker.io. Stored specs may have the login of an earlier image.
bool is_login_for(const RegistryCredentials& login, const std::string& name) {
  if (login.server.empty()) return true;
  const std::size_t scheme = login.server.find("://");
  return registry_of(login.server.substr(scheme == std::string::npos ? 0 : scheme + 3) + "/") == registry_of(name);
}

class ImageResolution {
 public:
  ImageResolution(Command& command, ImageStore& images, Gateway& gateway)
      : command_{command},
        spec_{*spec_to_resolve(command)},
        name_{spec_.task().container().image()},
        images_{images},
        gateway_{gateway} {}

  std::string run() {
    if (!read_cluster()) return {};
    image_choice::Plan plan{image_pins::pinned(spec_.task()) == nullptr};
    if (current_) plan = image_choice::plan_update(*command_.mutable_update_service(), *current_);
    if (!may_pin_) return plan.warning;
    if (!plan.warning.empty() && name_means_pin()) plan.warning.clear();
    if (plan.looks_up) look_up();
    if (ran_one_ && !spec_.task().container().has_pin() && !image_choice::replaces_tasks(current_->spec(), spec_))
      *spec_.mutable_task()->mutable_container()->mutable_pin() = image_pins::adopt(spec_.task(), *ran_one_);
    return plan.warning + warning_;
  }

 private:
  // False: the command will be refused.
  bool read_cluster() {
    const auto read = [this](const View& view) {
      may_pin_ = managers_read_pins(view);
      if (command_.has_update_service()) current_ = view.service(command_.update_service().service_id());
      if (current_) use_network_ids(view, current_->spec(), spec_);
      if (!current_ || image_pins::pinned(current_->spec().task()) != nullptr) return;
      ran_ = ran_images(view, *current_);
      if (!ran_.empty()) ran_one_ = ran_.front();
    };
    gateway_.read(read);
    if (!command_.has_update_service()) return true;
    const bool is_behind = !current_ || current_->revision() < command_.update_service().expected_revision();
    if (is_behind && gateway_.barrier()) gateway_.read(read);
    if (current_ && image_pins::pinned(current_->spec().task()) != nullptr) {  // the pin may end; its image stays
      const ImagePin& pin = current_->spec().task().container().pin();
      ran_one_ = pin.adopted() ? std::optional{pin.image()} : std::nullopt;
    }
    return current_ != nullptr;
  }

  std::optional<ExactImage> present_meaning() {
    const std::optional<ExactImage> last =
        current_ ? image_choice::last_meaning(current_->spec(), name_) : std::nullopt;
    std::optional<ExactImage> found = find_own_image(name_, images_, gateway_, last);
    if (found && !restricts_nodes(*found, gateway_)) found->clear_architecture();
    return found ? found : find_elsewhere(last);
  }

  // After a rollback to another name, the image that stays is usually still the present one.
  bool name_means_pin() {
    const std::optional<ExactImage> found = present_meaning();
    const bool is_certain = std::exchange(warning_, {}).empty();
    return is_certain && found && image_pins::is_same_image(*found, spec_.task().container().pin().image());
  }

  void look_up() {
    const std::optional<ExactImage> found = present_meaning();
    if (!found) return;
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    image_choice::pin_found(spec_, *found, WallTime{std::chrono::nanoseconds{now}.count()},
                            current_ ? &current_->spec() : nullptr, ran_);
  }

  std::optional<ExactImage> find_elsewhere(const std::optional<ExactImage>& last) {
    const Result<Image> pulled = images_.find(name_);
    if (!pulled && pulled.refusal().code == Errc::unimplemented) return last;  // a rehearsal has no images
    // The manager that has the name may be down. In the registry, the name may be someone else's.
    if (last && last->digest().empty() && (!pulled || digest_in_repository(*pulled, name_).empty()))
      return use_instead(*last, "no manager has an image of that name");
    const Result<Distribution> said = ask_registry(last || pulled);
    if (said) {
      ExactImage image;
      image.set_digest(name_ + "@" + said->digest);
      const bool is_last = last && !last->id().empty() && images_.id_of(image.digest()) == last->id();
      return is_last ? *last : image;
    }
    const std::string why = "the registry was asked in vain: " + bounded_text(said.refusal().text, kRegistryErrorMax);
    const std::int64_t last_at_ns = last ? current_->spec().task().container().pin().resolved_at_ns() : 0;
    if (pulled && (!last || pulled->named_at.ns > (last_at_ns != 0 ? last_at_ns : current_->updated_at_ns()))) {
      const ExactImage copy = exact_image(*pulled, name_);
      return use_instead(copy.digest().empty() ? copy : image_pins::adopt({}, copy).image(), why);
    }
    return last ? use_instead(*last, why) : last;
  }

  std::optional<ExactImage> use_instead(const ExactImage& image, const std::string& why) {
    warning_ = "service " + spec_.name() + " gets image " + image_pins::short_image_id(image) + ", which " + name_ +
               " has meant so far, because " + why;
    return image;
  }

  RegistryCredentials login() const {
    const std::string& sent =
        current_ ? command_.update_service().registry_auth() : command_.create_service().registry_auth();
    const std::string stored =
        current_ && sent.empty() ? service::inherited_auth(*current_, command_.update_service()) : std::string{};
    const Result<std::string> header = stored.empty() ? sent : gateway_.payload(stored);
    const Result<RegistryCredentials> login = header ? parse_registry_auth(*header) : header.refusal();
    return login && (stored.empty() || is_login_for(*login, name_)) ? *login : RegistryCredentials{};
  }

  Result<Distribution> ask_registry(bool has_older) const {
    std::stop_source patience;
    Watcher timer;
    timer.after(has_older ? kRegistryWaitMs : kRegistryWaitIfNodesAskMs, [&patience] { patience.request_stop(); });
    Result<Distribution> said = images_.distribution({name_, "", login(), patience.get_token(), has_older});
    return said || !patience.stop_requested() ? said : Refusal{Errc::unavailable, "it has not answered in time"};
  }

  Command& command_;
  ServiceSpec& spec_;
  const std::string name_;
  ImageStore& images_;
  Gateway& gateway_;
  bool may_pin_ = false;
  ServicePtr current_;                 // null: the service is new
  std::vector<ExactImage> ran_;        // by its tasks, if it has no pin
  std::optional<ExactImage> ran_one_;  // the one to adopt
  std::string warning_;
};

}  // namespace

ServiceSpec* spec_to_resolve(Command& command) {
  const bool updates = command.has_update_service() && !command.update_service().rollback();
  if (!updates && !command.has_create_service()) return nullptr;
  const ServiceSpec& spec = updates ? command.update_service().spec() : command.create_service().spec();
  const std::string& name = spec.task().container().image();
  if (!image_pins::is_movable(name) || !is_image_reference(name)) return nullptr;
  return updates ? command.mutable_update_service()->mutable_spec() : command.mutable_create_service()->mutable_spec();
}

std::string resolve_image(Command& command, ImageStore& images, Gateway& gateway) {
  return spec_to_resolve(command) == nullptr ? std::string{} : ImageResolution{command, images, gateway}.run();
}

// This manager's image is enough, unless the service runs another one: that may have been built later, elsewhere.
std::optional<ExactImage> find_own_image(const std::string& name, const ImageStore& images, Gateway& gateway,
                                         const std::optional<ExactImage>& in_use) {
  const Result<Image> here = images.find(name);
  std::optional<ExactImage> best;
  if (here && here->own_since.ns != 0) best = exact_image(*here, name);
  if (best && here->named_at.ns != 0 && (!in_use || image_pins::is_same_image(*in_use, *best))) return best;
  const std::vector<NodePtr> nodes = all_nodes(gateway);
  std::vector<NodePtr> others;
  std::ranges::copy_if(nodes, std::back_inserter(others), [&gateway](const NodePtr& node) {
    return image_pins::supplies_images(*node) && node->id() != gateway.node_id();
  });
  const Result<ImageLocations> places = locate_images(gateway, {name}, others);
  if (!places) return best;
  std::pair rank{best.has_value(), best ? here->own_since.ns : 0};  // managers first, then the latest
  for (const ImageLocation& place : places->of.at(name)) {
    ExactImage image;
    image.set_id(place.image_id);
    image.set_architecture(place.architecture);
    const bool is_manager = (*std::ranges::find(others, place.node_id, &Node::id))->role() == MANAGER;
    const std::pair its_rank{is_manager, place.own_since.ns};
    if (place.own_since.ns <= 0 || its_rank <= rank || !image_pins::check(image)) continue;
    best = in_use && in_use->id() == image.id() ? *in_use : image;
    rank = its_rank;
  }
  return best;
}

}  // namespace skein
