"""`skein node drain` says when a machine can be switched off, and a round of it moves a database twice at most."""
import unittest

import shell_image
from lab import Lab, wait_until


class NodeDrainTest(unittest.TestCase):
    def begin(self, managers, workers):
        self.lab = self.enterContext(Lab())
        nodes = self.lab.swarm(managers, workers)
        self.manager = nodes[0]
        return nodes

    def test_a_round_that_begins_with_the_database_moves_it_twice(self):
        workers = self.begin(1, 3)[1:]
        for node in workers:
            shell_image.load(node)
        self.manager.docker("service", "create", "-d", "--no-resolve-image", "--name", "db", "--stop-signal", "KILL",
                            "--constraint", "node.role==worker", "--mount",
                            "src=rows,dst=/d,volume-driver=skein,volume-opt=size=256M", shell_image.NAME, "sh", "-c",
                            "hostname >>/d/starts; exec sleep 999")
        self.manager.wait_running("db", 1, 60)

        def owner():
            return self.manager.get("/v1.44/volumes/rows")["Status"]["Owner"]
        left, owners = {node.name: node for node in workers}, [owner()]
        while left:  # always the worst choice
            node = left.pop(owner() if owner() in left else min(left))
            self.assertIn(node.name + " is safe to switch off", self.manager.skein("node", "drain", node.name))
            self.assertEqual(node.docker("ps", "-q"), "")
            if owner() != owners[-1]:
                self.assertIn("because root drained " + node.name, self.manager.skein("why", "volume", "rows"))
            self.assertEqual(len(self.manager.tasks("db")), 1)
            self.manager.docker("node", "update", "--availability", "active", node.name)
            owners.append(owner())
        self.assertEqual(owners[2:], [owners[0]] * 2)

    def test_it_names_what_would_be_missing(self):
        _, second, third = self.begin(3, 0)
        self.manager.create("pinned", "--constraint", "node.hostname==" + second.name)
        self.manager.wait_running("pinned", 1)
        self.lab.cut(third)
        wait_until(lambda: self.manager.nodes()[third.name][2] == "Unreachable", self.manager.nodes)
        self.manager.skein("node", "drain", second.name, status=1)
        self.assertIn("not safe to switch off: only 1 of 3 managers would be left", self.manager.stderr)
        self.assertEqual(self.manager.nodes()[second.name][1], "Active")
        self.manager.docker("node", "demote", third.name)
        self.manager.skein("node", "drain", second.name, status=1)
        self.assertIn("service pinned runs too few tasks: no suitable node", self.manager.stderr)
        self.assertIn("node.hostname==" + second.name, self.manager.skein("why", "pinned") + self.manager.stderr)


if __name__ == "__main__":
    unittest.main()
