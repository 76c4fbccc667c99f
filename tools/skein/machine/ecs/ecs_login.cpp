#include "tools/skein/machine/ecs/ecs_login.h"

#include "events/base/files.h"
#include "events/base/text_file.h"
#include "tools/skein/machine/ecs/ecs_flags.h"
#include "tools/skein/machine/ssh_client.h"

namespace skein::cli {
namespace {

constexpr std::chrono::seconds kFirstStart{180};
constexpr std::chrono::seconds kScriptLimit{300};

// -> the public half of the private key at `path`, which was copied to `copy`
Result<std::string> public_half(const std::string& path, const std::string& copy) {
  if (const auto beside = read_text_file(path + ".pub")) return *beside;
  const auto made = run({.words = {"ssh-keygen", "-y", "-P", "", "-f", copy}});
  if (!made) return made.refusal();
  if (made->code != 0) return invalid("cannot use the SSH key " + path + ": " + made->cause());
  return made->out;
}

// The user's key becomes the machine's own, so that a moved store works.
Result<void> copy_key(const MachineWork& work, const std::string& path) {
  const auto key = read_text_file(path);  // ssh refuses a key with the line ends of Windows
  if (!key) return invalid("--aliyunecs-ssh-keypath: " + key.refusal().text);
  const std::string own = work.folder() + "/id_rsa";
  if (auto kept = replace_file(own, *key); !kept) return kept;
  const auto open_half = public_half(path, own);
  return open_half ? replace_file(own + ".pub", *open_half) : open_half.refusal();
}

Result<void> import_key_pair(EcsSession& session, const std::string& public_key) {
  if (session.field("OwnKeyPair").empty()) {
    const std::string name = "skein-" + session.work.name() + "-" + new_ecs_token().substr(0, 8);
    if (auto noted = session.note("OwnKeyPair", name); !noted) return noted;
  }
  const auto imported =
      session.api.call("ImportKeyPair", {{"KeyPairName", session.field("OwnKeyPair")}, {"PublicKeyBody", public_key}});
  if (imported || imported.refusal().code == Errc::already_exists) return {};  // an earlier answer was lost
  return imported.refusal();
}

}  // namespace

Result<void> prepare_ecs_login(EcsSession& session) {
  const std::string given = session.field("SSHPrivateKeyPath");
  if (!given.empty())
    if (auto copied = copy_key(session.work, given); !copied) return copied;
  const auto key = session.work.public_key();
  if (!key) return key.refusal();
  const std::string line = key->substr(0, key->find_last_not_of("\r\n") + 1);
  return session.field("SSHLogin") == kLoginByOwnKey ? import_key_pair(session, line) : Result<void>{};
}

Result<void> put_key_on_instance(MachineWork& work, const SshAddress& address) {
  const auto key = work.public_key();
  if (!key) return key.refusal();
  return run_on_new_instance(work, address,
                             "umask 077\nmkdir -p ~/.ssh\ncat >> ~/.ssh/authorized_keys <<'END'\n" + *key + "\nEND\n");
}

Result<void> run_on_new_instance(MachineWork& work, const SshAddress& address, const std::string& script) {
  const SshClient client{address, work.name(), work.folder()};
  return work.wait_for({.what = "SSH", .limit = kFirstStart}, [&]() -> Result<void> {
    const auto done = client.run_script(script, kScriptLimit);
    if (done) return {};
    return done.refusal().code == Errc::unauthenticated ? not_yet(done.refusal().text) : done.refusal();
  });
}

Result<void> delete_ecs_key_pair(EcsSession& session) {
  const std::string name = session.field("OwnKeyPair");
  if (name.empty()) return {};
  const auto deleted = session.api.call("DeleteKeyPairs", {{"KeyPairNames", Json::array({name}).dump()}});
  if (!deleted && deleted.refusal().code != Errc::not_found) return deleted.refusal();
  return session.note("OwnKeyPair", "");
}

}  // namespace skein::cli
