"""Searching the output of a stack whose tasks run on a node of release 0.2, which knows neither stacks nor --grep."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
import shell_image  # noqa: E402  pylint: disable=wrong-import-position
from lab import Lab, wait_until  # noqa: E402  pylint: disable=wrong-import-position
from log_level_test import unpacked  # noqa: E402  pylint: disable=wrong-import-position


class MixedOutputTest(unittest.TestCase):
    def test_the_manager_searches_and_says_what_that_node_does_not_keep(self):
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
        new.docker("service", "scale", "--detach", "a=0")
        wait_until(lambda: not new.tasks("a", running=False), "its task is forgotten")
        new.docker("service", "logs", "a", status=1)
        self.assertIn("on node node2 is gone: keeping it needs Skein 0.3", new.stderr)
