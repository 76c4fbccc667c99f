#include "netmesh/kernel/ipsec.h"

#include <arpa/inet.h>
#include <linux/xfrm.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <vector>

#include "netmesh/kernel/attributes.h"

namespace skein::mesh {
namespace {

constexpr std::uint32_t kReqid = 0x736b6e;
constexpr char kCipher[] = "rfc4106(gcm(aes))";
constexpr unsigned kIcvBits = 128;
constexpr std::uint16_t kOnePort = 0xffff;

xfrm_address_t xfrm_address_of(Ipv4 address) {
  xfrm_address_t out{};
  out.a4 = htonl(address.value);
  return out;
}

xfrm_lifetime_cfg for_ever() {
  xfrm_lifetime_cfg limits{};
  limits.soft_byte_limit = limits.hard_byte_limit = XFRM_INF;
  limits.soft_packet_limit = limits.hard_packet_limit = XFRM_INF;
  return limits;
}

std::string cipher_with(const std::string& key) {
  xfrm_algo_aead head{};
  std::strncpy(head.alg_name, kCipher, sizeof head.alg_name - 1);
  head.alg_key_len = static_cast<unsigned>(key.size() * 8);
  head.alg_icv_len = kIcvBits;
  return std::string{reinterpret_cast<const char*>(&head), sizeof head} + key;
}

std::string key_in(const nlattr* cipher) {
  if (cipher == nullptr || nla_len(cipher) < static_cast<int>(sizeof(xfrm_algo_aead))) return {};
  const auto* start = static_cast<const char*>(nla_data(cipher));
  return {start + sizeof(xfrm_algo_aead), static_cast<std::size_t>(nla_len(cipher)) - sizeof(xfrm_algo_aead)};
}

// The kernel stops sending when the 32-bit sequence number is used up.
bool has_used_half_its_numbers(const nlattr* counters) {
  if (counters == nullptr || nla_len(counters) < static_cast<int>(sizeof(xfrm_replay_state))) return false;
  return static_cast<const xfrm_replay_state*>(nla_data(counters))->oseq > UINT32_MAX / 2;
}

// VXLAN packets to `port`, between whichever nodes.
xfrm_selector packets_to(std::uint16_t port) {
  xfrm_selector packets{};
  packets.family = AF_INET;
  packets.proto = IPPROTO_UDP;
  packets.dport = htons(port);
  packets.dport_mask = kOnePort;
  return packets;
}

std::string sealed_by(std::uint32_t spi) {
  xfrm_user_tmpl rule{};
  rule.id.proto = IPPROTO_ESP;
  rule.id.spi = htonl(spi);
  rule.family = AF_INET;
  rule.reqid = kReqid;
  rule.mode = XFRM_MODE_TRANSPORT;
  rule.aalgos = rule.ealgos = rule.calgos = ~0U;
  return {reinterpret_cast<const char*>(&rule), sizeof rule};
}

const xfrm_user_tmpl* rule_in(nlmsghdr* header) {
  std::array<nlattr*, XFRMA_MAX + 1> parts{};
  if (nlmsg_parse(header, sizeof(xfrm_userpolicy_info), parts.data(), XFRMA_MAX, nullptr) < 0) return nullptr;
  const nlattr* rules = parts[XFRMA_TMPL];
  if (rules == nullptr || nla_len(rules) < static_cast<int>(sizeof(xfrm_user_tmpl))) return nullptr;
  return static_cast<const xfrm_user_tmpl*>(nla_data(rules));
}

Result<void> unless_gone(Result<void> outcome) {
  return !outcome && outcome.refusal().code == Errc::not_found ? Result<void>{} : outcome;
}

}  // namespace

Result<Ipsec> Ipsec::open() {
  auto netlink = Netlink::open(NETLINK_XFRM);
  if (!netlink) return netlink.refusal();
  return Ipsec{*std::move(netlink)};
}

Result<Sealing> Ipsec::read() {
  Sealing seen;
  const auto seals = netlink_.dump(Message{XFRM_MSG_GETSA, NLM_F_DUMP}, [&](nlmsghdr* header) {
    const auto* info = static_cast<const xfrm_usersa_info*>(nlmsg_data(header));
    std::array<nlattr*, XFRMA_MAX + 1> parts{};
    if (info->reqid != kReqid || nlmsg_parse(header, sizeof *info, parts.data(), XFRMA_MAX, nullptr) < 0) return;
    const std::string key = has_used_half_its_numbers(parts[XFRMA_REPLAY_VAL]) ? "" : key_in(parts[XFRMA_ALG_AEAD]);
    seen.seals.insert({{ntohl(info->saddr.a4)}, {ntohl(info->id.daddr.a4)}, ntohl(info->id.spi), key});
  });
  if (!seals) return seals.refusal();
  std::array<std::uint16_t, XFRM_POLICY_MAX> ports{};
  const auto policies = netlink_.dump(Message{XFRM_MSG_GETPOLICY, NLM_F_DUMP}, [&](nlmsghdr* header) {
    const auto* info = static_cast<const xfrm_userpolicy_info*>(nlmsg_data(header));
    const xfrm_user_tmpl* rule = rule_in(header);
    if (rule == nullptr || rule->reqid != kReqid || info->dir >= XFRM_POLICY_MAX) return;
    ports[info->dir] = ntohs(info->sel.dport);
    if (info->dir == XFRM_POLICY_OUT) seen.spi = ntohl(rule->id.spi);
  });
  if (!policies) return policies.refusal();
  if (ports[XFRM_POLICY_IN] == ports[XFRM_POLICY_OUT]) seen.port = ports[XFRM_POLICY_OUT];
  return seen;
}

Result<void> Ipsec::make(const Sealing& wanted) {
  const auto seen = read();
  if (!seen) return seen.refusal();
  if (wanted.port != 0 && seen->port != wanted.port) {
    if (auto set = set_policies(wanted.port, wanted.spi); !set) return set;
  }
  std::vector<EspKey> unwanted;
  for (const EspKey& seal : seen->seals) {  // another key by the same name has to go first
    if (wanted.seals.contains(seal)) continue;
    const auto renamed = [&](const EspKey& one) { return one.spi == seal.spi && one.to == seal.to; };
    if (std::ranges::none_of(wanted.seals, renamed))
      unwanted.push_back(seal);
    else if (auto removed = remove(seal); !removed)
      return removed;
  }
  Result<void> all_added;
  for (const EspKey& seal : wanted.seals) {
    if (seen->seals.contains(seal)) continue;
    if (auto added = add(seal); !added) all_added = added;
  }
  if (!all_added) return all_added;
  if (wanted.port != 0) {
    if (auto set = set_policies(wanted.port, wanted.spi); !set) return set;
  }
  if (seen->port != 0 && seen->port != wanted.port) {
    if (auto dropped = drop_policies(seen->port); !dropped) return dropped;
  }
  for (const EspKey& seal : unwanted) {
    if (auto removed = remove(seal); !removed) return removed;
  }
  return {};
}

Result<void> Ipsec::add(const EspKey& seal) {
  xfrm_usersa_info info{};
  info.saddr = xfrm_address_of(seal.from);
  info.id.daddr = xfrm_address_of(seal.to);
  info.id.spi = htonl(seal.spi);
  info.id.proto = IPPROTO_ESP;
  info.family = info.sel.family = AF_INET;
  info.mode = XFRM_MODE_TRANSPORT;
  info.reqid = kReqid;
  info.lft = for_ever();
  Message message{XFRM_MSG_NEWSA, 0};
  message.header(info).put_bytes(XFRMA_ALG_AEAD, cipher_with(seal.key));
  return netlink_.request(message);
}

Result<void> Ipsec::remove(const EspKey& seal) {
  xfrm_usersa_id id{};
  id.daddr = xfrm_address_of(seal.to);
  id.spi = htonl(seal.spi);
  id.family = AF_INET;
  id.proto = IPPROTO_ESP;
  Message message{XFRM_MSG_DELSA, 0};
  message.header(id);
  return unless_gone(netlink_.request(message));
}

Result<void> Ipsec::set_policies(std::uint16_t port, std::uint32_t spi) {
  for (const auto& [direction, by] : {std::pair{XFRM_POLICY_IN, 0U}, std::pair{XFRM_POLICY_OUT, spi}}) {
    xfrm_userpolicy_info info{};
    info.sel = packets_to(port);
    info.lft = for_ever();
    info.dir = static_cast<unsigned char>(direction);
    info.action = XFRM_POLICY_ALLOW;
    Message message{XFRM_MSG_UPDPOLICY, 0};
    message.header(info).put_bytes(XFRMA_TMPL, sealed_by(by));
    if (auto set = netlink_.request(message); !set) return set;
  }
  return {};
}

Result<void> Ipsec::drop_policies(std::uint16_t port) {
  for (const int direction : {XFRM_POLICY_IN, XFRM_POLICY_OUT}) {
    xfrm_userpolicy_id id{};
    id.sel = packets_to(port);
    id.dir = static_cast<unsigned char>(direction);
    Message message{XFRM_MSG_DELPOLICY, 0};
    message.header(id);
    if (auto dropped = unless_gone(netlink_.request(message)); !dropped) return dropped;
  }
  return {};
}

bool can_seal() {
  auto ipsec = Ipsec::open();
  if (!ipsec) return false;
  const Ipv4 loopback{INADDR_LOOPBACK};
  const EspKey trial{loopback, loopback, kReqid, std::string(20, 'x')};
  // A killed daemon may have left its trial.
  return unless(Errc::already_exists, ipsec->add(trial)) && ipsec->remove(trial);
}

}  // namespace skein::mesh
