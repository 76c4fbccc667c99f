"""What a job reports, beside what its tasks have really done, when a node fails or a task is given up."""
import os
import pathlib
import subprocess
import time
import unittest

import shell_image
from lab import Lab, binary, wait_until

SCRIPT = "echo >>/shared/$JOB; until [ -e /shared/$JOB.end ]; do sleep 0.1; done"


class JobFaultsTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.manager, self.worker = self.lab.swarm(1, 1)
        for node in (self.manager, self.worker):
            shell_image.load(node)
        self.shared = pathlib.Path(self.manager.home, "shared")
        os.mkdir(self.shared)

    def create(self, name, *flags, mode="replicated-job"):
        self.manager.docker("service", "create", "-d", "--no-resolve-image", "--name", name, "--mode", mode,
                            "--restart-condition=none", "--label=skein.failover-after=0s", "-e", "JOB=" + name,
                            "--mount", f"type=bind,src={self.shared},dst=/shared", *flags,
                            shell_image.NAME, "sh", "-c", SCRIPT)

    def begin(self, name, *flags, mode="replicated-job"):
        self.create(name, *flags, mode=mode)
        wait_until(lambda: self.states(name) == ["Running"] and (self.shared / name).exists(), "its task runs")

    def states(self, name):
        shown = self.manager.docker("service", "ps", "--format", "{{.CurrentState}}", name)
        return sorted(line.split()[0] for line in shown.splitlines())

    def wait_for_states(self, name, *states):
        wait_until(lambda: self.states(name) == list(states), lambda: f"{name} has {self.states(name)}", 60)

    def end(self, name):
        (self.shared / (name + ".end")).touch()
        wait_until(lambda: not self.worker.docker("ps", "-q", "-f", "name=" + name), "its container has ended")

    def result(self, name):
        """-> how often it has run, and what the list says"""
        listed = self.manager.docker("service", "ls", "-f", "name=" + name, "--format", "{{.Replicas}}")
        return len((self.shared / name).read_text()), listed.split(" ", 1)[1]

    def test_a_node_that_was_cut_off_returns(self):
        on_worker = "--constraint=node.role==worker"
        self.manager.docker("node", "update", "--availability=pause", self.manager.name)
        self.begin("moved")
        self.manager.docker("node", "update", "--availability=active", self.manager.name)
        self.begin("short", on_worker)
        self.begin("long", on_worker)
        self.begin("global", on_worker, mode="global-job")
        self.lab.cut(self.worker)
        for name in ("short", "long"):
            self.wait_for_states(name, "Pending", "Running")
        self.wait_for_states("moved", "Running", "Running")
        for name in ("short", "global", "moved"):
            self.end(name)
        self.lab.mend(self.worker)
        self.wait_for_states("long", "Running")
        self.end("long")
        for name in ("short", "long", "global"):
            self.wait_for_states(name, "Complete")
            self.assertEqual(self.result(name), (1, "(1/1 completed)"), name)
        self.wait_for_states("moved", "Complete", "Complete")
        self.assertEqual(self.result("moved"), (2, "(1/1 completed)"))

    def test_tasks_run_once_if_the_daemon_is_killed_while_it_starts_them(self):
        self.create("many", "--replicas=10", "--constraint=node.role==worker")
        deadline = time.monotonic() + 60
        while not (self.shared / "many").exists() and time.monotonic() < deadline:
            time.sleep(0.001)
        self.worker.kill()
        self.worker.start()
        self.wait_for_states("many", *["Running"] * 10)
        self.end("many")
        self.wait_for_states("many", *["Complete"] * 10)
        self.assertEqual(self.result("many"), (10, "(10/10 completed)"))

    def test_a_start_that_the_daemon_has_not_recorded_is_found(self):
        for name in ("unlinked", "written", "waiting"):
            self.manager.docker("service", "create", "-d", "--no-resolve-image", "--name", name, "--restart-delay=1h",
                                "--constraint=node.role==worker", "--mount", f"type=bind,src={self.shared},dst=/shared",
                                shell_image.NAME, "sh", "-c", f"mkdir /shared/{name} || exec sleep 999")
            self.wait_for_states(name, "Complete", "Ready")
        ready = {name: self.worker.docker("ps", "-q", "--no-trunc", "-f", "status=created", "-f", "name=" + name)
                 for name in ("unlinked", "written")}
        self.worker.kill()
        for name, container in ready.items():
            fifo = pathlib.Path(self.worker.exec_root, "crun", container, "exec.fifo")
            fifo.write_bytes(b"\0")
            if name == "unlinked":
                fifo.unlink()
        self.worker.start()
        for name, container in ready.items():
            self.assertEqual(self.worker.docker("exec", container, "echo", "runs"), "runs")
            self.wait_for_states(name, "Complete", "Running")
        self.assertEqual(self.worker.docker("ps", "-q", "-f", "name=waiting"), "")

    def test_a_start_that_ended_before_its_write_to_the_fifo_is_repeated(self):
        """Without a precaution, crun fails in some of these starts."""
        count = 2
        self.manager.docker("service", "create", "-d", "--no-resolve-image", "--name", "again", f"--replicas={count}",
                            "--restart-delay=10s", "--constraint=node.role==worker", "-e", "SLOT={{.Task.Slot}}",
                            "--mount", f"type=bind,src={self.shared},dst=/shared", shell_image.NAME, "sh", "-c",
                            "mkdir /shared/$SLOT || exec sleep 999")
        wait_until(lambda: sum(state in ("Complete", "Ready", "Running") for state in self.states("again")) == 2 * count
                   and self.states("again").count("Complete") == count, lambda: self.states("again"), 60)
        self.worker.kill()
        fifos = list(pathlib.Path(self.worker.exec_root, "crun").glob("*/exec.fifo"))
        self.assertTrue(fifos)
        for fifo in fifos:
            os.close(os.open(fifo, os.O_WRONLY | os.O_NONBLOCK))
        self.worker.start()
        self.wait_for_states("again", *["Complete"] * count, *["Running"] * count)

    def test_a_job_with_a_failed_task_has_failed(self):
        for name, *flags in (("global-job", "--restart-condition=none"),
                             ("replicated-job", "--replicas=2", "--restart-max-attempts=1", "--restart-delay=1ms")):
            said = self.manager.skein("service", "create", "--no-resolve-image", "--name", name, "--mode", name, *flags,
                                      "--mount", f"type=bind,src={self.shared},dst=/shared",
                                      shell_image.NAME, "mkdir", "/shared/" + name, status=1)
            self.assertRegex(said, r"has failed: 1 of 2 tasks are not tried again; .*non-zero exit \(1\)")
            self.assertIn("(1/2 completed)", self.manager.docker("service", "ls", "--filter", "name=" + name))
            self.manager.create("after-" + name, "--label", "skein.depends-on=" + name)
            wait_until(lambda job=name: "waits for service " + job in self.manager.docker(
                "service", "ps", "--no-trunc", "after-" + job), "the service waits")

    def test_a_global_job_without_a_node_says_why_it_waits(self):
        command = [binary("skein"), "service", "create", "--no-resolve-image", "--name", "lone", "--mode", "global-job",
                   "--constraint", "node.labels.chosen==yes", shell_image.NAME, "sh", "-c", "exit"]
        environment = dict(os.environ, SKEIN_HOST=f"unix://{self.manager.exec_root}/control.sock")
        with subprocess.Popen(["timeout", "60", *command], env=environment, stdout=subprocess.PIPE, text=True) as skein:
            self.assertIn("job progress: 0 out of 0 complete; no available node meets its constraints\n", skein.stdout)
            self.manager.docker("node", "update", "--label-add", "chosen=yes", self.manager.name)
            self.assertEqual(list(skein.stdout)[-1], "job complete\n")


if __name__ == "__main__":
    unittest.main()
