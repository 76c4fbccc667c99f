"""A sanitizer reports a planted fault, the report fails tools/check, and a correct program is not reported.

The program runs with the options that tools/check has set, except for the folder of the reports.
"""
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
PROGRAM = os.path.join(os.environ["SKEIN_BUILD_DIR"], "bin", "planted_faults")
OPTIONS = ("ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS")


@unittest.skipUnless(all(name in os.environ for name in OPTIONS), "it needs the options that tools/check sets")
class Planted(unittest.TestCase):
    def check(self, fault):
        """-> (status, output) of the count, in a run where every test passed and nobody looked at this program."""
        folder = tempfile.mkdtemp(prefix="skein-planted-")
        self.addCleanup(shutil.rmtree, folder)
        with open(os.path.join(folder, "ctest.xml"), "w", encoding="ascii") as file:
            file.write('<testsuite><testcase name="a" status="run"/></testsuite>')
        options = {name: re.sub(r"log_path=[^:]*(/[^/:]+)", lambda found: "log_path=" + folder + found[1],
                                os.environ[name]) for name in OPTIONS}
        subprocess.run([PROGRAM, fault], env=dict(os.environ, **options), timeout=300, check=False)
        done = subprocess.run([sys.executable, "-B", os.path.join(ROOT, "tools", "build", "count_results.py"), folder],
                              capture_output=True, text=True, check=False)
        return done.returncode, done.stdout

    def expect_report(self, fault, pattern):
        status, said = self.check(fault)
        self.assertRegex(said, pattern)
        self.assertEqual((status, said.splitlines()[-1]), (1, "1 passed, 1 failed, 0 skipped"))

    def test_writes_that_messages_order_are_not_reported(self):
        self.assertEqual(self.check("none"), (0, "1 passed, 0 failed, 0 skipped\n"))


class Races(Planted):
    def test_a_race_in_the_callback_of_an_actor(self):
        self.expect_report("race", r"(?s)ThreadSanitizer: data race.*planted_faults\.cpp.*libcaf_core")


class MemoryErrors(Planted):
    def test_a_use_after_free(self):
        self.expect_report("use-after-free", "heap-use-after-free")

    def test_a_signed_overflow(self):
        self.expect_report("overflow", "signed integer overflow")
