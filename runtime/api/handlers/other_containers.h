// Options of `docker run` that refer to other containers of this node: their volumes (--volumes-from), and other names
// for them (--link). Errors: Docker's texts.
#pragma once
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/proto/types.pb.h"
#include "runtime/containers/container_directory.h"

namespace skein {

// `others`: "container[:ro]". Mounts of the spec itself have priority, except for its anonymous volumes.
Result<void> add_volumes_from(const ContainerDirectory& containers, const std::vector<std::string>& others,
                              ContainerSpec& into);

// `links`: "container[:alias]"; the alias is another name for that container. Refused: there is no such container.
Result<void> check_links(const ContainerDirectory& containers, const std::vector<std::string>& links);

// `options`: run_options.h. Refused: there is no container whose processes or memory it is to share.
Result<void> check_lenders(const ContainerDirectory& containers, const nlohmann::json& options);

}  // namespace skein
