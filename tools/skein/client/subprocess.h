// Runs a program and waits for it: ssh, ssh-keygen, ip ...
//
// Input and output are files in memory, so secrets that go in never touch a disk or an argument. Any thread. Programs
// share the terminal's process group: Ctrl-C reaches them, too.
#pragma once
#include <sys/types.h>

#include <chrono>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "events/base/result.h"

namespace skein::cli {

// How far a program is.
struct ProgramProgress {
  std::chrono::seconds lasted{};
  int percent_read = -1;    // of its input file; -1: it has none
  std::string last_line{};  // that it wrote
};

struct Subprocess {
  std::vector<std::string> words;                          // the program, found by PATH, and its arguments
  std::string input{};                                     // what it reads
  std::string input_file{};                                // or the file that it reads
  std::vector<std::string> variables{};                    // "NAME=value", besides those of this process
  std::chrono::seconds limit{60};                          // it is killed then
  std::function<void(const ProgramProgress&)> progress{};  // called about once a second
};

struct Ended {
  int code = 0;  // 128 + the signal that ended it
  bool in_time = true;
  std::string out, err;

  std::string cause() const;  // of a failure: the last line of `err`, or else how it ended
};

// Starts a program that PATH finds, with exactly this environment; the caller waits for it (runtime/system/process.h).
// `files`: pairs of a descriptor and the number that it has in the program. `restored`: signals that the program gets
// with their default action. Returns the process id, or the error number below zero.
pid_t start_program(const std::vector<std::string>& words, const std::vector<std::string>& environment,
                    const std::vector<std::pair<int, int>>& files, const std::vector<int>& restored = {});

// not_found: there is no such program.
Result<Ended> run(const Subprocess& program);
// The user's terminal is its own. -> the exit code
Result<int> run_on_terminal(const Subprocess& program);

// From then on, each program that run() starts is shown with its arguments and errors, for those who look for a fault.
// Call it before there are threads; `show` may be called by any.
void show_programs(std::function<void(const std::string& line)> show);

// The last line that says anything, for messages.
std::string last_line(const std::string& text);

}  // namespace skein::cli
