"""Bridge networks of one node alone: names, addresses, ports, links, and what connects to what."""
import os
import subprocess
import unittest

import shell_image
from lab import Lab, wait_until
from one_node import OneNodeTest

SHELL = shell_image.NAME


def on(network):
    """The client 20.10 refuses --link together with --network bridge."""
    return () if network == "bridge" else ("--network", network)


class NodeNetworksTest(OneNodeTest):
    def network(self, name, *flags):
        self.node.docker("network", "create", *flags, name)
        self.addCleanup(lambda: self.node.docker("network", "rm", name))

    def container(self, name, *flags, command=("httpd", "-f", "-h", "/data")):
        self.node.docker("run", "-d", "--name", name, *flags, SHELL, *command)
        self.addCleanup(lambda: self.node.docker("rm", "-f", name, status=None))

    def run_on(self, network, command, *flags, status=0):
        return self.node.docker("run", "--rm", *on(network), *flags, SHELL, "sh", "-c", command, status=status)

    def cannot(self, network, url):
        self.assertEqual(self.run_on(network, "wget -T 1 -qO- %s 2>&- || echo no" % url).splitlines()[-1], "no")

    def address(self, name, network):
        return self.node.docker("inspect", "-f", "{{.NetworkSettings.Networks.%s.IPAddress}}" % network, name)

    def test_containers_find_each_other_by_name_and_alias(self):
        self.network("names")
        self.container("db", "--network", "names", "--network-alias", "store")
        for name in ("db", "store", "db.names", self.node.docker("ps", "-qf", "name=db")):
            self.assertEqual(self.run_on("names", "wget -qO- http://%s/seed" % name), "from the image")
        self.cannot("bridge", "http://db/seed")

    def test_networks_are_apart(self):
        self.network("left")
        self.network("right")
        self.container("target", "--network", "left")
        target = self.address("target", "left")
        self.cannot("right", "http://%s/seed" % target)
        self.assertEqual(self.node.curl("http://%s/seed" % target), (0, "from the image\n"))

    def test_connected_and_disconnected_while_it_runs(self):
        self.network("one")
        self.network("two")
        self.container("guest", "--network", "one")
        self.node.docker("network", "connect", "--alias", "visitor", "two", "guest")
        self.assertEqual(self.run_on("two", "wget -qO- http://visitor/seed"), "from the image")
        self.assertIn("nameserver 127.0.0.11", self.node.docker("exec", "guest", "cat", "/etc/resolv.conf"))
        self.container("other", "--network", "two")
        self.assertEqual(self.node.docker("exec", "guest", "wget", "-qO-", "http://other/seed"), "from the image")
        self.node.docker("network", "disconnect", "two", "guest")
        self.cannot("two", "http://guest/seed")
        self.node.docker("network", "rm", "one", status=1)
        self.assertIn("has active endpoints", self.node.stderr)

    def test_chosen_addresses(self):
        self.network("fixed", "--subnet", "10.66.0.0/24", "--gateway", "10.66.0.9")
        for _ in range(2):
            self.assertIn("10.66.0.50/24", self.run_on("fixed", "ip -4 addr", "--ip", "10.66.0.50"))
        self.assertIn("default via 10.66.0.9", self.run_on("fixed", "ip route"))
        self.assertIn("02:00:00:00:00:07", self.run_on("fixed", "ip link", "--mac-address", "02:00:00:00:00:07"))

    def test_internal_networks_have_no_way_out(self):
        self.network("inside", "--internal")
        self.assertNotIn("default", self.run_on("inside", "ip route"))

    def test_ipv6(self):
        self.network("six", "--ipv6", "--subnet", "fd00:66::/64")
        self.container("six1", "--network", "six", command=("httpd", "-f", "-p", "[::]:80", "-h", "/data"))
        address = self.node.docker("inspect", "-f", "{{.NetworkSettings.Networks.six.GlobalIPv6Address}}", "six1")
        self.assertTrue(address.startswith("fd00:66::"), address)
        self.assertEqual(self.run_on("six", "wget -qO- http://[%s]/seed" % address), "from the image")

    def test_interfaces_without_an_ipv6_address_have_no_ipv6(self):
        self.network("mixed", "--ipv6", "--subnet", "fd00:67::/64")
        self.container("plain")
        self.assertIn("inet6 ::1", self.node.docker("exec", "plain", "ip", "addr", "show", "lo"))
        self.assertNotIn("inet6", self.node.docker("exec", "plain", "ip", "addr", "show", "eth0"))
        self.node.docker("network", "connect", "mixed", "plain")
        links = self.node.docker("exec", "plain", "ip", "-6", "-o", "addr")
        self.assertEqual([line.split()[1] for line in links.splitlines() if "fd00:67::" in line], ["eth1"])
        self.assertNotIn("eth0", links)
        asked = self.run_on("bridge", "ip addr show eth0", "--sysctl", "net.ipv6.conf.all.disable_ipv6=0")
        self.assertIn("inet6 fe80:", asked)
        self.assertIn("::1", self.run_on("bridge", "cat /etc/hosts"))
        self.assertNotIn(":", self.run_on("mixed", "cat /etc/hosts", "--sysctl", "net.ipv6.conf.all.disable_ipv6=1"))

    def test_options_of_the_address_driver_are_shown(self):
        self.network("noted", "--ipam-opt", "by=me")
        self.assertEqual(self.node.docker("network", "inspect", "-f", "{{.IPAM.Options}}", "noted"), "map[by:me]")

    def test_ports_on_one_address_of_the_node(self):
        self.container("local", "-p", "127.0.0.1:8131:80")
        self.container("beside", "-p", "127.0.0.2:8131:80")
        self.assertEqual(self.node.docker("port", "local"), "80/tcp -> 127.0.0.1:8131")
        self.assertEqual(self.node.curl("http://127.0.0.1:8131/seed"), (0, "from the image\n"))
        self.node.docker("run", "--rm", "-p", "8131:80", SHELL, "true", status=125)
        self.assertIn("Bind for 0.0.0.0:8131 failed: port is already allocated", self.node.stderr)

    def test_the_first_free_port_of_a_range(self):
        for number, port in enumerate((8141, 8142)):
            self.container("ranged%d" % number, "-p", "127.0.0.1:8141-8142:80")
            self.assertEqual(self.node.docker("port", "ranged%d" % number), "80/tcp -> 127.0.0.1:%d" % port)
        self.node.docker("run", "--rm", "-p", "127.0.0.1:8141-8142:80", SHELL, "true", status=125)
        self.assertIn("all ports are allocated", self.node.stderr)

    def test_another_containers_network(self):
        self.container("owner")
        out = self.run_on("container:owner", "hostname; wget -qO- http://127.0.0.1/seed")
        self.assertEqual(out.splitlines(), [self.node.docker("ps", "-qf", "name=owner"), "from the image"])
        self.node.docker("stop", "-t", "0", "owner")
        self.run_on("container:owner", "true", status=125)
        self.assertIn("cannot join network of a non running container", self.node.stderr)

    def test_links(self):
        self.container("pg", "--expose", "5432", "-e", "WHO=me")
        out = self.run_on("bridge", "env; cat /etc/hosts; wget -qO- http://sql/seed", "--link", "pg:sql")
        self.assertIn("SQL_PORT_5432_TCP_ADDR=" + self.address("pg", "bridge"), out)
        self.assertIn("SQL_ENV_WHO=me", out)
        self.assertIn("from the image", out)
        self.container("client", "--link", "pg:sql")
        shown = self.node.docker("ps", "--no-trunc", "--filter", "name=^/pg$", "--format", "{{.Names}}")
        self.assertEqual(sorted(shown.split(",")), ["client/sql", "pg"])

    def test_links_are_removed_and_outlive_the_end_of_who_is_linked(self):
        self.network("behind")
        ask = ("timeout", "1", "wget", "-qO-", "http://sql/seed")
        for network, name, user in (("bridge", "store1", "user1"), ("behind", "store2", "user2")):
            self.container(name, "--network", network)
            self.container(user, *on(network), "--link", name + ":sql")
            self.assertEqual(self.node.docker("exec", user, *ask), "from the image")
            self.node.docker("stop", "-t", "0", name)
            self.node.docker("rename", user, "other")
            self.node.docker("rename", "other", user)
            self.node.docker("start", name)
            self.node.docker("rm", "--link", user + "/sql")
            self.assertEqual(self.node.docker("exec", user, *ask, status=None), "")
            self.node.docker("rm", "--link", user + "/sql", status=1)
            self.assertIn("No such container: %s/sql" % user, self.node.stderr)

    def test_they_outlive_the_daemon(self):
        self.network("kept", "--subnet", "10.67.0.0/24")
        self.container("stays", "--network", "kept", "-p", "8132:80")
        self.node.kill()
        self.assertEqual(self.node.curl("http://127.0.0.1:8132/seed"), (0, "from the image\n"))
        self.node.start()
        self.assertEqual(self.run_on("kept", "wget -qO- http://stays/seed"), "from the image")
        self.assertEqual(self.node.docker("network", "inspect", "-f", "{{(index .IPAM.Config 0).Subnet}}", "kept"),
                         "10.67.0.0/24")

    def test_bad_requests_are_told_by_name(self):
        for arguments, said in ((("--subnet", "10.68.0.0/99", "x"), "invalid subnet"),
                                (("-d", "weave", "x"), "plugin not found"),
                                (("bridge",), "predefined bridge network"),
                                (("-o", "com.docker.network.bridge.name=lo", "x"), "already has an interface lo")):
            self.node.docker("network", "create", *arguments, status=1)
            self.assertIn(said, self.node.stderr)
        self.network("twice")
        self.node.docker("network", "create", "twice", status=1)
        self.assertIn("network with name twice already exists", self.node.stderr)


class OnTheNodesWireTest(unittest.TestCase):
    def test_macvlan(self):
        with Lab() as lab:
            node = lab.daemon().start()
            shell_image.load(node)
            for command in ("link add lan0 type veth peer name lan1", "link set lan0 up", "link set lan1 up",
                            "addr add 10.99.0.1/24 dev lan1"):
                subprocess.run(["ip", "-n", node.netns] + command.split(), check=True)
            node.docker("network", "create", "-d", "macvlan", "-o", "parent=lan0", "--subnet", "10.99.0.0/24", "wire")
            node.docker("run", "-d", "--name", "web", "--network", "wire", "--ip", "10.99.0.7", "-p", "80:80", SHELL,
                        "httpd", "-f", "-h", "/data")
            self.assertEqual(node.curl("http://10.99.0.7/seed"), (0, "from the image\n"))
            self.assertEqual(node.docker("port", "web"), "")
            ask = ("run", "--rm", "--network", "wire", SHELL, "wget", "-qO-", "http://web/seed")
            self.assertEqual(node.docker(*ask), "from the image")
            node.docker("run", "--rm", "--network", "wire", "--mac-address", "02:42:0a:63:00:07", SHELL, "true",
                        status=125)
            self.assertIn("MAC address 02:42:0a:63:00:07 is already in use on lan0", node.stderr)
            sharer = node.docker("run", "-d", "--network", "container:web", SHELL, "sleep", "1000")
            node.docker("stop", "-t", "0", "web")
            wait_until(lambda: "eth0" not in node.docker("exec", sharer, "ip", "link"), "the link is removed")
            node.docker("start", "web")
            wait_until(lambda: node.curl("http://10.99.0.7/seed")[0] == 0, "it has its address again")
            node.kill()
            node.start()
            self.assertEqual(node.docker(*ask), "from the image")
            node.swarm().docker("network", "create", "-d", "overlay", "--attachable", "over")
            node.docker("network", "connect", "over", "web")
            self.assertEqual(node.docker("port", "web"), "")
            self.assertEqual(node.docker(*ask[:3], "over", *ask[4:]), "from the image")
            for options, said in (((), "--opt parent="), (("-o", "parent=nope"), "has no interface nope"),
                                  (("-o", "parent=lan0"), "already using parent interface lan0"),
                                  (("-o", "parent=lan1", "-o", "macvlan_mode=x"), "unknown macvlan mode 'x'")):
                node.docker("network", "create", "-d", "macvlan", *options, "bad", status=1)
                self.assertIn(said, node.stderr)


class StoppedContainerTest(unittest.TestCase):
    def test_a_stop_returns_after_its_ports_and_their_namespace_are_removed(self):
        with Lab() as lab:
            node = lab.daemon().start()
            shell_image.load(node)
            node.docker("create", "--name", "web", "-p", "8133:80", SHELL, "sleep", "1000")
            for _ in range(3):
                node.docker("start", "web")
                self.assertEqual(len(os.listdir(node.exec_root + "/netns")), 1)
                node.docker("stop", "-t", "0", "web")
                self.assertEqual(os.listdir(node.exec_root + "/netns"), [])


class BesideASwarmTest(unittest.TestCase):
    def test_a_swarm_comes_and_goes(self):
        with Lab() as lab:
            node = lab.daemon().start()
            shell_image.load(node)
            node.docker("network", "create", "mine")
            node.docker("run", "-d", "--name", "web", "--network", "mine", "-p", "8133:80", SHELL, "httpd", "-f", "-h",
                        "/data")
            ask = ("run", "--rm", "--network", "mine", SHELL, "wget", "-qO-", "http://web/seed")
            for step in (("swarm", "init", "--advertise-addr", "127.0.0.1"), ("swarm", "leave", "--force")):
                node.docker(*step)
                self.assertEqual(node.docker(*ask), "from the image")
                self.assertEqual(node.curl("http://127.0.0.1:8133/seed"), (0, "from the image\n"))

    def test_a_name_means_one_network_of_the_node_or_of_the_swarm(self):
        with Lab() as lab:
            node = lab.daemon().start().swarm()
            for first in ("bridge", "overlay"):
                node.docker("network", "create", "-d", first, "single")
                for second in ("bridge", "overlay"):
                    node.docker("network", "create", "-d", second, "single", status=1)
                    self.assertIn("network with name single already exists", node.stderr)
                node.docker("network", "rm", "single")


if __name__ == "__main__":
    unittest.main()
