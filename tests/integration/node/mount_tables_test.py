"""The mounts of crun and conmon do not grow with the containers, and containers get the node's present mounts."""
import os
import shutil
import subprocess
import unittest
from pathlib import Path

import shell_image
from lab import Lab

# With cgroups v1: a read-only folder, in which a controller's name is a link to its hierarchy.
AS_BY_SYSTEMD = """if [ -d /sys/fs/cgroup/cpu ] && [ ! -L /sys/fs/cgroup/cpu ]; then
    mkdir "$0"; mount --move /sys/fs/cgroup "$0"; mount -t tmpfs tmpfs /sys/fs/cgroup
    for each in $(ls "$0"); do
        at=/sys/fs/cgroup/$each; [ $each != cpu ] || at=$at,other
        mkdir $at; mount --bind "$0/$each" $at
    done
    ln -s cpu,other /sys/fs/cgroup/cpu
    mount -o remount,ro /sys/fs/cgroup
fi; exec "$@" """


def namespace_of(pid):
    return os.readlink(f"/proc/{pid}/ns/mnt")


class MountTablesTest(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Lab()).daemon()

    def run_container(self, *flags):
        """-> its id, and the pid of its conmon"""
        container = self.node.docker("run", "-d", *flags, shell_image.NAME, "sleep", "1000").strip()
        return container, int(Path(self.node.data_root, "containers", container, "conmon.pid").read_text())

    def mount_memory(self, path, *options):
        point = Path(self.node.home, path)
        point.mkdir(parents=True, exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", *options, "tmpfs", point], check=True)
        return point

    def mounts_of(self, pid):
        return [line.split()[4] for line in Path(f"/proc/{pid}/mountinfo").read_text().splitlines()]

    def test_a_monitor_has_no_mounts_of_other_containers(self):
        self.mount_memory("data", "--make-shared")
        disk = self.mount_memory("disk")
        shell_image.load(self.node.start())
        first, monitor = self.run_container("-v", "one:/data", "--init")
        before = self.mounts_of(monitor)
        self.assertNotIn(str(disk), before)
        self.node.stop()
        self.node.start()
        second, later = self.run_container("-v", "two:/data", "--init")
        self.assertEqual(self.mounts_of(monitor), before)
        self.assertCountEqual([each.replace(second, first).replace("/two/", "/one/") for each in self.mounts_of(later)],
                              before)
        self.assertEqual({each for each in self.node.mounts() if "/containers/" + second in each or "/two/" in each},
                         {f"{self.node.data_root}/containers/{second}/merged"}, "nothing has propagated to the node")

    def test_a_removed_container_leaves_no_cgroup_folder_there(self):
        shell_image.load(self.node.start())
        _, monitor = self.run_container()
        container, _ = self.run_container()
        self.node.docker("exec", container, "true")
        self.node.docker("rm", "-f", container)
        cgroups = Path(f"/proc/{monitor}/root/sys/fs/cgroup")
        self.assertTrue(any(cgroups.iterdir()))
        self.assertEqual(list(cgroups.glob(f"*{self.node.cgroup}/{container}")), [])

    def test_a_container_has_the_same_cgroups_with_few_mounts_as_with_all(self):
        shell_image.load(self.node.start())
        seen = []
        for flags in ([], ["-v", f"{self.node.home}:/home"]):
            container, _ = self.run_container("--pids-limit", "33", "--memory", "77m", *flags)
            pid = self.node.docker("inspect", "-f", "{{.State.Pid}}", container)
            inside = self.node.docker("exec", container, "sh", "-c", "cat /proc/self/cgroup; cd /sys/fs/cgroup; ls; "
                                      "cat pids.max memory.max pids/pids.max memory/memory.limit_in_bytes || true")
            self.assertLessEqual({"33", str(77 << 20)}, set(inside.split()))
            seen.append((Path(f"/proc/{pid}/cgroup").read_text() + inside).replace(container, "ID"))
        self.assertEqual(seen[0], seen[1])

    def test_limits_apply_where_cgroups_are_mounted_as_by_systemd(self):
        self.node.wrapper = ["unshare", "--mount", "sh", "-ec", AS_BY_SYSTEMD, self.node.home + "/cgroups"]
        shell_image.load(self.node.start())
        container, _ = self.run_container("--cpus", "0.25")
        limit = self.node.docker("exec", container, "sh", "-c",
                                 "cd /sys/fs/cgroup; cat cpu.max || cat cpu/cpu.cfs_quota_us")
        self.assertEqual(limit.split()[0], "25000")
        self.assertNotIn("each start copies all mounts of the node", self.node.log())

    def test_a_bind_has_later_mounts_and_its_monitor_keeps_no_copy(self):
        shell_image.load(self.node.start())
        (self.mount_memory("bound/below") / "file").write_text("present")
        container, monitor = self.run_container("-v", f"{self.node.home}/bound:/bound")
        self.assertEqual(self.node.docker("exec", container, "cat", "/bound/below/file"), "present")
        self.assertEqual(namespace_of(monitor), namespace_of(self.node.process.pid))

    def test_a_volume_on_a_later_mount_gets_the_writes(self):
        shell_image.load(self.node.start())
        self.node.docker("volume", "create", "moved")
        data = Path(self.node.data_root, "volumes/moved/_data")
        target = self.mount_memory("disk") / "folder"
        target.mkdir()
        data.rmdir()
        data.symlink_to(target)
        self.node.docker("run", "--rm", "-v", "moved:/data", shell_image.NAME, "touch", "/data/written")
        self.assertTrue((target / "written").exists())

    def test_a_script_in_place_of_crun_has_all_mounts(self):
        script, calls = self.mount_memory("programs") / "crun", self.mount_memory("notes") / "calls"
        script.write_text(f'#!/bin/sh\necho "$5" >>{calls}\nexec {shutil.which("crun")} "$@"\n')
        script.chmod(0o755)
        self.node.wrapper = ["env", f"PATH={script.parent}:{os.environ['PATH']}"]
        shell_image.load(self.node.start())
        container, _ = self.run_container()
        self.node.docker("exec", container, "true")
        self.assertLessEqual({"create", "exec"}, set(calls.read_text().split()))
        self.assertIn("each start copies all mounts of the node", self.node.log())
