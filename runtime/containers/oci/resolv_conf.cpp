#include "runtime/containers/oci/resolv_conf.h"

#include <algorithm>
#include <sstream>
#include <vector>

#include "events/base/files.h"

namespace skein {
namespace {

struct ResolvLine {
  std::string text, keyword, value;

  bool is_server() const { return keyword == "nameserver"; }
  bool is_search() const { return keyword == "search" || keyword == "domain"; }
  bool is_reachable_server(bool has_ipv6) const {
    const bool is_of_node =
        value.starts_with("127.") || value == "0.0.0.0" || value == "::1" || value.starts_with("fe80:");
    return is_server() && !is_of_node && (has_ipv6 || value.find(':') == std::string::npos);
  }
};
using ResolvLines = std::vector<ResolvLine>;

ResolvLines resolv_lines(const std::string& file) {
  ResolvLines lines;
  std::istringstream in{file};
  for (std::string text; std::getline(in, text);) {
    ResolvLine& line = lines.emplace_back(ResolvLine{text, {}, {}});
    std::istringstream{text} >> line.keyword >> line.value;
  }
  return lines;
}

ResolvLines with_reachable_servers(const NodeResolvConf& node, bool has_ipv6) {
  ResolvLines lines = resolv_lines(node.own);
  const auto is_stub = [](const ResolvLine& line) { return line.is_server() && line.value == "127.0.0.53"; };
  const auto is_reachable = [has_ipv6](const ResolvLine& line) { return line.is_reachable_server(has_ipv6); };
  const auto has_server = [&] { return std::ranges::any_of(lines, is_reachable); };
  if (std::ranges::any_of(lines, is_stub) && !has_server() && !node.upstream.empty())
    lines = resolv_lines(node.upstream);
  std::erase_if(lines, [&](const ResolvLine& line) { return line.is_server() && !is_reachable(line); });
  if (!has_server())
    std::ranges::move(resolv_lines("nameserver 8.8.8.8\nnameserver 8.8.4.4"), std::back_inserter(lines));
  return lines;
}

// Empty if there are no values.
template <class Values>
std::string resolv_line(const std::string& keyword, const Values& values) {
  std::string rest;
  for (const std::string& value : values)
    if (value != ".") rest += " " + value;
  return rest.empty() ? "" : keyword + rest + "\n";
}

std::string embedded_resolv_text(const NodeResolvConf& node, const DnsConfig& dns) {
  std::string text = "nameserver 127.0.0.11\n" + resolv_line("search", dns.search());
  const auto is_ndots = [](const std::string& option) { return option.find("ndots:") != std::string::npos; };
  std::vector<std::string> options{dns.options().begin(), dns.options().end()};
  for (const ResolvLine& line : resolv_lines(node.own)) {
    if (dns.search().empty() && line.keyword == "search") text += line.text + "\n";
    if (!dns.options().empty() || line.keyword != "options") continue;
    std::istringstream words{line.text.substr(0, line.text.find_first_of("#;"))};
    for (std::string word; words >> word;)  // with the node's ndots, names of services would be asked outside first
      if (word != line.keyword && !is_ndots(word)) options.push_back(word);
  }
  if (std::ranges::none_of(options, is_ndots)) options.emplace_back("ndots:0");
  return text + resolv_line("options", options);
}

}  // namespace

NodeResolvConf NodeResolvConf::read() {
  return {read_text("/etc/resolv.conf"), read_text("/run/systemd/resolve/resolv.conf")};
}

std::string resolv_conf_text(const NodeResolvConf& node, const DnsConfig& dns, Resolver resolver) {
  if (resolver == Resolver::embedded) return embedded_resolv_text(node, dns);
  std::string text;
  const bool has_ipv6 = resolver == Resolver::direct_with_ipv6;
  for (const ResolvLine& line :
       resolver == Resolver::of_node ? resolv_lines(node.own) : with_reachable_servers(node, has_ipv6)) {
    const bool is_replaced = (line.is_server() && !dns.nameservers().empty()) ||
                             (line.is_search() && !dns.search().empty()) ||
                             (line.keyword == "options" && !dns.options().empty());
    if (!is_replaced) text += line.text + "\n";
  }
  for (const std::string& server : dns.nameservers()) text += "nameserver " + server + "\n";
  return text + resolv_line("search", dns.search()) + resolv_line("options", dns.options());
}

}  // namespace skein
