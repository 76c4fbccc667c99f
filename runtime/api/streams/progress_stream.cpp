#include "runtime/api/streams/progress_stream.h"

#include <nlohmann/json.hpp>

namespace skein {

Response progress_stream(std::function<Result<void>(const Progress&, const std::stop_token&)> work) {
  Response response;
  response.stream = [work = std::move(work)](OutStream& out) -> Result<void> {
    bool started = false;
    std::stop_source unwanted;
    const Progress progress = [&](const nlohmann::json& line) {
      started = true;
      out.write(line.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\r\n");
      if (out.gone()) unwanted.request_stop();
    };
    auto done = work(progress, unwanted.get_token());
    if (done) return {};
    if (!started) return done.refusal();
    const std::string& why = done.refusal().text;
    progress({{"errorDetail", {{"message", why}}}, {"error", why}});  // a code would be the client's exit status
    return {};
  };
  return response;
}

}  // namespace skein
