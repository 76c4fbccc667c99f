#!/usr/bin/env python3
"""What the tasks of one node cost as their number grows.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/node_density.py TASKS...     (for example: 100 1000)

Each size gets a new manager. Each service has ten tasks, each with a volume and a secret; five services share an
overlay network. Nothing else may run meanwhile, because CPU time and kernel memory are those of the whole machine.
"""
import os
import sys
import time
from collections.abc import Callable
from pathlib import Path

from daemons import call, machine_cpu_seconds
import lab
from task_times import spec

REPLICAS = 10
SERVICES_OF_A_NETWORK = 5
SETTLE_SECONDS = 5  # the kernel frees namespaces and cgroups in the background
IDLE_SECONDS = 60 - SETTLE_SECONDS  # includes the periodic sweeps of the mesh
PATIENCE_SECONDS = 900


def kernel_mib() -> float:
    lines = (line.split() for line in Path("/proc/meminfo").read_text().splitlines())
    return sum(int(words[1]) for words in lines if words[0] in ("SUnreclaim:", "Percpu:")) / 1024


class Node:
    def __init__(self, daemon: lab.Daemon) -> None:
        self.daemon = daemon
        self.services: list[str] = []
        self.secret = call(daemon, "POST", "/secrets/create", {"Name": "key", "Data": "a2V5"})["ID"]

    def cpu_seconds(self) -> float:
        if not self.daemon.runs():
            return 0
        words = Path("/proc/%d/stat" % self.daemon.process.pid).read_text().split()
        return (int(words[13]) + int(words[14])) / os.sysconf("SC_CLK_TCK")

    def wait(self, condition: Callable[[], bool]) -> None:
        """Pauses for a twentieth of the time so far, so that asking takes little of the CPU time."""
        began = time.monotonic()
        while not condition():
            if time.monotonic() - began > PATIENCE_SECONDS:
                raise TimeoutError(self.daemon.log()[-2000:])
            time.sleep(0.05 + (time.monotonic() - began) / 20)

    def all_run(self) -> bool:
        services = call(self.daemon, "GET", "/services?status=1")
        return all(each["ServiceStatus"]["RunningTasks"] == REPLICAS for each in services)

    def add(self, tasks: int) -> None:
        for number in range(len(self.services), len(self.services) + tasks // REPLICAS):
            network = "net%d" % (number // SERVICES_OF_A_NETWORK)
            if number % SERVICES_OF_A_NETWORK == 0:
                call(self.daemon, "POST", "/networks/create", {"Name": network, "Driver": "overlay"})
            wanted = spec("s%d" % number, REPLICAS)
            wanted["TaskTemplate"]["Networks"] = [{"Target": network}]
            wanted["TaskTemplate"]["ContainerSpec"] |= {
                "Mounts": [{"Type": "volume", "Target": "/data"}],
                "Secrets": [{"SecretID": self.secret, "SecretName": "key",
                             "File": {"Name": "key", "UID": "0", "GID": "0", "Mode": 0o444}}]}
            self.services.append(call(self.daemon, "POST", "/services/create", wanted)["ID"])
        self.wait(self.all_run)

    def remove(self, tasks: int) -> None:
        for _ in range(tasks // REPLICAS):
            call(self.daemon, "DELETE", "/services/" + self.services.pop())
        self.wait(lambda: len(os.listdir(self.daemon.data_root + "/containers")) == len(self.services) * REPLICAS)

    def measure(self, what: str, work: Callable[[], object]) -> None:
        began, machine, own, memory = time.monotonic(), machine_cpu_seconds(), self.cpu_seconds(), kernel_mib()
        work()
        took = time.monotonic() - began
        time.sleep(SETTLE_SECONDS)
        print("%-28s %7.2f s; CPU %7.2f s, of that skeind %7.2f s; kernel %+6.0f MiB" % (
            what, took, machine_cpu_seconds() - machine, self.cpu_seconds() - own, kernel_mib() - memory), flush=True)


def main(tasks: int) -> None:
    with lab.Lab() as place:
        node = Node(place.daemon().start().swarm())
        node.measure("create %d tasks" % tasks, lambda: node.add(tasks))
        node.measure("idle", lambda: time.sleep(IDLE_SECONDS))
        node.measure("create ten more", lambda: node.add(REPLICAS))
        node.measure("remove those", lambda: node.remove(REPLICAS))
        node.daemon.stop()
        node.measure("start the daemon again", node.daemon.start)
        node.measure("remove all", lambda: node.remove(tasks))


if __name__ == "__main__":
    if not sys.argv[1:] or not all(word.isdigit() for word in sys.argv[1:]):
        sys.exit(__doc__)
    for each in sys.argv[1:]:
        main(int(each))
