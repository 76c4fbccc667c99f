#include "runtime/build/remote_source.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <ctime>
#include <filesystem>
#include <string_view>

#include "events/base/ascii.h"
#include "events/base/clock.h"
#include "events/base/text_encoding.h"
#include "runtime/build/file_listing.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/http/target.h"
#include "runtime/images/archive/unpack_limit.h"
#include "runtime/images/store/files.h"
#include "runtime/system/http/http_fetch.h"
#include "runtime/system/process.h"

namespace skein::build {
namespace {

constexpr std::uint32_t kSilenceSeconds = 30;
constexpr std::chrono::milliseconds kGoneInterval{200};
constexpr std::size_t kGitTextBytesMax = 2000;
constexpr const char* kGitLoginFile = ".git-credentials";

// Parses the usual form of an HTTP-date (RFC 9110).
void set_http_time(int file, const std::string& http_date) {
  const std::optional<std::int64_t> seconds = seconds_of_http_date(http_date);
  if (!seconds) return;
  const timespec time{*seconds, 0};
  const std::array<timespec, 2> times{time, time};
  ::futimens(file, times.data());
}

// The size of "user:password" at the beginning of `rest`, which follows "://"; npos: there is no login.
std::size_t login_size(std::string_view rest) { return rest.substr(0, rest.find_first_of("/ \t\n")).rfind('@'); }

// The path and the query of a URL, decoded.
Result<Target> target_of(const std::string& url) {
  const std::string whole = url.substr(0, url.find('#'));
  return parse_target("/" + whole.substr(std::min(whole.find_first_of("/?", whole.find("://") + 3), whole.size())));
}

Result<void> set_git_option(const std::string& key, const std::string& value, GitAddress& address) {
  if (key == "keep-git-dir" || key == "submodules") {
    const std::string word = lower_case(value);
    bool& is_on = key == "submodules" ? address.has_submodules : address.keeps_git_folder;
    is_on = word.empty() || word == "true" || word == "t" || word == "1";
    if (is_on || word == "false" || word == "f" || word == "0") return {};
    return invalid("invalid " + key + " value: " + value);
  }
  if (value.empty()) return invalid("query " + key + " has no value");
  const std::string kind = key == "tag" ? "refs/tags/" : key == "branch" ? "refs/heads/" : "";
  const std::string whole = value.starts_with(kind) ? value : kind + value;
  const bool is_checksum = key == "checksum" || key == "commit";
  std::string& field = key == "subdir" ? address.folder : is_checksum ? address.checksum : address.reference;
  if (!field.empty() && field != whole) return invalid(key + " conflicts: " + field + " vs " + whole);
  field = whole;
  return {};
}

Result<void> read_git_query(const std::string& url, GitAddress& address) {
  const auto target = target_of(url);
  if (!target) return target.refusal();
  const std::string whole = url.substr(0, url.find('#'));
  auto unread = std::count(whole.begin() + static_cast<std::ptrdiff_t>(whole.find('?')), whole.end(), '&') + 1;
  for (const char* key : {"ref", "branch", "tag", "subdir", "checksum", "commit", "keep-git-dir", "submodules"})
    for (const std::string& value : target->query.all(key)) {
      if (auto set = set_git_option(key, value, address); !set) return set;
      --unread;
    }
  if (unread <= 0) return {};
  return invalid(
      "unexpected query in the address of a Git repository: use ref, branch, tag, subdir, checksum, keep-git-dir or "
      "submodules");
}

// Runs git without the configuration and the keys of this machine, and with no protocol that reads its files.
class GitClone {
 public:
  GitClone(const GitAddress& address, const std::string& folder, const GitRules& rules)
      : address_{address}, folder_{folder}, rules_{rules} {}

  Result<std::string> clone() {
    if (program_.empty()) return Refusal{Errc::failed_precondition, "Git sources need the program git on the node"};
    if (auto made = make_dirs_in_root(folder_, "/files", 0, 0); !made) return made.refusal();
    if (auto stored = store_login(); !stored) return stored.refusal();
    if (auto done = git({"init", "--quiet", "--template="}); !done) return done;
    if (auto done = git({"remote", "add", "--", "origin", address_.repository}); !done) return done;
    if (auto done = check_out(); !done) return done;
    if (address_.has_submodules && open_in_root(folder_, "/files/.gitmodules", O_PATH))
      if (auto done = git({"submodule", "--quiet", "update", "--init", "--recursive"}); !done) return done;
    auto commit = git({"rev-parse", "HEAD"});
    if (auto done = commit ? clean_up() : Result<void>{}; !done) return done.refusal();
    return commit;
  }

 private:
  // In the file of git's helper "store", which gives it to this host only. All users could read it in an argument.
  Result<void> store_login() const {
    if (address_.login.empty()) return {};
    const std::string& url = address_.repository;
    const std::size_t host = url.find("://") + 3;
    const char* end = address_.login.find(':') == std::string::npos ? ":@" : "@";
    const UniqueFd above = open_in_root(folder_, "/", O_PATH | O_DIRECTORY);
    const UniqueFd file{::openat(above.get(), kGitLoginFile, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
    if (!file) return images::disk_fault(std::string{"create "} + kGitLoginFile, errno);
    const std::string line = url.substr(0, host) + address_.login + end + url.substr(host, url.find('/', host) - host);
    return images::write_all(file.get(), line + "\n", kGitLoginFile);
  }

  Result<std::string> check_out() const {
    const std::string wanted = address_.reference.empty() ? "HEAD" : address_.reference;
    // With a destination, git also fetches the tags of the commit, which `git describe` needs.
    const std::string refspec = address_.keeps_git_folder ? wanted + ":refs/fetched" : wanted;
    const auto shallow = git({"fetch", "--quiet", "--depth=1", "--", "origin", refspec});
    // Some servers have no shallow copies, and some do not send a commit by its id.
    if (auto done = shallow ? shallow : git({"fetch", "--quiet", "--tags", "origin"}); !done) return done;
    const bool is_commit = wanted.find_first_not_of("0123456789abcdef") == std::string::npos;
    if (auto done = shallow || is_commit ? shallow : git({"fetch", "--quiet", "--", "origin", wanted});
        !done && !is_commit)
      return done;
    return git({"checkout", "--quiet", "--detach", !shallow && is_commit ? wanted : "FETCH_HEAD"});
  }

  Result<void> clean_up() const {
    if (address_.keeps_git_folder) return {};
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
    command.argv = {program_,
                    "-C",
                    folder_ + "/files",
                    "-c",
                    "gc.auto=0",
                    "-c",
                    "maintenance.auto=false",
                    "-c",
                    "credential.helper=store"};
    command.argv.insert(command.argv.end(), words.begin(), words.end());
    command.extra_env = rules_.environment;
    command.extra_env.insert(
        command.extra_env.end(),
        {"GIT_TERMINAL_PROMPT=0", "GIT_CONFIG_NOSYSTEM=1", "GIT_ALLOW_PROTOCOL=git:http:https", "HOME=" + folder_,
         "GIT_HTTP_LOW_SPEED_LIMIT=1", "GIT_HTTP_LOW_SPEED_TIME=" + std::to_string(kSilenceSeconds)});
    command.output_path = folder_ + "/output";
    remove_in_root(folder_, "output");
    const auto pid = spawn(command);
    if (!pid) return pid.refusal();
    const bool in_time = wait_for_end(*pid);
    if (!in_time) ::kill(-*pid, SIGKILL);
    const int code = wait_for(*pid);
    const std::string said = trimmed(read_in_root(folder_, "output").value_or(""));
    if (code == 0) return said;
    is_given_up_ = !in_time;
    if (said.find("terminal prompts disabled") != std::string::npos)
      return Refusal{Errc::unavailable, "git " + words.front() + " of " + address_.repository +
                                            " failed: the server needs a login in the URL, or has refused it"};
    return Refusal{Errc::unavailable, "git " + words.front() + " of " + address_.repository + " failed: " +
                                          (in_time ? bounded_text(said, kGitTextBytesMax) : "timed out or cancelled")};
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
  const std::string program_ = find_program("git");
  mutable bool is_given_up_ = false;
};

}  // namespace

bool is_http_url(const std::string& text) { return text.starts_with("http://") || text.starts_with("https://"); }

bool is_git_url(const std::string& text) {
  const bool is_ssh = text.starts_with("ssh://") || (text.starts_with("git@") && text.find(':') != std::string::npos);
  const bool is_http = is_http_url(text) && text.substr(0, text.find_first_of("?#")).ends_with(".git");
  return is_ssh || is_http || text.starts_with("git://");
}

std::string with_hidden_logins(const std::string& text) {
  std::string out;
  std::string_view rest = text;
  for (std::size_t at = 0; (at = rest.find("://")) != std::string_view::npos;) {
    out += rest.substr(0, at + 3);
    rest.remove_prefix(at + 3);
    const std::size_t size = login_size(rest);
    if (size == std::string_view::npos || rest.substr(0, size) == "git") continue;
    out += "xxxxx";
    rest.remove_prefix(size);
  }
  return out.append(rest);
}

std::string file_name_in(const std::string& url) {
  const auto target = target_of(url.substr(0, url.find('?')));
  const std::string name = target && !target->segments.empty() ? last_name_of(target->segments.back()) : "";
  return name == "." || name == ".." ? "" : name;
}

Result<void> download(const std::string& url, const std::string& folder, const std::string& name,
                      const std::function<bool()>& gone) {
  const UniqueFd above = open_in_root(folder, "/", O_PATH | O_DIRECTORY);
  const UniqueFd file{::openat(above.get(), name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
  if (!file) return images::disk_fault("open " + name, errno);
  const images::UnpackLimit limit = images::UnpackLimit::of_disk(folder);
  std::uint64_t size_bytes = 0;
  images::HttpRequest request;
  request.url = url;
  request.allow_http = url.starts_with("http://");
  request.cancelled = gone;
  request.sink = [&](const images::HttpReply&, std::string_view bytes) {
    auto fits = limit.check(size_bytes += bytes.size());
    return fits ? images::write_all(file.get(), bytes, name) : fits;
  };
  const auto reply = images::HttpFetch{kSilenceSeconds}.run(request);
  if (!reply) return gone && gone() ? Refusal{Errc::unavailable, "build cancelled"} : reply.refusal();
  if (reply->status != 200)
    return invalid("failed to GET " + images::shown_url(url) + " with status " + std::to_string(reply->status));
  set_http_time(file.get(), reply->header("last-modified"));
  return {};
}

Result<GitAddress> git_address(const std::string& url) {
  if (!is_http_url(url) && !url.starts_with("git://"))
    return invalid("Git sources by SSH are not supported: use an address with https://");
  if (url.find_first_of(" \t\r\n") < url.find_first_of("?#"))
    return invalid("the address of a Git repository cannot have blanks: write %20");
  GitAddress address;
  address.repository = url.substr(0, url.find_first_of("?#"));
  const std::size_t host = url.find("://") + 3;
  if (const std::size_t size = login_size(std::string_view{address.repository}.substr(host));
      size != std::string::npos) {
    address.login = url.substr(host, size);
    address.repository.erase(host, size + 1);
  }
  const std::size_t hash = url.find('#');
  const std::string part = hash == std::string::npos ? "" : url.substr(hash + 1);
  const std::size_t colon = part.find(':');
  address.reference = part.substr(0, colon);
  if (colon != std::string::npos) address.folder = part.substr(colon + 1);
  if (auto read = url.find('?') < hash ? read_git_query(url, address) : Result<void>{}; !read) return read.refusal();
  return address;
}

Result<std::string> clone_repository(const GitAddress& address, const std::string& folder, const GitRules& rules) {
  auto commit = GitClone{address, folder, rules}.clone();
  remove_in_root(folder, kGitLoginFile);
  if (!commit) return commit;
  if (!commit->starts_with(address.checksum))
    return invalid("expected checksum " + address.checksum + ", got " + *commit);
  if (!open_in_root(folder + "/files", clean_path(address.folder), O_PATH | O_DIRECTORY))
    return invalid("the repository " + address.repository + " has no folder " + address.folder + " in commit " +
                   *commit);
  return commit;
}

}  // namespace skein::build
