// The secrets, configs, volumes and networks that a service or a container uses, as access rules see them.
//
// An object may be listed several times, once for each set of labels that it has. Pure; any thread.
#pragma once
#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "events/proto/commands.pb.h"
#include "events/views/view.h"
#include "runtime/http/permit.h"

namespace skein {

// The words by which a rule denies the use of an object: its kind and " use".
inline constexpr std::array<std::string_view, 4> kUseWords{"config use", "network use", "secret use", "volume use"};

// Those of the service that the command creates, updates or rolls back, or the volume that it copies.
std::vector<AccessObject> objects_used_by(const Command& command, const View& view);

// A volume by its name. The log has no labels of a plain volume, so it has those with which services mount it, and
// those of the services that own it.
std::vector<AccessObject> volume_in_cluster(const std::string& name, const View& view);

// What a command that gives a secret or config other content updates.
struct ReplacedContent {
  std::string payload;             // digest of the present content
  std::vector<LabelMap> services;  // the labels of each service that has the object
};
ReplacedContent content_replaced_by(const Command& command, const View& view);

}  // namespace skein
