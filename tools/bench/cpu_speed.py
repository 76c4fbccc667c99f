"""Samples the speed of the processor during a measurement. On a shared host it changes by a factor of two or more."""
import contextlib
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


@contextlib.contextmanager
def sampled() -> Iterator[list[float]]:
    """Yields a list that gets a result of reference_seconds() in each period."""
    samples = [reference_seconds()]
    ended = threading.Event()

    def sample() -> None:
        while not ended.wait(PERIOD_SECONDS):
            samples.append(reference_seconds())

    thread = threading.Thread(target=sample)
    thread.start()
    try:
        yield samples
    finally:
        ended.set()
        thread.join()
