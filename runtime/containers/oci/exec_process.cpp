#include "runtime/containers/oci/exec_process.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <nlohmann/json.hpp>
#include <sstream>

#include "runtime/containers/files/root_fs.h"
#include "runtime/containers/oci/capabilities.h"
#include "runtime/containers/oci/process_plan.h"
#include "runtime/containers/oci/user.h"

namespace skein {
namespace {

using nlohmann::json;
using Texts = std::vector<std::string>;

constexpr std::string_view kDenied = "permission denied";

std::string key_of(const std::string& entry) { return entry.substr(0, entry.find('=')); }

void replace_variable(Texts& env, const std::string& entry) {
  const auto same = std::find_if(env.begin(), env.end(), [&](const auto& e) { return key_of(e) == key_of(entry); });
  if (same == env.end())
    env.push_back(entry);
  else
    *same = entry;
}

std::string value_in(const Texts& env, const std::string& key) {
  for (const auto& entry : env)
    if (key_of(entry) == key && entry.size() > key.size()) return entry.substr(key.size() + 1);
  return {};
}

enum class Program : unsigned char { fine, missing, denied };

Program look_at(const std::string& root, const std::string& path) {
  const auto fd = open_in_root(root, path, O_PATH);
  struct stat info = {};
  if (!fd || ::fstat(fd.get(), &info) != 0) return Program::missing;
  return S_ISREG(info.st_mode) && (info.st_mode & 0111) != 0 ? Program::fine : Program::denied;
}

Refusal cannot_exec(const std::string& program, const std::string& why, Detail detail = Detail::none) {
  return {Errc::failed_precondition,
          "OCI runtime exec failed: exec failed: unable to start container process: exec: \"" + program + "\": " + why +
              ": unknown",
          detail};
}

Result<void> check_program(const std::string& program, const Texts& env, const std::string& dir,
                           const std::string& root) {
  if (program.find('/') != std::string::npos) {
    const auto found = look_at(root, program.front() == '/' ? program : dir + "/" + program);
    if (found == Program::denied) return cannot_exec(program, std::string{kDenied});
    if (found == Program::missing)
      return cannot_exec(program, "stat " + program + ": no such file or directory", Detail::no_such_program);
    return {};
  }
  std::istringstream dirs{value_in(env, "PATH")};
  bool denied = false;
  for (std::string each; std::getline(dirs, each, ':');) {
    const auto found = look_at(root, each + "/" + program);
    if (found == Program::fine) return {};
    denied = denied || found == Program::denied;
  }
  if (denied) return cannot_exec(program, std::string{kDenied});
  return cannot_exec(program, "executable file not found in $PATH", Detail::no_such_program);
}

// runc refuses a relative path, too; crun takes it from the root.
Result<void> check_directory(const std::string& dir, const std::string& root) {
  if (open_in_root(root, dir, O_PATH) || errno != ENOENT) return {};
  return Refusal{Errc::failed_precondition,
                 "OCI runtime exec failed: exec failed: unable to start container process: chdir to cwd (\"" + dir +
                     "\") set in config.json failed: no such file or directory: unknown"};
}

// A record without the size of /dev/shm may be of release 0.1, whose variables always include the user's home.
bool has_own_home(const ContainerRecord& container) {
  const auto sets_it = [](const auto& env) { return !value_in({env.begin(), env.end()}, "HOME").empty(); };
  return container.shm_bytes == 0 ? sets_it(container.task->spec().container().env()) : sets_it(container.env);
}

std::string root_of_processes(const Container& container) {
  return "/proc/" + std::to_string(container.init.pid) + "/root";
}

// Without a typed user, the container's user is looked up in its root file system without mounts, as at its start. If
// that fails, `process` is not changed.
Result<void> put_user(json& process, const std::string& typed, const Container& container) {
  const ContainerRecord& record = container.record;
  if (typed.empty() && record.user.empty()) return {};
  const AccountFiles accounts = read_accounts(typed.empty() ? container.dir + "/merged" : root_of_processes(container));
  if (typed.empty() && accounts.passwd.empty()) return {};
  const auto& groups = record.task->spec().container().groups();
  const auto user = resolve_user(typed.empty() ? record.user : typed, {groups.begin(), groups.end()}, accounts);
  if (!user) return typed.empty() ? Result<void>{} : user.refusal();
  process["user"] = {{"uid", user->uid}, {"gid", user->gid}};
  if (!user->additional_gids.empty()) process["user"]["additionalGids"] = user->additional_gids;
  if (has_own_home(record)) return {};
  auto env = process.value("env", Texts{});
  replace_variable(env, "HOME=" + user->home);
  process["env"] = env;
  return {};
}

}  // namespace

Result<void> give_privileges(json& process) {
  const auto all = effective_capabilities({"ALL"}, {});
  if (!all) return all.refusal();
  process["capabilities"] = {{"bounding", *all}, {"effective", *all}, {"permitted", *all}};
  return {};
}

Result<json> exec_process_of(json process, const ExecRequest& request, TerminalSize size, const Container& container) {
  if (auto put = put_user(process, request.user, container); !put) return put.refusal();
  const std::string root = root_of_processes(container);
  auto env = process.value("env", Texts{});
  if (request.tty) replace_variable(env, "TERM=xterm");
  for (const auto& entry : request.env) {
    if (entry.find('=') != std::string::npos)
      replace_variable(env, entry);
    else
      std::erase_if(env, [&](const auto& each) { return key_of(each) == entry; });
  }
  std::erase(env, "HOME=");  // crun then sets the user's, as runc does for an empty one
  if (!request.working_dir.empty()) process["cwd"] = request.working_dir;
  const auto dir = process.value("cwd", std::string{"/"});
  if (auto fine = check_directory(dir, root); !fine) return fine.refusal();
  if (auto fine = check_program(request.argv.front(), env, dir, root); !fine) return fine.refusal();
  if (request.privileged)
    if (auto given = give_privileges(process); !given) return given.refusal();
  process["args"] = request.argv;
  process["env"] = env;
  process["terminal"] = request.tty;
  process.erase("consoleSize");
  if (request.tty && size.rows > 0) process["consoleSize"] = {{"height", size.rows}, {"width", size.columns}};
  return process;
}

json check_process_of(json process, const Texts& argv, const Container& container) {
  (void)put_user(process, {}, container);
  process["args"] = argv;
  process["terminal"] = false;
  return process;
}

int refused_exit_code(const Refusal& refusal) { return refusal.detail == Detail::no_such_program ? 127 : 126; }

}  // namespace skein
