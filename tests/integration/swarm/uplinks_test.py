"""Nodes whose network is not the lab's plain switch: NAT, a small MTU, clients in the subnet of an overlay."""
import socket
import unittest

import shell_image
from lab import Lab, wait_until
from reach import Reach
from route_lab import Client, create_site, in_namespace
from two_networks import run

PRIVATE = "192.168.50.2"


def host_name_of(task):
    return task["Status"]["ContainerStatus"]["ContainerID"][:12]


class UplinksTest(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())
        self.reach = self.enterContext(Reach())
        self.manager = self.lab.swarm()[0]

    def wait_for_rejection(self, service, cause):
        def shown():
            return self.manager.docker("service", "ps", "--no-trunc", service)
        wait_until(lambda: cause in shown(), shown, 60)

    def test_a_node_behind_nat_sends_and_receives_on_overlays(self):
        router, worker = self.lab.outside(), self.lab.daemon("worker", ["--hostname", "worker"])
        worker.address = Client(router).address
        run(router, f"""ip link add inner up type veth peer name eth0 netns {worker.netns}
            ip address add 192.168.50.1/24 dev inner; sysctl -w net.ipv4.ip_forward=1
            nft 'table ip nat {{
                chain inward {{ type nat hook prerouting priority -100; iifname eth0 dnat to {PRIVATE}; }}
                chain outward {{ type nat hook postrouting priority 100; oifname eth0 snat to {worker.address}; }}
            }}'""")
        run(worker.netns, f"""ip link set eth0 up; ip address add {PRIVATE}/24 dev eth0
            ip route add default via 192.168.50.1""")
        worker.start().join(self.manager)
        self.manager.docker("network", "create", "-d", "overlay", "over")
        nodes, tasks = (self.manager, worker), {}
        for port, node in enumerate(nodes, 8000):
            self.manager.create(node.name, "--constraint", "node.hostname==" + node.name, "--network", "over", "-p",
                                "%d:80" % port)
            tasks[node] = self.manager.wait_running(node.name, 1)[0]
        for port, other in enumerate(nodes, 8000):
            node = nodes[other is self.manager]
            netns, name = "%s/netns/%s" % (node.exec_root, tasks[node]["ID"]), host_name_of(tasks[other])
            wait_until(lambda: self.reach.host_name(netns, self.reach.address(netns, other.name), 80) == name,
                       other.name + " answers on the overlay")
            wait_until(lambda: self.reach.host_name("/run/netns/" + node.netns, "127.0.0.1", port) == name,
                       other.name + " answers at the other node's port")

    def test_segments_of_tasks_and_containers_fit_the_uplink(self):
        outside = self.lab.outside()
        run(self.manager.netns, "ip link set eth0 mtu 1400")
        address = Client(outside).address
        server = self.enterContext(in_namespace(outside, lambda: socket.create_server(("", 80))))
        self.manager.create("web")
        task = self.manager.wait_running("web", 1)[0]
        plain = self.manager.docker("run", "-d", "skein/whoami:1")
        for container in (host_name_of(task), plain):
            netns = "/proc/%s/ns/net" % self.manager.docker("inspect", "-f", "{{.State.Pid}}", container)
            with self.reach.connect(netns, address, 80) as client, server.accept()[0] as accepted:
                for end in (client, accepted):
                    self.assertIn(end.getsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG), range(1300, 1361))

    def test_udp_clients_in_the_subnets_of_overlays_are_answered(self):
        outside, manager = self.lab.outside(), self.manager
        manager.docker("network", "create", "-d", "overlay", "--subnet", "10.9.1.0/24", "over")
        create_site(manager, "echo", "--env", "UDP=53", "--network", "over", "--publish", "8000:53/udp")
        name = host_name_of(manager.wait_running("echo", 1)[0])
        for address in ("192.0.2.7", "10.9.1.50", "10.0.0.50"):  # the last one is in the ingress network's
            run(outside, "ip address add %s/32 dev eth0" % address)
            run(manager.netns, "ip route add %s dev eth0" % address)
            client = self.enterContext(self.reach.datagrams("/run/netns/" + outside))
            client.bind((address, 0))
            client.settimeout(0.2)

            def is_answered():
                try:
                    client.sendto(b"?", (manager.address, 8000))
                    return client.recv(100).decode() == name
                except OSError:
                    return False
            wait_until(is_answered, address + " gets an answer")

    def test_ipv6_on_an_overlay_with_a_small_mtu_is_refused(self):
        self.manager.docker("network", "create", "-d", "overlay", "--ipv6", "--subnet", "fd00:1::/64", "--opt",
                            "com.docker.network.driver.mtu=1280", "over")
        self.manager.create("web", "--network", "over")
        self.wait_for_rejection("web", "its tasks have an MTU of 1230, and IPv6 needs 1280")

    def test_a_task_waits_while_another_program_has_the_port_of_vxlan(self):
        worker = self.lab.host().start()
        with self.reach.datagrams("/run/netns/" + worker.netns) as other:
            other.bind(("", 4789))
            worker.join(self.manager)
            self.manager.docker("network", "create", "-d", "overlay", "over")
            self.manager.create("web", "--network", "over", "--mode", "global", "--restart-delay", "1s")
            self.wait_for_rejection("web", "configure skvxlan")
            self.assertEqual(worker.docker("ps", "-q"), "")
        self.manager.wait_running("web", 2, 60)

    def test_a_container_does_not_start_on_a_full_bridge(self):
        shell_image.load(self.manager)
        run(self.manager.netns, """(for n in $(seq 512); do
                echo link add a$n master docker0 type veth peer name b$n; done
            for n in $(seq 511); do echo link set b$n master docker0; done) | ip -batch -""")
        self.manager.docker("run", "--rm", shell_image.NAME, "true", status=125)
        self.assertIn("at docker0: ", self.manager.stderr)
        run(self.manager.netns, "ip link delete a1")
        self.manager.docker("run", "--rm", shell_image.NAME, "ping", "-c", "1", "172.17.0.1")


if __name__ == "__main__":
    unittest.main()
