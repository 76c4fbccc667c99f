#include "runtime/node/usage/node_usage.h"

#include <utility>

namespace skein {

void ask_node_usage(UsageSampler& sampler, entry::RequestLog& requests, const std::string& request,
                    std::function<void(std::string)> answer) {
  UsageRequest parsed;
  if (!parsed.ParseFromString(request)) parsed.Clear();
  sampler.ask(parsed, [&requests, parsed, answer = std::move(answer)](NodeUsage usage) {
    requests.ask(parsed, [usage = std::move(usage), answer](const NodeUsage& of_requests) mutable {
      usage.MergeFrom(of_requests);
      answer(usage.SerializeAsString());
    });
  });
}

}  // namespace skein
