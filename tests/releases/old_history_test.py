"""Searches in a log that release 0.2 has indexed, and ids of commands beside a manager of the previous release."""
import concurrent.futures
import json
import os
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
from lab import Lab, binary, wait_until  # noqa: E402  pylint: disable=wrong-import-position
from log_level_test import TOO_OLD, lead_beside, unpacked  # noqa: E402  pylint: disable=wrong-import-position

SEGMENT = 4096


class OldHistoryTest(unittest.TestCase):
    def setUp(self) -> None:
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.old = self.lab.host()

    def test_the_terms_that_the_old_release_stored_hide_nothing(self) -> None:
        node = self.old
        node.program = unpacked("skeind", node.home, TOO_OLD)
        node.start()
        node.docker("swarm", "init", "--advertise-addr", node.address)
        node.docker("secret", "create", "first", "-", typed="x")
        line = node.http("GET", "/skein/v2/log?filter=type=SecretCreated", raw=True)[1]
        command = json.loads(line)["command"][:12]

        def create(number: int) -> int:
            return int(node.http("POST", "/v1.44/configs/create", {"Name": "c%d" % number, "Data": "eA=="})[0])
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            self.assertEqual(set(pool.map(create, range(SEGMENT + 100))), {201})
        node.stop()
        node.program = None
        node.start()
        wait_until(lambda: node.skein("node", "ls", "-q", status=None), "it leads again")
        self.assertIn("SecretCreated", node.skein("log", "tail", "--filter", "command=" + command))
        self.assertIn("secret create", node.skein("log", "report", "--secret", "first"))

    def test_an_old_manager_agrees_on_a_log_with_fingerprints(self) -> None:
        new = self.lab.host().start()
        self.old.program = unpacked("skeind", self.old.home)
        lead_beside(new, self.old.start())
        for host in (new, self.old):
            host.docker("load", "-i", binary("whoami.tar"))
        wait_until(lambda: new.nodes()[self.old.name][2] == "Reachable", new.nodes)

        def create(name: str) -> int:
            return subprocess.run([binary("example_create"), "order-1", name, "skein/whoami:1"], capture_output=True,
                                  env={"SKEIN_HOST": "unix://%s/control.sock" % new.exec_root}, timeout=90,
                                  check=False).returncode
        self.assertEqual([create("till"), create("till"), create("other")], [0, 0, 1])
        self.assertIn("command_fingerprint", new.skein("log", "show", "order-1"))

        def states() -> set[str]:
            return {host.skein("info", "--format", "{{.Swarm.Index}} {{.Swarm.StateDigest}}")
                    for host in (new, self.old)}
        wait_until(lambda: len(states()) == 1, states)
        self.assertIn("intact", self.old.skein("log", "verify", "--deep"))
