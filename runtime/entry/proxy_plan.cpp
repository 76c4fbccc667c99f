#include "runtime/entry/proxy_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "events/domain/stamp.h"
#include "runtime/entry/backend_rules.h"
#include "runtime/entry/route_options.h"

namespace skein::entry {
namespace {

constexpr std::size_t kSpareBackendsMin = 64;
constexpr std::size_t kCommandsMax = 2000;  // a reload is quicker than more

std::string own_rules_of(const RouteSpec& route) {
  return rate_limit_rules({}, route) + rate_limit_table({}, route) + header_rules(route) + redirect_rule(route);
}

bool has_same_files(const EntryRoute& a, const EntryRoute& b) {
  return a.page() == b.page() && own_rules_of(a.spec()) == own_rules_of(b.spec()) &&
         std::ranges::equal(a.spec().logged(), b.spec().logged()) &&
         std::ranges::equal(a.users(), b.users(), [](const RouteUser& x, const RouteUser& y) { return same(x, y); });
}

std::map<std::string, const RouteTarget*> servers_of(const EntryRoute& route) {
  std::map<std::string, const RouteTarget*> servers;
  for (const RouteTarget& target : route.targets()) servers[server_name(target)] = &target;
  return servers;
}

// New servers come first, so that the backend is never empty in between. One that returns may still exist.
void change_servers(const std::string& backend, const EntryRoute& from, const EntryRoute& to, ProxySteps& steps) {
  auto old = servers_of(from);
  for (const auto& [name, target] : servers_of(to)) {
    const auto before = old.extract(name);
    const std::string server = backend + "/" + name;
    if (before.empty())
      steps.commands.push_back({fmt::format("add server {} {}", server, server_settings(to.key(), *target)), {}, true});
    if (before.empty() || before.mapped()->weight() != target->weight())
      steps.commands.push_back({fmt::format("set weight {} {}", server, target->weight()), {}});
    if (before.empty()) steps.commands.push_back({"enable server " + server, {}});
  }
  for (const auto& [name, target] : old) {
    steps.commands.push_back({fmt::format("set server {}/{} state maint", backend, name), {}});
    steps.shrunk.insert(backend);
  }
}

void change_map(const std::map<std::string, std::string>& before, const std::map<std::string, std::string>& after,
                ProxySteps& steps) {
  for (const auto& [place, value] : after) {
    const auto old = before.find(place);
    if (old != before.end() && old->second == value) continue;
    const char* verb = old == before.end() ? "add" : "set";
    steps.commands.push_back({fmt::format("{} map {}{} {} {}", verb, kFolderPath, kMapFile, place, value), {}});
  }
  for (const auto& [place, value] : before)
    if (!after.contains(place))
      steps.commands.push_back({fmt::format("del map {}{} {}", kFolderPath, kMapFile, place), {}});
}

// An empty line would end the command's payload, and HAProxy would read the rest as commands.
std::string without_empty_lines(const std::string& pem) {
  std::string text;
  for (const char c : pem)
    if (c != '\r' && (c != '\n' || (!text.empty() && text.back() != '\n'))) text += c;
  return text.ends_with('\n') ? text : text + "\n";
}

}  // namespace

void ProxyPlan::add(const RouteChanges& changes) {
  awaits_more_ = changes.more();
  if (changes.complete()) {
    new_routes_.clear();
    new_certificates_.clear();
    for (const auto& [key, backend] : content_.backends) new_routes_[key] = {};
    for (const auto& [host, pem] : content_.certificates) new_certificates_[host] = {};
    if (changes.has_settings())  // else the node has no routes any more
      has_new_settings_ |= std::exchange(content_.own_address, changes.own_address()) != changes.own_address();
  }
  if (changes.has_settings() && !same(changes.settings(), content_.settings)) {
    content_.settings = changes.settings();
    has_new_settings_ = true;
  }
  if (changes.complete() || changes.has_orders()) new_orders_ = order_entries(changes);
  for (const std::string& key : changes.routes_gone()) new_routes_[key] = {};
  for (const EntryRoute& route : changes.routes()) new_routes_[route.key()] = route;
  for (const std::string& host : changes.certificates_gone()) new_certificates_[host] = {};
  for (const EntryCertificate& one : changes.certificates())
    new_certificates_[one.host()] = without_empty_lines(one.pem());
}

// No command changes the line of a certificate without a moment in which the host has none.
void ProxyPlan::count_http2_route(const EntryRoute& route, int change, ProxySteps& steps) {
  if (!route.spec().h2c()) return;
  for (const std::string& host : route.spec().hosts()) {
    const auto [counted, is_new] = content_.http2_routes.try_emplace(host);
    const bool is_last = (counted->second += change) == 0;
    if (is_last) content_.http2_routes.erase(counted);
    steps.reloads |= (is_new || is_last) && content_.certificates.contains(host);
  }
}

void ProxyPlan::change_route(const std::string& key, const EntryRoute* route, ProxySteps& steps, MapEntries& before,
                             MapEntries& after) {
  const auto [known, is_new] = content_.backends.try_emplace(key);
  Backend& backend = known->second;
  if (is_new && route != nullptr) backend.number = content_.next_backend++;
  if (is_new && route == nullptr) return void(content_.backends.erase(known));
  const std::string name = backend_name(backend.number);
  const Backend old = backend;
  backend.route = route != nullptr ? *route : EntryRoute{};
  before.merge(map_entries(name, old.route));
  after.merge(map_entries(name, backend.route));
  count_http2_route(backend.route, 1, steps);
  count_http2_route(old.route, -1, steps);
  change_servers(name, old.route, backend.route, steps);
  backend.route.counted() ? void(counted_.insert(name)) : void(counted_.erase(name));
  if (route == nullptr) {
    key_of_backend_.erase(name);
    return void(content_.backends.erase(known));
  }
  key_of_backend_[name] = key;
  steps.reloads |= backend.number >= content_.backend_end || !has_same_files(old.route, backend.route);
}

void ProxyPlan::change_certificate(const std::string& host, const std::string& pem, ProxySteps& steps) {
  const std::string file = std::string{kFolderPath} + certificate_file(host);
  const std::string list = std::string{kFolderPath} + kCertificateList;
  if (pem.empty()) {
    if (content_.certificates.erase(host) == 0) return;
    steps.commands.push_back({fmt::format("del ssl crt-list {} {}", list, file), "deleted in crtlist"});
    return steps.commands.push_back({"del ssl cert " + file, "deleted!"});
  }
  const auto [known, is_new] = content_.certificates.try_emplace(host);
  if (std::exchange(known->second, pem) == pem) return;
  if (is_new) steps.commands.push_back({"new ssl cert " + file, "New empty"});
  steps.commands.push_back({fmt::format("set ssl cert {} <<\n{}", file, pem), "Transaction created"});
  steps.commands.push_back({"commit ssl cert " + file, "Success!"});
  if (is_new)
    steps.commands.push_back(
        {fmt::format("add ssl crt-list {} <<\n{}", list, certificate_line(content_, host)), "Success!"});
}

ProxySteps ProxyPlan::take() {
  ProxySteps steps;
  steps.reloads = std::exchange(has_new_settings_, false);
  for (const auto& [host, pem] : std::exchange(new_certificates_, {})) change_certificate(host, pem, steps);
  MapEntries before;
  MapEntries after;
  if (const std::optional<MapEntries> orders = std::exchange(new_orders_, {})) {
    before = std::exchange(content_.orders, *orders);
    after = *orders;
  }
  for (const auto& [key, route] : std::exchange(new_routes_, {}))
    change_route(key, route.key().empty() ? nullptr : &route, steps, before, after);
  change_map(before, after, steps);
  steps.reloads |= steps.commands.size() > kCommandsMax;
  if (steps.reloads) steps.commands.clear();
  return steps;
}

void ProxyPlan::renew_spares() {
  content_.backend_end = content_.next_backend + std::max(kSpareBackendsMin, content_.backends.size() / 4);
}

bool ProxyPlan::is_target(const std::string& backend, const std::string& server) const {
  const auto key = key_of_backend_.find(backend);
  return key != key_of_backend_.end() &&
         std::ranges::any_of(content_.backends.at(key->second).route.targets(), [&](const RouteTarget& target) {
           return server.starts_with(target.task_id()) && server_name(target) == server;
         });
}

bool ProxyPlan::is_lost(const std::string& backend, const std::string& server) const {
  const auto key = key_of_backend_.find(backend);
  return key != key_of_backend_.end() &&
         std::ranges::contains(content_.backends.at(key->second).route.lost_tasks(), task_of_server(server));
}

}  // namespace skein::entry
