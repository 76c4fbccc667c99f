// Remote sources: what ADD and a remote build context get by HTTP, or from a Git repository by the program git.
//
// Errors: Docker's texts, without the password of a URL; unavailable for network errors.
#pragma once
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "events/base/result.h"

namespace skein::build {

inline constexpr std::chrono::minutes kGitTimeMax{30};  // of each call of git

bool is_http_url(const std::string& text);
// "https://host/a/b%20c.tar?x=1" -> "b c.tar"; empty: the URL names no file.
std::string file_name_in(const std::string& url);
// Creates the file `name` with the mode 0600 and the server's modification time.
Result<void> download(const std::string& url, const std::string& folder, const std::string& name);

// "https://host/repo.git#branch:folder"
struct GitAddress {
  std::string repository;
  std::string reference;  // a branch, a tag or a commit; empty: the default branch
  std::string folder;
};
std::optional<GitAddress> git_address(const std::string& text);  // none: it is no address of a repository

struct GitRules {
  std::vector<std::string> environment{};  // proxies
  bool keeps_git_folder = false;
  std::function<bool()> gone{};  // true: give up
};
// Checks out the commit with its submodules into `folder`/files, and returns its id. `folder` is empty.
Result<std::string> clone_repository(const GitAddress& address, const std::string& folder, const GitRules& rules);

}  // namespace skein::build
