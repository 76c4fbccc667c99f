// stack clone: a copy of a stack with its data, as it is or as it was (docs/user/undo.md).
#pragma once
#include "tools/skein/session.h"

namespace skein::cli {

void add_stack_clone(CLI::App& stack, Session& session);

}  // namespace skein::cli
