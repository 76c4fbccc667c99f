// Runs the operator's program for the challenge dns-01: `PROGRAM present|cleanup NAME. VALUE`, as lego's `exec` does.
//
// The program runs as the daemon's user, so it is taken only from one folder of this machine, and only if nobody else
// can write it or the folder. Its output may hold credentials: it goes to the file that the caller names, not into
// errors, which are logged in the cluster. It blocks. Threads: any.
#pragma once
#include <chrono>
#include <string>

#include "runtime/acme/acme_client.h"

namespace skein::acme {

struct DnsPrograms {
  std::string folder;
  std::string output_path;  // has the output of the last run that failed
  std::chrono::milliseconds limit = std::chrono::minutes{10};
};

Result<std::string> find_dns_program(const DnsPrograms& programs, const std::string& name);  // its path
Result<void> run_dns_program(const DnsPrograms& programs, const char* verb, const DnsProof& proof,
                             const IsStopped& is_stopped);

}  // namespace skein::acme
