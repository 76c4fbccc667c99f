"""`skein why` on real daemons: the true cause in one sentence, and the node on which a command was given."""
import json
import os
import statistics
import tempfile
import unittest

import shell_image
from lab import Daemon, Lab, binary, wait_until

TIME = r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\dZ"
STACK = """
services:
  web: {image: "skein/whoami:1", secrets: [pw], stop_grace_period: 0s}
secrets:
  pw: {file: ./pw}
"""


class WhyTest(unittest.TestCase):
    lab: Lab
    leader: Daemon
    follower: Daemon

    @classmethod
    def setUpClass(cls) -> None:
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.leader, cls.follower = cls.lab.swarm(managers=2)

    def says(self, words: str, *arguments: str) -> str:
        """Waits until the sentence has these words. -> all of the output."""
        def output() -> str:
            return self.leader.skein("why", *arguments)
        return wait_until(lambda: [text for text in [output()] if words in text.splitlines()[0]], output)[0]

    def test_a_task_that_was_moved_leads_to_the_drain(self) -> None:
        node, other = self.leader, self.follower
        node.docker("node", "update", "--availability", "pause", node.name)
        node.create("moved", "--stop-grace-period", "1s")
        node.wait_running("moved", 1)
        node.docker("node", "update", "--availability", "active", node.name)
        node.skein("--reason", "ticket 4711", "node", "update", "--availability", "drain", other.name)
        text = self.says("moved.1 runs on " + node.name, "moved.1")
        self.assertRegex(text, r"^moved.1 runs on node1 because root drained node2 at %s \(ticket 4711\)\.\n" % TIME)
        self.assertRegex(text, "NodeSpecChanged +root drained node2")
        self.assertRegex(node.skein("why", "--records", "moved.1"), "NodeSpecChanged .*drain")
        node.docker("service", "rm", "moved")
        node.docker("node", "update", "--availability", "active", other.name)
        self.says("service moved does not exist because root removed it", "moved")

    def test_a_name_comes_before_the_beginning_of_an_id(self) -> None:
        node = self.leader
        node.create("other", "--constraint", "node.labels.no==such", "--replicas", "80")
        self.addCleanup(node.docker, "service", "rm", "other")
        wait_until(lambda: len(node.tasks("other", running=False)) == 80, "its tasks")
        ids = [task["ID"] for task in node.tasks("other", running=False)]
        shared = statistics.mode(each[0] for each in ids)
        for name in (shared, ids[0][:5]):
            node.docker("secret", "create", name, "-", typed="x")
            self.assertIn("secret %s exists because" % name, node.skein("why", name))
            node.docker("secret", "rm", name)
        self.assertRegex(node.skein("why", ids[1][:8]), r"^other\.\d+ ")
        name = node.get("/services/other")["ID"][:3]
        node.create(name, "--replicas", "0")
        node.docker("service", "rm", name)
        for words in ([name], ["service", name]):
            self.assertIn("service %s does not exist because" % name, node.skein("why", *words))

    def test_the_past_does_not_say_which_managers_were_reachable(self) -> None:
        at = ["--at", str(json.loads(self.leader.skein("log", "tail", "--last", "1", "--format", "json"))["index"])]
        listing = ["node", "ls", "--format", "{{.ManagerStatus}}"]
        self.assertEqual(self.leader.skein(*listing, *at).split(), ["Unknown"] * 2)
        self.assertEqual(sorted(self.leader.skein(*listing).split()), ["Leader", "Reachable"])
        (shown,) = json.loads(self.leader.skein("node", "inspect", *at, self.follower.name))
        self.assertEqual(shown["ManagerStatus"]["Reachability"], "unknown")

    def test_a_service_without_its_task_gives_the_reason(self) -> None:
        self.leader.create("waits", "--constraint", "node.labels.no==such")
        self.says("waits runs 0 of 1 tasks because waits.1 waits for a node: no suitable node", "waits")
        self.leader.skein("why", "waits", "--at", status=125)
        self.leader.docker("service", "rm", "waits")

    def test_old_tasks_that_outlast_an_update_are_counted(self) -> None:
        self.leader.create("stays", "--update-failure-action=continue", "--update-monitor=1ms")
        self.leader.wait_running("stays", 1)
        self.leader.docker("service", "update", "--detach", "--no-resolve-image", "--image=127.0.0.1:1/none:1", "stays")
        self.says("stays runs 1 of 1 tasks, but 1 of them without the spec that it got when root updated it", "stays")
        self.leader.docker("service", "rm", "stays")

    def test_a_command_has_the_node_on_which_it_was_given(self) -> None:
        for node in (self.leader, self.follower):
            node.docker("config", "create", "from-" + node.name, "-", typed="x")
            line = node.skein("log", "tail", "--filter", "type=ConfigCreated", "--last", "1", "--format", "json-v2")
            self.assertEqual(json.loads(line)["origin_node"], node.docker("info", "-f", "{{.Swarm.NodeID}}").strip())
        self.says("config from-node2 exists because root created it", "from-node2")

    def test_a_kill_and_a_failed_health_check_are_named(self) -> None:
        node = self.leader
        shell_image.load(node)
        flags = ("service", "create", "--detach", "--no-resolve-image", "--constraint", "node.hostname==node1",
                 "--restart-delay", "0s", "--stop-grace-period", "0s", "--name")
        node.docker(*flags, "sick", "--health-cmd", "false", "--health-interval", "100ms", "--health-retries", "1",
                    "--restart-max-attempts", "1", shell_image.NAME, "sleep", "1000")
        node.docker(*flags, "killed", shell_image.NAME, "sleep", "1000")
        node.wait_running("killed", 1)
        node.docker("kill", node.docker("ps", "-q", "--filter", r"name=^killed\.").strip())
        self.says('(exit code 137), after root ran "container kill" on it', "killed.1")
        self.says("because the task before it failed its health check on node1", "sick.1")
        node.docker("service", "rm", "sick", "killed")

    def test_a_global_service_counts_a_failed_task_and_finds_that_of_a_removed_node(self) -> None:
        node, worker = self.leader, self.lab.host("leaving").start()
        worker.join(node, "worker")
        worker.docker("load", "-i", binary("whoami.tar"))
        node.create("each", "--mode", "global", "--restart-delay", "1h", "--stop-grace-period", "0s")
        node.wait_running("each", 3)
        worker.docker("kill", worker.docker("ps", "-q", "--filter", r"name=^each\.").strip())
        self.says("each runs 2 of 3 tasks because", "each")
        self.assertEqual(node.docker("service", "ls", "-f", "name=each", "--format", "{{.Replicas}}"), "2/3")
        self.says("each.leaving waits on leaving until its restart delay ends at", "each.leaving")
        node.docker("node", "rm", "--force", "leaving")
        self.says("each runs 2 of 2 tasks, with the spec", "each")
        self.says("because root removed", "each.leaving")
        node.docker("service", "rm", "each")

    def test_a_new_content_of_a_secret_and_a_revert_are_named(self) -> None:
        node = self.leader
        with tempfile.TemporaryDirectory() as folder:
            for name, text in (("stack.yml", STACK), ("pw", "first"), ("next", "second")):
                with open(os.path.join(folder, name), "w", encoding="ascii") as file:
                    file.write(text)
            node.docker("stack", "deploy", "--detach", "--resolve-image", "never", "-c", folder + "/stack.yml", "shop")
            self.says("stack shop runs 1 of 1 services", "shop")
            self.says("it is used by shop_web", "network", "shop_default")
            node.skein("secret", "update", "shop_pw", folder + "/next")
        self.says("because root replaced the content of secret shop_pw", "shop_web.1")
        self.says("stack shop runs 1 of 1 services", "shop")
        index = str(json.loads(node.skein("log", "tail", "--last", "1", "--format", "json"))["index"])
        node.docker("service", "rm", "shop_web")
        node.skein("revert", "-d", "--yes", "--stack", "shop", "--to", index)
        self.says("because root reverted stack shop to index " + index, "shop_web.1")
        node.docker("stack", "rm", "shop")
        self.says("stack shop does not exist", "shop")


if __name__ == "__main__":
    unittest.main()
