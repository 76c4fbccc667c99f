"""Updates that go wrong, and one whose leader dies in the middle."""
import json
import os
import signal
import time
import unittest

import shell_image
from lab import Lab, wait_until

SERVE = "exec sleep 100000"


class UpdateTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)

    def create(self, node, name, *flags):
        node.docker("service", "create", "--detach", "--no-resolve-image", "--name", name, "--env", "V=1", "--init",
                    *flags,
                    shell_image.NAME, "sh", "-c", SERVE)

    def env_of(self, node, name):
        return node.get("/v1.44/services/" + name)["Spec"]["TaskTemplate"]["ContainerSpec"]["Env"]

    def update_all(self, node, flags):
        """Creates and updates a service for each key of `flags`. -> the processes of their new tasks"""
        for name, more in flags.items():
            self.create(node, name, "--update-failure-action", "rollback", "--update-monitor", "8s", *more)
            node.wait_running(name, 1)
        for name in flags:
            node.docker("service", "update", "--detach", "--env-add", "V=2", name)

        def new_process(name):
            return [task["Status"]["ContainerStatus"]["PID"] for task in node.tasks(name)
                    if task["Spec"]["ContainerSpec"]["Env"] == ["V=2"]]
        return [wait_until(lambda name=name: new_process(name), "the new task runs")[0] for name in flags]

    def state_of(self, node, name):
        return node.get("/v1.44/services/" + name)["UpdateStatus"]["State"]

    def test_a_crash_while_the_daemon_is_stopped_rolls_the_update_back_and_a_shutdown_does_not(self):
        node = self.lab.daemon().start().swarm()
        shell_image.load(node)
        crashing, stopping = self.update_all(node, {"bad": (), "good": ()})
        node.stop()
        os.kill(crashing, signal.SIGUSR1)
        os.kill(stopping, signal.SIGTERM)
        time.sleep(8)  # the monitor time passes
        node.start()
        wait_until(lambda: self.env_of(node, "bad") == ["V=1"], "the update is rolled back")
        wait_until(lambda: self.state_of(node, "good") != "updating", "the other update ends")
        self.assertEqual(self.state_of(node, "good"), "completed")

    def test_no_update_or_canary_passes_while_the_node_of_its_task_is_silent(self):
        manager, worker = self.lab.swarm(managers=1, workers=1)
        for node in (manager, worker):
            shell_image.load(node)
        there = ("--constraint", "node.role==worker", "--label", "skein.failover-after=5m")
        processes = self.update_all(manager, {"plain": there, "tried": (*there, "--label", "skein.canary=50%:8s")})
        worker.kill()
        for process in processes:
            os.kill(process, signal.SIGUSR1)
        time.sleep(11)  # the monitor time and the step pass, and the report is late
        self.assertEqual(self.state_of(manager, "plain"), "updating")
        self.assertEqual(manager.get("/v1.44/services/tried")["Canary"]["Phase"], "observing")
        worker.start()
        wait_until(lambda: self.env_of(manager, "plain") == self.env_of(manager, "tried") == ["V=1"], "both roll back")
        manager.wait_running("plain", 1)
        self.assertRegex(manager.skein("why", "plain"), r"failed on \S+ at \S+ \S+, reported at ")
        worker.power_off()
        wait_until(lambda: "Down" in manager.docker("node", "ls"), "the worker is down")
        manager.docker("service", "update", "--detach", "--constraint-rm", "node.role==worker", "--force", "plain")
        wait_until(lambda: "Ready" in manager.docker("service", "ps", "--format", "{{.CurrentState}}", "plain"),
                   "its successor is held back")
        self.assertIn("which is down", manager.skein("why", "plain"))

    def test_a_version_that_fails_is_held_up_or_taken_back(self):
        node = self.lab.daemon().start()
        node.docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        shell_image.load(node)
        update = ("service", "update", "--detach=false", "--env-add", "V=2", "--args", "sh -c 'exit 9'",
                  "--update-monitor", "2s", "--update-delay", "30s")
        self.create(node, "held", "--replicas", "4")
        before = {task["ID"] for task in node.wait_running("held", 4)}
        node.docker(*update, "held", status=1)
        self.assertIn("service update paused: update paused due to failure or early termination of task ", node.stderr)
        self.assertEqual(len(before & {task["ID"] for task in node.tasks("held")}), 3, "the others serve on")
        self.assertEqual(self.env_of(node, "held"), ["V=2"])
        # It stays so until somebody decides.
        node.docker("service", "update", "--detach=false", "--update-delay", "0s", "--args", "sh -c '%s'" % SERVE,
                    "held")
        self.assertEqual(len(node.tasks("held")), 4)

        self.create(node, "back", "--replicas", "4", "--update-failure-action", "rollback", "--update-parallelism", "2",
                    "--rollback-monitor", "1s")
        before = {task["ID"] for task in node.wait_running("back", 4)}
        self.assertIn("rolling back update: 4 out of 4 tasks", node.docker(*update, "back"))
        self.assertEqual(node.get("/v1.44/services/back")["UpdateStatus"]["State"], "rollback_completed")
        self.assertEqual(self.env_of(node, "back"), ["V=1"])
        self.assertEqual(len(before & {task["ID"] for task in node.wait_running("back", 4)}), 2)

    def test_a_leader_that_dies_in_the_middle_is_not_missed(self):
        hosts = self.lab.swarm(managers=3, workers=1)
        shell_image.load(hosts[3])
        self.create(hosts[0], "web", "--replicas", "8", "--constraint", "node.role==worker", "--update-delay", "1s",
                    "--update-monitor", "1s")
        before = {task["ID"] for task in hosts[0].wait_running("web", 8, 60)}
        hosts[0].docker("service", "update", "--detach", "--env-add", "V=2", "web")
        renewed = lambda node: {task["ID"] for task in node.tasks("web")} - before
        wait_until(lambda: len(renewed(hosts[0])) >= 2, "it has begun", 60)
        self.assertEqual(hosts[0].nodes()["node1"][2], "Leader")
        hosts[0].kill()
        other = hosts[1]
        status = lambda: other.http("GET", "/v1.44/services/web")[1].get("UpdateStatus", {}).get("State")
        wait_until(lambda: status() == "completed", lambda: "another finishes it: %s\n%s\n%s" % (
            status(), other.docker("service", "ps", "web"), other.docker("node", "ls")), 60)
        tasks = other.tasks("web", running=False)
        self.assertEqual(len(tasks), 16, "each slot was renewed once: %s" % json.dumps(
            [(task["Slot"], task["Status"]["State"], task["DesiredState"]) for task in tasks]))
        self.assertEqual(len(renewed(other)), 8)


if __name__ == "__main__":
    unittest.main()
