// One request to a plugin of Docker's: JSON by POST, on a connection of its own. It is never repeated.
//
// Blocks until the answer is complete, the time is up, or the gate is closed. Threads: any at once.
#pragma once
#include <chrono>
#include <cstddef>
#include <string>

#include "runtime/plugins/plugin_address.h"
#include "runtime/system/gate.h"

namespace skein {

struct PluginRequest {
  std::string method;  // "VolumeDriver.Mount"
  std::string body;    // JSON, or nothing
  std::chrono::milliseconds timeout{};
  std::size_t answer_max = std::size_t{1} << 20;  // bytes
};

struct PluginReply {
  enum class Kind : unsigned char {
    answered,  // with status 200
    refused,   // answered with another status
    unsent,    // the plugin has not received the request
    lost       // no complete answer; the plugin may have carried the request out, or may still do so
  };
  Kind kind = Kind::unsent;
  std::string text;  // the answer's body, or why there is none
};

PluginReply post_to_plugin(const PluginAddress& address, const PluginRequest& request, const Gate& gate);

}  // namespace skein
