#!/usr/bin/env python3
"""CPU time of one manager that runs many services on the same overlay network, each with two real tasks.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/shared_network.py SERVICES...     (for example: 15 60)
"""
import contextlib
import subprocess
import sys
import time
from collections.abc import Iterator

from daemons import call, start_managers, wait_for
import lab
import takeover_times


@contextlib.contextmanager
def step(node: lab.Daemon, name: str, tasks: int) -> Iterator[None]:
    """Ends when so many tasks run, and the daemon takes less than 5 % of a core."""
    def is_idle() -> bool:
        before = takeover_times.cpu(node.process)
        time.sleep(1)
        return bool(takeover_times.cpu(node.process) - before < 0.05)

    began = takeover_times.cpu(node.process)
    yield
    wait_for(lambda: is_idle() and len(call(node, "GET", "/containers/json")) == tasks, name)
    print("%-28s %6.2f s of CPU" % (name + ":", takeover_times.cpu(node.process) - began), flush=True)


def create(node: lab.Daemon, name: str) -> None:
    call(node, "POST", "/services/create", {
        "Name": name, "Mode": {"Replicated": {"Replicas": 2}},
        "TaskTemplate": {"ContainerSpec": {"Image": "skein/whoami:1"}, "Networks": [{"Target": "shared"}]}})


def open_flows(node: lab.Daemon) -> None:
    """Gives each task a tracked connection for 30 s. The mesh does not search namespaces that have none."""
    for container in call(node, "GET", "/containers/json"):
        pid = call(node, "GET", "/containers/%s/json" % container["Id"])["State"]["Pid"]
        subprocess.run(["nsenter", "-n", "-t", str(pid), "bash", "-c", "echo >/dev/udp/127.0.0.1/9"], check=True)


def measure(services: int) -> None:
    with lab.Lab() as place:
        node, = start_managers(place, "skeind", 1)
        node.docker("load", "-i", lab.binary("whoami.tar"))
        node.docker("network", "create", "-d", "overlay", "--subnet", "10.50.0.0/16", "shared")
        with step(node, "create %d services" % services, 2 * services):
            for number in range(services):
                create(node, "s%d" % number)
        with step(node, "idle for 30 s", 2 * services):
            time.sleep(30)
        with step(node, "create one more", 2 * services + 2):
            create(node, "more")
        with step(node, "remove it", 2 * services):
            call(node, "DELETE", "/services/more")
        open_flows(node)
        with step(node, "remove a task, with flows", 2 * services - 1):
            node.docker("service", "scale", "--detach", "s0=1")


if __name__ == "__main__":
    if not sys.argv[1:] or not all(word.isdigit() for word in sys.argv[1:]):
        sys.exit(__doc__)
    for word in sys.argv[1:]:
        measure(int(word))
