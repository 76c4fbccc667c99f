"""Limits with cgroups v2, and profiles of AppArmor, as the kernel shows them for skeind and for dockerd.

It runs under full_guest.py.
"""
import os
import shlex
import unittest
from pathlib import Path

import shell_image
from lab import Lab, wait_until
from old_engine import DockerDaemon

GROUPS = Path("/sys/fs/cgroup")
LIMITS = ("memory.max", "memory.low", "memory.swap.max", "cpu.max", "cpu.weight", "cpuset.cpus", "cpuset.mems",
          "pids.max", "io.max")


class ConfinementTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        (GROUPS / "test").mkdir()  # dockerd looks for the files of swap in its own group
        (GROUPS / "test/cgroup.procs").write_text(str(os.getpid()))
        lab = Lab()
        cls.addClassCleanup(lab.clean)
        cls.engines = [lab.daemon().start(), lab.daemon("dockerd", kind=DockerDaemon).start()]
        for engine in cls.engines:
            shell_image.load(engine)

    def same(self, ask):
        ours, theirs = map(ask, self.engines)
        self.assertEqual(ours, theirs)
        return ours

    def docker(self, words):
        return self.same(lambda engine: engine.docker(*shlex.split(words)))

    def start(self, options, script="exec sleep 600"):
        for engine in self.engines:
            engine.http("DELETE", "/containers/one?force=1")
            engine.docker("run", "-d", "--name", "one", "--network", "none", *options.split(), shell_image.NAME,
                          "sh", "-c", script)

    @staticmethod
    def limits(engine):
        group = GROUPS / engine.cgroup.lstrip("/") / engine.get("/containers/one/json")["Id"]
        return {name: (group / name).read_text() for name in LIMITS}

    def test_limits_are_set_and_changed(self):
        self.start("-m 64m --cpus 1.5 --pids-limit 30 --cpuset-cpus 0 --cpuset-mems 0 --memory-reservation 20m "
                   "--device-read-bps /dev/vda:10mb --device-write-iops /dev/vda:1000")
        self.assertEqual(self.same(self.limits)["cpu.max"], "150000 100000\n")
        self.start("-m 64m --memory-swap -1 --cpu-shares 512")
        for change in ("update --cpu-period 50000 --cpu-quota 40000 --pids-limit 50 --cpuset-cpus 1",
                       "update -m 90m --memory-swap 100m --cpu-quota -1 --pids-limit -1", "restart -t 0"):
            self.docker(change + " one")
            self.same(self.limits)

    def test_a_container_over_its_memory_is_killed(self):
        self.start("-m 32m", "sleep 2; exec tail /dev/zero")
        self.assertEqual(self.docker("wait one"), "137")
        self.assertTrue(self.engines[0].get("/containers/one/json")["State"]["OOMKilled"])

    def test_devices_keep_their_permissions_after_an_update(self):
        self.start("--device /dev/vda:/dev/disk:r")
        self.docker("update --cpus 1 one")
        self.assertRegex(self.docker("exec one sh -c 'head -c 1 /dev/disk | wc -c; (: >>/dev/disk) 2>&1; true'"),
                         "^1\n.*not permitted")
        self.assertRegex(self.docker("exec one sh -c " + shlex.quote(shell_image.OPEN_DEVICES)),
                         shell_image.DEFAULT_DEVICES)

    def test_a_container_with_groups_of_its_own_can_be_listed_paused_and_killed(self):
        self.start("--privileged", "cd /sys/fs/cgroup; mkdir -p a/b; echo 1 >a/b/cgroup.procs; "
                   "echo +pids >cgroup.subtree_control; echo moved; exec sleep 600")
        wait_until(lambda: all(engine.docker("logs", "one") for engine in self.engines), "its process has moved")
        self.assertEqual(self.same(lambda engine: len(engine.get("/containers/one/top")["Processes"])), 1)
        self.docker("pause one")
        self.docker("kill one")
        self.assertEqual(self.docker("wait one"), "137")

    def test_the_profile_is_the_one_that_is_shown(self):
        for options, profile in (("", "docker-default"), ("--privileged", "unconfined"),
                                 ("--security-opt apparmor=unconfined", "unconfined"),
                                 ("--privileged --security-opt apparmor=docker-default", "docker-default")):
            self.start(options)
            self.assertEqual(self.docker("exec one cat /proc/1/attr/current").split()[0], profile)
            # dockerd 20.10 shows the last one as unconfined, although the kernel confines it.
            self.assertEqual(self.engines[0].get("/containers/one/json")["AppArmorProfile"], profile)

    def test_the_default_profile_refuses_mounts(self):
        self.start("--cap-add SYS_ADMIN")
        self.assertIn("Permission denied", self.docker("exec --privileged one sh -c 'mount -t tmpfs a /tmp 2>&1; :'"))

    def test_a_missing_profile_is_named_as_the_cause(self):
        for engine in self.engines:
            engine.docker("run", "--network", "none", "--security-opt", "apparmor=missing", shell_image.NAME, "true",
                          status=None)
            self.assertIn("unable to apply apparmor profile", engine.stderr)
