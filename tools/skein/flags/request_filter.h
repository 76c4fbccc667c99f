// The flags of `route logs` that choose requests. Pure. Errors (invalid): the text names the flag.
#pragma once
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/proto/requests.pb.h"

namespace skein::cli {

struct RequestFlags {
  std::string typed;  // a service, or a host with a path, or a URL; may be empty
  std::vector<std::string> statuses;
  std::string path, slower, method, client;
};

Result<RequestQuestion> request_question(const RequestFlags& flags);

}  // namespace skein::cli
