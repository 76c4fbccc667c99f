"""Tests cpp_lint.py with clang-tidy itself, on a small tree with planted faults."""
import os
import shutil
import subprocess
import tempfile
import unittest
from unittest import mock

import cpp_lint
import kept_findings
from tree import Tree

FILES = {
    "runtime/counter.h": """#pragma once
#include "runtime/system/mutex.h"
struct Counter {
  skein::Mutex mutex;
  int value GUARDED_BY(mutex) = 0;
};
""",
    "runtime/older.cpp": """#include "runtime/counter.h"
int* older_pointer = 0;
int read_without_lock(Counter& counter) { return counter.value; }
""",
    "runtime/newer.cpp": """#include "runtime/counter.h"
int* newer_pointer = 0;
int _Reserved;
void write_without_lock(Counter& counter) { counter.value = 1; }
void write_with_lock(Counter& counter) {
  const skein::MutexLock lock{counter.mutex};
  counter.value = 1;
}
""",
    "outside/library.h": "namespace shared {\nint* theirs = 0;\n}\n#define TEST(name) void name()\n",
    "runtime/own.h": "#pragma once\nint* in_header = 0;\n",
    "runtime/user.cpp": """#include <library.h>
#include "runtime/own.h"
namespace shared { int* in_their_namespace = 0; }
TEST(by_their_macro) { int* pointer = 0; }
""",
    "runtime/a.cpp": "namespace {\nstruct Twice {};\n}  // namespace\n",
    "runtime/b.cpp": "namespace {\nstruct Twice {};\n}  // namespace\nint* pointer = 0;\n",
}


class CppLintTest(unittest.TestCase):
    def setUp(self):
        self.root = tempfile.mkdtemp(prefix="skein-tidy-")
        self.addCleanup(shutil.rmtree, self.root)
        os.makedirs(os.path.join(self.root, os.path.dirname(cpp_lint.MUTEX)))
        os.mkdir(os.path.join(self.root, "outside"))
        for path in (cpp_lint.MUTEX, ".clang-tidy"):
            shutil.copy(os.path.join(cpp_lint.ROOT, path), os.path.join(self.root, path))
        for path, text in FILES.items():
            with open(os.path.join(self.root, path), "w", encoding="utf-8") as file:
                file.write(text)
        self.enterContext(mock.patch.object(cpp_lint, "ROOT", self.root))
        self.enterContext(mock.patch.object(kept_findings, "CACHE", os.path.join(self.root, "build-cache")))

    def test_new_files_get_all_checks_and_older_ones_that_of_locks(self):
        compiled = [(path, "one", ["-std=c++23", "-I" + self.root]) for path in FILES if path.endswith("er.cpp")]
        found = cpp_lint.lint(Tree(self.root), compiled, {"runtime/newer.cpp"}, {"runtime/older.cpp"})
        self.assertEqual(sorted((line.split(": ")[0], line.split("[")[-1].split(",")[0]) for line in found), [
            ("runtime/newer.cpp:2", "modernize-use-nullptr"),
            ("runtime/newer.cpp:3", "clang-diagnostic-reserved-identifier"),
            ("runtime/newer.cpp:4", "clang-diagnostic-thread-safety-analysis"),
            ("runtime/older.cpp:3", "clang-diagnostic-thread-safety-analysis")])

    def test_the_plugin_leaves_out_system_headers_and_nothing_else(self):
        options = cpp_lint.plugin_options(os.environ["SKEIN_BUILD_DIR"])
        self.assertTrue(options, "the plugin needs the packages libclang-22-dev and llvm-22-dev")
        flags = ["-std=c++23", "-I" + self.root, "-isystem" + self.root + "/outside"]
        without = cpp_lint.findings(["runtime/user.cpp"], flags)
        self.assertEqual(sorted(line.split(": ")[0] for line in without),
                         ["runtime/own.h:2", "runtime/user.cpp:3", "runtime/user.cpp:4"])
        self.assertEqual(cpp_lint.findings(["runtime/user.cpp"], flags, options), without)
        shown = ["--system-headers"]
        self.assertGreater(cpp_lint.findings(["runtime/user.cpp"], flags, shown), without)
        self.assertEqual(cpp_lint.findings(["runtime/user.cpp"], flags, shown + options), without)

    def test_files_that_do_not_compile_together_are_read_apart(self):
        found = cpp_lint.findings(["runtime/a.cpp", "runtime/b.cpp"], ["-I" + self.root])
        self.assertEqual([line.split(" [")[0] for line in found], ["runtime/b.cpp:4: use nullptr"])

    def test_targets_are_read_together_unless_they_define_one_name_twice(self):
        compiled = [("runtime/%s.cpp" % name, name, ["-D" + name]) for name in ("a", "b", "newer")]
        self.assertEqual([(run.paths, run.flags) for run in cpp_lint.runs_of(Tree(self.root), compiled)], [
            (["runtime/a.cpp", "runtime/newer.cpp"], ["-Da", "-Dnewer"]), (["runtime/b.cpp"], ["-Db"])])

    def commit(self, date):
        for words in (["init"], ["add", "."], ["commit", "--allow-empty", "-m", date]):
            subprocess.run(["git", "-C", self.root, "-c", "user.name=test", "-c", "user.email=test@example.org",
                            *words], env=dict(os.environ, GIT_COMMITTER_DATE=date), capture_output=True, check=True)

    def append(self, path):
        with open(os.path.join(self.root, path), "a", encoding="utf-8") as file:
            file.write("\n")

    def test_recent_files_are_those_of_the_last_day_and_those_not_committed(self):
        self.assertIsNone(cpp_lint.changed_files())
        self.commit("2020-01-01T12:00:00Z")
        self.assertIsNone(cpp_lint.changed_files())  # as in a shallow clone
        for path, date in (("a.cpp", "2020-01-02T12"), ("b.cpp", "2020-01-05T01"), ("own.h", "2020-01-05T23")):
            self.append("runtime/" + path)
            self.commit(date + ":00:00Z")
        self.append("runtime/older.cpp")
        self.append("runtime/added.cpp")
        self.assertEqual(cpp_lint.changed_files(),
                         {"runtime/b.cpp", "runtime/own.h", "runtime/older.cpp", "runtime/added.cpp"})

    def test_a_changed_header_is_read_through_one_source(self):
        sources = [path for path in FILES if path.endswith(".cpp")]
        self.assertEqual(cpp_lint.sources_to_read(Tree(self.root), {"runtime/own.h", "runtime/a.cpp"}, sources),
                         {"runtime/a.cpp", "runtime/user.cpp"})
        self.assertEqual(cpp_lint.sources_to_read(Tree(self.root), {"runtime/counter.h", "runtime/newer.cpp"}, sources),
                         {"runtime/newer.cpp"})
