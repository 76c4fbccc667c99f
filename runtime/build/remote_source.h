// Remote sources: what ADD and a remote build context get by HTTP, or from a Git repository by the program git.
//
// Errors: Docker's texts, without the password of a URL; unavailable for network errors.
#pragma once
#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "events/base/result.h"

namespace skein::build {

inline constexpr std::chrono::minutes kGitTimeMax{30};  // of each call of git

bool is_http_url(const std::string& text);
bool is_git_url(const std::string& text);
// For output and histories: "get https://ana:pw@host/a" -> "get https://xxxxx@host/a", for each URL in the text.
std::string with_hidden_logins(const std::string& text);
// "https://host/a/b%20c.tar?x=1" -> "b c.tar"; empty: the URL names no file.
std::string file_name_in(const std::string& url);
// Creates the file `name` with the mode 0600 and the server's modification time. `gone`: true to give up.
Result<void> download(const std::string& url, const std::string& folder, const std::string& name,
                      const std::function<bool()>& gone = {});

struct GitAddress {
  std::string repository;  // without the login
  std::string login;       // "user:password" as in the URL; empty: none
  std::string reference;   // a branch, a tag or a commit; empty: the default branch
  std::string folder;
  std::string checksum;  // the beginning of the commit's id; empty: any
  bool keeps_git_folder = false, has_submodules = true;
};
// "https://host/repo.git#branch:folder", or "https://host/repo.git?tag=v1&subdir=folder"
Result<GitAddress> git_address(const std::string& url);

struct GitRules {
  std::vector<std::string> environment{};  // proxies
  std::function<bool()> gone{};            // true: give up
};
// Checks out the commit into `folder`/files, and returns its id. `folder` is empty, and only root can enter it.
// Refused: the commit does not have the address's checksum or folder.
Result<std::string> clone_repository(const GitAddress& address, const std::string& folder, const GitRules& rules);

}  // namespace skein::build
