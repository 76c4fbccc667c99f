// HostFirewall: keeps Skein's rules in iptables (netmesh/plan/rules/iptables_edits.h), and keeps a node that did not
// forward packets from becoming a router.
//
// If ip_forward is off, the policy of FORWARD is set to DROP before it is switched on, as dockerd does. Other programs
// and DOCKER-USER can then allow what they need. The policy is set again only if the rules have been removed. A file
// in the exec root records this until the next boot. Without a working iptables, the table `skein` drops instead.
// One thread at a time, in the node's namespace; has_changed(): any thread. Failures are logged and tried again.
#pragma once
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "netmesh/plan/rules/node_rules.h"
#include "netmesh/plan/seen.h"

namespace skein::mesh {

// Runs a program of PATH with this input, and returns its output. Errc::not_found: there is no such program.
using RunProgram = std::function<Result<std::string>(const std::vector<std::string>& words, const std::string& input)>;

class HostFirewall {
 public:
  // `allows_routing`: --ip-forward-no-drop. `run` may be empty: iptables is not used.
  HostFirewall(std::string note_path, bool allows_routing, RunProgram run);

  // Call it before ip_forward is switched on. It runs iptables only if something has changed, or after 25 s.
  Transit update(const std::vector<std::string>& bridges, bool has_tunnel = false);
  // Makes DOCKER-USER hold for these ports (relay_rules.h). Call it after update(), and before they are opened.
  // False: it has rules that cannot be applied, so the ports must stay closed.
  bool guard_relays(const BackendsByPort& ports);
  // Whether others have changed rules of nftables since iptables was last read. iptables-legacy does not tell of
  // changes: while it is in use, this is true 25 s after each reading.
  bool has_changed() const;
  void count_own_transactions(std::size_t count);  // of nftables, in the node's namespace
  // Also switches ip_forward off again, unless others have added rules for forwarded packets.
  Result<void> clear();

 private:
  struct Note {
    bool was_off = false;     // ip_forward
    bool set_policy = false;  // it was ACCEPT before
    bool operator==(const Note&) const = default;
  };

  Result<std::string> list(const std::string& program) const;
  Result<void> edit(const std::string& program, const std::string& edits);
  Result<void> update_default(bool is_off);
  Result<void> update_other(const std::string& program);
  bool may_create_user_chain(const std::string& listing);
  void save(Note note);

  const std::string note_path_;
  const bool allows_routing_;
  const RunProgram run_;
  Note note_;
  std::vector<std::string> bridges_;
  bool has_tunnel_ = false;
  std::vector<std::string> relay_rules_;  // from the last listings
  std::vector<PortKey> relayed_;          // as guard_relays() last got them
  std::string relay_edits_;               // last applied
  bool is_relay_due_ = true, has_user_rules_ = false, may_relay_ = true;
  std::atomic<bool> has_new_ports_{false};  // which ip6tables lacks
  bool has_iptables_ = false;               // it has worked since the start
  bool has_physdev_ = true;                 // until a rule with this match is refused
  std::string problem_;                     // last logged
  std::atomic<std::chrono::steady_clock::time_point> read_at_{};
  std::atomic<std::chrono::steady_clock::time_point> user_chain_due_{};  // when it is created again; 0: it exists
  std::atomic<std::uint64_t> version_{0};  // of the kernel's rules when they were last read
};

}  // namespace skein::mesh
