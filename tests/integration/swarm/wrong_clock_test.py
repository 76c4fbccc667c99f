"""Wrong clocks on real daemons: they are named, and harmless once they are corrected."""
import calendar
import json
import os
import subprocess
import time
import unittest

from backup_steps import PASSWORD, use_repository, write_rows
from lab import wait_until
from wrong_clock import DAY, ShiftedLab, doctor_says


def seconds_of(text):
    return calendar.timegm(time.strptime(text[:19], "%Y-%m-%dT%H:%M:%S"))


class WrongClockTest(unittest.TestCase):
    def setUp(self):
        self.lab = ShiftedLab()
        self.addCleanup(self.lab.clean)

    def test_a_workers_clock_is_named_and_stays_out_of_the_log(self):
        manager, worker = self.lab.swarm(workers=1)
        manager.docker("swarm", "update", "--dispatcher-heartbeat", "1s")
        worker.set_clock(-600)
        manager.create("web", "--constraint", "node.role==worker")
        (task,) = manager.wait_running("web", 1, 60)
        self.assertGreaterEqual(seconds_of(task["Status"]["Timestamp"]), seconds_of(task["CreatedAt"]))
        named = r"node node2: the clock of this node is (599|60\d) s behind"
        wait_until(lambda: "s behind" in str(worker.get("/info")["Warnings"]), "the worker is told")
        wait_until(lambda: manager.get("/nodes/node2")["Status"].get("Message"), "its status says it")
        for host in (manager, worker):
            self.assertRegex("\n".join(doctor_says(host)), named)
        self.assertIn("s behind the cluster's time", manager.log())
        worker.set_clock(0)
        wait_until(lambda: not manager.get("/nodes/node2")["Status"].get("Message"), "the warning ends")

    def test_backups_have_the_clusters_time(self):
        """restic does not get the shift, so its clock is wrong by as much."""
        (node,) = self.lab.swarm()
        node.set_clock(DAY)
        wait_until(lambda: "ClockStepped" in node.skein("log", "tail"), "the time follows")
        write_rows(node, node, "node.role==manager")
        folder = os.path.join(node.home, "repository")
        use_repository(node, "backups", "RESTIC_REPOSITORY=" + folder)
        began = time.time()
        node.skein("backup", "--now")
        stored = json.loads(subprocess.check_output(["restic", "--no-cache", "-r", folder, "snapshots", "--json"],
                                                    env=dict(os.environ, RESTIC_PASSWORD=PASSWORD), timeout=60))
        self.assertEqual(sorted(each["tags"][0] for each in stored), ["cluster", "image", "volume"])
        for each in stored:
            self.assertTrue(began - 2 <= seconds_of(each["time"]) - DAY <= time.time(), each["time"])

    def test_a_start_far_ahead_destroys_a_removed_secret_only_after_a_delay(self):
        (node,) = self.lab.swarm()
        node.docker("secret", "create", "old", __file__)
        began = time.monotonic()
        node.docker("secret", "rm", "old")
        node.stop()
        node.set_clock(30 * DAY)
        node.start()
        node.skein("setting", "set", "secrets.keep", "10s")
        wait_until(lambda: "ContentsDropped" in node.skein("log", "tail"), "it is destroyed", 60)
        self.assertGreaterEqual(time.monotonic() - began, 10)

    def test_the_only_manager_starts_a_hundred_days_ahead_and_is_corrected(self):
        (node,) = self.lab.swarm()
        node.docker("config", "create", "before", __file__)
        node.stop()
        node.set_clock(100 * DAY)
        node.start()
        wait_until(lambda: "has a new certificate" in node.log(), "it replaces the certificate that has expired")
        node.docker("config", "create", "ahead", __file__)
        self.assertGreater(seconds_of(node.get("/configs/ahead")["CreatedAt"]), time.time() + 99 * DAY)
        node.stop()
        node.set_clock(0)
        began = time.time()
        node.start()
        wait_until(lambda: "ClockStepped" in node.skein("log", "tail", "--format", "json"), "the time is set back")
        node.docker("config", "create", "later", __file__)
        between = time.time()
        node.docker("config", "create", "last", __file__)
        for name in ("ahead", "later"):
            self.assertTrue(began - 1 <= seconds_of(node.get("/configs/" + name)["CreatedAt"]) <= between, name)
        moment = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(between)) + (".%06dZ" % (between % 1 * 1e6))

        for _ in range(2):  # also when the correction is read from the disk
            past = node.skein("config", "ls", "--at", moment, "--format", "{{.Name}}")
            self.assertEqual(sorted(past.split()), ["ahead", "before", "later"])
            for since, names in ((1, ["before", "ahead", "later", "last"]), (between, ["last"])):
                told = node.docker("events", "--since", "%.6f" % since, "--until", "%.6f" % time.time(), "--filter",
                                   "type=config", "--format", "{{.Actor.Attributes.name}}")
                self.assertEqual(told.split(), names)
            tail = ("log", "tail", "--from", moment, "--filter", "type=ConfigCreated")
            self.assertEqual([json.loads(line)["id"] for line in node.skein(*tail, "--format", "json").splitlines()],
                             [node.get("/configs/last")["ID"]])
            self.assertEqual(len(node.skein(*tail).splitlines()), 1)
            node.skein("log", "verify")
            node.skein("log", "replay")
            node.stop()
            node.start()
        wait_until(lambda: node.log().count("has a new certificate") == 2, "it replaces the one from the future")
        self.lab.host().start().join(node)


if __name__ == "__main__":
    unittest.main()
