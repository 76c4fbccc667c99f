#include "runtime/build/remote_source.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <ctime>
#include <filesystem>

#include "events/base/ascii.h"
#include "events/base/text_encoding.h"
#include "runtime/build/file_listing.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/images/archive/unpack_limit.h"
#include "runtime/images/store/files.h"
#include "runtime/system/http/http_fetch.h"
#include "runtime/system/process.h"

namespace skein::build {
namespace {

constexpr std::uint32_t kSilenceSeconds = 30;
constexpr std::chrono::milliseconds kGoneInterval{200};
constexpr std::size_t kGitTextBytesMax = 2000;

// Parses the usual form of an HTTP-date (RFC 9110).
void set_http_time(int file, const std::string& http_date) {
  std::tm parts = {};
  if (::strptime(http_date.c_str(), "%a, %d %b %Y %H:%M:%S GMT", &parts) == nullptr) return;
  const timespec time{::timegm(&parts), 0};
  const std::array<timespec, 2> times{time, time};
  ::futimens(file, times.data());
}

// "user:password@" of a URL; empty: none.
std::string login_in(const std::string& url) {
  const std::size_t scheme = url.find("://");
  if (scheme == std::string::npos) return {};
  const std::string host = url.substr(scheme + 3, url.find('/', scheme + 3) - scheme - 3);
  return host.substr(0, host.rfind('@') + 1);
}

std::string without_text(std::string text, const std::string& secret) {
  for (std::size_t at = 0; !secret.empty() && (at = text.find(secret, at)) != std::string::npos;)
    text.erase(at, secret.size());
  return text;
}

// Runs git without the configuration and the keys of this machine, and with no protocol that reads its files.
class GitClone {
 public:
  GitClone(const GitAddress& address, const std::string& folder, const GitRules& rules)
      : address_{address}, folder_{folder}, rules_{rules}, login_{login_in(address.repository)} {}

  Result<std::string> clone() {
    if (program_.empty()) return Refusal{Errc::failed_precondition, "Git sources need the program git on the node"};
    if (auto made = make_dirs_in_root(folder_, "/files", 0, 0); !made) return made.refusal();
    if (auto done = git({"init", "--quiet", "--template="}); !done) return done;
    if (auto done = git({"remote", "add", "--", "origin", address_.repository}); !done) return done;
    const std::string wanted = address_.reference.empty() ? "HEAD" : address_.reference;
    const auto shallow = git({"fetch", "--quiet", "--depth=1", "--", "origin", wanted});
    // Some servers have no shallow copies, and some do not send a commit by its id.
    if (auto done = shallow ? shallow : git({"fetch", "--quiet", "--tags", "origin"}); !done) return done;
    const bool is_commit = wanted.find_first_not_of("0123456789abcdef") == std::string::npos;
    if (auto done = shallow || is_commit ? shallow : git({"fetch", "--quiet", "--", "origin", wanted});
        !done && !is_commit)
      return done;
    if (auto done = git({"checkout", "--quiet", "--detach", !shallow && is_commit ? wanted : "FETCH_HEAD"}); !done)
      return done;
    if (open_in_root(folder_, "/files/.gitmodules", O_PATH))
      if (auto done = git({"submodule", "--quiet", "update", "--init", "--recursive"}); !done) return done;
    auto commit = git({"rev-parse", "HEAD"});
    if (auto done = commit ? clean_up() : Result<void>{}; !done) return done.refusal();
    return commit;
  }

 private:
  Result<void> clean_up() const {
    if (rules_.keeps_git_folder) return {};
    GlobMatcher matcher;
    std::size_t listed_bytes = 0;
    const auto files = list_files(folder_, "/files", {{}, matcher, listed_bytes});
    if (!files) return files.refusal();
    std::error_code error;
    for (const ListedFile& file : *files)
      if (last_name_of(file.name) == ".git" && !error)
        std::filesystem::remove_all(folder_ + "/files/" + file.name, error);
    return error ? Result<void>{images::disk_fault("remove .git", error.value())} : Result<void>{};
  }

  // Returns its output.
  Result<std::string> git(const std::vector<std::string>& words) const {
    ProcessSpec command;
    command.argv = {program_, "-C", folder_ + "/files", "-c", "gc.auto=0", "-c", "maintenance.auto=false"};
    command.argv.insert(command.argv.end(), words.begin(), words.end());
    command.extra_env = rules_.environment;
    command.extra_env.insert(
        command.extra_env.end(),
        {"GIT_TERMINAL_PROMPT=0", "GIT_CONFIG_NOSYSTEM=1", "GIT_ALLOW_PROTOCOL=git:http:https", "HOME=/dev/null",
         "GIT_HTTP_LOW_SPEED_LIMIT=1", "GIT_HTTP_LOW_SPEED_TIME=" + std::to_string(kSilenceSeconds)});
    command.output_path = folder_ + "/output";
    remove_in_root(folder_, "output");
    const auto pid = spawn(command);
    if (!pid) return pid.refusal();
    const bool in_time = wait_for_end(*pid);
    if (!in_time) ::kill(-*pid, SIGKILL);
    const int code = wait_for(*pid);
    const std::string said = trimmed(without_text(read_in_root(folder_, "output").value_or(""), login_));
    if (code == 0) return said;
    is_given_up_ = !in_time;
    return Refusal{Errc::unavailable,
                   "git " + words.front() + " of " + without_text(address_.repository, login_) +
                       " failed: " + (in_time ? bounded_text(said, kGitTextBytesMax) : "timed out or cancelled")};
  }

  bool wait_for_end(pid_t pid) const {
    const UniqueFd process = open_process(name_process(pid));
    pollfd ended{process.get(), POLLIN, 0};
    for (auto turns = kGitTimeMax / kGoneInterval; process; --turns) {
      if (is_given_up_ || turns == 0 || (rules_.gone && rules_.gone())) return false;
      if (::poll(&ended, 1, kGoneInterval.count()) > 0) break;
    }
    return true;
  }

  const GitAddress& address_;
  const std::string& folder_;
  const GitRules& rules_;
  const std::string login_;
  const std::string program_ = find_program("git");
  mutable bool is_given_up_ = false;
};

}  // namespace

bool is_http_url(const std::string& text) { return text.starts_with("http://") || text.starts_with("https://"); }

std::string file_name_in(const std::string& url) {
  std::string path = url.substr(0, url.find_first_of("?#"));
  while (path.ends_with('/')) path.pop_back();
  const std::size_t start = path.find('/', path.find("://") + 3);
  std::string decoded;
  for (std::size_t at = start; at < path.size(); ++at) {
    unsigned char byte = 0;
    const char* digits = path.data() + at + 1;
    const bool is_coded =
        path[at] == '%' && at + 2 < path.size() && std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2;
    decoded += is_coded ? static_cast<char>(byte) : path[at];
    if (is_coded) at += 2;
  }
  const std::string name = last_name_of(decoded);
  return name == "." || name == ".." || name.find('\0') != std::string::npos ? "" : name;
}

Result<void> download(const std::string& url, const std::string& folder, const std::string& name) {
  const UniqueFd above = open_in_root(folder, "/", O_PATH | O_DIRECTORY);
  const UniqueFd file{::openat(above.get(), name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
  if (!file) return images::disk_fault("open " + name, errno);
  const images::UnpackLimit limit = images::UnpackLimit::of_disk(folder);
  std::uint64_t size_bytes = 0;
  images::HttpRequest request;
  request.url = url;
  request.allow_http = url.starts_with("http://");
  request.sink = [&](const images::HttpReply&, std::string_view bytes) {
    auto fits = limit.check(size_bytes += bytes.size());
    return fits ? images::write_all(file.get(), bytes, name) : fits;
  };
  const auto reply = images::HttpFetch{kSilenceSeconds}.run(request);
  if (!reply) return reply.refusal();
  if (reply->status != 200)
    return invalid("failed to GET " + images::shown_url(url) + " with status " + std::to_string(reply->status));
  set_http_time(file.get(), reply->header("last-modified"));
  return {};
}

std::optional<GitAddress> git_address(const std::string& text) {
  const std::size_t hash = std::min(text.find('#'), text.size());
  const std::string repository = text.substr(0, hash), part = text.substr(std::min(hash + 1, text.size()));
  const bool is_ssh = text.starts_with("ssh://") || (text.starts_with("git@") && text.find(':') != std::string::npos);
  const bool is_http = is_http_url(text) && repository.substr(0, repository.find('?')).ends_with(".git");
  if (!is_ssh && !is_http && !text.starts_with("git://")) return std::nullopt;
  const std::size_t colon = part.find(':');
  return GitAddress{repository, part.substr(0, colon), colon == std::string::npos ? "" : part.substr(colon + 1)};
}

Result<std::string> clone_repository(const GitAddress& address, const std::string& folder, const GitRules& rules) {
  if (!is_http_url(address.repository) && !address.repository.starts_with("git://"))
    return invalid("Git sources by SSH are not supported: use an address with https://");
  if (address.repository.find('?') != std::string::npos)
    return invalid("a query in the address of a Git repository is not supported: use #BRANCH:FOLDER");
  if (rules.keeps_git_folder && !login_in(address.repository).empty())
    return invalid("--keep-git-dir is not supported for an address with a login, which would be in the image");
  return GitClone{address, folder, rules}.clone();
}

}  // namespace skein::build
