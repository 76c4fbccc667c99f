"""Workers behind NAT with the kernel's WireGuard, which the machine of the other tests may lack.

It runs under full_guest.py.
"""
import unittest

import tunnel_nat_test
from nat_lab import NATS, NatLab
from two_networks import run


class KernelTunnelTest(NatLab):
    def test_all_pairs_talk_and_a_connection_moves_to_the_relay(self):
        self.begin()
        routers = [self.router(kind) for kind in NATS]
        keeps, accepts, random = [self.worker_behind(router, name) for router, name in zip(routers, "abc")]
        other = self.worker_behind(self.router("keeps ports"), "d")
        self.deploy()
        self.all_answer()
        self.assertEqual(len(run(keeps.netns, "ip -br link show type wireguard").splitlines()), 2)
        self.wait_for_path(keeps, other, Path="direct", MTU="1500")
        self.wait_for_path(accepts, random, Path="relayed", MTU="1500")
        taps = [self.tap(netns) for netns in [self.lab.switch] + routers]
        for client, server in ((keeps, accepts), (accepts, random), (random, keeps)):
            self.talk(client, server).end()
        talk = self.talk(keeps, other)
        self.drop(other.router, "ip saddr " + keeps.address)
        self.wait_for_path(keeps, other, Path="relayed")
        talk.goes_on()
        for tap in taps:
            self.assertGreater(tap.frames, 100)
            self.assertEqual(tap.marked, 0)


class KernelDatabaseTest(tunnel_nat_test.DatabaseTest):
    pass


if __name__ == "__main__":
    unittest.main()
