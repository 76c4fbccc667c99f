#!/usr/bin/env python3
"""Times of run, build, push and pull on one node, with skeind and with dockerd.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/engine_times.py [skeind] [dockerd]     (default: both)

Each daemon runs alone, in a network namespace of its own, and gets the same commands from the docker client, with the
classic builder. The registry is Debian's docker-registry, in the same namespace. Prints median (min - max).
"""
import os
import subprocess
import sys
import time

from daemons import KINDS, chosen, memory_and_threads, report
import lab
import shell_image

REGISTRY = "127.0.0.1:5056"
RUNS = 20
TRANSFERS = 3
SIZE = 200_000_000
DOCKERFILE = "FROM %s\nCOPY big /big\n" % shell_image.NAME + "".join("RUN echo %d > /%d\n" % (n, n) for n in range(5))


def start_registry(engine: lab.Daemon, address: str = REGISTRY) -> subprocess.Popen[bytes]:
    config = os.path.join(engine.home, "registry.yml")
    with open(config, "w", encoding="utf-8") as file:
        file.write("version: 0.1\nstorage: {filesystem: {rootdirectory: %s/registry}}\nhttp: {addr: '%s'}\n" %
                   (engine.home, address))
    return subprocess.Popen(["nsenter", "--net=/run/netns/" + engine.netns, "docker-registry", "serve", config],
                            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


def seconds(engine: lab.Daemon, *words: str) -> float:
    began = time.monotonic()
    engine.docker(*words)
    return time.monotonic() - began


def write_context(folder: str) -> str:
    """With other bytes each time, so that no registry has them."""
    context = os.path.join(folder, "context")
    os.makedirs(context, exist_ok=True)
    with open(os.path.join(context, "big"), "wb") as file:
        for _ in range(SIZE // 1_000_000):
            file.write(os.urandom(1_000_000))
    with open(os.path.join(context, "Dockerfile"), "w", encoding="utf-8") as file:
        file.write(DOCKERFILE)
    return context


def measure_images(engine: lab.Daemon, name: str) -> None:
    image, context = REGISTRY + "/big", write_context(engine.home)
    new = [seconds(engine, "build", "--no-cache", "-t", image, context) for _ in range(TRANSFERS)]
    report(name, "build, 7 steps, 200 MB", new)
    cached = [seconds(engine, "build", "-t", image, context) for _ in range(TRANSFERS)]
    report(name, "build, all of it in the cache", cached)
    pushes, pulls = [], []
    for number in range(TRANSFERS):
        tag = "%s%d" % (image, number)
        write_context(engine.home)
        engine.docker("build", "-t", tag, context)
        pushes.append(seconds(engine, "push", tag))
        engine.docker("rmi", "-f", tag)
        engine.docker("image", "prune", "-f")
        pulls.append(seconds(engine, "pull", tag))
    report(name, "push 200 MB", pushes)
    report(name, "pull 200 MB", pulls)


def measure(name: str) -> None:
    with lab.Lab() as place:
        engine = place.daemon(kind=KINDS[name]).start()
        shell_image.load(engine)
        runs = [seconds(engine, "run", "--rm", shell_image.NAME, "true") for _ in range(RUNS)]
        report(name, "run --rm true", runs)
        registry = start_registry(engine)
        try:
            lab.wait_until(lambda: engine.curl("http://%s/v2/" % REGISTRY)[0] == 0, "the registry answers")
            measure_images(engine, name)
        finally:
            registry.terminate()
            registry.wait()
        print("%-8s %-46s %.0f MiB" % (name, "memory, right after all of it", memory_and_threads(engine)[0]))


if __name__ == "__main__":
    os.environ["DOCKER_BUILDKIT"] = "0"
    for daemon in chosen(sys.argv[1:]):
        measure(daemon)
