#include "runtime/http/response_writer.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <boost/asio/error.hpp>
#include <cstring>
#include <ctime>

#include "runtime/http/status.h"

namespace skein {
namespace {

constexpr std::size_t kUsualHeadBytes = 384;

std::string http_date() {
  const std::time_t now = std::time(nullptr);
  std::tm parts{};
  gmtime_r(&now, &parts);
  char text[64];
  return {text, std::strftime(text, sizeof text, "%a, %d %b %Y %H:%M:%S GMT", &parts)};
}

bool has_body(int status) { return status >= 200 && status != 204 && status != 304; }

}  // namespace

// A body of unknown length: chunks, or unframed for HTTP/1.0.
class ResponseWriter::Chunks final : public OutStream {
 public:
  Chunks(ResponseWriter& writer, const Response& response) : writer_{writer}, response_{response} {}

  bool open() override {
    if (opened_) return alive_;
    opened_ = true;
    return alive_ = writer_.stream_.write_all(response_head(response_, writer_.headers_,
                                                            chunked() ? "Transfer-Encoding: chunked\r\n" : "",
                                                            !writer_.mode_.http10 && keeps()));
  }
  bool write(std::string_view bytes) override {
    if (!open() || bytes.empty() || writer_.mode_.head || !has_body(response_.status)) return alive_;
    if (writer_.mode_.http10) return alive_ = writer_.stream_.write_all(bytes);
    return alive_ = writer_.stream_.write_all(fmt::format("{:x}\r\n", bytes.size()), bytes, "\r\n");
  }
  bool gone() override { return !alive_ || writer_.stopping_ || writer_.stream_.peer_gone(); }
  void wait(int fd, std::chrono::milliseconds at_most) override {
    if (!gone()) writer_.stream_.wait_for_peer_or(fd, at_most);  // a server that stops shuts the socket down
  }

  // 204: what was asked for takes time, and then there is nothing to say.
  bool chunked() const { return !writer_.mode_.http10 && has_body(response_.status); }
  bool opened() const { return opened_; }
  bool keeps() const { return writer_.mode_.keep_alive; }
  bool finish() {
    if (!open() || writer_.mode_.http10) return false;
    return (writer_.mode_.head || !chunked() || writer_.stream_.write_all("0\r\n\r\n")) && keeps();
  }

 private:
  ResponseWriter& writer_;
  const Response& response_;
  bool opened_ = false;
  bool alive_ = true;
};

class ResponseWriter::Raw final : public Duplex {
 public:
  Raw(ResponseWriter& writer, std::string_view unread) : writer_{writer}, unread_{unread} {}

  Result<std::size_t> read(char* into, std::size_t size_max) override {
    if (!unread_.empty()) return take_unread(into, size_max);
    boost::system::error_code error;
    const std::size_t count = writer_.stream_.read(into, size_max, error);
    if (error == boost::asio::error::eof) return std::size_t{0};
    if (error) return Refusal{Errc::fault, error.message()};
    return count;
  }
  bool write(std::string_view bytes) override { return writer_.stream_.write_all(bytes); }
  // Half-closing is how this client says that its input ends, so only a broken connection counts here.
  bool gone() override { return writer_.stopping_; }
  int fd() const override { return writer_.stream_.fd(); }
  bool early() const override { return !unread_.empty(); }

 private:
  std::size_t take_unread(char* into, std::size_t size_max) {
    const std::size_t count = std::min(size_max, unread_.size());
    std::memcpy(into, unread_.data(), count);
    unread_.remove_prefix(count);
    return count;
  }
  ResponseWriter& writer_;
  std::string_view unread_;
};

std::string response_head(const Response& response, const HeaderList& common, std::string_view framing, bool keep) {
  std::string head;
  head.reserve(kUsualHeadBytes);
  const auto add = [&head](std::string_view name, std::string_view value) {
    head.append(name).append(": ").append(value).append("\r\n");
  };
  head += fmt::format("HTTP/1.1 {} {}\r\n", response.status, reason_phrase(response.status));
  for (const auto& [name, value] : common) add(name, value);
  for (const auto& [name, value] : response.headers) add(name, value);
  if (has_body(response.status) && !response.content_type.empty()) add("Content-Type", response.content_type);
  add("Date", http_date());
  head += framing;
  if (!keep) add("Connection", "close");
  head += "\r\n";
  return head;
}

bool ResponseWriter::send(const Response& response, std::string_view unread) {
  if (response.upgrade) return send_upgrade(response, unread);
  return response.stream ? send_stream(response) : send_whole(response);
}

bool ResponseWriter::send_whole(const Response& response) {
  const bool keep = mode_.keep_alive && !stopping_;
  const std::string framing =
      has_body(response.status) ? fmt::format("Content-Length: {}\r\n", response.body.size()) : std::string{};
  const bool with_body = has_body(response.status) && !mode_.head;
  return stream_.write_all(response_head(response, headers_, framing, keep),
                           with_body ? response.body : std::string_view{}) &&
         keep;
}

bool ResponseWriter::send_stream(const Response& response) {
  Chunks chunks{*this, response};
  if (mode_.head) return chunks.finish();  // a stream may have no end; its head says all that was asked
  const auto done = response.stream(chunks);
  if (!done && !chunks.opened()) return send_whole(error_response(done.refusal()));
  if (!done) {  // without the last chunk: the client must see that something is missing
    if (!chunks.gone()) spdlog::warn("http: stream ended early error={:?}", done.refusal().text);
    return false;
  }
  return chunks.finish();
}

bool ResponseWriter::send_upgrade(const Response& response, std::string_view unread) {
  const int status = mode_.asks_upgrade ? 101 : 200;
  std::string head = fmt::format("HTTP/1.1 {} {}\r\n", status, reason_phrase(status));
  if (response.headers.empty()) head += fmt::format("Content-Type: {}\r\n", response.content_type);
  head += mode_.asks_upgrade ? "Connection: Upgrade\r\n" : "Connection: close\r\n";
  if (mode_.asks_upgrade && response.headers.empty()) head += "Upgrade: tcp\r\n";
  for (const auto& [name, value] : response.headers) head += fmt::format("{}: {}\r\n", name, value);
  if (!stream_.write_all(head + "\r\n")) return false;
  stream_.read_timeout(std::chrono::milliseconds{-1});  // whoever sits at a terminal may think as long as they like
  Raw raw{*this, unread};
  response.upgrade(raw);
  return false;
}

}  // namespace skein
