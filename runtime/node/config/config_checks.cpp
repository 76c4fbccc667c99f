#include "runtime/node/config/config_checks.h"

#include <filesystem>
#include <map>
#include <utility>

#include "events/proof/witness_signatures.h"
#include "runtime/access/access_rules.h"
#include "runtime/containers/logs/log_settings.h"
#include "runtime/images/registry/registry_trust.h"
#include "runtime/node/config/container_settings.h"
#include "runtime/node/config/network_settings.h"
#include "runtime/node/config/request_budget.h"
#include "runtime/node/daemon_config.h"
#include "runtime/node/generic_resources.h"
#include "runtime/node/operations.h"
#include "runtime/system/http/http_fetch.h"

namespace skein {
namespace {

// Reports a default with which no container could start.
std::string check_log(const DaemonConfig& config) {
  for (const std::string& option : config.log_opts)
    if (option.find('=') == std::string::npos) return "invalid log opt '" + option + "': use key=value";
  if (const auto fine = check_new_log_options(default_log(config)); !fine) return fine.refusal().text;
  const auto settings = log_settings(default_log(config));
  return settings ? "" : settings.refusal().text;
}

// Converts registries to the form in which they are compared. Returns what is wrong with one.
std::string tidy_registries(std::vector<std::string>& registries) {
  for (std::string& registry : registries) {
    Result<std::string> known = images::insecure_registry(registry);
    if (!known) return known.refusal().text;
    registry = std::move(*known);
  }
  return "";
}

// Labels with the same key must be equal, as with dockerd.
std::string check_labels(const std::vector<std::string>& labels) {
  std::map<std::string, std::string> known;
  for (const std::string& label : labels) {
    const std::size_t equals = label.find('=');
    if (equals == std::string::npos || equals == 0) return "bad attribute format: " + label + "; use key=value";
    const auto [there, added] = known.emplace(label.substr(0, equals), label);
    if (!added && there->second != label) return "conflict labels for " + label + " and " + there->second;
  }
  return "";
}

// Returns the first error in converting the settings.
std::string check_defaults(const DaemonConfig& config) {
  if (auto parsed = parse_generic_resources(config.generic_resources); !parsed) return parsed.refusal().text;
  if (auto defaults = container_defaults(config); !defaults) return defaults.refusal().text;
  if (auto budget = request_budget(config); !budget) return budget.refusal().text;
  if (auto pool = subnet_pool(config); !pool) return pool.refusal().text;
  if (auto bridge = default_bridge(config); !bridge) return bridge.refusal().text;
  return "";
}

std::string check_mirrors(std::vector<std::string>& mirrors) {
  for (std::string& mirror : mirrors) {
    Result<std::string> known = images::registry_mirror(mirror);
    if (!known) return known.refusal().text;
    mirror = std::move(*known);
  }
  return "";
}

std::string check_head_urls(const std::vector<std::string>& urls) {
  for (const std::string& url : urls)
    if (images::origin_of(url).empty())
      return "--log-head-url " + images::shown_url(url) + ": give http://HOST/PATH or https://HOST/PATH";
  return "";
}

std::string check_witness_keys(const std::vector<std::string>& texts) {
  const Result<std::vector<NoteKey>> keys = parse_witness_keys(texts);
  return keys ? std::string{} : "--log-witness-key: " + keys.refusal().text;
}

std::string check_addresses(const DaemonConfig& config) {
  const std::pair<const char*, const std::string&> addresses[] = {{"--metrics-addr ", config.metrics_addr},
                                                                  {"--catalog-addr ", config.catalog_addr},
                                                                  {"--catalog-dns ", config.catalog_dns},
                                                                  {"--console ", config.console_addr}};
  for (const auto& [flag, typed] : addresses)
    if (!typed.empty())
      if (auto address = tcp_address(typed); !address) return flag + address.refusal().text;
  return "";
}

std::string check(const DaemonConfig& config) {
  for (const std::string& root : {config.data_root, config.exec_root})
    if (!std::filesystem::path{root}.is_absolute()) return "'" + root + "' must be an absolute path";
  if (!config.cgroup_parent.starts_with('/')) return "--cgroup-parent must start with '/'";
  if (!config.access_rules.empty())
    if (auto rules = AccessRules::read(config.access_rules, rule_words()); !rules) return rules.refusal().text;
  const std::string wrong = check_addresses(config);
  return wrong.empty() ? check_log(config) : wrong;
}

}  // namespace

std::string check_settings(DaemonConfig& config) {
  std::string wrong = check(config);
  if (wrong.empty()) wrong = check_labels(config.labels);
  if (wrong.empty()) wrong = check_defaults(config);
  if (wrong.empty()) wrong = check_mirrors(config.registry_mirrors);
  if (wrong.empty()) wrong = check_head_urls(config.head_urls);
  if (wrong.empty()) wrong = check_witness_keys(config.witness_keys);
  if (wrong.empty()) wrong = tidy_registries(config.insecure_registries);
  return wrong;
}

}  // namespace skein
