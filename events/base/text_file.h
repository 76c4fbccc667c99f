// Reads text files as editors on Linux and Windows save them: UTF-8 with or without a byte-order mark, UTF-16 with one.
//
// Errors: invalid, "open x.env: no such file or directory", "line 3: the byte 0xfc is not UTF-8; ...".
#pragma once
#include <string>
#include <string_view>

#include "events/base/result.h"

namespace skein {

Result<std::string> read_bytes(const std::string& path);
// Converts to UTF-8 without a byte-order mark.
Result<std::string> decoded_text(std::string_view bytes);
// Reads and decodes a file. Each line of the result, including the last, ends with LF, not CRLF. Errors name the file.
Result<std::string> read_text_file(const std::string& path);
bool is_utf8(std::string_view bytes);
// Removes leading blanks as defined by Unicode and Go, because word processors insert other blanks than the space.
std::string_view without_blanks_before(std::string_view utf8);

}  // namespace skein
