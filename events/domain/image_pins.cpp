#include "events/domain/image_pins.h"

#include <algorithm>
#include <utility>

#include "events/base/ascii.h"
#include "events/domain/image_reference.h"
#include "events/domain/image_runs.h"

namespace skein::image_pins {
namespace {

constexpr std::string_view kImageIdPrefix = "sha256:";
constexpr std::size_t kIdDigits = 64;
constexpr std::size_t kShortIdDigits = 12;
constexpr std::size_t kDigestBytesMax = 512;
constexpr std::size_t kArchitectureBytesMax = 32;

bool is_hex_of(std::size_t digits, std::string_view text) {
  return text.size() == digits &&
         std::ranges::all_of(text, [](char c) { return is_digit(c) || (c >= 'a' && c <= 'f'); });
}

std::string_view after_at_sign(std::string_view text) { return text.substr(text.find('@') + 1); }

ImagePin pin_for(const TaskSpec& spec, const ExactImage& image) {
  ImagePin made;
  *made.mutable_image() = image;
  made.set_reference(spec.container().image());
  made.set_force_update(spec.force_update());
  return made;
}

}  // namespace

bool is_image_id(std::string_view text) {
  return text.starts_with(kImageIdPrefix) && is_hex_of(kIdDigits, text.substr(kImageIdPrefix.size()));
}

std::string short_image_id(std::string_view id) {
  return std::string{id.substr(id.starts_with(kImageIdPrefix) ? kImageIdPrefix.size() : 0, kShortIdDigits)};
}

std::string short_image_id(const ExactImage& image) {
  return short_image_id(image.id().empty() ? identity_of(image) : std::string_view{image.id()});
}

bool is_short_image_id(std::string_view text) { return is_hex_of(kShortIdDigits, text); }

bool is_movable(std::string_view reference) {
  return !reference.empty() && !reference.contains('@') && !is_image_id(reference) && !is_hex_of(kIdDigits, reference);
}

static Result<void> check_image(const ExactImage& image, bool needs_id) {
  if ((needs_id || !image.id().empty()) && !is_image_id(image.id()))
    return invalid("the id of a pinned image must be sha256: and 64 hex digits");
  const std::string& digest = image.digest();
  const bool is_digest =
      digest.size() <= kDigestBytesMax && digest.find('@') != std::string::npos && is_image_reference(digest);
  if (!digest.empty() && !is_digest) return invalid("the digest of a pinned image must be NAME@sha256:HEX");
  const std::string& architecture = image.architecture();
  if (architecture.size() > kArchitectureBytesMax ||
      !std::ranges::all_of(architecture, [](char c) { return is_alphanumeric(c) || c == '_'; }))
    return invalid("the architecture of a pinned image must be a word such as amd64");
  return {};
}

Result<void> check(const ExactImage& image) { return check_image(image, true); }

Result<void> check_pin(const ContainerSpec& container) {
  const ExactImage& image = container.pin().image();
  return container.has_pin() ? check_image(image, image.digest().empty()) : Result<void>{};
}

std::string_view identity_of(const ExactImage& image) {
  return image.digest().empty() ? std::string_view{image.id()} : after_at_sign(image.digest());
}

bool is_same_image(const ExactImage& a, const ExactImage& b) {
  return identity_of(a) == identity_of(b) || (!a.id().empty() && a.id() == b.id());
}

void pin(ServiceSpec& spec, const ExactImage& image) {
  ImagePin made = pin_for(spec.task(), image);
  *spec.mutable_task()->mutable_container()->mutable_pin() = std::move(made);
}

const ExactImage* pinned(const TaskSpec& spec) {
  const ContainerSpec& container = spec.container();
  const bool holds = container.has_pin() && container.pin().reference() == container.image() &&
                     container.pin().force_update() == spec.force_update();
  return holds ? &container.pin().image() : nullptr;
}

// The repository is that of the spec, whatever a node has reported.
std::string exact_name(const ImagePin& pin) {
  if (!pin.image().id().empty()) return pin.image().id();
  return pin.reference().substr(0, pin.reference().find('@')) + "@" + std::string{identity_of(pin.image())};
}

std::string pin_or_name(const TaskSpec& spec) {
  return pinned(spec) != nullptr ? exact_name(spec.container().pin()) : spec.container().image();
}

void drop_outdated(ServiceSpec& spec) {
  if (spec.task().container().has_pin() && pinned(spec.task()) == nullptr)
    spec.mutable_task()->mutable_container()->clear_pin();
}

ImagePin adopt(const TaskSpec& spec, const ExactImage& ran) {
  ImagePin made = pin_for(spec, ran);
  made.set_adopted(true);
  if (ran.digest().empty()) return made;
  made.mutable_image()->clear_id();
  made.mutable_image()->clear_architecture();
  return made;
}

// A run spans the versions between two that had its image, so the one that began last is the closest.
std::shared_ptr<const ImagePin> adopt_from_runs(const SpecVersion& spec, const ServiceImages* images) {
  const TaskSpec& task = spec.spec().task();
  if (images == nullptr || pinned(task) != nullptr || !is_movable(task.container().image())) return nullptr;
  const ImageRun* closest = nullptr;
  for (const ImageRun& run : images->runs())
    if (run.reference() == task.container().image() && image_runs::covers(run, spec.version()) &&
        (closest == nullptr || run.first_version() >= closest->first_version()))
      closest = &run;
  return closest == nullptr ? nullptr : std::make_shared<const ImagePin>(adopt(task, closest->image()));
}

bool supplies_images(const Node& node) {
  const auto shares = [](const Label& label) { return label.key() == "skein.images" && label.value() == "share"; };
  return node.role() == MANAGER || std::ranges::any_of(node.spec().labels(), shares);
}

}  // namespace skein::image_pins
