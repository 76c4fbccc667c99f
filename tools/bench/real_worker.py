#!/usr/bin/env python3
"""What a real worker of a large cluster spends on its overlay networks.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/real_worker.py [--workers N] [--local N] [--publish] SERVICES...

The services are those of simulated_cluster.py: each has 50 tasks and an overlay network. With --publish, each also has
a published port. One of the workers is real; with 50 workers, it has one task of each service. With --local, only that
many services have tasks there. CPU time is that of its daemon and its network proxy. Needs the target
skein_simulated_workers. Each simulated worker is told all tasks with a port, so use few of them with many services.
"""
import argparse
import contextlib
import re
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from daemons import call
import lab
import simulated_cluster
from simulated_cluster import REPLICAS, Workers

SETTLE_SECONDS = 3
IDLE_SECONDS = 60 - SETTLE_SECONDS  # includes two periodic sweeps of the mesh
REMOTE_TASKS = 20
PROBLEMS_SHOWN = 5
CHANGE_PAUSE_SECONDS = 1
TICKS_A_SECOND = 100  # of /proc


def cpu_seconds(worker: lab.Daemon) -> float:
    ticks = 0
    for pid in subprocess.check_output(["ip", "netns", "pids", worker.netns], text=True).split():
        with contextlib.suppress(OSError):  # it has ended
            if Path("/proc", pid, "exe").readlink().name == "skeind":
                ticks += sum(map(int, Path("/proc", pid, "stat").read_text().rpartition(")")[2].split()[11:13]))
    return ticks / TICKS_A_SECOND


class Bench:
    def __init__(self, manager: lab.Daemon, worker: lab.Daemon, services: int, options: argparse.Namespace) -> None:
        self.manager, self.worker, self.services, self.options = manager, worker, services, options
        self.elsewhere = {"Constraints": ["node.hostname!=" + worker.name]}

    def measure(self, what: str, work: Callable[[], object]) -> None:
        began, cpu = time.monotonic(), cpu_seconds(self.worker)
        work()
        took = time.monotonic() - began
        time.sleep(SETTLE_SECONDS)
        used, mib = cpu_seconds(self.worker) - cpu, simulated_cluster.anonymous_mib(self.worker)
        print("%4d services, %-30s %7.2f s; CPU %6.2f s; %4d MiB" % (self.services, what + ":", took, used, mib),
              flush=True)

    def spec(self, number: int, force: int = 0) -> dict[str, Any]:
        spec = simulated_cluster.spec(number, force)
        spec["EndpointSpec"] = {"Ports": [{"TargetPort": 80}] * self.options.publish}
        if self.options.local is not None and number >= self.options.local:
            spec["TaskTemplate"]["Placement"] = self.elsewhere
        return spec

    def wait_for_services(self, count: int, condition: Callable[[dict[str, Any]], object]) -> None:
        path = "/services?status=1"
        simulated_cluster.poll(lambda: len(list(filter(condition, call(self.manager, "GET", path)))) == count)

    def place(self) -> None:
        for number in range(self.services):
            call(self.manager, "POST", "/networks/create", {"Name": "n%d" % number, "Driver": "overlay"})
            call(self.manager, "POST", "/services/create", self.spec(number))
        self.wait_for_services(self.services, lambda each: each["ServiceStatus"]["RunningTasks"] == REPLICAS)

    def add_remote_tasks(self) -> None:
        """Adds tasks of one network to the simulated workers, one at a time, and removes them."""
        spec = self.spec(0)
        spec.update(Name="remote", Mode={"Replicated": {"Replicas": 1}})
        spec["TaskTemplate"]["Placement"] = self.elsewhere
        call(self.manager, "POST", "/services/create", spec)
        for replicas in range(2, REMOTE_TASKS + 1):
            time.sleep(CHANGE_PAUSE_SECONDS)
            self.manager.docker("service", "scale", "--detach", "remote=%d" % replicas)
        time.sleep(CHANGE_PAUSE_SECONDS)
        call(self.manager, "DELETE", "/services/remote")

    def update(self, numbers: range) -> None:
        for number in numbers:
            version = call(self.manager, "GET", "/services/s%d" % number)["Version"]["Index"]
            call(self.manager, "POST", "/services/s%d/update?version=%d" % (number, version), self.spec(number, 1))
        self.wait_for_services(numbers.stop, lambda each: each.get("UpdateStatus", {}).get("State") == "completed")

    def run(self) -> None:
        self.measure("place all tasks", self.place)
        self.measure("idle", lambda: time.sleep(IDLE_SECONDS))
        self.measure("add %d tasks to other nodes" % REMOTE_TASKS, self.add_remote_tasks)
        self.measure("update one service", lambda: self.update(range(1)))
        self.measure("update the others", lambda: self.update(range(1, self.services)))
        for problem in re.findall(r"warn\w* mesh: .*", self.worker.log())[:PROBLEMS_SHOWN]:
            print(problem)


def main(services: int, options: argparse.Namespace) -> None:
    with lab.Lab() as place:
        manager, worker = place.swarm(workers=1)
        manager.docker("node", "update", "--availability", "drain", manager.name)
        with contextlib.closing(Workers(place, manager)) as simulated:
            simulated.ask("join %d" % (options.workers - 1))
            simulated_cluster.poll(lambda: simulated.ask()[2] >= options.workers - 1)
            Bench(manager, worker, services, options).run()


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--workers", type=int, default=REPLICAS)
    parser.add_argument("--local", type=int)
    parser.add_argument("--publish", action="store_true")
    parser.add_argument("services", type=int, nargs="+")
    arguments = parser.parse_args()
    simulated_cluster.raise_file_limit()
    for size in arguments.services:
        main(size, arguments)
