#include "netmesh/plan/rules/expressions.h"

#include <fmt/format.h>

#include <algorithm>

namespace skein::mesh::nft_json {
namespace {

std::string in_turn(const std::vector<std::string>& targets) {
  if (targets.size() == 1) return targets[0];
  std::string text = R"({"map":{"data":{"set":[)";
  for (std::size_t at = 0; at < targets.size(); ++at)
    text.append(at == 0 ? "[" : ",[").append(std::to_string(at)).append(",").append(targets[at]).append("]");
  return text + R"(]},"key":{"numgen":{"mod":)" + std::to_string(targets.size()) + R"(,"mode":"inc","offset":0}}}})";
}

JsonText dnat_to(const std::string& address, const std::string& more = {}) {
  return {R"({"dnat":{"addr":)" + address + more + "}}"};
}

}  // namespace

std::string quoted_word(const std::string& word) {
  const auto needs_escape = [](unsigned char c) { return c < ' ' || c == '"' || c == '\\'; };
  return std::ranges::any_of(word, needs_escape) ? json(word).dump() : '"' + word + '"';
}

void add_base_chain(RuleSet& rules, const char* name, const char* type, const char* hook, int priority) {
  const json definition = {{"type", type}, {"hook", hook}, {"prio", priority}, {"policy", "accept"}};
  rules.frame[name] = json{{"chain", definition}}.dump();
  rules.chains[name];
}

void add_map(RuleSet& rules, const char* name, const json& key, const char* value) {
  rules.frame[name] = json{{"map", {{"type", key}, {"map", value}}}}.dump();
}

void add_set(RuleSet& rules, const char* name, const json& key) {
  rules.frame[name] = json{{"set", {{"type", key}}}}.dump();
}

std::string key_of(const PortKey& port) {
  return fmt::format(R"({{"concat":[{},{}]}})", protocol_number(port.protocol), port.number);
}

std::optional<PortKey> port_in(const std::string& key) {
  const json parsed = json::parse(key, nullptr, false);
  if (!parsed.is_object() || !parsed.contains("concat") || parsed["concat"].size() != 2) return std::nullopt;
  for (const auto protocol : {PortConfig::TCP, PortConfig::UDP, PortConfig::SCTP}) {
    if (parsed["concat"][0] == protocol_number(protocol))
      return PortKey{protocol, parsed["concat"][1].get<std::uint16_t>()};
  }
  return std::nullopt;
}

JsonText translation(const std::vector<Backend>& backends) {
  std::vector<std::string> targets;
  targets.reserve(backends.size());
  for (const Backend& backend : backends) targets.push_back(quoted_word(backend.address.text()));
  if (backends[0].port == 0) return dnat_to(in_turn(targets));
  if (backends.size() == 1) return dnat_to(targets[0], R"(,"port":)" + std::to_string(backends[0].port));
  for (std::size_t at = 0; at < targets.size(); ++at)
    targets[at] = fmt::format(R"({{"concat":[{},{}]}})", targets[at], backends[at].port);
  return dnat_to(in_turn(targets), R"(,"family":"ip")");
}

JsonText translation6(std::vector<std::string> addresses) {
  for (std::string& address : addresses) address = quoted_word(address);
  return dnat_to(in_turn(addresses));
}

void add_refusing_chain(RuleSet& rules, const char* name, const char* icmp) {
  rules.chains[name] = {rule(json{{"reject", {{"type", "tcp reset"}}}}),
                        rule(json{{"reject", {{"type", icmp}, {"expr", "port-unreachable"}}}})};
}

}  // namespace skein::mesh::nft_json
