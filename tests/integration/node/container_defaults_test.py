"""What a container gets without asking, and its health after its end."""
import resource
import unittest

import shell_image
from lab import wait_until
from one_node import OneNodeTest

SHELL = shell_image.NAME


class ContainerDefaultsTest(OneNodeTest):
    def test_the_counters_of_interrupts_are_masked(self):
        self.assertEqual(self.node.docker("run", "--name", "masked", SHELL, "cat", "/proc/interrupts"), "")
        self.assertIn("/proc/interrupts", self.node.docker("inspect", "-f", "{{.HostConfig.MaskedPaths}}", "masked"))

    def test_no_process_inherits_the_oom_score_of_the_daemon(self):
        with open("/proc/%d/oom_score_adj" % self.node.process.pid, "w", encoding="ascii") as file:
            file.write("300")
        self.node.docker("run", "-d", "--name", "scored", SHELL, "sleep", "99")
        scores = self.node.docker("exec", "scored", "cat", "/proc/1/oom_score_adj", "/proc/self/oom_score_adj")
        self.assertEqual(scores.split(), ["0", "0"])
        with open("/proc/%d/oom_score_adj" % self.node.process.pid, encoding="ascii") as file:
            self.assertEqual(file.read(), "300\n")

    def test_the_daemon_raises_a_shells_limit_of_open_files(self):
        node = self.lab.daemon("limited")
        node.wrapper = ["prlimit", "--nofile=1024:4096"]
        self.assertEqual(resource.prlimit(node.start().process.pid, resource.RLIMIT_NOFILE), (4096, 4096))

    def test_a_container_that_has_ended_is_unhealthy(self):
        def health():
            return self.node.docker("inspect", "-f", "{{.State.Health.Status}}", "checked")
        self.node.docker("run", "-d", "--name", "checked", "--health-cmd", "true", "--health-interval", "100ms", SHELL,
                         "sleep", "99")
        wait_until(lambda: health() == "healthy", health)
        self.node.docker("pause", "checked")
        self.assertEqual(health(), "unhealthy")
        self.node.docker("unpause", "checked")
        self.node.docker("stop", "-t", "0", "checked")
        self.assertEqual(health(), "unhealthy")
        self.node.stop()
        self.node.start()
        self.assertEqual(health(), "unhealthy")
        self.node.docker("start", "checked")
        wait_until(lambda: health() == "healthy", health)


if __name__ == "__main__":
    unittest.main()
