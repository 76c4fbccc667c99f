"""Random histories: machines die, are cut off and come back while a service is scaled, updated and moved about.

Once all is well again the cluster must be what its log says: tasks, containers, the way to them from every node, and
the state of every manager. The seed is printed; SKEIN_SEED=N repeats its choices, SKEIN_STEPS=N makes more of them.
"""
import os
import random
import subprocess
import time
import unittest

from lab import Lab, wait_until

SEED = int(os.environ.get("SKEIN_SEED", "7"))
STEPS = int(os.environ.get("SKEIN_STEPS", "16"))
MANAGERS = 3
SERVICES = ("web", "all")


class Troublemaker:
    """Never takes away more than one manager at a time: the majority must live."""

    def __init__(self, lab, hosts, seed):
        self.lab, self.hosts = lab, hosts
        self.random = random.Random(seed)
        self.cut_off, self.drained = set(), set()
        self.version = 1

    def away(self, host):
        return host in self.cut_off or not host.runs()

    def victim(self):
        free = [h for h in self.hosts[MANAGERS:] if not self.away(h)]
        if not any(self.away(h) for h in self.hosts[:MANAGERS]):
            free += self.hosts[:MANAGERS]
        return self.random.choice(free) if free else None

    def manager(self):
        """One that answers."""
        def answering():
            for host in self.hosts[:MANAGERS]:
                if not self.away(host) and host.is_ready() and host.http("GET", "/v1.44/nodes", timeout=30)[0] == 200:
                    return host
            return None
        return wait_until(answering, "a manager answers", 60)

    def kill(self):
        host = self.victim()
        if host:
            host.kill()
        return host

    def cut(self):
        host = self.victim()
        if host:
            self.lab.cut(host)
            self.cut_off.add(host)
        return host

    def restart(self):
        host = self.victim()
        if host:
            host.stop()
            host.start(wait=False)
        return host

    def meddle(self):
        """Somebody flushes the node's firewall."""
        host = self.random.choice(self.hosts)
        subprocess.run(["nsenter", "--net=/run/netns/" + host.netns, "nft", "flush", "ruleset"], check=True)
        return host

    def help(self):
        for host in self.hosts:
            if host in self.cut_off:
                self.lab.mend(host)
                self.cut_off.remove(host)
                return host
            if not host.runs():
                return host.start(wait=False)
        return None

    def scale(self):
        self.manager().docker("service", "scale", "--detach", "web=%d" % self.random.randint(1, 9))

    def update(self):
        self.version = 3 - self.version
        self.manager().docker("service", "update", "--detach", "--no-resolve-image", "--image",
                              "skein/whoami:%d" % self.version, "web")

    def drain(self):
        host = self.random.choice(self.hosts)
        active = host in self.drained
        self.manager().docker("node", "update", "--availability", "active" if active else "drain", host.name)
        self.drained ^= {host}
        return host

    def step(self):
        what = self.random.choice([self.kill, self.cut, self.restart, self.meddle, self.help, self.help, self.help,
                                   self.scale, self.update, self.drain])
        whom = what()
        print("%-8s %s" % (what.__name__, whom.name if whom else ""), flush=True)

    def heal(self):
        while self.help():
            pass
        for host in self.hosts:
            wait_until(host.is_ready, host.log, 60)
        for host in list(self.drained):
            self.manager().docker("node", "update", "--availability", "active", host.name)


class TroubleTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)

    def test_the_cluster_is_what_its_log_says_after_any_trouble(self):
        hosts = self.lab.swarm(managers=MANAGERS, workers=1)
        hosts[0].docker("network", "create", "-d", "overlay", "net")
        hosts[0].create("web", "--replicas", "4", "--network", "net", "--publish", "8080:80", "--update-parallelism",
                        "2", "--update-failure-action", "continue")
        hosts[0].create("all", "--mode", "global", "--network", "net")
        hosts[0].wait_running("web", 4, 60)
        trouble = Troublemaker(self.lab, hosts, SEED)
        print("seed %d" % SEED)
        for _ in range(STEPS):
            trouble.step()
            time.sleep(trouble.random.uniform(0, 2))
        trouble.heal()

        manager = trouble.manager()
        wait_until(lambda: {row[0] for row in manager.nodes().values()} == {"Ready"}, "all nodes are ready", 90)
        spec = manager.get("/v1.44/services/web")["Spec"]
        replicas = spec["Mode"]["Replicated"]["Replicas"]
        image = spec["TaskTemplate"]["ContainerSpec"]["Image"]
        wait_until(lambda: self.runs(manager, "web", replicas, image), lambda: self.tasks(manager, "web"), 120)
        wait_until(lambda: self.runs(manager, "all", len(hosts), "skein/whoami:1"),
                   lambda: self.tasks(manager, "all"), 60)
        wait_until(lambda: self.containers(hosts) == self.wanted(manager),
                   lambda: "containers as wanted: %s, not %s" % (self.wanted(manager), self.containers(hosts)), 60)
        for host in hosts:
            wait_until(lambda h=host: self.reached(h, 3 * replicas) == replicas,
                       lambda h=host: "%s reaches every task" % h.name, 60)
        for host in hosts[:MANAGERS]:
            self.assertIn("equals the live state", host.skein("log", "replay"))

    def tasks(self, manager, service):
        return [(t.get("Slot"), t["Status"]["State"], t["Status"].get("Err"), t["Spec"]["ContainerSpec"]["Image"])
                for t in manager.tasks(service, running=False) if t["DesiredState"] == "running"]

    def runs(self, manager, service, count, image):
        tasks = self.tasks(manager, service)
        return len(tasks) == count and all(t[1] == "running" and t[3] == image for t in tasks)

    def wanted(self, manager):
        return sorted(t["Status"]["ContainerStatus"]["ContainerID"][:12] for s in SERVICES for t in manager.tasks(s))

    def containers(self, hosts):
        return sorted(container for host in hosts for container in host.docker("ps", "-q").split())

    def reached(self, host, requests):
        """How many tasks answer on the host's published port. None may fail."""
        answers = [host.curl("http://127.0.0.1:8080/") for _ in range(requests)]
        return len({text.splitlines()[0] for status, text in answers if status == 0})
