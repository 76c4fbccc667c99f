"""HAProxy needs a while to read 200 certificates, and their files must stay until it has."""
import os
import signal
import unittest

from lab import Lab, wait_until
from route_lab import Client, create_site, proxy_pid


class ManyHostsTest(unittest.TestCase):
    def test_a_proxy_that_has_ended_starts_once(self):
        lab = self.enterContext(Lab())
        node, = lab.swarm()
        client = Client(lab.outside())
        hosts = ["host%d.test" % number for number in range(200)]
        create_site(node, "web", host=",".join(hosts[:100]), port=80, more__host=",".join(hosts[100:]), more__port=80)
        wait_until(lambda: node.skein("certificate", "ls").count(" valid ") == 200, "all certificates", 120)
        for host in hosts:
            client.wait_for(node, host, tls=True)
        before = proxy_pid(node)
        os.killpg(before, signal.SIGKILL)
        started = wait_until(lambda: (pid := proxy_pid(node)) != before and pid, "another proxy")
        for host in hosts[::40]:
            client.wait_for(node, host, tls=True)
        self.assertLessEqual(node.log().count("the proxy has ended"), 1)  # a command may notice the end first
        self.assertEqual(proxy_pid(node), started)


if __name__ == "__main__":
    unittest.main()
