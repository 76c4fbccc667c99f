#!/usr/bin/env python3
"""Times of `docker build` with skeind, and with dockerd's classic builder and BuildKit.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/build_times.py [ROUNDS [SHAPE...]]     (default: 3, all)

The builders take turns, and get the same folder from the same client. Before a cold build, a builder's images and
caches are removed; the cached build repeats it. The disk is flushed before each build. Without ROUNDS, the classic
builder does not repeat a turn that took over 12 s, and no builder repeats one after 150 s.

Prints the median (min - max) of the time, and the median of the CPU time of the client and the daemon with its helpers,
without containers. SKEIN_NEWER_DOCKERD selects another dockerd: see docs/dev/hacking.md.
"""
import collections
import contextlib
import itertools
import os
import random
import resource
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import NamedTuple

from daemons import chosen
import lab
import old_engine
import shell_image

TURN_SECONDS_MAX, ALL_SECONDS_MAX = 12, 150
FROM = "FROM %s" % shell_image.NAME
WRITE_FILES = ("awk 'BEGIN { for (d = 0; d < %d; d++) { system(\"mkdir -p /out/\" d); for (n = 0; n < 100; n++) "
               "{ f = \"/out/\" d \"/\" n; printf \"%%2000d\", n > f; close(f) } } }'")
SMALL_STEPS = ["ARG A{0}=1", "ENV V{0}=$A{0}", "LABEL l{0}=1", "WORKDIR /w/{0}",
               "COPY src/0/{0}.js ./", "RUN cat *.js > o"]


class Shape(NamedTuple):
    steps: list[str]
    small_files: int = 0
    large_megabytes: int = 0


SHAPES = {
    "steps": Shape([FROM] + [step.format(number) for number in range(5) for step in SMALL_STEPS], small_files=10),
    "context": Shape([FROM, "WORKDIR /app", "COPY . .", 'CMD ["sh"]'], small_files=20_000),
    "large": Shape([FROM, "COPY large /", 'CMD ["sh"]'], large_megabytes=200),
    "stages": Shape([FROM + " AS compile", "COPY src /src", "RUN cat /src/*/* > /program", FROM + " AS assets",
                     "RUN " + WRITE_FILES % 5, FROM, "COPY --from=compile /program /bin/",
                     "COPY --from=assets /out /srv", 'CMD ["program"]'], small_files=500),
    "output": Shape([FROM, "RUN " + WRITE_FILES % 100, 'CMD ["sh"]']),
}


class Builder(NamedTuple):
    name: str
    daemon: lab.Daemon
    has_buildkit: bool = False

    def docker(self, *words: str) -> None:
        environment = dict(os.environ, DOCKER_HOST="unix://" + self.daemon.socket, DOCKER_CONFIG=self.daemon.home,
                           DOCKER_BUILDKIT=str(int(self.has_buildkit)))
        done = subprocess.run([old_engine.CLIENT, *words], env=environment, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            sys.exit("%s: docker %s failed:\n%s" % (self.name, " ".join(words), done.stderr[-2000:]))

    def cpu_seconds(self) -> float:
        pids = subprocess.check_output(["ip", "netns", "pids", self.daemon.netns], text=True).split()
        ticks = 0
        for pid in pids:
            with contextlib.suppress(FileNotFoundError, ProcessLookupError), open("/proc/%s/stat" % pid, "rb") as file:
                ticks += sum(map(int, file.read().rpartition(b")")[2].split()[11:15]))  # its own, and its children's
        clients = resource.getrusage(resource.RUSAGE_CHILDREN)
        return ticks / os.sysconf("SC_CLK_TCK") + clients.ru_utime + clients.ru_stime

    def build(self, folder: str) -> tuple[float, float]:
        """-> seconds, and CPU seconds"""
        cpu_before, began = self.cpu_seconds(), time.monotonic()
        self.docker("build", "--tag", "built", folder)
        return time.monotonic() - began, self.cpu_seconds() - cpu_before

    def forget(self) -> None:
        self.docker("rmi", "built")
        self.docker("image", "prune", "--force")
        self.docker("builder", "prune", "--all", "--force")


@contextlib.contextmanager
def own_file_system() -> Iterator[None]:
    """Puts temporary folders on a new ext4. On a disk that discards each freed block, removals would take minutes."""
    with tempfile.TemporaryDirectory(prefix="skein-builds-") as folder:
        disk, point = folder + "/disk", folder + "/mount"
        subprocess.run(["mkfs.ext4", "-q", "-E", "lazy_journal_init=1", disk, "8G"], check=True, capture_output=True)
        subprocess.run(["mount", "--mkdir", "-o", "loop,noinit_itable", disk, point], check=True)
        tempfile.tempdir = point
        try:
            yield
        finally:
            tempfile.tempdir = None
            subprocess.run(["umount", "--lazy", point], check=True)


def write_context(folder: str, shape: Shape) -> None:
    """Small files have 0.1 to 4 kB, and are ten to a folder."""
    source = random.Random(1)
    os.makedirs(folder)
    with open(folder + "/Dockerfile", "w", encoding="utf-8") as dockerfile:
        dockerfile.write("\n".join(shape.steps) + "\n")
    for number in range(shape.small_files):
        os.makedirs("%s/src/%d" % (folder, number // 10), exist_ok=True)
        with open("%s/src/%d/%d.js" % (folder, number // 10, number % 10), "wb") as file:
            file.write(source.randbytes(source.randrange(100, 4000)))
    for _ in range(shape.large_megabytes):
        with open(folder + "/large", "ab") as file:
            file.write(source.randbytes(1_000_000))


def cell(results: list[tuple[float, float]]) -> str:
    seconds, cpu = zip(*results)
    spread = " (%.2f - %.2f)" % (min(seconds), max(seconds)) if len(seconds) > 1 else ""
    return "%.2f s%s; %.2f" % (statistics.median(seconds), spread, statistics.median(cpu))


def measure(place: lab.Lab, rounds: int, shapes: list[str], is_limited: bool) -> None:
    deadline = time.monotonic() + ALL_SECONDS_MAX
    skeind = place.daemon("skeind").start()
    dockerd = place.daemon("dockerd", kind=old_engine.NewerDockerDaemon if old_engine.NEWER else
                           old_engine.DockerDaemon).start()
    builders = [Builder("Skein", skeind), Builder("classic", dockerd), Builder("BuildKit", dockerd, True)]
    for daemon in (skeind, dockerd):
        shell_image.load(daemon)
    for shape in shapes:
        write_context(os.path.join(skeind.home, shape), SHAPES[shape])
    results = collections.defaultdict(list)
    slow = set()
    for number, shape in itertools.product(range(rounds), shapes):
        for builder in builders[number % 3:] + builders[:number % 3]:
            began = time.monotonic()
            if is_limited and number > 0 and ((shape, builder.name) in slow or began > deadline):
                continue
            for state in ("cold", "cached"):
                subprocess.run(["sync", "--file-system", skeind.home], check=True)
                results[shape, state, builder.name].append(builder.build(os.path.join(skeind.home, shape)))
            builder.forget()
            if time.monotonic() - began > TURN_SECONDS_MAX and builder.name == "classic":
                slow.add((shape, builder.name))
    print("dockerd %s\n" % dockerd.get("/version")["Version"])
    print("| | %s |\n|---|---|---|---|" % " | ".join(builder.name for builder in builders))
    for shape in shapes:
        for state in ("cold", "cached"):
            print("| %s, %s | %s |" % (shape, state, " | ".join(cell(results[shape, state, b.name]) for b in builders)))


def main(words: list[str]) -> None:
    if words and (not words[0].isdigit() or int(words[0]) == 0 or not set(words[1:]) <= set(SHAPES)):
        sys.exit("usage: build_times.py [ROUNDS [SHAPE...]]; the shapes are " + ", ".join(SHAPES))
    chosen([])
    with own_file_system(), lab.Lab() as place:
        measure(place, int(words[0]) if words else 3, words[1:] or list(SHAPES), not words)


if __name__ == "__main__":
    main(sys.argv[1:])
