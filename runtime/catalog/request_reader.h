// RequestReader: takes the bytes of one HTTP connection as they arrive, and gives its requests one by one.
//
// RequestParser parses. Bodies are checked and discarded, because the catalog reads none. Limits: those of
// head_limits.h and target.h, and kBodyBytesMax. After a refusal the connection cannot be used.
// Threads: one at a time.
#pragma once
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "runtime/http/message.h"

namespace skein {
class RequestParser;
}

namespace skein::catalog {

class RequestReader {
 public:
  static constexpr std::size_t kBodyBytesMax = 1 << 20;
  static std::string body_too_large();  // the text of that refusal

  enum class Found : std::uint8_t { nothing, wish_to_continue, request, refusal };
  struct Next {
    Found found = Found::nothing;
    Request request{};
    std::size_t request_bytes = 0;  // an estimate of the memory of `request`
    bool keep_alive = false;
    int status = 0;  // of a refusal
    std::string why{};
  };

  RequestReader();
  ~RequestReader();

  void add(std::string_view bytes) { in_.append(bytes); }
  Next next();
  bool is_between_requests() const { return in_.empty() && !parser_; }
  std::size_t held_bytes() const { return in_.capacity() + request_bytes_; }

 private:
  Next read_head();
  Next read_body();
  Next finish();
  void consume(std::size_t bytes);

  std::string in_;
  std::size_t searched_ = 0;               // bytes of `in_` in which the head does not end
  std::unique_ptr<RequestParser> parser_;  // from the end of a head to the end of its body
  std::size_t request_bytes_ = 0;
};

}  // namespace skein::catalog
