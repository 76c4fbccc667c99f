#include "runtime/http/connection.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <array>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/read.hpp>
#include <limits>

#include "runtime/http/request_parser.h"

namespace skein {
namespace {

namespace http = boost::beast::http;
using Parser = RequestParser;
using Buffer = boost::beast::flat_buffer;
using boost::system::error_code;

constexpr std::size_t kBufferBytesMax = std::size_t{4} * kHeadBytesMax;
constexpr std::chrono::seconds kLingerTime{2};
constexpr std::size_t kDrainBytesMax = 256 * 1024;
constexpr std::size_t kUploadPiece = 64 * 1024;

class ParsedBody final : public BodySource {
 public:
  ParsedBody(FdStream& stream, Buffer& buffer, Parser& parser)
      : stream_{stream}, buffer_{buffer}, parser_{parser}, expects_continue_{parser.expects_continue()} {}

  Result<std::size_t> read(char* into, std::size_t size_max) override {
    if (parser_.is_done()) return std::size_t{0};
    if (size_max >= kUploadPiece) buffer_.reserve(kUploadPiece);  // Beast reads no more at once than there is room for
    if (expects_continue_ && !stream_.write_all("HTTP/1.1 100 Continue\r\n\r\n"))
      return Refusal{Errc::invalid, "the client disconnected"};
    expects_continue_ = false;
    auto& body = parser_.get().body();
    body.data = into;
    body.size = size_max;
    error_code error;
    while (!error && body.size == size_max && !parser_.is_done()) http::read_some(stream_, buffer_, parser_, error);
    if (error && error != http::error::need_buffer) {
      broken_ = true;
      if (error == http::error::buffer_overflow)
        return invalid(fmt::format("chunk header or trailer too large: the limit is {} bytes", kBufferBytesMax));
      return Refusal{Errc::invalid, "request body: " + error.message()};
    }
    return size_max - body.size;
  }

  // Whether the next request can follow on this connection.
  bool drain() {
    if (parser_.is_done()) return true;
    if (broken_ || expects_continue_) return false;
    if (parser_.content_length_remaining().value_or(0) > kDrainBytesMax)
      return false;  // the answer must not wait for it
    std::array<char, 16384> piece;
    for (std::size_t total = 0; total <= kDrainBytesMax;) {
      auto count = read(piece.data(), piece.size());
      if (!count || *count == 0) return static_cast<bool>(count);
      total += *count;
    }
    return false;
  }

 private:
  FdStream& stream_;
  Buffer& buffer_;
  Parser& parser_;
  bool expects_continue_;
  bool broken_ = false;
};

std::string_view unread_of(const Buffer& buffer) {
  return {static_cast<const char*>(buffer.data().data()), buffer.data().size()};
}

}  // namespace

struct Connection::State {
  State(int fd, Peer its_peer, const ConnectionRules& its_rules, const std::atomic<bool>& is_stopping)
      : stream{fd}, rules{its_rules}, stopping{is_stopping}, peer{std::move(its_peer)} {
    stream.write_timeout(rules.read_timeout);
  }
  bool refuse(int status, std::string_view text) {
    return ResponseWriter{stream, rules.headers, stopping, {.keep_alive = false}}.send(error_response(status, text),
                                                                                       {});
  }
  // Closing with unread input would reset the connection and could take the answer away from a client still sending.
  void linger() {
    stream.shutdown_write();
    stream.read_timeout(std::chrono::milliseconds{500});
    std::array<char, 16384> piece;
    error_code error;
    const auto until = std::chrono::steady_clock::now() + kLingerTime;
    while (!stopping && !error && std::chrono::steady_clock::now() < until)
      stream.read(piece.data(), piece.size(), error);
  }
  bool read_head(Parser& parser);  // false: there is no request; what is to be said to that has been said
  bool answer_one(Parser& parser, ConnectionSeat& seat);  // false: the connection ends
  // People stop reading a stream for a long time, in a pager or a suspended client. Negative: no limit.
  std::chrono::milliseconds write_timeout_of(const Response& response) const {
    if (response.upgrade || (response.stream && peer.local)) return std::chrono::milliseconds{-1};
    return response.stream || peer.local ? rules.idle_timeout : rules.read_timeout;
  }

  FdStream stream;
  const ConnectionRules& rules;
  const std::atomic<bool>& stopping;
  const Peer peer;
  Buffer buffer{kBufferBytesMax};
};

bool Connection::State::read_head(Parser& parser) {
  stream.read_timeout(rules.idle_timeout);
  if (buffer.size() == 0 && !stream.wait_readable()) return false;  // a read at once would seldom find a request
  error_code error;
  http::read_header(stream, buffer, parser, error);
  stream.read_timeout(rules.read_timeout);
  stream.write_timeout(rules.read_timeout);
  const std::optional<Parser::Refused> refused = parser.check_head(error);
  if (!refused) return true;
  const bool has_gone = error && (error.category() != http::make_error_code(http::error::bad_method).category() ||
                                  error == http::error::end_of_stream || error == http::error::partial_message);
  if (!has_gone) refuse(refused->status, refused->why);
  return false;
}

bool Connection::State::answer_one(Parser& parser, ConnectionSeat& seat) {
  if (const Result<void> admitted = rules.has_login && !peer.local ? Result<void>{} : seat.admit(); !admitted)
    return refuse(503, admitted.refusal().text) && false;
  ParsedBody body{stream, buffer, parser};
  const auto& head = parser.get();
  Result<Request> parsed = parser.request();
  Request request = parsed ? std::move(*parsed) : Request{};
  request.peer = peer;
  request.body = &body;
  request.on_login = [&seat] { return seat.admit(); };
  const bool http10 = head.version() < 11;
  const bool keep = head.keep_alive() && !http10;
  Response response = parsed ? rules.answer(request) : error_response(parsed.refusal());
  const bool lasts = response.stream && rules.lasts && rules.lasts(request);
  const auto seated = lasts ? seat.follow() : Result<void>{};
  if (!seated) response = error_response(seated.refusal());
  const bool drained = response.stream || body.drain();  // a stream may still read it
  ResponseWriter writer{stream,
                        rules.headers,
                        stopping,
                        {.head = head.method() == http::verb::head,
                         .http10 = http10,
                         .keep_alive = keep && drained,
                         .asks_upgrade = !request.header("Upgrade").empty()}};
  stream.write_timeout(write_timeout_of(response));
  const bool goes_on = writer.send(response, unread_of(buffer)) && body.drain();
  if (lasts && seated) seat.end_following();
  return goes_on;
}

Connection::Connection(int fd, Peer peer, const ConnectionRules& rules, const std::atomic<bool>& stopping)
    : state_{std::make_unique<State>(fd, std::move(peer), rules, stopping)} {}
Connection::~Connection() = default;

void Connection::run(ConnectionSeat& seat) {
  try {
    while (!state_->stopping && serve_one(seat)) {
    }
    state_->linger();
  } catch (const std::exception& error) {  // of Beast or of a library an action called
    spdlog::error("http: connection closed after an error error={:?}", std::string_view{error.what()});
  }
}

void Connection::refuse(int status, const std::string& why) {
  static_cast<void>(state_->refuse(status, why));
  state_->linger();
}

bool Connection::serve_one(ConnectionSeat& seat) {
  Parser parser{std::numeric_limits<std::uint64_t>::max()};  // actions bound what they hold
  return state_->read_head(parser) && state_->answer_one(parser, seat);
}

}  // namespace skein
