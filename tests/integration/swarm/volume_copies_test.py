"""Generated file operations under restores, moves and failovers: each new owner has the files of the last one."""
import ctypes
import hashlib
import os
import random
import stat
import subprocess
import time
import unittest

import shell_image
from lab import wait_until
from wrong_clock import ShiftedLab

MIB = 1 << 20
PUNCH_HOLE = 3
LIBC = ctypes.CDLL(None, use_errno=True)
OPTIONS = "interval=1s", "failover=6s", "size=256M"


def content_of(folder):
    """For each name: its mode, links, size, time and attributes, and its blocks that are not all zeros."""
    found = {}
    for name in os.listdir(folder):
        path = os.path.join(folder, name)
        info, digest = os.lstat(path), hashlib.sha256()
        with open(path, "rb", buffering=0) as file:
            at = 0
            while at < info.st_size:
                try:
                    at = file.seek(at, os.SEEK_DATA)
                except OSError:
                    break
                if (block := file.read(4096)).strip(b"\0"):
                    digest.update(b"%d" % at + block)
                at += 4096
        found[name] = (stat.S_IMODE(info.st_mode), info.st_nlink, info.st_size, info.st_mtime_ns,
                       [os.getxattr(path, each) for each in os.listxattr(path)], digest.hexdigest())
    return found


def change_files(folder, chance, count):
    """What databases, queues and virtual machines do. The holes are larger than the volume."""
    for _ in range(count):
        path, other = (os.path.join(folder, name) for name in chance.sample("abcdefgh", 2))
        with open(os.open(path, os.O_RDWR | os.O_CREAT), "r+b", buffering=0) as file:
            at = chance.choice((0, 0, 3 * MIB, 300 * MIB)) + chance.randrange(MIB)
            kind = chance.choice(("write", "write", "write", "zeros", "punch", "truncate", "clone", "link", "rename",
                                  "remove", "attribute"))
            if kind in ("write", "zeros"):
                size = chance.randrange(1, MIB // 2)
                os.pwrite(file.fileno(), chance.randbytes(size) if kind == "write" else bytes(size), at)
            elif kind == "punch":
                size = chance.choice((4096, MIB, 400 * MIB))
                assert LIBC.fallocate(file.fileno(), PUNCH_HOLE, ctypes.c_long(at), ctypes.c_long(size)) == 0
            elif kind == "truncate":
                file.truncate(at)
            elif kind == "attribute":
                os.setxattr(path, "user.mark", chance.randbytes(8))
                os.chmod(path, chance.choice((0o600, 0o4755)))
            elif kind == "remove":
                os.unlink(path)
            else:
                subprocess.run(["rm", "-f", other], check=True)
                program = {"clone": ["cp", "--reflink=always"], "link": ["ln"], "rename": ["mv"]}[kind]
                subprocess.run(program + [path, other], check=True)


class VolumeCopiesTest(unittest.TestCase):
    def setUp(self):
        self.lab = ShiftedLab()
        self.addCleanup(self.lab.clean)
        self.hosts = self.lab.swarm(workers=2)
        self.manager = self.hosts[0]
        self.manager.docker("swarm", "update", "--dispatcher-heartbeat", "1s")
        for host in self.hosts:
            shell_image.load(host)

    def deploy(self, script):
        options = "".join(",volume-opt=" + each for each in OPTIONS)
        self.manager.docker("service", "create", "--detach", "--no-resolve-image", "--name", "db", "--restart-delay",
                            "200ms", "--constraint", "node.role==worker", "--mount",
                            "src=db,dst=/db,volume-driver=skein" + options, shell_image.NAME, "sh", "-c", script)
        wait_until(lambda: "db" in self.manager.docker("volume", "ls", "-q").split(), self.shown)

    def status(self):
        return self.manager.get("/v1.44/volumes/db")["Status"]

    def shown(self):
        return self.manager.skein("volume", "ls") + self.manager.skein("service", "ps", "--no-trunc", "db")

    def settled(self):
        """Waits until the task runs and the copy is a standby. -> the owner, the other worker, the owner's folder"""
        def ready():
            now = self.status()
            owner = next((host for host in self.hosts if host.name == now.get("Owner")), None)
            return any(copy["Standby"] for copy in now.get("Copies", [])) and owner.docker("ps", "-q") and owner
        owner = wait_until(ready, self.shown, 60)
        (other,) = [host for host in self.hosts[1:] if host is not owner]
        return owner, other, owner.docker("volume", "inspect", "--format", "{{.Mountpoint}}", "db")

    def last_opening(self):
        return self.manager.skein("log", "tail", "--filter", "type=VolumeOpened").splitlines()[-1]

    def test_each_new_owner_has_the_same_files(self):
        self.deploy("trap exit TERM; sleep 1000 & wait")
        chance, kept = random.Random(int(os.environ.get("SKEIN_FIRST_SEED", 1))), []
        for step in ("move", "restore", "move", "shutdown", "restore", "move", "move"):
            owner, other, folder = self.settled()
            for _ in range(2):
                change_files(folder, chance, 30)
                kept.append((self.manager.skein("volume", "snapshot", "create", "db"), content_of(folder)))
            change_files(folder, chance, 10)
            expected = content_of(folder)
            if step == "move":
                self.manager.skein("volume", "move", "db", other.name)
            elif step == "restore":
                snapshot, expected = chance.choice(kept[:-1])
                self.manager.skein("volume", "restore", "--yes", snapshot)
            else:
                owner.shut_down()
                self.lab.cut(owner)
                wait_until(lambda on=other: on.docker("ps", "-q"), self.shown, 60)
                self.assertIn("nothing is lost", self.last_opening())
                self.lab.mend(owner)
                owner.start()
            self.assertEqual(content_of(self.settled()[2]), expected, step)
            self.assertNotIn("btrfs", self.shown() + self.manager.log())

    def test_a_copy_that_lacks_writes_waits_for_a_person_whatever_the_owners_clock_says(self):
        for host in self.hosts[1:]:
            host.set_clock(3600 * (2 * self.hosts.index(host) - 3))
        self.deploy("while :; do echo row >>/db/rows; sync /db/rows; usleep 100000; done")
        owner, other, folder = self.settled()
        owner.kill()  # its container writes on, and nothing is copied
        began = time.monotonic()
        wait_until(lambda: os.path.getsize(folder + "/rows") > 0 and time.monotonic() > began + 5, "five seconds")
        self.lab.cut(owner)
        lost_s = time.monotonic() - began
        wait_until(lambda: "lacks up to" in self.status().get("Problem", ""), self.shown, 60)
        self.assertRegex(self.manager.skein("status", status=1), "(?i)critical.*db.*no copy has taken over")
        self.assertEqual(self.status()["Owner"], owner.name)
        self.assertIn("skein volume failover db", self.status()["Problem"])
        self.manager.skein("volume", "failover", "--yes", "db")
        logged_s = float(self.last_opening().partition(" seconds are lost")[0].split()[-1])
        self.assertTrue(lost_s - 1 <= logged_s <= lost_s + 5, (lost_s, logged_s))
        wait_until(lambda: other.docker("ps", "-q"), self.shown)


if __name__ == "__main__":
    unittest.main()
