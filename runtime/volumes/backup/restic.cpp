#include "runtime/volumes/backup/restic.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <system_error>

#include "events/base/ascii.h"
#include "events/base/files.h"
#include "events/base/text.h"
#include "events/base/text_encoding.h"
#include "events/base/unique_fd.h"
#include "events/domain/backup.h"
#include "runtime/input/json_text.h"
#include "runtime/system/process.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kResticShortLimit{60};
constexpr std::chrono::seconds kResticStallLimit{900};
constexpr std::uint64_t kResticProgressBytes = 256 * 1024;  // more than renewing its lock takes
constexpr std::size_t kResticOutputBytesMax = std::size_t{64} << 20;
constexpr std::size_t kResticErrorBytesRead = 64 * 1024;
constexpr std::size_t kResticErrorBytesShown = 600;
constexpr std::size_t kResticSecretBytesMin = 6;  // replacing a shorter value in ordinary words would reveal it

// Empty if there is none. It may contain characters that a URL should have encoded.
std::string_view password_of_restic_url(std::string_view url) {
  const std::size_t scheme = url.find("://");
  const std::size_t at = url.rfind('@');
  const std::size_t colon = url.find(':', scheme == std::string_view::npos ? url.find(':') + 1 : scheme + 3);
  if (at == std::string_view::npos || colon >= at) return {};
  return url.substr(colon + 1, at - colon - 1);
}

std::string start_of_restic_output(int fd, std::size_t size_max) {
  struct stat facts = {};
  if (::fstat(fd, &facts) != 0) return {};
  std::string text(std::min(static_cast<std::size_t>(facts.st_size), size_max), '\0');
  text.resize(static_cast<std::size_t>(std::max<ssize_t>(::pread(fd, text.data(), text.size(), 0), 0)));
  return text;
}

std::uint64_t bytes_moved_by_restic(pid_t pid) {
  std::istringstream counters{read_text("/proc/" + std::to_string(pid) + "/io")};
  std::string name;
  std::uint64_t bytes_read = 0, bytes_written = 0;
  counters >> name >> bytes_read >> name >> bytes_written;
  return bytes_read + bytes_written;
}

// Leaves the process to be waited for, so that its number stays that of its group.
bool restic_ends_within(pid_t pid, const UniqueFd& process, int milliseconds) {
  pollfd ended{process.get(), POLLIN, 0};
  siginfo_t state = {};
  const auto has_ended = [&] {
    return ::waitid(P_PID, static_cast<id_t>(pid), &state, WEXITED | WNOHANG | WNOWAIT) != 0 || state.si_pid != 0;
  };
  return has_ended() || (::poll(&ended, 1, milliseconds) >= 0 && has_ended());
}

// From 0.18 on, restic tries for 15 minutes to open a repository. Returns the cause of its first failure; empty: none.
std::string failure_to_open(const std::string& errors) {
  const std::size_t begin = errors.find("(<config/>) returned error, retrying");
  const std::size_t cause = errors.find(": ", begin), end = errors.find('\n', cause);
  return end == std::string::npos ? "" : "unable to open config file" + errors.substr(cause, end - cause);
}

// Returns its exit code.
Result<int> await_restic(pid_t pid, int errors, bool is_long, const std::function<bool()>& is_stopped) {
  const UniqueFd process = open_process(name_process(pid));
  const std::chrono::seconds limit = is_long ? kResticStallLimit : kResticShortLimit;
  auto since = std::chrono::steady_clock::now();
  std::uint64_t moved = 0;
  std::string failure;
  bool cannot_open = false;
  while (failure.empty() && !cannot_open && !restic_ends_within(pid, process, 200)) {
    const auto now = std::chrono::steady_clock::now();
    if (const std::uint64_t bytes = is_long ? bytes_moved_by_restic(pid) : 0; bytes > moved + kResticProgressBytes) {
      moved = bytes;
      since = now;
    }
    if (now - since > limit) failure = "the repository has not answered for " + std::to_string(limit.count()) + " s";
    if (is_stopped()) failure = "restic was interrupted";
    cannot_open = !failure_to_open(start_of_restic_output(errors, kResticErrorBytesRead)).empty();
  }
  if (!failure.empty()) {
    ::kill(pid, SIGINT);  // it removes its lock
    restic_ends_within(pid, process, 700);
  }
  ::kill(-pid, SIGKILL);  // its group includes ssh
  const int code = wait_for(pid);
  if (!failure.empty()) return Refusal{Errc::fault, failure};
  return code;
}

// "2026-01-02 03:04:05.123456789"
std::string restic_time(WallTime time) {
  std::string text = rfc3339(time);
  std::ranges::replace(text, 'T', ' ');
  text.pop_back();
  return text;
}

// With --json, version 0.18 and later print errors as objects.
std::string plain_restic_errors(const std::string& printed) {
  if (std::string cause = failure_to_open(printed); !cause.empty()) return cause;
  return join_text(split_fields(printed, '\n'), "\n", [](const std::string& line) {
    const nlohmann::json object = json_or_null(line);
    if (!object.is_object()) return line;
    return object.contains("error") ? restic_text_field(object["error"], "message")
                                    : restic_text_field(object, "message");
  });
}

// restic has exit codes for these cases only from 0.17 on.
Refusal restic_refusal(int code, const std::string& printed, const std::vector<std::string>& environment) {
  const std::string errors = plain_restic_errors(printed);
  const auto says = [&](const char* words) { return errors.find(words) != std::string::npos; };
  if (says("wrong password or no key found"))
    return {Errc::forbidden, "wrong password: RESTIC_PASSWORD does not open the repository"};
  const bool is_missing =
      code == 10 || (says("unable to open config file") &&
                     (says("no such file or directory") || says("does not exist") || says("404 Not Found")) &&
                     !says("Access Key") && !says("access key"));
  std::istringstream lines{without_repository_secrets(errors, environment)};
  std::string text;
  for (std::string line; text.size() < kResticErrorBytesShown && std::getline(lines, line);) {
    if (line.starts_with("Is there a repository") || line.starts_with("the `unlock` command")) break;
    line = trimmed(line.starts_with("Fatal: ") ? line.substr(7) : line);
    if (!line.empty()) text += (text.empty() ? "" : "; ") + line;
  }
  if (text.empty()) text = "exit status " + std::to_string(code);
  text = bounded_text(text, kResticErrorBytesShown);
  if (is_missing) return {Errc::not_found, "there is no repository at RESTIC_REPOSITORY: " + text};
  if (says("repository is already locked"))
    text += "; the lock ends 30 minutes after its holder. If that host is off, type `restic unlock --remove-all`";
  return {Errc::fault, "restic: " + text};
}

// restic reads the login of a REST server from variables only from 0.16.1 on.
std::string address_with_login(const Restic& restic) {
  std::string address = restic.variable("RESTIC_REPOSITORY");
  const std::string user = restic.variable("RESTIC_REST_USERNAME"), password = restic.variable("RESTIC_REST_PASSWORD");
  const std::size_t scheme = address.find("://");
  if (address.starts_with("rest:http") && scheme != std::string::npos && !address.contains('@') && !user.empty())
    address.insert(scheme + 3, percent_encode(user) + ":" + percent_encode(password) + "@");
  return address;
}

Result<ProcessSpec> restic_process(const Restic& restic, const ResticCall& what) {
  const std::string program = find_program("restic");
  if (program.empty()) return Refusal{Errc::fault, "the program restic is missing; install the package restic"};
  std::error_code error;
  std::filesystem::create_directories(restic.scratch + "/tmp", error);
  if (error || ::chmod(restic.scratch.c_str(), 0700) != 0)
    return Refusal{Errc::fault, "cannot create " + restic.scratch + ": " + error.message()};
  ProcessSpec spec;
  spec.folder = what.folder;
  if (!what.folder.empty()) spec.extra_env.push_back("PWD=" + what.folder);
  spec.argv = {program, "--quiet"};
  spec.argv.insert(spec.argv.end(), what.words.begin(), what.words.end());
  for (const std::string& line : restic.environment)
    if (const std::string name = line.substr(0, line.find('=')); backup::is_allowed_variable(name))
      spec.extra_env.push_back(name == "RESTIC_REPOSITORY" ? name + "=" + address_with_login(restic) : line);
  const char* const home = std::getenv("HOME");
  spec.extra_env.push_back(std::string{"HOME="} + (home != nullptr ? home : "/root"));
  spec.extra_env.push_back("RESTIC_CACHE_DIR=" + restic.scratch + "/cache");
  spec.extra_env.push_back("TMPDIR=" + restic.scratch + "/tmp");
  spec.extra_env.emplace_back("TZ=UTC");  // its option --time takes no zone
  return spec;
}

// An earlier version would connect to Azure's public cloud.
Result<void> check_azure_suffix(const Restic& restic) {
  if (restic.variable("AZURE_ENDPOINT_SUFFIX").empty()) return {};
  const Result<std::string> version = Restic{{}, restic.scratch, restic.is_stopped}.call({.words = {"version"}});
  constexpr std::string_view kBegin = "restic 0.";
  if (!version || !version->starts_with(kBegin) || leading_number<int>(version->substr(kBegin.size())) >= 16) return {};
  return Refusal{Errc::fault, "AZURE_ENDPOINT_SUFFIX needs restic 0.16 or later on every manager"};
}

}  // namespace

std::string restic_text_field(const nlohmann::json& object, const char* name) {
  if (!object.is_object() || !object.contains(name) || !object[name].is_string()) return {};
  return object[name].get<std::string>();
}

std::string without_repository_secrets(std::string text, const std::vector<std::string>& environment) {
  for (const std::string_view line : environment) {
    const std::string_view name = line.substr(0, line.find('='));
    const std::string_view value = line.substr(std::min(line.size(), name.size() + 1));
    if (name == "RESTIC_REPOSITORY" || name.ends_with("_PROXY")) {
      const std::string_view password = password_of_restic_url(value);
      replace_text(text, password, "***");
      replace_text(text, percent_encode(password), "***");
      // Go's parser of URLs quotes what precedes such a character as the port.
      replace_text(text, password.substr(0, password.find_first_of("/?#")), "***");
    } else if (value.size() >= kResticSecretBytesMin && !name.ends_with("_REGION") && name != "SSL_CERT_FILE" &&
               name != "GOOGLE_APPLICATION_CREDENTIALS" && name != backup::kHostVariable) {
      replace_text(text, value, "***");
      replace_text(text, percent_encode(value), "***");
    }
  }
  return text;
}

std::string Restic::variable(std::string_view name) const {
  const std::string prefix = std::string{name} + "=";
  for (const std::string& line : environment)
    if (line.starts_with(prefix)) return line.substr(prefix.size());
  return {};
}

Restic Restic::with_password(const std::string& password) const {
  Restic other = *this;
  std::erase_if(other.environment, [](const std::string& line) { return line.starts_with("RESTIC_PASSWORD="); });
  other.environment.push_back("RESTIC_PASSWORD=" + password);
  return other;
}

Result<std::string> Restic::call(const ResticCall& what) const {
  if (is_stopped()) return Refusal{Errc::fault, "restic was interrupted"};
  if (const Result<void> known = check_azure_suffix(*this); !known) return known.refusal();
  auto spec = restic_process(*this, what);
  if (!spec) return spec.refusal();
  const UniqueFd in{::memfd_create("restic-in", MFD_CLOEXEC)};
  const UniqueFd errors{::memfd_create("restic-errors", MFD_CLOEXEC)};
  const UniqueFd out{what.output_file.empty()
                         ? ::memfd_create("restic-out", MFD_CLOEXEC)
                         : ::open(what.output_file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
  if (!in || !errors || !out || !write_all(in.get(), what.input) || ::lseek(in.get(), 0, SEEK_SET) != 0)
    return Refusal{Errc::fault, "cannot start restic: " + std::generic_category().message(errno)};
  spec->in_fd = what.in_fd >= 0 ? what.in_fd : in.get();
  spec->out_fd = what.out_fd >= 0 ? what.out_fd : out.get();
  spec->err_fd = errors.get();
  const auto pid = spawn(*spec);
  if (!pid) return pid.refusal();
  const auto code = await_restic(*pid, errors.get(), what.is_long, is_stopped);
  if (!code) return code.refusal();
  if (*code != 0)
    return restic_refusal(*code, start_of_restic_output(errors.get(), kResticErrorBytesRead), environment);
  return what.output_file.empty() ? start_of_restic_output(out.get(), kResticOutputBytesMax) : std::string{};
}

Result<std::string> Restic::store(const std::string& folder, const std::vector<std::string>& entries,
                                  const std::string& tags, WallTime date, int in_fd) const {
  ResticCall storing{.words = {"backup", "--json", "--host", variable(backup::kHostVariable), "--tag", tags},
                     .is_long = true,
                     .folder = folder,
                     .in_fd = in_fd};
  storing.words.append_range(entries);
  if (date.ns > 0) storing.words.push_back("--time=" + restic_time(date));
  const auto printed = call(storing);
  if (!printed) return printed.refusal();
  const std::string lines = trimmed(*printed);
  std::string id = restic_text_field(json_or_null(lines.substr(lines.rfind('\n') + 1)), "snapshot_id");
  if (!backup::is_snapshot_id(id)) return Refusal{Errc::fault, "restic has not named the snapshot that it has stored"};
  if (id.size() == 64) return id;
  const auto found = snapshots({id});
  if (!found) return found.refusal();
  if (found->size() != 1) return Refusal{Errc::fault, "restic does not find its snapshot " + id};
  return found->front().id;
}

Result<std::vector<ResticSnapshot>> Restic::snapshots(const std::vector<std::string>& filter) const {
  ResticCall listing{.words = {"snapshots", "--json", "--no-lock"}, .is_long = true};
  listing.words.insert(listing.words.end(), filter.begin(), filter.end());
  const auto text = call(listing);
  if (!text) return text.refusal();
  const auto listed = read_json(*text, {.bytes = kResticOutputBytesMax, .values = 2'000'000});
  if (!listed) return Refusal{Errc::fault, "restic's list of snapshots cannot be read: " + listed.refusal().text};
  std::vector<ResticSnapshot> found;
  for (const nlohmann::json& each : *listed) {
    const auto field = [&each](const char* name) { return restic_text_field(each, name); };
    const auto at = parse_rfc3339(field("time"));
    if (!at || !backup::is_snapshot_id(field("id"))) continue;
    found.push_back({field("id"), field("hostname"), *at, {}});
    for (const nlohmann::json& tag : each.value("tags", nlohmann::json::array()))
      if (tag.is_string()) found.back().tags.insert(tag.get<std::string>());
    if (const nlohmann::json paths = each.value("paths", nlohmann::json::array());
        !paths.empty() && paths[0].is_string())
      found.back().path = paths[0].get<std::string>();
  }
  std::ranges::stable_sort(found, {}, &ResticSnapshot::at);
  return found;
}

}  // namespace skein
