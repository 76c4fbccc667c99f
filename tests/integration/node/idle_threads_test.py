"""A daemon that has nothing to do keeps few threads, and none of gRPC's until a client needs them."""
import contextlib
import glob
import pathlib
import platform
import unittest

from lab import Lab, binary, wait_until

THREADS_MAX = 16
FUTEX = {"x86_64": "202", "aarch64": "98"}
FUTEX_CLOCK_REALTIME = 256


def thread_names(daemon):
    names = []
    for path in glob.glob("/proc/%d/task/*/comm" % daemon.process.pid):
        try:
            names.append(pathlib.Path(path).read_text(encoding="utf-8").strip())
        except OSError:  # it has just ended
            pass
    return names


def timed_waits(daemon):
    """For each thread that waits until a time: whether the kernel follows the wall clock for it."""
    found = []
    for path in glob.glob("/proc/%d/task/*/syscall" % daemon.process.pid):
        with contextlib.suppress(OSError):
            call = pathlib.Path(path).read_text(encoding="ascii").split()
            is_of_allocator = "jemalloc" in pathlib.Path(path).with_name("comm").read_text(encoding="utf-8")
            if call[0] == FUTEX[platform.machine()] and int(call[4], 16) != 0 and not is_of_allocator:
                found.append(int(call[2], 16) & FUTEX_CLOCK_REALTIME != 0)
    return found


class IdleThreadsTest(unittest.TestCase):
    def test_outside_a_swarm_it_has_few_threads(self):
        with Lab() as lab:
            daemon = lab.daemon().start()
            daemon.docker("ps")
            daemon.docker("volume", "create", "one")
            wait_until(lambda: len(thread_names(daemon)) <= THREADS_MAX, lambda: "few of %s" % thread_names(daemon))
            self.assertEqual([name for name in thread_names(daemon) if "grpc" in name], [])
            self.assertIn("Swarm: inactive", daemon.skein("info"))
            self.assertNotEqual([name for name in thread_names(daemon) if "grpc" in name], [])

    def test_no_timer_follows_the_wall_clock(self):
        with Lab() as lab:
            daemon = lab.daemon().start()
            daemon.docker("load", "-i", binary("whoami.tar"))
            daemon.docker("run", "-d", "--health-cmd", "true", "--health-interval", "1h", "skein/whoami:1")
            waits = wait_until(lambda: len(found := timed_waits(daemon)) >= 3 and found, "three timed waits")
            self.assertNotIn(True, waits)


if __name__ == "__main__":
    unittest.main()
