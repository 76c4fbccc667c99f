"""A copy whose container is removed fails, and a build whose client has ended gets no tag."""
import os
import subprocess
import tempfile
import unittest

import shell_image
from lab import Lab, wait_until


class InterruptedWorkTest(unittest.TestCase):
    def setUp(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        self.node = lab.host().start()
        shell_image.load(self.node)

    def start(self, *words, **streams):
        client = subprocess.Popen(["docker", "-H", "unix://" + self.node.socket, *words], stdout=subprocess.PIPE,
                                  stderr=subprocess.DEVNULL, env=dict(os.environ, DOCKER_BUILDKIT="0"), **streams)
        self.addCleanup(client.__exit__, None, None, None)
        self.addCleanup(client.kill)
        return client

    def test_a_removal_makes_copies_fail(self):
        self.node.docker("run", "--name", "made", "--network", "none", shell_image.NAME, "sh", "-c",
                         "for d in a b c; do mkdir -p /data/$d; head -c 5000000 /dev/zero >/data/$d/file; done")
        clients = [self.start("export", "made"), self.start("cp", "made:/data", "-")]
        for client in clients:
            self.assertTrue(client.stdout.read(1))
        self.node.docker("rm", "made")
        for client in clients:
            client.stdout.read()
            self.assertEqual(client.wait(timeout=30), 1, client.args)

    def test_a_build_ends_with_its_client_during_a_download(self):
        silent = ("import socket; s = socket.create_server(('127.0.0.1', 8099)); print(flush=True); c, _ = s.accept(); "
                  "print(flush=True); c.makefile().read()")
        with subprocess.Popen(["ip", "netns", "exec", self.node.netns, "timeout", "20", "python3", "-c", silent],
                              stdout=subprocess.PIPE) as server, tempfile.TemporaryDirectory() as folder:
            with open(folder + "/Dockerfile", "w", encoding="utf-8") as file:
                file.write("FROM %s\nADD http://127.0.0.1:8099/file /\n" % shell_image.NAME)
            self.assertTrue(server.stdout.readline())
            client = self.start("build", "-t", "aborted", folder)
            self.assertTrue(server.stdout.readline())
            client.kill()
            self.assertEqual(server.wait(), 0, "the daemon closes the connection")
        wait_until(lambda: not os.listdir(self.node.data_root + "/build"), "the end of the build")
        self.assertNotIn("aborted", self.node.docker("images"))


if __name__ == "__main__":
    unittest.main()
