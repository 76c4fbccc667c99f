// StreamAsker: /skein/v2/log of the made-up swarm (tests/runtime/api/world.h), asked without a server.
#pragma once
#include <gtest/gtest.h>

#include <atomic>
#include <mutex>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string>
#include <vector>

#include "runtime/event_stream/stream_api.h"
#include "tests/runtime/api/world.h"

namespace skein {

using Lines = std::vector<nlohmann::json>;

inline Lines parsed(const std::string& body) {
  Lines out;
  std::istringstream in{body};
  for (std::string line; std::getline(in, line);) out.push_back(nlohmann::json::parse(line));
  return out;
}

// May be read while it is written.
struct CollectingStream final : OutStream {
  bool open() override { return true; }
  bool write(std::string_view bytes) override {
    const std::lock_guard lock{mutex};
    text += bytes;
    return true;
  }
  bool gone() override { return ended; }
  bool has(const std::string& wanted) {
    const std::lock_guard lock{mutex};
    return text.rfind(wanted) != std::string::npos;
  }
  Lines lines() {
    const std::lock_guard lock{mutex};
    return parsed(text);
  }
  std::mutex mutex;
  std::string text;
  std::atomic<bool> ended{false};
};

class StreamAsker {
 public:
  explicit StreamAsker(ApiWorld& world) : api_{{[&world] { return world.gateway; }, world.clock}} {
    api_.add_to(router_);
  }

  Response ask(const std::string& target, const Headers& headers = {}) {
    Request request;
    request.method = "GET";
    request.target = *parse_target(target);
    request.headers = headers;
    request.peer.local = true;
    return router_.answer(request);
  }
  // The whole body of what is no follower.
  std::string text(const std::string& target, const Headers& headers = {}) {
    const Response response = ask(target, headers);
    EXPECT_EQ(response.status, 200) << response.body;
    CollectingStream out;
    if (!response.stream) return response.body;
    EXPECT_TRUE(response.stream(out));
    return out.text;
  }
  Lines lines(const std::string& query = "") { return parsed(text("/skein/v2/log" + query)); }
  Answer answer() {
    return [this](Request& request) { return router_.answer(request); };
  }

 private:
  StreamApi api_;
  Router router_;
};

}  // namespace skein
