// ResponseReader: parses one HTTP/1.1 response from bytes as they arrive. Parsing is Beast's.
//
// It does no I/O and keeps no body. Threads: one at a time. Errors (fault): what is not HTTP, or a head of more than
// kHeadBytesMax.
#pragma once
#include <memory>
#include <string>
#include <string_view>

#include "events/base/result.h"

namespace skein {

class ResponseReader {
 public:
  explicit ResponseReader(bool answers_head_request);
  ~ResponseReader();
  ResponseReader(const ResponseReader&) = delete;
  ResponseReader& operator=(const ResponseReader&) = delete;

  // Removes what it can parse from `input`, and appends the body's part of that to `body`. What follows the response,
  // such as the first bytes after an upgrade, stays in `input`.
  Result<void> take(std::string& input, std::string& body);

  bool has_head() const;
  bool is_done() const;
  // These REQUIRE has_head().
  int status() const;
  bool is_chunked() const;
  std::string header(std::string_view name) const;  // empty: it is missing

 private:
  struct Parser;
  std::unique_ptr<Parser> parser_;
};

}  // namespace skein
