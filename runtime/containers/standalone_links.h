// Links of `docker run --link CONTAINER[:ALIAS]`: another container, and what this one calls it. They are among its run
// options (oci/run_options.h). Pure.
#pragma once
#include <string>
#include <vector>

#include "events/proto/session.pb.h"

namespace skein {

struct ContainerLink {
  std::string container, alias;
};

std::vector<ContainerLink> links_of(const AssignedTask& task);
bool drop_link(AssignedTask& task, const std::string& alias);  // false: there is none
// Links to `from` lead to `to`, and keep their aliases. False: there is none.
bool move_links(AssignedTask& task, const std::string& from, const std::string& to);

}  // namespace skein
