"""Published ports by IPv6: a container of one node, and services on two nodes, asked by a machine beside them."""
import subprocess
import sys
import unittest

import shell_image
from lab import Lab, wait_until

UDP_SERVER = """
import socket
server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind(("0.0.0.0", 53))
print("ready", flush=True)
while True:
    question, client = server.recvfrom(100)
    server.sendto(b"answer to " + question, client)
"""
UDP_CLIENT = """
import socket, sys
client = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
client.settimeout(30)
client.connect((sys.argv[1], int(sys.argv[2])))
client.send(b"question")
print(client.recv(100).decode())
"""


def in_netns(path, *command):
    return ["nsenter", "--net=" + path] + list(command)


def address_of(host):
    return "fd77::%s" % host.address.split(".")[-1]


def without_brackets(text):
    """Of what docker prints: some versions put them around IPv6 addresses."""
    return text.replace("[", "").replace("]", "")


class PortsByIpv6Test(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)

    def give_address(self, netns, address):
        subprocess.run(["ip", "-n", netns, "addr", "add", address + "/64", "dev", "eth0", "nodad"], check=True)

    def ask(self, netns, address, port, path=""):
        done = subprocess.run(in_netns("/run/netns/" + netns, "curl", "-sS", "--max-time", "5",
                                       "http://[%s]:%d/%s" % (address, port, path)),
                              capture_output=True, text=True, check=False)
        return done.stdout or done.stderr

    def ask_by_udp(self, netns, address, port):
        return subprocess.run(in_netns("/run/netns/" + netns, sys.executable, "-c", UDP_CLIENT, address, str(port)),
                              capture_output=True, text=True, check=False).stdout.strip()

    def serve_udp_in(self, path):
        """In the network of a container, on its IPv4 addresses."""
        server = subprocess.Popen(in_netns(path, sys.executable, "-c", UDP_SERVER), stdout=subprocess.PIPE, text=True)
        self.addCleanup(server.stdout.close)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        self.assertEqual(server.stdout.readline(), "ready\n")

    def test_a_container(self):
        node = self.lab.host().start()
        self.give_address(node.netns, "fd77::1")
        shell_image.load(node)
        node.docker("run", "-d", "--name", "web", "-p", "8080:80", "-p", "[fd77::1]:5353:53/udp", "-p",
                    "127.0.0.1:8081:80", "-p", "[::1]:8082:80", shell_image.NAME, "httpd", "-f", "-p", "0.0.0.0:80",
                    "-h", "/data")
        self.assertEqual(set(without_brackets(node.docker("port", "web")).splitlines()),
                         {"53/udp -> fd77::1:5353", "80/tcp -> 0.0.0.0:8080", "80/tcp -> 127.0.0.1:8081",
                          "80/tcp -> :::8080", "80/tcp -> ::1:8082"})
        shown = without_brackets(node.docker("ps", "--format", "{{.Ports}}")).split(", ")
        self.assertLessEqual({"0.0.0.0:8080->80/tcp", ":::8080->80/tcp", "fd77::1:5353->53/udp"}, set(shown))
        typed = '{{(index (index .HostConfig.PortBindings "53/udp") 0).HostIp}}'
        self.assertEqual(node.docker("inspect", "-f", typed, "web"), "fd77::1")
        pid = node.docker("inspect", "-f", "{{.State.Pid}}", "web")
        self.serve_udp_in("/proc/%s/ns/net" % pid)
        outside = self.lab.outside()
        self.give_address(outside, "fd77::99")
        for _ in range(2):
            self.assertEqual(self.ask(outside, "fd77::1", 8080, "seed"), "from the image\n")
            self.assertEqual(self.ask(node.netns, "::1", 8082, "seed"), "from the image\n")
            self.assertEqual(self.ask_by_udp(outside, "fd77::1", 5353), "answer to question")
            self.assertIn("curl: (7)", self.ask(node.netns, "::1", 8081))
            node.kill()
            node.start()
            wait_until(lambda: "curl: (7)" not in self.ask(outside, "fd77::1", 8080), "the port answers again", 5)

    def test_services(self):
        hosts = self.lab.swarm(managers=1, workers=1)
        outside = self.lab.outside()
        self.give_address(outside, "fd77::99")
        for host in hosts:
            self.give_address(host.netns, address_of(host))
        one, two = hosts
        here = ("--constraint", "node.hostname==" + one.name)
        one.create("web", "--publish", "8080:80", "--publish", "5353:53/udp", *here)
        one.create("local", "--publish", "mode=host,target=80,published=8081", *here)
        task = one.wait_running("web", 1, 90)[0]
        one.wait_running("local", 1, 90)
        self.serve_udp_in("%s/netns/%s" % (one.exec_root, task["ID"]))
        for host in hosts:
            wait_until(lambda host=host: "Hostname" in self.ask(outside, address_of(host), 8080),
                       "the service answers on " + host.name)
            self.assertEqual(self.ask_by_udp(outside, address_of(host), 5353), "answer to question")
        self.assertIn("Hostname", self.ask(outside, address_of(one), 8081))
        self.assertIn("curl: (7)", self.ask(outside, address_of(two), 8081))


if __name__ == "__main__":
    unittest.main()
