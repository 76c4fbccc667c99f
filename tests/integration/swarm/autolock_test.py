"""Autolock on the disks of two managers: no trace of the clear key while it is on, and none of the lock afterwards."""
import os
import unittest

from lab import Lab, wait_until


class AutolockTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.hosts = [self.lab.host().start() for _ in range(2)]
        self.hosts[0].docker("swarm", "init", "--advertise-addr", self.hosts[0].address)
        self.hosts[1].join(self.hosts[0], "manager")

    def key_size(self, host):
        return os.path.getsize(host.data_root + "/swarm/data.key")

    def turn(self, on):
        self.hosts[0].docker("swarm", "update", "--autolock=" + ("true" if on else "false"))
        for host in self.hosts:
            wait_until(lambda h=host: self.key_size(h) == (60 if on else 32), "the data key of %s follows" % host.name)

    def test_the_clear_key_is_overwritten_and_a_lock_of_the_past_is_left_alone(self):
        files = [open(host.data_root + "/swarm/data.key", "rb", buffering=0) for host in self.hosts]
        for file in files:
            self.addCleanup(file.close)
            self.assertNotEqual(file.read(), bytes(32))
        self.turn(True)
        for file in files:
            wait_until(lambda f=file: os.pread(f.fileno(), 32, 0) == bytes(32), "the old file reads as zeros")
        self.turn(False)
        for host in self.hosts:  # the log is folded again: it holds the lock, whose key is erased
            self.assertEqual(host.stop(), 0)
            host.start()
            wait_until(lambda h=host: h.http("GET", "/v1.44/nodes")[0] == 200, "it has folded its log")
            self.assertNotIn("unlock key", host.log(host._log_from))
            self.assertEqual(self.key_size(host), 32)


class LockedManagerTest(unittest.TestCase):
    def test_a_task_that_ends_before_the_unlock_is_replaced(self):
        with Lab() as lab:
            manager = lab.swarm()[0]
            manager.docker("swarm", "update", "--autolock=true")
            key = manager.docker("swarm", "unlock-key", "-q")
            manager.create("web", "--restart-delay", "0s")
            manager.wait_running("web", 1)
            first = manager.docker("ps", "-q")
            wait_until(lambda: os.path.getsize(manager.data_root + "/swarm/data.key") == 60, "the key is locked")
            self.assertEqual(manager.stop(), 0)
            manager.start()
            manager.docker("kill", first)
            manager.docker("swarm", "init", "--force-new-cluster", status=1)
            self.assertIn("docker swarm unlock", manager.stderr)
            manager.docker("swarm", "unlock", typed=key + "\n")
            wait_until(lambda: manager.docker("ps", "-q") not in ("", first), "another task runs")

    def test_ports_and_overlay_networks_work_before_the_unlock(self):
        with Lab() as lab:
            manager = lab.swarm()[0]
            manager.docker("swarm", "update", "--autolock=true")
            manager.create("web", "--publish", "8080:80")
            manager.wait_running("web", 1)
            wait_until(lambda: manager.curl("127.0.0.1:8080")[0] == 0, "the port answers")
            wait_until(lambda: os.path.getsize(manager.data_root + "/swarm/data.key") == 60, "the key is locked")
            self.assertEqual(manager.stop(), 0)
            manager.start()
            manager.docker("run", "-d", "skein/whoami:1")  # the node's networks are configured for it
            self.assertEqual(manager.docker("info", "--format", "{{.Swarm.LocalNodeState}}"), "locked")
            self.assertEqual(manager.curl("--max-time", "10", "127.0.0.1:8080")[0], 0)

    def test_a_container_of_an_overlay_network_starts_while_it_is_locked_and_after_it_has_left(self):
        with Lab() as lab:
            manager = lab.swarm()[0]
            manager.docker("swarm", "update", "--autolock=true")
            manager.docker("network", "create", "-d", "overlay", "--attachable", "wide")
            manager.docker("run", "-d", "--name", "one", "--network", "wide", "skein/whoami:1")
            wait_until(lambda: os.path.getsize(manager.data_root + "/swarm/data.key") == 60, "the key is locked")
            self.assertEqual(manager.stop(), 0)
            manager.start()
            manager.docker("restart", "-t", "0", "one")
            manager.docker("swarm", "leave", "--force")
            manager.docker("restart", "-t", "0", "one")
            self.assertEqual(manager.docker("inspect", "-f", "{{.State.Status}}", "one"), "running")
