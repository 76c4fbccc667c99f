"""Machines that lose their cable or their daemon's attention, with real daemons: who is told apart from whom."""
import subprocess
import time
import unittest

from hard_times import alarms, hard_times, stand_still
from lab import Lab, wait_until


def state(host, of):
    nodes = {node["Description"]["Hostname"]: node["Status"]["State"] for node in host.get("/v1.44/nodes")}
    return nodes[of.name]


def leader(host):
    names = [node["Description"]["Hostname"] for node in host.get("/v1.44/nodes")
             if (node.get("ManagerStatus") or {}).get("Leader")]
    return names[0] if names else None


class SilentMachineTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)

    def serve(self, host, count):
        host.create("web", "--replicas", str(count), "--restart-delay", "0s")
        host.wait_running("web", count, 90)

    def elsewhere(self, host, lost):
        home = next(node["ID"] for node in host.get("/v1.44/nodes") if node["Description"]["Hostname"] == lost.name)
        return [task for task in host.tasks("web") if task["NodeID"] != home]

    def silent_machines_found(self):
        return sum(host.log().count('status=disconnected reason="machine does not answer') for host in self.lab.daemons)

    def goes_and_comes_back(self, witness, lost, meanwhile=lambda: None):
        """It is found by its silent kernel, not by missed heartbeats; its tasks move, and it is taken in again.
        tests/actors/silent_machine_test.cpp tests how soon, in virtual time."""
        before = self.silent_machines_found()
        self.lab.cut(lost)
        meanwhile()
        wait_until(lambda: witness.http("GET", "/v1.44/nodes")[0] == 200 and state(witness, lost) == "down",
                   lambda: "it is down: %s\n%s" % (witness.nodes(), witness.log()[-3000:]), 60)
        self.assertGreater(self.silent_machines_found(), before)
        wait_until(lambda: len(self.elsewhere(witness, lost)) == 4, "its tasks run elsewhere", 60)
        self.lab.mend(lost)
        wait_until(lambda: state(witness, lost) == "ready", "it is back", 90)

    def test_a_machine_without_a_cable_is_found_by_its_neighbours_be_it_the_leaders(self):
        one, two, three, worker = self.lab.swarm(managers=3, workers=1)
        self.serve(one, 4)
        self.goes_and_comes_back(one, worker)
        lost = next(host for host in (one, two, three) if host.name == leader(one))
        one.docker("service", "update", "--detach=false", "--quiet", "--no-resolve-image", "--force", "web",
                   timeout=300)
        self.goes_and_comes_back(next(host for host in (one, two, three) if host is not lost), lost)

    def test_a_machine_that_fails_together_with_the_leaders_daemon_is_found_by_the_next_leader(self):
        *managers, worker = self.lab.swarm(managers=3, workers=1)
        self.serve(managers[0], 4)
        leads = next(host for host in managers if host.name == leader(managers[0]))
        time.sleep(2)  # its neighbours must have had an answer from it
        self.goes_and_comes_back(next(host for host in managers if host is not leads), worker, leads.kill)

    def test_a_worker_that_reaches_only_followers_is_ready_through_one(self):
        hosts = self.lab.swarm(managers=3, workers=1)
        worker, leads = hosts[3], next(host for host in hosts if host.name == leader(hosts[0]))
        leads.create("one", "--constraint", "node.role==worker")
        before = leads.wait_running("one", 1)[0]["ID"]
        rules = ("table ip apart { chain in { type filter hook input priority 0; ip saddr %s drop; }; "
                 "chain out { type filter hook output priority 0; ip daddr %s drop; }; }\n" % ((leads.address,) * 2))
        subprocess.run(["nsenter", "--net=/run/netns/" + worker.netns, "nft", "-f", "-"], input=rules, text=True,
                       check=True)
        wait_until(lambda: "using another manager" in worker.log(), worker.log, 60)
        leads.create("two", "--constraint", "node.role==worker")
        leads.wait_running("two", 1)
        self.assertEqual(leads.wait_running("one", 1)[0]["ID"], before)
        between = next(host for host in hosts if "addr=%s:" % host.address in worker.log().split("using another")[1])
        self.assertEqual(between.stop(), 0)
        wait_until(lambda: worker.log().count("using another manager") > 1, worker.log, 60)
        self.assertEqual(state(leads, worker), "ready")

    def test_a_daemon_that_stands_still_and_lost_packets_are_no_reason(self):
        one, two, three = self.lab.swarm(managers=1, workers=2)
        self.serve(one, 4)
        before = {task["ID"] for task in one.tasks("web")}
        with hard_times((one, two, three), seconds=60):
            for stopped in (two, three, one, two):
                stand_still(stopped)
                time.sleep(1)
        wait_until(lambda: all(state(one, host) == "ready" for host in (one, two, three)), "all are ready", 60)
        self.assertEqual(before, {task["ID"] for task in one.tasks("web")}, "nothing was moved")
        self.assertEqual([], alarms([one]))


if __name__ == "__main__":
    unittest.main()
