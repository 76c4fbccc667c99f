"""Ports and subnets that the leader accepts, but that conflict with something on a node."""
import glob
import json
import os
import subprocess
import unittest

from lab import Lab, wait_until
from reach import Reach

IMAGE = "skein/whoami:1"


def host_name_of(task):
    return task["Status"]["ContainerStatus"]["ContainerID"][:12]


class NetworkConflictsTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.nodes = self.lab.swarm(managers=1, workers=1)
        self.manager, self.worker = self.nodes
        self.reach = self.enterContext(Reach())

    def start(self, name, node, *flags):
        self.manager.create(name, "--constraint", "node.hostname==" + node.name, *flags)
        return self.manager.wait_running(name, 1)[0]

    def answer(self, node, port):
        return self.reach.host_name("/run/netns/" + node.netns, "127.0.0.1", port)

    def wait_for(self, node, port, task):
        wait_until(lambda: self.answer(node, port) == host_name_of(task), lambda: self.answer(node, port))

    def hold_overlays(self, node):
        """The kernel destroys a namespace in the background, and not while its file is open."""
        paths = glob.glob(node.exec_root + "/netns/net-*")
        self.assertTrue(paths)
        for path in paths:
            self.addCleanup(os.close, os.open(path, os.O_RDONLY))

    def test_a_running_container_keeps_its_port_and_a_starting_one_takes_none(self):
        for node in self.nodes:
            node.docker("run", "-d", "--name", "plain", "--hostname", "plain", "-p", "8000:80", "-p",
                        "127.0.0.1:8001:80", IMAGE)
        task = self.start("web", self.manager, "-p", "8000:80", "-p", "8001:80", "-p", "8002:80")
        self.wait_for(self.worker, 8002, task)
        self.worker.kill()
        self.worker.start()
        for node in self.nodes:
            self.wait_for(node, 8002, task)
            node.docker("run", "-d", "--name", "free", "-p", "8002-8003:80", IMAGE)
            self.assertEqual([self.answer(node, 8000), self.answer(node, 8001)], ["plain", "plain"])
            self.assertIn(":8003", node.docker("port", "free"))
            self.assertIn("published port 8000/tcp of service web: container plain has it", node.log())
            node.docker("stop", "plain")
            self.wait_for(node, 8000, task)
            self.wait_for(node, 8001, task)
            node.docker("start", "plain", status=1)
            self.assertIn("port is already allocated", node.stderr)

    def test_a_port_moves_from_the_routing_mesh_to_host_mode(self):
        manager = self.manager
        manager.create("web", "--mode", "global", "-p", "8000:80", "--update-monitor", "1ms")
        manager.wait_running("web", 2)
        manager.docker("service", "update", "-q", "--no-resolve-image", "--publish-rm", "80", "--publish-add",
                       "mode=host,target=80,published=8000", "web")
        self.assertNotIn("allocated", manager.docker("service", "ps", "--no-trunc", "web"))
        tasks = {task["NodeID"]: task for task in manager.wait_running("web", 2)}
        for node in self.nodes:
            self.wait_for(node, 8000, tasks[node.docker("info", "-f", "{{.Swarm.NodeID}}")])

    def test_overlays_that_cannot_work_are_refused(self):
        for flag, cause in (("--subnet=127.0.0.0/24", "127.0.0.0/8"), ("--subnet=224.1.0.0/24", "224.0.0.0/4"),
                            ("--opt=com.docker.network.driver.mtu=abc", "invalid MTU")):
            self.manager.docker("network", "create", "-d", "overlay", flag, "over", status=1)
            self.assertIn(cause, self.manager.stderr)

    def create_overlay(self, *flags):
        self.assertEqual(self.worker.get("/v1.44/networks/docker_gwbridge")["IPAM"]["Config"][0]["Subnet"],
                         "172.18.0.0/16")
        self.manager.docker("network", "create", "-d", "overlay", *flags, "over")

    def check_overlay_works(self, subnet):
        self.create_overlay("--subnet", subnet)
        tasks = {node: self.start(node.name, node, "--network", "over", "-p", "%d:80" % port)
                 for port, node in enumerate(self.nodes, 8000)}
        for node, other, port in ((self.manager, self.worker, 8001), (self.worker, self.manager, 8000)):
            self.wait_for(node, port, tasks[other])
            netns = "%s/netns/%s" % (node.exec_root, tasks[node]["ID"])
            for name in (other.name, "tasks." + other.name):
                wait_until(lambda: self.reach.host_name(netns, self.reach.address(netns, name), 80) ==
                           host_name_of(tasks[other]), name + " answers")
            wait_until(lambda: self.reach.host_name(netns, other.address, port) == host_name_of(tasks[other]),
                       "the task reaches another machine")
        return tasks

    def test_an_overlay_inside_the_subnet_of_the_egress_bridge_works(self):
        self.check_overlay_works("172.18.0.0/24")

    def test_an_overlay_with_the_subnet_of_the_egress_bridge_works(self):
        tasks = self.check_overlay_works("172.18.0.0/16")
        # The order of routes that a task has if its node learns of the overlay after it has made the other links.
        netns = "%s/netns/%s" % (self.worker.exec_root, tasks[self.worker]["ID"])
        for verb in ("del", "append"):
            subprocess.run(["nsenter", "--net=" + netns, "ip", "route", verb, "172.18.0.0/16", "dev", "eth1",
                            "proto", "kernel"], check=True)
        address = self.reach.address(netns, "tasks." + self.manager.name)
        self.assertEqual(self.reach.host_name(netns, address, 80), host_name_of(tasks[self.manager]))

    def test_a_wider_overlay_works_outside_the_subnet_of_the_egress_bridge(self):
        self.check_overlay_works("172.16.0.0/14")

    def test_a_task_that_the_egress_bridge_hides_is_rejected(self):
        self.create_overlay("--subnet", "172.18.0.0/15")
        self.manager.create("web", "--network", "over")
        wait_until(lambda: "its subnet 172.18.0.0/15 overlaps 172.18.0.0/16 of this node's docker_gwbridge" in
                   self.manager.docker("service", "ps", "--no-trunc", "web"), "the task is rejected")

    def test_a_task_on_an_internal_network_has_host_ports_only_beside_an_ingress_port(self):
        self.create_overlay("--internal")
        closed = self.start("closed", self.worker, "--network", "over", "-p", "mode=host,published=8000,target=80")
        self.assertEqual(self.worker.docker("port", host_name_of(closed)), "")
        self.assertNotIn("8000->", self.worker.docker("ps"))
        self.assertEqual(self.worker.docker("ps", "-q", "--filter", "publish=8000"), "")
        task = self.start("open", self.worker, "--network", "over", "-p", "mode=host,published=8001,target=80", "-p",
                          "8002:80")
        self.assertIn("8001->", self.worker.docker("ps"))
        self.wait_for(self.worker, 8001, task)

    def test_a_container_has_no_ports_while_all_its_networks_are_internal(self):
        self.worker.docker("network", "create", "--internal", "closed")
        self.create_overlay("--internal", "--attachable")
        for network in ("closed", "over"):
            self.worker.docker("run", "-d", "--name", "plain", "--hostname", "plain", "--network", network, "-p",
                               "8000:80", IMAGE)
            self.assertEqual(self.worker.docker("port", "plain"), "")
            for command in (("network", "connect", "bridge"), ("restart",)):
                self.worker.docker(*command, "plain")
                wait_until(lambda: self.answer(self.worker, 8000) == "plain", "the port is published")
            self.worker.docker("network", "disconnect", "bridge", "plain")
            self.assertEqual(self.worker.docker("port", "plain"), "")
            self.worker.docker("rm", "-f", "plain")

    def test_interfaces_keep_their_names_when_overlays_are_connected(self):
        self.create_overlay("--attachable")
        self.manager.docker("network", "create", "-d", "overlay", "--attachable", "second")
        self.worker.docker("run", "-d", "--name", "plain", "--network", "over", IMAGE)
        pid = str(self.worker.get("/containers/plain/json")["State"]["Pid"])

        def indexes():
            links = json.loads(subprocess.check_output(["nsenter", "-t", pid, "-n", "ip", "-json", "link"]))
            return {link["ifname"]: link["ifindex"] for link in links if link["ifname"].startswith("eth")}
        first = indexes()
        self.assertEqual(sorted(first), ["eth0", "eth1"])
        self.worker.docker("network", "connect", "--driver-opt", "com.docker.network.endpoint.ifname=eth1", "second",
                           "plain", status=1)
        self.assertIn("already has an interface eth1", self.worker.stderr)
        self.worker.docker("network", "connect", "second", "plain")
        expected = indexes()
        self.assertEqual(expected, {**first, "eth2": expected["eth2"]})
        self.hold_overlays(self.worker)
        self.worker.docker("network", "disconnect", "over", "plain")
        del expected["eth0"]
        self.assertEqual(indexes(), expected)
        self.worker.kill()
        self.worker.start()
        self.worker.docker("run", "-d", IMAGE)  # returns after the node has applied all of its networks
        self.assertEqual(indexes(), expected)

    def test_a_container_on_an_internal_network_gets_no_way_out_when_its_node_leaves(self):
        self.create_overlay("--internal", "--attachable")
        self.worker.docker("run", "-d", "--name", "plain", "--network", "over", IMAGE)
        pid = self.worker.get("/containers/plain/json")["State"]["Pid"]

        def links():
            with open("/proc/%d/net/dev" % pid, encoding="utf-8") as file:
                return [line.split(":")[0].strip() for line in file if line.strip().startswith("eth")]
        self.assertEqual(links(), ["eth0"])
        self.hold_overlays(self.worker)
        self.worker.docker("swarm", "leave")
        self.worker.docker("run", "-d", IMAGE)  # returns after the node has applied all of its networks
        self.assertEqual(links(), [])


if __name__ == "__main__":
    unittest.main()
