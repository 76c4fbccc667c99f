// MachineCerts: the certificates by which clients and machines of one store know each other.
//
// One authority and one client certificate serve all machines of a store; a machine that was imported brings its own,
// with or without the key of its authority. Without it, its certificates stay as they are.
// They are made when first needed; a client certificate that ends soon is made anew without asking any machine.
// Any thread.
#pragma once
#include <string>
#include <vector>

#include "tools/skein/machine/machine_store.h"
#include "tools/skein/machine/machine_work.h"
#include "tools/skein/machine/remote_engine.h"

namespace skein::cli {

// Files of the user's own instead of those in certs/ (--tls-ca-cert ...); "": those.
struct CertPaths {
  std::string authority, authority_key, client, client_key;
};

class MachineCerts {
 public:
  MachineCerts(const MachineStore& store, const CertPaths& paths, std::string user);

  // Makes the authority and the client certificate unless they are there and valid. One caller at a time.
  Result<void> prepare(WallTime now) const;
  // Makes a new certificate for the clients. REQUIRES prepare().
  Result<void> renew_client(WallTime now) const;

  // Writes the machine's server.pem and server-key.pem, for `hosts`, unless a good one is there; and the copies that
  // clients read. REQUIRES prepare().
  Result<void> certify(MachineWork& work, const std::vector<std::string>& hosts) const;

  // What clients of this machine read; the copies are brought up to date if this store's authority is the machine's.
  Result<ClientTls> client_files(const MachineWork& work) const;

  // The key of the authority that the machine knows, in PEM; "": it is not this store's, nor was it imported.
  std::string authority_key_of(const MachineWork& work) const;

  // Refused: the machine was imported without the key of its authority, which a new certificate needs.
  Result<void> check_may_certify(const MachineWork& work) const;

  // In the folder of a machine that was imported without the key of its authority.
  static constexpr const char* kNoAuthorityKeyFile = "imported-without-ca-key";

 private:
  // An imported machine has the key of its authority in its folder.
  CertPaths paths_for(const std::string& folder) const;
  bool lacks_authority_key(const std::string& folder) const;
  Result<void> keep_client(const CertPaths& paths, WallTime now) const;
  Result<void> make_client(const CertPaths& paths, WallTime now) const;
  Result<void> copy_client_files(const std::string& folder) const;
  CertPaths paths_;
  std::string user_;
};

}  // namespace skein::cli
