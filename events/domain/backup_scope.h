// Which data of a service a backup to the repository leaves out, and what the user has marked as disposable.
//
//   skein.backup.skip   "cache,/var/log/app,image"   mounts by source or target, and the word image
//
// The label skein.volumes=disposable marks all mounts. Pure.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "events/proto/types.pb.h"

namespace skein::backup {

// Ends the failure of a run that has left something out.
inline constexpr const char* kHowToSkip = "if it is disposable, list it in the service's label skein.backup.skip";

bool skips_image(const ServiceSpec& spec);
bool skips_volume(const ServiceSpec& spec, const std::string& volume);  // a plain one, named as in VolumeHome

struct Omission {
  std::string what;  // "volume cache of web"
  std::string why;
};
// The mounts whose data outlasts a task, that no backup has, and that are not marked. `is_backed_up` is asked about the
// names of plain volumes that the service does not own.
std::vector<Omission> omissions(const ServiceSpec& spec, const std::function<bool(const std::string&)>& is_backed_up);
// The failure of a run. It names the first few, and gives the reason of the first. Empty for none.
std::string omissions_text(const std::vector<Omission>& missing);

}  // namespace skein::backup
