#include "netmesh/dns/dns_message.h"

#include <arpa/inet.h>
#define HAVE_STDBOOL_H  // otherwise ldns defines `bool` as a macro
#include <ldns/ldns.h>

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <memory>
#include <string_view>

#include "events/base/check.h"

namespace skein::mesh {
namespace {

constexpr std::size_t kLeastRoom = 512;
constexpr std::size_t kDatagramBytesMax = 65507, kMessageBytesMax = 65535;
constexpr char kReverse[] = ".in-addr.arpa";
constexpr std::string_view kReverse6 = ".ip6.arpa";

struct FreePacket {
  void operator()(ldns_pkt* packet) const { ldns_pkt_free(packet); }
};
using Packet = std::unique_ptr<ldns_pkt, FreePacket>;

Packet packet_in(const std::string& bytes) {
  ldns_pkt* packet = nullptr;
  if (ldns_wire2pkt(&packet, reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size()) != LDNS_STATUS_OK) {
    return nullptr;
  }
  return Packet{packet};
}

const ldns_rr* question_in(const ldns_pkt* packet) {
  const ldns_rr_list* questions = ldns_pkt_question(packet);
  const bool asks = !ldns_pkt_qr(packet) && ldns_pkt_get_opcode(packet) == LDNS_PACKET_QUERY;
  return asks && ldns_rr_list_rr_count(questions) == 1 ? ldns_rr_list_rr(questions, 0) : nullptr;
}

std::string name_in(const ldns_rr* record) {
  char* text = ldns_rdf2str(ldns_rr_owner(record));
  CHECK(text != nullptr, "out of memory");
  std::string name{text};
  LDNS_FREE(text);
  if (name.ends_with('.')) name.pop_back();
  return name;
}

// "7.0.0.10.in-addr.arpa" -> 10.0.0.7
Ipv4 pointed_in(const std::string& name) {
  if (!name.ends_with(kReverse)) return {};
  const auto address = Ipv4::parse(name.substr(0, name.size() - (sizeof kReverse - 1)));
  return address ? Ipv4{std::byteswap(address->value)} : Ipv4{};
}

// "1.0. ... .0.d.f.ip6.arpa" -> fd00::1: a digit for each half byte, the last one first
std::string pointed6_in(const std::string& name) {
  constexpr std::size_t kDigits = 32;
  if (!name.ends_with(kReverse6) || name.size() != 2 * kDigits - 1 + kReverse6.size()) return {};
  in6_addr address{};
  for (std::size_t i = 0; i < kDigits; ++i) {
    unsigned char digit = 0;
    const char* at = name.data() + 2 * i;
    if (std::from_chars(at, at + 1, digit, 16).ec != std::errc{} || at[1] != '.') return {};
    address.s6_addr[15 - i / 2] |= static_cast<unsigned char>(digit << (i % 2 * 4));
  }
  std::array<char, INET6_ADDRSTRLEN> text{};
  return ::inet_ntop(AF_INET6, &address, text.data(), text.size());
}

struct FreeData {
  void operator()(ldns_rdf* data) const { ldns_rdf_deep_free(data); }
};
using Data = std::unique_ptr<ldns_rdf, FreeData>;

// None: the text cannot stand in a message. Names of containers, for one, may be longer than a label's 63 characters.
Data data_of(ldns_rdf_type type, const std::string& text) {
  return Data{type == LDNS_RDF_TYPE_DNAME ? ldns_dname_new_frm_str(text.c_str())
                                          : ldns_rdf_new_frm_str(type, text.c_str())};
}

void add_record(ldns_pkt* reply, const ldns_rr* question, ldns_rr_type type, Data data) {
  ldns_rr* record = ldns_rr_new();
  ldns_rr_set_owner(record, ldns_rdf_clone(ldns_rr_owner(question)));
  ldns_rr_set_type(record, type);
  ldns_rr_set_class(record, LDNS_RR_CLASS_IN);
  ldns_rr_set_ttl(record, kDnsTtl);
  ldns_rr_push_rdf(record, data.release());
  ldns_pkt_push_rr(reply, LDNS_SECTION_ANSWER, record);
}

std::string wire(const ldns_pkt* packet) {
  std::uint8_t* bytes = nullptr;
  std::size_t size = 0;
  if (ldns_pkt2wire(&bytes, packet, &size) != LDNS_STATUS_OK) return {};
  std::string out{reinterpret_cast<const char*>(bytes), size};
  LDNS_FREE(bytes);
  return out;
}

// Keeps the records that fit, as Docker does, because some clients never ask again by TCP. Each pass drops the share
// of records by which the message is too long; that share is never too large.
std::string wire_within(ldns_pkt* reply, std::size_t bytes_max) {
  std::string bytes = wire(reply);
  ldns_rr_list* records = ldns_pkt_answer(reply);
  while (bytes.size() > bytes_max && ldns_rr_list_rr_count(records) > 0) {
    const std::size_t kept = ldns_rr_list_rr_count(records) * bytes_max / bytes.size();
    while (ldns_rr_list_rr_count(records) > kept) ldns_rr_free(ldns_rr_list_pop_rr(records));
    ldns_pkt_set_ancount(reply, static_cast<std::uint16_t>(kept));
    ldns_pkt_set_tc(reply, true);
    bytes = wire(reply);
  }
  return bytes;
}

Packet reply_to(const ldns_pkt* asked, const ldns_rr* question, DnsOutcome outcome) {
  Packet reply{ldns_pkt_new()};
  ldns_pkt_set_id(reply.get(), ldns_pkt_id(asked));
  ldns_pkt_set_qr(reply.get(), true);
  ldns_pkt_set_rd(reply.get(), ldns_pkt_rd(asked));
  ldns_pkt_set_ra(reply.get(), true);
  if (outcome == DnsOutcome::no_such_name) ldns_pkt_set_rcode(reply.get(), LDNS_RCODE_NXDOMAIN);
  if (outcome == DnsOutcome::failed) ldns_pkt_set_rcode(reply.get(), LDNS_RCODE_SERVFAIL);
  ldns_pkt_push_rr(reply.get(), LDNS_SECTION_QUESTION, ldns_rr_clone(question));
  return reply;
}

}  // namespace

std::optional<DnsQuestion> dns_question(const std::string& query) {
  const Packet packet = packet_in(query);
  const ldns_rr* record = packet == nullptr ? nullptr : question_in(packet.get());
  if (record == nullptr) return std::nullopt;
  DnsQuestion question;
  question.name = name_in(record);
  question.room = std::max<std::size_t>(kLeastRoom, ldns_pkt_edns_udp_size(packet.get()));
  const ldns_rr_type type = ldns_rr_get_type(record);
  if (type == LDNS_RR_TYPE_A) question.kind = DnsQuestion::Kind::address;
  if (type == LDNS_RR_TYPE_AAAA) question.kind = DnsQuestion::Kind::address6;
  if (type == LDNS_RR_TYPE_PTR) {
    question.kind = DnsQuestion::Kind::pointer;
    question.pointed = pointed_in(question.name);
    question.pointed6 = pointed6_in(question.name);
  }
  return question;
}

std::string dns_answer(const std::string& query, DnsOutcome outcome, const std::vector<std::string>& addresses,
                       const std::string& pointed_name, std::size_t room) {
  const Packet asked = packet_in(query);
  const ldns_rr* question = asked == nullptr ? nullptr : question_in(asked.get());
  if (question == nullptr) return {};
  Data pointed = pointed_name.empty() ? nullptr : data_of(LDNS_RDF_TYPE_DNAME, pointed_name);
  if (!pointed_name.empty() && pointed == nullptr) outcome = DnsOutcome::no_such_name;
  const Packet reply = reply_to(asked.get(), question, outcome);
  for (const std::string& address : addresses) {
    const bool v6 = address.find(':') != std::string::npos;
    Data data = data_of(v6 ? LDNS_RDF_TYPE_AAAA : LDNS_RDF_TYPE_A, address);
    if (data != nullptr) add_record(reply.get(), question, v6 ? LDNS_RR_TYPE_AAAA : LDNS_RR_TYPE_A, std::move(data));
  }
  if (pointed != nullptr) add_record(reply.get(), question, LDNS_RR_TYPE_PTR, std::move(pointed));
  return wire_within(reply.get(), room == 0 ? kMessageBytesMax : std::min(room, kDatagramBytesMax));
}

}  // namespace skein::mesh
