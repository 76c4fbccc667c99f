// DNS of the catalog: which records each question has, and how large an answer may be.
#include "runtime/catalog/dns_reply.h"

#include <gtest/gtest.h>
#include <ldns/ldns.h>

#include <cstdlib>
#include <set>

#include "tests/runtime/catalog/made_up_catalog.h"

namespace skein::catalog {
namespace {

struct Answer {
  int code = -1;
  bool cut = false;
  std::size_t size = 0;
  std::multiset<std::string> records;  // "SRV 1 1 8080 alpha.node.dc1.consul."
  std::multiset<std::string> beside;   // with their names
  std::size_t authority = 0;
};

std::string text_of(const ldns_rr* record, bool with_owner) {
  char* const text = ldns_rr2str(record);
  std::string line{text};
  std::free(text);
  for (char& c : line) c = c == '\t' ? ' ' : c;
  line.resize(line.find_last_not_of("\n ") + 1);
  const std::string owner = line.substr(0, line.find(' ') + 1);
  line.erase(0, line.find(" IN ") + 4);
  return with_owner ? owner + line : line;
}

class DnsReplyTest : public testing::Test {
 protected:
  DnsReplyTest() { state.apply(made_up_catalog()); }

  Answer ask(const std::string& name, ldns_rr_type type, std::uint16_t room = 4096, bool by_tcp = false) {
    ldns_rdf* const owner = ldns_dname_new_frm_str(name.c_str());
    ldns_pkt* const query = ldns_pkt_query_new(owner, type, LDNS_RR_CLASS_IN, LDNS_RD);
    if (room > 0) ldns_pkt_set_edns_udp_size(query, room);
    std::uint8_t* bytes = nullptr;
    std::size_t size = 0;
    ldns_pkt2wire(&bytes, query, &size);
    const std::string reply = dns_reply(state, {reinterpret_cast<const char*>(bytes), size}, by_tcp, random);
    std::free(bytes);
    ldns_pkt_free(query);
    return read(reply);
  }
  static Answer read(const std::string& reply) {
    Answer out;
    ldns_pkt* packet = nullptr;
    if (ldns_wire2pkt(&packet, reinterpret_cast<const std::uint8_t*>(reply.data()), reply.size()) != LDNS_STATUS_OK)
      return out;
    out.code = ldns_pkt_get_rcode(packet);
    out.cut = ldns_pkt_tc(packet);
    out.size = reply.size();
    const ldns_rr_list* const records = ldns_pkt_answer(packet);
    for (std::size_t i = 0; i < ldns_rr_list_rr_count(records); ++i)
      out.records.insert(text_of(ldns_rr_list_rr(records, i), false));
    const ldns_rr_list* const beside = ldns_pkt_additional(packet);
    for (std::size_t i = 0; i < ldns_rr_list_rr_count(beside); ++i)
      out.beside.insert(text_of(ldns_rr_list_rr(beside, i), true));
    out.authority = ldns_rr_list_rr_count(ldns_pkt_authority(packet));
    ldns_pkt_free(packet);
    return out;
  }
  void pass_all() {
    CatalogChanges changes = made_up_catalog();
    for (CatalogContainer& container : *changes.mutable_containers()) container.set_passing(true);
    state.apply(changes);
  }

  CatalogState state;
  std::mt19937 random{1};
};

using Texts = std::multiset<std::string>;

TEST_F(DnsReplyTest, AServiceHasTheAddressesOfWhatPasses) {
  EXPECT_EQ(ask("web.service.consul", LDNS_RR_TYPE_A).records, (Texts{"A 192.0.2.1"}));
  pass_all();
  EXPECT_EQ(ask("WEB.Service.dc1.consul", LDNS_RR_TYPE_A).records, (Texts{"A 192.0.2.1", "A 192.0.2.2"}));
  EXPECT_EQ(ask("blue.web.service.consul", LDNS_RR_TYPE_A).records, (Texts{"A 192.0.2.2"}));
}

TEST_F(DnsReplyTest, ServersNameNodesAndTheirAddressesComeAlong) {
  pass_all();
  const Answer answer = ask("web.service.consul", LDNS_RR_TYPE_SRV);
  EXPECT_EQ(answer.records, (Texts{"SRV 1 1 8080 alpha.node.dc1.consul.", "SRV 1 1 8080 beta.node.dc1.consul."}));
  EXPECT_EQ(answer.beside, (Texts{"alpha.node.dc1.consul. A 192.0.2.1", "beta.node.dc1.consul. A 192.0.2.2"}));
  EXPECT_EQ(ask("_web._tcp.service.consul", LDNS_RR_TYPE_SRV).records, answer.records);
  EXPECT_EQ(ask("_web._tcp.consul", LDNS_RR_TYPE_SRV).records, answer.records);
  EXPECT_EQ(ask("_web._blue.service.consul", LDNS_RR_TYPE_SRV).records.size(), 1U);
  EXPECT_EQ(ask("_web._udp.service.consul", LDNS_RR_TYPE_SRV).code, LDNS_RCODE_NXDOMAIN);
}

TEST_F(DnsReplyTest, AnAddressOfItsOwnHasANameInHex) {
  CatalogChanges more;
  more.set_index(200);
  add_container(more, "own1", "n1", {{"own", 9000, {}, "198.51.100.5"}});
  state.apply(more);
  const Answer answer = ask("own.service.consul", LDNS_RR_TYPE_SRV);
  EXPECT_EQ(answer.records, (Texts{"SRV 1 1 9000 c6336405.addr.dc1.consul."}));
  EXPECT_EQ(ask("c6336405.addr.dc1.consul", LDNS_RR_TYPE_A).records, (Texts{"A 198.51.100.5"}));
  EXPECT_EQ(ask("5.100.51.198.in-addr.arpa", LDNS_RR_TYPE_PTR).records, (Texts{"PTR own.service.dc1.consul."}));
}

TEST_F(DnsReplyTest, NodesAndTheDomain) {
  EXPECT_EQ(ask("alpha.node.consul", LDNS_RR_TYPE_A).records, (Texts{"A 192.0.2.1"}));
  EXPECT_EQ(ask("alpha.node.consul", LDNS_RR_TYPE_TXT).records, (Texts{"TXT \"os=linux\""}));
  EXPECT_EQ(ask("1.2.0.192.in-addr.arpa", LDNS_RR_TYPE_PTR).records, (Texts{"PTR alpha.node.dc1.consul."}));
  EXPECT_EQ(ask("consul", LDNS_RR_TYPE_NS).records, (Texts{"NS alpha.node.dc1.consul."}));
  EXPECT_EQ(ask("consul", LDNS_RR_TYPE_SOA).records.size(), 1U);
}

TEST_F(DnsReplyTest, WhatIsNotThereIsSaidSo) {
  const Answer no_six = ask("web.service.consul", LDNS_RR_TYPE_AAAA);
  EXPECT_EQ(no_six.code, LDNS_RCODE_NOERROR);
  EXPECT_TRUE(no_six.records.empty());
  EXPECT_EQ(no_six.authority, 1U);
  for (const char* const name :
       {"none.service.consul", "none.node.consul", "web.query.consul", "web.service.dc2.consul"}) {
    const Answer none = ask(name, LDNS_RR_TYPE_A);
    EXPECT_EQ(none.code, LDNS_RCODE_NXDOMAIN) << name;
    EXPECT_EQ(none.authority, 1U) << name;
  }
  EXPECT_EQ(ask("example.com", LDNS_RR_TYPE_A).code, LDNS_RCODE_REFUSED);
  EXPECT_EQ(ask("consul", LDNS_RR_TYPE_AXFR).code, LDNS_RCODE_NOTIMPL);
  EXPECT_EQ(dns_reply(state, "nonsense", false, random), "");
}

TEST_F(DnsReplyTest, ANodeWithoutACatalogDeniesNoName) {
  state = {};
  for (const char* const name : {"web.service.consul", "none.node.consul"}) {
    const Answer unknown = ask(name, LDNS_RR_TYPE_A);
    EXPECT_EQ(unknown.code, LDNS_RCODE_SERVFAIL) << name;
    EXPECT_EQ(unknown.authority, 0U) << name;
  }
}

TEST_F(DnsReplyTest, AnAnswerIsCutToWhatTheClientTakesAndSaysSo) {
  CatalogChanges more;
  more.set_index(200);
  for (std::uint32_t i = 0; i < 500; ++i) add_container(more, "many" + std::to_string(i), "n1", {{"many", 9000 + i}});
  state.apply(more);
  const Answer small = ask("many.service.consul", LDNS_RR_TYPE_SRV, 0);
  EXPECT_TRUE(small.cut);
  EXPECT_LE(small.size, 512U);
  EXPECT_GT(small.records.size(), 3U);
  const Answer large = ask("many.service.consul", LDNS_RR_TYPE_SRV, 4096);
  EXPECT_TRUE(large.cut);
  EXPECT_LE(large.size, 4096U);
  EXPECT_GT(large.records.size(), small.records.size());
  const Answer whole = ask("many.service.consul", LDNS_RR_TYPE_SRV, 0, true);
  EXPECT_FALSE(whole.cut);
  EXPECT_EQ(whole.records.size(), 500U);
}

}  // namespace
}  // namespace skein::catalog
