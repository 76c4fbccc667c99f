#!/usr/bin/env python3
"""CPU time of skeind while it collects figures: without containers, with 100 tasks, and with a scrape every 15 s.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/figure_costs.py [SECONDS]     (of each reading; default: 60)

A reading is all that the daemon does meanwhile, so it is an upper bound for the cost of collecting.
"""
import ctypes
import sys
import time

from daemons import KINDS
import lab

TASKS = 100
SCRAPE_EVERY = 15


def cpu_seconds(daemon: lab.Daemon) -> float:
    """Of all its threads, including those that have ended."""
    clock = ctypes.c_int()
    ctypes.CDLL(None).clock_getcpuclockid(daemon.process.pid, ctypes.byref(clock))
    return time.clock_gettime(clock.value)


def read(what: str, daemon: lab.Daemon, seconds: int, scrapes: bool = False) -> None:
    began, used = time.monotonic(), cpu_seconds(daemon)
    for _ in range(seconds // SCRAPE_EVERY):
        if scrapes:
            assert daemon.curl("--fail", "http://127.0.0.1:9323/metrics")[0] == 0
        time.sleep(SCRAPE_EVERY - 0.1)
    share = (cpu_seconds(daemon) - used) / (time.monotonic() - began)
    print("%-40s %.3f %% of a core" % (what, share * 100), flush=True)


def measure(seconds: int) -> None:
    with lab.Lab() as place:
        daemon = place.daemon(flags=["--metrics-addr", "127.0.0.1:9323"], kind=KINDS["skeind"]).start()
        read("no containers, outside a swarm", daemon, seconds)
        daemon.swarm()
        read("no containers, manager", daemon, seconds)
        daemon.create("web", "--replicas", str(TASKS))
        daemon.wait_running("web", TASKS, 300)
        time.sleep(5)
        read("%d tasks" % TASKS, daemon, seconds)
        read("%d tasks, scraped every %d s" % (TASKS, SCRAPE_EVERY), daemon, seconds, scrapes=True)


if __name__ == "__main__":
    measure(int(sys.argv[1]) if len(sys.argv) > 1 else 60)
