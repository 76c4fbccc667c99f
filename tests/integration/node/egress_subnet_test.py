"""Outside a swarm, docker_gwbridge leaves its subnet to others, because Docker has no such bridge there."""
import unittest

import shell_image
from lab import Lab, wait_until
from two_networks import run

USUAL = "172.18.0.0/16"


class EgressSubnetTest(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Lab()).host()

    def routes(self):
        """link -> subnet"""
        return {words[2]: words[0] for words in map(str.split, run(self.node.netns, "ip route").splitlines())}

    def restart(self, *flags):
        self.node.stop()
        self.node.flags += flags
        self.node.start().docker("run", "--rm", shell_image.NAME, "true")

    def test_a_network_gets_its_subnet_and_tasks_get_the_new_one(self):
        node = self.node.start()
        shell_image.load(node)
        node.docker("run", "--rm", shell_image.NAME, "true")
        self.assertEqual(self.routes()["skgwbridge"], USUAL)
        node.docker("network", "create", "--subnet", USUAL, "mine")
        node.docker("run", "--rm", "--network", "mine", "--ip", "172.18.0.22", shell_image.NAME, "ping", "-c", "1",
                    node.address)
        self.assertEqual(self.routes()["skgwbridge"], "172.19.0.0/16")
        node.docker("swarm", "init")  # the address of that network's bridge is no candidate
        node.docker("service", "create", "-d", "--no-resolve-image", "--name", "web", "--host", "node:host-gateway",
                    shell_image.NAME, "sleep", "999")
        node.wait_running("web", 1)
        self.assertIn("from 172.19.0.1", node.docker("exec", node.docker("ps", "-q"), "ping", "-c", "1", "node"))
        node.docker("network", "create", "--subnet", "172.19.0.0/24", "late", status=1)
        self.assertIn("Pool overlaps", node.stderr)
        self.restart("--default-address-pool", "base=10.200.0.0/16,size=24")
        self.assertEqual(self.routes()["skgwbridge"], "172.19.0.0/16")

    def test_it_is_free_after_the_node_has_left_its_swarm(self):
        node = self.node.start().swarm()
        node.create("web", "-p", "8000:80")
        node.wait_running("web", 1)
        node.docker("swarm", "leave", "--force")

        def create(subnet):
            return node.http("POST", "/networks/create", {"Name": "mine", "IPAM": {"Config": [{"Subnet": subnet}]}})[0]
        wait_until(lambda: create(USUAL) == 201, "the subnet is free")
        node.docker("network", "rm", "mine")
        self.assertEqual([create("10.5.0.0/" + length) for length in ("", "x", "33")], [400] * 3)

    def test_it_avoids_a_bip_that_waits_for_running_containers(self):
        node = self.node.start()
        shell_image.load(node)
        node.docker("run", "-d", "--name", "web", shell_image.NAME, "sleep", "999")
        self.restart("--bip", "172.18.0.1/16")
        node.docker("swarm", "init")
        node.docker("rm", "-f", "web")
        self.restart()
        self.assertEqual(self.routes()["docker0"], USUAL)
        node.stop()
        node.flags[-1] = "172.19.0.1/24"
        self.assertEqual(node.start(wait=False).process.wait(timeout=30), 1)
        self.assertIn("overlaps 172.19.0.0/16 of docker_gwbridge", node.log())

    def test_the_default_bridge_and_the_pool_move_it(self):
        self.node.flags += ["--bip", "172.18.0.1/16"]
        shell_image.load(self.node.start())
        self.node.docker("run", "--rm", shell_image.NAME, "ping", "-c", "1", "172.18.0.1")
        self.assertEqual(self.routes(), {"eth0": "10.77.0.0/24", "docker0": USUAL, "skgwbridge": "172.19.0.0/16"})
        self.restart("--default-address-pool", "base=10.200.0.0/16,size=24")
        self.assertEqual(self.routes()["skgwbridge"], "10.200.1.0/24")


if __name__ == "__main__":
    unittest.main()
