// Whether a TCP port of a host accepts connections. Any thread.
#pragma once
#include <chrono>
#include <cstdint>
#include <string>

namespace skein::cli {

// `host`: an address or a name.
bool answers(const std::string& host, std::uint16_t port, std::chrono::milliseconds limit);

}  // namespace skein::cli
