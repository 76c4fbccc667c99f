"""`skein log verify` and `log replay` on a terminal, with a log that takes seconds to read."""
import contextlib
import os
import re
import signal
import subprocess
import unittest

from lab import Lab, binary, wait_until
from terminal import Terminal

RECORDS = 500_000
ERASED = "\r\x1b[K"


class LogProgressTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.node = cls.lab.daemon().start()
        cls.node.docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        cls.node.stop()
        subprocess.run([binary("long_log"), cls.node.data_root + "/swarm", str(RECORDS)], check=True)
        cls.node.start()
        cls.environment = dict(os.environ, SKEIN_HOST="unix://%s/control.sock" % cls.node.exec_root, TERM="xterm")
        wait_until(cls.has_signed, "the daemon has read its log for the first time", 300)

    @classmethod
    def has_signed(cls):
        return subprocess.run([binary("skein"), "log", "head"], env=cls.environment, capture_output=True, timeout=120,
                              check=False).returncode == 0

    def terminal(self, *words):
        return Terminal([binary("skein"), "log", *words], self.environment)

    def checks(self):
        """The processes that read the log for `verify --deep`."""
        found = []
        for pid in filter(str.isdigit, os.listdir("/proc")):
            try:
                with open("/proc/%s/cmdline" % pid, "rb") as file:
                    words = file.read().split(b"\0")
            except OSError:
                continue
            if b"deep" in words and (self.node.data_root + "/swarm/log").encode() in words:
                found.append(int(pid))
        return found

    def shown(self, *words):
        """-> the lines that were replaced, what is left in the end"""
        terminal = self.terminal(*words)
        *replaced, left = terminal.rest().split(ERASED)
        self.assertEqual(terminal.end(), 0, left)
        return replaced, left

    def test_stages_show_a_percentage_and_are_replaced_by_the_report(self):
        replaced, left = self.shown("verify", "--deep")
        self.assertRegex("\n".join(replaced),
                         r"(?m)^snapshots: \d+ % \([\d,]+ of 500,\d{3}\), \d+ (s|min) left$")
        self.assertRegex(left, r"^\d+ records verified in [\d.]+ s: the chain is intact\r\n"
                               r"\d+ payloads and \d+ snapshots are intact, and the records give the same state\r\n$")

    def use_one_core(self):
        """On many cores, a replay would end before its progress is shown."""
        cores = os.sched_getaffinity(0)
        self.addCleanup(self.set_cores, cores)
        self.set_cores({min(cores)})

    def set_cores(self, cores):
        for thread in os.listdir("/proc/%d/task" % self.node.process.pid):
            with contextlib.suppress(ProcessLookupError):
                os.sched_setaffinity(int(thread), cores)

    def test_replay_shows_it_as_well(self):
        self.use_one_core()
        replaced, left = self.shown("replay")
        self.assertRegex("\n".join(replaced), r"(?m)^records: \d+ % \([\d,]+ of 500,\d{3}\), \d+ (s|min) left$")
        self.assertRegex(left, r"^\d+ records, \d+ events replayed in ")
        self.assertIn("equals the live state", left)

    def test_ctrl_c_ends_the_process_that_reads(self):
        terminal = self.terminal("verify", "--deep")
        terminal.expect(" % (")
        self.assertTrue(self.checks())
        terminal.process.send_signal(signal.SIGINT)
        self.assertEqual(terminal.end(), -signal.SIGINT)
        wait_until(lambda: not self.checks(), "nobody reads the log")

    def test_a_pipe_gets_the_report_alone(self):
        self.assertTrue(re.fullmatch(r"\d+ records verified in [\d.]+ s: the chain is intact",
                                     self.node.skein("log", "verify")))
        self.assertEqual(self.node.stderr, "")


if __name__ == "__main__":
    unittest.main()
