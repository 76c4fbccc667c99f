"""Names and published IPv6 ports go on while the daemon is stopped, killed or replaced by another program."""
import concurrent.futures
import ctypes
import glob
import os
import shutil
import signal
import socket
import subprocess
import threading
import unittest

import shell_image
from lab import Lab, binary, wait_until
from reach import CLONE_NEWNET, Reach


def proxies(node):
    found = []
    for path in glob.glob("/proc/[0-9]*/cmdline"):
        try:
            with open(path, "rb") as file:
                if ("network-proxy\0%s/" % node.exec_root).encode() in file.read():
                    found.append(int(path.split("/")[2]))
        except OSError:
            continue
    return found


def connect_by_ipv6(node, port):
    def inside():
        with open("/run/netns/" + node.netns, "rb") as space:
            assert ctypes.CDLL(None).setns(space.fileno(), CLONE_NEWNET) == 0
        return socket.create_connection(("::1", port), 30)
    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        return thread.submit(inside).result()


def echoes(connection):
    connection.sendall(b"x")
    return connection.recv(1) == b"x"


class NetworkProxyTest(unittest.TestCase):
    def setUp(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        self.node = lab.daemon().start()
        self.reach = self.enterContext(Reach())
        shell_image.load(self.node)
        self.node.docker("network", "create", "--subnet", "10.78.0.0/24", "own")
        self.assertEqual(proxies(self.node), [], "nothing needs one yet")
        self.node.docker("run", "-d", "--name", "echo", "--network", "own", "--ip", "10.78.0.9", "-p", "8080:7",
                         "--stop-timeout", "0", shell_image.NAME, "nc", "-ll", "-p", "7", "-e", "cat")
        self.inside = "/proc/%s/ns/net" % self.node.docker("inspect", "-f", "{{.State.Pid}}", "echo")
        wait_until(self.is_served, "the container answers")

    def is_served(self):
        try:
            with connect_by_ipv6(self.node, 8080) as connection:
                return echoes(connection) and self.reach.address(self.inside, "echo") == "10.78.0.9"
        except OSError:
            return False

    def test_nothing_is_lost_by_restarts_and_an_upgrade(self):
        answers, done = [], threading.Event()

        def ask():
            while not done.wait(0.01):
                answers.append(self.is_served())
        asker = threading.Thread(target=ask)
        asker.start()
        self.addCleanup(asker.join)
        self.addCleanup(done.set)
        [first] = proxies(self.node)
        with open("/proc/%d/status" % first, encoding="ascii") as status:
            self.assertIn("CapEff:\t0000000000000000", status.read())
        with connect_by_ipv6(self.node, 8080) as lasting:
            for end in (self.node.stop, self.node.kill):
                end()
                asked = len(answers)
                wait_until(lambda asked=asked: len(answers) > asked + 20, "questions without a daemon")
                self.node.start()
                self.assertTrue(echoes(lasting))
            self.assertEqual(proxies(self.node), [first])
            self.node.stop()
            self.node.program = shutil.copy(binary("skeind"), self.node.home)
            self.node.start()
            self.assertEqual(len(proxies(self.node)), 2)
            self.node.docker("run", "-d", "--name", "later", "--network", "own", "--ip", "10.78.0.10",
                             shell_image.NAME, "sleep", "1000")
            self.assertEqual({self.reach.address(self.inside, "later") for _ in range(20)}, {"10.78.0.10"})
            self.assertTrue(echoes(lasting))
        wait_until(lambda: first not in proxies(self.node), "the first proxy ends with its last connection")
        done.set()
        asker.join()
        self.assertEqual(answers.count(False), 0, "of %d" % len(answers))
        self.assertNotIn("also listens", self.node.log())
        self.node.docker("rm", "-f", "echo", "later")
        wait_until(lambda: not proxies(self.node), "no proxy without containers")

    def test_a_killed_proxy_is_replaced_and_cleanup_ends_it(self):
        [first] = proxies(self.node)
        os.kill(first, signal.SIGKILL)
        wait_until(lambda: first not in proxies(self.node) and self.is_served(), "another proxy serves")
        self.node.stop()
        subprocess.run(["nsenter", "--net=/run/netns/" + self.node.netns, binary("skeind"), "cleanup", "--data-root",
                        self.node.data_root, "--exec-root", self.node.exec_root, "--cgroup-parent", self.node.cgroup],
                       check=True)
        self.assertEqual(proxies(self.node), [])

    def test_a_proxy_ends_with_its_exec_root(self):
        self.node.kill()
        shutil.rmtree(os.path.join(self.node.exec_root, "proxy"))
        wait_until(lambda: not proxies(self.node), "the end of the proxy")


if __name__ == "__main__":
    unittest.main()
