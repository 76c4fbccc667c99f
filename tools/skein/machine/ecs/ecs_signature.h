// The signature of Alibaba Cloud's RPC APIs, version 1.0 (HMAC-SHA1).
//
// The parameters are sorted by name and percent-encoded by RFC 3986; method, path and that text are signed with the
// access key's secret. Pure.
#pragma once
#include <map>
#include <string>
#include <string_view>

namespace skein::cli {

using EcsParameters = std::map<std::string, std::string>;

std::string canonical_query(const EcsParameters& parameters);                           // "A=1&B=two%20words"
std::string ecs_signature(const EcsParameters& parameters, const std::string& secret);  // of a GET, in base64
// The whole query of a GET, with Signature at its end.
std::string signed_query(const EcsParameters& parameters, const std::string& secret);

}  // namespace skein::cli
