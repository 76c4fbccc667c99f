// A table `skein` of nftables as a value, and the edits from one that is there to one that is wanted.
//
// Everything is compared as canonical JSON text, the form libnftables lists; anything else found in the table is
// removed. What the tables hold is said in node_rules.h and overlay_rules.h. Pure: no kernel here (nft.h programs it).
// The order of edits is the order of one transaction.
#pragma once
#include <map>
#include <string>
#include <vector>

namespace skein::mesh {

struct RuleSet {
  std::map<std::string, std::string> frame;                // base chains, maps and sets: name -> definition
  std::map<std::string, std::vector<std::string>> chains;  // every chain -> its rules' expressions, in order
  std::map<std::string, std::map<std::string, std::string>> elements;  // map or set -> key -> value (sets: "")
  bool operator==(const RuleSet&) const = default;
};

enum class RuleEditKind {
  drop_table,
  add_table,
  add_frame,
  add_chain,
  fill_chain,
  add_element,
  drop_element,
  drop_chain,
};

// One change; which fields count depends on the kind.
struct RuleEdit {
  RuleEditKind kind = RuleEditKind::add_table;
  std::string name;                // chain, map or set
  std::string definition;          // add_frame
  std::vector<std::string> rules;  // fill_chain: replaces all of the chain's rules
  std::string key;                 // add_element, drop_element
  std::string value;               // add_element to a map
  bool operator==(const RuleEdit&) const = default;
};

// Empty when `seen` is right. A wrong frame is rebuilt as a whole, still in one transaction.
std::vector<RuleEdit> rule_edits(const RuleSet& wanted, const RuleSet& seen);
void apply_edit(const RuleEdit& edit, RuleSet& rules);  // as the kernel does

std::string text(const RuleEdit& edit);

}  // namespace skein::mesh
