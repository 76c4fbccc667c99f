"""Tasks stay spread over zones through updates and scaling, and a paused node delays no global service."""
import collections
import unittest

from lab import Lab

QUICK = ("--update-monitor", "100ms", "--stop-grace-period", "0s")


class SpreadTest(unittest.TestCase):
    def setUp(self):
        self.nodes = self.enterContext(Lab()).swarm(1, 2)
        self.manager = self.nodes[0]

    def test_zones_stay_even(self):
        manager, zones = self.manager, {}
        for node, zone in zip(self.nodes, "aab"):
            manager.docker("node", "update", "--label-add", "zone=" + zone, node.name)
            zones[manager.docker("node", "inspect", "-f", "{{.ID}}", node.name)] = zone
        manager.create("web", "--replicas", "8", "--placement-pref", "spread=node.labels.zone", *QUICK)
        manager.wait_running("web", 8)
        start_first = ("--force", "--update-order", "start-first", "--update-parallelism")
        for flags, each in (((*start_first, "3"), 4), ((*start_first, "0"), 4), (("--replicas", "4"), 2)):
            manager.skein("service", "update", "--no-resolve-image", *flags, "web")
            tasks = manager.wait_running("web", 2 * each)
            self.assertEqual(collections.Counter(zones[task["NodeID"]] for task in tasks), {"a": each, "b": each})
            self.assertEqual(len({task["NodeID"] for task in tasks}), 3)

    def test_a_global_service_is_updated_on_a_paused_node_when_that_is_active(self):
        manager = self.manager

        def versions():
            return sorted(task["Spec"]["ContainerSpec"]["Env"][0] for task in manager.tasks("agent"))
        manager.create("agent", "--mode", "global", "--env", "V=1", *QUICK)
        manager.wait_running("agent", 3)
        for paused, client, version in ((self.nodes[0], manager.skein, 2), (self.nodes[2], manager.docker, 3)):
            manager.docker("node", "update", "--availability", "pause", paused.name)
            client("service", "update", "--no-resolve-image", "--env-add", "V=%d" % version, "agent")
            self.assertEqual(versions(), ["V=%d" % (version - 1), "V=%d" % version, "V=%d" % version])
            manager.docker("node", "update", "--availability", "active", paused.name)
            manager.skein("service", "update", "--no-resolve-image", "agent")
            self.assertEqual(versions(), ["V=%d" % version] * 3)


if __name__ == "__main__":
    unittest.main()
