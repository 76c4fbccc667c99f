#!/usr/bin/env python3
"""Times to create, scale, update, replace and remove tasks on one manager, through the Engine API.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/task_times.py ROUNDS [skeind] [dockerd]     (default: both)

Prints median (min - max). Containers stop by SIGKILL, and restart without a delay.
"""
import sys
import time
from typing import Any

from daemons import call, chosen, report, start_managers, wait_for
import lab

MANY = 100
SETTLE_SECONDS = 4


def spec(name: str, replicas: int, force: int = 0) -> dict[str, Any]:
    return {"Name": name, "Mode": {"Replicated": {"Replicas": replicas}},
            "TaskTemplate": {"ContainerSpec": {"Image": "skein/whoami:1", "StopSignal": "KILL"},
                             "RestartPolicy": {"Condition": "any", "Delay": 0}, "ForceUpdate": force},
            "UpdateConfig": {"Parallelism": 2, "Monitor": 1000000}}


class Bench:
    def __init__(self, daemon: lab.Daemon) -> None:
        self.daemon = daemon

    def ask(self, method, path, body=None):
        return call(self.daemon, method, path, body)

    def tasks(self, name):
        return self.ask("GET", '/tasks?filters={"service":{"%s":true}}' % name)

    def running(self, name):
        return [t for t in self.tasks(name) if t["Status"]["State"] == "running" and t["DesiredState"] == "running"]

    def create(self, name: str, replicas: int, network: str | None = None) -> float:
        """With a network, it also publishes a port."""
        wanted = spec(name, replicas)
        if network:
            wanted["TaskTemplate"]["Networks"] = [{"Target": network}]
            wanted["EndpointSpec"] = {"Ports": [{"TargetPort": 80, "PublishedPort": 8080}]}
        began = time.monotonic()
        self.ask("POST", "/services/create", wanted)
        wait_for(lambda: self.ask("GET", "/services?status=1")[0]["ServiceStatus"]["RunningTasks"] == replicas,
                 "tasks run")
        return time.monotonic() - began

    def change(self, name, replicas, force=0):
        service = self.ask("GET", "/services/" + name)
        old = {t["ID"] for t in self.running(name)}
        began = time.monotonic()
        self.ask("POST", "/services/%s/update?version=%d" % (name, service["Version"]["Index"]),
                 spec(name, replicas, force))
        if force:
            wait_for(lambda: len([t for t in self.running(name) if t["ID"] not in old]) == replicas, "tasks are new")
        else:
            wait_for(lambda: len(self.ask("GET", "/containers/json")) == replicas, "the service is scaled")
        return time.monotonic() - began

    def stop_one(self, name: str) -> float:
        """A task stops when no other one sends it new connections."""
        time.sleep(SETTLE_SECONDS)
        service = self.ask("GET", "/services/" + name)
        mode = service["Spec"]["Mode"]["Replicated"]
        mode["Replicas"] -= 1
        began = time.monotonic()
        self.ask("POST", "/services/%s/update?version=%d" % (name, service["Version"]["Index"]), service["Spec"])
        wait_for(lambda: self.ask("GET", "/info")["ContainersRunning"] == mode["Replicas"], "a task has stopped")
        return time.monotonic() - began

    def remove(self, name: str) -> None:
        self.ask("DELETE", "/services/" + name)
        wait_for(lambda: not self.ask("GET", "/containers/json?all=1"), "no container is left")

    def crash(self, name):
        victim = self.running(name)[0]
        began = time.monotonic()
        self.ask("POST", "/containers/%s/kill" % victim["Status"]["ContainerStatus"]["ContainerID"])
        wait_for(lambda: len([t for t in self.running(name) if t["ID"] != victim["ID"]]) == 1, "the task is replaced")
        return time.monotonic() - began


def one_round(bench, note):
    note("create 1 task, until it runs", bench.create("one", 1))
    note("kill it, until its replacement runs", bench.crash("one"))
    bench.remove("one")
    note("create %d tasks, until they run" % MANY, bench.create("many", MANY))
    note("scale %d to 10" % MANY, bench.change("many", 10))
    note("update 10 tasks, 2 at a time", bench.change("many", 10, force=1))
    bench.remove("many")
    note("create 1 task on an overlay, with a port", bench.create("one", 1, "overlay"))
    bench.remove("one")
    note("create %d such tasks" % MANY, bench.create("many", MANY, "overlay"))
    note("stop one of them", bench.stop_one("many"))
    bench.remove("many")


def measure(name, rounds):
    times = {}
    with lab.Lab() as place:
        daemon = start_managers(place, name, 1)[0]
        daemon.docker("load", "-i", lab.binary("whoami.tar"))
        daemon.docker("network", "create", "--driver", "overlay", "overlay")
        for _ in range(rounds):
            one_round(Bench(daemon), lambda what, seconds: times.setdefault(what, []).append(seconds))
    for what, seconds in times.items():
        report(name, what, seconds)


if __name__ == "__main__":
    if len(sys.argv) < 2 or not sys.argv[1].isdigit():
        sys.exit(__doc__)
    for each in chosen(sys.argv[2:]):
        measure(each, int(sys.argv[1]))
