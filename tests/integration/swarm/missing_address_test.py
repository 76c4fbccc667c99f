"""A manager starts while its listen address is missing, as before its VPN is up. A mistyped one is refused."""
import subprocess
import unittest

from lab import Lab, binary, wait_until

VPN, ABSENT = "10.77.0.100", "10.77.0.101"


class MissingAddressTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.manager = self.lab.host().start()

    def ip(self, words):
        subprocess.run(["ip", "-n", self.manager.netns, *words.split()], check=True)

    def add_vpn(self):
        self.ip("link add vpn type bridge")
        self.ip("address add %s/32 dev vpn" % VPN)
        self.ip("link set vpn up")

    def init(self, address, *flags, status=0):
        self.manager.docker("swarm", "init", "--advertise-addr", address, "--listen-addr", address, *flags,
                            status=status)

    def restart_without_vpn(self):
        self.add_vpn()
        self.init(VPN)
        self.manager.docker("config", "create", "kept", __file__)
        self.manager.stop()
        self.ip("link delete vpn")
        self.manager.start()
        self.assertIn("lacks the listen address", self.manager.log())

    def expect_join(self):
        worker = self.lab.host().start()
        worker.join(self.manager)
        wait_until(lambda: self.manager.nodes()[worker.name][0] == "Ready", "the worker is ready")
        self.assertEqual(self.manager.get("/configs/kept")["Spec"]["Name"], "kept")

    def test_it_runs_containers_and_is_reached_when_the_address_is_there(self):
        self.restart_without_vpn()
        self.manager.docker("load", "-i", binary("whoami.tar"))
        self.manager.docker("run", "-d", "--name", "client", "skein/whoami:1")
        self.assertTrue(self.manager.get("/containers/client/json")["State"]["Running"])
        self.add_vpn()
        self.manager.address = VPN
        self.expect_join()

    def test_it_can_move_to_another_address_but_not_to_a_missing_one(self):
        self.restart_without_vpn()
        self.init(ABSENT, "--force-new-cluster", status=1)
        self.assertIn("cannot assign requested address", self.manager.stderr)
        self.init(self.manager.address, "--force-new-cluster")
        self.expect_join()

    def test_a_new_swarm_needs_its_address(self):
        self.init(ABSENT, status=1)
        self.assertIn("cannot listen on %s:2377: bind: cannot assign requested address" % ABSENT, self.manager.stderr)
        self.assertEqual(self.manager.get("/info")["Swarm"]["LocalNodeState"], "inactive")


if __name__ == "__main__":
    unittest.main()
