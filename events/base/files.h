// Reads and writes small files as a whole. Threads: any.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "events/base/result.h"

namespace skein {

// Whether this errno means a lack of descriptors or memory, and so says nothing about the file.
bool is_shortage(int error);

// Both set errno if they fail.
bool write_all(int fd, std::string_view bytes);
std::optional<std::string> read_all(int fd);  // from its position to its end

std::optional<std::string> read_file(const std::string& path);  // nullopt: it cannot be read
std::string read_text(const std::string& path);                 // empty if it cannot be read

// What the file holds after a power cut: anything; either the old or the new content, complete; the new content.
enum class Flush : unsigned char { none, content, all };
// Replaces the content (mode 0600). If the process ends meanwhile, the file has either the old or the new content. Does
// not follow a link that somebody has put in place of the temporary file. Errc::fault names the path and the reason.
Result<void> replace_file(const std::string& path, std::string_view content, Flush flush = Flush::all);
// Only after this does the creation, renaming or removal of `path` survive a power cut.
Result<void> flush_folder_of(const std::string& path);
Result<void> flush_file_system(const std::string& folder);  // all of the one that has this folder

bool path_exists(const std::string& path);   // follows links; false also if that cannot be found out
void discard_path(const std::string& path);  // removes a file or a whole folder, as far as it can

}  // namespace skein
