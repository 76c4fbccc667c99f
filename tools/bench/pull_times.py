#!/usr/bin/env python3
"""The pull of an image with 1 GB in ten layers, with skeind and with dockerd, beside the same bytes without a daemon.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/pull_times.py [skeind] [dockerd]     (default: both)

The layers have this machine's files below /usr. The registry is Debian's docker-registry in another network namespace.
CPU time is that of the daemon and the programs that it has started. Prints median (min - max).
"""
import json
import os
import shutil
import subprocess
import sys
import tarfile
import time
from collections.abc import Iterator

from daemons import KINDS, chosen, report
from engine_times import start_registry
import lab

REGISTRY = "10.77.0.1:5056"
IMAGE = REGISTRY + "/large"
LAYERS = 10
LAYER_BYTES = 100_000_000
PULLS = 3


def files_below(top: str) -> Iterator[str]:
    for folder, folders, names in os.walk(top):
        folders.sort()
        paths = (os.path.join(folder, name) for name in sorted(names))
        yield from (path for path in paths if not os.path.islink(path) and os.path.getsize(path) < LAYER_BYTES // 4)


def push_image(maker: lab.Daemon) -> None:
    context, files, count = os.path.join(maker.home, "context"), files_below("/usr"), 0
    os.mkdir(context)
    for number in range(LAYERS):
        with tarfile.open("%s/%d.tar" % (context, number), "w", dereference=True) as tar:
            while tar.offset < LAYER_BYTES:
                tar.add(next(files))
                count += 1
    with open(context + "/Dockerfile", "w", encoding="utf-8") as file:
        file.write("FROM scratch\n" + "".join("ADD %d.tar /\n" % number for number in range(LAYERS)))
    maker.docker("build", "-t", IMAGE, context, timeout=600)
    maker.docker("push", IMAGE, timeout=600)
    print("%d files, %d MB" % (count, maker.get("/images/%s/json" % IMAGE)["Size"] // 1_000_000), flush=True)
    maker.docker("image", "prune", "-af")


def cpu_seconds(pid: int) -> float:
    """With the children that have ended."""
    with open("/proc/%d/stat" % pid, encoding="ascii") as stat:
        return sum(map(int, stat.read().rsplit(")", 1)[1].split()[11:15])) / os.sysconf("SC_CLK_TCK")


def daemon_cpu_seconds(engine: lab.Daemon) -> float:
    pids = subprocess.check_output(["ip", "netns", "pids", engine.netns], text=True).split()
    return sum(cpu_seconds(int(pid)) for pid in pids)


def measure_floor(maker: lab.Daemon) -> None:
    """Downloading and unpacking, each alone and without checksums or decompression."""
    accept = "Accept: application/vnd.docker.distribution.manifest.v2+json, application/vnd.oci.image.manifest.v1+json"
    layers = json.loads(maker.curl("-H", accept, "http://%s/v2/large/manifests/latest" % REGISTRY)[1])["layers"]
    downloads, unpackings, cpu = [], [], []
    for _ in range(PULLS):
        began = time.monotonic()
        for layer in layers:
            maker.curl("-o", "/dev/null", "http://%s/v2/large/blobs/%s" % (REGISTRY, layer["digest"]))
        downloads.append(time.monotonic() - began)
        target = os.path.join(maker.home, "unpacked")
        os.mkdir(target)
        os.sync()
        began, used = time.monotonic(), cpu_seconds(os.getpid())
        for number in range(LAYERS):
            subprocess.run(["tar", "-xf", "%s/context/%d.tar" % (maker.home, number), "-C", target], check=True)
        subprocess.run(["sync", "-f", target], check=True)
        unpackings.append(time.monotonic() - began)
        cpu.append(cpu_seconds(os.getpid()) - used)
        shutil.rmtree(target)
    report("curl", "download %d MB" % (sum(layer["size"] for layer in layers) // 1_000_000), downloads)
    report("tar", "unpack the plain archives, and flush", unpackings)
    report("tar", "its CPU time", cpu)


def measure_pulls(place: lab.Lab, name: str) -> None:
    engine = place.host(flags=["--insecure-registry", REGISTRY], kind=KINDS[name])
    if name == "dockerd":
        engine.config_file = os.path.join(engine.home, "daemon.json")
        with open(engine.config_file, "w", encoding="utf-8") as file:
            json.dump({"insecure-registries": [REGISTRY]}, file)
    engine.start()
    seconds, cpu = [], []
    for _ in range(PULLS):
        os.sync()
        began, used = time.monotonic(), daemon_cpu_seconds(engine)
        engine.docker("pull", IMAGE, timeout=600)
        seconds.append(time.monotonic() - began)
        cpu.append(daemon_cpu_seconds(engine) - used)
        engine.docker("rmi", IMAGE)
    report(name, "pull", seconds)
    report(name, "its CPU time", cpu)


def main(names: list[str]) -> None:
    with lab.Lab() as place:
        maker = place.host(flags=["--insecure-registry", REGISTRY]).start()
        registry = start_registry(maker, REGISTRY)
        try:
            lab.wait_until(lambda: maker.curl("http://%s/v2/" % REGISTRY)[0] == 0, "the registry answers")
            push_image(maker)
            measure_floor(maker)
            for name in names:
                measure_pulls(place, name)
        finally:
            registry.terminate()
            registry.wait()


if __name__ == "__main__":
    os.environ["DOCKER_BUILDKIT"] = "0"
    main(chosen(sys.argv[1:]))
