"""docker run --restart and docker update: who begins again, and when."""
import concurrent.futures
import unittest

import shell_image
from lab import Lab, wait_until
from one_node import OneNodeTest

SHELL = shell_image.NAME


class RestartPolicyTest(OneNodeTest):
    def container(self, name, policy, command):
        self.node.docker("run", "-d", "--name", name, "--restart", policy, SHELL, "sh", "-c", command)
        self.addCleanup(lambda: self.node.docker("rm", "-f", name))

    def state(self, name):
        return self.node.docker("inspect", "-f", "{{.State.Status}} {{.RestartCount}}", name)

    def test_on_failure_gives_up_in_the_end(self):
        self.container("tries", "on-failure:2", "echo run; exit 3")
        wait_until(lambda: self.state("tries") == "exited 2", lambda: "two restarts: " + self.state("tries"))
        self.assertEqual(self.node.docker("logs", "tries").split(), ["run"] * 3)

    def test_success_is_no_failure(self):
        self.container("fine", "on-failure", "exit 0")
        wait_until(lambda: self.state("fine").startswith("exited"), "its end")
        self.assertEqual(self.state("fine"), "exited 0")

    def test_stop_ends_it_also_between_two_runs(self):
        self.container("loop", "always", "exit 1")
        wait_until(lambda: int(self.state("loop").split()[1]) >= 3, "some restarts")
        self.node.docker("stop", "loop")
        count = self.state("loop").split()[1]
        self.assertEqual(self.state("loop"), "exited " + count)
        self.node.docker("start", "loop")
        wait_until(lambda: self.state("loop").split()[1] in ("0", "1"), "counted anew")

    def test_update_changes_policy_and_limits(self):
        self.container("changed", "always", "sleep 99")
        self.node.docker("update", "--restart", "no", "-m", "64m", "changed")
        self.assertEqual(self.node.docker("inspect", "-f", "{{.HostConfig.RestartPolicy.Name}} {{.HostConfig.Memory}}",
                                          "changed"), "no 67108864")
        self.node.docker("kill", "changed")
        self.assertEqual(self.state("changed"), "exited 0")

    def test_a_huge_stop_timeout_does_not_kill_at_once(self):
        script = "trap 'sleep 1; exit 7' TERM; echo ready; while :; do sleep 0.1; done"
        self.node.docker("run", "-d", "--name", "patient", "--stop-timeout", "9223372036", SHELL, "sh", "-c", script)
        self.addCleanup(lambda: self.node.docker("rm", "-f", "patient"))
        wait_until(lambda: self.node.docker("logs", "patient") == "ready", "its trap is set")
        self.node.docker("stop", "patient")
        self.assertEqual(self.node.docker("wait", "patient"), "7")

    def test_a_policy_needs_a_container_that_stays(self):
        self.node.docker("run", "--rm", "--restart", "always", SHELL, "true", status=125)


class AfterTheDaemonTest(unittest.TestCase):
    def test_who_ended_meanwhile_begins_again(self):
        with Lab() as lab:
            node = lab.daemon().start()
            shell_image.load(node)
            for name, policy in (("aa", "always"), ("uu", "unless-stopped"), ("nn", "no")):
                node.docker("run", "-d", "--name", name, "--restart", policy, SHELL, "sleep", "99")
                node.docker("run", "-d", "--name", name + "-stopped", "--restart", policy, SHELL, "sleep", "99")
                node.docker("stop", "-t", "0", name + "-stopped")
            pids = [int(node.docker("inspect", "-f", "{{.State.Pid}}", name)) for name in ("aa", "uu", "nn")]
            node.kill()
            for pid in pids:
                lab.end(pid)
            node.start()
            wait_until(lambda: set(node.docker("ps", "--format", "{{.Names}}").split()) == {"aa", "aa-stopped", "uu"},
                       lambda: node.docker("ps", "-a"))

    def test_reboots_use_up_no_tries(self):
        with Lab() as lab:
            node = lab.daemon().start()
            shell_image.load(node)
            node.docker("run", "-d", "--name", "once", "--restart", "on-failure:1", SHELL, "sleep", "99")
            words = ("inspect", "-f", "{{.State.Status}} {{.RestartCount}}", "once")
            for _ in range(2):
                node.power_off()
                node.start()
                wait_until(lambda: node.docker(*words) == "running 0", lambda: node.docker(*words))

    def test_an_interrupted_restart_leaves_the_policy_on(self):
        with Lab() as lab, concurrent.futures.ThreadPoolExecutor(1) as pool:
            node = lab.daemon().start()
            shell_image.load(node)
            node.docker("run", "-d", "--name", "slow", "--restart", "unless-stopped", SHELL, "sh", "-c",
                        "trap 'echo asked' TERM; echo run; while :; do sleep 0.1; done")
            wait_until(lambda: node.docker("logs", "slow") == "run", "its trap is set")
            pid = int(node.docker("inspect", "-f", "{{.State.Pid}}", "slow"))
            restarting = pool.submit(node.docker, "restart", "-t", "100", "slow", status=None)
            wait_until(lambda: "asked" in node.docker("logs", "slow"), "it gets the signal")
            node.kill()
            restarting.result()
            node.start()
            lab.end(pid)
            wait_until(lambda: node.docker("logs", "slow").split() == ["run", "asked", "run"], "the policy restarts it")


if __name__ == "__main__":
    unittest.main()
