// The keys of a service that describe one host (docs/user/compose.md). Most are ignored, and named to the user. Those
// without which a task would be less safe, or lack its data, are refused. Pure.
#pragma once
#include <set>
#include <string>
#include <string_view>

#include "events/base/result.h"
#include "tools/skein/compose/compose_yaml.h"

namespace skein::cli {

bool is_key_of_one_host(std::string_view key);             // of a service
bool is_attachment_key_of_one_host(std::string_view key);  // of an entry of its `networks`

// These take a service in the form of compose_normal.h.
void add_ignored_keys(const YamlValue& service, std::set<std::string>& into);
Result<void> check_runs_on_cluster(const YamlValue& service);

// An entry of `tmpfs` as a volume in the long form; null: it has an option that a service cannot have.
YamlValue tmpfs_as_volume(const std::string& entry);
// An entry of `security_opt` as a part of the engine API's Privileges; null: likewise.
YamlValue security_option_as_privileges(std::string entry);

}  // namespace skein::cli
