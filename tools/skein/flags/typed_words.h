// Makes CLI11 parse flags as Docker's client does, including the empty values that unset shell variables produce.
//
// CLI11 alone takes "--force=" for "--force", the word after "--user=" for its value, and "" for the number 0.
#pragma once
#include <string>
#include <vector>

#include "events/base/result.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace skein::cli {

// "--user=" becomes "--user" and "", and "-w=/x" becomes "--workdir=/x". Words for another program stay as they are.
// invalid: a switch has an empty value.
Result<std::vector<std::string>> words_for_parser(const CLI::App& app, const std::vector<std::string>& typed);

// If `option` takes a number: refuses an empty value, and a negative one if its type is unsigned.
void check_numbers_of(CLI::Option& option);

// For Option::check(), where an empty value would mean "any" or "here".
std::string check_not_empty(const std::string& value);

}  // namespace skein::cli
