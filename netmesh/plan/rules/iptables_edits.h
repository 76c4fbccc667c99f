// What Skein needs in the table `filter` of iptables, as edits of what is there. Pure.
//
// An `accept` in the table `skein` does not override a `drop` in another table. So the chain FORWARD gets two jumps:
//   DOCKER-USER     first. It has the administrator's rules, and Skein never changes them.
//   SKEIN-FORWARD   last, so that all other rules hold, but before a final rule that drops everything. It accepts the
//                   packets of containers, which the table `skein` filters.
// A listing is the output of `iptables -S`. Edits are input for `iptables-restore --noflush`; empty: nothing to do.
#pragma once
#include <string>
#include <vector>

namespace skein::mesh {

inline constexpr char kOwnChain[] = "SKEIN-FORWARD";
inline constexpr char kUserChain[] = "DOCKER-USER";

struct WantedFilter {
  std::vector<std::string> bridges;
  bool sets_drop_policy = false;
  bool accepts_bridged = false;  // packets within other programs' bridges, which br_netfilter shows to FORWARD
  bool creates_user_chain = true;
  bool has_tunnel = false;  // INPUT then accepts it first, because the table `skein` filters it
};

bool has_user_chain(const std::string& listing);
std::string filter_edits(const std::string& listing, const WantedFilter& wanted);
// Removes SKEIN-FORWARD, and DOCKER-USER if it is empty and dockerd has no rules.
std::string filter_removal(const std::string& listing);
std::string accept_policy_edit();

std::string transaction(const std::string& edits);  // on the table `filter`

bool has_chain(const std::string& listing, const char* chain);
std::vector<std::string> rules_in(const std::string& listing, const char* chain);  // without "-A <chain> "
bool has_own_chain(const std::string& listing);
bool has_drop_policy(const std::string& listing);
bool has_foreign_rules(const std::string& listing);  // in FORWARD or DOCKER-USER

}  // namespace skein::mesh
