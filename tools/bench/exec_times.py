#!/usr/bin/env python3
"""Measures `docker exec` into one task: on its own node, on the leader, and on another manager.

usage: SKEIN_BUILD_DIR=build exec_times.py
"""
import os
import statistics
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "tests", "integration"))
import shell_image
from lab import Daemon, Lab

ROUNDS = 40
STREAM_MIB = 256


def seconds_of(node: Daemon, container: str, *command: str) -> float:
    begun = time.monotonic()
    subprocess.run(["docker", "--host", "unix://" + node.socket, "exec", container, *command], check=True,
                   stdout=subprocess.DEVNULL)
    return time.monotonic() - begun


def main() -> None:
    with Lab() as lab:
        leader, manager, worker = lab.swarm(2, 1)
        shell_image.load(worker)
        leader.docker("service", "create", "--detach", "--no-resolve-image", "--name", "web", "--constraint",
                      "node.role==worker", shell_image.NAME, "sleep", "1000")
        container = manager.wait_running("web", 1)[0]["Status"]["ContainerStatus"]["ContainerID"]
        places = {"its own node": worker, "the leader": leader, "another manager": manager}
        times: dict[str, list[float]] = {place: [] for place in places}
        for _ in range(ROUNDS):
            for place, node in places.items():
                times[place].append(1000 * seconds_of(node, container, "true"))
        for place, node in places.items():
            stream = seconds_of(node, container, "dd", "if=/dev/zero", "bs=1M", "count=%d" % STREAM_MIB, "status=none")
            print("%-16s true: %.0f ms (%.0f - %.0f); output: %.0f MiB/s" % (
                place, statistics.median(times[place]), min(times[place]), max(times[place]), STREAM_MIB / stream))


if __name__ == "__main__":
    main()
