#include "tools/skein/doctor/paths/certificate_reader.h"

#include "events/base/files.h"
#include "runtime/identity/certificate.h"

namespace skein::cli {

NodeCertificate read_certificate(const std::string& data_root, WallTime now) {
  using State = NodeCertificate::State;
  if (!read_file(data_root + "/swarm/node.json")) return {};
  const std::string folder = data_root + "/swarm/certificates";
  const std::string chain = read_text(folder + "/swarm-node.crt");
  const Result<PeerIdentity> identity = read_identity(chain);
  if (!identity) return {State::invalid, identity.refusal().text};
  if (now.ns > identity->valid_until.ns) return {State::expired, rfc3339(identity->valid_until)};
  if (now.ns < identity->valid_from.ns) return {State::not_yet_valid, rfc3339(identity->valid_from)};
  const Result<void> trusted = check_certificate(chain, read_text(folder + "/swarm-root-ca.crt"), now);
  return trusted ? NodeCertificate{} : NodeCertificate{State::invalid, trusted.refusal().text};
}

}  // namespace skein::cli
