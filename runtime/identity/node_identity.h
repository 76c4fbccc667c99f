// NodeIdentity: this node's key, its certificate and the roots it trusts, on disk and in memory.
//
//   <dir>/swarm-node.key       PKCS #8; encrypted while the swarm is auto-locked (key_lock.h)
//   <dir>/swarm-node.crt       the certificate, then what stands between it and a root
//   <dir>/swarm-root-ca.crt    the roots, one after another
//
// Files are 0600 and replaced atomically. A new key is written beside the old one before its certificate is, and the
// old one is dropped after: whatever a crash leaves, one key fits the certificate (reading picks it).
// Is not: who asks for certificates (renewal.h), who gives them (root_ca.h).
// Threads: any; credentials are immutable, so a reader keeps what it took. Listeners are called by whoever changed it.
// Errors: Errc::fault names the damaged file; Errc::unauthenticated: the pass phrase does not open the node's key.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "events/base/clock.h"
#include "events/base/result.h"
#include "runtime/identity/certificate.h"
#include "runtime/system/mutex.h"
#include "runtime/system/published.h"

namespace skein {

struct Credentials {
  std::string key_pem;    // secret, in the clear
  std::string cert_pem;   // chain
  std::string roots_pem;  // whom to trust
  PeerIdentity self;      // what cert_pem says
};

Refusal damaged_identity_file(const std::string& path);

class NodeIdentity {
 public:
  using Listener = std::function<void(const std::shared_ptr<const Credentials>&)>;

  // Whether `dir` holds an identity, and whether it takes a pass phrase to read it.
  static bool exists(const std::string& dir);
  static bool is_locked(const std::string& dir);
  // `pass_phrase` is used only if the key is encrypted, and then for all later ones.
  static Result<std::unique_ptr<NodeIdentity>> open(const std::string& dir, const std::string& pass_phrase);
  // The first certificate of this node; whatever `dir` held is replaced.
  static Result<std::unique_ptr<NodeIdentity>> create(const std::string& dir, const Credentials& first,
                                                      const std::string& pass_phrase);

  std::shared_ptr<const Credentials> credentials() const { return credentials_.get(); }

  // Another certificate for this node, with its key. Refused, and nothing changed: another node or swarm, a key that is
  // not the certificate's, not to be trusted by roots_pem at `now`. `self` is filled in here.
  Result<void> replace(Credentials next, WallTime now);
  Result<void> set_roots(const std::string& roots_pem);          // invalid: no certificates
  Result<void> set_pass_phrase(const std::string& pass_phrase);  // empty: the key lies in the clear from now on

  // Called after each change, with the new credentials, for as long as this object exists. It must not change them.
  void on_change(Listener listener);

 private:
  NodeIdentity(std::string dir, std::string pass_phrase) : dir_{std::move(dir)}, pass_phrase_{std::move(pass_phrase)} {}
  Result<void> write_key(const std::string& keys_pem) const REQUIRES(changing_);
  Result<void> write(const Credentials& next, const std::string& old_key_pem) const REQUIRES(changing_);
  void publish(Credentials next) REQUIRES(changing_);

  const std::string dir_;
  Mutex changing_;                                 // held while files are written; readers do not take it
  std::string pass_phrase_ GUARDED_BY(changing_);  // secret
  std::vector<Listener> listeners_ GUARDED_BY(changing_);
  Published<Credentials> credentials_;
};

}  // namespace skein
