#include "tools/skein/rehearsal/stub_machine.h"

#include <future>
#include <nlohmann/json.hpp>
#include <utility>

#include "runtime/containers/files/volumes.h"
#include "runtime/containers/live_containers.h"
#include "runtime/containers/local_networks.h"
#include "runtime/containers/standalone_containers.h"
#include "runtime/images/image_store.h"

namespace skein::cli {
namespace {

const Refusal kRefused{Errc::unimplemented, StubMachine::kAbsent};

class NoImages final : public ImageStore {
 public:
  std::vector<Image> list() const override { return {}; }
  Result<Image> find(const std::string&) const override { return kRefused; }
  Result<nlohmann::json> history(const std::string&) const override { return kRefused; }
  Result<void> load(const ByteSource&, const Progress&) override { return kRefused; }
  Result<std::string> import(const ByteSource&, const ImageImport&) override { return kRefused; }
  Result<void> tag(const std::string&, const std::string&, const std::string&) override { return kRefused; }
  Result<RemovedImage> remove(const std::string&, bool,
                              const std::function<std::string(const std::string&)>&) override {
    return kRefused;
  }
  Result<std::string> pull(const PullRequest&, const Progress&) override { return kRefused; }
  Result<Distribution> distribution(const PullRequest&) override { return kRefused; }
  Result<void> login(const std::string&, const RegistryCredentials&) override { return kRefused; }
  Result<std::vector<std::string>> layers(const std::string&) const override { return kRefused; }
};

class NoContainers final : public ContainerDirectory {
 public:
  std::vector<ContainerRecord> list() const override { return {}; }
  Result<ContainerRecord> find(const std::string&) const override { return kRefused; }
  Result<std::unique_ptr<LogCursor>> open_log(const std::string&, const LogQuery&) const override { return kRefused; }
  Result<ContainerRecord> of_task(const std::string&) const override { return kRefused; }
};

class NoLife final : public LiveContainers {
 public:
  Result<std::string> make_exec(const std::string&, ExecRequest) override { return kRefused; }
  Result<ProcessStreams> start_exec(const std::string&, bool, TerminalSize) override { return kRefused; }
  void wait_exec(const std::string&) const override {}
  Result<void> resize_exec(const std::string&, TerminalSize) override { return kRefused; }
  Result<ExecState> exec(const std::string&) const override { return kRefused; }
  Result<ProcessStreams> attach(const std::string&) override { return kRefused; }
  Result<void> resize(const std::string&, TerminalSize) override { return kRefused; }
  Result<void> signal(const std::string&, int) override { return kRefused; }
  Result<void> stop(const std::string&, const StopOrder&) override { return kRefused; }
  Result<ProcessList> processes(const std::string&, const std::string&) const override { return kRefused; }
  Result<Usage> usage(const std::string&) const override { return kRefused; }
  Result<std::string> root(const std::string&) const override { return kRefused; }
  std::uint64_t written_bytes(const std::string&) const override { return 0; }
};

class NoStandalone final : public StandaloneContainers {
 public:
  Result<std::string> create(StandaloneSpec) override { return kRefused; }
  std::shared_ptr<void> submit(const ContainerRecord&, const ContainerCommand&, CommandCallbacks callbacks) override {
    callbacks.done(kRefused);
    return nullptr;
  }
  Result<ContainerTurn> take_turn(const ContainerRecord&) override { return kRefused; }
  Result<void> update(const ContainerTurn&, StandaloneSpec) override { return kRefused; }
  Result<void> set_networks(const ContainerTurn&, StandaloneSpec) override { return kRefused; }
  Result<void> rename(const ContainerRecord&, const std::string&) override { return kRefused; }
};

// There are no containers, so nothing has a user.
class NoClaims final : public ClaimRegistry {
 public:
  void use(const NodeResource&, const std::string&) override {}
  std::vector<NodeResource> release(const std::string&) override { return {}; }
  ResourceLock lock(const NodeResource&) override { return {std::make_shared<bool>(), {}}; }
  ResourceLock lock_unused(const NodeResource& resource) override { return lock(resource); }
  Result<void> claim_name(const std::string&, const std::string&) override { return kRefused; }
  void release_name(const std::string&, const std::string&) override {}
  Result<void> claim_addresses(const std::string&, const AddressChooser&) override { return kRefused; }
  void set_addresses(const std::string&, std::vector<NetworkAddress>) override {}
};

class StandInNode final : public NodeControl, public LocalNetworks {
 public:
  explicit StandInNode(std::string node_id) {
    state_.kind = LocalState::Kind::active;
    state_.manager = true;
    state_.node_id = state_.leader_id = std::move(node_id);
  }
  Result<std::string> init(const SwarmInit&, const Caller&) override { return kRefused; }
  Result<void> join(const SwarmJoin&, const Caller&) override { return kRefused; }
  Result<void> leave(bool, const Caller&) override { return kRefused; }
  Result<void> unlock(const std::string&) override { return kRefused; }
  Result<void> backup(const BackupFile&) override { return kRefused; }
  Result<RestoreOutcome> restore(const BackupFile&, const std::string&, RestoreKind) override { return kRefused; }
  Result<void> reconnect(const std::string&) override { return kRefused; }
  LocalState state() const override { return state_; }
  HostFacts facts() const override { return {}; }
  std::vector<LocalNetwork> local_networks() const override { return {}; }
  std::vector<NetworkPtr> carried_networks() const override { return {}; }

 private:
  LocalState state_;
};

}  // namespace

struct StubMachine::Parts {
  explicit Parts(const std::string& node_id) : node{node_id} {}
  NoImages images;
  NoContainers containers;
  NoLife live;
  NoClaims claims;
  Volumes volumes{"/nonexistent", claims};
  NoStandalone standalone;
  StandInNode node;
};

StubMachine::StubMachine(const std::string& node_id) : parts_{std::make_unique<Parts>(node_id)} {}
StubMachine::~StubMachine() = default;
NodeControl& StubMachine::node() { return parts_->node; }
const LocalNetworks& StubMachine::networks() const { return parts_->node; }
const ContainerDirectory& StubMachine::containers() const { return parts_->containers; }

EngineApi::Options StubMachine::options(std::function<std::shared_ptr<Gateway>()> gateway, const Clock& clock,
                                        Rng& rng) {
  return {parts_->images,
          parts_->containers,
          parts_->live,
          parts_->volumes,
          parts_->standalone,
          parts_->claims,
          parts_->node,
          parts_->node,
          std::move(gateway),
          clock,
          rng};
}

}  // namespace skein::cli
