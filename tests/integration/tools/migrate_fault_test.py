"""A migration whose copy of a volume fails or is killed is completed by the same command."""
import os
import struct
import subprocess
import unittest

import shell_image
from lab import Lab, binary, wait_until

DEFAULT_ACL = "system.posix_acl_default"
# Version 2; then tag, permissions and id for the owner, the user 1234, the group, the mask and others.
ACL = struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *entry) for entry in (
    (1, 7, -1), (2, 7, 1234), (4, 5, -1), (16, 7, -1), (32, 0, -1)))


class MigrateFaultTest(unittest.TestCase):
    def setUp(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        self.old, self.new = lab.daemon("old").start(), lab.daemon("new").start()
        shell_image.load(self.old)
        self.old.docker("run", "--name", "db", "--network", "none", "-v", "rows:/data", shell_image.NAME, "sh", "-c",
                        "mkdir /data/shared; touch /data/shared/private; head -c 20000000 /dev/urandom >/data/table")
        self.words = ["migrate", "--from", "unix://" + self.old.socket, "--yes"]

    @staticmethod
    def folder(node):
        return node.docker("volume", "inspect", "--format", "{{.Mountpoint}}", "rows")

    def expect_completed(self):
        self.new.skein(*self.words)
        subprocess.run(["diff", "-r", self.folder(self.old), self.folder(self.new)], check=True)
        self.assertEqual(self.new.docker("volume", "ls", "-q"), "rows")
        self.assertEqual(self.new.docker("ps", "-a", "--format", "{{.Names}}"), "db")

    def test_a_container_waits_for_a_volume_that_did_not_fit(self):
        volumes = self.new.data_root + "/volumes"
        os.makedirs(volumes, exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=5m", "tmpfs", volumes], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", volumes], check=True)
        self.assertIn("needs the volume rows", self.new.skein(*self.words, status=1))
        self.assertEqual(self.new.docker("ps", "-aq"), "")
        subprocess.run(["mount", "-o", "remount,size=50m", volumes], check=True)
        self.expect_completed()

    def test_a_prune_leaves_half_a_volume_unfinished(self):
        """The copy takes long, because it reads the holes of a large file."""
        with open(self.folder(self.old) + "/zz", "wb") as file:
            file.truncate(1 << 40)
        with subprocess.Popen([binary("skein"), "-H", "unix://%s/control.sock" % self.new.exec_root, *self.words],
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as client:
            try:
                wait_until(lambda: "skein-migrate.rows" in self.new.docker("volume", "ls", "-q"), "the copy begins")
                wait_until(lambda: os.listdir(self.folder(self.new)), "its first file")
            finally:
                client.kill()
        os.remove(file.name)
        wait_until(lambda: self.new.docker("system", "prune", "-f") and not self.new.docker("ps", "-aq"), "the prune")
        self.expect_completed()

    def test_a_file_does_not_inherit_the_default_acl_of_its_folder(self):
        os.setxattr(self.folder(self.old) + "/shared", DEFAULT_ACL, ACL)
        self.expect_completed()
        self.assertEqual(os.getxattr(self.folder(self.new) + "/shared", DEFAULT_ACL), ACL)
        self.assertEqual(os.listxattr(self.folder(self.new) + "/shared/private"), [])


if __name__ == "__main__":
    unittest.main()
