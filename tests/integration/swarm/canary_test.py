"""Canaries with real requests through the entry node, and both clients."""
import collections
import json
import os
import re
import subprocess
import time
import unittest
from typing import Any

from lab import Lab, wait_until

FIGURES = r"(\d+) of (\d+) requests failed, 0 of \d+ on the old tasks"
# Asks for each host of its arguments until its input ends.
CLIENT = """
import http.client, select, sys
while not select.select([sys.stdin], [], [], 0.003)[0]:
    for host in sys.argv[1:]:
        connection = http.client.HTTPConnection("127.0.0.1", 80, timeout=10)
        connection.request("GET", "/", headers={"Host": host})
        connection.getresponse().read()
        connection.close()
"""
STACK = """
version: "3.8"
services:
  web:
    image: skein/whoami:1
    environment: {FAIL_EVERY: "%d"}
    deploy:
      labels: {skein.http.host: shop.example, skein.http.port: "80", skein.http.https: "off", skein.canary: "30%%:2m"}
"""


class CanaryTest(unittest.TestCase):
    def setUp(self) -> None:
        lab = Lab()
        self.addCleanup(lab.clean)
        self.node = lab.daemon(flags=["--metrics-addr", "127.0.0.1:9323"]).start()
        self.node.swarm()

    def create(self, steps: str, *flags: str) -> None:
        labels = ("http.host=web.example", "http.port=80", "http.https=off", "canary=" + steps)
        self.node.create("web", "--env", "VERSION=old", "--update-monitor", "1s", *flags,
                         *["--label=skein." + label for label in labels])
        self.wait_for_route("web.example")

    def wait_for_route(self, host: str) -> None:
        wait_until(lambda: "Hostname: " in self.node.curl("-H", "Host: " + host, "http://127.0.0.1/")[1], "the route")

    def wait_for_metrics(self, *lines: str) -> None:
        def missing() -> list[str]:
            text = self.node.curl("http://127.0.0.1:9323/metrics")[1]
            return [line for line in lines if not re.search("^%s$" % line, text, re.MULTILINE)]
        wait_until(lambda: not missing(), missing)

    def send_requests(self, host: str) -> None:
        command = ["nsenter", "--net=/run/netns/" + self.node.netns, "python3", "-c", CLIENT, host]
        client = subprocess.Popen(command, stdin=subprocess.PIPE)
        self.addCleanup(client.communicate, timeout=30)

    def service(self, name: str = "web") -> Any:
        return self.node.get("/v1.44/services/" + name)

    def versions(self, port: int, count: int = 40) -> dict[str, int]:
        text = self.node.curl("-H", "Host: web.example", *["http://127.0.0.1:%d/" % port] * count)[1]
        return collections.Counter(re.findall(r"Version: (\w+)", text))

    def test_a_healthy_version_that_fails_one_request_in_five_is_rolled_back(self) -> None:
        node = self.node
        self.create("10%:2m,50%:5m", "--replicas", "2")
        before = {task["ID"] for task in node.wait_running("web", 2)}
        self.send_requests("web.example")
        update = ("service", "update", "--quiet", "--env-add", "FAIL_EVERY=5", "web")
        for client in (node.docker, node.skein):
            client(*update, status=1)
            self.assertRegex(node.stderr, "rolled back: " + FIGURES)
            self.assertEqual({task["ID"] for task in node.tasks("web")}, before)
        service = self.service()
        self.assertEqual(service["Spec"]["TaskTemplate"]["ContainerSpec"]["Env"], ["VERSION=old"])
        self.assertLess(service["Canary"]["Figures"]["Requests"], 300)
        self.assertRegex(node.skein("why", "web"),
                         r"rolled back automatically at .*, after its canary failed \(" + FIGURES)
        self.assertRegex(node.docker("service", "inspect", "--pretty", "web"), FIGURES)
        now = "%.6f" % time.time()  # the client rounds "0s" down to a whole second
        self.assertRegex(node.docker("events", "--since", "1", "--until", now, "--filter", "type=service"),
                         "canary=canary failed: " + FIGURES)

    def test_the_deployment_of_a_stack_fails(self) -> None:
        node = self.node
        path = os.path.join(node.home, "stack.yml")

        def deploy(client: Any, fail_every: int, status: int) -> str:
            with open(path, "w", encoding="utf-8") as file:
                file.write(STACK % fail_every)
            wait = "--detach=false" if status else "--detach=true"
            said = client("stack", "deploy", wait, "--resolve-image=never", "-c", path, "shop", status=status)
            return str(said + node.stderr)

        deploy(node.docker, 0, 0)
        self.wait_for_route("shop.example")
        self.send_requests("shop.example")
        for client in (node.docker, node.skein):
            self.assertRegex(deploy(client, 2, 1), "rolled back: " + FIGURES)

    def test_a_user_promotes_and_published_ports_stay_with_the_old_tasks(self) -> None:
        node = self.node
        self.create("0%:manual,50%:manual", "--publish", "8080:80")
        wait_until(lambda: self.versions(8080, 1), "the published port answers")
        node.skein("service", "promote", "web", status=1)
        self.assertIn("has no canary under way", node.stderr)
        environment = dict(os.environ, DOCKER_HOST="unix://" + node.socket, DOCKER_CONFIG=node.home)
        waiting = subprocess.Popen(["docker", "service", "update", "--quiet", "--env-add", "VERSION=new", "web"],
                                   env=environment, stdout=subprocess.DEVNULL)
        self.addCleanup(waiting.wait)
        self.addCleanup(waiting.kill)
        wait_until(lambda: self.service().get("Canary", {}).get("Phase") == "observing", "the first step")
        self.assertEqual((self.versions(80), self.versions(8080)), ({"old": 40}, {"old": 40}))
        node.skein("service", "promote", "web")
        wait_until(lambda: 15 <= self.versions(80)["new"] <= 25, "half of the requests")
        self.assertEqual(self.versions(8080), {"old": 40})
        self.assertIsNone(waiting.poll())
        self.wait_for_metrics('skein_service_canary_percent{service="web"} 50',
                              'skein_service_update_state{service="web",state="updating"} 1',
                              'skein_route_problem{route="web.example",service="web"} 0',
                              "skein_entry_node_serving{.*} 1")
        node.skein("service", "promote", "web")
        self.assertEqual(waiting.wait(timeout=30), 0)
        wait_until(lambda: self.versions(80) == self.versions(8080) == {"new": 40}, "the old task gets no requests")

    def wait_for_canary(self, text: str) -> None:
        wait_until(lambda: text in self.service()["UpdateStatus"]["Message"], lambda: json.dumps(self.service()))

    def test_a_constraint_and_a_revert_do_not_promote_it(self) -> None:
        node = self.node
        self.create("0%:manual")
        node.skein("service", "update", "-d", "--env-add", "FAIL_EVERY=1", "--env-add", "VERSION=new", "web")
        self.wait_for_canary("new tasks get 0%")
        node.skein("service", "update", "-d", "--constraint-add", "node.role==manager", "web")
        self.assertEqual(self.versions(80), {"old": 40})
        self.assertIn("is one after the revert", node.skein("revert", "-d", "--yes", "--service", "web"))
        self.wait_for_canary("new tasks get 0%")
        self.assertEqual(self.versions(80), {"old": 40})

        node.skein("service", "update", "-d", "--constraint-add", "node.role==manager", "web")
        node.skein("service", "update", "-d", "--label-add", "skein.canary=50%:manual", "web")
        self.send_requests("web.example")
        self.wait_for_canary("requests failed")

    def test_a_revert_and_its_undoing_do_not_promote_it(self) -> None:
        node = self.node
        self.create("0%:manual", "--replicas=2", "--update-delay=1h")
        before = {task["ID"] for task in node.wait_running("web", 2)}
        node.skein("service", "update", "-d", "--env-add", "VERSION=new", "web")
        self.wait_for_canary("new tasks get 0%")
        node.skein("revert", "-d", "--yes", "--service", "web")

        def running() -> list[tuple[bool, list[str]]]:
            return sorted((task["ID"] in before, task["Spec"]["ContainerSpec"]["Env"]) for task in node.tasks("web"))
        wait_until(lambda: running() == [(True, ["VERSION=old"])] * 2,
                   lambda: "both slots keep their old tasks: %s" % running())
        self.assertIn("is one after the revert", node.skein("revert", "-d", "--yes", "--service", "web"))
        self.wait_for_canary("new tasks get 0%")
        self.assertEqual(self.versions(80), {"old": 40})

    def test_it_does_not_start_before_the_services_that_it_depends_on(self) -> None:
        node = self.node
        node.create("web", "--label=skein.canary=manual", "--label=skein.depends-on=db", "--update-monitor=1ms")
        node.skein("service", "update", "-d", "--env-add", "VERSION=new", "web")
        wait_until(lambda: any(task["Spec"]["ContainerSpec"].get("Env") and "waits for" in task["Status"].get("Err", "")
                               for task in node.tasks("web", running=False)), "the updated task waits")
        self.assertEqual(self.service()["UpdateStatus"]["State"], "updating")
        node.create("db")
        self.wait_for_canary("update completed")
        (task,) = node.wait_running("web", 1)
        self.assertEqual(task["Spec"]["ContainerSpec"]["Env"], ["VERSION=new"])

    def test_the_update_is_still_monitored_when_the_label_is_removed(self) -> None:
        node = self.node
        self.create("0%:manual")
        node.skein("service", "update", "-d", "--env-add", "VERSION=new", "--update-monitor=1h",
                   "--update-failure-action=rollback", "web")
        self.wait_for_canary("new tasks get 0%")
        node.skein("service", "update", "-d", "--label-rm", "skein.canary", "web")
        task = next(task for task in node.tasks("web") if task["Spec"]["ContainerSpec"]["Env"] == ["VERSION=new"])
        node.docker("kill", task["Status"]["ContainerStatus"]["ContainerID"])
        self.wait_for_canary("rollback completed")

    def test_scaling_does_not_revive_a_canary_whose_rollback_was_refused(self) -> None:
        node = self.node
        self.create("manual")
        node.skein("service", "update", "-d", "--env-add", "VERSION=new", "--label-add", "skein.http.host=w", "web")
        node.create("other", "--label=skein.http.host=web.example", "--label=skein.http.port=80")
        node.skein("service", "promote", "--reject", "web")
        self.wait_for_canary("cannot be rolled back")
        node.skein("service", "scale", "-d", "web=2")
        tasks = node.wait_running("web", 2)
        self.assertEqual([task["Spec"]["ContainerSpec"]["Env"] for task in tasks], [["VERSION=old"]] * 2)
        self.wait_for_canary("canary failed: rejected by a user")

    def test_the_status_says_that_old_tasks_cannot_serve_a_first_route(self) -> None:
        self.node.create("web", "--label=skein.canary=0%:manual")
        self.node.wait_running("web", 1)
        self.node.skein("service", "update", "-d", "--label-add=skein.http.host=w", "--label-add=skein.http.port=80",
                        "web")
        self.wait_for_canary("new tasks get all its requests")
        self.assertEqual(self.node.skein("log", "report", "--object", "web").count("service update"), 1)

    def test_too_little_traffic_is_said_and_a_revert_does_not_wait(self) -> None:
        node = self.node
        self.create("10%:1s")
        said = node.skein("service", "update", "--env-add", "VERSION=new", "web")
        self.assertIn("canary passed: too little traffic to judge (300 requests are needed): 0 of 0", said)
        self.assertIn("too little traffic", self.service()["UpdateStatus"]["Message"])
        node.skein("service", "update", "-d", "--label-add", "skein.canary=manual", "web")
        index = str(self.service()["Version"]["Index"])
        node.skein("service", "update", "-d", "--env-add", "VERSION=third", "web")
        node.skein("service", "promote", "web")
        wait_until(lambda: self.versions(80, 4) == {"third": 4}, "the promoted version")
        said = node.skein("rehearse", "docker", "service", "update", "--quiet", "--env-add", "VERSION=fourth", "web")
        self.assertIn("web: 1 tasks start, 1 stop; a rehearsal leaves out the canary", said + node.stderr)
        node.skein("revert", "-d", "--yes", "--service", "web", "--to", index)
        wait_until(lambda: self.versions(80, 4) == {"new": 4}, lambda: json.dumps(self.service()))


if __name__ == "__main__":
    unittest.main()
