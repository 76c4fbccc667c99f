#include "tests/runtime/wire/loopback.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <utility>

#include "events/base/check.h"
#include "events/base/files.h"

namespace skein {

WallTime now() {
  const auto since = std::chrono::system_clock::now().time_since_epoch();
  return {std::chrono::duration_cast<std::chrono::nanoseconds>(since).count()};
}

std::string object_id(char letter) { return std::string(25, letter); }

std::string loopback() {
  const int pid = ::getpid();
  return "127." + std::to_string(1 + (pid >> 16) % 250) + "." + std::to_string((pid >> 8) % 256) + "." +
         std::to_string(1 + pid % 254);
}

// gRPC names its threads; those of pools have the name of the process.
void NotingEndpoint::deliver(std::vector<raft::Message> messages) {
  is_on_grpc_thread = read_text("/proc/thread-self/comm") != read_text("/proc/self/comm");
  for (raft::Message& message : messages) delivered.add(std::move(message));
}

void NotingEndpoint::take_forwarded(Command command, const Caller& caller, std::function<void(const Outcome&)> reply) {
  if (command.id() == "slow") return owed.add(std::move(reply));
  Outcome outcome;
  outcome.set_command_id(command.id());
  outcome.set_text(caller.principal + " by " + caller.via);
  reply(outcome);
}

FromAgentSink NotingEndpoint::attend(const std::string& node_id, ToAgentSink answers) {
  auto said = std::make_shared<NotingSink<wire::FromAgent>>();
  sessions.add({node_id, std::move(answers), said});
  return said;
}

TestSwarm::TestSwarm(std::string cluster_id) : cluster_id_{std::move(cluster_id)} {
  Result<RootCa> root = make_root_ca(now());
  CHECK(root);
  root_ = *std::move(root);
  roots_pem_ = root_.cert_pem;
}

void TestSwarm::replace_root() {
  Result<RootCa> next = make_root_ca(now());
  CHECK(next);
  Result<std::string> cross = cross_sign(*next, root_, now());
  CHECK(cross);
  root_ = *std::move(next);
  root_.cross_pem = *std::move(cross);
  roots_pem_ += root_.cert_pem;
}

Result<std::string> TestSwarm::certify(const std::string& csr_pem, const std::string& node_id, NodeRole role,
                                       std::chrono::seconds life, const IssuedAt& issued) const {
  const std::int64_t life_ns = std::chrono::nanoseconds{life}.count();
  return issue_certificate(root_, csr_pem, {node_id, cluster_id_, role, issued}, life_ns, now());
}

std::shared_ptr<const Credentials> TestSwarm::issue(const std::string& node_id, NodeRole role,
                                                    std::chrono::seconds life, const IssuedAt& issued) const {
  Result<CertificateRequest> request = make_certificate_request();
  CHECK(request);
  Result<std::string> cert = certify(request->csr_pem, node_id, role, life, issued);
  CHECK(cert);
  Result<PeerIdentity> self = read_identity(*cert);
  CHECK(self);
  return std::make_shared<const Credentials>(Credentials{request->key_pem, *cert, roots_pem_, *self});
}

Result<wire::TrustReply> OpenGate::trust() {
  wire::TrustReply reply;
  reply.set_root_ca_cert_pem(swarm_.root().cert_pem);
  return reply;
}

Result<wire::JoinReply> OpenGate::join(const wire::JoinRequest& request, const std::string& seen_addr) {
  joined.add(request);
  Result<std::string> cert = swarm_.certify(request.csr_pem(), request.node_id(), WORKER);
  if (!cert) return cert.refusal();
  wire::JoinReply reply;
  reply.set_cluster_id(swarm_.cluster_id());
  reply.set_role(WORKER);
  reply.set_addr(request.addr().empty() ? seen_addr : request.addr());
  reply.mutable_certificate()->set_cert_pem(*cert);
  reply.mutable_certificate()->set_root_ca_cert_pem(swarm_.root().cert_pem);
  return reply;
}

Host::Host(const TestSwarm& swarm, char letter, std::shared_ptr<Enroller> its_enroller)
    : id{object_id(letter)}, credentials{swarm.issue(id, MANAGER)}, enroller{std::move(its_enroller)} {}

void Host::start(int port) {
  auto started = WireServer::start({.listen = loopback() + ":" + std::to_string(port),
                                    .credentials = credentials.source(),
                                    .endpoint = [this] { return endpoint; },
                                    .enroller = enroller,
                                    .revocations = revocations,
                                    .clock = clock,
                                    .versions = versions,
                                    .heard = heard});
  ASSERT_TRUE(started) << started.refusal().text;
  server = *std::move(started);
}

void Host::fold(const std::string& node_id, const std::function<void(Node&)>& edit, LogIndex revision) {
  auto node = std::make_shared<Node>();
  node->set_id(node_id);
  node->set_revision(revision.value());
  node->set_updated_at_ns(now().ns);
  edit(*node);
  revocations->follow({Aggregate::node, node_id, false, NodePtr{std::move(node)}});
}

void Host::remove(const std::string& node_id) { revocations->follow({Aggregate::node, node_id, true, NodePtr{}}); }

RaftPeer peer(const std::string& id, const std::string& addr) {
  RaftPeer out;
  out.set_id(id);
  out.set_addr(addr);
  return out;
}

raft::Message heartbeat(const std::string& from, const std::string& to, std::uint64_t term) {
  raft::Message out;
  out.head.set_from(from);
  out.head.set_to(to);
  out.head.set_term(term);
  out.head.set_wall_ns(1);
  out.head.mutable_heartbeat();
  return out;
}

}  // namespace skein
