"""Pauses, health checks and the end of the daemon, where they overlap."""
import os
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

import shell_image
from lab import wait_until
from one_node import OneNodeTest


class PauseTest(OneNodeTest):
    def start(self, *options):
        container = self.node.docker("run", "-d", *options, shell_image.NAME, "sleep", "600")
        self.addCleanup(self.node.docker, "rm", "-f", container)
        return container

    def state(self, container):
        return self.node.get(f"/containers/{container}/json")["State"]

    def checks(self, container):
        return [row for row in self.node.get(f"/containers/{container}/top")["Processes"] if row[-1] == "sleep 700"]

    def start_the_first_check(self, timeout):
        """That check never ends by itself. Later ones succeed."""
        container = self.start("--health-cmd", "test -e /seen || { : >/seen; exec sleep 700; }",
                               "--health-interval", "200ms", "--health-timeout", timeout, "--health-retries", "1")
        wait_until(lambda: self.checks(container), "a check runs")
        return container

    def pause_in_the_first_check(self, timeout):
        container = self.start_the_first_check(timeout)
        self.assertEqual(self.node.http("POST", f"/containers/{container}/pause"), (204, ""))
        return container

    def test_a_check_that_was_paused_does_not_count_as_failed(self):
        container = self.pause_in_the_first_check("5s")
        time.sleep(5)
        self.node.docker("unpause", container)
        log = wait_until(lambda: self.state(container)["Health"]["Log"], "a check has ended")
        self.assertEqual(log[0]["ExitCode"], 0)

    def test_the_daemon_does_not_wait_for_a_paused_check(self):
        container = self.pause_in_the_first_check("10m")
        self.assertEqual(self.node.stop(), 0)
        self.node.start()
        self.assertEqual(self.state(container)["Status"], "paused")

    def test_the_next_daemon_ends_the_check_of_a_killed_one(self):
        container = self.start_the_first_check("10m")
        self.node.kill()
        self.node.start()
        wait_until(lambda: not self.checks(container), "the check has ended")
        self.assertEqual(self.state(container)["Status"], "running")

    def test_a_commit_keeps_a_pause_without_a_cause(self):
        container = self.start()
        self.node.docker("pause", container)
        self.node.kill()
        os.unlink(f"{self.node.exec_root}/crun/{container}/paused-by-user")  # as release 0.2 leaves it
        self.node.start()
        self.node.docker("commit", container)
        self.assertEqual(self.state(container)["Status"], "paused")

    def test_the_next_daemon_ends_the_pause_of_a_commit_but_not_that_of_a_user(self):
        committed, paused = self.start(), self.start()
        self.node.docker("commit", paused)
        self.node.docker("pause", paused)
        upper = self.node.get(f"/containers/{committed}/json")["GraphDriver"]["Data"]["UpperDir"]
        with open(upper + "/sparse", "wb") as file:
            file.truncate(4 << 30)
        with ThreadPoolExecutor(1) as pool:
            commit = pool.submit(self.node.http, "POST", "/commit?container=" + committed, {})
            wait_until(lambda: self.state(committed)["Paused"], "the commit has begun")
            self.node.kill()
            self.assertRaises(ConnectionError, commit.result)
        self.node.start()
        self.assertEqual([self.state(each)["Status"] for each in (committed, paused)], ["running", "paused"])
        self.assertEqual(self.node.docker("exec", committed, "echo", "up"), "up")


if __name__ == "__main__":
    unittest.main()
