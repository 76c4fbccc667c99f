"""Workers behind three kinds of NAT talk in private, and go on when paths, relays and addresses fail."""
import unittest

import shell_image
from cluster_volumes_test import OPTIONS, SERVER, Client, mount
from lab import wait_until
from nat_lab import NATS, NatLab
from two_networks import run


class PathsTest(NatLab):
    def test_all_pairs_talk_and_no_link_has_their_bytes(self):
        self.begin()
        routers = [self.router(kind) for kind in NATS]
        keeps, accepts, random = [self.worker_behind(router, name) for router, name in zip(routers, "abc")]
        neighbour = self.worker_behind(routers[2], "d", 3)
        taps = [self.tap(netns) for netns in [self.lab.switch] + routers]
        self.deploy()
        self.all_answer()
        for number, client in enumerate(self.nodes):
            for server in self.nodes[number + 1:]:
                self.talk(client, server).end()
        for node in (keeps, random, neighbour):  # these two share their public address, and must be told apart
            names = {self.reach.host_name("/run/netns/" + node.netns, "127.0.0.1", 8080) for _ in self.nodes}
            self.assertEqual(names, {task["Status"]["ContainerStatus"]["ContainerID"][:12]
                                     for task in self.tasks.values()})
        self.wait_for_path(random, self.manager, Path="direct", MTU="1500", Traffic="encrypted")
        self.wait_for_path(random, neighbour, Path="direct", By="192.168.1.3:2377")
        self.wait_for_path(random, accepts, Path="relayed", By=self.manager.name)
        for tap in taps:
            self.assertGreater(tap.frames, 100)
            self.assertEqual(tap.marked, 0)
        self.assertNotIn("path", self.manager.skein("status", status=None))
        self.manager.docker("node", "promote", keeps.name)
        wait_until(lambda: "it is behind NAT" in self.manager.skein("status", status=None), "the promotion is named")

    def test_a_connection_survives_its_path_its_relay_and_its_address(self):
        self.begin(managers=3)
        one, two = [self.worker_behind(self.router("keeps ports"), name) for name in "ab"]
        self.deploy()
        self.all_answer()
        self.wait_for_path(one, two, Path="direct", By=two.address + ":2377")
        talk = self.talk(one, two)
        self.drop(two.router, "ip saddr " + one.address)
        relay = self.wait_for_path(one, two, Path="relayed")["By"]
        talk.goes_on()
        (lost,) = [node for node in self.nodes if node.name == relay]
        self.manager = next(node for node in self.nodes if node is not lost)
        self.lab.cut(lost)
        talk.goes_on()
        wait_until(lambda: self.path(one, two).get("By") not in (None, "", relay), self.shown, 60)
        run(one.router, "ip address flush dev eth0; ip address add 10.77.0.99/24 dev eth0")
        talk.goes_on()
        self.wait_for_path(two, one, Path="direct", By="10.77.0.99:2377")
        talk.goes_on()
        print("longest pause: %.1f s" % talk.longest_pause)
        self.assert_tasks_stayed([one, two])


class DatabaseTest(NatLab):
    def status(self):
        return self.manager.get("/v1.44/volumes/db").get("Status", {})

    def volumes(self):
        return "\n".join([self.manager.skein("volume", "ls", status=None),
                          self.manager.docker("service", "ps", "--no-trunc", "db"), self.shown()])

    def test_it_is_drained_to_a_node_behind_nat_and_fails_over(self):
        self.begin()
        self.manager.docker("swarm", "update", "--dispatcher-heartbeat", "2s")
        workers = {name: self.worker_behind(self.router("random ports"), name) for name in "ab"}
        for node in workers.values():
            shell_image.load(node)
        self.manager.docker("service", "create", "--detach", "--no-resolve-image", "--name", "db", "--restart-delay",
                            "200ms", "--stop-grace-period", "0s", "--constraint", "node.role==worker", "--publish",
                            "7000:7000", "--mount", mount("db", "max-loss=1m", *OPTIONS), shell_image.NAME, "sh", "-c",
                            SERVER)
        client = Client(self.manager)
        client.start()
        self.addCleanup(client.end)
        self.assertEqual(client.missing(self.volumes), {})
        first = self.status()["Owner"]
        (second,) = set(workers) - {first}
        self.manager.docker("node", "update", "--availability", "drain", first)
        wait_until(lambda: self.status()["Owner"] == second, self.volumes, 90)
        self.assertEqual(client.missing(self.volumes), {})
        self.manager.docker("node", "update", "--availability", "active", first)
        wait_until(lambda: any(copy["Standby"] and copy["Node"] == first for copy in self.status()["Copies"]),
                   self.volumes, 60)
        drained = set(client.acknowledged)
        self.manager.skein("volume", "snapshot", "create", "db")
        client.missing(self.volumes)
        run(workers[second].netns, "ip link set eth0 down")
        wait_until(lambda: self.status()["Owner"] == first, self.volumes, 90)
        self.assertFalse({min(drained)} & set(client.missing(self.volumes)))


if __name__ == "__main__":
    unittest.main()
