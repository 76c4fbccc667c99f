#!/usr/bin/env python3
"""The start of 100 tasks, beside the same number of containers without a daemon.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/start_floor.py [ROUNDS]     (default: 3)

Without a daemon, eight threads start crun: with its example configuration; with that of a task, whose seccomp filter is
compiled already; and the same under conmon. These containers share one root file system, and their network namespaces
have no links. In a fourth way, each also gets a root and a link, and in a fifth, the programs get the daemon's stub of
libsystemd. Nothing else may run meanwhile, because CPU time is that of the whole machine. Prints median (min - max).
"""
import collections
import json
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any

import bare_isolation
from daemons import machine_cpu_seconds, report
import lab
from task_times import MANY, Bench

UNIFIED = "/sys/fs/cgroup/unified"
SETTLE_SECONDS = 2  # the kernel frees namespaces and cgroups in the background
COLUMNS = ("time", "CPU", "kernel", "skeind")  # the last two are parts of the CPU time; skeind's is in user mode
Seconds = list[float]
Start = Callable[[Path], None]
run = partial(subprocess.run, check=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)


def crun_options(bundle: Path) -> list[str]:
    return ["--root", str(bundle.parent / "state"), "--cgroup-manager", "cgroupfs"]


def by_crun(bundle: Path) -> None:
    run(["crun", *crun_options(bundle), "run", "-d", "--bundle", bundle, bundle.name], stderr=subprocess.DEVNULL)


def create_by_conmon(bundle: Path, environment: dict[str, str]) -> int:
    """-> the id of the first process"""
    ours, theirs = os.pipe()
    run(["conmon", "--api-version", "1", "-c", bundle.name, "-u", bundle.name, "-r", "/usr/bin/crun", "-b", bundle,
         "-p", bundle / "pid", "--full-attach", "--no-sync-log", "-l", "k8s-file:%s/log" % bundle,
         *("--runtime-arg=" + word for word in crun_options(bundle))],
        env=environment | {"_OCI_SYNCPIPE": str(theirs)}, pass_fds=[theirs])
    os.close(theirs)
    with open(ours, encoding="utf-8") as pipe:
        answer = json.loads(pipe.readline())
    if answer["data"] <= 0:
        raise RuntimeError(answer)
    return int(answer["data"])


def start_created(bundle: Path) -> None:
    (bundle.parent / "state" / bundle.name / "exec.fifo").write_bytes(b"\0")


def by_conmon(bundle: Path) -> None:
    create_by_conmon(bundle, {})
    start_created(bundle)


def with_root_and_link(layers: list[Path], environment: dict[str, str], bundle: Path) -> None:
    bare_isolation.mount_root(bundle, layers)
    bare_isolation.connect(create_by_conmon(bundle, environment), int(bundle.name.removeprefix("floor")))
    start_created(bundle)


def set_apart() -> None:
    bare_isolation.enter_own_namespaces()
    if os.path.ismount(UNIFIED):  # crun refuses hybrid cgroups
        run(["mount", "-t", "tmpfs", "tmpfs", UNIFIED])


def ticks_as_seconds(path: str, *fields: int) -> float:
    words = Path(path).read_text().split()
    return sum(int(words[field]) for field in fields) / os.sysconf("SC_CLK_TCK")


def counters(daemon_pid: int) -> Seconds:
    """In the order of COLUMNS. Of this process, only the time in the kernel counts."""
    return [time.monotonic(), machine_cpu_seconds() + os.times().system, ticks_as_seconds("/proc/stat", 3, 6, 7),
            ticks_as_seconds("/proc/%d/stat" % daemon_pid, 13)]


def measured(work: Callable[[], object], daemon_pid: int) -> Seconds:
    time.sleep(SETTLE_SECONDS)
    before = counters(daemon_pid)
    work()
    return [end - begin for begin, end in zip(before, counters(daemon_pid), strict=True)]


def without_daemon(config: Any, start: Start, home: str, cgroup: str, daemon_pid: int) -> Seconds:
    folder = Path(tempfile.mkdtemp(dir=home))
    (folder / "state").mkdir()
    # As the daemon does; see runtime/containers/files/inode_spread.h. Other file systems refuse it.
    subprocess.run(["chattr", "-f", "+T", folder, folder / "state"], check=False)
    bundles = [folder / ("floor%d" % number) for number in range(MANY)]
    for bundle in bundles:
        bundle.mkdir()
        config["linux"]["cgroupsPath"] = cgroup + "/" + bundle.name
        (bundle / "config.json").write_text(json.dumps(config))
    with ThreadPoolExecutor(8) as pool:
        seconds = measured(lambda: list(pool.map(start, bundles)), daemon_pid)
        list(pool.map(lambda each: run(["crun", *crun_options(each), "delete", "-f", each.name]), bundles))
    return seconds


def configurations(daemon: lab.Daemon) -> tuple[Any, Any]:
    """crun's example, and that of the daemon's only task. Both run that task's program."""
    task = json.loads(next(Path(daemon.data_root).glob("containers/*/config.json")).read_text())
    for namespace in task["linux"]["namespaces"]:
        namespace.pop("path", None)
    run(["crun", "spec"], cwd=daemon.home)
    example = json.loads(Path(daemon.home, "config.json").read_text())
    example["process"].update(terminal=False, args=task["process"]["args"])
    example["root"]["path"] = task["root"]["path"]
    return example, task


def monitor_environment(bundle: Path) -> dict[str, str]:
    variables = Path("/proc", (bundle / "conmon.pid").read_text(), "environ").read_text().split("\0")
    return {name: value for name, _, value in (each.partition("=") for each in variables if each)}


def one_round() -> dict[str, Seconds]:
    with lab.Lab() as place:
        daemon = place.daemon().start().swarm()
        bench, pid = Bench(daemon), daemon.process.pid
        for _ in range(2):  # the first compiles the filter, and the second shows that crun takes it
            bench.create("first", 1)
            bench.remove("first")
        bench.create("model", 1)
        example, task = configurations(daemon)
        links = Path(task["root"]["path"]).with_name("lower").iterdir()
        layers = [link.resolve() for link in sorted(links, key=lambda link: -int(link.name))]
        own_root, stubbed = task | {"root": {"path": "merged"}}, monitor_environment(Path(task["root"]["path"]).parent)
        ways: dict[str, tuple[Any, Start]] = {
            "crun, its example": (example, by_crun), "crun, confined as a task": (task, by_crun),
            "the same under conmon": (task, by_conmon),
            "the same with a root and a link": (own_root, partial(with_root_and_link, layers, {})),
            "the same without libsystemd": (own_root, partial(with_root_and_link, layers, stubbed))}
        with ProcessPoolExecutor(1, initializer=set_apart) as apart:
            rows = {what: apart.submit(without_daemon, config, start, daemon.home, daemon.cgroup, pid).result()
                    for what, (config, start) in ways.items()}
        bench.remove("model")
        return rows | {"tasks of Skein": measured(lambda: bench.create("many", MANY), pid)}


def main(rounds: int) -> None:
    rows = collections.defaultdict(list)
    for _ in range(rounds):
        for what, seconds in one_round().items():
            rows[what].append(seconds)
    for what, values in rows.items():
        for at, column in enumerate(COLUMNS):
            report(column, what, [each[at] for each in values])


if __name__ == "__main__":
    if not all(word.isdigit() for word in sys.argv[1:]):
        sys.exit(__doc__)
    main(int(sys.argv[1]) if sys.argv[1:] else 3)
