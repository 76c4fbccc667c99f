// Which DNS servers a container gets, for the files that nodes commonly have.
#include "runtime/containers/oci/resolv_conf.h"

#include <gtest/gtest.h>

namespace skein {
namespace {

constexpr const char* kStubResolvConf = "nameserver 127.0.0.53\noptions edns0 trust-ad\nsearch lan\n";
constexpr const char* kUpstreamResolvConf = "nameserver 192.0.2.1\nnameserver 2001:db8::1\nnameserver fe80::1%2\n";

TEST(ResolvConf, HasTheServersBehindSystemdResolved) {
  const NodeResolvConf node{kStubResolvConf, kUpstreamResolvConf};
  EXPECT_EQ(resolv_conf_text(node, {}, Resolver::direct), "nameserver 192.0.2.1\n");
  EXPECT_EQ(resolv_conf_text(node, {}, Resolver::direct_with_ipv6), "nameserver 192.0.2.1\nnameserver 2001:db8::1\n");
  EXPECT_EQ(resolv_conf_text(node, {}, Resolver::of_node), kStubResolvConf);
  EXPECT_EQ(resolv_conf_text(node, {}, Resolver::embedded),
            "nameserver 127.0.0.11\nsearch lan\noptions edns0 trust-ad ndots:0\n");
  EXPECT_EQ(resolv_conf_text({"options ndots:5 rotate # all\n", ""}, {}, Resolver::embedded),
            "nameserver 127.0.0.11\noptions rotate ndots:0\n");
}

TEST(ResolvConf, HasNoServerOfTheNodesLoopback) {
  EXPECT_EQ(resolv_conf_text({"# a\nnameserver 127.0.0.1\n nameserver\t192.0.2.7", kUpstreamResolvConf}, {},
                             Resolver::direct),
            "# a\n nameserver\t192.0.2.7\n");
  for (const char* own : {"nameserver 127.0.1.1\nnameserver ::1\n", "nameserver 127.0.0.53\n", ""})
    EXPECT_EQ(resolv_conf_text({own, ""}, {}, Resolver::direct), "nameserver 8.8.8.8\nnameserver 8.8.4.4\n") << own;
}

TEST(ResolvConf, KeepsWhatTheContainerDoesNotSet) {
  DnsConfig dns;
  dns.add_nameservers("127.0.0.1");
  EXPECT_EQ(resolv_conf_text({kStubResolvConf, ""}, dns, Resolver::direct),
            "options edns0 trust-ad\nsearch lan\nnameserver 127.0.0.1\n");
  dns.add_search(".");
  dns.add_options("ndots:2");
  EXPECT_EQ(resolv_conf_text({kStubResolvConf, ""}, dns, Resolver::direct), "nameserver 127.0.0.1\noptions ndots:2\n");
  EXPECT_EQ(resolv_conf_text({kStubResolvConf, ""}, dns, Resolver::embedded),
            "nameserver 127.0.0.11\noptions ndots:2\n");
}

}  // namespace
}  // namespace skein
