// The output of a service for the console, as a stream with one JSON object a line:
//   {"task": id, "name": "web.1", "node": host name, "us": microseconds since 1970, "stderr": true, "text": ...}
//   {"warning": what is missing, and why}
//
// Parameters: tail (of each task), since, until, follow, stderr (only that), search (a text, in upper or lower case),
// and task (only this one, if it is of that service). Threads: the stream blocks the connection's.
// Errors: not_found (no such service), invalid (a parameter).
#pragma once
#include <cstddef>
#include <cstdint>
#include <memory>

#include "actors/ports/gateway.h"
#include "runtime/containers/container_directory.h"
#include "runtime/http/message.h"

namespace skein {

inline constexpr std::uint64_t kConsoleTailMax = 2000;
inline constexpr std::size_t kConsoleSearchBytesMax = 200;

// For the service that the capture `id` names. `containers` outlives the response.
Result<Response> service_output(const std::shared_ptr<Gateway>& gateway, const ContainerDirectory& containers,
                                const Request& request);

}  // namespace skein
