#include "tools/skein/machine/machine_certs.h"

#include <filesystem>

#include "events/base/files.h"
#include "runtime/identity/tls_certificate.h"

namespace skein::cli {
namespace {

constexpr std::int64_t kRenewBeforeNs = 30LL * 24 * 3600 * kSecondNs;

bool ends_soon(const std::string& pem, WallTime now) { return end_of_certificate(pem).ns - now.ns < kRenewBeforeNs; }

Result<void> write_pair(const std::string& cert_path, const std::string& key_path, const Result<TlsPair>& pair) {
  if (!pair) return pair.refusal();
  if (auto written = replace_file(key_path, pair->key_pem); !written) return written;
  return replace_file(cert_path, pair->cert_pem);
}

std::string chosen(const std::string& own, const std::string& standard) { return own.empty() ? standard : own; }

}  // namespace

MachineCerts::MachineCerts(const MachineStore& store, const CertPaths& paths, std::string user)
    : paths_{chosen(paths.authority, store.root() + "/certs/ca.pem"),
             chosen(paths.authority_key, store.root() + "/certs/ca-key.pem"),
             chosen(paths.client, store.root() + "/certs/cert.pem"),
             chosen(paths.client_key, store.root() + "/certs/key.pem")},
      user_{std::move(user)} {}

Result<void> MachineCerts::prepare(WallTime now) const {
  for (const std::string* path : {&paths_.authority, &paths_.client}) {
    std::error_code error;
    std::filesystem::create_directories(std::filesystem::path{*path}.parent_path(), error);
    if (error) return Refusal{Errc::fault, "cannot make the folder of " + *path + ": " + error.message()};
  }
  const std::string authority = read_text(paths_.authority);
  if (authority.empty()) {
    auto made = write_pair(paths_.authority, paths_.authority_key, make_tls_authority(user_ + " machines", now));
    if (!made) return made;
  } else if (end_of_certificate(authority) < now) {
    return Refusal{Errc::failed_precondition,
                   "the certificate authority " + paths_.authority +
                       " has expired. Move it away, then type: skein machine regenerate-certs -f NAME..."};
  }
  return keep_client(paths_, now);
}

Result<void> MachineCerts::renew_client(WallTime now) const { return make_client(paths_, now); }

Result<void> MachineCerts::keep_client(const CertPaths& paths, WallTime now) const {
  const std::string client = read_text(paths.client);
  const bool is_good = !ends_soon(client, now) && is_certificate_for(client, read_text(paths.authority), {});
  return is_good ? Result<void>{} : make_client(paths, now);
}

Result<void> MachineCerts::make_client(const CertPaths& paths, WallTime now) const {
  const TlsPair authority{read_text(paths.authority), read_text(paths.authority_key)};
  return write_pair(paths.client, paths.client_key, issue_tls_certificate(authority, {.name = user_}, now));
}

CertPaths MachineCerts::paths_for(const std::string& folder) const {
  if (!std::filesystem::exists(folder + "/ca-key.pem")) return paths_;
  return {folder + "/ca.pem", folder + "/ca-key.pem", folder + "/cert.pem", folder + "/key.pem"};
}

// A machine may come back to the store of its authority.
bool MachineCerts::lacks_authority_key(const std::string& folder) const {
  return std::filesystem::exists(folder + "/" + kNoAuthorityKeyFile) &&
         !std::filesystem::exists(folder + "/ca-key.pem") &&
         read_text(folder + "/ca.pem") != read_text(paths_.authority);
}

Result<void> MachineCerts::check_may_certify(const MachineWork& work) const {
  if (!lacks_authority_key(work.folder())) return {};
  return Refusal{
      Errc::failed_precondition,
      "the machine was imported without the key of its certificate authority, so this computer cannot give it "
      "a new certificate. On the computer that exported it, type: skein machine regenerate-certs " +
          work.name() + "; then export it again. With export --with-ca-key, this computer can do it, too"};
}

std::string MachineCerts::authority_key_of(const MachineWork& work) const {
  const CertPaths paths = paths_for(work.folder());
  const bool is_its = read_text(paths.authority) == read_text(work.folder() + "/ca.pem");
  return is_its ? read_text(paths.authority_key) : "";
}

Result<void> MachineCerts::certify(MachineWork& work, const std::vector<std::string>& hosts) const {
  const WallTime now = work.around().now();
  const std::string server = work.folder() + "/server.pem", held = read_text(server);
  if (auto may = check_may_certify(work); !may) {
    const bool is_good =
        now < end_of_certificate(held) && is_certificate_for(held, read_text(work.folder() + "/ca.pem"), hosts);
    return is_good ? Result<void>{} : may;
  }
  const CertPaths paths = paths_for(work.folder());
  const TlsPair authority{read_text(paths.authority), read_text(paths.authority_key)};
  if (ends_soon(held, now) || !is_certificate_for(held, authority.cert_pem, hosts)) {
    auto made = write_pair(server, work.folder() + "/server-key.pem",
                           issue_tls_certificate(authority, {.name = work.name(), .hosts = hosts}, now));
    if (!made) return made;
  }
  return paths.client == paths_.client ? copy_client_files(work.folder()) : keep_client(paths, now);
}

Result<ClientTls> MachineCerts::client_files(const MachineWork& work) const {
  const ClientTls files{work.folder() + "/ca.pem", work.folder() + "/cert.pem", work.folder() + "/key.pem"};
  const std::string authority = read_text(files.authority);
  if (authority.empty())
    return Refusal{Errc::failed_precondition,
                   "there are no certificates for this machine yet; type: skein machine provision " + work.name()};
  const CertPaths paths = paths_for(work.folder());
  if (paths.client != paths_.client) {
    if (auto kept = keep_client(paths, work.around().now()); !kept) return kept.refusal();
  } else if (authority == read_text(paths_.authority) && read_text(files.certificate) != read_text(paths_.client)) {
    if (auto copied = copy_client_files(work.folder()); !copied) return copied.refusal();
  }
  return files;
}

Result<void> MachineCerts::copy_client_files(const std::string& folder) const {
  if (auto copied = replace_file(folder + "/ca.pem", read_text(paths_.authority)); !copied) return copied;
  if (auto copied = replace_file(folder + "/key.pem", read_text(paths_.client_key)); !copied) return copied;
  return replace_file(folder + "/cert.pem", read_text(paths_.client));
}

}  // namespace skein::cli
