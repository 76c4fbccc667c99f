// past_askers: asks a manager for its services at random moments, many requests at a time, in one process.
// usage: past_askers CONTROL_SOCKET RECORDS ASKERS QUESTIONS      prints the seconds that each question took
#include <fmt/core.h>

#include <chrono>
#include <string>
#include <thread>
#include <vector>

#include "events/base/rng.h"
#include "tools/skein/client/control_client.h"

namespace skein::cli {
namespace {

std::vector<double> ask(const std::string& socket, std::uint64_t records, std::uint64_t seed, int questions) {
  const auto client = ControlClient::to("unix://" + socket);
  CHECK(client, "the socket has no such path");
  SeededRng rng{seed};
  std::vector<double> seconds;
  for (int i = 0; i < questions; ++i) {
    control::Question question;
    question.set_kind(control::SERVICES);
    question.mutable_at()->set_index(1000 + rng.below(records - 1000));
    const auto began = std::chrono::steady_clock::now();
    const auto answer = (*client)->ask(question);
    CHECK(answer, "the manager does not respond");
    seconds.push_back(std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count());
  }
  return seconds;
}

}  // namespace
}  // namespace skein::cli

int main(int argc, char** argv) {
  if (argc != 5) return fmt::print(stderr, "usage: past_askers CONTROL_SOCKET RECORDS ASKERS QUESTIONS\n"), 2;
  const auto askers = std::stoul(argv[3]);
  std::vector<std::vector<double>> seconds(askers);
  std::vector<std::thread> threads;
  threads.reserve(askers);
  for (std::size_t i = 0; i < askers; ++i)
    threads.emplace_back(
        [&, i] { seconds[i] = skein::cli::ask(argv[1], std::stoull(argv[2]), i, std::stoi(argv[4])); });
  for (std::thread& thread : threads) thread.join();
  for (const auto& of_one : seconds)
    for (const double one : of_one) fmt::print("{}\n", one);
  return 0;
}
