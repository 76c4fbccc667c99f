"""A cluster of the previous release begins to use the tunnel by itself, and loses no connection."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
from lab import Lab, binary, wait_until  # noqa: E402  pylint: disable=wrong-import-position
from log_level_test import unpacked  # noqa: E402  pylint: disable=wrong-import-position
from nat_lab import NatLab  # noqa: E402  pylint: disable=wrong-import-position
from reach import Reach  # noqa: E402  pylint: disable=wrong-import-position
from upgrade_test import Asking  # noqa: E402  pylint: disable=wrong-import-position


class SwitchTest(NatLab):
    def test_it_waits_for_all_nodes_and_ports_and_then_loses_no_request(self):
        self.lab = self.enterContext(Lab(tunnel=True))
        self.reach = self.enterContext(Reach())
        self.nodes = [self.lab.host() for _ in range(3)]
        self.manager, one, two = self.nodes
        old = unpacked("skeind", self.manager.home)
        for node in self.nodes:
            node.program = old
            node.start().docker("load", "-i", binary("whoami.tar"))
        self.manager.docker("swarm", "init", "--advertise-addr", self.manager.address)
        for node in (one, two):
            node.join(self.manager)
        self.deploy()
        self.manager.create("more", "--replicas", "3", "--publish", "8081:80")
        self.manager.wait_running("more", 3)
        self.all_answer()
        talk, tap = self.talk(one, two), self.tap(self.lab.switch)
        self.drop(two.netns, "meta l4proto udp udp dport != 4789 iifname eth0")
        for node in self.nodes:
            if node is two:
                self.wait_for_problem("not encrypted yet", "upgrade skein on " + two.name)
            node.stop()
            node.program = None
            node.start()
        self.wait_for_problem("not encrypted yet", "open the UDP ports 2377 and 2378 of " + two.address)
        asking = Asking(one)
        asking.start()
        self.addCleanup(asking.end)
        asking.wait_for(10)
        self.assertGreater(tap.marked, 0)
        through_mesh = [self.enterContext(self.reach.connect("/run/netns/" + one.netns, "127.0.0.1", 8080))
                        for _ in self.nodes]
        self.mend(two.netns)
        self.wait_for_path(one, two, Traffic="encrypted")
        asking.wait_for(20)
        marked = tap.marked
        talk.goes_on()
        asking.end()
        self.assertEqual(tap.marked, marked)
        self.assertEqual(set(asking.answers), {(0, "ok\n")})
        self.assert_tasks_stayed(self.nodes)
        for connection in through_mesh:
            connection.sendall(b"GET /health HTTP/1.1\r\nHost: x\r\n\r\n")
            self.assertIn(b"200 OK", connection.recv(1000))
        wait_until(lambda: "encrypted" not in self.manager.skein("status", status=None), self.shown)


if __name__ == "__main__":
    unittest.main()
