"""Something that hangs delays only the container that needs it: a mount, a registry, the leader."""
import ctypes
import os
import signal
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

import shell_image
from lab import Lab, wait_until

SHELL = shell_image.NAME
LIBC = ctypes.CDLL(None, use_errno=True)
MNT_DETACH = 2
MORE_THAN_WORKERS = 8
SILENT_SERVER = """
import socket, sys
server = socket.create_server(("127.0.0.1", 5000))
print("listening", flush=True)
client = server.accept()
print("called", flush=True)
sys.stdin.read()
"""


class HangingTest(unittest.TestCase):
    def setUp(self):
        self.pool = ThreadPoolExecutor(MORE_THAN_WORKERS)
        self.addCleanup(self.pool.shutdown)
        self.lab = Lab()
        self.addCleanup(self.lab.clean)

    def node(self):
        node = self.lab.daemon().start()
        shell_image.load(node)
        return node

    def dead_mount(self, path):
        """Mounts FUSE without a server, which acts like a dead NFS server. -> a function that ends it"""
        device = os.open("/dev/fuse", os.O_RDWR)
        options = b"fd=%d,rootmode=40000,user_id=0,group_id=0" % device
        self.assertEqual(LIBC.mount(b"dead", path.encode(), b"fuse", 0, options), 0, os.strerror(ctypes.get_errno()))
        opened = [device]

        def end():
            if opened:
                os.close(opened.pop())
                LIBC.umount2(path.encode(), MNT_DETACH)

        self.addCleanup(end)
        return end

    @staticmethod
    def hung_threads(node):
        folder = "/proc/%d/task/" % node.process.pid
        count = 0
        for thread in os.listdir(folder):
            try:
                with open(folder + thread + "/stat", encoding="utf-8") as stat:
                    count += stat.read().rpartition(") ")[2].startswith("D")
            except OSError:  # it has just ended
                pass
        return count

    def assert_others_work(self, node):
        self.assertEqual(node.docker("run", "--rm", "-v", "other:/v", SHELL, "echo", "ran"), "ran")
        node.docker("run", "-d", "--name", "other", "-p", "8080:80", SHELL, "sleep", "99")
        node.docker("network", "create", "other")
        node.docker("network", "connect", "other", "other")
        node.docker("rename", "other", "renamed")
        node.docker("restart", "-t", "0", "renamed")
        node.docker("rm", "-f", "renamed")
        node.docker("volume", "rm", "other")
        node.docker("network", "rm", "other")
        node.docker("volume", "ls")
        node.docker("ps", "-a")

    def start_later(self, node, name):
        return self.pool.submit(node.http, "POST", "/containers/%s/start" % name, None, 300)

    def test_a_bind_mount_of_more_containers_than_the_executor_has_workers(self):
        node = self.node()
        path = node.home + "/dead"
        os.mkdir(path)
        names = ["hung%d" % number for number in range(MORE_THAN_WORKERS)]
        for name in names:
            node.docker("create", "--name", name, "--network", "none", "-v", path + ":/m", SHELL, "true")
        end = self.dead_mount(path)
        starts = [self.start_later(node, name) for name in names]
        wait_until(lambda: self.hung_threads(node) >= MORE_THAN_WORKERS, "all starts hang")
        self.assert_others_work(node)
        self.assertEqual(node.http("POST", "/containers/prune")[1]["ContainersDeleted"], [])
        self.assertFalse(any(start.done() for start in starts))
        end()
        for start in starts:
            start.result()
        node.docker("run", "--rm", "--volumes-from", names[0], SHELL, "true")
        node.docker("rm", "-f", *names)

    def test_the_mount_of_a_volume(self):
        node = self.node()
        path = node.home + "/dead"
        os.mkdir(path)
        node.docker("volume", "create", "-o", "type=none", "-o", "o=bind", "-o", "device=" + path + "/below", "hung")
        end = self.dead_mount(path)
        spec = {"Image": SHELL, "Cmd": ["true"], "HostConfig": {"Binds": ["hung:/v"]}}
        created = self.pool.submit(node.http, "POST", "/containers/create?name=hung", spec, 300)
        wait_until(lambda: self.hung_threads(node) >= 1, "the mount hangs")
        self.assert_others_work(node)
        node.docker("volume", "rm", "hung", status=1)
        self.assertIn("volume is in use", node.stderr)
        self.assertFalse(created.done())
        end()
        self.assertIn("error while mounting volume", created.result()[1]["message"])
        node.docker("volume", "rm", "hung")
        node.docker("run", "--rm", "--name", "hung", SHELL, "true")

    def test_a_registry(self):
        node = self.node()
        with subprocess.Popen(["ip", "netns", "exec", node.netns, sys.executable, "-c", SILENT_SERVER], text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as registry:
            self.addCleanup(registry.kill)
            self.assertEqual(registry.stdout.readline(), "listening\n")
            pulled = self.pool.submit(node.http, "POST", "/images/create?fromImage=127.0.0.1:5000/a&tag=1", None, 300)
            self.assertEqual(registry.stdout.readline(), "called\n")
            self.assert_others_work(node)
            self.assertFalse(pulled.done())

    def test_the_leader(self):
        manager, worker = self.lab.swarm(workers=1)
        shell_image.load(worker)
        manager.docker("network", "create", "-d", "overlay", "--attachable", "wide")
        worker.docker("create", "--name", "wide", "--network", "wide", SHELL, "sleep", "99")
        manager.process.send_signal(signal.SIGSTOP)
        self.addCleanup(manager.process.send_signal, signal.SIGCONT)
        start = self.start_later(worker, "wide")
        wait_until(start.running, "the start is sent")
        self.assertEqual(worker.docker("run", "--rm", SHELL, "echo", "ran"), "ran")
        self.assertFalse(start.done())
        self.assert_others_work(worker)


if __name__ == "__main__":
    unittest.main()
