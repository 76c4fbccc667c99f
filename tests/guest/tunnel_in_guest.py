"""Workers behind NAT with the kernel's WireGuard, which the machine of the other tests may lack.

It runs under full_guest.py.
"""
import unittest

from nat_lab import NatLab
from two_networks import run


class KernelTunnelTest(NatLab):
    def test_a_connection_moves_from_a_direct_path_to_the_relay(self):
        self.begin()
        one, two = [self.worker_behind(self.router("keeps ports"), name) for name in "ab"]
        far = self.worker_behind(self.router("random ports"), "c")
        self.deploy()
        self.all_answer()
        self.assertEqual(len(run(one.netns, "ip -br link show type wireguard").splitlines()), 2)
        self.wait_for_path(one, two, Path="direct", MTU="1500")
        self.wait_for_path(one, far, Path="relayed", MTU="1500")
        tap = self.tap(self.lab.switch)
        self.talk(one, far).end()
        talk = self.talk(one, two)
        self.drop(two.router, "ip saddr " + one.address)
        self.wait_for_path(one, two, Path="relayed")
        talk.goes_on()
        self.assertGreater(tap.frames, 100)
        self.assertEqual(tap.marked, 0)


if __name__ == "__main__":
    unittest.main()
