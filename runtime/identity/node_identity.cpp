#include "runtime/identity/node_identity.h"

#include <openssl/crypto.h>
#include <sys/stat.h>

#include <filesystem>
#include <utility>

#include "events/store/disk_file.h"
#include "runtime/identity/openssl.h"

namespace skein {
namespace {

constexpr const char* kIdentityRemedy = "; restore it from a backup, or make this node leave the swarm and join again";

std::string key_file(const std::string& dir) { return dir + "/swarm-node.key"; }
std::string cert_file(const std::string& dir) { return dir + "/swarm-node.crt"; }
std::string roots_file(const std::string& dir) { return dir + "/swarm-root-ca.crt"; }

// Of all keys in `pem`, the one the certificate was made for; empty: none.
std::string key_of_certificate(const std::string& pem, const std::string& pass_phrase, const std::string& cert_pem) {
  const auto certs = openssl::read_certificates(cert_pem);
  if (certs.empty()) return {};
  for (const auto& key : openssl::read_keys(pem, pass_phrase))
    if (EVP_PKEY_eq(X509_get0_pubkey(certs.front().get()), key.get()) == 1) return openssl::to_pem(key.get());
  return {};
}

bool is_encrypted(const std::string& pem) { return pem.find("BEGIN ENCRYPTED PRIVATE KEY") != std::string::npos; }

Result<std::string> read_identity_file(const std::string& path) {
  Result<std::string> text = read_whole_file(path);
  if (text) return text;
  return Refusal{text.refusal().code, text.refusal().text + kIdentityRemedy};
}

Result<Credentials> read_all(const std::string& dir, const std::string& pass_phrase) {
  auto keys = read_identity_file(key_file(dir));
  if (!keys) return keys.refusal();
  auto cert = read_identity_file(cert_file(dir));
  if (!cert) return cert.refusal();
  auto roots = read_identity_file(roots_file(dir));
  if (!roots) return roots.refusal();
  auto self = read_identity(*cert);
  if (!self) return damaged_identity_file(cert_file(dir));
  if (openssl::read_certificates(*roots).empty()) return damaged_identity_file(roots_file(dir));
  const std::string key = key_of_certificate(*keys, pass_phrase, *cert);
  if (key.empty() && is_encrypted(*keys)) return Refusal{Errc::unauthenticated, "invalid key"};
  if (key.empty()) return damaged_identity_file(key_file(dir));
  return Credentials{key, *std::move(cert), *std::move(roots), *std::move(self)};
}

}  // namespace

Refusal damaged_identity_file(const std::string& path) { return {Errc::fault, path + " is damaged" + kIdentityRemedy}; }

bool NodeIdentity::exists(const std::string& dir) { return std::filesystem::exists(cert_file(dir)); }

bool NodeIdentity::is_locked(const std::string& dir) {
  const auto keys = read_whole_file(key_file(dir));
  return keys && is_encrypted(*keys);
}

Result<std::unique_ptr<NodeIdentity>> NodeIdentity::open(const std::string& dir, const std::string& pass_phrase) {
  auto read = read_all(dir, pass_phrase);
  if (!read) return read.refusal();
  std::unique_ptr<NodeIdentity> identity{new NodeIdentity{dir, is_locked(dir) ? pass_phrase : std::string{}}};
  identity->credentials_.set(*std::move(read));
  return identity;
}

Result<std::unique_ptr<NodeIdentity>> NodeIdentity::create(const std::string& dir, const Credentials& first,
                                                           const std::string& pass_phrase) {
  std::error_code error;
  std::filesystem::create_directories(dir, error);
  if (error || ::chmod(dir.c_str(), 0700) != 0) return Refusal{Errc::fault, "cannot create " + dir};
  auto self = read_identity(first.cert_pem);
  if (!self) return self.refusal();
  NodeIdentity identity{dir, pass_phrase};
  const MutexLock lock{identity.changing_};
  if (auto written = identity.write(first, {}); !written) return written.refusal();
  return open(dir, pass_phrase);
}

Result<void> NodeIdentity::replace(Credentials next, WallTime now) {
  const MutexLock lock{changing_};
  const auto current = credentials();
  auto self = read_identity(next.cert_pem);
  if (!self) return self.refusal();
  if (self->node_id != current->self.node_id || self->cluster_id != current->self.cluster_id)
    return Refusal{Errc::invalid, "the new certificate belongs to another node"};
  if (key_of_certificate(next.key_pem, {}, next.cert_pem).empty())
    return Refusal{Errc::invalid, "the new certificate does not match this node's key"};
  if (auto trusted = check_certificate(next.cert_pem, next.roots_pem, now); !trusted) return trusted;
  if (auto written = write(next, current->key_pem); !written) return written;
  next.self = *std::move(self);
  publish(std::move(next));
  return {};
}

Result<void> NodeIdentity::set_roots(const std::string& roots_pem) {
  const MutexLock lock{changing_};
  Credentials next = *credentials();
  if (next.roots_pem == roots_pem) return {};
  if (openssl::read_certificates(roots_pem).empty()) return Refusal{Errc::invalid, "no valid root certificate found"};
  if (auto written = replace_file(roots_file(dir_), roots_pem); !written) return written;
  next.roots_pem = roots_pem;
  publish(std::move(next));
  return {};
}

Result<void> NodeIdentity::set_pass_phrase(const std::string& pass_phrase) {
  const MutexLock lock{changing_};
  if (pass_phrase == pass_phrase_) return {};
  const std::string before = std::exchange(pass_phrase_, pass_phrase);
  auto written = write_key(credentials()->key_pem);
  if (!written) pass_phrase_ = before;
  return written;
}

void NodeIdentity::on_change(Listener listener) {
  const MutexLock lock{changing_};
  listeners_.push_back(std::move(listener));
}

// `keys_pem`: in the clear. Each key is a PEM block of its own, encrypted or not.
Result<void> NodeIdentity::write_key(const std::string& keys_pem) const {
  std::string text;
  for (const auto& key : openssl::read_keys(keys_pem)) text += openssl::to_pem(key.get(), pass_phrase_);
  if (text.empty()) return openssl::fault("the node's key");
  return replace_file(key_file(dir_), text);
}

Result<void> NodeIdentity::write(const Credentials& next, const std::string& old_key_pem) const {
  if (auto written = replace_file(roots_file(dir_), next.roots_pem); !written) return written;
  if (auto written = write_key(next.key_pem + old_key_pem); !written) return written;
  if (auto written = replace_file(cert_file(dir_), next.cert_pem); !written) return written;
  return old_key_pem.empty() ? Result<void>{} : write_key(next.key_pem);
}

void NodeIdentity::publish(Credentials next) {
  credentials_.set(std::move(next));
  for (const Listener& listener : listeners_) listener(credentials());
}

}  // namespace skein
