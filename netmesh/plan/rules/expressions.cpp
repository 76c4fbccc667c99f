#include "netmesh/plan/rules/expressions.h"

#include <fmt/compile.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace skein::mesh::nft_json {
namespace {

// `append` adds the text of one target. A table can have tens of thousands, so they get no strings of their own.
template <class Target, class Append>
std::string in_turn(const std::vector<Target>& targets, const Append& append) {
  std::string text;
  if (targets.size() == 1) {
    append(text, targets[0]);
    return text;
  }
  text = R"({"map":{"data":{"set":[)";
  for (std::size_t at = 0; at < targets.size(); ++at) {
    text.append(at == 0 ? "[" : ",[").append(fmt::format_int{at}.c_str()).push_back(',');
    append(text, targets[at]);
    text.push_back(']');
  }
  return text + R"(]},"key":{"numgen":{"mod":)" + std::to_string(targets.size()) + R"(,"mode":"inc","offset":0}}}})";
}

void append_address(std::string& text, const Backend& backend) {
  std::array<char, sizeof R"("255.255.255.255")"> quoted{};
  const std::uint32_t value = backend.address.value;
  text.append(quoted.data(), fmt::format_to(quoted.data(), FMT_COMPILE(R"("{}.{}.{}.{}")"), value >> 24U,
                                            (value >> 16U) & 255U, (value >> 8U) & 255U, value & 255U));
}

void append_address_and_port(std::string& text, const Backend& backend) {
  append_address(text.append(R"({"concat":[)"), backend);
  text.append(",").append(fmt::format_int{backend.port}.c_str()).append("]}");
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
  if (backends[0].port == 0) return dnat_to(in_turn(backends, append_address));
  if (backends.size() > 1) return dnat_to(in_turn(backends, append_address_and_port), R"(,"family":"ip")");
  return dnat_to(in_turn(backends, append_address), R"(,"port":)" + std::to_string(backends[0].port));
}

JsonText translation6(const std::vector<std::string>& addresses) {
  const auto append = [](std::string& text, const std::string& address) { text += quoted_word(address); };
  return dnat_to(in_turn(addresses, append));
}

void add_refusing_chain(RuleSet& rules, const char* name, const char* icmp) {
  rules.chains[name] = {rule(json{{"reject", {{"type", "tcp reset"}}}}),
                        rule(json{{"reject", {{"type", icmp}, {"expr", "port-unreachable"}}}})};
}

}  // namespace skein::mesh::nft_json
