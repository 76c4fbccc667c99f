// What strikes a simulated swarm: networks, disks, clocks, processes, containers.
#include "tests/sim/managers/deployments.h"
#include "tests/sim/managers/whole_swarm.h"

namespace skein::sim {

using test::TestHost;

void WholeSwarm::trouble() {
  TestHost& host = *swarm_.hosts()[rng_.below(swarm_.hosts().size())];
  if (host.life() == 0) return;  // it has not joined yet
  if (!host.up()) return host.start(TestHost::Start::joins);
  if (chance(15)) return trouble_with_clocks(host);
  switch (rng_.below(5)) {
    case 0:
    case 1:
      return trouble_on_the_network(host);
    case 2:
      if (host.manages()) trouble_on_the_disk(host);
      return;
    case 3:
      return trouble_with_the_process(host);
    default:
      return trouble_with_containers(host);
  }
}

void WholeSwarm::trouble_on_the_network(TestHost& host) {
  switch (rng_.below(6)) {
    case 0:
      struck("letters lost", host);
      return swarm_.net.set_odds({1 + rng_.below(40), test::milliseconds{3}});
    case 1:
      struck("letters late", host);
      return swarm_.net.set_odds({0, test::milliseconds{10 + rng_.below(200)}});
    case 2:
      struck("node cut off", host);
      return swarm_.net.cut_off(host.id());
    case 3:
      struck("link cut one way", host);
      return swarm_.net.cut_link(host.id(), swarm_.hosts()[rng_.below(swarm_.hosts().size())]->id());
    default:
      swarm_.net.set_odds({});
      return swarm_.net.mend();
  }
}

void WholeSwarm::trouble_on_the_disk(TestHost& host) {
  if (chance(25)) {
    struck("disk hangs", host);
    return host.disk->hang();
  }
  using Fault = FaultyLog::Fault;
  const auto [fault, name] = std::array{std::pair{Fault::disk_full, "disk full"},
                                        std::pair{Fault::before_write, "flush fails, nothing written"},
                                        std::pair{Fault::after_write, "flush fails, all written"}}[rng_.below(3)];
  struck(name, host);
  host.log->fail_next_append(fault);
}

void WholeSwarm::trouble_with_the_process(TestHost& host) {
  TestHost* const leader = swarm_.leader();
  switch (rng_.below(5)) {
    case 0:
      struck("process stopped", host);
      return host.stop();
    case 1:
      struck("clock runs wrong", host);
      return host.set_speed(50 + rng_.below(150));
    case 2:
      if (leader == nullptr) return;
      struck("leader killed", *leader);
      return end(*leader);
    default:
      struck("process killed", host);
      return end(host);
  }
}

void WholeSwarm::trouble_with_clocks(TestHost& host) {
  constexpr std::array kAhead{0, 3, -3, 120, -120, 2 * 86'400, -86'400, 3'650 * 86'400};
  const std::chrono::seconds ahead{kAhead[rng_.below(kAhead.size())]};
  const bool all = chance(40);
  struck(all ? "all clocks jump" : "one clock jumps", host);
  for (const auto& each : swarm_.hosts())
    if (all || each.get() == &host) each->set_clock(ahead);
}

void WholeSwarm::trouble_with_containers(TestHost& host) {
  if (chance(20)) {
    struck("image missing", host);
    host.executor.refuse_prepare = "no such image";
    return;
  }
  host.executor.refuse_prepare.clear();
  std::vector<std::string> running;
  for (const auto& [task, container] : host.executor.containers)
    if (container.running) running.push_back(task);
  if (running.empty()) return;
  struck("container ends", host);
  host.executor.exit(running[rng_.below(running.size())], static_cast<int>(rng_.below(3)));
}

void WholeSwarm::end_jobs() {
  for (const auto& host : swarm_.hosts()) {
    if (!host->up() || host->stopped()) continue;
    std::vector<std::string> over;
    for (const auto& [task, container] : host->executor.containers)
      if (container.running && container.task->service_name().starts_with(kJobPrefix) && chance(30))
        over.push_back(task);
    for (const std::string& task : over) host->executor.exit(task, 0);
  }
}

void WholeSwarm::end(TestHost& host) {
  host.kill();
  host.given_up.clear();  // what it had to say goes with it
}

// As a daemon does: it ends, and somebody starts it again.
void WholeSwarm::end_who_gave_up() {
  for (const auto& host : swarm_.hosts()) {
    if (host->stopped() && chance(20)) host->resume();
    if (host->manages() && chance(5)) host->disk->resume();
    if (host->given_up.empty()) continue;
    if (!host->log->stopped())
      break_down(fmt::format("{} gave up without a reason: {}", host->id(), host->given_up.front().text));
    end(*host);
  }
}

}  // namespace skein::sim
