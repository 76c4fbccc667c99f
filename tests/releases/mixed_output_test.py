"""Searching output on a node of the previous release, and erasing what that release has left."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
import sealed_bytes  # noqa: E402  pylint: disable=wrong-import-position
import shell_image  # noqa: E402  pylint: disable=wrong-import-position
from lab import Lab, wait_until  # noqa: E402  pylint: disable=wrong-import-position
from log_level_test import unpacked  # noqa: E402  pylint: disable=wrong-import-position


class MixedOutputTest(unittest.TestCase):
    def test_a_manager_searches_the_output_of_a_stack_on_that_node(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        new, old = lab.host(), lab.host()
        old.program = unpacked("skeind", old.home)
        new.start().docker("swarm", "init", "--advertise-addr", new.address)
        old.start().join(new)
        shell_image.load(old)
        for name in ("a", "b"):
            new.docker("service", "create", "--detach", "--no-resolve-image", "--name", name, "--stop-signal", "KILL",
                       "--label", "com.docker.stack.namespace=shop", "--constraint", "node.hostname==node2",
                       shell_image.NAME, "sh", "-c", "echo other; echo found in %s; exec sleep 1000" % name)
        wait_until(lambda: new.skein("stack", "logs", "shop", status=None).count("found") == 2, lambda: new.stderr)
        lines = sorted(new.skein("stack", "logs", "--no-task-ids", "--grep", "^found", "shop").splitlines())
        self.assertEqual(lines, ["a.1@node2    | found in a", "b.1@node2    | found in b"])

    def test_an_erasure_after_an_upgrade_takes_the_output_and_names_the_labels_that_stay(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        node = lab.host()
        new, node.program = node.program, unpacked("skeind", node.home)
        node.start().docker("swarm", "init", "--advertise-addr", node.address)
        shell_image.load(node)
        for name in ("a", "b"):
            node.docker("service", "create", "--detach", "--no-resolve-image", "--name", name, "--env", "PW=l3ak-env",
                        "--label", "url=l3ak-label", "--restart-condition", "none", shell_image.NAME, "sh", "-c",
                        "echo $PW; exit 3")
            wait_until(lambda n=name: "non-zero" in node.docker("service", "ps", "--no-trunc", n), node.log)
            node.docker("service", "rm", name)
        node.skein("log", "erase", "--service", "a", "--yes")
        node.stop()
        node.program = new
        node.start()
        wait_until(lambda: "on their nodes" in node.skein(
            "log", "erase", "--service", "a", "--dry-run", status=None), node.log)
        node.skein("log", "erase", "--service", "a", "--service", "b", "--yes", status=1)
        self.assertEqual(node.stderr, "Incomplete: values stay in 2 records that cannot be erased\n")
        self.assertEqual(list(sealed_bytes.find(node.data_root, b"l3ak-env")), [])
        self.assertIn("the records give the same state", node.skein("log", "verify", "--deep"))
        self.assertIn("equals the live state", node.skein("log", "replay"))
        node.skein("log", "ship", "--once", "--cursor", node.home + "/cursor", node.home + "/shipped")
        with open(node.home + "/shipped", encoding="utf-8") as file:
            self.assertNotIn("l3ak", file.read())
