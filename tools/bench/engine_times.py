#!/usr/bin/env python3
"""How long one node's users wait: run, build, push and pull, and what the daemon needs for it.

usage: sudo tools/bench/engine_times.py DAEMON [DAEMON...]
DAEMON is dockerd, or the path of a skeind. Each runs by itself, in a network namespace of its own, and gets the same
commands from the docker client; the registry is Debian's docker-registry, in the same namespace.
Prints one line a measure and daemon: median (min - max).
"""
import os
import statistics
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "tests", "integration"))
import shell_image  # noqa: E402

REGISTRY = "127.0.0.1:5056"
RUNS = 20
TRANSFERS = 3
SIZE = 200_000_000
DOCKERFILE = "FROM %s\nCOPY big /big\n" % shell_image.NAME + "".join("RUN echo %d > /%d\n" % (n, n) for n in range(5))


class Engine:
    """One daemon and its registry. Both end with it."""

    def __init__(self, program: str, folder: str) -> None:
        self.folder = self.home = folder
        self.netns = "engine-times"
        subprocess.run(["ip", "netns", "add", self.netns], check=True)
        subprocess.run(["ip", "-n", self.netns, "link", "set", "lo", "up"], check=True)
        self.environment = dict(os.environ, DOCKER_HOST="unix://%s/s" % folder, DOCKER_BUILDKIT="0")
        roots = ["--data-root", folder + "/data", "--exec-root", folder + "/exec", "--pidfile", folder + "/pid"]
        own = [] if "dockerd" in program else ["--control", "unix://%s/c" % folder, "--cgroup-parent", "/engine-times"]
        self.daemon = self.start([program, "--host", "unix://%s/s" % folder] + roots + own)
        config = os.path.join(folder, "registry.yml")
        with open(config, "w", encoding="utf-8") as file:
            file.write("version: 0.1\nstorage: {filesystem: {rootdirectory: %s/registry}}\nhttp: {addr: '%s'}\n" %
                       (folder, REGISTRY))
        self.registry = self.start(["docker-registry", "serve", config])
        try:
            self.wait_for_answer()
        except RuntimeError:
            self.end()
            raise

    def start(self, command: list[str]) -> subprocess.Popen[bytes]:
        with open(os.path.join(self.folder, "log"), "ab") as log:
            return subprocess.Popen(["nsenter", "--net=/run/netns/" + self.netns] + command, stdout=log, stderr=log)

    def wait_for_answer(self) -> None:
        for _ in range(300):
            done = subprocess.run(["docker", "info"], env=self.environment, capture_output=True, check=False)
            if done.returncode == 0 and b"ERROR" not in done.stdout:
                return
            time.sleep(0.1)
        raise RuntimeError("the daemon does not answer: see %s/log" % self.folder)

    def docker(self, *words: str) -> str:
        done = subprocess.run(["docker", *words], env=self.environment, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise RuntimeError("docker %s: %s" % (" ".join(words), done.stderr))
        return done.stdout.strip()

    def memory_mib(self) -> float:
        """What the daemon's processes have for themselves, without those that watch containers."""
        total = 0
        listed = subprocess.run(["ps", "-eo", "pid,ppid,comm"], capture_output=True, text=True, check=True).stdout
        processes = [line.split(None, 2) for line in listed.splitlines()[1:]]
        ours = {str(self.daemon.pid)}
        ours |= {pid for pid, parent, name in processes if parent in ours and name == "containerd"}
        for pid in ours:
            with open("/proc/%s/smaps_rollup" % pid, encoding="ascii") as file:
                total += sum(int(line.split()[1]) for line in file if line.startswith("Pss:"))
        return total / 1024

    def end(self) -> None:
        for process in (self.daemon, self.registry):
            process.terminate()
            process.wait(60)
        subprocess.run(["ip", "netns", "del", self.netns], check=True)


def seconds(engine: Engine, *words: str) -> float:
    began = time.monotonic()
    engine.docker(*words)
    return time.monotonic() - began


def tell(daemon: str, what: str, values: list[float], unit: str = "s") -> None:
    told = (os.path.basename(daemon), what, statistics.median(values), min(values), max(values), unit)
    print("%-8s %-34s %.3f (%.3f - %.3f) %s" % told, flush=True)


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


def measure(program: str, folder: str) -> None:
    engine = Engine(program, folder)
    try:
        tell(program, "memory, idle", [engine.memory_mib()], "MiB")
        shell_image.load(engine)
        runs = [seconds(engine, "run", "--rm", shell_image.NAME, "true") for _ in range(RUNS)]
        tell(program, "run --rm true", runs)
        measure_images(engine, program, write_context(folder))
        tell(program, "memory, after all of it", [engine.memory_mib()], "MiB")
    finally:
        engine.end()


def measure_images(engine: Engine, program: str, context: str) -> None:
    name = REGISTRY + "/big"
    new = [seconds(engine, "build", "--no-cache", "-t", name, context) for _ in range(TRANSFERS)]
    tell(program, "build, 7 steps, 200 MB", new)
    cached = [seconds(engine, "build", "-t", name, context) for _ in range(TRANSFERS)]
    tell(program, "build, all of it in the cache", cached)
    pushes, pulls = [], []
    for number in range(TRANSFERS):
        tag = "%s%d" % (name, number)
        write_context(engine.folder)
        engine.docker("build", "-t", tag, context)
        pushes.append(seconds(engine, "push", tag))
        engine.docker("rmi", "-f", tag)
        engine.docker("image", "prune", "-f")
        pulls.append(seconds(engine, "pull", tag))
    tell(program, "push 200 MB", pushes)
    tell(program, "pull 200 MB", pulls)


def main() -> None:
    for program in sys.argv[1:]:
        with tempfile.TemporaryDirectory(prefix="et-", ignore_cleanup_errors=True) as folder:
            measure(program, folder)


if __name__ == "__main__":
    main()
