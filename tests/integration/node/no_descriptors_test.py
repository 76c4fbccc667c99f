"""While the daemon has no free file descriptor, exit codes and signals are not lost, and no health check fails."""
import os
import resource
import signal
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

import shell_image
from lab import wait_until
from one_node import OneNodeTest


class NoDescriptorsTest(OneNodeTest):
    def start(self, name, action, *options):
        self.node.docker("run", "-d", "--network", "none", "--name", name, *options, shell_image.NAME, "sh", "-c",
                         f"trap '{action}' TERM; echo ready; sleep 600 & wait; wait")
        wait_until(lambda: "ready" in self.node.docker("logs", name), "it handles the signal")
        return self.node.get(f"/containers/{name}/json")["State"]["Pid"]

    def test_a_job_keeps_its_exit_code_and_a_stop_still_kills(self):
        node, daemon = self.node, self.node.process.pid
        job = self.start("job", "exit 0", "--restart", "on-failure")
        self.start("checked", "exit 0", "--health-cmd", "true", "--health-interval", "300ms", "--health-retries", "5")
        self.start("slow", "echo asked")
        stop = self.enterContext(ThreadPoolExecutor()).submit(node.docker, "stop", "-t", "4", "slow")
        wait_until(lambda: "asked" in node.docker("logs", "slow"), "the grace period has begun")
        limits = resource.prlimit(daemon, resource.RLIMIT_NOFILE)
        resource.prlimit(daemon, resource.RLIMIT_NOFILE, (3, limits[1]))
        try:
            os.kill(job, signal.SIGTERM)
            wait_until(lambda: "did not stop in time" in node.log(), node.log)
        finally:
            resource.prlimit(daemon, resource.RLIMIT_NOFILE, limits)
        stop.result()
        self.assertEqual(node.docker("wait", "job", "slow").split(), ["0", "137"])
        self.assertEqual(node.docker("logs", "job"), "ready")
        self.assertNotIn("unhealthy", node.docker("events", "--since", "10m", "--until", str(time.time())))
        signals = node.docker("events", "--since", "10m", "--until", str(time.time()), "--filter", "event=kill",
                              "--format", "{{.Actor.Attributes.signal}}")
        self.assertEqual(signals.split(), ["15", "9"])


if __name__ == "__main__":
    unittest.main()
