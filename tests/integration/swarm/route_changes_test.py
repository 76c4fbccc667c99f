"""No request of a route is lost while tasks, proxies, daemons and the leader change."""
import json
import os
import signal
import unittest

from lab import Lab, wait_until
from route_lab import Client, Load, create_site, make_entry_nodes, proxy_pid, proxy_workers, route_labels


class RouteChangesTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)

    def start(self, managers, workers, replicas):
        self.nodes = self.lab.swarm(managers, workers)
        self.manager = self.nodes[0]
        make_entry_nodes(self.manager, *self.nodes[managers:])
        self.client = Client(self.lab.outside())
        create_site(self.manager, "shop", "--replicas", str(replicas), "--update-monitor", "1s", host="shop.test",
                    port=80,
                    https="optional", drain_timeout="10s")
        self.manager.wait_running("shop", replicas)
        for node in self.nodes:
            self.client.wait_for(node, "shop.test")

    def update(self, load, version, *flags, manager=None):
        manager = manager or self.manager
        manager.docker("service", "update", "--detach", "--env-add", "VERSION=" + version, *flags, "shop")

        def is_complete():
            versions = [task["Spec"]["ContainerSpec"]["Env"] for task in manager.tasks("shop", running=False)
                        if task["Status"]["State"] == "running"]
            return versions and all("VERSION=" + version in each for each in versions)
        wait_until(is_complete, "only tasks of version " + version + " run", 90)
        wait_until(lambda: load.answers[-1]["version"] == version, lambda: load.failures[:5])

    def cause_reload(self, number: int = 0) -> None:
        self.manager.skein("setting", "set", "http.trusted-proxies", "192.0.2.%d" % number)

    def open_socket(self, node):
        connection = self.client.connect(node.address)
        self.addCleanup(connection.close)
        connection.sock.sendall(b"GET /socket HTTP/1.1\r\nHost: shop.test\r\n"
                                b"Connection: Upgrade\r\nUpgrade: websocket\r\n"
                                b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n")
        self.assertIn(b"s3pPLMBiTxaQ9kYGzzhZRbK+xOo=", connection.sock.recv(4096))  # the example of RFC 6455
        return connection.sock

    def assert_echoes(self, socket):
        socket.sendall(b"\x81\x82\0\0\0\0hi")
        self.assertEqual(socket.recv(100), b"\x81\x02hi")

    def test_updates_scaling_a_drain_and_a_new_leader_lose_nothing(self):
        self.start(3, 0, 3)
        with Load(self.client, self.nodes, "shop.test") as load:
            load.wait_for_more()
            self.update(load, "2", "--env-add", "DELAY=3", "--env-add", "PORT=81", "--label-add", "skein.http.port=81")
            self.manager.docker("node", "update", "--availability", "drain", self.nodes[1].name)
            wait_until(lambda: not self.nodes[1].docker("ps", "-q"), "the node is drained")
            self.manager.docker("service", "scale", "--detach", "shop=1")
            wait_until(lambda: sum(len(node.docker("ps", "-q").split()) for node in self.nodes) == 1,
                       "one task is left")
            self.update(load, "3", "--env-rm", "DELAY")  # no task runs for a moment
            self.manager.docker("service", "scale", "--detach", "shop=3")
            self.manager.wait_running("shop", 3)
            self.manager.docker("service", "update", "--detach", "--force", "shop")
            self.manager.kill()
            self.manager.start()
            wait_until(lambda: self.nodes[1].http("GET", "/v1.44/services/shop")[0] == 200, "a new leader")
            self.update(load, "4", manager=self.nodes[1])
            load.wait_for_more()
        self.assertEqual(load.failures, [])

    def test_reloads_and_restarts_of_the_daemon_keep_requests_and_connections(self):
        self.start(1, 1, 1)
        worker = self.nodes[1]
        pid, socket = proxy_pid(worker), self.open_socket(worker)
        self.client.wait_for(worker, "shop.test", tls=True)
        idle = self.client.connect(worker.address, "shop.test")
        self.addCleanup(idle.close)
        self.client.ask_on(idle, "shop.test")
        with Load(self.client, self.nodes, "shop.test") as load:
            for number in range(3):
                workers = proxy_workers(worker)
                self.cause_reload(number)
                wait_until(lambda before=workers: proxy_workers(worker) - before, "a reload")
                load.wait_for_more()
            for end in (worker.stop, worker.kill):
                workers = proxy_workers(worker)
                end()
                load.wait_for_more()
                worker.start()
                wait_until(lambda before=workers: proxy_workers(worker) - before, "a reload")
            self.assert_echoes(socket)
            self.manager.docker("service", "update", "--detach", "--env-add", "VERSION=2", "--update-order",
                                "start-first",
                                "--label-add", "skein.http.drain-timeout=5m", "shop")
            wait_until(lambda: load.answers[-1]["version"] == "2", "the new task answers")
            load.wait_for_more(100)
            self.assert_echoes(socket)  # the old task waits for it
            socket.close()
            wait_until(lambda: sum(len(node.docker("ps", "-q").split()) for node in self.nodes) == 1,
                       "the old task stops")
        self.assertEqual(load.failures, [])
        self.assertEqual(proxy_pid(worker), pid)
        seen = json.loads(self.client.ask_on(idle, "shop.test").text)  # its worker knows only the old task
        self.assertEqual(seen["version"], "2")
        self.assertIn(["x-forwarded-proto", "https"], seen["headers"])
        self.assertIn(["x-forwarded-for", self.client.address], seen["headers"])

    def test_requests_that_wait_for_a_task_survive_reloads(self):
        self.start(1, 1, 1)
        worker = self.nodes[1]
        options = route_labels("--label-add", path="/shop", strip_path="true", sticky="true", allow=self.client.address)
        self.manager.docker("service", "update", "--detach", *options, "shop")
        for node in self.nodes:
            self.manager.docker("node", "update", "--availability", "drain", node.name)
        wait_until(lambda: not any(node.docker("ps", "-q") for node in self.nodes), "no task runs")
        self.client.wait_for(worker, "shop.test", status=404)
        waiting = self.client.connect(worker.address, "shop.test")
        self.addCleanup(waiting.close)
        waiting.request("POST", "/shop/shop/cart", b"order", {"Host": "shop.test"})
        for change in (self.cause_reload, lambda: (worker.kill(), worker.start())):
            workers = proxy_workers(worker)
            change()
            wait_until(lambda before=workers: proxy_workers(worker) - before, "a reload")
        self.manager.docker("node", "update", "--availability", "active", self.manager.name)
        response = waiting.getresponse()
        seen = json.loads(response.read())
        self.assertEqual((seen["path"], seen["body"]), ("/shop/cart", 5))
        self.assertEqual([value for key, value in seen["headers"] if key.startswith("x-forwarded-")],
                         [self.client.address, "https", "shop.test", "/shop"])
        (cookie,) = response.headers.get_all("Set-Cookie")
        self.assertRegex(cookie, "=%s_80;.*; Secure" % self.manager.tasks("shop")[0]["ID"])

    def test_an_outdated_proxy_does_not_reach_the_next_holder_of_an_address(self):
        manager, = self.lab.swarm(1, 0)
        manager.docker("swarm", "update", "--dispatcher-heartbeat", "1s")
        manager.docker("network", "rm", "ingress", typed="y\n")
        # The gateway, two nodes and two virtual IPs leave one address for tasks.
        manager.docker("network", "create", "--ingress", "--driver", "overlay", "--subnet", "10.200.0.0/29", "small")
        worker, client = self.lab.host().start(), Client(self.lab.outside())
        worker.join(manager)
        make_entry_nodes(manager, worker)
        for name, replicas in (("shop", "1"), ("admin", "0")):
            create_site(manager, name, "--replicas", replicas, "--constraint", "node.role==manager",
                        host=name + ".test", port=80, https="off")
        client.wait_for(worker, "shop.test")
        worker.kill()
        manager.docker("service", "scale", "--detach", "shop=0", "admin=1")
        client.wait_for(manager, "admin.test")
        self.assertEqual(client.ask(worker, "shop.test").text,
                         "No task accepts connections on the port of this route.\n")

    def test_a_published_port_with_the_number_of_the_route_leads_elsewhere(self):
        manager, = self.lab.swarm(1, 0)
        create_site(manager, "shop", "--env", "PORT=8080", "--publish", "8080:9000", host="shop.test", port=8080,
                    https="off")
        self.assertEqual(Client(self.lab.outside()).site(manager, "shop.test")["name"], "shop")

    def test_a_client_within_the_ingress_subnet_is_not_taken_for_a_proxy(self):
        nodes, client = self.lab.swarm(1, 1), Client(self.lab.outside())
        make_entry_nodes(*nodes)
        nodes[0].docker("network", "rm", "ingress", typed="y\n")
        subnet = client.address.rsplit(".", 1)[0] + ".128/25"
        nodes[0].docker("network", "create", "--ingress", "--driver", "overlay", "--subnet", subnet, "overlapping")
        create_site(nodes[0], "shop", "--publish", "8080:80", host="shop.test", port=80, https="off")
        for node in nodes:
            client.wait_for(node, "shop.test")
            client.wait_for(node, "shop.test", port=8080)  # the mesh can get the task later than the proxy
            self.assertNotIn(" mesh: ", node.log())

    def test_the_proxy_is_restarted_and_ends_with_the_last_route(self):
        self.start(1, 1, 1)
        worker = self.nodes[1]
        for is_master, sent in ((True, signal.SIGKILL), (False, signal.SIGKILL), (True, signal.SIGSTOP)):
            pid = proxy_pid(worker)
            os.kill(pid if is_master else int(proxy_workers(worker).pop()), sent)
            wait_until(lambda before=pid: proxy_pid(worker) not in (None, before), "another proxy", 60)
            self.client.wait_for(worker, "shop.test", tls=True)
        master, hung = proxy_pid(worker), proxy_workers(worker).pop()
        os.kill(int(hung), signal.SIGSTOP)
        wait_until(lambda: hung not in proxy_workers(worker), "a worker that hangs is replaced and killed", 60)
        self.client.wait_for(worker, "shop.test", tls=True)
        self.assertEqual(proxy_pid(worker), master)
        socket = self.open_socket(worker)
        self.manager.docker("service", "update", "--detach", "--label-add", "skein.http.drain-timeout=1s", "--replicas",
                            "0", "shop")
        self.assertEqual(socket.recv(100), b"", "a connection delays the stop only for the drain timeout")
        self.assertEqual(self.client.wait_for(worker, "shop.test", status=503).text, "This service is not available.\n")
        worker.docker("swarm", "leave")
        wait_until(lambda: proxy_pid(worker) is None, "the proxy ends when its node leaves")
        self.manager.docker("service", "rm", "shop")
        wait_until(lambda: proxy_pid(self.manager) is None, "the proxy ends with the last route")
        for node in self.nodes:
            self.assertIn("ConnectionRefused", self.client.ask(node, "shop.test").text)


if __name__ == "__main__":
    unittest.main()
