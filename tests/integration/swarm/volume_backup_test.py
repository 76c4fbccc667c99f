"""Backups to a repository in a folder. restic itself reads what was stored."""
import json
import os
import subprocess
import unittest

from backup_steps import PASSWORD, ROWS, check_rebuild, in_service, use_repository, write_rows
from lab import Lab, wait_until


class VolumeBackupTest(unittest.TestCase):
    def restic(self, *words):
        environment = dict(os.environ, RESTIC_REPOSITORY=self.folder, RESTIC_PASSWORD=PASSWORD)
        return subprocess.run(["restic", "--no-cache", "--no-lock", *words], env=environment, capture_output=True,
                              check=True, timeout=60).stdout

    def stored(self, tag):
        return json.loads(self.restic("snapshots", "--json", "--tag", tag))

    def leave_a_lock(self):
        """An exclusive one, as another host leaves it that fails in a prune. This restic waits for its input."""
        environment = dict(os.environ, RESTIC_REPOSITORY=self.folder, RESTIC_PASSWORD=PASSWORD)
        script = "hostname lost; exec restic --no-cache key passwd --new-password-file /dev/stdin"
        with subprocess.Popen(["unshare", "--uts", "sh", "-c", script], env=environment,
                              stdin=subprocess.PIPE) as holder:
            try:
                wait_until(lambda: [name for name in os.listdir(self.folder + "/locks") if len(name) == 64], "the lock")
            finally:
                holder.kill()

    def test_backup_failure_and_rebuild(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        manager, worker = lab.host(flags=["--metrics-addr", "127.0.0.1:9323"]).start(), lab.host().start()
        manager.docker("swarm", "init", "--advertise-addr", manager.address)
        worker.join(manager, "worker")
        self.folder = os.path.join(manager.home, "repository")
        address = "RESTIC_REPOSITORY=" + self.folder
        manager.skein("backup", "--now", status=1)
        self.assertIn("backup.secret", manager.stderr)
        write_rows(manager, worker, "node.hostname!=" + manager.name)

        file = use_repository(manager, "right", address)
        manager.skein("setting", "set", "backup.keep", "7d")
        manager.skein("backup", "--now")
        (snapshot,) = self.stored("name=rows")
        archive = self.restic("dump", snapshot["id"], *snapshot["paths"])
        self.assertEqual(subprocess.check_output(["tar", "xO", "_data/rows"], input=archive).decode().strip(), ROWS)
        self.assertIn(snapshot["short_id"], manager.skein("backup", "--status"))
        sealed = self.restic("dump", "--tag", "cluster", "latest", "/manager.sealed")
        self.assertTrue(sealed.startswith(b"skein-sealed-v1\n"))
        self.assertNotIn(b"node.json", sealed)

        def ended():
            return manager.skein("log", "tail", "--filter", "type=BackupEnded").count("BackupEnded")

        # The owner may notice the rows only after the first backup, which costs one more.
        def an_idle_volume_is_left_out():
            runs, snapshots = ended(), len(self.stored("name=rows"))
            manager.skein("setting", "set", "backup.every", "1s")
            wait_until(lambda: "Under way" in manager.skein("backup", "--status", status=None), "a run begins")
            manager.skein("setting", "set", "backup.every", "off")
            wait_until(lambda: ended() > runs, "the run ends", 60)
            return len(self.stored("name=rows")) == snapshots

        self.assertTrue(an_idle_volume_is_left_out() or an_idle_volume_is_left_out())
        manager.skein("backup", "--status")

        before = {tag: self.stored(tag)[-1]["id"] for tag in ("name=rows", "cluster")}
        manager.skein("setting", "set", "backup.keep", "1ms")
        manager.skein("backup", "--now")
        for tag, last in before.items():
            self.assertEqual([each["id"] for each in self.stored(tag)][:-1], [last])

        def is_kept_by_a_failed_restore(why, *flags):
            in_service(worker, "echo '%s' >/rows/latest" % why)
            manager.skein("volume", "restore", "rows", "--from-backup", "--yes", *flags, status=1)
            self.assertRegex(manager.stderr, "it keeps its data.*" + why)
            self.assertEqual(in_service(worker, "cat /rows/latest"), why)

        is_kept_by_a_failed_restore("deadbeef", "--backup", "deadbeef")
        wrong = use_repository(manager, "wrong", address, "another password")
        manager.skein("backup", "--now", status=1)
        self.assertIn("wrong password", manager.stderr)
        self.assertRegex(manager.skein("backup", "--status", status=1), r"rows .*wrong password")
        self.assertIn("wrong password", manager.skein("doctor", status=None))
        self.assertIn('skein_volume_backup_failed{volume="rows"} 1', manager.curl("http://127.0.0.1:9323/metrics")[1])
        is_kept_by_a_failed_restore("wrong password")
        for text in (manager.log(), worker.log(), manager.skein("log", "tail")):
            self.assertNotIn(PASSWORD, text)

        worker.power_off()
        manager.power_off()
        empty = lab.host().start()
        empty.skein("restore", "--repository", wrong, status=1)
        self.assertIn("wrong password", empty.stderr)
        self.leave_a_lock()
        check_rebuild(self, empty, file)
        empty.skein("backup", "--now", status=1)
        self.assertRegex(empty.stderr, "locked exclusively .* on lost .*restic unlock --remove-all")
