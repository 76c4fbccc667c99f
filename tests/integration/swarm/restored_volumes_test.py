"""A restored backup places volumes on nodes that do not have them. No task starts with an empty one unless asked to."""
import glob
import os
import shutil
import subprocess
import unittest

import shell_image
from lab import wait_until
from restore_steps import MOUNTS, OF_CLUSTER, RestoreSteps


def has_newest(host, snapshots):
    files = glob.glob("%s/pools/*/snapshots/%s/_data/rows" % (host.data_root, snapshots))
    return files and subprocess.run(["grep", "-qs", "newest", *files], check=False).returncode == 0


class RestoredVolumesTest(RestoreSteps):
    def test_volumes_whose_later_epochs_the_log_does_not_know(self):
        manager, worker = self.begin(workers=1)
        manager.docker("node", "update", "--availability", "pause", manager.name)
        self.create("back", mount="src=back" + OF_CLUSTER)
        self.create("copy", mount="src=copy" + OF_CLUSTER.replace("copies=1", "copies=2"))
        self.create("plain")
        manager.docker("volume", "create", "-d", "skein", "-o", "copies=1", "-o", "size=256M", "unused")
        self.create("unused", "--replicas", "0", mount="src=unused" + OF_CLUSTER)
        for name in ("back", "copy", "plain"):
            self.inside(worker, name, "echo kept >/data/rows")
        wait_until(lambda: worker.name in manager.skein("volume", "owners"), "the home is logged")
        manager.skein("backup", self.backup)
        manager.docker("service", "scale", "--detach", "unused=1")
        self.inside(worker, "unused", "echo kept >/data/rows")
        manager.docker("service", "update", "--detach", "--no-resolve-image", "--mount-add", "src=plain" + OF_CLUSTER,
                       "plain")
        wait_until(lambda: "plain.before-skein" in worker.docker("volume", "ls", "-q"), lambda: self.errors("plain"))
        manager.docker("node", "update", "--availability", "active", manager.name)
        for name, host in (("back", manager), ("back", worker), ("copy", manager)):
            manager.skein("volume", "move", name, host.name)
        self.has_copy("copy")
        self.restore_elsewhere(worker)
        self.manager.docker("node", "update", "--availability", "pause", self.manager.name)

        self.says("plain", "its files of that time are in the volume plain.before-skein")
        self.says("back", "has newer data on " + worker.name)
        self.manager.docker("service", "scale", "--detach", "unused=1")
        self.says("unused", "has newer data on " + worker.name)
        for name in ("back", "unused", "copy"):
            wait_until(lambda n=name: self.manager.skein("volume", "failover", "--yes", n, status=None),
                       lambda: self.manager.stderr)
            self.assertEqual(self.inside(worker, name, "cat /data/rows"), "kept")

    def test_an_owner_that_returns_after_the_failover_keeps_its_last_writes(self):
        manager, first, last = self.begin(workers=2)
        manager.docker("node", "update", "--availability", "pause", last.name)
        self.create("db", "--constraint", "node.role==worker",
                    mount="src=db" + OF_CLUSTER.replace("copies=1", "copies=2"))
        self.inside(first, "db", "echo kept >/data/rows")
        manager.docker("node", "update", "--availability", "active", last.name)
        self.has_copy("db")
        manager.skein("backup", self.backup)
        manager.skein("volume", "move", "db", last.name)
        self.has_copy("db")
        first.power_off()
        self.inside(last, "db", "echo newest >>/data/rows; sync")
        wait_until(lambda: has_newest(last, "r*"), "a round has the row, so the node could take its data for saved")
        last.power_off()
        self.manager.power_off()  # before it can tell the returning node what has happened since the backup
        self.restore_elsewhere(first.start())
        self.says("db", "has had a later owner than the log knows")
        wait_until(lambda: self.manager.skein("volume", "failover", "--yes", "db", status=None),
                   lambda: self.manager.stderr)
        self.assertEqual(self.inside(first, "db", "cat /data/rows"), "kept")

        last.start()
        wait_until(lambda: last.skein("swarm", "reconnect", self.manager.address, status=None), "it returns")
        wait_until(lambda: has_newest(last, "s*"), lambda: self.manager.skein("volume", "snapshot", "ls"))
        self.assertRegex(self.manager.skein("volume", "snapshot", "ls"), "left-behind.*" + last.name)
        self.has_copy("db")

    def test_an_owner_that_has_missed_a_failover_does_not_start_with_its_old_data(self):
        manager, first, last = self.begin(workers=2)
        manager.docker("swarm", "update", "--dispatcher-heartbeat", "1s")
        manager.docker("node", "update", "--availability", "pause", last.name)
        self.create("db", "--constraint", "node.role==worker",
                    mount="src=db" + OF_CLUSTER.replace("copies=1", "copies=2,volume-opt=failover=3s"))
        self.inside(first, "db", "echo old >/data/rows; sync")
        manager.docker("node", "update", "--availability", "active", last.name)
        self.has_copy("db")
        manager.skein("backup", self.backup)
        first.power_off()
        wait_until(lambda: manager.skein("volume", "failover", "--yes", "db", status=None), lambda: manager.stderr, 60)
        self.inside(last, "db", "echo new >/data/rows; sync")
        last.power_off()
        self.manager.power_off()  # before it can tell the returning node what has happened since the backup
        self.restore_elsewhere(first.start())
        wait_until(lambda: self.manager.nodes()[last.name][0] == "Down", self.manager.nodes, 60)
        self.says("db", last.name + " may have taken it over")
        self.assertEqual(first.docker("ps", "-q"), "")
        last.start()
        wait_until(lambda: last.skein("swarm", "reconnect", self.manager.address, status=None), "it returns")
        self.says("db", "has newer data on " + last.name)
        self.manager.skein("volume", "failover", "--yes", "db")
        self.assertEqual(self.inside(last, "db", "cat /data/rows"), "new")

    def test_a_rebuild_keeps_data_of_an_epoch_that_no_node_has_reported_yet(self):
        manager, worker = self.begin(workers=1)
        self.create("copied", "--constraint", "node.role==worker")
        self.inside(worker, "copied", "echo kept >/data/rows")
        snapshot = manager.skein("volume", "snapshot", "create", "copied")
        repository = self.back_up_to_repository()
        manager.skein("volume", "restore", "--yes", snapshot)
        self.inside(worker, "copied", "echo newest >>/data/rows; sync")
        worker.power_off()
        manager.docker("swarm", "leave", "--force")
        manager.skein("restore", "--repository", repository, "--with-data", status=125)
        self.assertIn("needs --replace", manager.stderr)
        manager.skein("restore", "--repository", repository, "--replace", "--with-data", "--keep-nodes")
        worker.start()
        self.assertEqual(self.inside(worker, "copied", "cat /data/rows"), "kept")
        self.assertTrue(has_newest(worker, "s*"))

    def test_the_data_of_a_drill_does_not_count_afterwards(self):
        manager, = self.begin(workers=0)
        self.create("copied")
        self.inside(manager, "copied", "echo kept >/data/rows")
        repository = self.back_up_to_repository()
        manager.power_off()
        self.manager = spare = self.lab.host().start()
        shell_image.load(spare)
        spare.skein("restore", "--repository", repository, "--drill", "--with-data", "--advertise-addr", spare.address)
        self.inside(spare, "copied", "echo drill >/data/rows")
        spare.stop()
        spare.start().docker("swarm", "leave", "--force")
        self.assertRegex(" ".join(os.listdir(spare.data_root + "/pools")), r"^copied\.\w+\.img\.drill$")

    def test_a_backup_that_does_not_fit_leaves_the_volume_writable(self):
        manager, = self.begin(workers=0)
        self.create("copied")
        self.inside(manager, "copied", "head -c 130000000 /dev/urandom >/data/large")
        self.back_up_to_repository()
        manager.skein("volume", "restore", "copied", "--from-backup", "--yes", status=1)
        self.inside(manager, "copied", "head -c 10000000 /dev/urandom >/data/more")

    def test_volumes_that_have_moved_since_the_backup(self):
        manager, first, second, third = self.begin(workers=3)
        for host in (second, third):
            manager.docker("node", "update", "--availability", "pause", host.name)
        for name in MOUNTS:
            self.create(name, "--constraint", "node.role==worker")
            self.inside(first, name, "echo kept >/data/rows")
        for host in (second, third):
            manager.docker("node", "update", "--availability", "active", host.name)
        wait_until(lambda: first.name in manager.skein("volume", "owners"), "the home is logged")
        manager.skein("backup", self.backup)
        for host in (second, third):
            for name in MOUNTS:
                manager.skein("volume", "move", name, host.name)
                self.inside(host, name, "echo %s >>/data/rows" % host.name)
        wait_until(lambda: "plain" not in second.docker("volume", "ls", "-q").split(), "it is set aside")
        first.docker("run", "--rm", "-v", "plain:/data", shell_image.NAME, "true", status=125)
        self.restore_elsewhere(first, second, third)

        for target in (second, third):
            self.says("plain", "skein volume release --node %s plain" % target.name)
            self.manager.skein("volume", "release", "--node", target.name, "plain")
        self.says("copied", "has newer data on %s than the log knows" % third.name)
        self.manager.skein("volume", "failover", "--yes", "copied")
        for name in MOUNTS:
            self.assertEqual(self.inside(third, name, "cat /data/rows").split(), ["kept", second.name, third.name])

    def test_volumes_that_were_released_or_created_since_the_backup(self):
        manager, first, second = self.begin(workers=2)
        manager.docker("node", "update", "--availability", "pause", second.name)
        self.create("plain", "--constraint", "node.role==worker")
        self.inside(first, "plain", "echo old >/data/rows")
        wait_until(lambda: first.name in manager.skein("volume", "owners"), "the home is logged")
        manager.docker("node", "update", "--availability", "active", second.name)
        manager.skein("backup", self.backup)
        manager.skein("volume", "release", "--node", second.name, "plain")
        manager.docker("service", "update", "--detach", "--force", "--no-resolve-image", "plain")
        later = {"later": "src=later,dst=/data", "copied": MOUNTS["copied"]}
        for name, mount in later.items():
            self.create(name, "--constraint", "node.hostname==" + second.name, mount=mount)
        for name in ("plain", *later):
            self.inside(second, name, "echo new >/data/rows")
        wait_until(lambda: "later" in manager.skein("volume", "owners"), "the home is logged")
        self.restore_elsewhere(first, second)

        self.says("plain", "has newer data on " + second.name)
        wait_until(lambda: "later" in self.manager.skein("volume", "owners"), "the node has told of it")
        wait_until(lambda: not second.docker("ps", "-aq"), "the tasks that the log does not know are gone")
        second.docker("volume", "prune", "--all", "--force")
        self.manager.skein("volume", "release", "--node", second.name, "plain")
        for name, mount in later.items():
            self.create(name, mount=mount)
        self.says("copied", "has data on %s that the log does not know" % second.name)
        for name in ("plain", "later"):
            self.assertEqual(self.inside(second, name, "cat /data/rows"), "new")

    def test_a_manager_on_another_machine_lacks_its_plain_volumes(self):
        (old,) = self.begin(workers=0)
        self.create("plain")
        self.inside(old, "plain", "echo kept >/data/rows")
        wait_until(lambda: old.name in old.skein("volume", "owners"), "the home is logged")
        old.skein("backup", self.backup)
        old.docker("swarm", "leave", "--force")
        old.skein("restore", "--replace", self.backup)
        self.assertEqual(self.inside(old, "plain", "cat /data/rows"), "kept")
        self.starts_anew_after_its_removal(old)
        old.docker("save", "-o", old.home + "/image.tar", shell_image.NAME)
        old.power_off()

        self.manager = new = self.lab.host().start()
        new.docker("load", "-i", old.home + "/image.tar")
        new.skein("restore", "--replace", "--advertise-addr", new.address, self.backup)
        self.says("plain", "restored from a backup without plain volumes")
        self.assertEqual(new.docker("volume", "ls", "-q"), "")
        new.docker("volume", "create", "plain")
        self.inside(new, "plain", "echo new >/data/rows")
        self.starts_anew_after_its_removal(new)

    def test_a_task_waits_for_a_folder_of_volumes_that_is_missing(self):
        node, other = self.begin(workers=1)
        node.docker("node", "update", "--availability", "pause", other.name)
        self.create("plain")
        self.inside(node, "plain", "echo kept >/data/rows")
        wait_until(lambda: node.name in node.skein("volume", "owners"), "the home is logged")
        node.power_off()
        volumes = node.data_root + "/volumes"
        os.rename(volumes, node.home + "/unmounted")
        node.start()
        self.says("plain", "has lost its folder on this node")
        self.assertEqual(node.docker("volume", "ls", "-q"), "")
        node.docker("run", "--rm", "--network", "none", "-v", "plain:/data", shell_image.NAME, "true", status=125)
        self.assertIn("has lost its folder on this node", node.stderr)
        self.create("cache", "--label", "skein.volumes=disposable", mount=MOUNTS["plain"])
        self.says("cache", "has lost its folder on this node")
        node.docker("service", "rm", "cache")
        node.docker("node", "update", "--availability", "active", other.name)
        node.skein("volume", "move", "plain", other.name, status=1)
        self.assertIn("has lost its folder on " + node.name, node.stderr)
        node.docker("node", "update", "--availability", "pause", other.name)
        self.create("second", mount=MOUNTS["plain"])
        self.says("second", "has lost its folder on this node")
        node.docker("service", "rm", "second")
        os.makedirs(volumes, exist_ok=True)
        os.rename(node.home + "/unmounted/plain", volumes + "/plain")
        self.assertEqual(self.inside(node, "plain", "cat /data/rows"), "kept")
        self.starts_anew_after_its_removal(node)

    def test_a_new_service_keeps_a_volume_whose_name_had_a_deleted_folder(self):
        (node,) = self.begin(workers=0)
        node.docker("volume", "create", "plain")
        shutil.rmtree(node.data_root + "/volumes/plain")
        self.create("plain")
        self.inside(node, "plain", "echo new >/data/rows")
        wait_until(lambda: node.name in node.skein("volume", "owners"), "the home is logged")
        node.docker("service", "update", "--force", "--no-resolve-image", "--update-monitor", "1s", "plain")
        self.assertEqual(self.inside(node, "plain", "cat /data/rows"), "new")

    def test_data_that_is_not_there_is_neither_moved_nor_adopted(self):
        node, other = self.begin(workers=1)
        node.docker("node", "update", "--availability", "pause", other.name)
        self.create("plain")
        self.inside(node, "plain", "echo kept >/data/rows")
        wait_until(lambda: node.name in node.skein("volume", "owners"), "the home is logged")
        node.docker("node", "update", "--availability", "active", other.name)
        node.skein("volume", "move", "plain", other.name)
        node.docker("service", "scale", "--detach", "plain=0")
        wait_until(lambda: not node.get("/tasks"), "its tasks are gone")
        node.skein("volume", "release", "--node", node.name, "plain")
        node.skein("volume", "move", "plain", other.name, status=1)
        self.assertIn("has moved from this node", node.stderr)

        node.skein("volume", "release", "--node", other.name, "plain")
        folder = other.data_root + "/volumes/plain"
        os.rename(folder, other.home + "/unmounted")
        node.docker("service", "update", "--detach", "--no-resolve-image", "--replicas", "1",
                    "--mount-add", "src=plain" + OF_CLUSTER, "plain")
        self.says("plain", "the plain volume plain has lost its folder")
        os.rename(other.home + "/unmounted", folder)
        self.assertEqual(self.inside(other, "plain", "cat /data/rows"), "kept")

    def starts_anew_after_its_removal(self, host):
        host.docker("service", "rm", "plain")
        wait_until(lambda: host.docker("volume", "rm", "plain", status=None), "its containers are gone")
        self.create("plain")
        self.assertNotIn("rows", self.inside(host, "plain", "ls /data"))


if __name__ == "__main__":
    unittest.main()
