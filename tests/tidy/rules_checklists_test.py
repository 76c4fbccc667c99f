"""Tests rules_checklists.py on small trees."""
import os
import shutil
import tempfile
import unittest

import rules_checklists
from rules_checklists import AGGREGATE_CHECKLIST
from tree import Tree


class ChecklistRulesTest(unittest.TestCase):
    def setUp(self):
        self.root = tempfile.mkdtemp(prefix="skein-tidy-")
        self.addCleanup(shutil.rmtree, self.root)

    def found(self, files):
        for path, text in files.items():
            os.makedirs(os.path.dirname(os.path.join(self.root, path)), exist_ok=True)
            with open(os.path.join(self.root, path), "w", encoding="utf-8") as file:
                file.write(text)
        return [(v.path, v.line) for v in rules_checklists.aggregate_checklist(Tree(self.root))]

    def test_a_switch_over_the_kinds_must_be_in_the_checklist(self):
        files = {AGGREGATE_CHECKLIST: "| `events/a.cpp` | x |\n", "events/a.cpp": "case Aggregate::config:\n",
                 "runtime/b.cpp": "// Aggregate::config\nif (event.has_config_created()) f();\n"}
        self.assertEqual(self.found(files), [("runtime/b.cpp", 2)])

    def test_the_checklist_has_at_most_thirteen_files(self):
        self.assertEqual(self.found({AGGREGATE_CHECKLIST: "| `events/a.cpp` | x |\n" * 13}), [])
        self.assertEqual(self.found({AGGREGATE_CHECKLIST: "| `events/a.cpp` | x |\n" * 14}), [(AGGREGATE_CHECKLIST, 1)])
