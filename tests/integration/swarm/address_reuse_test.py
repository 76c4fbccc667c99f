"""Addresses of ended tasks are given again: a live task is reached all the same, also after a power cut.

The network has room for 14 addresses, so each is somebody else's after a few updates.
"""
import collections
import os
import subprocess
import unittest

from lab import Lab, wait_until

ROUNDS = 12


class AddressReuseTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.hosts = self.lab.swarm(managers=1, workers=1)
        self.one, self.two = self.hosts
        self.one.docker("network", "create", "-d", "overlay", "--subnet", "10.77.1.0/28", "small")
        self.homes = {n["ID"]: n["Description"]["Hostname"] for n in self.one.get("/v1.44/nodes")}

    # ---- short forms ----

    def create(self, name, host, *arguments):
        self.one.create(name, "--network", "small", "--constraint", "node.hostname==" + host.name, *arguments)
        self.one.wait_running(name, 1, 90)

    def replace(self, name):
        """Updates a service of one task. -> when another task runs in its place"""
        before = self.one.tasks(name)[0]["ID"]
        self.one.docker("service", "update", "--detach", "--force", "--no-resolve-image", name)
        wait_until(lambda: [t["ID"] for t in self.one.tasks(name)] not in ([], [before]) and
                   len(self.one.tasks(name)) == 1, lambda: self.one.docker("service", "ps", name), 90)

    def host_of(self, task):
        return next(host for host in self.hosts if host.name == self.homes[task["NodeID"]])

    @staticmethod
    def address(task):
        attached = [a for a in task["NetworksAttachments"] if a["Network"]["Spec"]["Name"] == "small"]
        return attached[0]["Addresses"][0].split("/")[0]

    def answer(self, asker, task):
        netns = "--net=%s/netns/%s" % (self.host_of(asker).exec_root, asker["ID"])
        done = subprocess.run(["nsenter", netns, "curl", "-sS", "--max-time", "3", "http://%s/" % self.address(task)],
                              capture_output=True, text=True, check=False)
        return done.stdout.split("\n")[0] if done.returncode == 0 else done.stderr

    def check_all_reach_all(self, services, what):
        tasks = [self.one.tasks(name)[0] for name in services]
        for asker in tasks:
            for task in tasks:
                right = "Hostname: " + task["Status"]["ContainerStatus"]["ContainerID"][:12]
                wait_until(lambda: self.answer(asker, task) == right, lambda: "%s: %s reaches %s at %s: %s" % (
                    what, asker["ID"], task["ID"], self.address(task), self.answer(asker, task)), 20)

    # ---- tests ----

    def test_a_live_task_is_reached_at_the_address_of_an_ended_one(self):
        self.create("old", self.one)
        self.create("cli", self.one)
        self.create("a", self.two)
        self.replace("old")
        given = collections.Counter()
        for number in range(ROUNDS):
            self.replace("a")
            given[self.address(self.one.tasks("a")[0])] += 1
            self.check_all_reach_all(["old", "cli", "a"], "round %d" % number)
        self.assertGreater(max(given.values()), 1, "no address came back: the test shows nothing")

    def spaces(self, host):
        return {name for name in os.listdir(host.exec_root + "/netns") if not name.startswith("net-")}

    def legs(self, host):
        links = subprocess.run(["ip", "-n", host.netns, "-br", "link"], capture_output=True, text=True, check=True)
        return sum(line.startswith("skt") for line in links.stdout.splitlines())

    def test_after_a_power_cut_only_living_tasks_have_something_in_the_kernel(self):
        services = ["a", "b", "c", "d"]
        for name, host in zip(services, (self.one, self.two, self.one, self.two)):
            self.create(name, host, "--publish", "80%02d:80" % services.index(name))
        for name in services:
            self.replace(name)
        before = {self.one.tasks(name)[0]["ID"] for name in services}
        self.one.power_off(keeps_kernel=True)
        self.two.power_off(keeps_kernel=False)
        for host in self.hosts:
            host.start()
        for name in services:
            wait_until(lambda: len(self.one.tasks(name)) == 1 and self.one.tasks(name)[0]["ID"] not in before,
                       lambda: "%s runs again: %s" % (name, self.one.docker("service", "ps", name)), 120)
        tasks = [self.one.tasks(name)[0] for name in services]
        self.assertEqual(len({self.address(task) for task in tasks}), len(tasks))
        for host in self.hosts:
            own = {task["ID"] for task in tasks if self.host_of(task) is host}
            wait_until(lambda: self.spaces(host) == own, lambda: "%s has the sandboxes %s; its tasks are %s" % (
                host.name, self.spaces(host), own), 60)
            self.assertEqual(self.legs(host), len(own) + 1, "one each, and the ingress network's")
        self.check_all_reach_all(services, "after the power cut")
        for number in range(len(services)):
            for asked in self.hosts:
                wait_until(lambda: self.one.curl("http://%s:80%02d/" % (asked.address, number))[0] == 0,
                           "port 80%02d answers on %s" % (number, asked.name), 30)
        for host in self.hosts:
            self.assertNotIn("not applied yet: neighbours", host.log(), "the kernel of %s does not settle" % host.name)


if __name__ == "__main__":
    unittest.main()
