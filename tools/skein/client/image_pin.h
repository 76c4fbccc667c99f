// Adds the digest to the image of a service, as docker's clients do before they send a spec.
#pragma once
#include "tools/skein/session.h"

namespace skein::cli {

// All nodes then run the same image, whenever they pull it: "app:1" becomes "app:1@sha256:...", and only nodes with a
// platform of the image are chosen. If no registry answers, the name stays, and the manager pins it.
void pin_image(Session& session, ServiceSpec& spec);

}  // namespace skein::cli
