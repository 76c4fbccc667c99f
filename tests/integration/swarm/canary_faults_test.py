"""New versions whose faults cause no failed answer in time do not pass their canary."""
import os
import subprocess
import time
import unittest

from lab import Lab, binary, wait_until
from route_lab import Client, create_site, make_entry_nodes, route_labels


class CanaryFaultsTest(unittest.TestCase):
    def setUp(self):
        self.lab = lab = Lab()
        self.addCleanup(lab.clean)
        (self.node,) = lab.swarm(1, 0)
        self.client = Client(lab.outside())

    def create(self, steps):
        create_site(self.node, "web", "--label", "skein.canary=" + steps, host="web.test", port=80, https="off",
                    timeout="12s")
        self.client.wait_for(self.node, "web.test")

    def phase(self):
        return self.node.get("/v1.44/services/web").get("Canary", {}).get("Phase")

    def test_a_version_that_hangs_for_longer_than_the_step(self):
        self.create("50%:6s")
        self.node.docker("service", "update", "--detach", "--env-add", "ANSWER_AFTER=1000", "web")

        def asks_and_has_verdict():
            connection = self.client.connect(self.node.address)
            self.addCleanup(connection.close)
            connection.request("GET", "/", headers={"Host": "web.test"})
            return self.phase() in ("failed", "passed")
        wait_until(asks_and_has_verdict, self.phase, 90)
        self.assertEqual(self.phase(), "failed")
        self.assertRegex(self.node.skein("log", "tail", "--from", "1", "--format", "json"),
                         r"step 1 of 1 lasts longer: \d+ requests to the new tasks have no answer yet")

    def test_a_version_whose_requests_enter_by_a_node_without_a_daemon(self):
        entry = self.lab.host().start()
        entry.join(self.node, "worker", "--availability", "drain")
        make_entry_nodes(self.node, entry)
        self.node.create("web", "--label=skein.canary=50%:manual", *route_labels(host="web.test", port=80, https="off"))
        self.client.wait_for(entry, "web.test")
        self.node.docker("service", "update", "--detach", "--env-add", "FAIL_EVERY=1", "web")
        wait_until(lambda: self.phase() == "observing" and self.node.skein(
            "route", "nodes", "--format", "{{.State}}").split() == ["serving"] * 2, self.phase)
        entry.kill()
        time.sleep(3)  # the least silence that counts
        self.node.docker("service", "update", "--detach", "--label-add", "skein.canary=50%:8s", "web")
        wait_until(lambda: self.phase() != "observing", self.phase)
        self.assertEqual(self.phase(), "waiting")
        self.assertIn("entry node node2 does not report", self.node.docker("service", "inspect", "--pretty", "web"))
        entry.start()
        wait_until(lambda: self.client.ask(entry, "web.test") and self.phase() != "waiting", self.phase, 60)
        self.assertEqual(self.phase(), "failed")

    def test_a_version_whose_requests_enter_by_a_former_leader(self):
        entry = self.node
        others = [self.lab.host().start() for _ in range(2)]
        for other in others:
            other.join(entry, "manager")
            other.docker("load", "-i", binary("whoami.tar"))
        entry.create("web", "--label=skein.canary=50%:manual", "--constraint=node.hostname==node2",
                     *route_labels(host="web.test", port=80, https="off"))
        self.client.wait_for(entry, "web.test")
        entry.docker("service", "update", "--detach", "--env-add", "FAIL_EVERY=1", "web")
        wait_until(lambda: self.phase() == "observing", self.phase)
        entry.kill()
        self.node = others[0]

        def shortens_the_step():
            return self.node.docker("service", "update", "-d", "--label-add", "skein.canary=50%:8s", "web", status=None)
        wait_until(shortens_the_step, "a new leader")
        wait_until(lambda: self.phase() != "observing", self.phase)
        self.assertEqual(self.phase(), "waiting")
        self.assertIn("entry node node1 does not report", self.node.docker("service", "inspect", "--pretty", "web"))

    def test_a_version_whose_service_is_scaled_to_zero_and_whose_share_is_withdrawn(self):
        def statuses():
            return {self.client.ask(self.node, "web.test").status for _ in range(20)}
        self.create("50%:manual")
        self.node.docker("service", "update", "--detach", "--env-add", "FAIL_EVERY=1", "web")
        wait_until(lambda: self.phase() == "observing", self.phase)
        self.node.docker("service", "update", "--detach", "--label-add", "skein.canary=0%:manual", "web")
        self.assertEqual(self.node.get("/v1.44/services/web")["Canary"]["Percent"], 0)
        self.node.skein("service", "scale", "web=0")
        wait_until(lambda: not self.node.docker("service", "ps", "-q", "web"), "all tasks are removed")
        self.node.docker("service", "scale", "--detach", "web=2")
        wait_until(lambda: self.phase() == "observing" and statuses() == {200}, self.phase)

    def test_a_version_that_never_listens_in_a_step_without_requests(self):
        self.create("0%:10s")
        self.node.skein("service", "update", "--env-add", "PORT=81", "web", status=1)
        self.assertIn("the new tasks refuse connections", self.node.skein("why", "web"))
        self.client.wait_for(self.node, "web.test")

    def test_a_version_that_never_listens_and_a_newer_update(self):
        self.create("50%:6s")
        waiting = subprocess.Popen([binary("skein"), "service", "update", "--env-add", "PORT=81", "web"],
                                   env=dict(os.environ, SKEIN_HOST="unix://%s/control.sock" % self.node.exec_root),
                                   stdout=subprocess.PIPE, text=True)
        self.addCleanup(waiting.__exit__, None, None, None)
        self.addCleanup(waiting.kill)
        wait_until(lambda: self.phase() in ("waiting", "failed", "passed"), self.phase, 90)
        self.assertEqual(self.phase(), "waiting")
        for words in (["route", "ls"], ["why", "web.test"]):
            self.assertIn("port 80: 1 of 2 tasks refuse connections; check the label skein.http.port",
                          self.node.skein(*words))
        self.node.docker("service", "update", "--detach", "--env-rm", "PORT", "--env-add", "VERSION=2", "web")
        self.assertIn("a newer update of service web has replaced this one", waiting.communicate(timeout=30)[0])
        self.assertEqual(waiting.returncode, 1)
        wait_until(lambda: self.phase() == "passed", self.phase, 60)
        self.assertNotIn("refuse", self.node.skein("route", "ls"))


if __name__ == "__main__":
    unittest.main()
