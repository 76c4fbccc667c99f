"""Tests rules_docs.py: each rule on a small tree that breaks it, and on one that does not."""
import os
import shutil
import tempfile
import unittest

import rules_docs
from tree import Tree


class DocsRulesTest(unittest.TestCase):
    def setUp(self):
        self.root = tempfile.mkdtemp(prefix="skein-tidy-")
        self.addCleanup(shutil.rmtree, self.root)
        self.write("events/raft/log.h", "int last(int x);\n")
        self.write("docs/dev/raft.md", "# How it works\n## Logs, terms and `Ready`\n")

    def write(self, path, text):
        full = os.path.join(self.root, path)
        os.makedirs(os.path.dirname(full), exist_ok=True)
        with open(full, "w", encoding="utf-8") as file:
            file.write(text)

    def found(self, path, text):
        self.write(path, text)
        return [(v.path, v.line, v.rule) for rule in rules_docs.RULES for v in rule(Tree(self.root))]

    def test_a_named_file_exists(self):
        for text in ("events/raft/lag.h", "`lag.h`", "see raft/lag.h.", "events/rafts", "docs/dev/rift.md"):
            self.assertEqual(self.found("README.md", "\n" + text + "\n"), [("README.md", 2, "named-file")], text)
        for text in ("events/raft/log.h", "`log.h`", "see raft/log.h.", "events/raft/", "docs/dev", "events/raft/log"):
            self.assertEqual(self.found("README.md", text), [], text)

    def test_other_paths_are_not_meant(self):
        for text in ("/etc/lag.h", "2 M events/s", "build/tests/raft_test", "<name>.h", "*_lag.h", "events/<name>.h",
                     "events/raft/{lag,leg}.h", "NAME_lag.h", "https://x/lag.h", "config.json"):
            self.assertEqual(self.found("README.md", text), [], text)

    def test_comments_are_read_and_code_is_not(self):
        self.assertEqual(self.found("events/x.cpp", "int a;  // as lag.h\n"), [("events/x.cpp", 1, "named-file")])
        self.assertEqual(self.found("events/x.cpp", '#include "lag.h"\nauto a = "lag.h";\n'), [])
        self.assertEqual(self.found("tests/x.py", '"""First.\n\nAs lag.h."""\n'), [("tests/x.py", 3, "named-file")])
        self.assertEqual(self.found("tests/x.py", 'a = "lag.h"\n'), [])
        self.assertEqual(self.found("tests/x.py", "a = 1  # lag.h\n"), [("tests/x.py", 1, "named-file")])

    def test_links_lead_somewhere(self):
        for link in ("docs/dev/raft.md", "docs/dev", "docs/dev/raft.md#how-it-works", "https://a.example/b", "#top",
                     "docs/dev/raft.md#logs-terms-and-ready"):
            self.assertEqual(self.found("README.md", "# Top\n[a](%s)\n" % link), [], link)
        for link in ("docs/dev/raft.md#how", "docs/raft", "#bottom"):
            self.assertEqual(self.found("README.md", "# Top\n[a](%s)\n" % link)[-1:], [("README.md", 2, "link")], link)

    def test_a_function_is_in_the_file_beside_it(self):
        self.assertEqual(self.found("README.md", "| `events/raft/log.h` | `last()` |"), [])
        self.assertEqual(self.found("README.md", "| `events/raft/log.h` | `first()` |"),
                         [("README.md", 1, "named-function")])

    def test_the_pages_of_the_manual_share_a_limit_of_words(self):
        self.assertEqual(self.found("docs/user/one.md", "word\n" * 45_000), [])
        self.assertEqual(self.found("docs/user/two.md", "word\n"), [("docs/user/", 1, "manual-size")])

    def test_only_the_changelog_names_a_release(self):
        self.assertEqual(self.found("docs/user/changelog.md", "Nodes of release 0.2 keep none.\n"), [])
        for text in ("It doubles from 0.1 s on.", "restic 0.14", "by 0.0.0.0/0"):
            self.assertEqual(self.found("docs/user/one.md", text), [], text)
        for text in ("Nodes of release 0.2 keep none.", "If the leader runs 0.3, it waits."):
            self.assertEqual(self.found("docs/user/one.md", text), [("docs/user/one.md", 1, "old-release")], text)


if __name__ == "__main__":
    unittest.main()
