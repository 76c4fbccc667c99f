"""A node between two networks, for tests of what its neighbours can reach.

  near 10.77.0.x --- 10.77.0.1 node 10.88.0.1 --- 10.88.0.2 far       both route everything through the node
"""
import os
import subprocess
import sys
import unittest

import shell_image
from lab import Lab, wait_until

SHELL = shell_image.NAME
NODE, NODE_FAR, FAR = "10.77.0.1", "10.88.0.1", "10.88.0.2"
CONNECT = "import socket, sys; socket.create_connection((sys.argv[1], int(sys.argv[2])), float(sys.argv[3]))"
LISTEN = "import socket, sys; s = socket.create_server(('', 80)); print(flush=True); sys.stdin.read()"


def run(netns, script):
    done = subprocess.run(["nsenter", "--net=/run/netns/" + netns, "sh", "-ec", script], capture_output=True,
                          text=True, check=False)
    assert done.returncode == 0, script + "\n" + done.stderr
    return done.stdout


def connects(netns, address, port, seconds=0.5):
    """The kernels answer by themselves, so load does not delay this. `netns`: a name or a path."""
    command = ["nsenter", "--net=" + os.path.join("/run/netns", netns), sys.executable, "-Sc", CONNECT, address,
               str(port), str(seconds)]
    return subprocess.run(command, capture_output=True, check=False).returncode == 0


class TwoNetworks(unittest.TestCase):
    def prepare(self, **kind):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.node = self.lab.host(**kind)
        self.near, self.far = self.lab.outside(), self.lab.outside()
        self.near_address = run(self.near, "ip -4 -br addr show eth0").split()[2].split("/")[0]
        run(self.far, "ip link del eth0; ip link add eth0 type veth peer name eth1 netns %s; ip link set eth0 up;"
            "ip addr add %s/24 dev eth0; ip route add default via %s" % (self.node.netns, FAR, NODE_FAR))
        self.on_node("ip addr add %s/24 dev eth1; ip link set eth1 up; sysctl -w net.ipv4.ip_forward=0" % NODE_FAR)
        run(self.near, "ip route add default via " + NODE)
        server = subprocess.Popen(["nsenter", "--net=/run/netns/" + self.far, sys.executable, "-c", LISTEN],
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.addCleanup(server.communicate)
        server.stdout.readline()

    def on_node(self, script):
        return run(self.node.netns, script)

    def serve(self, *flags):
        """Starts the container `web`. -> the path of its namespace"""
        shell_image.load(self.node)
        self.node.docker("run", "-d", "--name", "web", "--stop-signal", "KILL", "-p", "8080:80", *flags, SHELL, "httpd",
                         "-f", "-h", "/data")
        self.reaches(self.near, NODE, 8080)
        self.node.docker("exec", "web", "ping", "-c", "1", "-w", "20", FAR)
        return "/proc/%s/ns/net" % self.node.docker("inspect", "-f", "{{.State.Pid}}", "web")

    def reaches(self, netns, address, port):
        wait_until(lambda: connects(netns, address, port), "%s reaches %s:%d" % (netns, address, port), 40)

    def is_no_router(self):
        self.assertFalse(connects(self.near, FAR, 80))
