// RevertSwarm: a TestSwarm with a Gateway in virtual time, so that tests revert as the control socket does.
#pragma once
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "runtime/history/revert/revert_request.h"
#include "tests/actors/test_swarm.h"

namespace skein::test {

// Each object as text, by kind and name: without ids, and with the data of secrets and configs instead of digests.
using SpecTexts = std::map<std::string, std::string>;

class RevertSwarm final : public Gateway {
 public:
  explicit RevertSwarm(std::uint64_t seed = 1, std::size_t managers = 1);

  Outcome submit(Command command, const Caller& caller) override;
  Result<void> barrier() override;
  void read(const std::function<void(const View&)>& reader) override;
  Result<void> read_at(Moment moment, const std::function<void(const View&)>& reader) override;  // folds the whole log
  std::unique_ptr<LogTail> tail(LogIndex from) override;  // time passes while it waits
  Result<RecordPtr> record(LogIndex index) override;
  Result<std::string> payload(const std::string& digest) override;
  Result<std::uint64_t> verify(const LogWatch& watch) override;
  Result<ReplayReport> replay(const LogWatch&) override { return Refusal{Errc::unimplemented, "replay"}; }
  std::unique_ptr<LogInflow> read_logs(wire::LogOrder) override { return nullptr; }
  std::string node_id() const override { return {}; }
  std::string leader_id() const override { return {}; }
  std::vector<ManagerSeen> managers() const override { return {}; }

  TestHost& leader();  // waits for one
  std::uint64_t index();
  std::vector<RecordPtr> records_after(std::uint64_t index);
  SpecTexts specs();
  SpecTexts specs_at(std::uint64_t index);
  ServicePtr service(const std::string& name);
  std::size_t running(const std::string& service);  // containers

  // Commands of root. Objects are named by name; a name "STACK_..." gets the label of that stack.
  Outcome give(Command command) { return submit(std::move(command), {"root", "test"}); }
  Outcome put_service(ServiceSpec spec);  // creates or updates it
  Outcome put_file(Aggregate kind, const std::string& name, const std::string& data, const std::string& label = {});
  Outcome add_network(const std::string& name, const std::string& subnet = {});
  Outcome remove(Aggregate kind, const std::string& name);

  std::string name_image(const std::string& name, char digit);  // on all nodes; returns the id, made of that digit

  // Reverts are alice's.
  Result<PreparedRevert> prepare(const RevertRequest& request);
  Result<std::uint64_t> begin(RevertRequest request, const std::string& confirmed);
  RevertEnded follow(std::uint64_t begun);
  RevertEnded revert(const RevertRequest& request);  // all three; fails the test if it is refused

  TestSwarm swarm;
  std::function<Result<void>(const Command&)> admit = [](const Command&) { return Result<void>{}; };
  std::set<std::string> missing_images;  // nodes have all others

 private:
  SpecTexts specs_in(const View& view) const;

  SeededRng rng_;
  std::map<std::string, std::string> data_;  // of all secrets and configs that there ever were, by digest
};

ServiceSpec service_spec(const std::string& name, std::uint64_t replicas = 1);
void use_object(ServiceSpec& spec, Aggregate kind, const std::string& name);
void publish(ServiceSpec& spec, std::uint32_t target, std::uint32_t published);
RevertRequest revert_to(std::uint64_t index, const std::string& stack = {});
RevertRequest revert_of_command(const std::string& id);

}  // namespace skein::test
