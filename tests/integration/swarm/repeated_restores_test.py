"""One backup is restored twice. What was written in between stays in snapshots that the cluster lists."""
import glob
import unittest

from lab import wait_until
from restore_steps import OF_CLUSTER, RestoreSteps


class RepeatedRestoresTest(RestoreSteps):
    def restore_with_data(self, repository, *flags):
        """Returns the flags that choose this backup again."""
        self.manager.docker("swarm", "leave", "--force")
        said = self.manager.skein("restore", "--repository", repository, "--replace", "--with-data", *flags)
        return ["--backup", said.split()[1]]

    def rows_by_snapshot(self, host, volume):
        """Reads each left-behind snapshot as the manual says: by a new volume."""
        rows = {}
        for line in self.manager.skein("volume", "snapshot", "ls", volume).splitlines():
            if "left-behind" not in line.split() or "not yet taken" in line:
                continue
            snapshot = line.split()[0]
            name = snapshot.replace("@", "-")
            self.create(name, mount="src=%s%s,volume-opt=from=%s" % (name, OF_CLUSTER, snapshot))
            rows[self.inside(host, name, "cat /data/rows")] = snapshot
        return rows

    def test_a_second_restore_keeps_the_snapshots_that_the_backup_does_not_list(self):
        manager, = self.begin(workers=0)
        self.create("copied")
        self.inside(manager, "copied", "echo kept >/data/rows")
        repository = self.back_up_to_repository()
        self.inside(manager, "copied", "echo manual >/data/rows")
        manager.skein("volume", "snapshot", "create", "copied")
        backup = []
        for row in ("newest", "after the first restore"):
            self.inside(manager, "copied", "echo %s >/data/rows; sync" % row)
            backup = self.restore_with_data(repository, *backup)
            self.assertEqual(self.inside(manager, "copied", "cat /data/rows"), "kept")
        for _ in range(3):  # the log uses the old numbers again
            manager.skein("volume", "snapshot", "create", "copied")

        rows = self.rows_by_snapshot(manager, "copied")
        self.assertEqual(sorted(rows), ["after the first restore", "manual", "newest"])
        manager.skein("volume", "snapshot", "rm", rows["newest"])
        markers = manager.data_root + "/pools/%s/markers/s*" % manager.get("/volumes/copied")["ClusterVolume"]["ID"]
        listing = ("volume", "snapshot", "ls", "copied")
        wait_until(lambda: len(glob.glob(markers)) == 5 + manager.skein(*listing).count("periodic"),
                   lambda: glob.glob(markers))
        self.assertEqual(manager.skein("volume", "snapshot", "ls", "copied").count("left-behind"), 2)

    def test_an_owner_that_has_missed_the_second_restore_keeps_what_it_wrote(self):
        manager, worker = self.begin(workers=1)
        manager.docker("node", "update", "--availability", "pause", manager.name)
        self.create("copied")
        self.inside(worker, "copied", "echo kept >/data/rows")
        repository = self.back_up_to_repository()
        self.inside(worker, "copied", "echo newest >/data/rows; sync")
        written = self.inside(worker, "copied", "date -u -r /data/rows +%Y-%m-%dT%H:%M:%SZ")
        worker.power_off()
        backup = self.restore_with_data(repository, "--keep-nodes")
        worker.start()
        self.assertEqual(self.inside(worker, "copied", "cat /data/rows; echo later >/data/rows; sync"), "kept")
        worker.power_off()
        self.restore_with_data(repository, "--keep-nodes", *backup)
        manager.docker("node", "update", "--availability", "active", manager.name)
        self.assertEqual(self.inside(manager, "copied", "cat /data/rows"), "kept")

        worker.start()
        words = ("volume", "snapshot", "ls", "copied")
        wait_until(lambda: sum("left-behind" in line and "not yet" not in line
                               for line in manager.skein(*words).splitlines()) == 2, lambda: manager.skein(*words), 60)
        rows = self.rows_by_snapshot(worker, "copied")
        self.assertEqual(sorted(rows), ["later", "newest"])
        self.assertIn("%s %s" % (rows["newest"], written), manager.skein(*words, "--format", "{{.Name}} {{.DataAt}}"))

    def test_a_snapshot_that_was_removed_after_the_backup_does_not_stay_listed(self):
        manager, = self.begin(workers=0)
        self.create("copied")
        snapshots = []
        for row in ("removed", "kept"):
            self.inside(manager, "copied", "echo %s >/data/rows" % row)
            snapshots.append(manager.skein("volume", "snapshot", "create", "copied"))
        repository = self.back_up_to_repository()
        markers = manager.data_root + "/pools/%s/markers/s1-*" % manager.get("/volumes/copied")["ClusterVolume"]["ID"]
        self.assertTrue(glob.glob(markers))
        manager.skein("volume", "snapshot", "rm", snapshots[0])
        wait_until(lambda: not glob.glob(markers), "the node deletes it")
        self.restore_with_data(repository)

        def listed():
            return manager.skein("volume", "snapshot", "ls", "-q", "copied").split()
        wait_until(lambda: snapshots[0] not in listed(), listed, 60)
        self.assertIn(snapshots[1], listed())


if __name__ == "__main__":
    unittest.main()
