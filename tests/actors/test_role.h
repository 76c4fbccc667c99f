// TestRole: runs the daemon's RoleMachine for one life of a TestHost, and carries out its effects on that host.
//
// While the role changes, effects take a drawn time, in which the request may change again or the process may die.
// The only imitation here is that of the certificate's renewal (runtime/identity/renewal.h), which needs real keys: it
// asks a manager that knows by a barrier that it is up to date.
#pragma once
#include <chrono>
#include <functional>
#include <memory>
#include <optional>

#include "actors/plan/node/role_machine.h"
#include "events/base/rng.h"

namespace skein::test {

class TestHost;

class TestRole {
 public:
  // A manager that the host can reach, perhaps itself; nullptr: there is none.
  using FindManager = std::function<TestHost*(const TestHost& asks, Rng& rng)>;

  TestRole(TestHost& host, std::uint64_t seed, FindManager find) : host_{host}, rng_{seed}, find_{std::move(find)} {}

  void start(plan::LogStart start);  // carries out all effects of the start at once
  void on_news(const wire::SwarmNews& news);
  void pass(std::chrono::milliseconds now);

 private:
  using Kind = plan::RoleEffect::Kind;
  void take_output();
  void finish_effect();
  plan::EffectResult perform(const plan::RoleEffect& effect);
  plan::LogFacts inspect(const plan::Certified& certificate) const;
  std::chrono::milliseconds drawn_time();
  void renew();
  void ask();
  void store(const plan::Certified& certificate);

  TestHost& host_;
  SeededRng rng_;
  const FindManager find_;
  plan::RoleMachine machine_;
  plan::LogStart start_ = plan::LogStart::resume;  // until the start is over
  std::chrono::milliseconds now_{0};
  std::optional<plan::RoleEffect> effect_;
  std::chrono::milliseconds effect_due_{0};

  Term leader_term_;
  std::optional<std::chrono::milliseconds> ask_due_;
  std::shared_ptr<std::optional<plan::Certified>> answer_;  // to the request that is out
  std::optional<plan::Certified> retiring_;                 // a worker's certificate waits for the machine
};

}  // namespace skein::test
