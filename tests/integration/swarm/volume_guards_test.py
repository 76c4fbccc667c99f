"""Commands do not give up the data of a volume that is current or in use, nor put an empty one in its place."""
import glob
import os
import subprocess
import unittest

import shell_image
from lab import Lab, wait_until


def has_copy_of(host, rows):
    markers = glob.glob(host.data_root + "/pools/*/markers/*")
    files = [marker.replace("/markers/", "/snapshots/") + "/_data/rows" for marker in markers]
    return subprocess.run(["grep", "-qs", rows, os.devnull, *files], check=False).returncode == 0


class VolumeGuardsTest(unittest.TestCase):
    def begin(self, workers):
        hosts = self.enterContext(Lab()).swarm(workers=workers)
        for host in hosts:
            shell_image.load(host)
        return hosts

    def test_a_cluster_volume_gets_a_second_writer_only_by_a_label(self):
        (node,) = self.begin(workers=0)
        node.docker("service", "create", "--detach", "--no-resolve-image", "--name", "db", "--stop-grace-period", "0s",
                    "--label", "skein.backup.skip=/data", "--mount",
                    "src=data,dst=/data,volume-driver=skein,volume-opt=copies=1", shell_image.NAME, "sleep", "1000")
        self.assertEqual(node.stderr, "")
        node.wait_running("db", 1)
        for before in ("db=1", "db=0"):
            node.docker("service", "scale", "--detach", before)
            node.docker("service", "scale", "--detach", "db=2", status=1)
            self.assertIn("skein.volumes=shared", node.stderr)
        node.docker("service", "update", "--detach", "--no-resolve-image", "--label-add", "skein.volumes=shared",
                    "--replicas", "2", "db")
        node.wait_running("db", 2)

    def test_an_owned_volume_is_neither_created_empty_nor_removed_in_passing(self):
        manager, worker = self.begin(workers=1)
        manager.docker("volume", "create", "-d", "skein", "-o", "copies=1", "-o", "size=256M", "copied")
        manager.docker("service", "create", "--detach", "--no-resolve-image", "--name", "db", "--constraint",
                       "node.role==manager", "--stop-grace-period", "0s", "--mount", "src=data,dst=/data",
                       shell_image.NAME, "sh", "-c", "echo row >>/data/rows; exec sleep 1000")
        wait_until(lambda: manager.name in manager.skein("volume", "owners"), "the home is logged")
        manager.docker("service", "scale", "--detach", "db=2", status=1)
        self.assertIn("skein volume release --service db data", manager.stderr)
        manager.docker("service", "scale", "--detach", "db=0")
        wait_until(lambda: not manager.docker("ps", "-aq"), "its container is gone")

        self.assertEqual(manager.http("POST", "/v1.41/volumes/prune")[0], 200)
        manager.skein("system", "prune", "--volumes", "--force")
        self.assertEqual(manager.docker("volume", "ls", "-q", "--filter", "dangling=true"), "")
        manager.docker("volume", "rm", "--force", "data", status=1)
        self.assertIn("service db owns it on " + manager.name, manager.stderr)

        manager.docker("service", "create", "--detach", "--no-resolve-image", "--name", "dump", "--mode", "global-job",
                       "--mount", "src=data,dst=/data,readonly", shell_image.NAME, "cat", "/data/rows")
        wait_until(lambda: "data is on " + manager.name in manager.docker("service", "ps", "--no-trunc", "dump"),
                   "the worker rejects its task")
        wait_until(lambda: manager.docker("service", "logs", "--raw", "dump") == "row", "the manager has run its task")
        manager.docker("service", "rm", "dump")
        worker.docker("volume", "create", "--label", "com.docker.compose.volume=data", "data", status=1)

        manager.stop()
        worker.stop()
        worker.start()
        for name, text in (("data", "is on " + manager.name), ("copied", "has no node yet")):
            worker.docker("run", "--rm", "--network", "none", "-v", name + ":/v", shell_image.NAME, "true", status=125)
            self.assertIn(text, worker.stderr)
        self.assertEqual(worker.docker("volume", "ls", "-q"), "")
        worker.docker("swarm", "leave")
        worker.docker("run", "--rm", "--network", "none", "-v", "data:/v", shell_image.NAME, "true")

    def test_a_manual_failover_takes_no_data_of_an_earlier_owner(self):
        manager, first, second = self.begin(workers=2)
        manager.docker("swarm", "update", "--dispatcher-heartbeat", "1s")
        manager.docker("volume", "create", "-d", "skein", "-o", "copies=3", "-o", "size=256M", "-o", "interval=1s",
                       "-o", "failover=manual", "db")
        manager.skein("volume", "move", "db", first.name)

        def write_and_fail(owner, rows, *copies):
            owner.docker("run", "--rm", "--network", "none", "-v", "db:/data", shell_image.NAME,
                         "sh", "-c", "echo %s >/data/rows" % rows)
            wait_until(lambda: all(has_copy_of(host, rows) for host in copies), "the copies have it", 60)
            owner.power_off()
            wait_until(lambda: "Down" in manager.nodes()[owner.name], "it is down", 60)

        def age_of_copy(host):
            manager.skein("volume", "failover", "db", "--node", host.name, status=None, typed="n\n")
            return manager.stderr

        write_and_fail(first, "old", manager, second)
        wait_until(lambda: manager.skein("volume", "failover", "--yes", "db", "--node", second.name, status=None),
                   lambda: manager.stderr)
        write_and_fail(second, "newest", manager)
        first.start()
        wait_until(lambda: all("has the data of" in age_of_copy(host) for host in (manager, first)),
                   lambda: manager.stderr, 60)
        manager.skein("volume", "failover", "--yes", "db")
        self.assertEqual(manager.docker("run", "--rm", "--network", "none", "-v", "db:/data", shell_image.NAME,
                                        "cat", "/data/rows"), "newest")

    def test_a_volume_of_a_standalone_container_is_not_removed(self):
        hosts = self.begin(workers=1)
        manager = hosts[0]
        for owner in hosts:
            name = "on-" + owner.name
            manager.docker("volume", "create", "-d", "skein", "-o", "copies=1", "-o", "size=256M", name)
            manager.skein("volume", "move", name, owner.name)
            container = owner.docker("run", "-d", "--network", "none", "-v", name + ":/data", shell_image.NAME,
                                     "sleep", "999")
            for client in (manager.docker, manager.skein):
                client("volume", "rm", name, status=1)
                self.assertIn("in use by container %.12s on %s" % (container, owner.name), manager.stderr)
            owner.docker("kill", container)
            manager.docker("volume", "rm", name, status=1)
            owner.docker("rm", container)
            manager.docker("volume", "rm", name)

    def test_space_that_fstrim_has_released_is_reserved_again(self):
        node = self.begin(workers=0)[0]
        node.docker("volume", "create", "-d", "skein", "-o", "size=256M", "kept")
        node.skein("volume", "move", "kept", node.name)
        node.docker("run", "-d", "--network", "none", "-v", "kept:/data", shell_image.NAME, "sleep", "999")
        image = glob.glob(node.data_root + "/pools/*.img")[0]
        trimmed = subprocess.check_output(["fstrim", "-v", os.path.join(node.data_root, "pools", image.split(".")[-2])])
        self.assertRegex(trimmed, rb"\(\d{9} bytes")
        wait_until(lambda: os.stat(image).st_blocks * 512 >= os.stat(image).st_size, "the file has no holes")

    def test_removal_needs_force_if_the_owner_does_not_list_its_containers(self):
        lab = self.enterContext(Lab())
        manager, = lab.swarm()
        owner = lab.host(flags=["--remote-calls", "off"]).start()
        owner.join(manager)
        wait_until(lambda: "Ready" in manager.nodes().get(owner.name, ()), "the worker is ready")
        for name, client in (("first", manager.docker), ("second", manager.skein)):
            manager.docker("volume", "create", "-d", "skein", "-o", "copies=1", "-o", "size=256M", name)
            manager.skein("volume", "move", name, owner.name)
            client("volume", "rm", name, status=1)
            self.assertIn("--force removes the volume", manager.stderr)
            client("volume", "rm", "--force", name)
        wait_until(lambda: not manager.docker("volume", "ls", "-q"), "they are removed")


if __name__ == "__main__":
    unittest.main()
