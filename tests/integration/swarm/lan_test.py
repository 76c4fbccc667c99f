"""Services with an address in the LAN: a config-only network on each node, and a macvlan network of the swarm."""
import subprocess
import unittest

import old_engine
from lab import Lab, binary, wait_until
from reach import Reach

SHOWN = ("{{.Driver}} {{.Scope}} {{.ConfigOnly}} {{.ConfigFrom.Network}} {{.Options}} "
         "{{range .IPAM.Config}}{{.Subnet}} {{.IPRange}}{{end}}{{range .Containers}} {{.IPv4Address}}{{end}}")


def configure(host, ip_range):
    host.docker("network", "create", "--config-only", "--subnet", "10.77.0.0/24", "--ip-range", ip_range, "--gateway",
                "10.77.0.200", "-o", "parent=eth0", "wire")


class LanTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.reach = self.enterContext(Reach())

    def answers(self, address, name):
        wait_until(lambda: self.reach.host_name(self.client, address, 80) == name, name + " answers at " + address, 90)

    def test_services_and_containers(self):
        manager, worker = self.lab.swarm(managers=1, workers=1)
        self.client = "/run/netns/" + self.lab.outside()
        configure(manager, "10.77.0.64/30")
        manager.docker("network", "create", "-d", "macvlan", "--scope", "swarm", "--attachable", "--config-from",
                       "wire", "lan")
        manager.create("web", "--mode", "global", "--network", "lan", "--publish", "8080:80", "--restart-delay", "1s",
                       "--hostname", "{{.Node.Hostname}}")
        self.answers("10.77.0.64", manager.name)
        wait_until(lambda: 'configuration network "wire" does not exist on this node' in
                   manager.docker("service", "ps", "--no-trunc", "web"), "the worker's task says what is missing")
        configure(worker, "10.77.0.80/32")
        self.answers("10.77.0.80", worker.name)
        wait_until(lambda: {self.reach.host_name(self.client, manager.address, 8080) for _ in range(2)} ==
                   {manager.name, worker.name}, "both tasks answer by the published port")
        self.assertEqual(worker.docker("network", "ls", "--filter", "name=lan", "--format", "{{.Driver}} {{.Scope}}"),
                         "macvlan swarm")
        self.assertIn('"IPAddress": "10.77.0.80"', worker.docker("inspect", worker.docker("ps", "-q")))
        worker.docker("network", "rm", "wire", status=1)
        self.assertIn('configuration network "wire" is in use', worker.stderr)

        manager.docker("run", "-d", "--network", "lan", "--ip", "10.77.0.70", "--hostname", "fixed", "--name", "fixed",
                       "skein/whoami:1")
        manager.kill()
        manager.start()
        wait_until(lambda: manager.docker("node", "ls", status=None), "the manager is back")
        manager.docker("run", "-d", "--network", "lan", "--hostname", "next", "--name", "next", "skein/whoami:1")
        for address, name in (("10.77.0.64", manager.name), ("10.77.0.65", "next"), ("10.77.0.70", "fixed")):
            self.answers(address, name)
        manager.docker("rm", "-f", "fixed", "next")

        manager.docker("service", "update", "--quiet", "--update-monitor", "1s", "--hostname", "updated", "web")
        self.answers("10.77.0.80", "updated")  # the only address of the range
        manager.docker("service", "rm", "web")
        for host, network in ((manager, "lan"), (manager, "wire"), (worker, "wire")):
            wait_until(lambda host=host, network=network: host.docker("network", "rm", network, status=None),
                       "%s can be removed" % network)

    def test_an_address_that_moves_is_announced(self):
        hosts = self.lab.swarm(managers=1, workers=1)
        self.client = "/run/netns/" + self.lab.outside()
        for host in hosts:
            configure(host, "10.77.0.80/32")
        hosts[0].docker("network", "create", "-d", "macvlan", "--scope", "swarm", "--config-from", "wire", "lan")
        hosts[0].create("web", "--network", "lan", "--hostname", "{{.Node.Hostname}}", "--constraint",
                        "node.role==manager")
        self.answers("10.77.0.80", hosts[0].name)
        # The client must not ask again: then only an announcement tells the switch of the new port.
        neighbour = ["nsenter", "--net=" + self.client, "ip", "neigh"]
        mac = subprocess.check_output(neighbour + ["show", "10.77.0.80"], text=True).split()[4]
        subprocess.check_call(neighbour + ["replace", "10.77.0.80", "lladdr", mac, "dev", "eth0", "nud", "permanent"])
        hosts[0].docker("service", "update", "--quiet", "--update-monitor", "1s", "--constraint-rm",
                        "node.role==manager", "--constraint-add", "node.role==worker", "web")
        self.answers("10.77.0.80", hosts[1].name)

    def test_as_the_other_engine(self):
        said = []
        self.client = "/run/netns/" + self.lab.outside()
        for number, kind in enumerate(({}, {"kind": old_engine.engine_kind()})):
            host = self.lab.host(**kind).start()
            host.docker("swarm", "init", "--advertise-addr", host.address)
            host.docker("load", "-i", binary("whoami.tar"))
            configure(host, "10.77.0.64/30")
            shown = [host.docker("network", "inspect", "-f", SHOWN, "wire")]
            for words in ("network create --config-only --internal x",
                          "network create --config-only --config-from wire x",
                          "network create -d macvlan --config-from nope x", "run --network wire skein/whoami:1",
                          "network create -d macvlan --config-from wire --subnet 10.1.0.0/24 x",
                          "network create -d macvlan --config-from wire own", "network rm wire"):
                host.docker(*words.split(), status=None)
                shown.append((words, bool(host.stderr)))
            shown.append(host.docker("network", "inspect", "-f", SHOWN, "own"))
            shown.append(host.docker("network", "prune", "-f"))
            host.docker("network", "create", "-d", "macvlan", "--scope", "swarm", "--config-from", "wire", "lan")
            host.create("web", "--network", "lan", "--hostname", "engine%d" % number)
            self.answers("10.77.0.64", "engine%d" % number)
            shown.append(host.docker("network", "inspect", "-f", SHOWN, "lan"))
            self.lab.cut(host)
            said.append(shown)
        self.assertEqual(*said)


if __name__ == "__main__":
    unittest.main()
