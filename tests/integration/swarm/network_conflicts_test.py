"""Ports and subnets that the leader accepts, but that conflict with something on a node."""
import unittest

from lab import Lab, wait_until
from reach import Reach

IMAGE = "skein/whoami:1"


def host_name_of(task):
    return task["Status"]["ContainerStatus"]["ContainerID"][:12]


class NetworkConflictsTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.nodes = self.lab.swarm(managers=1, workers=1)
        self.manager, self.worker = self.nodes
        self.reach = self.enterContext(Reach())

    def start(self, name, node, *flags):
        self.manager.create(name, "--constraint", "node.hostname==" + node.name, *flags)
        return self.manager.wait_running(name, 1)[0]

    def answer(self, node, port):
        return self.reach.host_name("/run/netns/" + node.netns, "127.0.0.1", port)

    def wait_for(self, node, port, task):
        wait_until(lambda: self.answer(node, port) == host_name_of(task), lambda: self.answer(node, port))

    def test_a_running_container_keeps_its_port_and_a_starting_one_takes_none(self):
        for node in self.nodes:
            node.docker("run", "-d", "--name", "plain", "--hostname", "plain", "-p", "8000:80", "-p",
                        "127.0.0.1:8001:80", IMAGE)
        task = self.start("web", self.manager, "-p", "8000:80", "-p", "8001:80", "-p", "8002:80")
        self.wait_for(self.worker, 8002, task)
        self.worker.kill()
        self.worker.start()
        for node in self.nodes:
            self.wait_for(node, 8002, task)
            node.docker("run", "-d", "--name", "free", "-p", "8002-8003:80", IMAGE)
            self.assertEqual([self.answer(node, 8000), self.answer(node, 8001)], ["plain", "plain"])
            self.assertIn(":8003", node.docker("port", "free"))
            self.assertIn("published port 8000/tcp of service web: container plain has it", node.log())
            node.docker("stop", "plain")
            self.wait_for(node, 8000, task)
            self.wait_for(node, 8001, task)
            node.docker("start", "plain", status=1)
            self.assertIn("port is already allocated", node.stderr)


if __name__ == "__main__":
    unittest.main()
