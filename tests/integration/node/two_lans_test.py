"""A node with two further links, behind each of which is another host."""
import concurrent.futures
import struct
import subprocess
import unittest

import shell_image
from lab import Lab, wait_until
from reach import Reach


def ip(netns, words):
    subprocess.run(["ip", "-n", netns, *words.split()], check=True)


class TwoLansTest(unittest.TestCase):
    def setUp(self):
        lab = self.enterContext(Lab())
        self.reach = self.enterContext(Reach())
        self.node = lab.host().start()
        shell_image.load(self.node)
        self.others = {}
        for number in (1, 2):
            other = lab.outside()
            ip(self.node.netns, "link add lan%d up type veth peer name lan netns %s" % (number, other))
            ip(self.node.netns, "addr add 10.81.%d.200/24 dev lan%d" % (number, number))
            ip(other, "link set lan up")
            ip(other, "addr add 10.81.%d.1/24 dev lan" % number)
            self.others[number] = "/run/netns/" + other

    def create_network(self, number, *flags):
        self.node.docker("network", "create", "--subnet", "10.81.%d.0/24" % number, "-o", "parent=lan%d" % number,
                         *flags, "lan%d" % number)

    def run_sleeper(self, *flags):
        return self.node.docker("run", "-d", *flags, shell_image.NAME, "sleep", "999")

    def netns_of(self, container):
        return "/proc/%s/ns/net" % self.node.docker("inspect", "-f", "{{.State.Pid}}", container)

    def test_disconnect_removes_the_link_of_that_network(self):
        node = self.node
        for number in (1, 2):
            self.create_network(number, "-d", "macvlan")
        both = self.run_sleeper("--network", "lan1")
        node.docker("network", "connect", "lan2", both)
        node.docker("network", "disconnect", "lan1", both)
        node.docker("exec", both, "ping", "-c1", "10.81.2.1")
        fixed = self.run_sleeper("--network", "lan1", "--mac-address", "02:00:00:00:00:07")
        node.docker("network", "disconnect", "lan1", fixed)
        self.assertNotIn("10.81.1.", node.docker("exec", fixed, "ip", "address"))

    def test_a_published_udp_port_of_a_service_in_the_lan_answers(self):
        node = self.node
        node.docker("swarm", "init", "--advertise-addr", node.address)
        self.create_network(1, "--config-only")
        node.docker("network", "create", "-d", "macvlan", "--scope", "swarm", "--config-from", "lan1", "lan")
        node.docker("service", "create", "-d", "--no-resolve-image", "--name", "dns", "--network", "lan",
                    "-p", "5300:53/udp", shell_image.NAME, "sleep", "999")
        node.wait_running("dns", 1)
        server = self.enterContext(self.reach.datagrams(self.netns_of(node.docker("ps", "-q"))))
        server.bind(("", 53))

        def is_answered():
            with self.reach.datagrams(self.others[2]) as client:
                client.connect(("10.81.2.200", 5300))
                try:
                    client.send(b"x")
                    server.sendto(*server.recvfrom(9))
                    return client.recv(9) == b"x"
                except OSError:
                    return False
        wait_until(is_answered, "the client gets the answer")

    def test_the_next_name_server_is_asked_after_a_failure(self):
        self.node.docker("network", "create", "own")
        netns = self.netns_of(self.run_sleeper("--network", "own", "--dns", "10.81.1.1", "--dns", "10.81.2.1"))
        servers = [self.enterContext(self.reach.datagrams(other)) for other in self.others.values()]
        for server in servers:
            server.bind(("", 53))
        record = b"\xc0\x0c" + struct.pack(">HHIH4B", 1, 1, 5, 4, 192, 0, 2, 7)
        for failure in (2, 5):  # SERVFAIL, REFUSED
            with concurrent.futures.ThreadPoolExecutor(1) as pool:
                asked = pool.submit(self.reach.address, netns, "db.test")
                for server, code, answer in zip(servers, (failure, 0), (b"", record)):
                    query, client = server.recvfrom(512)
                    head = struct.pack(">5H", 0x8180 | code, 1, bool(answer), 0, 0)
                    server.sendto(query[:2] + head + query[12:] + answer, client)
                self.assertEqual(asked.result(), "192.0.2.7")


if __name__ == "__main__":
    unittest.main()
