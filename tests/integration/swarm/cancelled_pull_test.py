"""A task that is shut down does not wait for its image, and a transfer that no task waits for ends."""
import os
import subprocess
import unittest

import registry
import shell_image
from lab import Lab, binary, wait_until

REGISTRY = "10.77.0.1:5055"
SLOW = ("tbf", "rate", "1mbit", "burst", "64k", "latency", "100ms")
CANCELLED = "pull cancelled"


class CancelledPullTest(unittest.TestCase):
    def setUp(self):
        """The manager has the registry and a large image, which needs minutes to reach the worker."""
        lab = Lab()
        self.addCleanup(lab.clean)
        self.manager, self.worker = [lab.host(flags=["--insecure-registry", REGISTRY]).start() for _ in range(2)]
        self.manager.docker("swarm", "init", "--advertise-addr", self.manager.address)
        self.worker.join(self.manager)
        self.worker.docker("load", "-i", binary("whoami.tar"))
        registry.start(self, self.manager, REGISTRY)
        self.image = REGISTRY + "/large:1"
        shell_image.load(self.manager)
        self.manager.docker("run", "--name", "made", shell_image.NAME, "sh", "-c", "head -c 20000000 /dev/urandom >/f")
        self.manager.docker("commit", "--change", 'CMD ["sleep", "999"]', "made", self.image)
        self.limit("add", *SLOW)

    def limit(self, verb, *words):
        subprocess.run(["tc", "-n", self.manager.netns, "qdisc", verb, "dev", "eth0", "root", *words], check=True)

    def is_receiving(self):
        return bool(os.listdir(self.worker.data_root + "/image/tmp"))

    def wait_for_state(self, service, state):
        def states():
            return [task["Status"]["State"] for task in self.manager.tasks(service, running=False)]
        wait_until(lambda: state in states(), lambda: "%s among %s" % (state, states()))

    def create(self, service):
        self.manager.create(service, "--constraint", "node.role==worker", image=self.image)
        self.wait_for_state(service, "preparing")
        wait_until(self.is_receiving, "the transfer")

    def replace_image(self, service):
        self.manager.docker("service", "update", "--detach", "--no-resolve-image", "--image", "skein/whoami:1", service)
        self.wait_for_state(service, "shutdown")
        self.manager.wait_running(service, 1)

    def expect_cancelled(self):
        wait_until(lambda: CANCELLED in self.worker.log() and not self.is_receiving(), "the end of the transfer")
        self.assertNotIn("large", self.worker.docker("images"))
        self.assertNotIn("images: cannot", self.worker.log())

    def test_a_daemon_that_waits_for_a_download_uses_no_processor(self):
        def used_s():
            with open("/proc/%d/stat" % self.worker.process.pid, encoding="ascii") as file:
                return sum(map(int, file.read().split()[13:15])) / os.sysconf("SC_CLK_TCK")

        def received():
            with open("/proc/%d/net/dev" % self.worker.process.pid, encoding="ascii") as file:
                return next(int(line.split()[1]) for line in file if "eth0" in line)

        self.manager.docker("push", self.image)
        self.create("shop")
        before_s, enough = used_s(), received() + 400_000  # that takes 3 s
        wait_until(lambda: received() > enough, "more of the image")
        self.assertLess(used_s() - before_s, 0.3)

    def test_an_update_cancels_a_pull(self):
        self.manager.docker("push", self.image)
        self.create("shop")
        self.replace_image("shop")
        self.expect_cancelled()

    def test_a_daemon_stops_during_pulls_and_the_task_goes_on_afterwards(self):
        self.manager.docker("tag", self.image, REGISTRY + "/other:1")
        for image in (self.image, REGISTRY + "/other:1"):
            self.manager.docker("push", image)
        self.create("shop")
        by_hand = subprocess.Popen(["docker", "-H", "unix://" + self.worker.socket, "pull", REGISTRY + "/other:1"],
                                   stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.addCleanup(by_hand.communicate)
        self.addCleanup(by_hand.kill)
        self.assertIn(b"Pulling from", by_hand.stdout.readline())
        self.worker.process.terminate()
        wait_until(lambda: not self.worker.runs(), "the daemon ends")
        self.assertEqual(by_hand.wait(timeout=30), 1)
        self.limit("del")
        self.worker.start()
        self.manager.wait_running("shop", 1)
        self.assertEqual(len(self.manager.tasks("shop", running=False)), 1)

    def test_leaving_cancels_a_pull(self):
        self.manager.docker("push", self.image)
        self.create("shop")
        self.worker.docker("swarm", "leave")
        self.expect_cancelled()

    def test_a_client_that_ends_cancels_its_pull(self):
        self.manager.docker("push", self.image)
        docker = ["docker", "-H", "unix://" + self.worker.socket]
        for words, typed in ((["pull", self.image], ""), (["build", "-t", "built", "-"], "FROM " + self.image)):
            with subprocess.Popen(docker + words, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True,
                                  stderr=subprocess.DEVNULL, env=dict(os.environ, DOCKER_BUILDKIT="0")) as client:
                try:
                    client.stdin.write(typed)
                    client.stdin.close()
                    wait_until(self.is_receiving, "the transfer")
                finally:
                    client.kill()
            wait_until(lambda: not self.is_receiving(), "the end of the transfer")
            self.assertNotRegex(self.worker.docker("images"), "large|built")

    def push_slowly(self):
        """From the worker. -> the client, while it sends the large layer"""
        self.limit("del")
        self.manager.docker("save", "-o", self.manager.home + "/large.tar", self.image)
        self.worker.docker("load", "-i", self.manager.home + "/large.tar")
        subprocess.run(["tc", "-n", self.worker.netns, "qdisc", "add", "dev", "eth0", "root", *SLOW], check=True)
        client = subprocess.Popen(["docker", "-H", "unix://" + self.worker.socket, "push", self.image], text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.addCleanup(client.__exit__, None, None, None)
        self.addCleanup(client.kill)
        wait_until(self.is_sending, "the transfer")
        return client

    def is_sending(self):
        queues = subprocess.run(["ss", "-N", self.worker.netns, "-Htn", "state", "established", "dst", REGISTRY],
                                capture_output=True, text=True, check=True).stdout
        return any(int(line.split()[1]) > 10000 for line in queues.splitlines())

    def test_a_client_that_ends_cancels_its_push(self):
        self.push_slowly().kill()
        wait_until(lambda: not self.is_sending(), "the end of the transfer")
        self.worker.docker("pull", self.image, status=1)

    def test_a_push_completes_although_its_image_is_removed(self):
        client = self.push_slowly()
        self.worker.docker("rmi", self.image)
        subprocess.run(["tc", "-n", self.worker.netns, "qdisc", "del", "dev", "eth0", "root"], check=True)
        self.assertIn("digest: sha256:", client.communicate(timeout=60)[0])
        self.assertNotIn("large", self.worker.docker("images", "--all", "--digests"))
        self.worker.docker("pull", self.image)
        size = self.worker.docker("run", "--rm", "--network", "none", self.image, "stat", "-c", "%s", "/f")
        self.assertEqual(size, "20000000")

    def test_a_pull_continues_for_another_task(self):
        self.manager.docker("push", self.image)
        self.create("shop")
        self.create("other")
        self.replace_image("shop")
        self.limit("del")
        self.manager.wait_running("other", 1)
        self.assertEqual(len(self.manager.tasks("other", running=False)), 1)
        self.assertNotIn(CANCELLED, self.worker.log())

    def test_a_removal_cancels_a_transfer_from_a_manager(self):
        self.create("shop")
        self.manager.docker("service", "rm", "shop")
        self.expect_cancelled()

    def test_a_drain_cancels_a_transfer_from_the_node_that_has_pulled(self):
        self.manager.docker("push", self.image)
        digest = self.manager.docker("image", "inspect", "-f", "{{index .RepoDigests 0}}", self.image)
        self.manager.docker("rmi", self.image)
        self.manager.docker("node", "update", "--availability", "pause", self.worker.name)
        self.manager.create("shop", "--mode", "global", image=digest)
        self.manager.wait_running("shop", 1)
        self.manager.docker("node", "update", "--availability", "active", self.worker.name)
        wait_until(self.is_receiving, "the transfer")
        self.manager.docker("node", "update", "--availability", "drain", self.worker.name)
        self.wait_for_state("shop", "shutdown")
        self.expect_cancelled()


if __name__ == "__main__":
    unittest.main()
