"""Nodes of the previous release beside this one: payloads in the journal, images, and changes of networks."""
import base64
import os
import subprocess
import sys
import unittest
import uuid
from typing import Any

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
import shell_image  # noqa: E402  pylint: disable=wrong-import-position
from lab import Lab, binary, wait_until  # noqa: E402  pylint: disable=wrong-import-position
from log_level_test import lead_beside, unpacked  # noqa: E402  pylint: disable=wrong-import-position


def configs(node: Any) -> dict[str, str]:
    """Empty while the node cannot answer."""
    status, answer = node.http("GET", "/v1.44/configs")
    return {each["Spec"]["Name"]: each["Spec"]["Data"] for each in answer} if status == 200 else {}


class MixedCluster(unittest.TestCase):
    def form(self, *nodes: str) -> list[Any]:
        """`nodes`: "old manager", "new worker" and so on. The first leads."""
        lab = Lab()
        self.addCleanup(lab.clean)
        hosts = [lab.host() for _ in nodes]
        old = unpacked("skeind", hosts[0].home)
        for host, words in zip(hosts, nodes):
            host.program = old if words.startswith("old") else None
            host.start()
        founders = 2 if nodes[:2] == ("new manager", "old manager") else 1
        if founders == 2:
            lead_beside(hosts[0], hosts[1])
        else:
            hosts[0].docker("swarm", "init", "--advertise-addr", hosts[0].address)
        for host, words in zip(hosts[founders:], nodes[founders:]):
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
        self.wait_for_all_configs(new, second, third.start())  # the third catches up from the leader's journal

        def terms() -> int:
            return int((second.log() + third.log()).count("leader: term started"))
        before = terms()
        new.kill()
        wait_until(lambda: terms() > before, second.log)
        self.write(second)
        self.wait_for_all_configs(new.start(), third)
        self.write(new)
        self.wait_for_all_configs(new, second, third)
        new.stop()
        new.program = second.program  # it can go back until all managers are upgraded
        self.wait_for_all_configs(new.start())
        self.assertIn("equals the live state", new.skein("log", "replay"))


class ImagesTest(MixedCluster):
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


class ClientTest(MixedCluster):
    def test_the_old_client_deploys_on_a_log_of_a_higher_level(self) -> None:
        (node,) = self.form("new manager")
        node.docker("load", "-i", binary("whoami.tar"))
        node.skein("access", "create", "reader", "--read-only", "--scope", "catalog")
        file = os.path.join(node.home, "stack.yml")
        with open(file, "w", encoding="utf-8") as out:
            out.write("services: {web: {image: 'skein/whoami:1'}}\n")
        subprocess.run([unpacked("skein", node.home), "-H", "unix://%s/control.sock" % node.exec_root, "stack",
                        "deploy", "--detach", "--resolve-image", "never", "-c", file, "shop"], check=True, timeout=60)
        node.wait_running("shop_web", 1)


if __name__ == "__main__":
    unittest.main()
