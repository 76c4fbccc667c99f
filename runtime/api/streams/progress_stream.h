// Answers that report progress line by line: pulls, pushes, loads and builds (engine-api.md 4.4).
#pragma once
#include <functional>
#include <stop_token>

#include "runtime/http/message.h"
#include "runtime/images/image_store.h"

namespace skein {

// Runs `work` with a progress that is sent to the client line by line. Errors after the first line are sent in the
// stream, as Docker does; earlier ones set the status. The first line that finds the client gone stops the token.
Response progress_stream(std::function<Result<void>(const Progress&, const std::stop_token&)> work);

}  // namespace skein
