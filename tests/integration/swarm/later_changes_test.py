"""What a waiting `skein` reports if its services change while it waits."""
import json
import os
import subprocess
import unittest

from lab import Lab, binary, wait_until

GATE = "node.labels.gate==open"  # tasks with this constraint keep a command waiting until finish()


def stack_service(version, *constraints):
    return {"image": "skein/whoami:1", "environment": ["V=%d" % version],
            "deploy": {"placement": {"constraints": constraints}, "update_config": {"monitor": "100ms"},
                       "rollback_config": {"monitor": "100ms"}, "restart_policy": {"condition": "none"}}}


class LaterChangesTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.node = self.lab.daemon().start().swarm()
        self.node_id = self.node.docker("node", "ls", "-q")

    def begin(self, *arguments, until="overall progress"):
        environment = dict(os.environ, SKEIN_HOST="unix://%s/control.sock" % self.node.exec_root,
                           DOCKER_CONFIG=self.node.home)
        process = subprocess.Popen(["timeout", "60", binary("skein"), *arguments], env=environment, bufsize=0,
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.enterContext(process)
        self.addCleanup(process.terminate)
        self.assertTrue(any(until in line.decode() for line in process.stdout), until)
        return process

    def finish(self, process, status):
        self.node.docker("node", "update", "--label-add", "gate=open", self.node_id)
        said = process.stdout.read().decode()
        self.assertEqual(process.wait(), status, said)
        return said

    def deployment(self, **services):
        path = os.path.join(self.node.home, "stack.yml")
        with open(path, "w", encoding="utf-8") as file:
            json.dump({"services": services}, file)
        return "stack", "deploy", "--detach=false", "--resolve-image", "never", "-c", path, "shop"

    def test_only_a_change_of_the_same_field_is_a_failure(self):
        cases = (
            (("--env-add", "V=2"), ("--env-add", "V=3"), "env[V]"),
            (("--replicas", "2"), ("--rollback",), "replicas"),
            (("--mount-add", "src=one,dst=/data"), ("--mount-add", "src=two,dst=/data"), "mounts[/data]"),
            (("--env-add", "V=2", "--force"), ("--env-add", "W=2", "--replicas", "2", "--force"), None))
        waiting = []
        for number, (own, later, field) in enumerate(cases):
            name = "web%d" % number
            self.node.create(name, "--constraint", GATE, "--update-monitor", "100ms")
            waiting.append((self.begin("service", "update", *own, name), field))
            self.node.docker("service", "update", "--detach", *later, name)
        for process, field in waiting:
            self.assertIn("has overwritten " + field if field else "converged", self.finish(process, 1 if field else 0))

    def test_a_new_service_may_be_scaled_but_not_given_another_version(self):
        waiting = [self.begin("service", "create", "--name", name, "--no-resolve-image", "--constraint", GATE, "-e",
                              "V=1", "--update-monitor", "100ms", "skein/whoami:1") for name in ("scaled", "changed")]
        self.node.docker("service", "scale", "--detach", "scaled=2")
        self.node.docker("service", "update", "--detach", "--env-add", "V=2", "changed")
        self.assertIn("converged", self.finish(waiting[0], 0))
        self.assertIn("has overwritten env[V]", self.finish(waiting[1], 1))

    def test_a_deployment_finds_the_rollback_of_one_service_while_another_waits(self):
        self.node.skein(*self.deployment(b=stack_service(1)))
        waiting = self.begin(*self.deployment(a=stack_service(2, GATE), b=stack_service(2)))
        self.node.docker("service", "rollback", "--detach", "shop_b")
        self.assertRegex(self.finish(waiting, 1), "service shop_b (was rolled back by a user|has overwritten env)")

    def test_a_deployment_finds_the_failure_of_a_service_that_had_converged(self):
        waiting = self.begin(*self.deployment(a=stack_service(1), b=stack_service(1, GATE)), until="shop_a converged")
        self.node.docker("kill", self.node.docker("ps", "-q"))
        wait_until(lambda: not self.node.tasks("shop_a"), "the task has failed")
        self.assertRegex(self.finish(waiting, 1), "service shop_a( was up, but has failed|: 1 of 1 tasks have ended)")

    def test_it_warns_of_an_earlier_version_on_a_paused_node(self):
        self.node.create("agent", "--mode", "global", "--update-monitor", "100ms")
        self.node.wait_running("agent", 1)
        self.node.docker("node", "update", "--availability", "pause", self.node_id)
        for flag, is_warned in (("--label-add", False), ("--env-add", True)):
            self.node.skein("service", "update", "--quiet", flag, "V=2", "agent")
            self.assertEqual("paused nodes run an earlier version" in self.node.stderr, is_warned)


if __name__ == "__main__":
    unittest.main()
