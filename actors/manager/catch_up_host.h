// Connects the classes of catch_up.h to the log actor: its wire, its disk, its Raft and the view actor.
#pragma once
#include <memory>

#include "actors/manager/log_state.h"

namespace skein {

std::unique_ptr<CatchUpHost> make_catch_up_host(LogSelf self);  // only that actor may use the result

}  // namespace skein
