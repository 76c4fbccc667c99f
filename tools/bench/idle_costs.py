#!/usr/bin/env python3
"""Memory and threads of an idle skeind and dockerd: outside a swarm, as its only manager, and with 100 tasks.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/idle_costs.py [skeind] [dockerd]     (default: both)

Helper processes count, containers do not. Other processes of the same programs share pages and lower the PSS, so stop
them first.
"""
import sys
import time

from daemons import KINDS, chosen, memory_and_threads
import lab

REST = 15  # seconds without a request before each reading, in which idle threads end
TASKS = 100


def read(name: str, what: str, daemon: lab.Daemon) -> None:
    time.sleep(REST)
    print("%-8s %-24s %.0f MiB, %d threads" % (name, what, *memory_and_threads(daemon)), flush=True)


def measure(name: str) -> None:
    with lab.Lab() as place:
        daemon = place.daemon(kind=KINDS[name]).start()
        read(name, "outside a swarm", daemon)
        daemon.swarm()
        read(name, "manager", daemon)
        daemon.create("web", "--replicas", str(TASKS))
        daemon.wait_running("web", TASKS, 120)
        read(name, "manager with %d tasks" % TASKS, daemon)


if __name__ == "__main__":
    for each in chosen(sys.argv[1:]):
        measure(each)
