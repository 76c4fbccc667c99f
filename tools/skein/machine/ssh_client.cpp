#include "tools/skein/machine/ssh_client.h"

#include <sys/stat.h>

#include <string_view>

namespace skein::cli {
namespace {

constexpr int kNoConnection = 255;
constexpr std::string_view kChangedKey = "REMOTE HOST IDENTIFICATION HAS CHANGED";
constexpr std::string_view kReason = "reason of the failure: ";  // by fail() in host_setup.sh

// ssh itself refuses such a key, but says so only where nobody looks.
bool is_open_to_others(const std::string& path) {
  struct stat about {};
  return ::stat(path.c_str(), &about) == 0 && (about.st_mode & (S_IRWXG | S_IRWXO)) != 0;
}

// What ssh itself said last; "": nothing. The programs there write to the same place.
std::string words_of_ssh(const std::string& err) {
  std::string said = last_line(err);
  for (const char* begin : {"ssh: ", "Connection ", "banner exchange: ", "kex_exchange", "Received disconnect"})
    if (said.starts_with(begin)) return said;
  return {};
}

// May have several lines. "": it gave none.
std::string reason_of_script(const std::string& err) {
  const std::size_t at = err.rfind(kReason);
  if (at == std::string::npos) return {};
  const std::size_t begin = at + kReason.size();
  return err.substr(begin, err.find_last_not_of(" \r\n\t") + 1 - begin);
}

std::string end_of_output(const Ended& ended) {
  const std::string said = ended.err.empty() ? last_line(ended.out) : "";
  return said.empty() ? ended.cause() : said;
}

}  // namespace

std::vector<std::string> SshClient::settings() const {
  std::vector<std::string> out{"ConnectTimeout=10",
                               "ControlMaster=no",
                               "ControlPath=none",
                               "LogLevel=ERROR",
                               "ServerAliveInterval=60",
                               "StrictHostKeyChecking=accept-new",
                               "GlobalKnownHostsFile=/dev/null",
                               "HashKnownHosts=no",
                               "UpdateHostKeys=no",
                               "UserKnownHostsFile=\"" + folder_ + "/known_hosts\"",
                               "HostKeyAlias=" + machine_};
  if (address_.password.empty()) out.emplace_back("PasswordAuthentication=no");
  if (!address_.key_path.empty())
    out.insert(out.end(), {"IdentitiesOnly=yes", "IdentityFile=\"" + address_.key_path + "\""});
  return out;
}

std::vector<std::string> SshClient::line(const std::vector<std::string>& words) const {
  std::vector<std::string> out{"ssh", "-F", "/dev/null"};
  for (const std::string& each : settings()) out.insert(out.end(), {"-o", each});
  out.insert(out.end(), {"-p", std::to_string(address_.port), "-l", address_.user, address_.host});
  out.insert(out.end(), words.begin(), words.end());
  return out;
}

std::string SshClient::config_block() const {
  std::string out = "Host " + machine_ + "\n  HostName " + address_.host + "\n  Port " + std::to_string(address_.port) +
                    "\n  User " + address_.user + "\n";
  for (const std::string& each : settings()) {
    const std::size_t equals = each.find('=');
    out += "  " + each.substr(0, equals) + " " + each.substr(equals + 1) + "\n";
  }
  return out;
}

Refusal SshClient::fault_there(const Ended& ended) const {
  if (const std::string reason = reason_of_script(ended.err); !reason.empty()) return {Errc::fault, reason};
  const std::string said = end_of_output(ended);
  const bool is_warning = said.find("unable to resolve host") != std::string::npos;  // which sudo writes besides
  if (address_.user == "root" || is_warning || said.find("sudo: ") == std::string::npos) return {Errc::fault, said};
  return {Errc::unauthenticated, "the user " + address_.user + " needs sudo without a password (" + said + ")"};
}

Refusal SshClient::explained(const Ended& ended) const {
  const std::string where = address_.user + "@" + address_.host + ":" + std::to_string(address_.port);
  if (!ended.in_time) return {Errc::unavailable, where + " did not answer in time"};
  if (ended.code != kNoConnection) return fault_there(ended);
  if (ended.err.find(kChangedKey) != std::string::npos || ended.err.find("verification failed") != std::string::npos)
    return {Errc::unauthenticated, "the SSH host key of " + where +
                                       " is not the one of the first contact: another host may answer in its place. If "
                                       "you know why it has changed, remove " +
                                       folder_ + "/known_hosts"};
  if (ended.err.find("Permission denied") != std::string::npos)
    return {Errc::unauthenticated,
            where + " does not accept " +
                (address_.key_path.empty() ? "any of your SSH keys" : "the SSH key " + address_.key_path)};
  const std::string said = words_of_ssh(ended.err);
  return {Errc::unavailable, said.empty() ? "the connection to " + where + " was lost" : said};
}

Result<std::string> SshClient::run(const Call& call) const {
  if (is_open_to_others(address_.key_path))
    return Refusal{Errc::unauthenticated,
                   "others may read the SSH key " + address_.key_path + "; type: chmod 600 " + address_.key_path};
  Subprocess program{.words = line({call.command}),
                     .input = call.input,
                     .input_file = call.input_file,
                     .limit = call.limit,
                     .progress = call.progress};
  // No user looks at it, so a cable that was cut has to be noticed.
  program.words.insert(program.words.begin() + 1, {"-o", "ServerAliveInterval=5", "-o", "ServerAliveCountMax=4"});
  if (address_.password.empty()) {
    program.words.insert(program.words.begin() + 1, {"-o", "BatchMode=yes"});
  } else {  // by the environment, which only the user and root can read
    program.words.insert(program.words.begin(), {"sshpass", "-e"});
    program.variables = {"SSHPASS=" + address_.password};
  }
  const auto ended = ::skein::cli::run(program);
  if (!ended) return ended.refusal();
  if (ended->code != 0) return explained(*ended);
  return ended->out;
}

Result<std::string> SshClient::run_as_root(Call call) const {
  if (address_.user == "root") return run(call);
  call.command = "sudo -n -- sh -c " + shell_quoted(call.command);
  return run(call);
}

Result<std::string> SshClient::run_script(const std::string& script, std::chrono::seconds limit) const {
  return run_as_root({.command = "sh -s", .input = script, .limit = limit});
}

std::string shell_quoted(const std::string& text) {
  std::string out = "'";
  for (const char c : text) out += c == '\'' ? std::string{"'\\''"} : std::string{c};
  return out + "'";
}

}  // namespace skein::cli
