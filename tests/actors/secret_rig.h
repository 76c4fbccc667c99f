// SecretRig: a TestNode, and the commands that clients send about secrets and configs. Names that begin with "conf" are
// configs. Names with "shop_" in them belong to the stack "shop".
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/actors/test_node.h"

namespace skein::test {

using FileContents = std::map<std::string, std::string>;  // data by the name of a secret or config

class SecretRig {
 public:
  explicit SecretRig(std::optional<std::uint64_t> seed = {}) : node{seed} { node.found(); }

  FilePtr file(const std::string& name);
  ServicePtr service(const std::string& name);
  ClusterPtr cluster();

  Command creation(const std::string& name, const std::string& data);
  Command replacement(const std::string& name, const std::string& data, bool alone);
  Command removal(const std::string& name);
  Command purge(const std::string& name);
  Command restoration(const std::string& name, const std::string& content);  // creates it if it does not exist
  Command rollback(const std::string& service_name);
  // Without pins, as Docker's JSON has it.
  Command service_update(const std::string& service_name, const std::function<void(ServiceSpec&)>& edit = {});

  void run(Command command);  // expects that it is accepted
  void set(const std::string& setting, const std::string& value);
  void create_service(const std::string& name, const std::vector<std::string>& files, std::uint64_t count = 2);
  void settle() { node.actors.pass(std::chrono::seconds{30}); }

  std::vector<std::string> containers_of(const std::string& service_name) const;  // task ids of those that run
  std::set<FileContents> seen_by(const std::string& service_name) const;          // by these containers
  std::size_t prepared() const;                                                   // containers, so far
  bool is_stored(const std::string& content) const { return static_cast<bool>(node.log.payload(content)); }

  TestNode node;
};

}  // namespace skein::test
