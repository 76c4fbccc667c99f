"""Rules that a newer nft has written, which Debian 12's libnftables cannot read, do not disturb the daemon."""
import subprocess
import time
import unittest

from lab import Lab, binary, wait_until

NEWEST_NFT = "/var/cache/skein/programs-sid/only/nft"  # tools/install-deps puts it there
FOREIGN = """table inet other {
  set ports { type inet_service; elements = { 22 }; }
  chain input { type filter hook input priority 0; tcp dport vmap { 23 : drop, 24 : accept }; }
}
table ip other { set addresses { type ipv4_addr; }; }
table ip6 other { set addresses { type ipv6_addr; }; }
"""


class ForeignRulesTest(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Lab()).host()

    def nft(self, *words, typed=None):
        return subprocess.run(["nsenter", "--net=/run/netns/" + self.node.netns, NEWEST_NFT, *words], input=typed,
                              text=True, capture_output=True, check=True).stdout

    def publish(self, port):
        self.node.docker("run", "-d", "-p", "%d:80" % port, "skein/whoami:1")
        wait_until(lambda: self.node.curl("http://%s:%d/" % (self.node.address, port))[0] == 0, self.node.log)

    def test_sets_of_other_tables(self):
        self.nft("-f", "-", typed=FOREIGN)
        self.node.start().docker("load", "-i", binary("whoami.tar"))
        self.publish(8080)
        self.assertNotIn("its process has ended", self.node.log())
        self.assertIn("set ports", self.nft("list", "ruleset"))

    def test_rules_are_written_after_the_process_for_them_was_idle(self):
        self.node.start().docker("load", "-i", binary("whoami.tar"))
        self.publish(8080)
        time.sleep(11)
        self.publish(8081)
        self.assertNotIn("nftables", self.node.log())

    def test_a_set_in_its_own_table(self):
        self.node.start().docker("load", "-i", binary("whoami.tar"))
        self.publish(8080)
        self.nft("add", "set", "ip", "skein", "foreign", "{ type inet_service; }")
        self.publish(8081)
        wait_until(lambda: self.node.curl("http://%s:8080/" % self.node.address)[0] == 0, self.node.log)


if __name__ == "__main__":
    unittest.main()
