// skein_simulate: the simulators over many seeds, or one seed with all that happens. tools/sim builds and runs it.
#include <fmt/core.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>

#include "tests/sim/cluster.h"
#include "tests/sim/managers/whole_swarm.h"

namespace skein::sim {
namespace {

struct Options {
  std::uint64_t seeds = 1000;
  std::uint64_t from = 1;
  std::uint64_t steps = 0;  // 0: as many as are usual
  std::uint64_t minutes = 0;
  std::optional<std::uint64_t> seed;
  bool managers = false, healthy = false;
};

char running[64];  // for who reads a broken CHECK

void name_the_seed(int) { [[maybe_unused]] const auto written = ::write(STDERR_FILENO, running, std::strlen(running)); }

void begin(std::uint64_t seed) {
  const auto end = fmt::format_to_n(running, sizeof running - 1, "it was seed {}\n", seed).out;
  *end = '\0';
}

template <class Simulation>
int run_one(const Options& options) {
  begin(*options.seed);
  const auto print = [](const std::string& line) { fmt::print("{}\n", line); };
  Simulation simulation{{*options.seed, options.steps, print}};
  const auto broken = simulation.run();
  fmt::print("{}\ndigest {:016x}\n", broken.value_or("nothing was broken"), simulation.digest());
  return broken ? 1 : 0;
}

template <class Simulation>
int run_many(const Options& options) {
  const auto begun = std::chrono::steady_clock::now();
  const auto passed = [&] { return std::chrono::steady_clock::now() - begun; };
  FaultTable faults = Simulation::no_faults();
  std::uint64_t answered = 0;
  std::uint64_t records = 0;
  std::uint64_t seed = options.from;
  const auto more = [&] {
    return options.minutes > 0 ? passed() < std::chrono::minutes{options.minutes} : seed < options.from + options.seeds;
  };
  for (; more(); ++seed) {
    begin(seed);
    Simulation simulation{{seed, options.steps, {}}};
    if (const auto broken = simulation.run()) {
      fmt::print("{}\n", *broken);
      return 1;
    }
    faults.add(simulation.faults());
    answered += simulation.answered();
    records += simulation.records();
  }
  fmt::print("{} seeds from {} in {:.1f} s: {} answers, {} records, nothing was broken\n{}", seed - options.from,
             options.from, std::chrono::duration<double>(passed()).count(), answered, records, faults.text());
  const auto silent = options.healthy ? std::vector<std::string>{} : faults.silent();
  for (const std::string& name : silent) fmt::print("never struck: {}\n", name);
  return silent.empty() || seed - options.from < 100 ? 0 : 1;
}

template <class Simulation>
int run(Options options, std::uint64_t usual_steps) {
  if (options.steps == 0) options.steps = usual_steps;
  return options.seed ? run_one<Simulation>(options) : run_many<Simulation>(options);
}

}  // namespace
}  // namespace skein::sim

int main(int argc, char** argv) {
  skein::sim::Options options;
  CLI::App app{"Simulates managers with everything going wrong. Ends with 1 if a promise was broken."};
  app.add_option("--seeds", options.seeds, "how many seeds")->capture_default_str();
  app.add_option("--from", options.from, "the first seed")->capture_default_str();
  app.add_option("--steps", options.steps, "steps of each before the faults end (default: 6000; managers: 60)");
  app.add_option("--minutes", options.minutes, "go on for so long instead of counting seeds");
  app.add_option("--seed", options.seed, "this one only, and print all that happens");
  app.add_flag("--managers", options.managers, "whole managers, not consensus alone");
  app.add_flag("--healthy", options.healthy, "whole managers without faults, which must have no problem");
  CLI11_PARSE(app, argc, argv);
  std::signal(SIGABRT, skein::sim::name_the_seed);
  if (options.healthy) return skein::sim::run<skein::sim::HealthySwarm>(options, 60);
  return options.managers ? skein::sim::run<skein::sim::WholeSwarm>(options, 60)
                          : skein::sim::run<skein::sim::Cluster>(options, 6000);
}
