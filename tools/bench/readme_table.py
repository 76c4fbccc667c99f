#!/usr/bin/env python3
"""Prints Skein beside dockerd and Nomad, as far as these are installed. The README has some of these rows.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/readme_table.py [ROUNDS]     (default: 3, about ten minutes)

The systems take turns in each round, and a cell is the median. Nothing else may run meanwhile, because CPU time is that
of the whole machine. Nomad must be on PATH, and is measured in the rows of command_rates.py only.
"""
import collections
import shutil
import statistics
import sys
import time

from daemons import KINDS, machine_cpu_seconds, memory_and_threads, start_managers, wait_for
import command_rates
import lab
import old_engine
import takeover_times
import task_times

TITLES = {"skeind": "Skein", "dockerd": "Docker Swarm", "nomad": "Nomad"}
SETTLE_SECONDS = 3


def tasks(name: str) -> dict[str, float]:
    with lab.Lab() as place:
        daemon = place.daemon(kind=KINDS[name]).start().swarm()
        bench = task_times.Bench(daemon)
        for service in ("first", "second"):
            one = bench.create(service, 1)
            bench.remove(service)
        cpu = machine_cpu_seconds()
        many = bench.create("many", task_times.MANY)
        cpu = machine_cpu_seconds() - cpu
        time.sleep(SETTLE_SECONDS)
        return {"start a service with 1 task, s": one, "start a service with 100 tasks, s": many,
                "CPU time for these, s": cpu, "memory of a manager with these, MiB": memory_and_threads(daemon)[0]}


def failures(name: str) -> dict[str, float]:
    with lab.Lab() as place:
        leader, other, _ = managers = start_managers(place, name, 3)
        worker = place.host(kind=KINDS[name]).start()
        worker.join(leader)
        for host in managers + [worker]:
            host.docker("load", "-i", lab.binary("whoami.tar"))
        wait_for(lambda: [row[0] for row in leader.nodes().values()] == ["Ready"] * 4, "all nodes are ready")
        leader.create("web", "--replicas", "8", "--restart-delay", "0s")
        leader.wait_running("web", 8, 120)
        lost, began = worker.docker("info", "-f", "{{.Swarm.NodeID}}"), time.monotonic()
        place.cut(worker)
        wait_for(lambda: sum(task["NodeID"] != lost for task in leader.tasks("web")) == 8, "the tasks run elsewhere")
        replaced, began = time.monotonic() - began, time.monotonic()
        leader.kill()
        return {"worker unplugged, until its tasks run on other nodes, s": replaced,
                "leader killed, until another manager accepts a command, s": takeover_times.write(other) - began}


def cell(values: list[float]) -> str:
    if not values:
        return ""
    median = statistics.median(values)
    return "{:,.0f}".format(median) if median >= 10 else "%.2g" % median


def main(rounds: int) -> None:
    installed = {"skeind": True, "dockerd": old_engine.engine_kind() is not lab.Daemon, "nomad": shutil.which("nomad")}
    names = [name for name, is_there in installed.items() if is_there]
    rows: dict[str, dict[str, list[float]]] = collections.defaultdict(lambda: collections.defaultdict(list))
    for number in range(rounds):
        cells = [(row, name, value) for name in names if name != "nomad"
                 for part in (tasks, failures) for row, value in part(name).items()]
        cells += [(row, name, rates[name]) for row, rates in command_rates.one_round(names).items() for name in names]
        for row, name, value in cells:
            rows[row][name].append(value)
            print("round %d, %s, %s: %.3f" % (number + 1, name, row, value), file=sys.stderr, flush=True)
    print("| | %s |\n|---%s|" % (" | ".join(TITLES[name] for name in names), "|---" * len(names)))
    for row, values in rows.items():
        print("| %s | %s |" % (row, " | ".join(cell(values[name]) for name in names)))


if __name__ == "__main__":
    if not all(word.isdigit() for word in sys.argv[1:]):
        sys.exit(__doc__)
    main(int(sys.argv[1]) if sys.argv[1:] else 3)
