"""Volumes of the driver skein on one node, by the stock docker client and by skein."""
import json
import os
import re
import unittest

from lab import REPOSITORY, Lab, wait_until


class VolumeCommandsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.node = cls.lab.daemon("node", ["--metrics-addr", "127.0.0.1:9323"]).start().swarm()

    def inspect(self, name):
        return json.loads(self.node.docker("volume", "inspect", name))[0]

    def container(self, service):
        return self.node.tasks(service)[0]["Status"]["ContainerStatus"]["ContainerID"]

    def write(self, service, text):
        path = os.path.join(self.node.home, "note")
        with open(path, "w", encoding="ascii") as file:
            file.write(text)
        self.node.docker("cp", path, self.container(service) + ":/data/note")

    def read(self, service):
        path = os.path.join(self.node.home, "read")
        self.node.docker("cp", self.container(service) + ":/data/note", path)
        with open(path, encoding="ascii") as file:
            return file.read()

    def test_the_name_of_a_new_volume_can_be_a_flag(self):
        self.assertEqual(self.node.skein("volume", "create", "--name", "flagged"), "flagged")
        self.node.skein("volume", "create", "--name", "one", "other", status=125)
        self.assertEqual(self.node.docker("volume", "rm", "flagged"), "flagged")

    def test_dockers_commands_for_cluster_volumes(self):
        node = self.node
        create = ("volume", "create", "-d", "skein", "--group", "g", "--limit-bytes", "256M", "unused")
        self.assertEqual([node.docker(*create), node.docker(*create)], ["unused", "unused"])
        self.assertEqual(self.inspect("unused")["ClusterVolume"]["Info"]["CapacityBytes"], 256 << 20)
        node.docker("volume", "update", "--availability", "pause", "unused")
        self.assertRegex(node.docker("volume", "ls", "--cluster"), r"unused +g +skein +pause +created")
        node.skein("volume", "update", "unused", "-o", "from=other@1", status=125)
        self.assertIn("applies only to a new volume", node.stderr)
        node.skein("volume", "update", "unused", "-o", "copies=3")
        self.assertEqual(self.inspect("unused")["Options"], {"copies": "3", "size": str(256 << 20)})
        node.skein("volume", "update", "unused", "-o", "copies=99", status=1)
        node.docker("volume", "create", "-d", "skein", "--scope", "multi", "wide", status=1)
        self.assertIn("one node at a time", node.stderr)
        node.docker("run", "--mount", "type=cluster,src=unused,dst=/data", "skein/whoami:1", status=125)
        self.assertIn("only for services", node.stderr)

        index = str(self.inspect("unused")["ClusterVolume"]["Version"]["Index"])
        node.docker("volume", "rm", "unused")
        self.assertNotIn("unused", node.docker("volume", "ls", "-q"))
        self.assertEqual(node.skein("volume", "ls", "-q", "--at", index, "--filter", "name=unused"), "unused")
        self.assertEqual(node.skein("inspect", "--at", index, "-f", "{{.Driver}}", "unused"), "skein")

    def test_a_container_uses_a_volume_that_was_placed_on_its_manager(self):
        node = self.node
        node.docker("volume", "create", "-d", "skein", "-o", "size=256M", "placed")
        self.addCleanup(node.docker, "volume", "rm", "placed")
        node.skein("volume", "move", "placed", node.docker("node", "ls", "-q"))
        made = node.docker("run", "-d", "-v", "placed:/data", "skein/whoami:1")
        self.addCleanup(node.docker, "rm", "-f", made)
        self.assertEqual(node.docker("inspect", "--format", "{{(index .Mounts 0).Driver}}", made), "skein")

    def test_plain_volumes_stay_apart(self):
        node = self.node
        node.docker("volume", "create", "plain")
        self.assertEqual(node.skein("volume", "ls", "-f", "name=plain").split(),
                         ["DRIVER", "VOLUME", "NAME", "local", "plain"])
        self.assertEqual(node.skein("inspect", "-f", "{{.Driver}}", "plain"), "local")
        node.docker("volume", "create", "-d", "skein", "plain", status=1)
        self.assertIn("no service owns it", node.stderr)
        node.skein("volume", "snapshot", "create", "plain", status=1)
        self.assertIn("of the driver skein", node.stderr)
        node.docker("volume", "rm", "plain")
        wait_until(lambda: "volume rm plain" in node.skein("log", "tail", "--filter", "object=plain", status=None),
                   "the access")

    def test_a_snapshot_is_taken_listed_and_restored(self):
        node = self.node
        node.docker("volume", "create", "-d", "skein", "-o", "size=256M", "-o", "copies=1", "data")
        node.create("db", "--mount", "type=cluster,src=data,dst=/data")
        node.wait_running("db", 1)
        self.assertEqual(node.docker("volume", "ls", "-q").split().count("data"), 1)
        self.assertEqual(node.skein("volume", "ls", "-f", "name=^data$", "--format", "{{.Owner}}|{{.Problem}}"),
                         next(iter(node.nodes())) + "|")
        self.write("db", "first")
        snapshot = node.skein("volume", "snapshot", "create", "data")
        self.assertRegex(node.skein("volume", "snapshot", "ls", "data"), snapshot + r" +manual +\d{4}-")
        self.write("db", "second")

        node.skein("volume", "restore", snapshot, status=125)
        self.assertEqual(self.read("db"), "second")
        before = self.container("db")
        self.assertIn("after a restore", node.skein("volume", "restore", "--yes", snapshot))
        wait_until(lambda: node.tasks("db") and self.container("db") != before, "the next task")
        self.assertEqual(self.read("db"), "first")
        self.assertIn("before-restore", node.skein("volume", "snapshot", "ls", "data"))
        node.skein("volume", "snapshot", "rm", snapshot)
        self.assertNotIn(snapshot, node.skein("volume", "snapshot", "ls", "-q", "data").split())

        node.skein("volume", "move", "data", status=1)  # there is no other node
        node.docker("volume", "rm", "data", status=1)
        self.check_metrics()
        node.docker("service", "rm", "db")
        wait_until(lambda: node.http("DELETE", "/volumes/data")[0] in (204, 404), "the volume to be free")
        wait_until(lambda: "data" not in node.docker("volume", "ls", "-q").split(), "the removal")

    def check_metrics(self):
        text = self.node.curl("http://127.0.0.1:9323/metrics")[1]
        self.assertIn('skein_volume_missing_copies{volume="data"} 0\n', text)
        with open(os.path.join(REPOSITORY, "docs/user/metrics.md"), encoding="utf-8") as file:
            page = file.read()
        for name in re.findall(r"^# TYPE (\w+) gauge$", text, re.MULTILINE):
            self.assertIn("`" + name, page)


if __name__ == "__main__":
    unittest.main()
