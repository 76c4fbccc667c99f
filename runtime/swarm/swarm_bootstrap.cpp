#include "runtime/swarm/swarm_bootstrap.h"

#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <optional>
#include <vector>

#include "actors/plan/node/role_status.h"
#include "events/domain/cluster.h"
#include "runtime/identity/certificate.h"
#include "runtime/identity/join_token.h"
#include "runtime/identity/key_lock.h"
#include "runtime/identity/node_identity.h"
#include "runtime/identity/root_ca.h"
#include "runtime/swarm/node_addresses.h"
#include "runtime/system/host_address.h"
#include "runtime/wire/enroll/path_trouble.h"

namespace skein {
namespace {

constexpr std::chrono::milliseconds kFirstPause{50};
constexpr std::chrono::milliseconds kLongestPause{1000};
constexpr std::chrono::milliseconds kPatience{20'000};
constexpr const char* kNotSeenYet = "0.0.0.0";  // by a manager, who says where this machine is

std::string with_port(const std::string& remote) {
  const HostPort typed = split_host_port(remote);
  return join_host_port(typed.host, typed.port.empty() ? kManagerPort : typed.port);
}

Result<void> write_folder(const BootstrapParts& parts, const NodeFile& file, const Credentials& credentials) {
  std::error_code error;
  std::filesystem::remove_all(parts.dir, error);
  std::filesystem::create_directories(parts.dir, error);
  ::chmod(parts.dir.c_str(), 0700);
  if (auto identity = NodeIdentity::create(parts.dir + "/certificates", credentials, {}); !identity)
    return identity.refusal();
  return write_node_file(parts.dir + "/node.json", file);
}

Command founding(const BootstrapParts& parts, const SwarmInit& request, const NodeFile& file, const RootCa& root) {
  Command command;
  FoundCluster& found = *command.mutable_found_cluster();
  *found.mutable_spec() = request.spec;
  found.set_cluster_id(file.cluster_id);
  found.set_root_ca_cert_pem(root.cert_pem);
  found.set_root_ca_key(root.key_pem);
  found.set_worker_token(make_join_token(root.cert_pem, parts.rng));
  found.set_manager_token(make_join_token(root.cert_pem, parts.rng));
  if (request.auto_lock_managers) found.set_unlock_key(make_unlock_key(parts.rng));
  for (const std::string& pool : request.default_addr_pool) found.add_default_addr_pool(pool);
  found.set_subnet_size(request.subnet_size);
  found.set_data_path_port(request.data_path_port);
  found.set_node_id(file.node_id);
  found.mutable_node_spec()->set_role(MANAGER);
  found.mutable_node_spec()->set_availability(request.availability);
  *found.mutable_node_description() = parts.description;
  *found.mutable_node_description()->mutable_tls() = tls_info_of(root.cert_pem, root.cert_pem);
  found.set_node_addr(file.addr);
  found.set_manager_addr(file.manager_addr);
  return command;
}

std::int64_t certificate_life(const ClusterSpec& spec) {
  return spec.node_cert_expiry_ns() > 0 ? spec.node_cert_expiry_ns() : cluster::default_spec().node_cert_expiry_ns();
}

// A manager takes in a bounded number of machines at once, so many that come together have to wait.
template <class Ask>
auto ask_until_free(const Gate& gate, const Ask& ask) {
  auto pause = kFirstPause;
  auto reply = ask();
  for (auto waited = pause; !reply && reply.refusal().code == Errc::exhausted && waited < kPatience; waited += pause) {
    if (!gate.wait_for(pause)) break;
    pause = std::min(2 * pause, kLongestPause);
    reply = ask();
  }
  return reply;
}

Result<wire::JoinReply> ask_to_join(Enrollment& enrollment, const std::string& addr, const JoinToken& token,
                                    const wire::JoinRequest& request) {
  Result<std::string> root = ask_until_free(enrollment.gate, [&] { return enrollment.client.fetch_root(addr, token); });
  if (!root) return root.refusal();
  return ask_until_free(enrollment.gate, [&] { return enrollment.client.join(addr, *root, request); });
}

// The first that answers decides. If none does, the user is told what is wrong on the way to the last.
Result<wire::JoinReply> ask_to_join(Enrollment& enrollment, const std::vector<std::string>& remotes,
                                    const JoinToken& token, const wire::JoinRequest& request, const Clock& clock) {
  Result<wire::JoinReply> reply{Refusal{Errc::invalid, "at least 1 RemoteAddr is required to join"}};
  for (const std::string& remote : remotes) {
    reply = ask_to_join(enrollment, with_port(remote), token, request);
    if (!reply && enrollment.gate.is_closed()) return plan::shutting_down();
    if (reply || reply.refusal().code != Errc::unavailable) return reply;
  }
  if (remotes.empty()) return reply;
  const std::string last = with_port(remotes.back());
  const std::optional<std::string> why = why_unreachable(last, look_at_manager(last, clock));
  return why ? Refusal{Errc::unavailable, *why} : reply.refusal();
}

}  // namespace

Result<Command> found_swarm(const BootstrapParts& parts, const SwarmInit& request) {
  Result<NodeFile> file = place_node({}, {request.listen_addr, request.advertise_addr, request.data_path_addr}, {});
  if (!file) return file.refusal();
  Result<RootCa> root = make_root_ca(parts.clock.now());
  if (!root) return root.refusal();
  Result<CertificateRequest> asked = make_certificate_request();
  if (!asked) return asked.refusal();
  Result<std::string> node_id = node_id_of_request(asked->csr_pem);
  if (!node_id) return node_id.refusal();
  file->node_id = *node_id;
  file->cluster_id = random_id(parts.rng);
  file->founding = true;
  Result<std::string> certificate = issue_certificate(*root, asked->csr_pem, {*node_id, file->cluster_id, MANAGER},
                                                      certificate_life(request.spec), parts.clock.now());
  if (!certificate) return certificate.refusal();
  Result<void> written = write_folder(parts, *file, {asked->key_pem, *certificate, root->cert_pem, {}});
  if (!written) return written.refusal();
  return founding(parts, request, *file, *root);
}

Result<NodeRole> join_swarm(const BootstrapParts& parts, const SwarmJoin& request, Enrollment& enrollment) {
  Result<JoinToken> token = parse_join_token(request.join_token);
  if (!token) return token.refusal();
  Result<CertificateRequest> asked = make_certificate_request();
  if (!asked) return asked.refusal();
  Result<std::string> node_id = node_id_of_request(asked->csr_pem);
  if (!node_id) return node_id.refusal();
  const TypedAddresses typed{request.listen_addr, request.advertise_addr, request.data_path_addr};
  Result<NodeFile> file = place_node({}, typed, typed.advertise.empty() ? kNotSeenYet : "");
  if (!file) return file.refusal();  // before anybody is asked: he would have a node that never comes
  wire::JoinRequest join;
  join.set_join_token(request.join_token);
  join.set_csr_pem(asked->csr_pem);
  join.set_node_id(*node_id);
  join.set_availability(request.availability);
  *join.mutable_description() = parts.description;
  if (!typed.advertise.empty()) join.set_addr(file->addr);
  const Result<wire::JoinReply> reply = ask_to_join(enrollment, request.remote_addrs, *token, join, parts.clock);
  if (!reply) return reply.refusal();
  file = place_node({}, typed, reply->addr());
  if (!file) return file.refusal();
  file->node_id = *node_id;
  file->cluster_id = reply->cluster_id();
  file->is_behind_nat = typed.advertise.empty() && typed.data_path.empty() && file->interface.empty();
  file->managers.assign(reply->managers().begin(), reply->managers().end());
  Result<void> written = write_folder(
      parts, *file, {asked->key_pem, reply->certificate().cert_pem(), reply->certificate().root_ca_cert_pem(), {}});
  if (!written) return written.refusal();
  return reply->role();
}

std::string why_managers_are_silent(const std::vector<wire::ManagerAddress>& managers, const Clock& clock) {
  constexpr std::size_t kManagersTried = 5;  // each may take some seconds
  for (std::size_t i = 0; i < std::min(managers.size(), kManagersTried); ++i) {
    const std::string& addr = managers[i].addr();
    if (auto why = why_unreachable(addr, look_at_manager(addr, clock))) return "\n" + *std::move(why);
  }
  return {};
}

}  // namespace skein
