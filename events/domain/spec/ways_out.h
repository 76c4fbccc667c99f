// The parts of a spec by which a task acts outside its container, other than networks. Pure.
#pragma once
#include <string>

#include "events/proto/types.pb.h"

namespace skein::service {

// A drill keeps each plain volume under its name and this, so that it uses none that the machine has.
inline constexpr const char* kDrillSuffix = ".drill";

// Of the source of a bind mount. A read-only mount does not keep a program from using a socket or a device.
bool may_contain_socket(const std::string& source);
// False if the driver passes the output on to a server. One without a name is decided elsewhere, and counts as local.
bool keeps_logs_on_node(const LogDriver& driver);

}  // namespace skein::service
