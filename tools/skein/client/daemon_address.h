// DaemonAddress: which daemon `skein` talks to, chosen as by Docker's client.
//
// The first of these counts: --host, --context, SKEIN_HOST, DOCKER_HOST, DOCKER_CONTEXT, the current context, the
// default. Reads Docker's files of contexts, and changes none. Errors: invalid.
// Source: docker/cli cli/flags/options.go, cli/context/store.
#pragma once
#include <optional>
#include <string>

#include "events/base/result.h"
#include "tools/skein/format/terminal.h"

namespace skein::cli {

struct DaemonTls {
  bool verifies = true;       // the daemon's certificate
  std::string ca, cert, key;  // files; empty: the machine's authorities, and no certificate of the client
};

struct DaemonAddress {
  std::string host;                   // unix://PATH, tcp://HOST[:PORT] or ssh://[USER@]HOST[:PORT][/PATH]
  std::optional<DaemonTls> tls = {};  // of tcp://
  std::string chosen_by = {};         // "DOCKER_HOST", "the context shop"; empty: not by a setting of Docker's client
};

struct AddressFlags {
  std::string host, context;
  bool tls = false;
  std::optional<bool> tls_verify;
  std::string ca, cert, key;
};

// `follows_docker`: the variables and the current context of Docker's client count.
Result<DaemonAddress> choose_daemon(const AddressFlags& flags, const Terminal& console, const std::string& fallback,
                                    bool follows_docker);

}  // namespace skein::cli
