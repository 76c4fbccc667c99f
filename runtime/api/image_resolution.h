// Pins the image of a service that is created or updated, so that all its tasks run one (docs/dev/design/images.md).
//
// A name means the image that a user has built, loaded or tagged on a manager, or on a node that shares its images;
// else what its registry says. Threads: any but an actor's; may wait for other nodes and the registry.
#pragma once
#include <optional>
#include <string>

#include "actors/ports/gateway.h"
#include "runtime/images/image_store.h"

namespace skein {

// The spec whose image resolve_image() may change; null for other commands.
ServiceSpec* spec_to_resolve(Command& command);

// Returns a warning for the user, or nothing. If the name is found nowhere, the spec gets no pin.
std::string resolve_image(Command& command, ImageStore& images, Gateway& gateway);

// The user's own image of this name. `in_use`: the one that the service runs, if any.
std::optional<ExactImage> find_own_image(const std::string& name, const ImageStore& images, Gateway& gateway,
                                         const std::optional<ExactImage>& in_use = {});

}  // namespace skein
