"""Tests rules_threads.py: what it counts, and that the table can neither be exceeded nor be too generous."""
import os
import shutil
import tempfile
import unittest
from unittest import mock

import rules_threads
import thread_table
from tree import Tree

FILE = "runtime/images/store.cpp"


class ThreadRulesTest(unittest.TestCase):
    def setUp(self):
        self.root = tempfile.mkdtemp(prefix="skein-tidy-")
        self.addCleanup(shutil.rmtree, self.root)
        self.write(rules_threads.TABLE, "")

    def write(self, path, text):
        os.makedirs(os.path.dirname(os.path.join(self.root, path)), exist_ok=True)
        with open(os.path.join(self.root, path), "w", encoding="utf-8") as file:
            file.write(text)

    def count(self, kind, text):
        self.write(FILE, text)
        return len(rules_threads.places(Tree(self.root), FILE)[kind])

    def found(self, **entries):
        with mock.patch.dict(thread_table.ALLOWED, {"mutexes": {}, "threads": {}, "sleeps": {}, **entries}):
            return [(v.path, v.line, v.rule) for rule in rules_threads.RULES for v in rule(Tree(self.root))]

    def test_each_mutex_counts_and_its_uses_do_not(self):
        for text, count in (("mutable Mutex mutex_;", 1), ("Mutex a_, b_;", 2), ("std::shared_mutex m;", 1),
                            ("std::map<int, Mutex> by_key;", 1), ("auto m = std::make_shared<Mutex>();", 1),
                            ("void f(Mutex& m, std::unique_lock<std::mutex>& l);", 0), ("MutexLock lock{m};", 0),
                            ('// Mutex m;\nf("Mutex m;");', 0)):
            self.assertEqual(self.count("mutexes", text), count, text)

    def test_each_start_of_a_thread_counts(self):
        self.write(FILE[:-3] + "h", "std::thread thread_;\nstd::vector<std::jthread> all_;")
        for text, count in (("x = std::thread{f};", 1), ("std::jthread t{f};", 1), ("A::A() : thread_{[] {}} {}", 1),
                            ("all_.emplace_back(f);", 1), ("all_.emplace_back(std::jthread{f});", 1),
                            ("std::async(f); pthread_create(&t);", 2), ("thread_ = std::thread{};", 0),
                            ("thread_.join(); std::thread::id id{x};", 0)):
            self.assertEqual(self.count("threads", text), count, text)

    def test_each_sleep_counts(self):
        self.assertEqual(self.count("sleeps", "std::this_thread::sleep_for(t); ::usleep(1); gate.wait_for(t);"), 2)

    def test_what_is_not_listed_is_refused(self):
        self.write(FILE, "Mutex a;\nMutex b;\nstd::jthread t{f};\nsleep_for(t);\n")
        self.write("tools/skein/a.cpp", "std::mutex a;\n")
        self.assertEqual(self.found(mutexes={FILE: (1, "why")}),
                         [(FILE, 2, "mutexes"), (FILE, 3, "threads"), (FILE, 4, "sleeps")])
        self.assertEqual(self.found(mutexes={FILE: (2, "why")}, threads={FILE: (1, "why")}, sleeps={FILE: (1, "why")}),
                         [])

    def test_an_entry_is_exact_and_has_a_reason(self):
        self.write(FILE, "Mutex a;\n")
        for table in ({FILE: (2, "why")}, {FILE: (1, "")}, {FILE: (1, "why"), "actors/gone.cpp": (1, "why")}):
            self.assertEqual(self.found(mutexes=table), [(rules_threads.TABLE, 1, "mutexes")], table)

    def test_no_entry_allows_detaching(self):
        self.write("netmesh/a.cpp", "std::thread{f}.detach();\n")
        self.assertEqual(self.found(threads={"netmesh/a.cpp": (1, "why")}), [("netmesh/a.cpp", 1, "detach")])

    def test_the_runtime_has_standard_mutexes_only_in_the_wrapper(self):
        for path in (FILE, "actors/a.cpp", rules_threads.WRAPPER):
            self.write(path, "std::mutex m;\n")
        self.assertEqual(self.found(mutexes={FILE: (1, "why"), "actors/a.cpp": (1, "why")}), [(FILE, 1, "plain-mutex")])

    def test_totals_are_those_of_the_runtime(self):
        self.write(FILE, "Mutex a, b;\nstd::jthread t{f};\n")
        self.write("actors/a.cpp", "std::mutex m;\n")
        self.assertEqual(rules_threads.totals(Tree(self.root)),
                         "runtime/: 2 mutexes, 1 places that start threads, 0 sleeps")


if __name__ == "__main__":
    unittest.main()
