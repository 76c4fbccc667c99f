#!/usr/bin/env python3
"""How the cost of a cluster grows with its size: three managers, simulated workers, and 100 tasks for each worker.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/cluster_size.py WORKERS [MORE_WORKERS]     (for example: 100 1000)

A step ends when the workers run the right tasks and the leader's API says so. With two sizes, there are as many small
clusters as make up the large one, because one short step varies too much. All exist at once, and take each step in
turn, with the large one in the middle. So both sizes do the same work, in the same minutes, beside the same idle ones.

It prints each leader's CPU time beside that of a reference loop, which shows how much the machine's speed has varied.
It ends with the ratios of the large leader's CPU time to the mean of the small ones: as measured, and at equal speed,
for which the CPU time of each 50 ms is divided by the time of the loop at that moment (cpu_speed.py).
A third ratio adds deferred work, such as moving the journal into LMDB: a long step contains most of its own, and a
short one does not. It is the CPU time of the pause after the step, less that of the pause after idling.
SKEIN_CPU_PERCENT lets the managers run for only that share of the time during the change of leader.
"""
import concurrent.futures
import contextlib
import dataclasses
import multiprocessing
import os
import signal
import statistics
import sys
import threading
import time
from collections.abc import Iterator
from multiprocessing.managers import SyncManager

import cpu_speed
from daemons import start_managers
import lab
from simulated_cluster import STEP_SECONDS, Cluster, Workers, anonymous_mib, poll, raise_file_limit
import takeover_times

CPU_PERCENT = int(os.environ.get("SKEIN_CPU_PERCENT", "0"))
IDLE = "idle"
IDLE_SECONDS = 10
SETTLE_SECONDS = 32  # after a step: its work ends, and actors release their tasks, at every size
MOST_SMALL_CLUSTERS = 10


@dataclasses.dataclass
class Cost:
    """Of one step. CPU times are in seconds, and the leader's unless the name says otherwise."""
    seconds: float
    cpu: float
    follower_cpu: float
    loops: float  # `cpu`, in runs of the reference loop
    mib: float
    bytes_to_a_worker: float
    pause_cpu: float = 0

    def loop_microseconds(self) -> float:
        return 1e6 * self.cpu / self.loops


Costs = dict[str, Cost]  # by step


class Turns:
    """Lets the processes of the clusters act one after another, in the order of their numbers."""

    def __init__(self, shared: SyncManager, count: int) -> None:
        self.may_act = [shared.Semaphore(int(number == 0)) for number in range(count)]
        self.failed = shared.Event()

    @contextlib.contextmanager
    def of(self, number: int) -> Iterator[None]:
        for _ in range(STEP_SECONDS * len(self.may_act)):
            if self.failed.is_set():
                break
            if self.may_act[number].acquire(timeout=1):
                yield
                self.may_act[(number + 1) % len(self.may_act)].release()
                return
        raise RuntimeError("another cluster has not ended its step")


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


class Steps:
    def __init__(self, cluster: Cluster, turns: Turns, number: int) -> None:
        self.cluster, self.turns, self.number = cluster, turns, number
        self.costs: Costs = {}

    @contextlib.contextmanager
    def measured(self, name: str) -> Iterator[None]:
        cluster = self.cluster
        before = {each: takeover_times.cpu(each.process) for each in cluster.managers}
        received, began = cluster.workers.bytes_received(), time.monotonic()
        with cpu_speed.sampled([each.process.pid for each in cluster.managers]) as samples:
            yield
        seconds = time.monotonic() - began
        used = {each: takeover_times.cpu(each.process) - before[each] for each in cluster.managers}
        self.costs[name] = Cost(
            seconds=seconds, cpu=used.pop(cluster.leader), follower_cpu=statistics.mean(used.values()),
            loops=cpu_speed.in_loops(samples, cluster.leader.process.pid), mib=anonymous_mib(cluster.leader),
            bytes_to_a_worker=(cluster.workers.bytes_received() - received) / cluster.size)

    def pause_after(self, name: str) -> None:
        before = takeover_times.cpu(self.cluster.leader.process)
        time.sleep(SETTLE_SECONDS)
        self.costs[name].pause_cpu = takeover_times.cpu(self.cluster.leader.process) - before

    @contextlib.contextmanager
    def step(self, name: str) -> Iterator[None]:
        with self.turns.of(self.number), self.measured(name):
            yield
        self.pause_after(name)

    def wait_for_others(self) -> None:
        """Until all have ended the pause after their last step."""
        for _ in range(2):
            with self.turns.of(self.number):
                pass

    def change_the_leader(self) -> None:
        cluster = self.cluster
        sessions = cluster.workers.ask()[2]
        with self.step("kill the leader"), contextlib.ExitStack() as limits:
            cluster.managers.remove(cluster.leader)
            for each in cluster.managers if CPU_PERCENT else []:
                limits.enter_context(limited_cpu(each.process.pid))
            cluster.leader.kill()
            takeover_times.write(cluster.managers[0])
            cluster.leader = takeover_times.leader_of(cluster.managers)
            poll(lambda: cluster.workers.ask()[2] >= sessions + cluster.size)
            cluster.wait_until_running([0, cluster.tasks])
        counts = [sum(each.log().count(text) for each in cluster.managers)
                  for text in ("leader: term started", "status=down", "nodes: session ended")]
        print("%5d workers, terms since: %d; nodes counted as down, the killed one included: %d; "
              "sessions that ended: %d" % (cluster.size, *counts), flush=True)

    def take_all(self) -> Costs:
        cluster = self.cluster
        self.wait_for_others()
        with self.step("join"):
            cluster.workers.ask("join %d" % cluster.size)
            poll(lambda: cluster.workers.ask()[2] >= cluster.size)
            poll(lambda: cluster.ready_nodes() == cluster.size + len(cluster.managers))
        self.wait_for_others()
        with self.measured(IDLE):
            time.sleep(IDLE_SECONDS)
        self.pause_after(IDLE)
        with self.step("place all tasks"):
            cluster.for_each_service(cluster.create)
            cluster.wait_until_running([cluster.tasks, 0])
        with self.step("update all tasks"):
            cluster.for_each_service(cluster.update)
            cluster.wait_until_running([0, cluster.tasks])
        with self.step("replace a tenth of the workers"):
            cluster.workers.ask("replace %d" % (cluster.size // 10))
            cluster.wait_until_running([0, cluster.tasks])
        self.change_the_leader()
        self.wait_for_others()
        return self.costs


def measure(size: int, turns: Turns, number: int) -> Costs:
    with lab.Lab() as place:
        with turns.of(number):
            managers = start_managers(place, "skeind", 3)
            for each in managers:
                managers[0].docker("node", "update", "--availability", "drain", each.name)
        with contextlib.closing(Workers(place, managers[0])) as workers:
            return Steps(Cluster(managers, workers, size), turns, number).take_all()


def measure_in_turns(sizes: list[int]) -> list[Costs]:
    with multiprocessing.Manager() as shared, concurrent.futures.ProcessPoolExecutor(len(sizes)) as pool:
        turns = Turns(shared, len(sizes))
        runs = [pool.submit(measure, size, turns, number) for number, size in enumerate(sizes)]
        try:
            for run in concurrent.futures.as_completed(runs):
                run.result()
        finally:
            turns.failed.set()
        return [run.result() for run in runs]


def mean_of(clusters: list[Costs]) -> Costs:
    def mean(step: str) -> Cost:
        rows = [dataclasses.astuple(each[step]) for each in clusters]
        return Cost(*[statistics.fmean(column) for column in zip(*rows, strict=True)])

    return {step: mean(step) for step in clusters[0]}


def print_costs(size: int, costs: Costs) -> None:
    for step, cost in costs.items():
        print("%5d workers, %-31s %6.2f s; leader: %5.2f s of CPU, %5.2f s in the pause, %4.0f MiB; "
              "%5.0f kB to each worker; loop: %3.0f us" % (
                  size, step + ":", cost.seconds, cost.cpu, cost.pause_cpu, cost.mib, cost.bytes_to_a_worker / 1000,
                  cost.loop_microseconds()))


def print_ratios(small: Costs, large: Costs) -> None:
    def figures(costs: Costs, step: str) -> list[float]:
        cost = costs[step]
        return [cost.seconds, cost.cpu, cost.loops,
                cost.cpu + cost.pause_cpu - costs[IDLE].pause_cpu, cost.follower_cpu]

    print("%-31s %6s %6s %15s %19s %11s" % ("ratios", "time", "CPU", "at equal speed", "with deferred work",
                                            "a follower"))
    for step in large:
        ratios = [many / max(few, 0.01) for few, many in zip(figures(small, step), figures(large, step), strict=True)]
        print("%-31s" % step, "%6.1f %6.1f %15.1f %19.1f %11.1f" % tuple(ratios))


def print_turns(clusters: list[Costs]) -> None:
    print("in the order of the turns: the leader's CPU time in s / that of the loop in us")
    for step in clusters[0]:
        cells = ["%.2f/%.0f" % (each[step].cpu, each[step].loop_microseconds()) for each in clusters]
        print("%-31s" % step, *cells)


def compare(few: int, many: int) -> None:
    count = min(max(many // few, 1), MOST_SMALL_CLUSTERS)
    middle = count // 2
    clusters = measure_in_turns([few] * middle + [many] + [few] * (count - middle))
    print_turns(clusters)
    large = clusters.pop(middle)
    print_costs(few, mean_of(clusters))
    print_costs(many, large)
    print_ratios(mean_of(clusters), large)


def main(words: list[str]) -> None:
    if len(words) not in (1, 2) or not all(word.isdecimal() and int(word) > 0 for word in words):
        sys.exit(__doc__)
    raise_file_limit()
    sizes = sorted(map(int, words))
    if len(sizes) == 2:
        compare(*sizes)
    else:
        print_costs(sizes[0], measure_in_turns(sizes)[0])


if __name__ == "__main__":
    main(sys.argv[1:])
