"""Containers that an earlier release has started stay the same under this one, and their ports go on answering."""
import glob
import lzma
import os
import shutil
import sys
import threading
import time
import unittest
from typing import Any

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
from lab import Lab, binary, wait_until  # noqa: E402  pylint: disable=wrong-import-position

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


if __name__ == "__main__":
    unittest.main()
