"""A rollout takes an image from its registry once, and the old tasks run until the new image is there."""
import glob
import os
import re
import subprocess
import unittest

import registry
import shell_image
from lab import Lab, wait_until

REGISTRY = "10.77.0.1:5055"


def inside(node, *words):
    return subprocess.run(["nsenter", "--net=/run/netns/" + node.netns, *words], check=True, capture_output=True,
                          text=True).stdout


def listens(node):
    return ":2377 " in inside(node, "ss", "-ltn")


def node_id(node):
    return node.get("/info")["Swarm"]["NodeID"]


class ImageExchangeTest(unittest.TestCase):
    def form(self, workers, *flags):
        """The registry is on the manager's machine, which runs no tasks and keeps no images."""
        self.lab = lab = Lab()
        self.addCleanup(lab.clean)
        self.manager, *self.workers = [lab.host(flags=["--insecure-registry", REGISTRY, *flags]).start(wait=False)
                                       for _ in range(1 + workers)]
        for node in lab.daemons:
            wait_until(node.is_ready, node.log)
        self.manager.docker("swarm", "init", "--advertise-addr", self.manager.address, "--availability", "drain")
        for worker in self.workers:
            worker.join(self.manager)
        wait_until(lambda: [row[0] for row in self.manager.nodes().values()] == ["Ready"] * (1 + workers), "all nodes")
        self.requests = self.manager.home + "/requests"
        with open(self.requests, "wb") as log:
            registry.start(self, self.manager, REGISTRY, log)

    def push(self, version):
        """-> the name with its digest, and the image's id"""
        name = "%s/shop:%s" % (REGISTRY, version)
        shell_image.load(self.manager)
        self.manager.docker("run", "--name", "made", shell_image.NAME, "sh", "-c", "echo %s >/version" % version)
        self.manager.docker("commit", "--change", 'CMD ["sleep", "999"]', "--change", "STOPSIGNAL KILL", "made", name)
        self.manager.docker("rm", "made")
        self.manager.docker("push", name)
        digest = self.manager.docker("image", "inspect", "-f", "{{index .RepoDigests 0}}", name)
        image_id = self.manager.docker("image", "inspect", "-f", "{{.Id}}", name)
        self.manager.docker("image", "prune", "-af")
        return digest, image_id

    def pulls(self, image_id):
        """Each pull asks for the image's configuration once."""
        with open(self.requests, encoding="utf-8") as log:
            return len(re.findall('"GET /v2/shop/blobs/' + image_id, log.read()))

    def versions(self, service):
        return sorted(task["Spec"]["ContainerSpec"]["Image"] for task in self.manager.tasks(service))

    def test_ten_nodes_pull_once_also_in_a_rolling_update(self):
        self.form(10)
        self.assertFalse(any(listens(worker) for worker in self.workers))
        first, first_id = self.push("one")
        self.manager.create("shop", "--replicas", "20", "--update-parallelism", "4", "--update-monitor", "1ms",
                            image=first)
        self.manager.wait_running("shop", 20, 120)
        self.assertEqual(self.pulls(first_id), 1)
        second, second_id = self.push("two")
        self.manager.docker("service", "update", "--detach", "--no-resolve-image", "--image", second, "shop")
        wait_until(lambda: self.versions("shop") == [second] * 20, "the update", 120)
        self.assertEqual(self.pulls(second_id), 1)
        self.assertEqual(self.manager.docker("images", "-q"), "")
        for worker in self.workers:
            containers = worker.docker("ps", "-q").split()
            self.assertEqual([worker.docker("exec", each, "cat", "/version") for each in containers], ["two", "two"])

    def test_the_registry_is_asked_behind_a_firewall_and_by_label(self):
        self.form(3)
        for worker in self.workers:
            inside(worker, "nft", "add table ip wall; add chain ip wall in {type filter hook input priority 0;}; "
                   "add rule ip wall in tcp dport 2377 reject with tcp reset")
        self.manager.docker("node", "update", "--label-add", "skein.images=registry", self.workers[0].name)
        image, image_id = self.push("one")
        self.manager.create("shop", "--mode", "global", image=image)
        self.manager.wait_running("shop", 3, 60)
        self.assertEqual(self.pulls(image_id), 3)
        self.assertEqual(len(self.manager.tasks("shop", running=False)), 3)
        self.assertFalse(listens(self.workers[0]))
        self.assertIn("cannot fetch from another node", self.workers[1].log() + self.workers[2].log())

    def test_a_worker_that_offers_can_be_promoted_and_a_missing_image_costs_no_replica(self):
        self.form(2)
        image, _ = self.push("one")
        self.manager.create("shop", "--replicas", "2", "--restart-delay", "100ms", image=image)
        old = {task["ID"] for task in self.manager.wait_running("shop", 2, 60)}
        self.assertTrue(all(listens(worker) for worker in self.workers))
        self.manager.docker("node", "promote", self.workers[0].name)
        wait_until(lambda: self.manager.nodes()[self.workers[0].name][2] == "Reachable", "the promotion")
        self.manager.docker("service", "update", "--detach", "--no-resolve-image", "--image",
                            REGISTRY + "/shop@sha256:" + "0" * 64, "shop")

        def has_given_up():
            tasks = [task for task in self.manager.tasks("shop", running=False) if task["ID"] not in old]
            return tasks and all(task["DesiredState"] == "shutdown" for task in tasks)
        wait_until(has_given_up, "the end of the update")
        self.assertEqual(self.manager.get("/services/shop")["UpdateStatus"]["State"], "paused")
        self.assertEqual({task["ID"] for task in self.manager.tasks("shop")}, old)

    def test_nobody_waits_for_a_pulling_node_that_is_cut_off(self):
        self.form(3)
        puller, *others = self.workers
        image, image_id = self.push("one")
        inside(puller, "nft", "add table ip wall; add chain ip wall out {type filter hook output priority 0;}; "
               "add rule ip wall out tcp dport 5055 counter drop")
        for node in others:
            self.manager.docker("node", "update", "--availability", "pause", node.name)
        self.manager.create("shop", "--mode", "global", image=image)
        wait_until(lambda: "packets 0 " not in inside(puller, "nft", "list table ip wall"), "its attempt to pull")
        self.lab.cut(puller)
        for node in others:
            self.manager.docker("node", "update", "--availability", "active", node.name)
        wait_until(lambda: all(node.docker("ps", "-q") for node in others), "their tasks", 60)
        self.assertIn("not waiting for an unreachable node", self.manager.log())
        self.assertEqual(self.pulls(image_id), 1)

    def test_a_node_pulls_at_once_if_both_senders_are_cut_off(self):
        self.form(3)
        late, *senders = self.workers
        image, image_id = self.push("one")
        self.manager.docker("node", "update", "--availability", "pause", late.name)
        self.manager.create("shop", "--mode", "global", image=image)
        self.manager.wait_running("shop", 2, 60)
        for node in senders:
            self.lab.cut(node)
        wait_until(lambda: all(self.manager.nodes()[node.name][0] == "Down" for node in senders), "two down", 60)
        self.manager.docker("node", "update", "--availability", "active", late.name)
        wait_until(lambda: late.docker("ps", "-q"), "its task", 60)
        self.assertEqual(self.manager.log().count("not waiting for an unreachable node"), 2)
        self.assertNotIn("cannot fetch from another node", late.log())
        self.assertEqual(self.pulls(image_id), 2)

    def test_a_node_tries_a_second_sender(self):
        self.form(3)
        late, *senders = self.workers
        image, image_id = self.push("one")
        self.manager.docker("node", "update", "--availability", "pause", late.name)
        self.manager.create("shop", "--mode", "global", image=image)
        self.manager.wait_running("shop", 2, 60)
        inside(min(senders, key=node_id), "nft",
               "add table ip wall; add chain ip wall in {type filter hook input priority 0;}; "
               "add rule ip wall in tcp dport 2377 reject with tcp reset")
        self.manager.docker("node", "update", "--availability", "active", late.name)
        self.manager.wait_running("shop", 3, 60)
        self.assertIn("cannot fetch from another node", late.log())
        self.assertEqual(self.pulls(image_id), 1)

    def test_the_next_manager_knows_the_senders(self):
        self.form(4, "--debug")
        sender, late, *promoted = self.workers
        for node in promoted:
            self.manager.docker("node", "promote", node.name)
            wait_until(lambda name=node.name: self.manager.nodes()[name][2] == "Reachable", "the promotion")
        for node in (late, *promoted):
            self.manager.docker("node", "update", "--availability", "pause", node.name)
        for node in self.lab.daemons:
            wait_until(lambda it=node: len(it.get("/info")["Swarm"]["RemoteManagers"]) == 3, "it knows all managers")
        image, image_id = self.push("one")
        self.manager.create("shop", "--mode", "global", image=image)
        self.manager.wait_running("shop", 1, 60)
        managers = sorted([self.manager, *promoted], key=node_id)
        wait_until(lambda: all("images: offered by a node" in node.log() for node in managers), "its reports")
        asked_first, survivor, _ = managers
        asked_first.kill()
        wait_until(lambda: survivor.docker("node", "update", "--availability", "active", late.name, status=None),
                   "a leader")
        wait_until(lambda: late.docker("ps", "-q"), "its task", 60)
        self.assertIn("node=" + node_id(sender), late.log())
        self.assertEqual(self.pulls(image_id), 1)

    def test_a_node_pulls_if_the_disk_of_its_sender_hangs(self):
        self.form(2)
        sender, late = self.workers
        image, _ = self.push("one")
        self.manager.docker("node", "update", "--availability", "pause", late.name)
        self.manager.create("shop", "--replicas", "2", image=image)
        self.manager.wait_running("shop", 2)
        self.addCleanup(sender.kill)
        for path in glob.glob(sender.data_root + "/image/layers/*.json"):
            os.unlink(path)
            os.mkfifo(path)  # opening it blocks
        self.manager.docker("node", "update", "--availability", "active", late.name)
        self.manager.docker("service", "scale", "--detach", "shop=3")
        wait_until(lambda: "has stopped sending" in late.log(), "the end of the transfer", 120)
        self.manager.wait_running("shop", 3)


if __name__ == "__main__":
    unittest.main()
