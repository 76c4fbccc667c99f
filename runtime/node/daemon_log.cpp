#include "runtime/node/daemon_log.h"

#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <nlohmann/json.hpp>

#include "events/base/result.h"
#include "runtime/node/daemon_config.h"

namespace skein {
namespace {

// Formats the message as a JSON string.
class JsonText final : public spdlog::custom_flag_formatter {
 public:
  void format(const spdlog::details::log_msg& message, const std::tm&, spdlog::memory_buf_t& out) override {
    const nlohmann::json text = std::string{message.payload.data(), message.payload.size()};
    const std::string json = text.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
    out.append(json.data(), json.data() + json.size());
  }
  std::unique_ptr<custom_flag_formatter> clone() const override { return std::make_unique<JsonText>(); }
};

}  // namespace

void set_up_log(const DaemonConfig& config) {
  const auto colors = config.raw_logs ? spdlog::color_mode::never : spdlog::color_mode::automatic;
  spdlog::set_default_logger(spdlog::stderr_color_mt("skeind", colors));
  constexpr auto kUtc = spdlog::pattern_time_type::utc;
  if (config.log_format == "json") {
    auto formatter = std::make_unique<spdlog::pattern_formatter>(kUtc);
    formatter->add_flag<JsonText>('*').set_pattern(R"({"level":"%l","msg":%*,"time":"%Y-%m-%dT%H:%M:%S.%fZ"})");
    spdlog::set_formatter(std::move(formatter));
  } else {
    spdlog::set_pattern("%Y-%m-%dT%H:%M:%S.%fZ %^%l%$ %v", kUtc);
  }
  set_log_level(config);
}

void set_log_level(const DaemonConfig& config) {
  const std::string level = config.debug ? "debug" : config.log_level;
  spdlog::set_level(level == "fatal" ? spdlog::level::critical : spdlog::level::from_str(level));
}

void end_for_unusable_log(const Refusal& why) {
  spdlog::critical("log: unusable error={:?}", why.text);
  spdlog::critical("daemon: stopping, because the event log is unusable; see docs/user/troubleshooting.md");
  spdlog::shutdown();
  ::_exit(1);
}

}  // namespace skein
