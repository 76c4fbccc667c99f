#include "runtime/containers/processes/process_list.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <sstream>

#include "runtime/system/process.h"

namespace skein {
namespace {

// The last of `most` words takes the rest of the line: a command has spaces in it.
std::vector<std::string> words_of(const std::string& line, std::size_t most) {
  std::vector<std::string> words;
  std::istringstream in{line};
  for (std::string word; words.size() + 1 < most && in >> word;) words.push_back(word);
  std::string rest;
  if (std::getline(in >> std::ws, rest) && !rest.empty()) words.push_back(rest);
  return words;
}

Result<std::string> output_of(std::vector<std::string> argv) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return Refusal{Errc::fault, "cannot create a pipe for " + argv.front()};
  const UniqueFd ours{ends[0]};
  UniqueFd theirs{ends[1]};
  ProcessSpec ps;
  ps.argv = std::move(argv);
  ps.out_fd = ps.err_fd = theirs.get();
  const auto pid = spawn(ps);
  theirs.reset();
  if (!pid) return pid.refusal();
  std::string text;
  std::array<char, 4096> block;
  for (ssize_t count = 0; (count = ::read(ours.get(), block.data(), block.size())) > 0;)
    text.append(block.data(), static_cast<std::size_t>(count));
  if (wait_for(*pid) == 0) return text;
  return Refusal{Errc::invalid, "ps: " + text};
}

}  // namespace

Result<ProcessList> parse_ps(const std::string& text, const std::vector<pid_t>& pids) {
  std::istringstream lines{text};
  std::string line;
  std::getline(lines, line);
  ProcessList out{words_of(line, SIZE_MAX), {}};
  const auto found = std::find(out.titles.begin(), out.titles.end(), "PID");
  if (found == out.titles.end()) return Refusal{Errc::invalid, "Couldn't find PID field in ps output"};
  const auto column = static_cast<std::size_t>(found - out.titles.begin());
  while (std::getline(lines, line)) {
    auto words = words_of(line, out.titles.size());
    if (words.size() <= column) continue;
    const pid_t pid = std::atoi(words[column].c_str());
    if (std::find(pids.begin(), pids.end(), pid) != pids.end()) out.processes.push_back(std::move(words));
  }
  return out;
}

Result<ProcessList> list_processes(const std::vector<pid_t>& pids, const std::string& ps_arguments) {
  std::vector<std::string> argv{find_program("ps")};
  if (argv.front().empty()) return Refusal{Errc::failed_precondition, "ps is not on PATH: install package procps"};
  std::istringstream words{ps_arguments.empty() ? "-ef" : ps_arguments};
  for (std::string word; words >> word;) argv.push_back(word);
  const auto text = output_of(std::move(argv));
  if (!text) return text.refusal();
  return parse_ps(*text, pids);
}

}  // namespace skein
