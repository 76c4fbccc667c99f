// TransferProgram: a program at one end of a transfer between two nodes.
//
// The transfer starts it, joins it to the stream, and waits for it. Whatever ends the transfer kills the program and
// its children. Its standard error becomes the text of the refusal.
#pragma once
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "events/base/result.h"
#include "runtime/system/process.h"

namespace skein {

inline constexpr int kVolumePort = 2378;

struct TransferProgram {
  enum class Joined : unsigned char {
    output,       // its standard output is sent
    input,        // it reads what arrives from its standard input
    both,         // both of these
    descriptor_3  // both directions, on one socket
  };
  ProcessSpec process;  // the transfer sets err_fd and the descriptors that are joined
  Joined joined = Joined::both;
  // Whether the program has succeeded, by its exit code and standard error. Empty: if the code is 0.
  std::function<bool(int code, const std::string& errors)> has_succeeded = {};
  // Called ten times a second, and after each part that arrives. A refusal ends the transfer.
  std::function<Result<void>()> check = {};
  std::function<void(std::uint64_t sent_bytes)> on_bytes = {};  // twice a second at most
  // Replaces each part of the output before it is sent.
  std::function<std::string(std::string_view)> filter = {};
  // Set: it runs on a thread in place of the process, whose argv[0] only names it. It ends when its socket does.
  std::function<Result<void>(int socket)> function = {};
  std::function<void(std::string_view)> on_input = {};  // with Joined::output: gets each part that arrives
  // For a program that hangs while both nodes answer: how long no byte may pass. A flush counts too.
  std::chrono::milliseconds idle_max = std::chrono::minutes{10};
};

}  // namespace skein
