"""Ages a swarm of real daemons: tasks are replaced by the thousand while everybody goes on asking everybody.

Aging replaces tasks and causes faults. Matrix sends requests, in a thread of its own, from each task to all others of
its network, by address and by name, and to the published ports of all hosts. Ledger counts what a host has in its
kernel, memory and disk.
"""
import concurrent.futures
import glob
import http.client
import os
import random
import subprocess
import threading
import time

from lab import wait_until
from reach import Reach

PATIENCE = 20.0  # seconds in which two living tasks must reach each other, on a busy machine too
SETTLES = 15.0  # seconds after a cable is back in which nobody blames it


class Ledger:
    """What a host keeps. `counts` must be the same after any number of replacements; `sizes` may grow by a little."""

    def __init__(self, host):
        inside = ["nsenter", "--net=/run/netns/" + host.netns]
        rules = _lines(inside + ["nft", "list", "ruleset"])
        overlays = sorted(glob.glob(host.exec_root + "/netns/net-*"))
        kernel = [["ip", "neigh", "show", "nud", "permanent"], ["bridge", "fdb", "show"], ["ip", "-br", "link"]]
        self.counts = {
            "namespaces": len(glob.glob(host.exec_root + "/netns/*")),
            "mounts": len(host.mounts()),
            "links": len(_lines(inside + ["ip", "-br", "link"])),
            "rules": len([line for line in rules if "counter" not in line]),
            "overlays": sum(len(_lines(["nsenter", "--net=" + path] + what)) for path in overlays for what in kernel),
            "cgroups": sum(len(os.listdir(folder)) for folder in host.cgroup_folders()),
            "containers": len(os.listdir(host.data_root + "/containers")),
        }
        self.sizes = {
            "descriptors": len(os.listdir("/proc/%d/fd" % host.process.pid)),
            "memory, MiB": _resident_mib(host.process.pid),
            "disk but for the log, MiB": _disk_mib(host.data_root),
        }


def _lines(command):
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout.splitlines()


def _resident_mib(pid):
    """Without files that are mapped: of those the log grows."""
    with open("/proc/%d/status" % pid, encoding="ascii") as file:
        return next(int(line.split()[1]) for line in file if line.startswith("RssAnon")) // 1024


def _disk_mib(root):
    command = ["du", "-smx", "--exclude=merged", "--exclude=" + root + "/swarm", root]
    return int(_lines(command)[-1].split()[0])


class Matrix:
    """Asks all the while. `lost`: what two living parties could not reach for PATIENCE seconds; `asked`: questions."""

    def __init__(self, hosts, tasks_of):
        self.hosts = {host.name: host for host in hosts}
        self._tasks_of = tasks_of  # () -> {task id: Place} of all tasks that run and are to run
        self._cut = {}  # host name -> until when nobody is blamed for not reaching it
        self.lost, self.asked, self.slow = [], 0, 0
        self._running = None
        self._over = threading.Event()
        self._thread = concurrent.futures.ThreadPoolExecutor(1)

    def begin(self):
        self._running = self._thread.submit(self._run)

    def end(self):
        """Raises what ended the asking, if anything did."""
        self._over.set()
        self._running.result()

    def cable(self, name, there):
        self._cut[name] = time.monotonic() + SETTLES if there else float("inf")

    def _blames(self, *names):
        return all(self._cut.get(name, 0) < time.monotonic() for name in names)

    def questions(self, places):
        """-> {(who, whom): (question, accepted answers)}; who and whom are Places or names of hosts."""
        wanted = {}
        names = {service: {p.container for p in places.values() if p.service == service}
                 for service in {p.service for p in places.values()}}
        for one in places.values():
            for other in places.values():
                if one.network == other.network:
                    wanted[one, other] = ("host_name", one.netns, other.address, 80), {other.container}
            for service in {p.service for p in places.values() if p.network == one.network}:
                vip = next(p.vip for p in places.values() if p.service == service)
                wanted[one, service] = ("address", one.netns, service), {vip}
                wanted[one, vip] = ("host_name", one.netns, vip, 80), names[service]
        ports = {p.port: p.service for p in places.values() if p.port}
        for asker in self.hosts.values():
            for host in self.hosts.values():
                for port, service in ports.items():
                    question = "host_name", "/run/netns/" + asker.netns, host.address, port
                    wanted[asker.name, "%s:%d" % (host.name, port)] = question, names[service]
        return wanted

    def _run(self):
        with Reach() as reach:
            while not self._over.is_set():
                began = time.monotonic()
                self._round(reach)
                self._over.wait(time.monotonic() - began)  # half of the time: the swarm needs the processor, too

    def _round(self, reach):
        began, failed = time.monotonic(), None
        while not self._over.is_set():
            wanted = self.questions(self._tasks_of())
            if failed is not None:
                wanted = {key: wanted[key] for key in failed if key in wanted}
            answers = reach.ask({key: question for key, (question, _) in wanted.items()})
            self.asked += len(answers)
            living = self.questions(self._tasks_of())  # who ended or came meanwhile is nobody's fault
            failed = {key: answers[key] for key, (_, accepted) in wanted.items()
                      if key in living and answers[key] not in accepted | living[key][1] and self._fair(key)}
            if not failed:
                return
            self.slow += 1
            if time.monotonic() - began > PATIENCE:
                self.lost += ["%s -> %s: %s" % (*key, answer) for key, answer in failed.items()]
                return
            self._over.wait(0.5)

    def _fair(self, key):
        hosts = [getattr(party, "host", str(party).partition(":")[0]) for party in key]
        by_vip = not hasattr(key[1], "host")  # may lead to any host
        return self._blames(*(self.hosts if by_vip else hosts))


class Place:
    """Where a running task is, as somebody who asks it needs to know."""

    def __init__(self, task, service, network, host):
        attached = next(a for a in task["NetworksAttachments"] if a["Network"]["ID"] == network)
        self.name = "%s.%s" % (service["Spec"]["Name"], task["ID"])
        self.service = service["Spec"]["Name"]
        self.network = network
        self.host = host.name
        self.netns = "%s/netns/%s" % (host.exec_root, task["ID"])
        self.address = attached["Addresses"][0].split("/")[0]
        self.container = task["Status"]["ContainerStatus"]["ContainerID"][:12]
        endpoint = service["Endpoint"]
        self.vip = next(v["Addr"].split("/")[0] for v in endpoint["VirtualIPs"] if v["NetworkID"] == network)
        self.port = next((p["PublishedPort"] for p in endpoint.get("Ports") or []), None)

    def __str__(self):
        return "%s on %s (%s)" % (self.name, self.host, self.address)

    def __eq__(self, other):
        return isinstance(other, Place) and self.name == other.name

    def __hash__(self):
        return hash(self.name)


class Aging:
    """/24 networks with two services each, on managers that are killed, cut off, demoted and promoted."""

    def __init__(self, lab, hosts, networks, replicas, seed, say=print):
        self.lab, self.hosts, self.replicas = lab, hosts, replicas
        self.random, self.say = random.Random(seed), say
        self.replaced = 0
        self.away = set()  # names of hosts whose daemon does not run or that are cut off
        self.services = {}  # name -> id of its network
        for number in range(networks):
            self._found_network(number)
        self._wait_settled()
        self.matrix = Matrix(hosts, self.places)

    def _found_network(self, number):
        one = self.hosts[0]
        network = one.docker("network", "create", "-d", "overlay", "--subnet", "10.%d.0.0/24" % (80 + number),
                             "net%d" % number)
        for name, ports in (("a%d" % number, ["--publish", "%d:80" % (8000 + number)]), ("b%d" % number, [])):
            one.create(name, "--network", "net%d" % number, "--replicas", str(self.replicas), "--restart-delay", "0s",
                       "--stop-grace-period", "1s", "--update-parallelism", "0", "--update-monitor", "0s", *ports)
            self.services[name] = network

    def _answering(self, path):
        """-> (a manager that sees a leader, what it answers). Others are asked while daemons come and go."""
        def answers():
            for host in self.hosts:
                try:
                    status, answer = host.http("GET", path) if host.name not in self.away else (0, None)
                except (OSError, http.client.HTTPException):
                    continue
                if status == 200:
                    return host, answer
            return None
        return wait_until(answers, "a manager answers " + path, 60)

    def manager(self):
        return self._answering("/v1.44/services")[0]

    def _all(self, what):
        return self._answering("/v1.44/" + what)[1]

    def places(self):
        homes = {n["ID"]: n["Description"]["Hostname"] for n in self._all("nodes")}
        hosts = {host.name: host for host in self.hosts}
        services = {s["ID"]: s for s in self._all("services")}
        found = {}
        for task in self._all("tasks"):
            service = services.get(task["ServiceID"])
            if service and task["Status"]["State"] == task["DesiredState"] == "running":
                name = service["Spec"]["Name"]
                found[task["ID"]] = Place(task, service, self.services[name], hosts[homes[task["NodeID"]]])
        return found

    def _wait_settled(self):
        def settled():
            places = self.places().values()
            return all(len([p for p in places if p.service == name]) == self.replicas for name in self.services)
        wait_until(settled, lambda: "all replicas run:\n" + self.report(), 240)

    # ---- what happens to it ----

    def replace(self, name):
        """All tasks of a service get successors."""
        self.manager().docker("service", "update", "--detach", "--no-resolve-image", "--force", name)
        self.replaced += self.replicas

    def replace_all(self):
        for name in self.services:
            self.replace(name)
        self._wait_replaced()

    def _wait_replaced(self):
        def over():
            return all((service.get("UpdateStatus") or {}).get("State", "completed") == "completed"
                       for service in self._all("services"))
        wait_until(over, lambda: "the updates are over:\n" + self.report(), 240)
        self._wait_settled()

    def kill_daemon(self):
        host = self.random.choice(self.hosts)
        self.away.add(host.name)
        host.kill()
        host.start()
        self.away.discard(host.name)
        return "killed the daemon of " + host.name

    def cut_cable(self):
        host = self.random.choice(self.hosts)
        self.away.add(host.name)
        self.matrix.cable(host.name, there=False)
        self.lab.cut(host)
        time.sleep(self.random.choice((0.5, 8)))
        self.lab.mend(host)
        self.matrix.cable(host.name, there=True)
        self.away.discard(host.name)
        return "cut the cable of " + host.name

    def exchange_manager(self):
        host = self.random.choice(self.hosts)
        self.manager().docker("node", "demote", host.name)
        self._wait_manages(host, "false")
        self.manager().docker("node", "promote", host.name)
        self._wait_manages(host, "true")
        return "demoted and promoted " + host.name

    def _wait_manages(self, host, wanted):
        wait_until(lambda: host.docker("info", "--format", "{{.Swarm.ControlAvailable}}") == wanted,
                   "%s is a manager: %s" % (host.name, wanted), 60)

    def live(self, replacements, trouble_every):
        """Until so many tasks more have been replaced; something breaks after each `trouble_every` of them."""
        troubles = [self.kill_daemon, self.cut_cable, self.exchange_manager]
        until, next_trouble = self.replaced + replacements, self.replaced + trouble_every
        while self.replaced < until:
            self.replace_all()
            if self.replaced >= next_trouble:
                next_trouble += trouble_every
                what = troubles[(next_trouble // trouble_every) % len(troubles)]()
                self.say("%d tasks replaced, %d questions asked, %d unanswered; %s" % (
                    self.replaced, self.matrix.asked, len(self.matrix.lost), what))
                self._wait_settled()

    def spread_evenly(self):
        """The same number of tasks on each host as at first: counts of two moments can be compared."""
        for name in self.services:
            self.manager().docker("service", "scale", "--detach", name + "=0")
        wait_until(lambda: not self.places(), "no task runs", 120)
        for name in self.services:
            self.manager().docker("service", "scale", "--detach", "%s=%d" % (name, self.replicas))
        self._wait_settled()

    def ledgers(self):
        return {host.name: Ledger(host) for host in self.hosts}

    def report(self):
        """For the message of a failure: the tasks, the containers of each host, and the last events."""
        manager = self.manager()
        parts = [manager.docker("service", "ps", "--no-trunc", *self.services)]
        parts += [manager.docker("service", "inspect", "--format", "{{json .UpdateStatus}}", *self.services)]
        parts += [host.name + ":\n" + host.docker("ps", "--all") for host in self.hosts]
        return "\n".join(parts + [manager.skein("log", "tail", "--last", "150")])

    def ledgers_at_rest(self):
        """After the last removal is over: when nothing changes for some seconds."""
        for _ in range(30):
            before = self.ledgers()
            time.sleep(3)
            if not differences(before, self.ledgers()):
                return before
        raise AssertionError("the hosts do not come to rest")


GROWTH = {"descriptors": 16, "memory, MiB": 64, "disk but for the log, MiB": 8}  # caches and buffers that fill once


def differences(before, after):
    """What is not as it was, by host: {"node1 links": (4, 5)}; sizes may have grown by what GROWTH allows."""
    found = {}
    for host, ledger in before.items():
        found.update({"%s %s" % (host, what): (count, after[host].counts[what])
                      for what, count in ledger.counts.items() if after[host].counts[what] != count})
        found.update({"%s %s" % (host, what): (size, after[host].sizes[what])
                      for what, size in ledger.sizes.items() if after[host].sizes[what] > size + GROWTH[what]})
    return found
