"""Three managers with 300 simulated workers, and a real worker that joins after them."""
import ipaddress
import subprocess
import unittest

from lab import Lab, binary, wait_until

SIMULATED = 300


class ManyNodesTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.managers = self.lab.swarm(managers=3)
        self.workers = subprocess.Popen(
            ["nsenter", "--net=/run/netns/" + self.lab.outside(), binary("../tools/load/skein_simulated_workers"),
             self.managers[0].address + ":2377", self.managers[0].docker("swarm", "join-token", "-q", "worker"),
             str(SIMULATED)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.addCleanup(self.workers.communicate, timeout=60)
        self.assertEqual(self.workers.stdout.readline(), "ready\n")

    def sessions(self):
        print("count", file=self.workers.stdin, flush=True)
        return int(self.workers.stdout.readline().split()[2])

    def test_the_last_node_serves_a_published_port_and_a_new_leader_loses_no_node(self):
        leader, second, third = self.managers
        last = self.lab.host().start()
        last.join(leader)
        leader.create("web", "--publish", "8080:80", "--constraint", "node.hostname==" + second.name)
        leader.wait_running("web", 1)
        address = ipaddress.ip_interface(leader.tasks("web")[0]["NetworksAttachments"][0]["Addresses"][0])
        self.assertGreater(int(address.ip) - int(address.network.network_address), SIMULATED)
        url = "http://%s:8080/" % last.address
        wait_until(lambda: third.curl("--fail", url)[0] == 0, "the last node serves the port")

        wait_until(lambda: self.sessions() >= SIMULATED, "all workers have sessions")
        before = self.sessions()
        leader.kill()
        wait_until(lambda: self.sessions() >= before + SIMULATED, "all workers have new sessions", 120)
        self.assertEqual(sum(each.log().count("leader: term started") for each in (second, third)), 1)
        self.assertLessEqual({name for name, row in second.nodes().items() if row[0] != "Ready"}, {leader.name})
        self.assertEqual(third.curl("--fail", url)[0], 0)


if __name__ == "__main__":
    unittest.main()
