#include "tests/actors/test_host.h"

#include <caf/typed_event_based_actor.hpp>
#include <utility>

#include "actors/agent/session_actor.h"
#include "actors/agent/volumes_actor.h"
#include "actors/manager/local_endpoint.h"
#include "actors/ports/alarm_port.h"
#include "events/store/memory_log.h"
#include "tests/support/word_crypto.h"

namespace skein::test {
namespace {

class AcceptedAlarms final : public AlarmPort {
 public:
  Result<void> check(AlarmReceiver::Type /*type*/, const std::string& /*address*/) const override { return {}; }
  void send(AlarmMessage /*message*/, std::function<void(Result<void>)> done) override { done({}); }
};

// It knows the term of the cluster that it begins in, as the certificate says it (runtime/swarm/swarm_log.h).
std::shared_ptr<FaultyLog> empty_log(Term term = {}) {
  auto log = std::make_shared<FaultyLog>(std::make_unique<MemoryLog>());
  AppendGroup known;
  known.hard_state = HardState{term, {}, {}, {}};
  if (term != Term{}) CHECK(log->append(known));
  return log;
}

}  // namespace

NodeDescription description_of(const std::string& hostname) {
  NodeDescription description;
  description.set_hostname(hostname);
  description.set_log_level(kLogLevel);
  description.mutable_platform()->set_os("linux");
  description.mutable_platform()->set_architecture("x86_64");
  description.mutable_resources()->set_nano_cpus(4'000'000'000);
  description.mutable_resources()->set_memory_bytes(8LL << 30);
  return description;
}

TestHost::TestHost(Parts parts) : log{empty_log()}, parts_{std::move(parts)} {}

std::unique_ptr<Rng> TestHost::make_rng() {
  return std::make_unique<SeededRng>((parts_.seed * 1000 + lives_) * 7919 + ++drawn_);
}

void TestHost::start(Start how) {
  CHECK(!up(), parts_.id + " runs already");
  ++lives_;
  actors = std::make_unique<ActorFixture>(parts_.any_order ? std::optional{parts_.seed * 1000 + lives_} : std::nullopt);
  role_ = std::make_unique<TestRole>(*this, parts_.seed * 1000 + lives_, parts_.find_manager);
  role_->start(how == Start::joins    ? plan::LogStart::resume
               : how == Start::founds ? plan::LogStart::found
                                      : plan::LogStart::found_anew);
  actors->run();
}

void TestHost::follow_role(std::chrono::milliseconds now) {
  if (up() && !stopped_) role_->pass(now);
}

void TestHost::start_agent() {
  const auto no_payloads = [](const std::string&) -> Result<Payload> {
    return Refusal{Errc::not_found, "payloads exist only on managers"};
  };
  const auto world = std::make_shared<const World>(World{&clock_, [this] { return make_rng(); }, no_payloads});
  const std::vector<FoundContainer> found = *executor.recover();
  std::vector<WantedSandbox> sandboxes;  // those that containers live in
  for (const FoundContainer& one : found) sandboxes.emplace_back().task = one.task;
  const auto true_to = std::make_shared<std::function<void(std::uint64_t)>>([](std::uint64_t) {});
  const MeshActor mesh = actors->root(spawn_mesh(
      actors->system(), {&plane, sandboxes, false, parts_.id, [true_to](std::uint64_t index) { (*true_to)(index); }}));
  const AgentActor agent = actors->root(spawn_agent(actors->system(), {found, runs_tasks, mesh, world}));
  executor.on_exit([agent](ContainerExit exit) { caf::anon_send(agent, ContainerExited{std::move(exit)}); });
  SessionArgs args{parts_.id,
                   hello(false),
                   &parts_.net.sessions(parts_.id),
                   managers,
                   [this](const wire::SwarmNews& news) { role_->on_news(news); },
                   AgentSession{agent},
                   NetworkFollower{mesh},
                   world};
  args.ignored_managers = ignored_managers;
  if (volumes != nullptr) args.volumes = actors->root(spawn_volumes(actors->system(), {parts_.id, volumes, world}));
  session_ = actors->root(spawn_session(actors->system(), std::move(args)));
  *true_to = [session = session_](std::uint64_t index) { caf::anon_send(session, MeshIsTrue{index}); };
}

wire::AgentHello TestHost::hello(bool managing) const {
  wire::AgentHello hello;
  *hello.mutable_description() = description_of(parts_.id);
  if (volumes != nullptr) {
    Plugin& driver = *hello.mutable_description()->add_plugins();
    driver.set_type("Volume");
    driver.set_name("skein");
  }
  hello.set_addr(parts_.id);
  if (managing) hello.set_manager_addr(addr());
  hello.set_shuts_down(shuts_down_);
  return hello;
}

void TestHost::announce_shutdown() {
  shuts_down_ = true;
  caf::anon_send(session_, HelloChanged{hello(manages())});
}

void TestHost::start_manager(plan::LogStart how) {
  CHECK(up() && !manages(), parts_.id + " cannot become a manager");
  ManagerArgs args;
  args.node_id = parts_.id;
  args.parts.log = log;
  args.parts.peers = &parts_.net.peers(parts_.id);
  args.parts.addr = addr();
  args.parts.founding = how == plan::LogStart::found;
  args.parts.force_new_cluster = how == plan::LogStart::found_anew;
  args.parts.records_for_snapshot = records_for_snapshot;
  args.parts.retention = retention;
  args.parts.archive_thread = archive_thread;
  args.parts.log_level = log_level;
  args.parts.on_state = on_state;
  args.parts.certificates = std::make_shared<const CertificatePorts>(std::make_shared<WordCrypto>(), nullptr);
  args.parts.alarms = std::make_shared<AcceptedAlarms>();
  args.clock = &clock_;
  args.make_rng = [this] { return make_rng(); };
  args.session = session_;
  args.give_up = [this](const Refusal& why) { given_up.push_back(why); };
  auto made = std::make_unique<TestDisk>(*log);
  disk = made.get();
  args.disk = std::move(made);
  Result<std::unique_ptr<ManagerActors>> manager = ManagerActors::start(actors->system(), std::move(args));
  CHECK(manager);
  manager_ = std::move(*manager);
  const std::shared_ptr<ManagerEndpoint> endpoint = make_endpoint(manager_->handles(), nullptr);
  caf::anon_send(session_, HelloChanged{hello(true)});
  caf::anon_send(session_, EndpointChanged{endpoint});
  parts_.net.open(parts_.id, guard_endpoint ? guard_endpoint(endpoint) : endpoint);
}

void TestHost::stop_manager() {
  parts_.net.close(parts_.id);
  caf::anon_send(session_, HelloChanged{hello(false)});
  caf::anon_send(session_, EndpointChanged{nullptr});
  manager_->end();
  actors->run();
  manager_.reset();
  disk = nullptr;
}

void TestHost::replace_log(Term term) { log = empty_log(term); }

// What is in the mailboxes may still run: a process, too, dies in the middle of something.
void TestHost::kill() {
  if (!up()) return;
  executor.die();
  if (manages()) manager_->end();
  actors->end_all();
  parts_.net.die(parts_.id);
  manager_.reset();
  session_ = SessionActor{};
  actors.reset();
  role_.reset();
  disk = nullptr;
  wished.reset();
  stopped_ = shuts_down_ = false;
  owed_us_ = 0;
  log->reopen();
}

void TestHost::pass(std::chrono::milliseconds time) {
  owed_us_ += static_cast<std::uint64_t>(time.count()) * speed_ * 10;
  const std::chrono::milliseconds seen{stopped_ ? 0 : owed_us_ / 1000};
  if (seen.count() == 0) return;
  owed_us_ %= 1000;
  actors->pass(seen, seen);
}

void TestHost::read(const std::function<void(const View&)>& reader) {
  bool read = false;
  caf::anon_send(manager().view, ReadView{[&](const View& view) {
                   reader(view);
                   read = true;
                 }});
  actors->run();
  CHECK(read, "the view does not answer");
}

}  // namespace skein::test
