#include "runtime/catalog/dns_reply.h"

#define HAVE_STDBOOL_H  // otherwise ldns defines `bool` as a macro
#include <ldns/ldns.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <set>

#include "runtime/catalog/dns_records.h"

namespace skein::catalog {
namespace {

constexpr std::size_t kLeastRoom = 512;
constexpr std::uint16_t kOwnRoom = 8192;  // the size of UDP messages that this server announces
constexpr std::size_t kTcpRoom = 65535;
constexpr std::size_t kTextMax = 255;

struct FreePacket {
  void operator()(ldns_pkt* packet) const { ldns_pkt_free(packet); }
};
struct FreeRecord {
  void operator()(ldns_rr* record) const { ldns_rr_free(record); }
};
struct FreeMemory {
  void operator()(void* memory) const { std::free(memory); }
};
using Packet = std::unique_ptr<ldns_pkt, FreePacket>;
using Record = std::unique_ptr<ldns_rr, FreeRecord>;

Packet packet_in(const std::string& bytes) {
  ldns_pkt* packet = nullptr;
  const auto* const at = reinterpret_cast<const std::uint8_t*>(bytes.data());
  return ldns_wire2pkt(&packet, at, bytes.size()) == LDNS_STATUS_OK ? Packet{packet} : nullptr;
}

const ldns_rr* question_in(const ldns_pkt* packet) {
  const ldns_rr_list* questions = ldns_pkt_question(packet);
  const bool asks = !ldns_pkt_qr(packet) && ldns_pkt_get_opcode(packet) == LDNS_PACKET_QUERY;
  return asks && ldns_rr_list_rr_count(questions) == 1 ? ldns_rr_list_rr(questions, 0) : nullptr;
}

std::string name_in(const ldns_rr* question) {
  const std::unique_ptr<char, FreeMemory> text{ldns_rdf2str(ldns_rr_owner(question))};
  CHECK(text != nullptr, "out of memory");
  std::string name{text.get()};
  if (name.ends_with('.')) name.pop_back();
  return name;
}

// ---- records -------------------------------------------------------------------------------------------------------

// The text comes from users and may contain any bytes.
ldns_rdf* text_data(const std::string& text) {
  const std::string cut = text.substr(0, kTextMax);
  const std::string bytes = static_cast<char>(cut.size()) + cut;
  return ldns_rdf_new_frm_data(LDNS_RDF_TYPE_STR, bytes.size(), bytes.data());
}

// Null: the record is not valid in DNS, for example because a label is longer than 63 characters.
Record wire_record(const DnsRecord& record, const ldns_rr* question) {
  const auto type = static_cast<ldns_rr_type>(record.type);
  const ldns_rr_descriptor* const fields = ldns_rr_descript(static_cast<std::uint16_t>(type));
  Record out{ldns_rr_new()};
  ldns_rdf* const owner =
      record.owner.empty() ? ldns_rdf_clone(ldns_rr_owner(question)) : ldns_dname_new_frm_str(record.owner.c_str());
  if (owner == nullptr) return nullptr;
  ldns_rr_set_owner(out.get(), owner);
  ldns_rr_set_type(out.get(), type);
  ldns_rr_set_class(out.get(), LDNS_RR_CLASS_IN);
  ldns_rr_set_ttl(out.get(), 0);
  for (std::size_t i = 0; i < record.data.size(); ++i) {
    ldns_rdf* const data = record.type == DnsType::txt
                               ? text_data(record.data[i])
                               : ldns_rdf_new_frm_str(ldns_rr_descriptor_field_type(fields, i), record.data[i].c_str());
    if (data == nullptr) return nullptr;
    ldns_rr_push_rdf(out.get(), data);
  }
  return out;
}

void push(ldns_pkt* reply, ldns_pkt_section section, const DnsRecord& record, const ldns_rr* question) {
  if (Record wire = wire_record(record, question)) ldns_pkt_push_rr(reply, section, wire.release());
}

// ---- replies -------------------------------------------------------------------------------------------------------

ldns_pkt_rcode code_of(DnsResult::Outcome outcome) {
  switch (outcome) {
    case DnsResult::Outcome::answered:
      return LDNS_RCODE_NOERROR;
    case DnsResult::Outcome::no_such_name:
      return LDNS_RCODE_NXDOMAIN;
    case DnsResult::Outcome::refused:
      return LDNS_RCODE_REFUSED;
    case DnsResult::Outcome::failed:
      return LDNS_RCODE_SERVFAIL;
    case DnsResult::Outcome::unsupported:
      break;
  }
  return LDNS_RCODE_NOTIMPL;
}

Packet empty_reply(const ldns_pkt* asked, const ldns_rr* question, DnsResult::Outcome outcome) {
  Packet reply{ldns_pkt_new()};
  ldns_pkt_set_id(reply.get(), ldns_pkt_id(asked));
  ldns_pkt_set_qr(reply.get(), true);
  ldns_pkt_set_aa(reply.get(), outcome != DnsResult::Outcome::refused && outcome != DnsResult::Outcome::failed);
  ldns_pkt_set_rd(reply.get(), ldns_pkt_rd(asked));
  ldns_pkt_set_rcode(reply.get(), static_cast<std::uint8_t>(code_of(outcome)));
  if (ldns_pkt_edns(asked)) ldns_pkt_set_edns_udp_size(reply.get(), kOwnRoom);
  ldns_pkt_push_rr(reply.get(), LDNS_SECTION_QUESTION, ldns_rr_clone(question));
  return reply;
}

std::string bytes_of(const ldns_pkt* packet) {
  std::uint8_t* bytes = nullptr;
  std::size_t size = 0;
  if (ldns_pkt2wire(&bytes, packet, &size) != LDNS_STATUS_OK) return {};
  const std::unique_ptr<std::uint8_t, FreeMemory> owner{bytes};
  return {reinterpret_cast<const char*>(bytes), size};
}

class ReplyWriter {
 public:
  ReplyWriter(const CatalogState& state, const ldns_pkt* asked, const ldns_rr* question, const DnsResult& result)
      : state_{state}, asked_{asked}, question_{question}, result_{result} {}

  // The reply with the first `count` answers.
  std::string with(std::size_t count) const {
    const Packet reply = empty_reply(asked_, question_, result_.outcome);
    ldns_pkt_set_tc(reply.get(), count < result_.answers.size());
    std::set<std::string> named;
    for (std::size_t i = 0; i < count; ++i) {
      push(reply.get(), LDNS_SECTION_ANSWER, result_.answers[i].record, question_);
      for (const DnsRecord& beside : result_.answers[i].beside)
        if (named.insert(beside.owner).second) push(reply.get(), LDNS_SECTION_ADDITIONAL, beside, question_);
    }
    const bool has_authority = result_.outcome == DnsResult::Outcome::answered ||  //
                               result_.outcome == DnsResult::Outcome::no_such_name;
    if (result_.answers.empty() && has_authority)
      push(reply.get(), LDNS_SECTION_AUTHORITY, start_of_authority(state_), question_);
    return bytes_of(reply.get());
  }

  // The reply with as many answers as fit into `room` bytes.
  std::string within(std::size_t room) const {
    std::string all = with(result_.answers.size());
    if (all.size() <= room) return all;
    std::size_t fitting = 0;
    for (std::size_t beyond = result_.answers.size(); beyond - fitting > 1;) {
      const std::size_t middle = fitting + (beyond - fitting) / 2;
      (with(middle).size() <= room ? fitting : beyond) = middle;
    }
    return with(fitting);
  }

 private:
  const CatalogState& state_;
  const ldns_pkt* asked_;
  const ldns_rr* question_;
  const DnsResult& result_;
};

}  // namespace

std::string dns_reply(const CatalogState& state, const std::string& query, bool by_tcp, std::mt19937& random) {
  const Packet asked = packet_in(query);
  const ldns_rr* const question = asked == nullptr ? nullptr : question_in(asked.get());
  if (question == nullptr) return {};
  const auto type = static_cast<DnsType>(ldns_rr_get_type(question));
  DnsResult result = dns_records(state, asked_name(name_in(question)), type);
  std::ranges::shuffle(result.answers, random);
  const std::size_t room = std::max<std::size_t>(kLeastRoom, ldns_pkt_edns_udp_size(asked.get()));
  return ReplyWriter{state, asked.get(), question, result}.within(by_tcp ? kTcpRoom : room);
}

}  // namespace skein::catalog
