// EnrollClient: how this node gets its certificates from a manager elsewhere: the first by a join token, later ones by
// the one it has.
//
// Joining trusts nothing but the token: the swarm's root certificate is fetched from whoever answers at the address,
// kept only if the token's digest is its own, and the token shown only to somebody with a manager's certificate under
// that root. Secrets stay out of errors.
// Calls block, at most 20 seconds; stop() ends them from another thread, for good. Threads: any. Errors: unavailable
// (nobody there), invalid (another swarm's root, a token that is not good), or the manager's refusal.
#pragma once
#include <memory>
#include <string>

#include "events/base/result.h"
#include "events/proto/wire.pb.h"
#include "runtime/identity/join_token.h"
#include "runtime/identity/node_identity.h"

namespace skein {

class LiveCalls;

class EnrollClient {
 public:
  EnrollClient();
  ~EnrollClient();

  // The root of the swarm that the token is for.
  Result<std::string> fetch_root(const std::string& addr, const JoinToken& token);
  Result<wire::JoinReply> join(const std::string& addr, const std::string& root_pem, const wire::JoinRequest& request);
  Result<wire::Certificate> renew(const std::string& addr, const Credentials& mine, const std::string& csr_pem);
  // With a certificate that has expired, if an operator lets this node in again.
  Result<wire::Certificate> readmit(const std::string& addr, const Credentials& mine, const std::string& csr_pem);
  // Succeeds if another manager under these roots is at `addr`, and has a leader that a majority follows.
  // Needs no certificate of this node, and changes nothing there. Waits 7 seconds at most.
  Result<void> find_majority(const std::string& addr, const std::string& roots_pem);
  // The same; returns the roots that this manager trusts.
  Result<std::string> roots_of_majority(const std::string& addr, const std::string& roots_pem);
  void stop();

 private:
  const std::unique_ptr<LiveCalls> calls_;
};

}  // namespace skein
