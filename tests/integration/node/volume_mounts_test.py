"""A file system that the user has mounted on or in a volume is not unmounted, emptied, moved or silently missed."""
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

import shell_image
from lab import Lab, binary, wait_until


class VolumeMountsTest(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())

    def mount_disk(self, node, path):
        """-> the disk, and where it is mounted"""
        disk, point = Path(tempfile.mkdtemp(dir=node.home)), Path(node.data_root, path)
        point.mkdir(parents=True, exist_ok=True)
        subprocess.run(["mount", "--bind", disk, point], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", point], check=False, capture_output=True)
        return disk, point

    def test_containers_and_removals_leave_the_disk(self):
        node = self.lab.daemon().start()
        shell_image.load(node)
        for name, inside, files in (("part", "/a folder", 0), ("whole", "", 0), ("large", "/a folder", 2000)):
            node.docker("volume", "create", name)
            disk, point = self.mount_disk(node, f"volumes/{name}/_data{inside}")
            for number in range(files):
                (point.parent / str(number)).touch()
            for row in "12":
                node.docker("run", "--rm", "--network", "none", "-v", name + ":/data", shell_image.NAME,
                            "sh", "-c", f"echo {row} >>'/data{inside}/rows'")
            self.assertEqual((disk / "rows").read_text(encoding="ascii"), "1\n2\n")
            node.docker("volume", "rm", "--force", name, status=1)
            self.assertIn(f"a file system is mounted on {point}", node.stderr)
            node.skein("volume", "prune", "--all", "--force")
            subprocess.run(["umount", point], check=True)
            node.docker("volume", "rm", name)
            self.assertTrue((disk / "rows").exists())

    def test_cleanup_removes_only_the_daemons_mounts(self):
        node = self.lab.daemon()
        _, point = self.mount_disk(node, "volumes")
        shell_image.load(node.start())
        node.docker("volume", "create", "-o", "type=tmpfs", "-o", "device=tmpfs", "memory")
        node.docker("run", "-d", "--stop-signal", "KILL", "-v", "memory:/data", shell_image.NAME, "sleep", "600")
        node.stop()
        subprocess.run(["nsenter", "--net=/run/netns/" + node.netns, binary("skeind"), "cleanup", "--data-root",
                        node.data_root, "--exec-root", node.exec_root, "--cgroup-parent", node.cgroup], check=True)
        mounts = subprocess.check_output(["findmnt", "-lno", "TARGET"], text=True).splitlines()
        self.assertEqual([each for each in mounts if each.startswith(node.data_root + "/")], [str(point)])

    def test_a_removal_that_leaves_files_fails(self):
        node = self.lab.daemon().start()
        node.docker("volume", "create", "fixed")
        file = Path(node.data_root, "volumes/fixed/_data/file")
        file.touch()
        subprocess.run(["chattr", "+i", file], check=True)
        self.addCleanup(subprocess.run, ["chattr", "-R", "-i", node.data_root + "/volumes"], check=False)
        node.docker("volume", "rm", "fixed", status=1)
        self.assertIn("files remain in " + node.data_root, node.stderr)

    def test_a_task_neither_leaves_its_disk_nor_starts_without_it(self):
        node, other = self.lab.swarm(workers=1)
        node.docker("node", "update", "--availability", "pause", other.name)
        node.docker("volume", "create", "disk")
        disk, point = self.mount_disk(node, "volumes/disk/_data")
        node.docker("volume", "create", "-o", "type=none", "-o", "o=bind", "-o", f"device={disk}", "bound")
        node.docker("volume", "create", "copied")
        copy, folder = self.mount_disk(node, "volumes/copied")  # the old files stay beneath it
        (copy / "_data").mkdir()
        names = ("disk", "bound", "copied")
        for name in names:
            node.create(name, "--restart-delay", "200ms", "--mount", f"src={name},dst=/data")
            node.wait_running(name, 1)
        wait_until(lambda: node.skein("volume", "owners").count(node.name) == 3, "the homes are logged")
        node.docker("node", "update", "--availability", "active", other.name)
        node.skein("volume", "move", "disk", other.name, status=1)
        self.assertIn(f"a file system is mounted on {point}", node.stderr)

        node.docker("service", "scale", "--detach", "disk=0", "bound=0", "copied=0")
        wait_until(lambda: not node.docker("ps", "-aq"), "the containers are removed")
        subprocess.run(["umount", point, folder], check=True)
        os.rename(node.data_root + "/volumes/bound", node.home + "/missing")
        node.docker("service", "scale", "--detach", "disk=1", "bound=1", "copied=1")
        for name in names:
            cause = "has lost its folder" if name == "bound" else "was on a disk that is not mounted"
            wait_until(lambda name=name, cause=cause: cause in node.docker("service", "ps", "--no-trunc", name), cause)
            node.docker("volume", "create", name)
            node.wait_running(name, 1)


if __name__ == "__main__":
    unittest.main()
