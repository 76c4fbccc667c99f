// CauseSwarm: a test swarm whose users have names, with the committed log for why() to read.
#pragma once
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "runtime/history/why.h"
#include "tests/actors/test_swarm.h"
#include "tests/sim/causes/recorded_log.h"

namespace skein::sim {

using EditService = std::function<void(ServiceSpec&)>;
using EditNode = std::function<void(NodeSpec&)>;

class CauseSwarm {
 public:
  CauseSwarm(std::uint64_t seed, std::size_t managers, std::size_t workers);

  // Commands for the state that the log has. Services restart and update quickly.
  static Command creation(const std::string& name, std::uint64_t replicas, const EditService& edit = {});
  Command update(const std::string& service, const EditService& edit);
  Command update_node(const std::string& id, const EditNode& edit);

  // With the reason "ticket of PERSON". `at`: by default a manager that does not lead, if there is one.
  test::Told submit(const std::string& person, Command command, test::TestHost* at = nullptr);
  Outcome wait_for(const test::Told& told);
  std::uint64_t done(const std::string& person, Command command);  // -> the index; CHECKs that it was accepted

  void catch_up();  // `log` gets what is committed
  void until(const std::string& what, const std::function<bool(const View&)>& so);
  void settle();  // until there is a leader, and the log has not grown for a while

  std::string id(std::size_t host) { return swarm.host(host).id(); }
  TaskPtr newest(const std::string& service, std::uint64_t slot);
  Reasons why(control::Kind kind, const std::string& typed, std::uint64_t at = 0);  // CHECKs that it answers

  test::TestSwarm swarm;
  RecordedLog log;

 private:
  std::uint64_t commands_ = 0;
};

void set_label(Labels& labels, const std::string& key, const std::string& value);  // empty value: removes it

}  // namespace skein::sim
