// The first process: starts the second one and reports its result.
#include "runtime/proof/log_check.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <array>
#include <optional>
#include <sstream>
#include <string_view>

#include "events/base/unique_fd.h"
#include "runtime/system/process.h"

namespace skein {
namespace {

constexpr int kCheckPollMs = 200;
constexpr std::uint64_t kPieceRecords = 4096;  // after a crash, these are read again one by one

struct Pipe {
  UniqueFd out, in;
};

Result<Pipe> open_pipe() {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return Refusal{Errc::exhausted, "out of file descriptors"};
  return Pipe{UniqueFd{ends[0]}, UniqueFd{ends[1]}};
}

std::vector<std::string> arguments_of(const LogCheckOrder& order, const char* task) {
  return {"/proc/self/exe",
          kCheckLogWord,
          order.directory,
          std::to_string(order.first.value()),
          std::to_string(order.last.value()),
          task,
          std::to_string(order.records_at_once),
          order.stopped ? "stopped" : "running"};
}

// Takes "progress DONE TOTAL STAGE" lines out of the output, and passes them on. An incomplete line stays.
void take_progress(std::string& said, const LogWatch& watch) {
  constexpr std::string_view kWord = "progress ";
  for (std::size_t end = 0; said.starts_with(kWord) && (end = said.find('\n')) != std::string::npos;) {
    std::istringstream words{said.substr(kWord.size(), end - kWord.size())};
    said.erase(0, end + 1);
    LogProgress now;
    words >> now.done >> now.total >> std::ws;
    std::getline(words, now.stage);
    if (watch.progress) watch.progress(now);
  }
}

// Returns the result that the process writes after its progress. Nothing: the watch has stopped it.
std::optional<std::string> listen_to(pid_t pid, int from, const LogWatch& watch) {
  std::string said;
  std::array<char, 4096> part;
  for (bool stopped = false;;) {
    if (!stopped && watch.stopped && watch.stopped()) {
      stopped = true;
      ::kill(pid, SIGKILL);
    }
    pollfd readable{from, POLLIN, 0};
    if (::poll(&readable, 1, kCheckPollMs) <= 0) continue;
    const ssize_t size = ::read(from, part.data(), part.size());
    if (size <= 0) return stopped ? std::nullopt : std::optional{std::move(said)};
    said.append(part.data(), static_cast<std::size_t>(size));
    take_progress(said, watch);
  }
}

Result<std::string> ask_process(const LogCheckOrder& order, const char* task, const DataKey& key,
                                const LogWatch& watch) {
  Result<Pipe> keys = open_pipe(), words = open_pipe();
  if (!keys || !words) return (keys ? words : keys).refusal();
  ProcessSpec process;
  process.argv = arguments_of(order, task);
  process.in_fd = keys->out.get();
  process.out_fd = words->in.get();
  const Result<pid_t> pid = spawn(process);
  if (!pid) return pid.refusal();
  words->in.reset();
  const bool given = ::write(keys->in.get(), key.bytes().data(), key.bytes().size()) == ssize_t{DataKey::kBytes};
  keys->in.reset();
  std::optional<std::string> said = listen_to(*pid, words->out.get(), watch);
  static_cast<void>(wait_for(*pid));
  if (given && said) return *std::move(said);
  return Refusal{Errc::unavailable, "the check was stopped"};
}

// Copies of records cannot replace a page of the database. A manager that is promoted gets the whole log from others.
Refusal damaged(const LogCheckOrder& order, const std::string& what) {
  if (order.stopped)
    return {Errc::fault,
            "the event log in " + order.directory + " is damaged at " + what +
                ": the database cannot be read there. For a new copy of the whole log, type \"docker node demote " +
                order.node_id + "\" and \"docker node rm --force " + order.node_id +
                "\" on another manager, remove swarm and swarm.position from this data root, start skeind, and join "
                "the swarm again. If there is no other manager, restore a backup"};
  return {Errc::fault,
          "the event log in " + order.directory + " is damaged at " + what +
              ": the database cannot be read there. For a new copy of the whole log, type \"docker node demote " +
              order.node_id +
              "\" on another manager and, as soon as \"docker info\" says here \"Is Manager: false\", \"docker node "
              "promote " +
              order.node_id + "\" there. If there is no other manager, restore a backup"};
}

// "bad ERRC TEXT", without the first word.
Refusal check_refusal_in(std::istream& words) {
  unsigned code = 0;
  std::string text;
  words >> code;
  std::getline(words >> std::ws, text);
  return {static_cast<Errc>(code), text};
}

}  // namespace

// The result is "good LAST PAYLOADS SNAPSHOTS RECORDS", "bad ERRC TEXT", or, from a signal handler, "crash PART INDEX".
Result<LogCheckReport> check_log(const LogCheckOrder& order, const DataKey& key, const LogWatch& watch) {
  const Result<std::string> said = ask_process(order, order.deep ? "deep" : "records", key, watch);
  if (!said) return said.refusal();
  std::istringstream words{*said};
  std::string verdict, text;
  std::uint64_t last = 0;
  words >> verdict;
  if (verdict == "good") {
    LogCheckReport report;
    words >> last >> report.payloads >> report.snapshots >> report.records;
    report.last = LogIndex{last};
    return report;
  }
  if (verdict == "bad") return check_refusal_in(words);
  words >> text >> last;
  if (verdict != "crash") return damaged(order, "an unknown place");
  if (text == "start") return damaged(order, "its first or last pages");
  if (text != "record") return damaged(order, text == "snapshot" ? "a snapshot" : "a payload");
  if (order.records_at_once > 1) {  // the damaged one is among those that were read together
    const LogCheckOrder closer{order.directory, LogIndex{last}, LogIndex{last + kPieceRecords - 1}, false, 1,
                               order.node_id,   order.stopped};
    if (auto found = check_log(closer, key, {.stopped = watch.stopped}); !found) return found;
  }
  return damaged(order, "record " + std::to_string(last));
}

// What the process says: "damage FIRST LAST FIRST LAST ...", or "page" for a damaged one; the rest as above.
Result<std::vector<ChainRange>> find_damage(const LogCheckOrder& order, const DataKey& key, const LogWatch& watch) {
  const Result<std::string> said = ask_process(order, "damage", key, watch);
  if (!said) return said.refusal();
  std::istringstream words{*said};
  std::string verdict, part;
  words >> verdict;
  if (verdict == "bad") return check_refusal_in(words);
  if (verdict == "page") return damaged(order, "a page with records");
  std::uint64_t first = 0, last = 0;
  if (verdict != "damage") {
    words >> part >> last;
    return damaged(order, part == "record" ? "record " + std::to_string(last) : "its first or last pages");
  }
  std::vector<ChainRange> ranges;
  while (words >> first >> last) ranges.push_back({LogIndex{first}, LogIndex{last}});
  return ranges;
}

}  // namespace skein
