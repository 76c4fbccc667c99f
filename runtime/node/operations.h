// All operations of the daemon (runtime/http/operation.h), from the tables of its listeners. Pure; any thread.
#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace skein {

inline constexpr std::string_view kOperationsWord = "operations";  // skeind operations

std::vector<std::string_view> rule_words();  // the actions that a rule can deny, sorted
std::string operations_text();               // one JSON object a line

}  // namespace skein
