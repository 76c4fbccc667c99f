// Reads whether the certificate in a data root can be used, as other nodes would check it. Needs no daemon.
#pragma once
#include <string>

#include "events/base/clock.h"
#include "tools/skein/doctor/machine_facts.h"

namespace skein::cli {

NodeCertificate read_certificate(const std::string& data_root, WallTime now);

}  // namespace skein::cli
