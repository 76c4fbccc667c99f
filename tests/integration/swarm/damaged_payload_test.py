"""A config that is damaged on one manager's disk is repaired from another manager."""
import os
import unittest

import lmdb_file
from lab import Lab, wait_until

CONTENT = "y" * 20_000


def damage(host):
    lmdb_file.flip_value_by_size(host.data_root + "/swarm/log/data.mdb", b"payloads", max)


def has_content(host):
    return CONTENT in host.docker("config", "inspect", "--pretty", "large", status=None)


class DamagedPayloadTest(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())
        managers = self.lab.swarm(2)
        managers[0].docker("config", "create", "large", "-", typed=CONTENT)
        for host in managers:  # empties the journals
            host.stop()
            host.start()
        wait_until(lambda: all(host.http("GET", "/v1.44/nodes")[0] == 200 for host in managers), "both answer", 60)
        self.leader, = wait_until(lambda: [host for host in managers if "Leader" in host.nodes().get(host.name, ())],
                                  "there is a leader", 60)
        self.follower, = set(managers) - {self.leader}

    def test_a_new_manager_gets_what_is_damaged_on_the_leader(self):
        damage(self.leader)
        new = self.lab.host().start()
        new.join(self.leader, "manager")
        self.assertTrue(has_content(new), "the payload must arrive with its record, not by a later repair")
        wait_until(lambda: has_content(self.leader), "the leader has repaired it")

    def test_the_repair_is_durable_and_a_total_loss_is_a_problem(self):
        follower = self.follower
        follower.stop()
        damage(follower)
        follower.start()
        wait_until(lambda: "repaired from another manager" in follower.log(), follower.log)
        follower.kill()
        follower.skein("log", "verify", "--deep", "--data-root", follower.data_root)
        follower.start().stop()
        for host in (follower, self.leader):
            damage(host)
        follower.start()
        wait_until(lambda: not has_content(self.leader)
                   and self.leader.skein("status", status=None).count("not repaired: config large") == 2,
                   "both managers have a problem", 60)
        follower.skein("config", "update", "large", "-", typed=CONTENT)
        follower.skein("config", "purge", "large")
        self.assertTrue(has_content(follower))
        wait_until(lambda: "No problems" in follower.skein("status", status=None), "the problems end")

    def test_a_task_and_a_check_start_the_repair(self):
        leader, follower = self.leader, self.follower
        leader.create("web", "--config", "large", "--restart-delay", "1s")
        # The waiting commands outlast the check that follows a change of leader.
        leader.docker("service", "update", "--quiet", "--force", "--no-resolve-image", "--update-monitor", "3s", "web")
        damage(leader)
        leader.docker("service", "scale", "--detach", "web=2")
        wait_until(lambda: "repaired from another manager" in leader.log(), leader.log)
        wait_until(lambda: "Leader" in follower.nodes().get(follower.name, ()), "the lead is handed over")
        follower.docker("service", "scale", "web=2")
        os.truncate(follower.data_root + "/swarm/log/payload.keys", 0)
        wait_until(lambda: "are intact" in follower.skein("log", "verify", "--deep", status=None), follower.log)


if __name__ == "__main__":
    unittest.main()
