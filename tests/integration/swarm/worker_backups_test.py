"""A worker's volumes are backed up and restored through the leader, and the worker gets no access to the repository."""
import contextlib
import json
import os
import pathlib
import re
import subprocess
import unittest

import shell_image
from backup_steps import PASSWORD, use_repository
from lab import Lab, wait_until

STORAGE_KEY = "key-of-the-storage"
ODD_FILES = r"""head -c 5000000 /dev/urandom >big; ln big same; mkfifo pipe; mknod null c 1 3; mkdir -m 1750 d
truncate -s 300M holes; echo end >>holes; ln -s "$(printf '/no\377ne')" link; echo x >"d/$(printf 'a\nb\376')"
chown -h 70:71 d link; chmod 4755 big; touch -d '2001-02-03 04:05:06.123456789' d holes
python3 -c "import os; os.setxattr('big', 'user.note', b'\0\1')" """
LISTING = r"""find . -mindepth 1 -printf '%p %y %m %U:%G %n %T@ %l\n' | sort | od -c | md5sum; md5sum big holes
python3 -c "import os; print(os.getxattr('big', 'user.note'))" """


def in_folder(folder, script):
    return subprocess.run(["sh", "-ec", script], cwd=folder, check=True, capture_output=True, text=True).stdout


def has_in_memory(pid, *words):
    with open("/proc/%d/mem" % pid, "rb", buffering=0) as memory:
        for begin, end in re.findall(r"^(\w+)-(\w+) rw", pathlib.Path("/proc/%d/maps" % pid).read_text(), re.M):
            memory.seek(int(begin, 16))
            with contextlib.suppress(OSError):  # it was unmapped meanwhile
                block = memory.read(int(end, 16) - int(begin, 16))
                if any(word.encode() in block for word in words):
                    return True
    return False


class WorkerBackupsTest(unittest.TestCase):
    def setUp(self):
        self.manager, self.worker = self.enterContext(Lab()).swarm(1, 1)
        self.folder = self.manager.home + "/repository"
        use_repository(self.manager, "backups",
                       "RESTIC_REPOSITORY=%s\nAWS_SECRET_ACCESS_KEY=%s" % (self.folder, STORAGE_KEY))
        shell_image.load(self.manager)

    def create(self, node, mount):
        self.manager.docker("service", "create", "--detach", "--no-resolve-image", "--name", "db", "--constraint",
                            "node.hostname==" + node.name, "--stop-grace-period", "0s", "--mount",
                            "src=rows,dst=/rows" + mount, shell_image.NAME, "sleep", "1000")

    def data(self, node):
        def pid():
            container = node.docker("ps", "-q", "-f", r"name=^db\.", "-f", "status=running")
            return container and node.docker("inspect", "-f", "{{.State.Pid}}", container)
        return "/proc/%s/root/rows" % wait_until(pid, lambda: self.manager.docker("service", "ps", "db"), 90)

    def restore(self):
        in_folder(self.data(self.worker), "rm big holes")
        self.manager.skein("volume", "restore", "rows", "--from-backup", "--yes")
        return self.data(self.worker)

    def check_round_trip(self, mount):
        self.create(self.worker, mount)
        before = in_folder(self.data(self.worker), ODD_FILES + "\n" + LISTING)
        self.manager.skein("backup", "--now")
        restored = self.restore()
        self.assertEqual(in_folder(restored, LISTING), before)
        self.assertLess(os.stat(restored + "/holes").st_blocks, 1000)
        self.assertTrue(has_in_memory(self.manager.process.pid, STORAGE_KEY))
        self.assertFalse(has_in_memory(self.worker.process.pid, STORAGE_KEY, PASSWORD, self.folder))
        self.assertFalse(os.path.exists(self.worker.data_root + "/backup/cache"), "restic has run there")
        keys = subprocess.check_output(["restic", "--no-cache", "key", "list", "--json"], timeout=60,
                                       env=dict(os.environ, RESTIC_REPOSITORY=self.folder, RESTIC_PASSWORD=PASSWORD))
        self.assertEqual(len(json.loads(keys)), 1)

    def test_a_plain_volume(self):
        self.check_round_trip("")

    def test_a_cluster_volume(self):
        self.check_round_trip(",volume-driver=skein,volume-opt=copies=1")

    def test_a_backup_that_a_manager_has_made_of_its_own_volume(self):
        self.create(self.manager, ",volume-driver=skein,volume-opt=copies=1")
        script = ODD_FILES.replace("300M", "1M").replace(r"\377", "")  # restic 0.14 would change that link
        before = in_folder(self.data(self.manager), script + "\n" + LISTING)
        self.manager.skein("backup", "--now")
        self.manager.docker("service", "update", "--detach", "--no-resolve-image", "--constraint-rm",
                            "node.hostname==" + self.manager.name, "--constraint-add", "node.role==worker", "db")
        self.assertEqual(in_folder(self.restore(), LISTING), before)
        self.assertEqual(os.listdir(self.manager.data_root + "/backup/relay"), [])
