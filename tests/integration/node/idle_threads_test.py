"""A daemon that has nothing to do keeps few threads, and none of gRPC's until a client needs them."""
import glob
import pathlib
import unittest

from lab import Lab, wait_until

THREADS_MAX = 16


def thread_names(daemon):
    names = []
    for path in glob.glob("/proc/%d/task/*/comm" % daemon.process.pid):
        try:
            names.append(pathlib.Path(path).read_text(encoding="utf-8").strip())
        except OSError:  # it has just ended
            pass
    return names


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


if __name__ == "__main__":
    unittest.main()
