// swarm ca: shows the swarm's root certificate, or replaces it and waits until every node has one of the new root.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <iterator>
#include <memory>
#include <ostream>

#include "events/base/text_file.h"
#include "runtime/images/digest.h"
#include "tools/skein/client/swarm_update.h"
#include "tools/skein/flags/cluster_flags.h"

namespace skein::cli {
namespace {

constexpr std::chrono::milliseconds kRotationEvery{200};

struct CaFlags {
  std::string cert_file, key_file;
  bool rotate = false, detach = false, quiet = false;
  std::shared_ptr<ClusterFlags> spec;
};

struct RotationProgress {
  std::string digest;
  std::size_t certificates = 0, roots = 0, nodes = 0;
  bool done = false;
  bool operator==(const RotationProgress&) const = default;
};

Result<RotationProgress> look(EngineClient& engine) {
  const auto swarm = engine.get("/swarm");
  if (!swarm) return swarm.refusal();
  const auto nodes = engine.get("/nodes");
  if (!nodes) return nodes.refusal();
  const Json& wanted = (*swarm)["TLSInfo"];
  const auto same = [&](const Json& node, const char* key) {
    return node["Description"].value("TLSInfo", Json::object()).value(key, Json()) == wanted.value(key, Json());
  };
  RotationProgress seen{.digest = images::sha256_of(wanted.value("TrustRoot", std::string{})), .nodes = nodes->size()};
  for (const Json& node : *nodes) {
    if (same(node, "CertIssuerPublicKey") && same(node, "CertIssuerSubject")) ++seen.certificates;
    if (same(node, "TrustRoot")) ++seen.roots;
  }
  seen.done =
      !(*swarm)["RootRotationInProgress"].get<bool>() && seen.certificates == seen.nodes && seen.roots == seen.nodes;
  return seen;
}

int wait_for_rotation(Session& session, bool quiet) {
  auto engine = session.engine();
  for (RotationProgress shown;;) {
    const auto seen = look(engine);
    if (!seen) return session.fail(seen.refusal());
    if (!quiet && *seen != shown)
      session.console.out << printable(
          "desired root digest: {}\n  rotated TLS certificates:  {}/{} nodes\n  rotated CA certificates:   {}/{} "
          "nodes\n",
          seen->digest, seen->certificates, seen->nodes, seen->roots, seen->nodes);
    if (seen->done) return kDone;
    shown = *seen;
    session.console.pause(kRotationEvery);
  }
}

int print_root(Session& session) {
  const auto swarm = session.engine().get("/swarm");
  if (!swarm) return session.fail(swarm.refusal());
  const std::string root = (*swarm)["TLSInfo"].value("TrustRoot", std::string{});
  if (root.empty()) return session.complain("No CA information available");
  session.console.out << Printable::lines(root) << (root.ends_with('\n') ? "" : "\n");
  return kDone;
}

int run_swarm_ca(Session& session, const CaFlags& flags) {
  if (!flags.rotate) {
    if (!flags.cert_file.empty() || !flags.key_file.empty() || !flags.spec->empty())
      return session.complain(
          "`--ca-cert`, `--ca-key`, `--cert-expiry` and `--external-ca` flags require the "
          "`--rotate` flag to update the CA");
    return print_root(session);
  }
  Json ca = Json::object();
  for (const auto& [file, key] :
       {std::pair{flags.cert_file, "SigningCACert"}, std::pair{flags.key_file, "SigningCAKey"}}) {
    if (file.empty()) continue;
    auto pem = read_text_file(file);
    if (!pem) return session.complain(pem.refusal().text);
    ca[key] = std::move(*pem);
  }
  const auto change = [&](ClusterSpec& spec) -> Result<void> {
    if (ca.empty()) spec.set_ca_force_rotate(spec.ca_force_rotate() + 1);
    return flags.spec->apply(spec);
  };
  if (auto done = update_swarm(session, change, {}, ca); !done) return session.fail(done.refusal());
  if (flags.detach) return kDone;
  if (const int code = wait_for_rotation(session, flags.quiet); code != kDone || flags.quiet) return code;
  return print_root(session);
}

}  // namespace

void add_swarm_ca_command(CLI::App& swarm, Session& session) {
  CLI::App* command = swarm.add_subcommand("ca", "Display and rotate the root CA");
  const auto flags = std::make_shared<CaFlags>();
  command->add_flag("--rotate", flags->rotate, "Rotate the swarm CA");
  command->add_option("--ca-cert", flags->cert_file, "Path to the PEM-formatted root CA certificate to use");
  command->add_option("--ca-key", flags->key_file, "Path to the PEM-formatted root CA key to use");
  command->add_flag("-d,--detach", flags->detach, "Exit immediately instead of waiting for the root rotation");
  command->add_flag("-q,--quiet", flags->quiet, "Suppress progress output");
  flags->spec = ClusterFlags::for_ca(*command);
  command->callback([=, &session] { session.action = [=, &session] { return run_swarm_ca(session, *flags); }; });
}

}  // namespace skein::cli
