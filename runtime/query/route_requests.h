// Searches the requests that the nodes have stored (docs/dev/design/requests.md).
// Threads: any but an actor's; blocks.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "events/proto/requests.pb.h"

namespace skein {

inline constexpr std::uint32_t kRequestsTailMax = 10'000;

// `service_ids`: in place of question.service; none: all requests. Refused (invalid): the question is past a limit.
Result<RequestAnswer> search_route_requests(Gateway& gateway, const RequestQuestion& question,
                                            const std::vector<std::string>& service_ids);

}  // namespace skein
