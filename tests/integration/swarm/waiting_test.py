"""What a waiting `skein` reports, and what updates warn of."""
import concurrent.futures
import unittest

import shell_image
from lab import Lab, wait_until

QUICK = ("--no-resolve-image", "--stop-grace-period", "0s", "--update-monitor", "1s", "--restart-delay", "100ms")


class WaitingTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.node = self.lab.daemon().start().swarm()
        shell_image.load(self.node)

    def create(self, name, script, *flags, status=0):
        said = self.node.skein("service", "create", "--name", name, *QUICK, *flags, shell_image.NAME, "sh", "-c",
                               script, status=status)
        return said + self.node.stderr

    def state(self):
        return self.node.get("/v1.44/services/web").get("UpdateStatus", {}).get("State")

    def test_it_ends_when_no_task_is_restarted(self):
        for mode in (("--replicas", "2"), ("--mode", "global")):
            said = self.create(mode[1], "exit 3", "--restart-max-attempts", "2", *mode, status=1)
            self.assertRegex(said, r"tasks have ended and are not restarted; .*non-zero exit \(3\)")
        self.assertEqual(len(self.node.tasks("2", running=False)), 6)
        self.assertIn("exited with 0", self.create("migration", "true", "--restart-condition", "on-failure"))
        for name, port in (("server", "8080:80"), ("local", "mode=host,target=80")):
            self.assertIn("exited with 0", self.create(name, "true", "--restart-condition=none", "-p", port, status=1))

    def test_it_waits_for_a_restart_that_is_allowed(self):
        script = "[ -e /data/tried ] && exec sleep 1000; touch /data/tried; exit 3"
        for mode in ("replicated", "global"):
            said = self.create(mode, script, "--mode", mode, "--restart-max-attempts", "1", "--restart-delay", "3s",
                               "--mount", "src=%s,dst=/data" % mode)
            self.assertIn("converged", said)
            self.assertTrue(self.node.docker("ps", "-q", "--filter", "name=" + mode))

    def test_an_update_fails_when_somebody_rolls_it_back(self):
        self.create("web", "exec sleep 1000", "--replicas", "2", "--update-delay", "5m")
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            waiting = pool.submit(self.node.skein, "service", "update", "--env-add", "V=2", "web", status=1)
            wait_until(lambda: any(task["Spec"]["ContainerSpec"].get("Env") for task in self.node.tasks("web")),
                       "the first slot is updated")
            self.assertIn("converged", self.node.skein("service", "rollback", "web"))
            self.assertIn("was rolled back by a user", waiting.result())

    def test_scaling_warns_that_a_paused_update_continues(self):
        self.create("web", "exec sleep 1000", "--replicas", "3", "--update-delay", "5m")
        self.node.skein("service", "update", "--args", "false", "web", status=1)
        for client, replicas in ((self.node.docker, "4"), (self.node.skein, "5")):
            wait_until(lambda: self.state() == "paused", "the update pauses")
            said = client("service", "update", "--detach", "--replicas", replicas, "web")
            self.assertIn("the paused update of service web continues", said + self.node.stderr)

    def test_scaling_warns_that_a_rollback_becomes_an_update(self):
        self.create("web", "exec sleep 1000", "--rollback-monitor", "5m")
        self.node.docker("service", "update", "--detach", "--env-add", "V=2", "web")
        self.node.docker("service", "rollback", "--detach", "web")
        said = self.node.docker("service", "scale", "--detach", "web=2")
        self.assertIn("the rollback of service web continues as an update", said + self.node.stderr)

    def test_labels_without_an_effect_get_a_warning(self):
        self.assertIn('did you mean "skein.cron"', self.create("web", "exec sleep 1000", "-l", "skein.corn=@daily"))
        self.node.docker("service", "update", "--detach", "--container-label-add", "skein.canary=manual", "web")
        self.assertIn("label skein.canary of service web is on the container", self.node.stderr)

    def test_a_label_warns_that_it_depends_on_the_canary(self):
        self.create("web", "exec sleep 1000", "--label", "skein.canary=manual")
        for flags, is_warned in ((("--label-add", "a=1"), False), (("--env-add", "V=2"), False),
                                 (("--label-add", "b=1"), True), (("--label-rm", "skein.canary"), False)):
            said = self.node.docker("service", "update", "--detach", *flags, "web") + self.node.stderr
            self.assertEqual("this change is undone too" in said, is_warned, flags)

    def test_a_label_replaces_no_task_although_docker_sorts_the_mounts(self):
        self.create("web", "exec sleep 1000", "--mount", "src=zz,dst=/a", "--mount", "src=aa,dst=/z")
        before = self.node.tasks("web")[0]["ID"]
        self.node.docker("service", "update", "--quiet", "--label-add", "a=1", "web")
        mounts = self.node.get("/v1.44/services/web")["Spec"]["TaskTemplate"]["ContainerSpec"]["Mounts"]
        self.assertEqual([mount["Source"] for mount in mounts], ["aa", "zz"])
        self.assertEqual([task["ID"] for task in self.node.tasks("web", running=False)], [before])

    def test_failing_successors_of_a_running_task_are_not_critical(self):
        self.create("web", "exec sleep 1000", "--update-order", "start-first", "--update-failure-action", "continue")
        self.node.docker("service", "update", "--detach", "--entrypoint", "/missing", "web")
        wait_until(lambda: "again and again" in self.node.skein("status", status=None), "a crash loop")
        self.assertRegex(self.node.skein("status", status=1), "warning .* 1 of 1 tasks run")


if __name__ == "__main__":
    unittest.main()
