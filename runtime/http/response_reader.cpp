#include "runtime/http/response_reader.h"

#include <array>
#include <boost/beast/http/buffer_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <limits>

#include "runtime/http/head_limits.h"

namespace skein {

struct ResponseReader::Parser : boost::beast::http::response_parser<boost::beast::http::buffer_body> {};

ResponseReader::ResponseReader(bool answers_head_request) : parser_{std::make_unique<Parser>()} {
  parser_->header_limit(kHeadBytesMax);
  parser_->body_limit(std::numeric_limits<std::uint64_t>::max());
  parser_->skip(answers_head_request);
}

ResponseReader::~ResponseReader() = default;

Result<void> ResponseReader::take(std::string& input, std::string& body) {
  using boost::beast::http::error;
  std::array<char, 16384> piece{};
  std::size_t used = 0;
  boost::system::error_code failure;
  while (used < input.size() && !parser_->is_done() && (!failure || failure == error::need_buffer)) {
    auto& room = parser_->get().body();
    room.data = piece.data();
    room.size = piece.size();
    used += parser_->put(boost::asio::buffer(input) + used, failure);
    body.append(piece.data(), piece.size() - room.size);
  }
  input.erase(0, used);
  if (failure && failure != error::need_more && failure != error::need_buffer)
    return Refusal{Errc::fault, "the answer is not HTTP: " + failure.message()};
  if (failure == error::need_more && input.size() > kHeadBytesMax)
    return Refusal{Errc::fault, "the answer has a head or a chunk header that is too large"};
  return {};
}

bool ResponseReader::has_head() const { return parser_->is_header_done(); }
bool ResponseReader::is_done() const { return parser_->is_done(); }
int ResponseReader::status() const { return static_cast<int>(parser_->get().result_int()); }
bool ResponseReader::is_chunked() const { return parser_->chunked(); }

std::string ResponseReader::header(std::string_view name) const {
  const auto value = parser_->get()[boost::beast::string_view{name.data(), name.size()}];
  return {value.data(), value.size()};
}

}  // namespace skein
