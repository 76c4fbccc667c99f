"""What the benchmarks that compare skeind with dockerd share. Both daemons run in the lab of the integration tests."""
import os
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "tests", "integration"))
import lab  # noqa: E402
import old_engine  # noqa: E402

KINDS = {"skeind": lab.Daemon, "dockerd": old_engine.DockerDaemon}


def chosen(names: list[str]) -> list[str]:
    """The daemons that a command line names; both if it names none. Exits if one is unknown or missing."""
    names = names or list(KINDS)
    for name in names:
        if name not in KINDS:
            sys.exit("unknown daemon %s: use skeind or dockerd" % name)
    if "dockerd" in names and old_engine.engine_kind() is not old_engine.DockerDaemon:
        sys.exit("there is no dockerd: tools/install-deps test fetches it")
    return names


def wait_for(condition: Callable[[], object], what: str) -> None:
    """Polls every 5 ms, later after 3 % of the time so far, so that polling takes little of the daemon's CPU time."""
    began = time.monotonic()
    while not condition():
        waited = time.monotonic() - began
        if waited > 120:
            raise TimeoutError("not within two minutes: " + what)
        time.sleep(max(0.005, 0.03 * waited))


def call(daemon: lab.Daemon, method: str, path: str, body: object = None) -> Any:
    """The answer of the Engine API. Raises if the request is refused."""
    status, answer = daemon.http(method, path, body, timeout=120)
    if status >= 400:
        raise RuntimeError("%s %s: %d %s" % (method, path, status, answer))
    return answer


def machine_cpu_seconds() -> float:
    """Of all processes but this one, and of the kernel."""
    with open("/proc/stat", encoding="ascii") as stat:
        user, nice, system, _, _, interrupts, soft_interrupts = map(int, stat.readline().split()[1:8])
    return (user + nice + system + interrupts + soft_interrupts) / os.sysconf("SC_CLK_TCK") - time.process_time()


def start_managers(place: lab.Lab, name: str, count: int) -> list[lab.Daemon]:
    """A swarm of `count` managers. The first is the leader."""
    hosts = [place.host(kind=KINDS[name]).start() for _ in range(count)]
    hosts[0].docker("swarm", "init", "--advertise-addr", hosts[0].address)
    for host in hosts[1:]:
        host.join(hosts[0], "manager")
    wait_for(lambda: [row[0] for row in hosts[0].nodes().values() if row[2]] == ["Ready"] * count, "managers are ready")
    return hosts


def memory_and_threads(daemon: lab.Daemon) -> tuple[float, int]:
    """PSS in MiB, and threads, of the processes in the daemon's network namespace, and of its process for nftables.

    These are the daemon and its helpers (conmon and the network proxy; containerd and its shims), but no containers.
    """
    kib = threads = 0
    pids = subprocess.check_output(["ip", "netns", "pids", daemon.netns], text=True).split()
    for pid in pids + subprocess.getoutput("pgrep -x skein-nftables").split():
        try:
            with open("/proc/%s/smaps_rollup" % pid, encoding="ascii") as file:
                kib += sum(int(line.split()[1]) for line in file if line.startswith("Pss:"))
            threads += len(os.listdir("/proc/%s/task" % pid))
        except (FileNotFoundError, ProcessLookupError):
            continue  # it has ended meanwhile
    return kib / 1024, threads


def report(name: str, what: str, values: list[float], unit: str = "s", digits: int = 3) -> None:
    """Prints median (min - max)."""
    figures = ["%.*f" % (digits, value) for value in (statistics.median(values), min(values), max(values))]
    print("%-8s %-46s %s %s (%s - %s)" % (name, what, figures[0], unit, figures[1], figures[2]), flush=True)
