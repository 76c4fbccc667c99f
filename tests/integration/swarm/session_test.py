"""Agents and their leader on several hosts: logs from elsewhere, a daemon that dies and comes back, a removal."""
import json
import os
import subprocess
import unittest

import shell_image
from lab import Lab, binary, wait_until


class SessionTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)

    def test_a_worker_is_read_from_afar_survives_a_crash_and_is_removed(self):
        one, two = self.lab.swarm(managers=1, workers=1)
        one.create("far", "--replicas", "2", "--constraint", "node.hostname==node2")
        before = {task["ID"] for task in one.wait_running("far", 2, 60)}

        heard = lambda: one.docker("service", "logs", "far", status=None)
        wait_until(lambda: heard().count("listens on port 80") == 2, lambda: "both are heard: %s%s\n%s" % (
            heard(), one.stderr, two.log()[-3000:]), 60)
        self.assertIn("@node2", heard())
        task = sorted(before)[0]
        self.assertEqual(one.docker("service", "logs", "--raw", "--tail", "1", task).count("\n"), 0)
        self.assertIn("listens on port 80", one.skein("service", "logs", "far"))

        two.kill()
        two.start()
        wait_until(lambda: two.get("/v1.44/info")["Swarm"]["LocalNodeState"] == "active", "it is back", 60)
        one.create("after", "--constraint", "node.hostname==node2")  # by its start, the node has reported the others
        one.wait_running("after", 1, 60)
        self.assertEqual({task["ID"] for task in one.tasks("far")}, before)
        ended = [t for t in one.tasks("far", running=False) if t["Status"]["State"] in ("failed", "rejected")]
        self.assertEqual(ended, [], "a crash of the daemon ends no task")

        one.docker("node", "rm", "--force", "node2")
        filters = json.dumps({"status": ["running"]}).replace('"', "%22").replace(" ", "")
        wait_until(lambda: two.get("/v1.44/containers/json?filters=" + filters) == [], "its containers end", 60)
        self.assertNotIn("node2", one.nodes())
        waiting = lambda: [task["Status"]["State"] for task in one.tasks("far", running=False)
                           if task["DesiredState"] == "running"]
        wait_until(lambda: waiting() == ["pending"] * 2, lambda: "both wait for such a node: %s" % waiting(), 60)

    def test_the_swarm_hears_of_a_machine_that_changes_while_it_runs(self):
        node = self.lab.daemon()
        node.wrapper = ["unshare", "--uts"]
        node.start().swarm()
        subprocess.run(["nsenter", "--uts", "--target", str(node.process.pid), "hostname", "renamed"], check=True)
        self.assertEqual(node.docker("info", "--format", "{{.Name}}"), "renamed")
        wait_until(lambda: list(node.nodes()) == ["renamed"], "the leader knows the new name", 60)

    def test_who_follows_logs_from_afar_misses_no_line_when_daemons_die(self):
        one, two = self.lab.swarm(managers=1, workers=1)
        shell_image.load(two)
        one.docker("service", "create", "--detach", "--no-resolve-image", "--name", "count", "--replicas", "2", "--env",
                   "SLOT={{.Task.Slot}}", "--constraint", "node.hostname==node2", shell_image.NAME, "sh", "-c",
                   "n=0; while :; do n=$((n+1)); echo $SLOT $n; [ $((n%3)) = 0 ] && usleep 30000; done")
        one.wait_running("count", 2, 60)
        path = one.home + "/heard"
        with open(path, "wb") as file:
            reader = subprocess.Popen(["docker", "service", "logs", "--raw", "--follow", "count"], stdout=file,
                                      env=dict(os.environ, DOCKER_HOST="unix://" + one.socket))
        self.addCleanup(lambda: (reader.kill(), reader.wait()))

        def heard():
            with open(path, encoding="ascii") as file:
                lines = [line.split() for line in file.read().splitlines(keepends=True) if line.endswith("\n")]
            return {slot: [int(number) for each, number in lines if each == slot] for slot in ("1", "2")}

        for _ in range(2):
            before = {slot: len(numbers) for slot, numbers in heard().items()}
            further = lambda: all(len(numbers) > before[slot] + 100 for slot, numbers in heard().items())
            wait_until(further, "both are heard", 60)
            two.kill()
            two.start()
        before = {slot: len(numbers) for slot, numbers in heard().items()}
        wait_until(further, "and again", 60)
        for slot, numbers in heard().items():
            self.assertEqual(numbers, list(range(1, len(numbers) + 1)), "task %s: each line once, in order" % slot)

    def test_a_node_that_was_away_at_its_removal_hears_of_it_when_it_is_back(self):
        one, two = self.lab.swarm(managers=1, workers=1)
        one.create("far", "--replicas", "2", "--constraint", "node.hostname==node2")
        one.wait_running("far", 2, 60)
        two.kill()
        one.docker("node", "rm", "--force", "node2")
        one.stop()
        one.start()  # it remembers the removal
        running = lambda: two.docker("ps", "-q").split()
        two.start()
        wait_until(lambda: not running(), lambda: "its containers end; its log:\n" + two.log()[-3000:], 60)
        state = two.docker("info", "--format", "{{.Swarm.LocalNodeState}} {{.Swarm.Error}}")
        self.assertRegex(state, "^error This node was removed from the swarm")
        two.docker("swarm", "leave")
        two.join(one)
        two.docker("load", "-i", binary("whoami.tar"))
        one.wait_running("far", 2, 60)


if __name__ == "__main__":
    unittest.main()
