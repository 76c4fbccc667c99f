#include "runtime/catalog/dns_names.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <span>
#include <string_view>
#include <vector>

#include "events/base/ascii.h"
#include "events/base/text.h"
#include "events/base/text_encoding.h"
#include "runtime/catalog/catalog_json.h"

namespace skein::catalog {
namespace {

using Kind = AskedName::Kind;
using Labels = std::vector<std::string>;

std::string address_text(int family, const void* bytes) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  return ::inet_ntop(family, bytes, text.data(), text.size()) == nullptr ? "" : text.data();
}

// Parses an IPv4 or IPv6 address of 8 or 32 hexadecimal digits.
std::string address_in_hex(std::string_view digits) {
  std::array<unsigned char, 16> bytes{};
  if (digits.size() != 8 && digits.size() != 32) return {};
  for (std::size_t i = 0; i < digits.size() / 2; ++i) {
    const char* const at = digits.data() + 2 * i;
    const auto [end, error] = std::from_chars(at, at + 2, bytes[i], 16);
    if (error != std::errc{} || end != at + 2) return {};
  }
  return address_text(digits.size() == 8 ? AF_INET : AF_INET6, bytes.data());
}

// "5.1.0.10.in-addr.arpa", or one label for each hexadecimal digit followed by "ip6.arpa".
AskedName reverse_name(Labels labels) {
  const bool six = labels[labels.size() - 2] == "ip6";
  labels.resize(labels.size() - 2);
  std::ranges::reverse(labels);
  AskedName out{Kind::reverse, {}, {}};
  if (!six) {
    in_addr address{};
    const std::string text = join_text(labels, ".");
    if (::inet_pton(AF_INET, text.c_str(), &address) == 1) out.name = text;
    return out;
  }
  std::string digits;
  for (const std::string& label : labels) digits += label;
  if (digits.size() == 32) out.name = address_in_hex(digits);
  return out;
}

AskedName service_name(const Labels& labels) {
  AskedName out{Kind::service, {}, {}};
  const bool by_rfc = labels.size() == 2 && labels[0].starts_with('_') && labels[1].starts_with('_');
  if (labels.empty()) return {};
  if (!by_rfc) {
    out.name = labels.back();
    out.tag = join_text(std::span{labels}.first(labels.size() - 1), ".");
    return out;
  }
  out.name = labels[0].substr(1);
  if (labels[1] != "_tcp") out.tag = labels[1].substr(1);
  return out;
}

}  // namespace

std::string hex_of_address(const std::string& address) {
  std::array<unsigned char, 16> bytes{};
  const bool six = address.find(':') != std::string::npos;
  if (::inet_pton(six ? AF_INET6 : AF_INET, address.c_str(), bytes.data()) != 1) return {};
  return hex({reinterpret_cast<const char*>(bytes.data()), six ? 16U : 4U});
}

AskedName asked_name(const std::string& text) {
  Labels labels = split_fields(lower_case(text), '.');
  if (labels.size() >= 2 && labels.back() == "arpa") return reverse_name(std::move(labels));
  if (labels.empty() || labels.back() != "consul") return {Kind::outside, {}, {}};
  labels.pop_back();
  if (labels.empty() || (labels.size() == 1 && labels[0] == "ns")) return {Kind::domain, {}, {}};
  if (labels.size() > 1 && labels.back() == kDatacenter) labels.pop_back();
  const std::string kind = labels.back();
  if (kind.starts_with('_')) return service_name(labels);  // without the label "service"
  labels.pop_back();
  if (kind == "service") return service_name(labels);
  if (kind == "node" && !labels.empty()) return {Kind::node, join_text(labels, "."), {}};
  if (kind == "addr" && labels.size() == 1) return {Kind::address, address_in_hex(labels[0]), {}};
  return {};
}

}  // namespace skein::catalog
