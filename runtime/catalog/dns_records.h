// DNS records of the catalog, as in Consul: finds the records for a name of dns_names.h in the state.
//
// Instances with a critical check are left out. An answer has no address twice. Source: hashicorp/consul, agent/dns.go.
// Pure; one thread (that of the state).
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "runtime/catalog/catalog_state.h"
#include "runtime/catalog/dns_names.h"

namespace skein::catalog {

enum class DnsType : std::uint16_t {
  a = 1,
  ns = 2,
  soa = 6,
  ptr = 12,
  txt = 16,
  aaaa = 28,
  srv = 33,
  axfr = 252,
  any = 255
};

struct DnsRecord {
  std::string owner;  // empty: the name in the question
  DnsType type = DnsType::a;
  std::vector<std::string> data;  // one text for each field
  bool operator==(const DnsRecord&) const = default;
};
struct DnsAnswer {
  DnsRecord record;
  std::vector<DnsRecord> beside{};  // addresses of the name in `record`, for the additional section
};
struct DnsResult {
  enum class Outcome : unsigned char { answered, no_such_name, refused, unsupported, failed };
  Outcome outcome = Outcome::answered;
  std::vector<DnsAnswer> answers{};  // empty: the name exists, but has no record of that type
};

DnsResult dns_records(const CatalogState& state, const AskedName& asked, DnsType type);
DnsRecord start_of_authority(const CatalogState& state);

}  // namespace skein::catalog
