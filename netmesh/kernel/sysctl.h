// Kernel settings under /proc/sys of the calling thread's network namespace. Keys are dotted: "net.ipv4.ip_forward".
//
// REQUIRES is_network_sysctl(key), which keeps a key from leaving /proc/sys/net.
#pragma once
#include <string>

#include "events/base/result.h"
#include "netmesh/plan/sysctl_name.h"

namespace skein::mesh {

Result<std::string> read_sysctl(const std::string& key);  // white space made single
Result<void> write_sysctl(const std::string& key, const std::string& value);

// A container's interface has IPv6 only if it has an IPv6 address, as with Docker: otherwise programs find an address
// of the link, and wait for answers that never come. The loopback interface always has it. Both do nothing on a kernel
// without IPv6, where an address is refused anyway. REQUIRES that the interfaces of the namespace are made afterwards.
Result<void> start_without_ipv6();
Result<void> enable_ipv6(const std::string& interface);

Result<void> disable_ipv6(const std::string& interface);

}  // namespace skein::mesh
