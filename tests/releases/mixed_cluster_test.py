"""Nodes of release 0.2 beside this one: payloads in the journal, images from other nodes, and changes of networks."""
import base64
import os
import re
import subprocess
import sys
import tempfile
import unittest
import uuid
from typing import Any

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
import registry  # noqa: E402  pylint: disable=wrong-import-position
import shell_image  # noqa: E402  pylint: disable=wrong-import-position
from lab import Lab, binary, wait_until  # noqa: E402  pylint: disable=wrong-import-position
from lmdb_file import value_of  # noqa: E402  pylint: disable=wrong-import-position
from log_level_test import unpacked  # noqa: E402  pylint: disable=wrong-import-position

REGISTRY = "10.77.0.1:5055"


def log_format(node: Any) -> int:
    return int(value_of(node.data_root + "/swarm/log/data.mdb", b"meta", b"format").split()[-1])


def go_back_after_a_kill(test: unittest.TestCase, node: Any, killed_format: int, closed_format: int) -> None:
    """As the manual says: 0.2 refuses the log and leaves it intact, and opens it after a start and a stop of 0.3."""
    old = unpacked("skeind", tempfile.mkdtemp(dir=node.home))
    node.kill()
    test.assertEqual(log_format(node), killed_format)
    node.program = old
    test.assertNotEqual(node.start(wait=False).process.wait(timeout=30), 0)
    test.assertIn("has a format that this version of skein does not support", node.log())
    test.assertEqual(log_format(node), killed_format)
    node.program = None
    node.start().stop()
    test.assertEqual(log_format(node), closed_format)
    node.program = old
    node.start()


def configs(node: Any) -> dict[str, str]:
    """Empty while the node cannot answer."""
    status, answer = node.http("GET", "/v1.44/configs")
    return {each["Spec"]["Name"]: each["Spec"]["Data"] for each in answer} if status == 200 else {}


class MixedCluster(unittest.TestCase):
    def form(self, *nodes: str) -> list[Any]:
        """`nodes`: "old manager", "new worker" and so on. The first founds the cluster."""
        lab = Lab()
        self.addCleanup(lab.clean)
        hosts = [lab.host(flags=["--insecure-registry", REGISTRY]) for _ in nodes]
        old = unpacked("skeind", hosts[0].home)
        for host, words in zip(hosts, nodes):
            host.program = old if words.startswith("old") else None
            host.start()
            if host is hosts[0]:
                host.docker("swarm", "init", "--advertise-addr", host.address)
            else:
                host.join(hosts[0], words.split()[1])
        wait_until(lambda: [row[0] for row in hosts[0].nodes().values()] == ["Ready"] * len(nodes), hosts[0].nodes)
        return hosts


class JournalTest(MixedCluster):
    def setUp(self) -> None:
        self.written: dict[str, str] = {}

    def write(self, node: Any) -> None:
        name = uuid.uuid4().hex
        data = base64.b64encode(name.encode() * 10).decode()
        status, answer = node.http("POST", "/v1.44/configs/create", {"Name": name, "Data": data})
        self.assertEqual(status, 201, answer)
        self.written[name] = data

    def wait_for_all_configs(self, *nodes: Any) -> None:
        for node in nodes:
            wait_until(lambda n=node: configs(n) == self.written, node.log)

    def test_managers_of_both_releases_get_payloads_from_each_other(self) -> None:
        new, second, third = self.form("new manager", "old manager", "old manager")
        wait_until(lambda: all(row[2] in ("Leader", "Reachable") for row in new.nodes().values()), new.nodes)
        third.stop()
        for node in (new, second):
            self.write(node)
        self.assertEqual(log_format(new), 5)
        self.wait_for_all_configs(new, second, third.start())  # the third catches up from the leader's journal
        new.kill()
        wait_until(lambda: "leader: term started" in second.log() + third.log(), second.log)
        self.write(second)
        self.wait_for_all_configs(new.start(), third)
        self.write(new)
        self.wait_for_all_configs(new, second, third)
        go_back_after_a_kill(self, new, 5, 1)
        self.wait_for_all_configs(new)
        self.assertIn("equals the live state", new.skein("log", "replay"))


class ImagesTest(MixedCluster):
    def roll_out(self, manager: Any, workers: list[Any]) -> int:
        """Runs an image of a registry on each worker, one after the other. -> the number of pulls"""
        requests = manager.home + "/requests"
        with open(requests, "wb") as log:
            registry.start(self, manager, REGISTRY, log)
        name = REGISTRY + "/shop"
        shell_image.load(manager, 'CMD ["sleep", "999"]', name=name)
        manager.docker("push", name)
        image, image_id = manager.docker("image", "inspect", "-f", "{{index .RepoDigests 0}} {{.Id}}", name).split()
        manager.docker("image", "prune", "-af")
        manager.create("shop", "--mode", "global", "--constraint", "node.labels.shop==yes", image=image)
        for count, worker in enumerate(workers, 1):
            manager.docker("node", "update", "--label-add", "shop=yes", worker.name)
            manager.wait_running("shop", count)
            self.assertEqual(len(manager.tasks("shop", running=False)), count, "no task has failed")
            self.assertEqual(worker.docker("image", "inspect", "-f", "{{.Id}}", image), image_id)
        with open(requests, encoding="utf-8") as lines:
            return len(re.findall('"GET /v2/shop/blobs/' + image_id, lines.read()))

    def test_old_workers_pull_and_new_ones_share(self) -> None:
        manager, *workers = self.form("new manager", "old worker", "new worker", "new worker", "old worker")
        self.assertEqual(self.roll_out(manager, workers), 3)
        self.assertIn("images: fetched from another node", workers[2].log())

    def test_new_workers_of_an_old_manager_pull(self) -> None:
        manager, *workers = self.form("old manager", "new worker", "new worker")
        self.assertEqual(self.roll_out(manager, workers), 2)

    def test_an_image_without_a_registry_comes_from_a_manager_of_the_other_release(self) -> None:
        for nodes in (("new manager", "old worker"), ("old manager", "new worker")):
            with self.subTest(nodes):
                manager, worker = self.form(*nodes)
                shell_image.load(manager, 'CMD ["sleep", "999"]')
                manager.create("web", "--constraint", "node.role==worker", image=shell_image.NAME)
                manager.wait_running("web", 1)
                ask = ("inspect", "-f", "{{.Id}} {{json .RootFS}}", manager.docker("images", "-q", shell_image.NAME))
                self.assertEqual(worker.docker(*ask), manager.docker(*ask))


class NetworksTest(MixedCluster):
    def test_an_old_worker_follows_the_changes_of_a_new_leader(self) -> None:
        manager, worker = self.form("new manager", "old worker")
        manager.docker("load", "-i", binary("whoami.tar"))
        manager.create("web", "--publish", "8080:80", "--constraint", "node.role==manager")
        url = "http://127.0.0.1:8080/health"
        wait_until(lambda: worker.curl(url) == (0, "ok\n"), worker.log)
        manager.docker("service", "rm", "web")
        wait_until(lambda: worker.curl(url)[0] == 7, "the port is closed")


class NewFeaturesTest(MixedCluster):
    ROUTE = ("--label=skein.http.host=web.example", "--label=skein.http.port=80")
    MOUNT = "--mount=src=data,dst=/data,volume-driver=skein"

    def test_an_old_leader_gets_no_command_that_it_would_misunderstand(self) -> None:
        old, new = self.form("old manager", "new manager")
        for node in (old, new):
            node.docker("load", "-i", binary("whoami.tar"))
        new.create("web", "--label=skein.canary=manual")
        new.docker("service", "scale", "--detach", "web=2")
        for refused in (("service", "update", "-d", "--env-add", "A=1", "web"),
                        ("volume", "create", "-d", "skein", "v"),
                        ("service", "create", "-d", "--no-resolve-image", self.MOUNT, "skein/whoami:1"),
                        ("service", "create", "-d", "--no-resolve-image", *self.ROUTE, "skein/whoami:1")):
            self.assertIn("needs a newer version of skein", new.docker(*refused, status=1) + new.stderr)
        problems = new.skein("status", "--format", "{{.Code}}", status=None).split()
        self.assertIn("status-unknown", problems)
        self.assertNotIn("no-leader", problems)

        old.create("routed", *self.ROUTE)
        old.wait_running("routed", 1)
        old.stop()
        old.program = None
        old.start()
        wait_until(lambda: new.http("GET", "/v1.44/nodes")[0] == 200, new.log)
        wait_until(lambda: "service update --force routed" in new.skein("route", "ls"), new.log)

    def test_the_driver_of_a_mount_waits_for_an_old_follower(self) -> None:
        new, _ = self.form("new manager", "old manager")
        new.docker("service", "create", "-d", "--no-resolve-image", self.MOUNT, "skein/whoami:1", status=1)
        self.assertIn("needs a newer version of skein", new.stderr)

    def test_the_old_client_deploys_beside_objects_that_it_does_not_know(self) -> None:
        (node,) = self.form("new manager")
        node.docker("load", "-i", binary("whoami.tar"))
        node.docker("volume", "create", "-d", "skein", "-o", "copies=1", "data")
        file = os.path.join(node.home, "stack.yml")
        with open(file, "w", encoding="utf-8") as out:
            out.write("services: {web: {image: 'skein/whoami:1'}}\n")
        subprocess.run([unpacked("skein", node.home), "-H", "unix://%s/control.sock" % node.exec_root, "stack",
                        "deploy", "--detach", "--resolve-image", "never", "-c", file, "shop"], check=True, timeout=60)
        node.wait_running("shop_web", 1)

    def test_a_task_waits_while_the_owner_of_its_volume_has_gone_back(self) -> None:
        manager, worker = self.form("new manager", "new worker")
        manager.docker("load", "-i", binary("whoami.tar"))
        manager.docker("volume", "create", "-d", "skein", "-o", "copies=1", "data")
        manager.create("db", "--mount", "src=data,dst=/data", "--constraint", "node.role==worker")
        (task,) = manager.wait_running("db", 1, 60)
        worker.stop()
        worker.program = unpacked("skeind", tempfile.mkdtemp(dir=worker.home))
        worker.start()
        wait_until(lambda: manager.docker("node", "inspect", "-f", "{{.Description.Engine.EngineVersion}}",
                                          worker.name).startswith("0.2"), manager.nodes)
        worker.docker("kill", task["Status"]["ContainerStatus"]["ContainerID"])
        wait_until(lambda: "which runs an earlier release" in manager.docker("service", "ps", "--no-trunc", "db"),
                   lambda: manager.docker("service", "ps", "--no-trunc", "db"))
        self.assertEqual(worker.docker("volume", "ls", "-q"), "")


if __name__ == "__main__":
    unittest.main()
