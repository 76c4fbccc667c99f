// BuildContext: the files of one build, in a folder that this object removes. They belong to root.
//
// A client does not send files that .dockerignore excludes, except for the Dockerfile and .dockerignore itself. These
// two are removed here after they are read. Clients of the classic builder do not know "<Dockerfile>.dockerignore", so
// its rules are applied here, as are all rules of a Git repository.
// Threads: one owner. Errors: Errc::invalid for the archive, Docker's texts.
#pragma once
#include <string>
#include <utility>

#include "events/base/result.h"
#include "runtime/build/remote_source.h"
#include "runtime/build/scratch_folder.h"
#include "runtime/images/image_store.h"

namespace skein::build {

class BuildContext {
 public:
  // `directory` must not exist.
  static Result<BuildContext> unpack(const ByteSource& archive, std::string directory);
  // From a Git repository, or from the URL of an archive or of a Dockerfile.
  static Result<BuildContext> fetch(const std::string& remote, std::string directory, const GitRules& git);

  Result<std::string> take_dockerfile(const std::string& name);
  const std::string& files() const { return files_; }
  // For the user, after take_dockerfile(); empty: none.
  const std::string& warning() const { return warning_; }
  Result<ScratchFolder> scratch() { return ScratchFolder::make(folder_.path() + "/" + std::to_string(scratches_++)); }

 private:
  explicit BuildContext(ScratchFolder folder) : folder_{std::move(folder)}, files_{folder_.path() + "/files"} {}
  Result<void> clone(const std::string& url, const GitRules& git);
  Result<void> take_download(const std::string& url);
  Result<void> remove_ignored(const std::string& dockerfile);

  ScratchFolder folder_;
  std::string files_, warning_;
  std::size_t scratches_ = 0;
  bool is_clone_ = false;  // no client has applied the ignore rules
};

}  // namespace skein::build
