#include "runtime/containers/files/overlay_redirects.h"

#include <sys/xattr.h>

#include <filesystem>

#include "events/base/files.h"

namespace skein {

bool are_redirects_default() {
  const auto is_off = [](const std::string& name) {
    return read_text("/sys/module/overlay/parameters/" + name).starts_with('N');
  };
  return !is_off("metacopy") || !is_off("redirect_dir");
}

bool has_redirects(const std::string& upper) {
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator at{upper, error}, end; !error && at != end; at.increment(error))
    for (const char* mark : {"trusted.overlay.metacopy", "trusted.overlay.redirect"})
      if (::lgetxattr(at->path().c_str(), mark, nullptr, 0) >= 0) return true;
  return false;
}

}  // namespace skein
