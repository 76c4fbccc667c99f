"""The commands of docs/user/firewall.md, typed to the real ufw and firewalld, and judged by real connections."""
import os
import re
import subprocess
import unittest

import shell_image
from lab import REPOSITORY, binary, wait_until
from real_firewalls import RealFirewalls
from two_networks import FAR, NODE, NODE_FAR, SHELL, TwoNetworks, connects, run

with open(os.path.join(REPOSITORY, "docs/user/firewall.md"), encoding="utf-8") as page:
    MANUAL = page.read()


def from_manual(start):
    """The command of the manual that begins so, with the addresses of this lab."""
    return re.search(r"(?:^|`)(%s[^`\n]*)" % re.escape(start), MANUAL, re.M)[1].replace("10.0.0.0/", "10.77.0.0/")


class RealFirewallsTest(TwoNetworks):
    def setUp(self):
        self.prepare()
        self.on_node("ip addr add fd77::1/64 dev eth0 nodad")
        run(self.near, "ip addr add fd77::99/64 dev eth0 nodad")
        self.machine = RealFirewalls(self.node.netns)
        self.addCleanup(self.machine.close)

    def doctor(self, flags=("--faults-only",)):
        done = subprocess.run(["nsenter", "--net=/run/netns/" + self.node.netns, binary("skein"), "doctor",
                               *flags, "--data-root", self.node.data_root], capture_output=True, text=True,
                              env=dict(os.environ, SKEIN_HOST="unix://%s/control.sock" % self.node.exec_root),
                              check=False, timeout=60)
        return done.stdout + done.stderr

    def start_containers(self):
        """`web` on docker0 at port 8080, `other` on a network of its own, and a service at port 8081."""
        self.node.start().docker("swarm", "init", "--advertise-addr", NODE)
        self.node.docker("load", "-i", binary("whoami.tar"))
        self.node.create("site", "--publish", "8081:80")
        self.node.docker("network", "create", "own")
        shell_image.load(self.node)
        self.inside = []
        for name, flags in (("web", ["-p", "8080:80"]), ("other", ["--network", "own"])):
            self.node.docker("run", "-d", "--name", name, *flags, SHELL, "sh", "-c", "httpd -p 81; httpd -f")
            self.inside.append("/proc/%s/ns/net" % self.node.docker("inspect", "-f", "{{.State.Pid}}", name))
        task, = self.node.wait_running("site", 1)
        self.inside.append("/proc/%d/ns/net" % task["Status"]["ContainerStatus"]["PID"])
        self.address = self.node.docker("inspect", "-f", "{{.NetworkSettings.Networks.bridge.IPAddress}}", "web")

    def everything_works(self):
        for port in (8080, 8081):
            self.reaches(self.near, NODE, port)
        for container in self.inside:
            self.reaches(container, FAR, 80)
        self.reaches(self.node.netns, self.address, 81)
        self.assertFalse(connects(self.near, self.address, 81), "a port that is not published")
        self.is_no_router()
        self.assertEqual(self.doctor(), "")

    def restriction_holds(self, reload, *commands):
        """The rule of the manual lets only `far` reach port 8080."""
        for start in commands:
            self.machine.type(from_manual(start).replace("10.77.0.0/8", "10.88.0.0/24"))
        self.machine.type(reload)
        wait_until(lambda: {"SKEIN-FORWARD", "DOCKER-USER"} <= set(self.on_node("iptables -S FORWARD").split()),
                   "Skein's rules are there")
        self.reaches(self.far, NODE_FAR, 8080)
        self.assertFalse(connects(self.near, NODE, 8080))
        self.machine.type("iptables -F DOCKER-USER")

    def test_ufw_that_was_there_first(self):
        self.machine.type("ufw --force enable")
        self.start_containers()
        self.reaches(self.near, NODE, 8080)
        self.assertFalse(connects(self.near, NODE, 2377))
        self.assertFalse(connects(self.near, "fd77::1", 8080))
        self.machine.type(from_manual("ufw allow from") + ";" + from_manual("ufw allow 8080"))
        self.reaches(self.near, NODE, 2377)
        self.assertFalse(connects(self.far, NODE_FAR, 2377))
        self.reaches(self.near, "fd77::1", 8080)
        self.machine.type(from_manual("ufw deny 8080"))
        self.assertFalse(connects(self.near, "fd77::1", 8080))
        self.restriction_holds("ufw reload", "iptables -I DOCKER-USER -i eth0 !")
        self.everything_works()
        self.route_deny_applies()
        self.machine.type("ufw disable")
        self.reaches(self.near, FAR, 80)
        self.assertIn("forwards packets between its networks", self.doctor(flags=()))
        self.machine.type(from_manual("iptables -P FORWARD"))
        self.is_no_router()
        self.reaches(self.near, NODE, 8080)

    def route_deny_applies(self):
        self.machine.type("ufw route deny from " + self.near_address)
        wait_until(lambda: not connects(self.near, NODE, 8080), "the rule applies")
        self.reaches(self.far, NODE_FAR, 8080)

    def test_ufw_that_comes_later(self):
        self.start_containers()
        self.machine.type("ufw --force enable")
        self.everything_works()
        self.route_deny_applies()

    def test_firewalld(self):
        self.machine.start_firewalld()
        self.start_containers()
        self.assertFalse(connects(self.inside[0], FAR, 80))
        command = from_manual("firewall-cmd --permanent --zone=trusted")
        said = self.doctor()
        self.assertIn("(firewalld)", said)
        self.assertIn(command, said)
        self.machine.type(command)
        self.reaches(self.inside[0], FAR, 80)
        self.assertFalse(connects(self.near, NODE, 2377))
        self.machine.type(from_manual("firewall-cmd --permanent --add-port"))
        self.restriction_holds("firewall-cmd --reload", "firewall-cmd --permanent --direct --add-chain",
                               "firewall-cmd --permanent --direct --add-rule")
        self.reaches(self.near, NODE, 2377)
        self.everything_works()


if __name__ == "__main__":
    unittest.main()
