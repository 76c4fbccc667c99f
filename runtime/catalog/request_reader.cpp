#include "runtime/catalog/request_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/asio/buffer.hpp>
#include <optional>
#include <utility>

#include "runtime/http/request_parser.h"

namespace skein::catalog {
namespace {

namespace http = boost::beast::http;

constexpr std::string_view kEndOfHead = "\r\n\r\n";

RequestReader::Next refused_with(int status, std::string why) {
  return {.found = RequestReader::Found::refusal, .status = status, .why = std::move(why)};
}

std::optional<RequestReader::Next> refusal_for(const RequestParser& parser, const boost::system::error_code& error) {
  if (error == http::error::body_limit) return refused_with(413, RequestReader::body_too_large());
  const auto refused = parser.check_head(error);
  if (!refused) return std::nullopt;
  return refused_with(refused->status, refused->why);
}

// The text is kept twice, and each segment, parameter and field has strings of its own.
std::size_t memory_of_head(std::string_view head) {
  constexpr std::size_t kPartBytes = 96;
  const auto parts = std::ranges::count_if(head, [](char c) { return c == '/' || c == '&' || c == '\n'; });
  return 2 * head.size() + kPartBytes * static_cast<std::size_t>(parts);
}

}  // namespace

std::string RequestReader::body_too_large() {
  return fmt::format("request body too large: the limit is {} bytes", kBodyBytesMax);
}

RequestReader::RequestReader() = default;
RequestReader::~RequestReader() = default;

RequestReader::Next RequestReader::next() {
  Next next = parser_ ? read_body() : read_head();
  if (next.found != Found::refusal) return next;
  consume(in_.size());
  parser_.reset();
  request_bytes_ = 0;
  return next;
}

void RequestReader::consume(std::size_t bytes) {
  in_.erase(0, bytes);
  searched_ = 0;
  if (in_.empty()) in_.shrink_to_fit();
}

RequestReader::Next RequestReader::read_head() {
  const std::size_t end = in_.find(kEndOfHead, searched_);
  const std::size_t size = end == std::string::npos ? in_.size() : end + kEndOfHead.size();
  if (size > kHeadBytesMax) return refused_with(431, head_too_large());
  const bool is_text = in_.empty() || (in_.front() > ' ' && in_.front() <= '~');  // a TLS handshake is not
  if (end == std::string::npos && is_text) {
    searched_ = size - std::min(size, kEndOfHead.size());
    return {};
  }
  parser_ = std::make_unique<RequestParser>(kBodyBytesMax);
  boost::system::error_code error = http::error::bad_method;
  if (is_text) {
    error.clear();
    parser_->put(boost::asio::buffer(in_.data(), size), error);
  }
  if (!error && parser_->content_length().value_or(0) > kBodyBytesMax) error = http::error::body_limit;
  if (auto refusal = refusal_for(*parser_, error)) return *std::move(refusal);
  request_bytes_ = memory_of_head({in_.data(), size});
  consume(size);
  const bool waits = !parser_->is_done() && in_.empty() && parser_->expects_continue();
  return waits ? Next{.found = Found::wish_to_continue} : read_body();
}

RequestReader::Next RequestReader::read_body() {
  std::array<char, 4096> discarded{};
  std::size_t used = 0;
  boost::system::error_code error;
  while (!parser_->is_done() && used < in_.size() && (!error || error == http::error::need_buffer)) {
    parser_->get().body().data = discarded.data();
    parser_->get().body().size = discarded.size();
    used += parser_->put(boost::asio::buffer(in_) + used, error);
  }
  consume(used);
  if (error == http::error::need_buffer || error == http::error::need_more) error.clear();
  if (auto refusal = refusal_for(*parser_, error)) return *std::move(refusal);  // trailers count as fields
  if (parser_->is_done()) return finish();
  if (in_.size() <= kHeadBytesMax) return {};
  return refused_with(431, fmt::format("chunk header or trailer too large: the limit is {} bytes", kHeadBytesMax));
}

RequestReader::Next RequestReader::finish() {
  const std::unique_ptr<RequestParser> parser = std::move(parser_);
  Result<Request> request = parser->request();
  if (!request) return refused_with(400, request.refusal().text);
  return {.found = Found::request,
          .request = std::move(*request),
          .request_bytes = std::exchange(request_bytes_, 0),
          .keep_alive = parser->get().keep_alive()};
}

}  // namespace skein::catalog
