// BuildContext: the files that a client sends to `POST /build`, unpacked in a directory that this object removes.
//
// The client does not send files that .dockerignore excludes, except for the Dockerfile and .dockerignore itself. These
// two are removed here after they are read. Threads: any. Errors: Errc::invalid for the archive, Docker's texts.
#pragma once
#include <string>

#include "events/base/result.h"
#include "runtime/images/image_store.h"

namespace skein::build {

// Whether the lines of a .dockerignore exclude the file. The last matching pattern decides.
bool is_ignored(const std::string& patterns, const std::string& name);

class BuildContext {
 public:
  // `directory` must not exist.
  static Result<BuildContext> unpack(const ByteSource& archive, std::string directory);
  BuildContext(BuildContext&& other) noexcept : directory_{std::move(other.directory_)} { other.directory_.clear(); }
  BuildContext& operator=(BuildContext&&) = delete;
  ~BuildContext();

  Result<std::string> take_dockerfile(const std::string& name);
  std::string files() const { return directory_ + "/context"; }
  // Creates a temporary directory for this build.
  Result<std::string> scratch(const std::string& name) const;

 private:
  explicit BuildContext(std::string directory) : directory_{std::move(directory)} {}
  std::string directory_;
};

}  // namespace skein::build
