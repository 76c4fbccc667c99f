#!/usr/bin/env python3
"""Everyday commands on one manager with the simulated workers, services and networks of simulated_cluster.py.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/size_commands.py WORKERS...     (for example: 100 1000)

Prints median (min - max) of three, with the client's start. Then it times, once each, an update and a job with ten
tasks for each worker. Needs the target skein_simulated_workers.
"""
import contextlib
import sys
import time
import timeit
from functools import partial

from daemons import report
import lab
from simulated_cluster import Cluster, Workers, poll, raise_file_limit

SETTLE_SECONDS = 7  # before a step, so that the last one's work ends
METRICS = "127.0.0.1:9323"
COMMANDS = ("docker node ls", "docker service ls", "docker service ps s5", "docker stack ps small",
            "docker network inspect n5", "docker network prune -f", "skein status", "skein why s5",
            "skein service ls --at 5s", "curl http://%s/metrics" % METRICS)


def run(manager: lab.Daemon, command: str) -> None:
    program, *words = command.split()
    if program != "curl":
        getattr(manager, program)(*words)
    elif manager.curl("--fail", *words)[0] != 0:
        raise RuntimeError(command + " has failed")


def measure_large_service(manager: lab.Daemon, size: int) -> None:
    def has_all(name: str, count: str) -> bool:
        found = manager.get('/services?status=1&filters={"name":["%s"]}' % name)
        return bool(found[0]["ServiceStatus"][count] == 10 * size)

    def update() -> None:
        manager.docker("service", "update", "-d", "--no-resolve-image", "--force", "large")
        poll(lambda: manager.get("/services/large").get("UpdateStatus", {}).get("State") == "completed")

    def job() -> None:
        manager.create("job", *replicas, "--mode", "replicated-job", "--max-concurrent", "20")
        poll(lambda: has_all("job", "CompletedTasks"))

    replicas = ("--replicas", str(10 * size))
    manager.create("large", *replicas, "--update-parallelism", "20", "--update-monitor", "1ms")
    poll(lambda: has_all("large", "RunningTasks"))
    report(str(size), "update, 20 at a time", [timeit.timeit(update, number=1)])
    report(str(size), "job, 20 at a time", [timeit.timeit(job, number=1)])
    manager.create("nowhere", *replicas, "--constraint", "node.labels.missing==yes")
    time.sleep(SETTLE_SECONDS)
    report(str(size), "update beside as many tasks without a node", [timeit.timeit(update, number=1)])


def measure(size: int) -> None:
    with lab.Lab() as place:
        manager = place.host(flags=["--metrics-addr", METRICS]).start()
        manager.docker("swarm", "init", "--advertise-addr", manager.address, "--availability", "drain")
        with contextlib.closing(Workers(place, manager)) as workers:
            cluster = Cluster([manager], workers, size)
            workers.ask("join %d" % size)
            poll(lambda: cluster.ready_nodes() == size + 1)
            cluster.for_each_service(cluster.create)
            cluster.wait_until_running([cluster.tasks, 0])
            manager.create("small_web", "--label", "com.docker.stack.namespace=small")
            time.sleep(SETTLE_SECONDS)
            for command in COMMANDS:
                report(str(size), command, timeit.repeat(partial(run, manager, command), repeat=3, number=1))
            measure_large_service(manager, size)


if __name__ == "__main__":
    if not sys.argv[1:] or not all(word.isdigit() for word in sys.argv[1:]):
        sys.exit(__doc__)
    raise_file_limit()
    for word in sys.argv[1:]:
        measure(int(word))
