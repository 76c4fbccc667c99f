#!/usr/bin/env python3
"""Three real managers with simulated workers, each of which has a real TLS session, and 100 tasks for each worker.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/cluster_size.py WORKERS...     (for example: 100 1000)

Each service has 50 tasks and an overlay network of its own. A step ends when the workers run the right tasks and the
leader's API says so. With several sizes, it ends with the ratios of the managers' CPU times: as measured, and
at equal speed, for which each is divided by the time of a reference loop during that step (cpu_speed.py).
A third ratio adds deferred work, such as moving the journal into LMDB: a long step contains most of its own, and a
short one does not. It is the CPU time of the pause after the step, less that of the pause after idling.
A size like 10x100 runs ten clusters at once and adds their CPU times. Together they have as many workers and tasks
as one cluster of size 1000.
Needs the target skein_simulated_workers, which shares the machine with the managers.
SKEIN_TASKS_OF_A_WORKER sets another number of tasks. SKEIN_CPU_PERCENT lets the managers run for only that share of
the time during the change of leader.
"""
import concurrent.futures
import contextlib
import itertools
import json
import multiprocessing
import os
import re
import resource
import signal
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

import cpu_speed
from daemons import call, start_managers
import lab
import takeover_times

TASKS_OF_A_WORKER = int(os.environ.get("SKEIN_TASKS_OF_A_WORKER", "100"))
CPU_PERCENT = int(os.environ.get("SKEIN_CPU_PERCENT", "0"))
REPLICAS = 50
STEP_SECONDS = 1800
IDLE_SECONDS = 10
SETTLE_SECONDS = 32  # before a step: the last one's work ends, and actors release their tasks, at every size


def spread_over_addresses(netns: str) -> None:
    """A manager limits the handshakes of one address that are under way. Real workers have an address each."""
    addresses = ["10.77.0.%d" % host for host in range(100, 132)]
    subprocess.run(["ip", "-n", netns, "-batch", "-"], check=True, text=True,
                   input="".join("address add %s/24 dev eth0\n" % each for each in addresses))
    rule = "oif eth0 snat to numgen inc mod %d map { %s }" % (
        len(addresses), ", ".join("%d: %s" % pair for pair in enumerate(addresses)))
    subprocess.run(["nsenter", "--net=/run/netns/" + netns, "nft", "-f", "-"], check=True, text=True,
                   input="table ip workers { chain out { type nat hook postrouting priority 100; %s; }; }\n" % rule)


class Workers:
    def __init__(self, place: lab.Lab, leader: lab.Daemon) -> None:
        self.netns = place.outside()
        spread_over_addresses(self.netns)
        token = leader.docker("swarm", "join-token", "-q", "worker")
        self.process = subprocess.Popen(
            ["nsenter", "--net=/run/netns/" + self.netns, lab.binary("../tools/load/skein_simulated_workers"),
             leader.address + ":2377", token, "0"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        if not self.process.stdout or self.process.stdout.readline() != "ready\n":
            raise RuntimeError("the workers have not started")

    def ask(self, line: str = "count") -> list[int]:
        assert self.process.stdin and self.process.stdout
        print(line, file=self.process.stdin, flush=True)
        if not (answer := self.process.stdout.readline()):
            raise RuntimeError("the workers have ended")
        return [int(word) for word in answer.split()]

    def bytes_received(self) -> int:
        link = json.loads(subprocess.check_output(["ip", "-n", self.netns, "-s", "-j", "link", "show", "eth0"]))
        return int(link[0]["stats64"]["rx"]["bytes"])

    def close(self) -> None:
        self.process.communicate(timeout=60)


def spec(number: int, force: int) -> dict[str, Any]:
    return {"Name": "s%d" % number, "Mode": {"Replicated": {"Replicas": REPLICAS}},
            "TaskTemplate": {"ContainerSpec": {"Image": "skein/whoami:1"}, "ForceUpdate": force,
                             "Networks": [{"Target": "n%d" % number}]},
            "UpdateConfig": {"Parallelism": 10, "Monitor": 1000000}}


def anonymous_mib(daemon: lab.Daemon) -> int:
    with open("/proc/%d/status" % daemon.process.pid, encoding="ascii") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("RssAnon:")) // 1024


def poll(condition: Callable[[], object]) -> None:
    began = time.monotonic()
    while not condition():
        if time.monotonic() - began > STEP_SECONDS:
            raise TimeoutError("a step has not ended within %d s" % STEP_SECONDS)
        time.sleep(max(0.02, 0.02 * (time.monotonic() - began)))


@contextlib.contextmanager
def limited_cpu(pid: int) -> Iterator[None]:
    """Stops the process for the rest of each 20 ms."""
    ended = threading.Event()

    def limit() -> None:
        while not ended.wait(0.0002 * CPU_PERCENT):
            os.kill(pid, signal.SIGSTOP)
            time.sleep(0.0002 * (100 - CPU_PERCENT))
            os.kill(pid, signal.SIGCONT)

    thread = threading.Thread(target=limit)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


class Cluster:
    def __init__(self, managers: list[lab.Daemon], workers: Workers, size: int) -> None:
        self.managers, self.leader, self.workers, self.size = managers, managers[0], workers, size
        self.tasks = size * TASKS_OF_A_WORKER
        self.costs: dict[str, float] = {}  # CPU time by step; the leader's, unless it names a follower
        self.last_step: tuple[str, float] | None = None  # its name, and the leader's total CPU time at its end
        self.pause_costs: dict[str, float] = {}  # by the step before the pause
        self.wait_for_others: Callable[[], object] = lambda: None

    def settle(self) -> None:
        """Pauses between two steps, and notes the leader's CPU time since the end of the first."""
        self.wait_for_others()
        time.sleep(SETTLE_SECONDS)
        if self.last_step:
            name, cpu = self.last_step
            self.pause_costs[name] = takeover_times.cpu(self.leader.process) - cpu

    def add_deferred_work(self) -> None:
        self.settle()
        idle = self.pause_costs.pop("idle")
        for name, seconds in self.pause_costs.items():
            self.costs[name + ", with deferred work"] = self.costs[name] + seconds - idle
            print("%5d workers, after %-26s leader: %5.2f s of CPU more than the %.2f s after idling" % (
                self.size, name + ":", seconds - idle, idle), flush=True)

    @contextlib.contextmanager
    def step(self, name: str) -> Iterator[None]:
        self.settle()
        cpu = {each: takeover_times.cpu(each.process) for each in self.managers}
        received, began = self.workers.bytes_received(), time.monotonic()
        with cpu_speed.sampled() as samples:
            yield
        reference = statistics.harmonic_mean(samples)  # the work of a period is proportional to its speed
        seconds, used = time.monotonic() - began, takeover_times.cpu(self.leader.process) - cpu[self.leader]
        self.costs[name] = used
        self.last_step = name, cpu[self.leader] + used
        self.costs[name + ", at equal speed"] = used / reference
        follower = next(each for each in self.managers if each is not self.leader)
        self.costs[name + ", a follower"] = takeover_times.cpu(follower.process) - cpu[follower]
        print("%5d workers, %-26s %7.2f s; leader: %6.2f s of CPU, %5d MiB; %6.0f kB to each worker; loop: %3.0f us" % (
            self.size, name + ":", seconds, used, anonymous_mib(self.leader),
            (self.workers.bytes_received() - received) / self.size / 1000, reference * 1e6), flush=True)

    def for_each_service(self, work: Callable[[int], None]) -> None:
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(work, range(self.tasks // REPLICAS)))

    def wait_until_running(self, expected: list[int]) -> None:
        def is_logged() -> bool:
            services = call(self.leader, "GET", "/services?status=1")
            return all(each["ServiceStatus"]["RunningTasks"] == REPLICAS for each in services)
        poll(lambda: self.workers.ask()[:2] == expected and is_logged())

    def ready_nodes(self) -> int:
        return sum(node["Status"]["State"] == "ready" for node in call(self.leader, "GET", "/nodes"))

    def create(self, number: int) -> None:
        call(self.leader, "POST", "/networks/create", {"Name": "n%d" % number, "Driver": "overlay"})
        call(self.leader, "POST", "/services/create", spec(number, 0))

    def update(self, number: int) -> None:
        version = call(self.leader, "GET", "/services/s%d" % number)["Version"]["Index"]
        call(self.leader, "POST", "/services/s%d/update?version=%d" % (number, version), spec(number, 1))

    def measure(self) -> None:
        with self.step("join"):
            self.workers.ask("join %d" % self.size)
            poll(lambda: self.workers.ask()[2] >= self.size)
            poll(lambda: self.ready_nodes() == self.size + len(self.managers))
        with self.step("idle"):
            time.sleep(IDLE_SECONDS)
        with self.step("place all tasks"):
            self.for_each_service(self.create)
            self.wait_until_running([self.tasks, 0])
        with self.step("update all tasks"):
            self.for_each_service(self.update)
            self.wait_until_running([0, self.tasks])
        with self.step("replace a tenth of them"):
            self.workers.ask("replace %d" % (self.size // 10))
            self.wait_until_running([0, self.tasks])
        sessions = self.workers.ask()[2]
        with self.step("kill the leader"), contextlib.ExitStack() as limits:
            self.managers.remove(self.leader)
            for each in self.managers if CPU_PERCENT else []:
                limits.enter_context(limited_cpu(each.process.pid))
            self.leader.kill()
            takeover_times.write(self.managers[0])
            self.leader = takeover_times.leader_of(self.managers)
            poll(lambda: self.workers.ask()[2] >= sessions + self.size)
            self.wait_until_running([0, self.tasks])
        terms = sum(each.log().count("leader: term started") for each in self.managers)
        down = sum(each.log().count("status=down") for each in self.managers)
        ended = sum(each.log().count("nodes: session ended") for each in self.managers)
        print("terms since: %d; nodes counted as down, the killed one included: %d; sessions that ended: %d" % (
            terms, down, ended))


def measure(size: int, barrier: threading.Barrier) -> dict[str, float]:
    with lab.Lab() as place:
        managers = start_managers(place, "skeind", 3)
        for each in managers:
            managers[0].docker("node", "update", "--availability", "drain", each.name)
        with contextlib.closing(Workers(place, managers[0])) as workers:
            cluster = Cluster(managers, workers, size)
            cluster.wait_for_others = barrier.wait
            cluster.measure()
            cluster.add_deferred_work()
            barrier.wait()
            return cluster.costs


def measure_at_once(size: str) -> dict[str, float]:
    count, _, workers = size.rpartition("x")
    clusters = int(count or 1)
    with multiprocessing.Manager() as shared, concurrent.futures.ProcessPoolExecutor(clusters) as pool:
        barrier = shared.Barrier(clusters)  # type: ignore[attr-defined]  # missing in mypy's stubs
        runs = [pool.submit(measure, int(workers), barrier) for _ in range(clusters)]
        try:
            results = [run.result() for run in concurrent.futures.as_completed(runs)]
        finally:
            barrier.abort()
    return {step: sum(each[step] for each in results) for step in results[0]}


def raise_file_limit() -> None:
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))


def compare(sizes: list[str]) -> None:
    for (few, small), (many, large) in itertools.pairwise([(size, measure_at_once(size)) for size in sizes]):
        for step, seconds in large.items():
            print("%s to %s workers, %-45s %5.2f times the CPU" % (
                few, many, step + ":", seconds / max(small[step], 0.01)))


if __name__ == "__main__":
    if not sys.argv[1:] or not all(re.fullmatch(r"([1-9]\d*x)?\d+", word) for word in sys.argv[1:]):
        sys.exit(__doc__)
    raise_file_limit()
    compare(sys.argv[1:])
