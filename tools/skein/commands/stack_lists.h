// stack ls, ps and services: the lists of services and tasks by the label of their stack, now or at a moment.
#pragma once
#include "tools/skein/session.h"

namespace skein::cli {

void add_stack_lists(CLI::App& stack, Session& session);

}  // namespace skein::cli
