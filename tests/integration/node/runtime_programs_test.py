"""crun and conmon run without libsystemd, and a container has the same environment and devices as with dockerd."""
import unittest
from pathlib import Path

import shell_image
from lab import Lab, wait_until
from old_engine import DockerDaemon


class RuntimeProgramsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        lab = Lab()
        cls.addClassCleanup(lab.clean)
        cls.node, cls.dockerd = lab.daemon().start(), lab.daemon("dockerd", kind=DockerDaemon).start()
        for engine in (cls.node, cls.dockerd):
            shell_image.load(engine)

    @staticmethod
    def start(engine, *flags):
        return engine.docker("run", "-d", "--network", "none", "--hostname", "one", *flags, shell_image.NAME,
                             "sleep", "1000").strip()

    def same_in_both(self, script, *flags):
        ours, theirs = (engine.docker("exec", self.start(engine, *flags), "sh", "-c", script)
                        for engine in (self.node, self.dockerd))
        self.assertEqual(ours, theirs)
        return ours

    def test_a_monitor_has_the_stub_and_is_no_child_of_the_daemon(self):
        for flags in ([], ["-t"], ["-v", self.node.home + ":/bound"]):
            container = self.start(self.node, *flags)
            monitor = Path("/proc", Path(self.node.data_root, "containers", container, "conmon.pid").read_text())
            self.assertIn("systemd-stub", (monitor / "maps").read_text())
            self.assertNotIn("libsystemd", (monitor / "maps").read_text())
            self.assertNotIn(f"PPid:\t{self.node.process.pid}\n", (monitor / "status").read_text())
            self.assertEqual(self.node.docker("logs", container) + self.node.stderr, "")

    def test_no_process_of_a_container_inherits_the_stub(self):
        script = "tr '\\0' '\\n' </proc/1/environ | sort; env | sort; ls /proc/1/fd"
        self.assertNotIn("LD_PRELOAD", self.same_in_both(script))
        self.assertEqual(self.same_in_both(script, "-e", "LD_PRELOAD=/own.so").count("LD_PRELOAD=/own.so"), 2)
        checked = self.start(self.node, "--health-cmd", 'test -z "$LD_PRELOAD"', "--health-interval", "100ms")
        wait_until(lambda: self.node.get(f"/containers/{checked}/json")["State"]["Health"]["Status"] == "healthy",
                   "the check has passed")

    def test_only_the_default_devices_can_be_opened(self):
        self.assertRegex(self.same_in_both(shell_image.OPEN_DEVICES), shell_image.DEFAULT_DEVICES)
