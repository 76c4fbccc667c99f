#include "tools/skein/machine/ecs/ecs_endpoint.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "events/base/ascii.h"
#include "runtime/system/http/http_fetch.h"

namespace skein::cli {
namespace {

// They are served by common hosts, which answer InvalidRegionId for all other regions.
constexpr std::array<std::string_view, 9> kOldestRegions = {
    "cn-hangzhou", "cn-beijing",     "cn-qingdao", "cn-shanghai", "cn-shenzhen",
    "cn-hongkong", "ap-southeast-1", "us-west-1",  "us-east-1",
};

bool is_oldest(const std::string& region) {
  return std::find(kOldestRegions.begin(), kOldestRegions.end(), region) != kOldestRegions.end();
}

// `origin`: "http://127.0.0.1:8080"
bool is_on_this_computer(const std::string& origin) {
  if (origin.starts_with("http://localhost:") || origin.starts_with("http://[::1]:")) return true;
  return origin.starts_with("http://127.") && origin.find_first_not_of("0123456789.:", 7) == std::string::npos;
}

}  // namespace

std::string ecs_endpoint(const std::string& region) {
  return is_oldest(region) ? "https://ecs-cn-hangzhou.aliyuncs.com" : "https://ecs." + region + ".aliyuncs.com";
}

std::string slb_endpoint(const std::string& region) {
  return is_oldest(region) ? "https://slb.aliyuncs.com" : "https://slb." + region + ".aliyuncs.com";
}

std::string vpc_endpoint(const std::string& region) {
  return is_oldest(region) ? "https://vpc.aliyuncs.com" : "https://vpc." + region + ".aliyuncs.com";
}

bool is_public_cloud(const std::string& url) { return images::origin_of(url).ends_with(".aliyuncs.com:443"); }

bool is_region_name(const std::string& text) {
  const auto fits = [](char c) { return is_lower(c) || is_digit(c) || c == '-'; };
  return !text.empty() && text.size() <= 63 && is_lower(text.front()) && text.back() != '-' &&
         std::all_of(text.begin(), text.end(), fits);
}

Result<void> check_endpoint(const std::string& url) {
  const std::string origin = images::origin_of(url);
  if (origin.empty() || url.find_first_of("?#@ ") != std::string::npos)
    return invalid("'" + images::shown_url(url) + "' is no API endpoint; write it as https://ecs.REGION.aliyuncs.com");
  if (origin.starts_with("http://") && !is_on_this_computer(origin))
    return invalid("the API endpoint " + origin + " must use https, since requests contain passwords");
  return {};
}

}  // namespace skein::cli
