#include "runtime/build/build_context.h"

#include <fnmatch.h>

#include <filesystem>
#include <sstream>

#include "runtime/build/dockerfile.h"
#include "runtime/containers/files/container_files.h"
#include "runtime/containers/files/root_fs.h"

namespace skein::build {
namespace {

namespace fs = std::filesystem;

Result<void> make_directories(const std::string& path) {
  std::error_code error;
  fs::create_directories(path, error);
  return error ? Result<void>{Refusal{Errc::fault, "cannot create " + path + ": " + error.message()}} : Result<void>{};
}

}  // namespace

bool is_ignored(const std::string& patterns, const std::string& name) {
  bool ignored = false;
  std::istringstream lines{patterns};
  for (std::string line; std::getline(lines, line);) {
    while (!line.empty() && (line.back() == '\r' || line.back() == ' ' || line.back() == '/')) line.pop_back();
    const bool keeps = line.starts_with('!');
    if (keeps) line.erase(0, 1);
    if (line.starts_with('/')) line.erase(0, 1);
    if (line.empty() || line.starts_with('#')) continue;
    const bool anywhere = line.starts_with("**/") && ::fnmatch(line.c_str() + 3, name.c_str(), 0) == 0;
    if (anywhere || ::fnmatch(line.c_str(), name.c_str(), FNM_PATHNAME) == 0) ignored = !keeps;
  }
  return ignored;
}

Result<BuildContext> BuildContext::unpack(const ByteSource& archive, std::string directory) {
  BuildContext context{std::move(directory)};
  if (auto made = make_directories(context.files()); !made) return made.refusal();
  if (auto written = write_files(context.files(), "/", archive, {.confine = true}); !written) return written.refusal();
  return context;
}

BuildContext::~BuildContext() {
  std::error_code ignored;
  if (!directory_.empty()) fs::remove_all(directory_, ignored);
}

Result<std::string> BuildContext::scratch(const std::string& name) const {
  const std::string path = directory_ + "/" + name;
  auto made = make_directories(path);
  return made ? Result<std::string>{path} : made.refusal();
}

Result<std::string> BuildContext::take_dockerfile(const std::string& name) {
  const std::string path = name.empty() ? "Dockerfile" : name;
  const auto is_missing = [](const Result<std::string>& read) {
    return !read && read.refusal().code == Errc::not_found;
  };
  auto text = read_in_root(files(), path, kDockerfileBytesMax);
  if (is_missing(text) && path == "Dockerfile") text = read_in_root(files(), "dockerfile", kDockerfileBytesMax);
  if (is_missing(text)) return Refusal{Errc::invalid, "Cannot locate specified Dockerfile: " + path};
  if (!text) return text;
  const auto patterns = read_in_root(files(), ".dockerignore", kDockerfileBytesMax);
  if (is_missing(patterns)) return text;
  if (!patterns) return patterns.refusal();
  for (const std::string& own : {path, std::string{".dockerignore"}})
    if (is_ignored(*patterns, own)) remove_in_root(files(), own);
  return text;
}

}  // namespace skein::build
