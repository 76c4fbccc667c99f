"""Containers that an earlier release has started stay the same under this one, and their ports go on answering. A
manager can go back to the earlier release until all managers are updated.
"""
import glob
import lzma
import os
import shutil
import sys
import threading
import time
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor
from typing import Any

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
from lab import Lab, binary, wait_until  # noqa: E402  pylint: disable=wrong-import-position
from lmdb_file import integer_keys  # noqa: E402  pylint: disable=wrong-import-position
from mixed_cluster_test import log_format  # noqa: E402  pylint: disable=wrong-import-position

PORTS = (8080, 8081)


def unpacked(release: str, folder: str) -> str:
    path = os.path.join(folder, "old-skeind")
    with lzma.open(release) as packed, open(path, "wb") as program:
        shutil.copyfileobj(packed, program)
    os.chmod(path, 0o755)
    return path


class Asking(threading.Thread):
    """Asks both ports again and again until it is told to end."""

    def __init__(self, node: Any) -> None:
        super().__init__()
        self.node = node
        self.enough = threading.Event()
        self.answers: list[tuple[int, str]] = []

    def run(self) -> None:
        while not self.enough.is_set():
            self.answers += [self.node.curl("http://127.0.0.1:%d/health" % port) for port in PORTS]

    def wait_for(self, more: int) -> None:
        wanted = len(self.answers) + more
        while len(self.answers) < wanted and self.is_alive():
            time.sleep(0.01)

    def end(self) -> None:
        self.enough.set()
        self.join()


class UpgradeTest(unittest.TestCase):
    def setUp(self) -> None:
        self.lab = Lab()
        self.addCleanup(self.lab.clean)

    def test_containers_do_not_notice_it(self) -> None:
        releases = glob.glob(os.path.join(os.environ["SKEIN_RELEASES"], "*", "skeind.xz"))
        self.assertTrue(releases)
        for release in releases:
            with self.subTest(release):
                self.upgrade_from(release)

    def upgrade_from(self, release: str) -> None:
        node = self.lab.daemon()
        node.program = unpacked(release, node.home)
        node.start().swarm()
        node.create("web", "--replicas", "2", "--publish", "%d:80" % PORTS[0])
        node.wait_running("web", 2)
        node.docker("run", "--detach", "--name", "alone", "--publish", "%d:80" % PORTS[1], "skein/whoami:1")
        before = self.processes(node)
        self.assertEqual(len(before), 3)
        asking = Asking(node)
        asking.start()
        self.addCleanup(asking.end)
        asking.wait_for(10)
        node.stop()
        node.program = binary("skeind")
        node.start().wait_running("web", 2)
        asking.wait_for(50)
        asking.end()
        self.assertEqual(set(asking.answers), {(0, "ok\n")})
        self.assertEqual(self.processes(node), before)
        self.check_logs(node)

    def check_logs(self, node: Any) -> None:
        """The earlier release's monitor goes on writing its own format; the next start continues in Docker's."""
        first = node.docker("logs", "alone") + node.stderr
        self.assertTrue(first)
        node.docker("restart", "--time", "0", "alone")
        wait_until(lambda: len(node.docker("logs", "alone") + node.stderr) > len(first), "it has written again")
        self.assertIn(first.splitlines()[0], (node.docker("logs", "alone") + node.stderr).splitlines()[0])
        with open(node.docker("inspect", "--format", "{{.LogPath}}", "alone"), encoding="utf-8") as file:
            self.assertEqual([line.startswith('{"log":') for line in file][-1], True)
        for container in ("alone", node.docker("create", "skein/whoami:1")):
            self.assertEqual(node.docker("inspect", "--format", "{{.HostConfig.LogConfig.Config}}", container),
                             "map[max-file:5 max-size:20m]")

    @staticmethod
    def processes(node: Any) -> list[str]:
        ids = node.docker("ps", "--quiet").split()
        return sorted(node.docker("inspect", "--format", "{{.Name}} {{.State.Pid}}", *ids).splitlines())


class GoingBackTest(unittest.TestCase):
    """Release b3c7427 cannot read a log with blocks. Managers pack from record 20,480 on, after every 4,096."""

    def setUp(self) -> None:
        lab = Lab()
        self.addCleanup(lab.clean)
        self.first, self.second = lab.host(), lab.host()
        self.old = unpacked(os.path.join(os.environ["SKEIN_RELEASES"], "b3c7427", "skeind.xz"), self.first.home)
        self.first.program = self.old
        self.first.start().docker("swarm", "init", "--advertise-addr", self.first.address)
        self.second.start().join(self.first, "manager")

    def write(self, records: int) -> None:
        def create(_: int) -> int:
            return self.first.http("POST", "/v1.44/configs/create", {"Name": uuid.uuid4().hex, "Data": "eA=="})[0]

        with ThreadPoolExecutor(32) as pool:
            self.assertEqual(set(pool.map(create, range(records))), {201})

    def restart(self, node: Any, program: str) -> None:
        node.stop()
        node.program = program
        node.start()
        for each in (self.first, self.second):
            wait_until(lambda n=each: n.http("GET", "/v1.44/swarm")[0] == 200, each.log)

    def has_blocks(self, node: Any) -> bool:
        return integer_keys(node.data_root + "/swarm/log/data.mdb", b"log")[0] != 1

    def versions(self) -> set[str]:
        return set(self.first.docker("node", "ls", "--format", "{{.EngineVersion}}").split())

    def test_the_log_is_packed_only_when_all_managers_are_updated(self) -> None:
        self.write(21_000)
        self.restart(self.second, self.old)
        self.assertFalse(self.has_blocks(self.second))
        for node in (self.second, self.first):
            self.restart(node, binary("skeind"))
        wait_until(lambda: self.versions() == {self.first.docker("info", "--format", "{{.ServerVersion}}")},
                   self.versions)
        self.write(4096)
        for node in (self.first, self.second):
            wait_until(lambda n=node: self.has_blocks(n), node.log)
            self.assertIn("equals the live state", node.skein("log", "replay"))
        self.check_a_payload_in_the_journal_of_a_packed_log()

    def check_a_payload_in_the_journal_of_a_packed_log(self) -> None:
        def read() -> object:
            status, answer = self.second.http("GET", "/v1.44/configs/last")
            return status == 200 and answer["Spec"]["Data"] == "bGFzdA=="

        self.first.docker("config", "create", "last", "-", typed="last")
        wait_until(read, self.second.log)
        self.second.kill()
        self.assertEqual(log_format(self.second), 6)
        self.second.start().stop()
        self.assertEqual(log_format(self.second), 3)
        self.second.start()
        wait_until(read, self.second.log)


if __name__ == "__main__":
    unittest.main()
