#include "netmesh/kernel/host_firewall.h"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <ranges>
#include <utility>

#include "events/base/boot_id.h"
#include "events/base/files.h"
#include "netmesh/kernel/netlink.h"
#include "netmesh/kernel/nft.h"
#include "netmesh/kernel/sysctl.h"
#include "netmesh/plan/rules/iptables_edits.h"
#include "netmesh/plan/rules/relay_rules.h"

namespace skein::mesh {
namespace {

constexpr char kIpForward[] = "net.ipv4.ip_forward";
constexpr char kIptables[] = "iptables";
constexpr char kIp6tables[] = "ip6tables";
constexpr char kPolicyWord[] = "policy";
constexpr std::chrono::seconds kShortestListingPause{2};  // while rules change all the time
constexpr std::chrono::steady_clock::time_point kNoTime{};
constexpr std::chrono::seconds kOthersReloadTime{10};
constexpr std::chrono::seconds kLongestListingPause{25};  // less than the time between two sweeps

bool has_legacy_table() {
  return read_text("/proc/thread-self/net/ip_tables_names").find("filter") != std::string::npos;
}

// Grows by 2 with each transaction.
std::uint64_t rules_version() {
  auto netfilter = Netlink::open(NETLINK_NETFILTER);
  return std::uint64_t{netfilter ? nftables_generation(*netfilter) : 0} * 2 + (has_legacy_table() ? 1 : 0);
}

// `iptables` is one of these two. The kernel applies the rules of both.
std::vector<std::string> other_programs() {
  if (!has_legacy_table()) return {};
  return {"iptables-legacy", "iptables-nft"};
}

bool is_set(const char* sysctl, const char* value) {
  const auto now = read_sysctl(sysctl);
  return now && *now == value;
}

}  // namespace

HostFirewall::HostFirewall(std::string note_path, bool allows_routing, RunProgram run)
    : note_path_{std::move(note_path)}, allows_routing_{allows_routing}, run_{std::move(run)} {
  const std::string text = read_text(note_path_);
  note_.was_off = !text.empty() && text.starts_with(boot_id());
  note_.set_policy = note_.was_off && text.ends_with(kPolicyWord);
}

void HostFirewall::save(Note note) {
  if (std::exchange(note_, note) == note) return;
  if (!note.was_off) {
    ::unlink(note_path_.c_str());
  } else if (auto saved = replace_file(note_path_, boot_id() + (note.set_policy ? kPolicyWord : ""), Flush::none);
             !saved) {
    spdlog::warn("firewall: cannot record that forwarding was off error={:?}", saved.refusal().text);
  }
}

Result<std::string> HostFirewall::list(const std::string& program) const {
  if (!run_) return Refusal{Errc::not_found, "iptables is not used"};
  return run_({program, "--wait", "5", "-S"}, "");
}

Result<void> HostFirewall::edit(const std::string& program, const std::string& edits) {
  if (edits.empty()) return {};
  const auto done = run_({program + "-restore", "--wait", "5", "--noflush"}, edits);
  if (!done) return done.refusal();
  version_ = rules_version();
  return {};
}

// firewalld removes all chains when it reloads, and fails if one that it is about to create again exists.
// Skein's own chain is restored at once, so its absence shows a further reload, which starts the delay again.
bool HostFirewall::may_create_user_chain(const std::string& listing) {
  const auto now = std::chrono::steady_clock::now();
  if (user_chain_due_.load() == kNoTime || !has_own_chain(listing)) user_chain_due_ = now + kOthersReloadTime;
  const bool may = !has_iptables_ || has_user_chain(listing) || now >= user_chain_due_.load();
  if (may) user_chain_due_ = kNoTime;
  return may;
}

Result<void> HostFirewall::update_default(bool is_off) {
  const auto listing = list(kIptables);
  if (!listing) return listing.refusal();
  relay_rules_ = rules_for_ipv6_clients(*listing, bridges_);
  is_relay_due_ = true;
  if (allows_routing_ && note_.set_policy) {
    if (auto accepted = edit(kIptables, accept_policy_edit()); !accepted) return accepted;
    save({});
  }
  WantedFilter wanted{bridges_};
  wanted.has_tunnel = has_tunnel_;
  wanted.creates_user_chain = may_create_user_chain(*listing);
  wanted.sets_drop_policy = note_.was_off && !allows_routing_ && (is_off || !has_own_chain(*listing));
  if (wanted.sets_drop_policy && !has_drop_policy(*listing)) save({true, true});
  wanted.accepts_bridged = note_.set_policy && has_physdev_ && is_set("net.bridge.bridge-nf-call-iptables", "1");
  auto edited = edit(kIptables, filter_edits(*listing, wanted));
  if (edited || !wanted.accepts_bridged) return edited;
  wanted.accepts_bridged = false;
  edited = edit(kIptables, filter_edits(*listing, wanted));
  has_physdev_ = !edited;
  return edited;
}

// A table that nobody uses is left alone, and so is the one of `iptables`, which has been updated.
Result<void> HostFirewall::update_other(const std::string& program) {
  const auto listing = list(program);
  if (!listing) return unless(Errc::not_found, listing.refusal());
  if (relay_rules_.empty()) relay_rules_ = rules_for_ipv6_clients(*listing, bridges_);
  const bool is_used = has_drop_policy(*listing) || has_foreign_rules(*listing) || has_own_chain(*listing) ||
                       listing->find("\n-N ") != std::string::npos;
  WantedFilter wanted{bridges_};
  wanted.has_tunnel = has_tunnel_;
  wanted.creates_user_chain = user_chain_due_.load() == kNoTime;
  wanted.accepts_bridged = note_.set_policy && listing->find("--physdev-is-bridged") != std::string::npos;
  return is_used ? edit(program, filter_edits(*listing, wanted)) : Result<void>{};
}

Transit HostFirewall::update(const std::vector<std::string>& bridges, bool has_tunnel) {
  const bool is_off = is_set(kIpForward, "0");
  if (is_off && !allows_routing_) save({true, note_.set_policy});
  const auto now = std::chrono::steady_clock::now();
  const auto pause = now - read_at_.load();
  const bool is_due = pause >= kLongestListingPause || (pause >= kShortestListingPause && has_changed());
  if (is_off || bridges != bridges_ || has_tunnel != has_tunnel_ || is_due) {
    bridges_ = bridges;
    has_tunnel_ = has_tunnel;
    read_at_ = now;
    version_ = rules_version();
    Result<void> updated = update_default(is_off);
    has_iptables_ = has_iptables_ || static_cast<bool>(updated);
    updated = unless(Errc::not_found, updated);
    for (const std::string& program : other_programs())
      if (auto other = update_other(program); !other) updated = other;
    const std::string problem = updated ? "" : updated.refusal().text;
    if (std::exchange(problem_, problem) != problem && !problem.empty())
      spdlog::warn("firewall: cannot update iptables; DOCKER-USER may have no effect error={:?}", problem);
  }
  if (!note_.was_off || allows_routing_) return Transit::allowed;
  return has_iptables_ ? Transit::dropped_by_iptables : Transit::dropped_by_own_table;
}

// While neither chain DOCKER-USER has rules, further ports wait for the next sweep, so that they delay no container.
bool HostFirewall::guard_relays(const BackendsByPort& ports) {
  const std::vector<PortKey> keys{std::from_range, std::views::keys(ports)};
  if (std::exchange(relayed_, keys) != keys) has_new_ports_ = true;
  const bool is_urgent = has_new_ports_ && (has_user_rules_ || relay_edits_.empty());
  if (!std::exchange(is_relay_due_, false) && !is_urgent) return may_relay_;
  has_new_ports_ = false;
  if (ports.empty() && relay_edits_.empty()) return true;
  const Result<std::string> listing = list(kIp6tables);
  const std::string edits = listing ? relay_edits(*listing, relay_rules_, ports) : "";
  const bool is_applied = listing && edits == relay_edits_ && has_relay_rules(*listing);
  const Result<void> done = !listing ? listing.refusal() : is_applied ? Result<void>{} : edit(kIp6tables, edits);
  relay_edits_ = done && !ports.empty() ? edits : "";
  has_user_rules_ = !relay_rules_.empty() || (listing && !rules_in(*listing, kUserChain).empty());
  if (const bool may = done || !has_user_rules_; std::exchange(may_relay_, may) && !may)
    spdlog::warn("firewall: cannot update ip6tables; published ports are closed to IPv6 clients error={:?}",
                 done.refusal().text);
  return may_relay_;
}

bool HostFirewall::has_changed() const {
  if (has_new_ports_ || version_ != rules_version()) return true;
  if (const auto due = user_chain_due_.load(); due != kNoTime && std::chrono::steady_clock::now() >= due) return true;
  return std::chrono::steady_clock::now() - read_at_.load() >= kLongestListingPause && has_legacy_table();
}

void HostFirewall::count_own_transactions(std::size_t count) { version_ += count * 2; }

Result<void> HostFirewall::clear() {
  const auto listing = list(kIptables);
  const bool others_forward = listing && has_drop_policy(*listing) && has_foreign_rules(*listing);
  if (note_.was_off && !others_forward) {
    if (auto off = write_sysctl(kIpForward, "0"); !off) return off;
    if (listing && note_.set_policy)
      if (auto accepted = edit(kIptables, accept_policy_edit()); !accepted) return accepted;
  }
  save({});
  bridges_.clear();
  if (const auto six = list(kIp6tables)) {
    if (auto removed = edit(kIp6tables, relay_removal(*six)); !removed) return removed;
    if (auto removed = edit(kIp6tables, filter_removal(*six)); !removed) return removed;
  }
  relay_edits_.clear();
  std::vector<std::string> programs = other_programs();
  programs.emplace_back(kIptables);
  for (const std::string& program : programs) {
    const auto now = list(program);
    if (!now || !has_own_chain(*now)) continue;
    if (auto removed = edit(program, filter_removal(*now)); !removed) return removed;
  }
  return {};
}

}  // namespace skein::mesh
