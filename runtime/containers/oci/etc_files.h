// EtcFiles: the files that a container gets beside its image: hosts, hostname, resolv.conf; secrets and configs.
//
// Invariant: secrets and configs are written to a tmpfs only (one for the container, at `dir`), with the owner and
// mode that the task asked for; without any there is no tmpfs. Threads: one container, one thread.
#pragma once
#include <string>
#include <vector>

#include "actors/ports/executor.h"
#include "events/base/result.h"

namespace skein {

struct EtcFacts {
  std::string hostname;
  std::string host_gateway;  // the node's address for its containers
  const DnsConfig& dns;      // of containers that do not say otherwise; what it lacks is the node's own
};

// <dir>/hosts, <dir>/hostname, <dir>/resolv.conf.
Result<void> write_etc_files(const PrepareRequest& request, const EtcFacts& facts, const std::string& dir);
// The next two write in place: a running container has these files mounted.
// The container's own name, and those of its links.
Result<void> change_names(const PrepareRequest& before, const PrepareRequest& now, const std::string& hostname,
                          const std::string& dir);
// Only if it gains or loses the node's resolver; otherwise what the container has written there stays.
Result<void> change_resolv_conf(const PrepareRequest& before, const PrepareRequest& now, const DnsConfig& defaults,
                                const std::string& dir);
// One path a file, in their order.
Result<std::vector<std::string>> write_task_files(const std::vector<TaskFile>& files, const std::string& dir);
// The line of a link in /etc/hosts gets another address.
Result<void> change_link(const std::string& alias, const std::string& address, const std::string& dir);

}  // namespace skein
