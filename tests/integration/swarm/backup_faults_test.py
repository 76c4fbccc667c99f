"""A backup that cannot be restored, or that goes elsewhere than the earlier ones, is no success."""
import json
import os
import re
import shutil
import subprocess
import unittest

from backup_steps import PASSWORD, ROWS, in_service, use_repository, write_rows
from lab import Lab

# In place of restic, which takes its time from the kernel: while a file exists, backups get a date in the future.
RESTIC_AHEAD = """#!/bin/sh
case " $* " in *" backup "*) [ ! -e %s ] || set -- "$@" --time "2200-01-01 00:00:00" ;; esac
exec %s "$@"
"""


class BackupFaultsTest(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Lab()).daemon().start().swarm()

    def test_a_missing_repository_is_not_created_again(self):
        node = self.node
        folder = os.path.join(node.home, "repository")
        use_repository(node, "first", "RESTIC_REPOSITORY=" + folder)
        node.skein("backup", "--now")
        os.rename(folder, folder + ".unmounted")
        node.kill()
        node.start()
        for name in ("second", "third"):
            node.skein("backup", "--now", status=1)
            self.assertRegex(node.stderr, "earlier backups is missing.*restic init")
            use_repository(node, name, "RESTIC_REPOSITORY=" + folder)
        self.assertFalse(os.path.exists(folder))
        subprocess.run(["restic", "--no-cache", "init"], capture_output=True, check=True, timeout=60,
                       env=dict(os.environ, RESTIC_REPOSITORY=folder, RESTIC_PASSWORD=PASSWORD))
        node.skein("backup", "--now")

    def test_a_backup_that_a_volume_waits_for_is_not_forgotten(self):
        node = self.node
        write_rows(node, node, "node.role==manager")
        use_repository(node, "first", "RESTIC_REPOSITORY=" + os.path.join(node.home, "repository"))
        node.skein("backup", "--now")
        good = re.search(r"rows +(\w{8})", node.skein("backup", "--status"))[1]
        node.docker("volume", "create", "-d", "skein", "-o", "copies=1", "later")
        node.skein("volume", "restore", "later", "--from-backup", "--backup", good, "--yes")
        self.assertIn("its data is only in backup " + good, node.skein("volume", "ls"))
        in_service(node, "echo bad >/rows/rows")
        node.skein("backup", "--now")
        node.skein("setting", "set", "backup.keep", "1ms")
        node.skein("backup", "--now")
        use_repository(node, "second", "RESTIC_REPOSITORY=" + os.path.join(node.home, "other"))
        node.skein("backup", "--now", status=1)
        self.assertIn("only in backup %s, which this repository lacks" % good, node.stderr)
        node.skein("setting", "set", "backup.secret", "first")
        node.docker("service", "update", "-q", "--update-monitor", "1ms", "--mount-add", "src=later,dst=/later", "db")
        self.assertEqual(in_service(node, "cat /later/rows"), ROWS)

    def test_a_backup_from_the_future_removes_no_others_and_is_not_taken_for_the_newest(self):
        node = self.node
        folder = os.path.join(node.home, "repository")
        with open(node.home + "/restic", "w", encoding="utf-8") as file:
            file.write(RESTIC_AHEAD % (node.home + "/ahead", shutil.which("restic")))
        os.chmod(file.name, 0o755)
        node.stop()
        node.wrapper = ["env", "PATH=%s:%s" % (node.home, os.environ["PATH"])]
        node.start()
        secret = use_repository(node, "first", "RESTIC_REPOSITORY=" + folder)
        node.skein("setting", "set", "backup.keep", "30d")
        for _ in range(2):
            node.skein("backup", "--now")
        os.mkdir(node.home + "/ahead")
        node.skein("backup", "--now")
        listed = subprocess.check_output(["restic", "--no-cache", "snapshots", "--json"], timeout=60,
                                         env=dict(os.environ, RESTIC_REPOSITORY=folder, RESTIC_PASSWORD=PASSWORD))
        ids = [each["short_id"] for each in sorted(json.loads(listed), key=lambda each: each["time"])]
        self.assertEqual(len(ids), 3)
        node.docker("swarm", "leave", "--force")
        node.skein("restore", "--repository", secret, "--replace", status=1)
        self.assertRegex(node.stderr, "from the future.*--backup %s .* or --backup %s " % (ids[1], ids[2]))
        node.skein("restore", "--repository", secret, "--replace", "--backup", ids[2])

    def check_damaged_files(self, unlock_key):
        node = self.node
        for number, name in enumerate(["certificates/swarm-node.key", "certificates/swarm-node.crt", "data.key",
                                       "node.json"]):
            with open(os.path.join(node.data_root, "swarm", name), "r+b", buffering=0) as file:
                whole = file.read()
                middle = 0 if name == "node.json" else len(whole) // 2
                os.pwrite(file.fileno(), bytes(byte ^ 0x80 for byte in whole[middle:middle + 4]), middle)
                backup = os.path.join(node.home, "backup%d" % number)
                node.skein("backup", backup, status=1)
                self.assertRegex(node.stderr, "cannot be restored.*/swarm/%s is damaged" % name)
                os.pwrite(file.fileno(), whole, 0)
            if name.startswith("certificates"):
                os.mkdir(backup + ".d", 0o700)
                node.skein("backup", "--unseal-to", backup + ".tar", backup)
                subprocess.run(["tar", "-xf", backup + ".tar", "-C", backup + ".d"], check=True, timeout=60)
                node.skein("log", "verify", "--deep", "--data-root", backup + ".d", status=1, typed=unlock_key + "\n")
                self.assertIn(name + " is damaged", node.stderr)
        node.skein("backup", os.path.join(node.home, "good"))

    def test_damaged_keys_fail_a_backup(self):
        self.check_damaged_files("")

    def test_damaged_keys_fail_a_backup_with_autolock(self):
        self.node.docker("swarm", "update", "--autolock")
        self.check_damaged_files(self.node.docker("swarm", "unlock-key", "-q"))

    def test_keys_of_an_interrupted_backup_or_restore_are_removed_at_the_next_start(self):
        node = self.node
        node.kill()
        folders = [os.path.join(node.data_root, name) for name in ("swarm.unpacking", "swarm/backup", "backup/cluster")]
        for folder in folders:
            os.makedirs(folder)
            with open(folder + "/data.key", "wb") as file:
                file.write(bytes(32))
        node.start()
        self.assertEqual([folder for folder in folders if os.path.exists(folder)], [])


if __name__ == "__main__":
    unittest.main()
