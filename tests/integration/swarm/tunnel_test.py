"""The tunnel with its defaults: who is shut out, what a trusted LAN changes, and what users are told."""
import os
import shutil
import unittest

from lab import binary, wait_until
from nat_lab import NatLab
from two_networks import connects, run


def devices(node):
    return [line.split()[0] for line in run(node.netns, "ip -br link").splitlines() if line.startswith("skw")]


class TunnelTest(NatLab):
    def add_worker(self, **how):
        node = self.lab.host()
        vars(node).update(how)
        node.start().docker("load", "-i", binary("whoami.tar"))
        self.nodes.append(node)
        return node

    def begin_with_workers(self, count, *options):
        self.begin()
        for _ in range(count):
            self.add_worker().join(self.manager)
        self.deploy(*options)
        self.all_answer()
        return self.nodes[1:]

    def pings_that_arrive(self, sender, node):
        """From a VXLAN device that `sender`, a namespace, makes for the overlay."""
        def count():
            counters = run(node.netns, f"nsenter --net={self.netns(node)} cat /proc/net/snmp")
            names, values = [line.split() for line in counters.splitlines() if line.startswith("Icmp:")]
            return int(values[names.index("InEchos")])
        options = self.manager.get("/v1.44/networks/over")["Options"]
        address = self.address(node)
        mac = "02:42:" + ":".join("%02x" % int(part) for part in address.split("."))
        before = count()
        run(sender, f"""ip link add v up type vxlan id {options["com.docker.network.driver.overlay.vxlanid_list"]} \\
                remote {node.address} dstport 4789
            ip address add {address.rpartition(".")[0]}.200/24 dev v; ip neighbour add {address} dev v lladdr {mac}
            busybox ping -c 2 -i 0.1 -W 1 {address} >/dev/null || true; ip link delete v""")
        return count() - before

    def test_only_nodes_get_in_and_only_to_what_they_need(self):
        worker, removed = self.begin_with_workers(2, "--internal")
        self.assertEqual(self.pings_that_arrive(self.lab.outside(), worker), 0)
        self.assertTrue(connects(worker.netns, "245.0.0.1", 2377, 20), "the manager's own server")
        self.assertFalse(connects(worker.netns, "245.0.0.1", 8080), "a published port")
        self.assertFalse(connects(self.netns(worker), "245.0.0.1", 2377), "from a task")
        removed.kill()  # so it keeps its task and its peers
        self.talk(removed, worker).end()
        self.manager.docker("node", "rm", "--force", removed.name)
        for node in (self.manager, worker):
            wait_until(lambda n=node: [len(run(n.netns, "wg show %s peers" % name).split())
                                       for name in devices(n)] == [1], self.shown)
        self.assertFalse(self.answers(removed, worker))
        worker.docker("swarm", "leave")
        self.manager.docker("node", "rm", "--force", worker.name)
        for node in (self.manager, worker):
            wait_until(lambda n=node: not devices(n) and "2377" not in run(n.netns, "ip rule"), "no tunnel is left")
        self.assertIn("A cluster of one node has no tunnel", self.shown())

    def test_it_outlives_the_daemon_and_is_repaired(self):
        (worker,) = self.begin_with_workers(1)
        talk = self.talk(self.manager, worker)
        before = run(worker.netns, "ip -o link show " + devices(worker)[0])
        for node in self.nodes:
            node.stop()
        talk.goes_on()
        worker.start()  # without a leader
        talk.goes_on()
        self.manager.start()
        self.wait_for_path(worker, self.manager, Path="direct")
        self.assertEqual(run(worker.netns, "ip -o link show " + devices(worker)[0]), before)
        tap = self.tap(self.lab.switch)
        run(worker.netns, "ip route add default via %s; ip link delete %s; ip rule delete priority 2377" % (
            self.manager.address, devices(worker)[0]))
        talk.goes_on()
        self.assertEqual(tap.marked, 0)
        with open(worker.data_root + "/swarm/tunnel.key", encoding="ascii") as file:
            self.assertNotIn(file.read().strip(), worker.log() + self.manager.skein("log", "tail", "--format", "json"))

    def test_the_disk_of_a_manager_with_autolock_has_no_key(self):
        self.begin()
        self.manager.docker("swarm", "update", "--autolock")
        self.add_worker().join(self.manager)
        self.deploy()
        path = self.manager.data_root + "/swarm/tunnel.key"
        wait_until(lambda: os.path.realpath(path).startswith(self.manager.exec_root), "the key has moved", 60)
        self.all_answer()
        key = self.manager.docker("swarm", "unlock-key", "-q")
        self.manager.power_off()
        os.remove(os.path.realpath(path))
        self.manager.start().docker("swarm", "unlock", typed=key)
        wait_until(lambda: connects(self.nodes[1].netns, "245.0.0.1", 2377), "it is back with another key", 60)
        self.assertTrue(os.path.islink(path))

    def test_a_trusted_lan_skips_it_and_still_drops_strangers(self):
        (worker,) = self.begin_with_workers(1)
        talk, tap = self.talk(self.manager, worker), self.tap(self.lab.switch)
        self.manager.skein("setting", "set", "network.trusted-lan", "10.77.0.0/24")
        wait_until(lambda: tap.marked and not devices(worker) and not devices(self.manager), self.shown)
        talk.goes_on()
        self.assertIn("mtu 1450", run(worker.netns, "nsenter --net=%s ip link show eth1" % self.netns(worker)))
        stranger = self.lab.outside()
        self.assertEqual(self.pings_that_arrive(stranger, worker), 0)
        self.manager.skein("setting", "set", "network.trusted-lan", "off")
        self.wait_for_path(worker, self.manager, Path="direct", Traffic="encrypted")
        talk.goes_on()
        marked = tap.marked
        talk.goes_on()
        self.assertEqual(tap.marked, marked)
        self.assertIn("mtu 1370", run(worker.netns, "nsenter --net=%s ip link show eth1" % self.netns(worker)))

    def test_an_encrypted_network_uses_it_in_a_trusted_lan(self):
        self.begin()
        self.manager.skein("setting", "set", "network.trusted-lan", "10.77.0.0/24")
        worker = self.add_worker()
        worker.join(self.manager)
        tap = self.tap(self.lab.switch)
        self.deploy("--opt", "encrypted")
        self.all_answer()
        self.talk(self.manager, worker)
        self.assertEqual(tap.marked, 0)
        self.wait_for_path(worker, self.manager, Path="direct", Traffic="clear")

    def test_a_node_without_wireguard_is_refused_with_the_package(self):
        self.begin()
        hidden = 'mount --bind /dev/null %s && exec "$@"' % shutil.which("wg")
        worker = self.add_worker(wrapper=["unshare", "--mount", "--propagation", "slave", "sh", "-c", hidden, "sh"])
        token = self.manager.docker("swarm", "join-token", "-q", "worker")
        worker.docker("swarm", "join", "--token", token, self.manager.address, status=1)
        self.assertIn("install the package wireguard-tools on " + worker.name, worker.stderr)
        self.assertEqual(len(self.manager.nodes()), 1)
        self.manager.skein("setting", "set", "network.trusted-lan", "10.77.0.0/24")
        worker.join(self.manager)
        self.manager.skein("setting", "set", "network.trusted-lan", "off", status=1)
        self.assertIn("wireguard-tools", self.manager.stderr)
        self.manager.docker("network", "create", "-d", "overlay", "--opt", "encrypted", "vault", status=1)
        self.assertIn("wireguard-tools", self.manager.stderr)

    def test_a_closed_port_and_a_wrong_mtu_are_named(self):
        self.begin()
        worker = self.add_worker()
        self.drop(self.manager.netns, "udp dport 2377")
        worker.join(self.manager)
        self.wait_for_problem("has no path to " + worker.name, "open the UDP ports 2377 and 2378 of 10.77.0.1")
        self.assertEqual(self.manager.nodes()[worker.name][0], "Ready")
        self.mend(self.manager.netns)
        for node in self.nodes:  # as a link that loses large packets without a word
            self.drop(node.netns, "iifname eth0 meta l4proto udp ip length > 1300")
        self.deploy()
        self.all_answer()
        self.wait_for_problem("skein setting set network.mtu 1292")
        self.talk(self.manager, worker, size=50_000)  # works nevertheless
        self.manager.skein("setting", "set", "network.mtu", "1292")
        wait_until(lambda: "network.mtu" not in self.manager.skein("status", status=None), self.shown)
        self.assertIn("mtu 1162", run(worker.netns, "nsenter --net=%s ip link show eth1" % self.netns(worker)))
        self.talk(self.manager, worker, size=50_000)

    def test_new_connections_avoid_a_dead_path(self):
        (worker,) = self.begin_with_workers(1)

        def answering():
            return {self.reach.host_name("/run/netns/" + worker.netns, "127.0.0.1", 8080) for _ in range(4)}
        own = self.tasks[worker]["Status"]["ContainerStatus"]["ContainerID"][:12]
        self.drop(self.manager.netns, "udp dport 2377")
        self.wait_for_path(worker, self.manager, Path="dead")
        wait_until(lambda: answering() == {own}, self.shown)
        self.mend(self.manager.netns)
        wait_until(lambda: len(answering() - {None, ""}) == 2, self.shown, 60)
        worker.power_off()
        self.lab.cut(worker)
        wait_until(lambda: "node is down" in self.shown() and "dead" not in self.shown(), self.shown, 60)

    def test_it_passes_a_firewall_that_has_only_the_ports_of_the_manual(self):
        self.begin()
        for _ in range(2):
            self.add_worker()
        for node in self.nodes:
            run(node.netns, """iptables -P INPUT DROP; iptables -P FORWARD DROP; iptables -A INPUT -i lo -j ACCEPT
                iptables -A INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT""")
        run(self.manager.netns, """iptables -A INPUT -p tcp --dport 2377 -j ACCEPT
            iptables -A INPUT -p udp --dport 2377:2378 -j ACCEPT""")
        one, two = self.nodes[1:]
        self.drop(one.netns, "ip saddr " + two.address)
        for node in (one, two):
            node.join(self.manager)
        self.deploy()
        self.all_answer()
        self.wait_for_path(one, two, Path="relayed", By=self.manager.name)


if __name__ == "__main__":
    unittest.main()
