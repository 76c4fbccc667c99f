// Which image the tasks of an updated service are to run (image_pins.h). The manager that receives the command calls
// these before it submits it, and looks the name up in between (runtime/api/image_resolution.h). Pure: any thread.
#pragma once
#include <optional>
#include <span>
#include <string>

#include "events/base/clock.h"
#include "events/proto/commands.pb.h"
#include "events/proto/state.pb.h"

namespace skein::image_choice {

// For an update from a client that cannot see pins. A spec that the client has read and changed keeps the pin. One that
// it wrote anew, as `docker stack deploy` does, renews the image. So does one that changes nothing, which is what
// `docker service update --image` sends for the same name, unless it `is_scaling`.
void inherit(UpdateService& update, const ServiceSpec& current, bool is_scaling);

// Apart from its pin and placement.
bool replaces_tasks(const ServiceSpec& current, const ServiceSpec& wanted);

struct Plan {
  bool looks_up = false;  // the name is to be looked up; the spec then has no pin
  std::string warning = {};
};
Plan plan_update(UpdateService& update, const Service& current);

// What `name` has meant for the service so far, unless that is only the word of a node.
std::optional<ExactImage> last_meaning(const ServiceSpec& current, const std::string& name);

// Pins what a look-up has found. Tasks that run this image are not replaced because of it.
// `current`: null for a new service. `ran`: the images of its tasks.
void pin_found(ServiceSpec& wanted, const ExactImage& found, WallTime now, const ServiceSpec* current,
               std::span<const ExactImage> ran);

}  // namespace skein::image_choice
