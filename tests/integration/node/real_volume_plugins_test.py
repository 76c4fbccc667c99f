"""Volume plugins with programs of others: dockerd confirms the expected results, and rclone is a real plugin."""
import os
import subprocess
import unittest

import shell_image
from lab import Lab, wait_until
from old_engine import DockerDaemon
from volume_plugin_steps import check_steps


class DockerdTest(unittest.TestCase):
    def test_has_the_expected_output_and_calls(self) -> None:
        with Lab() as lab:
            dockerd = lab.daemon("dockerd", kind=DockerDaemon).start()
            check_steps(self, dockerd, "/proc/%d/root/run/docker/plugins" % dockerd.process.pid, is_skein=False)


class RcloneTest(unittest.TestCase):
    def setUp(self) -> None:
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.node = node = self.lab.daemon()
        self.remote = os.path.join(node.home, "remote")
        os.mkdir(self.remote)
        os.mkdir(node.plugin_folder)
        socket = node.plugin_folder + "/rclone.sock"
        rclone = subprocess.Popen(["nsenter", "--net=/run/netns/" + node.netns, "rclone", "serve", "docker", "--quiet",
                                   "--socket-addr", socket, "--base-dir", node.home + "/rclone", "--cache-dir",
                                   node.home + "/cache", "--config", node.home + "/rclone.conf"])
        self.addCleanup(rclone.wait, 30)
        self.addCleanup(rclone.terminate)
        wait_until(lambda: os.path.exists(socket), "rclone's socket")
        shell_image.load(node.start())

    def is_mounted(self) -> bool:
        return any("/rclone/" in point for point in self.node.mounts())

    def test_containers(self) -> None:
        node = self.node
        node.docker("volume", "create", "-d", "rclone", "-o", "remote=" + self.remote, "files")
        node.docker("run", "-d", "--name", "db", "--network", "none", "-v", "files:/data", shell_image.NAME, "sleep",
                    "1000")
        self.assertEqual(os.listdir(self.remote), ["seed"])
        node.kill()
        node.start()
        node.docker("run", "--rm", "--network", "none", "-v", "files:/x", shell_image.NAME, "sh", "-c", "echo a >/x/f")
        self.assertEqual(node.docker("exec", "db", "cat", "/data/f"), "a")
        node.docker("stop", "-t", "0", "db")
        self.assertFalse(self.is_mounted())
        node.docker("cp", node.log_path, "db:/data/log")
        self.assertEqual(sorted(os.listdir(self.remote)), ["f", "log", "seed"])
        self.assertFalse(self.is_mounted())
        node.docker("rm", "db")
        node.docker("volume", "rm", "files")
        self.assertEqual(node.docker("volume", "ls", "-q"), "")
        self.assertNotIn("volumes: ", node.log())

    def test_a_service_with_a_part_of_the_volume(self) -> None:
        node = self.node
        os.mkdir(self.remote + "/part")
        node.docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        mount = "src=files,dst=/data,volume-subpath=part,volume-driver=rclone,volume-opt=remote=" + self.remote
        node.docker("service", "create", "--detach", "--no-resolve-image", "--name", "db", "--stop-grace-period", "0s",
                    "--mount", mount, shell_image.NAME, "sleep", "1000")
        node.wait_running("db", 1)
        self.assertEqual(os.listdir(self.remote + "/part"), ["seed"])
        node.docker("service", "scale", "--detach", "db=0")
        wait_until(lambda: not self.is_mounted(), "the volume is unmounted")
        self.assertNotIn("volumes: ", node.log())
