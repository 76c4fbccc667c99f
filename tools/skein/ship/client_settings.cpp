#include "tools/skein/ship/client_settings.h"

#include <sstream>

#include "events/base/ascii.h"
#include "events/base/text_file.h"

namespace skein::cli {
Result<ClientSettings> read_client_settings(const std::string& path) {
  ClientSettings settings;
  if (path.empty()) return settings;
  const Result<std::string> text = read_text_file(path);
  if (!text) return text.refusal();
  std::istringstream lines{*text};
  std::size_t number = 0;
  for (std::string line; std::getline(lines, line);) {
    ++number;
    line = trimmed(line);
    if (line.empty() || line.front() == '#') continue;
    const std::size_t equals = line.find('=');
    if (equals == std::string::npos || equals == 0)
      return Refusal{Errc::invalid, path + ": line " + std::to_string(number) + " is not NAME=VALUE"};
    settings.emplace_back(trimmed(line.substr(0, equals)), trimmed(line.substr(equals + 1)));
  }
  return settings;
}

}  // namespace skein::cli
