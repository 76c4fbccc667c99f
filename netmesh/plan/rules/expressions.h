// Expressions of nftables rules as JSON, in the canonical form in which libnftables lists them: rules are compared by
// their text. For the files that write rules only. Source: libnftables-json(5).
#pragma once
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "netmesh/plan/ipv4.h"
#include "netmesh/plan/memory.h"
#include "netmesh/plan/rules/rules.h"

namespace skein::mesh::nft_json {

using nlohmann::json;

inline json match(const json& left, const json& right, const char* op = "==") {
  return {{"match", {{"op", op}, {"left", left}, {"right", right}}}};
}
inline json meta(const char* key) { return {{"meta", {{"key", key}}}}; }
inline json ct(const char* key) { return {{"ct", {{"key", key}}}}; }
inline json field(const char* protocol, const char* name) {
  return {{"payload", {{"protocol", protocol}, {"field", name}}}};
}
// Bits of the frame's head: the sender's MAC is at 48, 48 long.
inline json frame_bits(int offset, int length) {
  return {{"payload", {{"base", "ll"}, {"offset", offset}, {"len", length}}}};
}
inline json prefix(const Subnet& subnet) {
  return {{"prefix", {{"addr", subnet.base.text()}, {"len", subnet.prefix}}}};
}
inline json to_this_space() { return match({{"fib", {{"result", "type"}, {"flags", {"daddr"}}}}}, "local"); }
inline json verdict(const char* name) { return {{name, nullptr}}; }
inline json set(const json& key, const json& value) { return {{"mangle", {{"key", key}, {"value", value}}}}; }
inline json looked_up(const json& key, const char* map) { return {{"map", {{"key", key}, {"data", map}}}}; }
inline json judged(const json& key, const char* map) { return {{"vmap", {{"key", key}, {"data", map}}}}; }
inline json is_syn() { return match(field("tcp", "flags"), "syn", "in"); }
// Lowers the largest segment that a SYN announces to what the MTU of its route allows.
inline json segments_fit_route() {
  return set({{"tcp option", {{"name", "maxseg"}, {"field", "size"}}}}, {{"rt", {{"key", "mtu"}}}});
}
inline json port_fields() { return {{"concat", {meta("l4proto"), field("th", "dport")}}}; }

// Serialised JSON. Rules for services and ports are written directly as text, because building a tree is slow.
struct JsonText {
  std::string text;
  const std::string& dump() const { return text; }
};
std::string quoted_word(const std::string& word);  // as a JSON string
inline JsonText go_to(const std::string& chain) { return {R"({"goto":{"target":)" + quoted_word(chain) + "}}"}; }

template <class... Parts>
std::string rule(const Parts&... parts) {
  std::string text = "[";
  (text.append(parts.dump()).append(","), ...);
  text.back() = ']';
  return text;
}

void add_base_chain(RuleSet& rules, const char* name, const char* type, const char* hook, int priority);
void add_map(RuleSet& rules, const char* name, const json& key, const char* value);
void add_set(RuleSet& rules, const char* name, const json& key);

// What a set or map of ports is keyed by: [l4proto, dport].
std::string key_of(const PortKey& port);
std::optional<PortKey> port_in(const std::string& key);

// Translation to one of the backends in turn ("10.0.1.5", or with a port): a counter in the kernel goes round.
JsonText translation(const std::vector<Backend>& backends);
JsonText translation6(const std::vector<std::string>& addresses);
// The chain `name` refuses what is sent to it: a reset for TCP, unreachable for others.
void add_refusing_chain(RuleSet& rules, const char* name, const char* icmp = "icmp");

}  // namespace skein::mesh::nft_json
