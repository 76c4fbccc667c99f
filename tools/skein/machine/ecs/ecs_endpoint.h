// Where the APIs of a region are served. Text only: nothing is asked.
#pragma once
#include <string>

#include "events/base/result.h"

namespace skein::cli {

// "https://ecs-cn-hangzhou.aliyuncs.com" serves the oldest regions, "https://ecs.eu-central-1.aliyuncs.com" is the form
// of all others. REQUIRES is_region_name(region).
std::string ecs_endpoint(const std::string& region);
std::string slb_endpoint(const std::string& region);  // of the load balancers, likewise
std::string vpc_endpoint(const std::string& region);  // of networks, routes and elastic addresses, likewise
// Whether the URL is one of the public cloud, and not one of a private cloud.
bool is_public_cloud(const std::string& url);

// Small letters, digits and hyphens: such a text can stand in a host's name.
bool is_region_name(const std::string& text);
// An endpoint that the user gave: https://HOST[:PORT], or http:// for one on this computer, since requests contain
// passwords. invalid: what is wrong.
Result<void> check_endpoint(const std::string& url);

}  // namespace skein::cli
