#include "runtime/http/request_parser.h"

#include <iterator>
#include <utility>

namespace skein {

RequestParser::RequestParser(std::uint64_t body_bytes_max) {
  header_limit(kHeadBytesMax);
  body_limit(body_bytes_max);
}

std::optional<RequestParser::Refused> RequestParser::check_head(const boost::system::error_code& error) const {
  using Error = boost::beast::http::error;
  if (error == Error::header_limit || error == Error::buffer_overflow) return Refused{431, head_too_large()};
  if (error) return Refused{400, "malformed HTTP request: " + error.message()};
  if (std::distance(get().begin(), get().end()) > kHeadFieldsMax) return Refused{431, too_many_head_fields()};
  return std::nullopt;
}

bool RequestParser::expects_continue() const {
  return boost::beast::iequals(get()[boost::beast::http::field::expect], "100-continue");
}

Result<Request> RequestParser::request() const {
  Result<Target> target = skein::parse_target(std::string{get().target()});
  if (!target) return target.refusal();
  Request request;
  request.method = std::string{get().method_string()};
  request.target = std::move(*target);
  for (const auto& field : get()) request.headers.emplace(field.name_string(), field.value());
  return request;
}

}  // namespace skein
