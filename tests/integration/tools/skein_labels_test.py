"""What the docker CLI has no flags for, asked for by labels: rebalancing, jobs by the clock, ordered start."""
import unittest

import shell_image
from lab import Lab, wait_until


class OwnLabelsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.one, cls.two = cls.lab.swarm(managers=1, workers=1)
        for host in (cls.one, cls.two):
            shell_image.load(host)

    def create(self, name, *flags, command):
        self.one.docker("service", "create", "--detach", "--no-resolve-image", "--name", name, *flags, shell_image.NAME,
                        "sh", "-c", command)

    def shown(self, service):
        return self.one.docker("service", "ps", "--no-trunc", "--format", "{{.CurrentState}} {{.Error}}", service)

    def hosts_of(self, service):
        names = {n["ID"]: n["Description"]["Hostname"] for n in self.one.get("/v1.44/nodes")}
        return sorted(names[task["NodeID"]] for task in self.one.tasks(service))

    def test_first_tasks_wait_until_what_they_depend_on_is_healthy(self):
        self.create("app", "--label", "skein.depends-on=db", command="exec sleep 1000")
        wait_until(lambda: "waits for service db, which does not exist" in self.shown("app"), lambda: self.shown("app"))
        (first,) = self.one.tasks("app", running=False)
        self.one.docker("service", "update", "--detach", "--no-resolve-image", "--env-add", "A=1", "app")
        wait_until(lambda: any(task["ID"] != first["ID"] and "waits for service db" in task["Status"].get("Err", "")
                               for task in self.one.tasks("app", running=False)), "an updated task waits, too")
        self.create("db", "--health-cmd", "test -e /well", "--health-interval", "100ms", "--health-start-period", "1m",
                    "--constraint", "node.hostname==node1", command="exec sleep 1000")
        wait_until(lambda: self.shown("app").splitlines()[0].endswith('"waits for service db"'),
                   lambda: self.shown("app"))
        container = wait_until(lambda: self.one.docker("ps", "-q", "--filter", r"name=^db\.1"), "db starts")
        self.one.docker("exec", container, "touch", "/well")
        self.one.wait_running("app", 1)

    def test_a_waiting_task_follows_a_corrected_label(self):
        for name, change in (("typo", "--label-add=skein.depends-on=gone:optional"),
                             ("freed", "--label-rm=skein.depends-on")):
            self.create(name, "--label", "skein.depends-on=gone", command="exec sleep 1000")
            wait_until(lambda name=name: "waits for service gone" in self.shown(name), "it waits")
            self.one.docker("service", "update", "--detach", "--no-resolve-image", change, name)
            self.one.wait_running(name, 1)

    def test_a_job_that_gets_a_schedule_completes_its_first_run(self):
        self.create("steps", "--mode=replicated-job", "--replicas=2", "--max-concurrent=1",
                    "--constraint=node.labels.go==1", command="true")
        wait_until(lambda: "no suitable node" in self.shown("steps"), "the first task waits")
        self.one.docker("service", "update", "--detach", "--no-resolve-image", "--label-add=skein.cron=@yearly",
                        "steps")
        self.one.docker("node", "update", "--label-add", "go=1", "node1")
        wait_until(lambda: self.shown("steps").count("Complete") == 2, lambda: self.shown("steps"))

    def test_time_and_new_nodes_are_made_use_of(self):
        """Both take their time, so they do it together: a minute begins, and half a minute of calm passes."""
        self.create("night", "--mode", "replicated-job", "--label", "skein.cron=* * * * *", command="echo ran")
        self.one.docker("node", "update", "--availability", "drain", "node2")
        self.create("even", "--replicas", "2", "--label", "skein.rebalance=true", command="exec sleep 1000")
        before = {task["ID"] for task in self.one.wait_running("even", 2)}
        self.assertEqual(self.hosts_of("even"), ["node1", "node1"])
        self.one.docker("node", "update", "--availability", "active", "node2")
        wait_until(lambda: self.hosts_of("even") == ["node1", "node2"], lambda: "one moves: " + self.shown("even"), 60)
        self.assertEqual(len(before & {task["ID"] for task in self.one.tasks("even")}), 1)
        wait_until(lambda: self.shown("night").startswith("Complete"), lambda: "it ran: " + self.shown("night"), 90)
        self.assertIn("ran", self.one.docker("service", "logs", "--raw", "night"))
