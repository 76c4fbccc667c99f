#include "runtime/swarm/removal_watch.h"

#include "runtime/identity/certificate.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kAskForRemovalEvery{30};

}  // namespace

void RemovalWatch::leader_is_missing() {
  asker_.post([this] { ask_if_due(); });
}

void RemovalWatch::ask_if_due() {
  if (std::chrono::steady_clock::now() < due_) return;
  const auto status = parts_.role.status().get();
  const auto mine = parts_.identity.credentials();
  for (const wire::ManagerAddress& manager : status->file.managers) {
    if (manager.node_id() == mine->self.node_id) continue;
    const Result<void> checked = check_with(manager.addr(), *mine);
    if (!checked && checked.refusal().code == Errc::removed) parts_.on_removed(checked.refusal());
    if (checked || checked.refusal().code == Errc::removed) break;
  }
  due_ = std::chrono::steady_clock::now() + kAskForRemovalEvery;
}

// Compares the roots first, because managers log each refused request for a certificate.
Result<void> RemovalWatch::check_with(const std::string& addr, const Credentials& mine) const {
  const Result<std::string> roots = parts_.client.roots_of_majority(addr, mine.roots_pem);
  if (!roots) return roots.refusal();
  if (check_certificate(mine.cert_pem, *roots, WallTime{mine.self.valid_until.ns - kSecondNs})) return {};
  const auto request = make_certificate_request();
  if (!request) return request.refusal();
  const Result<wire::Certificate> issued = parts_.client.readmit(addr, mine, request->csr_pem);
  return issued ? Result<void>{} : issued.refusal();
}

}  // namespace skein
