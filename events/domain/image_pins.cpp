#include "events/domain/image_pins.h"

#include <algorithm>
#include <utility>

#include "events/base/ascii.h"
#include "events/domain/image_reference.h"

namespace skein::image_pins {
namespace {

constexpr std::string_view kIdPrefix = "sha256:";
constexpr std::size_t kIdDigits = 64;
constexpr std::size_t kShortIdDigits = 12;
constexpr std::size_t kDigestBytesMax = 512;
constexpr std::size_t kArchitectureBytesMax = 32;

bool is_hex_of(std::size_t digits, std::string_view text) {
  return text.size() == digits &&
         std::ranges::all_of(text, [](char c) { return is_digit(c) || (c >= 'a' && c <= 'f'); });
}

}  // namespace

bool is_image_id(std::string_view text) {
  return text.starts_with(kIdPrefix) && is_hex_of(kIdDigits, text.substr(kIdPrefix.size()));
}

std::string short_image_id(std::string_view id) {
  return std::string{id.substr(id.starts_with(kIdPrefix) ? kIdPrefix.size() : 0, kShortIdDigits)};
}

bool is_short_image_id(std::string_view text) { return is_hex_of(kShortIdDigits, text); }

Result<void> check(const ExactImage& image) {
  if (!is_image_id(image.id())) return invalid("the id of a pinned image must be sha256: and 64 hex digits");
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

Result<void> check_pin(const ContainerSpec& container) {
  return container.has_pin() ? check(container.pin().image()) : Result<void>{};
}

void pin(ServiceSpec& spec, const ExactImage& image) {
  ImagePin made;
  *made.mutable_image() = image;
  made.set_reference(spec.task().container().image());
  made.set_force_update(spec.task().force_update());
  *spec.mutable_task()->mutable_container()->mutable_pin() = std::move(made);
}

const ExactImage* pinned(const TaskSpec& spec) {
  const ContainerSpec& container = spec.container();
  const bool holds = container.has_pin() && container.pin().reference() == container.image() &&
                     container.pin().force_update() == spec.force_update();
  return holds ? &container.pin().image() : nullptr;
}

const std::string& pin_or_name(const TaskSpec& spec) {
  const ExactImage* image = pinned(spec);
  return image != nullptr ? image->id() : spec.container().image();
}

void drop_outdated(ServiceSpec& spec) {
  if (spec.task().container().has_pin() && pinned(spec.task()) == nullptr)
    spec.mutable_task()->mutable_container()->clear_pin();
}

bool supplies_images(const Node& node) {
  const auto shares = [](const Label& label) { return label.key() == "skein.images" && label.value() == "share"; };
  return node.role() == MANAGER || std::ranges::any_of(node.spec().labels(), shares);
}

// Every spec is shown with the runtime, and clients send it back. Those that write a spec leave it out.
std::string inherit(ServiceSpec& wanted, const ServiceSpec& current) {
  if (wanted.task().runtime().empty() || !wanted.task().has_container() || pinned(current.task()) == nullptr) return {};
  *wanted.mutable_task()->mutable_container()->mutable_pin() = current.task().container().pin();
  drop_outdated(wanted);
  const ExactImage* image = pinned(wanted.task());
  if (image == nullptr) return {};
  return "service " + current.name() + " keeps image " + short_image_id(image->id()) +
         ", to which it was reverted; to run the present " + current.task().container().image() +
         ", update it with --force";
}

}  // namespace skein::image_pins
