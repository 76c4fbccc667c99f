// ProxyPlan: folds what the leader tells an entry node, and says how a running HAProxy gets there: by commands, or by a
// reload. The work is linear in the size of the changes. Pure; one owner.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "runtime/entry/haproxy_config.h"

namespace skein::entry {

struct ProxyCommand {
  std::string text;
  std::string success;  // part of the answer if it has worked; empty: the answer is empty
  bool may_fail = false;
};

struct ProxySteps {
  bool reloads = false;  // then there are no commands
  std::vector<ProxyCommand> commands;
  std::set<std::string> shrunk;  // backends that have lost a server
};

class ProxyPlan {
 public:
  void add(const RouteChanges& changes);
  bool is_whole() const { return !awaits_more_; }
  // Takes the changes into content(). REQUIRES: is_whole().
  ProxySteps take();
  // For the files of a reload or start. Numbers of backends are never used again, so that a held request cannot
  // reach the tasks of another route.
  void renew_spares();
  void drop_certificate(const std::string& host) { content_.certificates.erase(host); }

  const ProxyContent& content() const { return content_; }
  const std::set<std::string>& counted() const { return counted_; }  // names of backends
  bool is_target(const std::string& backend, const std::string& server) const;
  bool is_lost(const std::string& backend, const std::string& server) const;  // its node is down

 private:
  using MapEntries = std::map<std::string, std::string>;
  void change_route(const std::string& key, const EntryRoute* route, ProxySteps& steps, MapEntries& before,
                    MapEntries& after);
  void count_http2_route(const EntryRoute& route, int change, ProxySteps& steps);
  void change_certificate(const std::string& host, const std::string& pem, ProxySteps& steps);

  ProxyContent content_;
  std::map<std::string, std::string> key_of_backend_;
  std::set<std::string> counted_;
  std::optional<MapEntries> new_orders_;
  bool awaits_more_ = false;
  bool has_new_settings_ = false;
  std::map<std::string, EntryRoute> new_routes_;         // without a key: gone
  std::map<std::string, std::string> new_certificates_;  // empty: gone
};

}  // namespace skein::entry
