// RequestParser: Beast's parser of one request, with the limits and refusals that all HTTP ports of the daemon share.
//
// A Connection feeds it from a blocking socket, the catalog from its event loop. Threads: one at a time.
#pragma once
#include <boost/beast/http/buffer_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <cstdint>
#include <optional>
#include <string>

#include "runtime/http/head_limits.h"
#include "runtime/http/message.h"

namespace skein {

class RequestParser : public boost::beast::http::request_parser<boost::beast::http::buffer_body> {
 public:
  struct Refused {
    int status;
    std::string why;
  };
  explicit RequestParser(std::uint64_t body_bytes_max);

  // The answer to a head that was parsed with `error`; nothing if the head is valid.
  std::optional<Refused> check_head(const boost::system::error_code& error) const;
  bool expects_continue() const;
  // The method, the target and the headers. invalid: as parse_target().
  Result<Request> request() const;
};

}  // namespace skein
