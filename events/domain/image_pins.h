// Image pins: ContainerSpec.pin makes the tasks of a service run one image id, whatever the image's name means.
//
// A pin holds for the reference and the force_update that it was made for. So an update that names another image, or is
// forced, ends it, also if the client sends the pin back. Docker's JSON does not show it. Pure: any thread.
#pragma once
#include <string>
#include <string_view>

#include "events/base/result.h"
#include "events/proto/image_runs.pb.h"
#include "events/proto/state.pb.h"

namespace skein::image_pins {

bool is_image_id(std::string_view text);          // "sha256:" and 64 hex digits
std::string short_image_id(std::string_view id);  // the first 12 hex digits
bool is_short_image_id(std::string_view text);
Result<void> check(const ExactImage& image);
Result<void> check_pin(const ContainerSpec& container);  // fine if there is none

void pin(ServiceSpec& spec, const ExactImage& image);  // call it after the image and force_update are set
const ExactImage* pinned(const TaskSpec& spec);        // nullptr: no pin holds
const std::string& pin_or_name(const TaskSpec& spec);  // what a node looks for: the pinned id, or else the name
void drop_outdated(ServiceSpec& spec);

// Whether other nodes get images from this one: it is a manager, or an operator has labelled it skein.images=share.
bool supplies_images(const Node& node);

// For a spec from a client that cannot see pins. One that the client has read and changed, as `docker service scale`
// and `update` do, keeps the pin of `current`. One that it wrote anew, as `docker stack deploy` does, gets none.
// Returns a warning for the user if the pin stays; else it is empty.
std::string inherit(ServiceSpec& wanted, const ServiceSpec& current);

}  // namespace skein::image_pins
