"""A migration whose copy of a volume fails or is killed is completed by the same command."""
import os
import signal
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
        self.lab = lab = Lab()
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

    def kill_during_the_copy(self):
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

    def test_a_copy_does_not_count_if_a_container_has_run_meanwhile(self):
        with open(self.folder(self.old) + "/zz", "wb") as file:
            file.truncate(1 << 30)
        with subprocess.Popen([binary("skein"), "-H", "unix://%s/control.sock" % self.new.exec_root, *self.words],
                              stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as client:
            wait_until(lambda: os.path.exists(self.new.data_root + "/volumes/skein-migrate.rows"), "the copy begins")
            client.send_signal(signal.SIGSTOP)
            try:
                self.old.docker("run", "--network", "none", "--name", "late", "-v", "rows:/data", shell_image.NAME,
                                "touch", "/data/late")
            finally:
                client.send_signal(signal.SIGCONT)
            self.assertIn("a container has run with it during the copy", client.communicate(timeout=120)[0])
        os.remove(file.name)
        self.old.docker("rm", "late")
        self.assertEqual(self.new.docker("volume", "ls", "-q"), "")
        self.expect_completed()

    def test_a_prune_leaves_half_a_volume_unfinished(self):
        self.kill_during_the_copy()
        self.expect_completed()

    def test_half_a_volume_that_a_container_mounts_is_not_added_to(self):
        self.kill_during_the_copy()
        shell_image.load(self.new)
        self.new.docker("run", "--name", "early", "--network", "none", "-v", "rows:/data", shell_image.NAME, "sh", "-c",
                        "echo row >/data/stale")
        self.new.docker("volume", "prune", "--all", "--force")
        self.assertIn("remove the container early", self.new.skein(*self.words, status=1))
        self.new.docker("rm", "early")
        self.expect_completed()

    def test_a_prune_removes_half_a_volume_with_its_marker(self):
        self.kill_during_the_copy()
        self.new.docker("volume", "prune", "--all", "--force")
        self.assertEqual(self.new.docker("volume", "ls", "-q"), "")

    def test_a_container_does_not_start_without_the_source_of_its_bind_mount(self):
        folder = self.old.home + "/site"
        os.mkdir(folder)
        self.old.docker("run", "-d", "--name", "web", "--network", "none", "-v", folder + ":/site", shell_image.NAME,
                        "sleep", "600")
        os.rename(folder, folder + ".moved")
        self.assertIn("this machine lacks " + folder, self.new.skein(*self.words, "--start", "web", status=1))
        self.assertIn("this machine lacks " + folder, self.new.skein(*self.words, "web"))
        os.rename(folder + ".moved", folder)
        self.new.skein(*self.words, "--start", "web")
        self.assertEqual(self.new.docker("ps", "--format", "{{.Names}}"), "web")

    def test_a_service_starts_on_the_node_that_got_its_volume(self):
        self.old.docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        self.old.docker("service", "create", "-d", "--no-resolve-image", "--name", "store", "--replicas", "0",
                        "--mount", "src=rows,dst=/data", shell_image.NAME, "sleep", "600")
        manager, worker = self.lab.swarm(workers=1)
        shell_image.load(worker)
        manager.create("busy", "--constraint", "node.role==manager")
        manager.wait_running("busy", 1)
        manager.skein(*self.words, "store")
        manager.docker("service", "scale", "--detach", "store=1")
        (task,) = manager.wait_running("store", 1)
        container = task["Status"]["ContainerStatus"]["ContainerID"]
        self.assertIn("table", manager.docker("exec", container, "ls", "/data"))

    def test_a_file_does_not_inherit_the_default_acl_of_its_folder(self):
        os.setxattr(self.folder(self.old) + "/shared", DEFAULT_ACL, ACL)
        self.expect_completed()
        self.assertEqual(os.getxattr(self.folder(self.new) + "/shared", DEFAULT_ACL), ACL)
        self.assertEqual(os.listxattr(self.folder(self.new) + "/shared/private"), [])


if __name__ == "__main__":
    unittest.main()
