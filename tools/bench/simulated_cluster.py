"""A cluster of real managers and simulated workers, each of which has a real TLS session, and services for it.

Each service has 50 tasks and an overlay network of its own. Needs the target skein_simulated_workers.
SKEIN_TASKS_OF_A_WORKER sets another number of tasks than 100 for each worker.
"""
import concurrent.futures
import json
import os
import resource
import subprocess
import time
from collections.abc import Callable
from typing import Any

from daemons import call
import lab

TASKS_OF_A_WORKER = int(os.environ.get("SKEIN_TASKS_OF_A_WORKER", "100"))
REPLICAS = 50
STEP_SECONDS = 1800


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


def raise_file_limit() -> None:
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))


class Cluster:
    def __init__(self, managers: list[lab.Daemon], workers: Workers, size: int) -> None:
        self.managers, self.leader, self.workers, self.size = managers, managers[0], workers, size
        self.tasks = size * TASKS_OF_A_WORKER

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
