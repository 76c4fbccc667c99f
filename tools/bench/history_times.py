#!/usr/bin/env python3
"""One manager with a long log: how long questions about the past take.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/history_times.py [RECORDS]     (default: 10000000)

Needs the targets long_log and past_askers. Fills the log of a stopped manager with RECORDS steps of tasks that fail
and are replaced (some 5,000 tasks at any moment), starts it, and asks. Times of commands include their start, some
15 ms.
"""
from __future__ import annotations

import hashlib
import os
import random
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "tests", "integration"))
import lab  # noqa: E402

ASKERS = (1, 4, 16)
QUESTIONS = 200


def memory_mib(node: lab.Daemon) -> int:
    """What the daemon holds by itself: neither its program nor pages of files."""
    with open("/proc/%d/status" % node.process.pid, encoding="ascii") as status:
        return next(int(line.split()[1]) // 1024 for line in status if line.startswith("RssAnon"))


def folder_bytes(path: str) -> int:
    return int(subprocess.run(["du", "-s", "-B1", path], capture_output=True, text=True, check=True).stdout.split()[0])


def timed(node: lab.Daemon, *command: str, status: int | None = 0) -> float:
    began = time.monotonic()
    node.skein(*command, status=status)
    assert status is not None or "Error" not in node.stderr, node.stderr
    return time.monotonic() - began


def first_line(node: lab.Daemon, *command: str) -> float:
    """Until a command has printed its first line; then it is ended."""
    environment = dict(os.environ, SKEIN_HOST="unix://%s/control.sock" % node.exec_root)
    began = time.monotonic()
    with subprocess.Popen([lab.binary("skein")] + list(command), env=environment, stdout=subprocess.PIPE) as process:
        assert process.stdout is not None and process.stdout.readline()
        took = time.monotonic() - began
        process.terminate()
    return took


def spread(what: str, seconds: list[float]) -> None:
    ordered = sorted(seconds)
    print("%-44s median %4d ms, p99 %4d ms, worst of %d %4d ms" % (
        what, 1000 * ordered[len(ordered) // 2], 1000 * ordered[int(0.99 * (len(ordered) - 1))], len(ordered),
        1000 * ordered[-1]), flush=True)


def fill(node: lab.Daemon, records: int) -> int:
    """-> the bytes of all records, uncompressed"""
    began = time.monotonic()
    done = subprocess.run([lab.binary("long_log"), node.data_root + "/swarm", str(records)], check=True,
                          stdout=subprocess.PIPE)
    size = int(done.stdout.split()[0])
    print("%d records of %d bytes written in %d s, %d bytes each on disk" % (
        records, size / records, time.monotonic() - began, folder_bytes(node.data_root + "/swarm/log") / records),
        flush=True)
    return size


def hashing_seconds(size: int) -> float:
    """Of one SHA-256 over so many bytes in memory."""
    began, digest, part = time.monotonic(), hashlib.sha256(), bytes(1 << 20)
    for _ in range(size // len(part)):
        digest.update(part)
    return time.monotonic() - began


def restart_uncached(node: lab.Daemon) -> None:
    """Afterwards the kernel has none of the log and its history in memory."""
    node.stop()
    for name in ("log", "history"):
        with open("%s/swarm/%s/data.mdb" % (node.data_root, name), "rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    node.start()


def wait_for_history(node: lab.Daemon, records: int) -> None:
    """Until the states of the past are stored (the store has grown, and stopped growing) and a head can be signed."""
    began, seen = time.monotonic(), 0
    while seen < records or seen != folder_bytes(node.data_root + "/swarm/history"):
        seen = folder_bytes(node.data_root + "/swarm/history")
        time.sleep(3)
    node.skein("log", "head")
    print("states of the past stored after %d s, %d bytes a record" % (time.monotonic() - began, seen / records),
          flush=True)


def ask_together(node: lab.Daemon, records: int, askers: int) -> list[float]:
    done = subprocess.run([lab.binary("past_askers"), node.exec_root + "/control.sock", str(records), str(askers),
                           str(QUESTIONS // askers)], capture_output=True, text=True, check=True)
    return [float(line) for line in done.stdout.split()]


def ask(node: lab.Daemon, records: int) -> None:
    chance = random.Random(1)
    moments = [str(chance.randrange(1000, records)) for _ in range(50)]
    for askers in ASKERS:
        spread("services as of a random moment, %d asking" % askers, ask_together(node, records, askers))
    spread("skein service ls", [timed(node, "service", "ls") for _ in range(50)])
    spread("skein service ls --at a random moment",
           [timed(node, "service", "ls", "--at", at) for at in moments])
    spread("why service, as of a random moment",
           [timed(node, "why", "service", "service7", "--at", at) for at in moments])
    spread("why service that was removed", [timed(node, "why", "service", "service7") for _ in range(20)])
    spread("why service that never was", [timed(node, "why", "service", "nobody", status=1) for _ in range(20)])
    spread("log tail with a filter, first line",
           [first_line(node, "log", "tail", "--from", "1", "--filter", "type=NodeRemoved") for _ in range(20)])


def compare(node: lab.Daemon, records: int) -> None:
    chance = random.Random(2)
    spans = [["--from", str(first), "--to", str(last)]
             for first, last in (sorted(chance.sample(range(1000, records), 2)) for _ in range(50))]
    spread("diff of two random moments", [timed(node, "diff", *span, status=None) for span in spans])
    spread("diff of two random moments, one service",
           [timed(node, "diff", *span, "--service", "service7", status=None) for span in spans])
    spread("diff from the first record to a random one",
           [timed(node, "diff", "--from", "1", *span[2:], status=2) for span in spans[:20]])
    spread("diff --complete, nearly the whole log",
           [timed(node, "diff", "--from", "1000", "--to", str(records - 1), "--complete", status=2) for _ in range(3)])
    spread("plan of a revert to a random moment",
           [timed(node, "revert", "--plan", "--to", span[1]) for span in spans])
    spread("plan of a revert to a random moment, one service",
           [timed(node, "revert", "--plan", "--to", span[1], "--service", "service7") for span in spans])
    spread("service history", [timed(node, "service", "history", "service7") for _ in range(20)])


def main() -> None:
    records = int(sys.argv[1]) if len(sys.argv) > 1 else 10_000_000
    with lab.Lab() as place:
        node = place.daemon().start()
        node.docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        print("memory of an idle manager: %d MiB" % memory_mib(node))
        node.stop()
        size = fill(node, records)
        began = time.monotonic()
        node.start()
        print("started in %.1f s" % (time.monotonic() - began), flush=True)
        wait_for_history(node, records)
        ask(node, records)
        compare(node, records)
        print("memory after the questions: %d MiB" % memory_mib(node))
        print("SHA-256 of as many bytes as the records have, on one core: %.1f s" % hashing_seconds(size), flush=True)
        for command in ("verify", "replay"):
            print("log %s: %.1f s" % (command, timed(node, "log", command)), flush=True)
        print("memory after these: %d MiB" % memory_mib(node))
        restart_uncached(node)
        spread("16 asking, nothing cached by the kernel", ask_together(node, records, 16))


if __name__ == "__main__":
    main()
