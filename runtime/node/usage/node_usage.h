// Answers a manager's request for this node's figures: those of the machine and its containers, and those of requests.
#pragma once
#include <functional>
#include <string>

#include "runtime/entry/request_log.h"
#include "runtime/node/usage/usage_sampler.h"

namespace skein {

// Both serialised: a UsageRequest, and a NodeUsage. Does not block; after the sampler's stop(), there is no answer.
void ask_node_usage(UsageSampler& sampler, entry::RequestLog& requests, const std::string& request,
                    std::function<void(std::string)> answer);

}  // namespace skein
