// stack logs. It shares its flags and its output with service logs (service_logs.cpp).
#pragma once
#include "tools/skein/session.h"

namespace skein::cli {

void add_stack_logs(CLI::App& stack, Session& session);

}  // namespace skein::cli
