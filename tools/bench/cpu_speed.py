"""Samples the speed of the processor during a measurement. On a shared host it changes by a factor of two or more."""
import contextlib
import dataclasses
import itertools
import json
import threading
import time
from collections.abc import Iterator

PERIOD_SECONDS = 0.05
DOCUMENT = [{"key%d" % number: [number, str(number)]} for number in range(200)]  # fits into the core's own caches


def reference_seconds() -> float:
    """The CPU time of a fixed piece of work. A first pass loads the caches, which the measured programs use too."""
    json.loads(json.dumps(DOCUMENT))
    began = time.thread_time()
    json.loads(json.dumps(DOCUMENT))
    return time.thread_time() - began


def cpu_seconds(pid: int) -> float:
    """To the nanosecond, which /proc is not. 0 if the process has ended."""
    try:
        return time.clock_gettime(~pid << 3 | 2)  # the clock that clock_getcpuclockid(3) returns
    except OSError:
        return 0


@dataclasses.dataclass
class Sample:
    reference_seconds: float
    cpu_seconds: dict[int, float]  # so far, by pid


def in_loops(samples: list[Sample], pid: int) -> float:
    """How often the reference loop would have run in the CPU time of this process.

    Each period counts with its own speed. A mean speed would include periods in which the process was idle.
    """
    return sum((after.cpu_seconds[pid] - before.cpu_seconds[pid]) / after.reference_seconds
               for before, after in itertools.pairwise(samples))


@contextlib.contextmanager
def sampled(pids: list[int]) -> Iterator[list[Sample]]:
    """Yields a list that gets a sample at the beginning, in each period, and at the end."""
    samples: list[Sample] = []
    ended = threading.Event()

    def take_sample() -> None:
        samples.append(Sample(reference_seconds(), {pid: cpu_seconds(pid) for pid in pids}))

    def take_samples() -> None:
        while not ended.wait(PERIOD_SECONDS):
            take_sample()

    take_sample()
    thread = threading.Thread(target=take_samples)
    thread.start()
    try:
        yield samples
    finally:
        ended.set()
        thread.join()
        take_sample()
