// Image pins: ContainerSpec.pin makes the tasks of a service run one image, whatever the image's name means later.
//
//   resolved   a deployment has looked the name up. The next update that replaces the tasks looks it up again
//   held       a revert or a rollback has chosen the image. Only an update that asks for the name's meaning ends it
//   adopted    the spec had no pin, and this is what its tasks have run. It restarts none of them
//
// A pin holds for the reference and the force_update that it was made for. So an update that names another image, or is
// forced, ends it, also if the client sends the pin back. Docker's JSON does not show it. Pure: any thread.
#pragma once
#include <memory>
#include <string>
#include <string_view>

#include "events/base/result.h"
#include "events/proto/image_runs.pb.h"
#include "events/proto/state.pb.h"

namespace skein::image_pins {

bool is_image_id(std::string_view text);              // "sha256:" and 64 hex digits
std::string short_image_id(std::string_view id);      // the first 12 hex digits
std::string short_image_id(const ExactImage& image);  // of its digest, if it has no id
bool is_short_image_id(std::string_view text);
bool is_movable(std::string_view reference);  // it is neither an id nor has a digest
Result<void> check(const ExactImage& image);
Result<void> check_pin(const ContainerSpec& container);  // fine if there is none

// "sha256:<hex>": the digest at the registry, or else the id.
std::string_view identity_of(const ExactImage& image);
bool is_same_image(const ExactImage& a, const ExactImage& b);

void pin(ServiceSpec& spec, const ExactImage& image);  // held. Call it after the image and force_update are set
const ExactImage* pinned(const TaskSpec& spec);        // nullptr: no pin holds
// What a node looks for: the id, or else the reference with the pin's digest.
std::string exact_name(const ImagePin& pin);
std::string pin_or_name(const TaskSpec& spec);
void drop_outdated(ServiceSpec& spec);

// An image that a node has reported. Its digest is enough, and also serves other architectures.
ImagePin adopt(const TaskSpec& spec, const ExactImage& ran);
// For a new task of a spec without a pin: what other tasks of its version have run. Both pointers may be null.
std::shared_ptr<const ImagePin> adopt_from_runs(const SpecVersion& spec, const ServiceImages* images);

// Whether other nodes get images from this one: it is a manager, or an operator has labelled it skein.images=share.
bool supplies_images(const Node& node);

}  // namespace skein::image_pins
