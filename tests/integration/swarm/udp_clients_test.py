"""A UDP client that keeps sending from one socket reaches whoever has the port or the virtual IP now."""
import select
import socket
import unittest

from lab import Lab, wait_until
from route_lab import create_site, in_namespace


class UdpClientsTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.manager, self.worker = self.lab.swarm(managers=1, workers=1)
        self.outside = self.lab.outside()
        self.clients = []

    def open_socket(self, netns, family=socket.AF_INET):
        opened = self.enterContext(in_namespace(netns, lambda: socket.socket(family, socket.SOCK_DGRAM)))
        opened.settimeout(0.1)
        return opened

    def add_client(self, netns, address, port):
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        self.clients.append((self.open_socket(netns, family), (address, port)))

    def create(self, *flags):
        create_site(self.manager, "echo", "--env", "UDP=53", "--constraint", "node.role==worker", *flags)

    def answers(self):
        found = []
        for client, target in self.clients:
            try:
                client.sendto(b"?", target)
                found.append(client.recv(100).decode())
            except OSError:
                found.append(None)
        return found

    def wait_for_task(self):
        wait_until(lambda: set(self.answers()) == {self.worker.docker("ps", "-q")},
                   lambda: "the task answers all clients: %s" % self.answers())

    def end_task(self, *command):
        self.manager.docker("service", *command)
        wait_until(lambda: not any(self.answers()) and not self.worker.docker("ps", "-q"), "the task has ended")
        for _ in range(3):
            self.assertFalse(any(self.answers()))

    def scale_to_zero_and_back(self):
        self.wait_for_task()
        self.end_task("scale", "--detach", "echo=0")
        self.manager.docker("service", "scale", "--detach", "echo=1")
        self.wait_for_task()

    def test_a_published_port_answers_after_a_time_without_a_task(self):
        for node in (self.manager, self.worker):
            self.add_client(self.outside, node.address, 8000)
        self.add_client(self.manager.netns, "::1", 8000)
        self.create("--publish", "8000:53/udp")
        self.scale_to_zero_and_back()
        self.end_task("rm", "echo")
        self.create("--publish", "8000:53/udp")
        self.wait_for_task()

    def test_a_port_passes_between_the_mesh_a_task_and_a_program(self):
        self.add_client(self.outside, self.worker.address, 8000)
        for mode in ("ingress", "host", "ingress"):
            self.create("--publish", "published=8000,target=53,protocol=udp,mode=" + mode)
            self.wait_for_task()
            self.end_task("rm", "echo")
        program = self.open_socket(self.worker.netns)
        program.bind(("", 8000))
        wait_until(lambda: self.answers() and select.select([program], [], [], 0)[0], "the program gets a datagram")

    def test_virtual_ips_of_both_families_lead_to_the_next_task(self):
        self.manager.docker("network", "create", "-d", "overlay", "--ipv6", "--subnet", "fd00:1::/64", "--subnet",
                            "10.20.0.0/24", "back")
        self.create("--network", "back")
        self.manager.create("client", "--network", "back", "--constraint", "node.role==manager")
        netns = "%s/netns/%s" % (self.manager.exec_root, self.manager.wait_running("client", 1)[0]["ID"])
        for vip in self.manager.get("/v1.44/services/echo")["Endpoint"]["VirtualIPs"]:
            self.add_client(netns, vip["Addr"].split("/")[0], 53)
        self.assertEqual(len(self.clients), 2)
        self.scale_to_zero_and_back()


if __name__ == "__main__":
    unittest.main()
