// What a node answers to a manager's request: the result does not depend on how the bytes are split into messages.
#include <string>

#include "events/base/check.h"
#include "runtime/http/response_reader.h"
#include "tests/fuzz/fuzz.h"

namespace skein {
namespace {

// Empty unless the answer is complete.
std::string node_answer_in_pieces(std::string_view input, std::size_t piece_bytes) {
  ResponseReader reader{false};
  std::string pending, body;
  for (std::size_t at = 0; at < input.size(); at += piece_bytes) {
    pending += input.substr(at, piece_bytes);
    if (!reader.take(pending, body)) return {};
  }
  if (!reader.is_done()) return {};
  return std::to_string(reader.status()) + reader.header("Content-Type") + "|" + body + "|" + pending;
}

SKEIN_FUZZ(node_answers, "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}",
           "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n1\r\nd\r\n0\r\n\r\n",
           "HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\noutput") {
  const std::string whole = node_answer_in_pieces(input, input.size());
  const std::string split = node_answer_in_pieces(input, 7 + input.size() / 16);
  CHECK(whole.empty() || split.empty() || whole == split);
}

}  // namespace
}  // namespace skein
