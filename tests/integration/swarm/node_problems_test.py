"""`skein status` and `skein top` with a disk that fills up, a manager that fails, and no quorum."""
import json
import os
import unittest

from lab import Lab, wait_until
from own_disk import OwnDisk


def problems(node):
    rows = map(json.loads, node.skein("status", "--format", "json", status=None).splitlines())
    return {(row["Name"], row["Code"]): row for row in rows}


def wait_for_problems(node, *keys):
    return wait_until(lambda: (lambda now: set(now) == set(keys) and (now or True))(problems(node)),
                      lambda: "%s; there are %s" % (keys, problems(node)), 90)


class NodeProblemsTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)

    def test_a_workers_disk_is_nearly_full_and_then_full(self):
        manager, = self.lab.swarm()
        worker = self.lab.host()
        disk = OwnDisk(worker)
        worker.start().join(manager)
        wait_for_problems(manager)
        space = os.statvfs(disk.root)
        with open(disk.root + "/ballast", "wb") as file:
            os.posix_fallocate(file.fileno(), 0, (space.f_bavail - space.f_blocks * 7 // 100) * space.f_frsize)
        wait_for_problems(manager, ("node2", "node-disk-low"))
        manager.stop()
        wait_for_problems(manager.start(), ("node2", "node-disk-low"))  # the node tells each leader
        disk.fill()
        self.assertIn("no space left", wait_for_problems(manager, ("node2", "node-disk"))["node2", "node-disk"]["Why"])
        disk.empty()
        wait_for_problems(manager)

    def test_managers_fail_until_there_is_no_quorum(self):
        first, second, third = (self.lab.host(flags=["--metrics-addr", "127.0.0.1:9323"]).start() for _ in range(3))
        first.docker("swarm", "init", "--advertise-addr", first.address)
        for manager in (second, third):
            manager.join(first, "manager")
        wait_until(lambda: sorted(row[2] for row in first.nodes().values()) == ["Leader", "Reachable", "Reachable"],
                   first.nodes)
        wait_for_problems(second)
        self.lab.cut(third)
        found = wait_for_problems(second, ("node3", "node-down"), ("node3", "manager-unreachable"))
        self.assertIn("2 of 3 managers work", found["node3", "manager-unreachable"]["What"])
        wait_until(lambda: len(second.skein("top", "--only", "nodes").splitlines()) == 3, "figures of two nodes")
        self.assertIn("No figures of node node3: it is down", second.stderr)
        second.skein("top", "--node", "node3", status=1)

        self.lab.cut(first)
        wait_until(lambda: ("cluster", "no-leader") in problems(second), lambda: problems(second), 90)
        self.assertRegex(second.skein("status", status=1), r"(needs 2|reaches 1) of 3 managers")
        self.assertIn("those that the log had", second.stderr)
        wait_until(lambda: "skein_raft_has_leader 0" in second.curl("127.0.0.1:9323/metrics")[1], "no leader")
        self.assertNotIn("skein_raft_reachable_voters", second.curl("127.0.0.1:9323/metrics")[1])
        self.lab.mend(first)
        self.lab.mend(third)
        wait_until(lambda: second.skein("status", status=None) == "No problems.", lambda: problems(second), 90)


if __name__ == "__main__":
    unittest.main()
