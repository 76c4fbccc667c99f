"""Tests kept_findings.py: what makes a linter look again, and what does not."""
import os
import shutil
import tempfile
import unittest
from unittest import mock

import kept_findings
from cpp_lint import TOGETHER, groups_of
from tree import Tree

FILES = {
    "events/a.cpp": '#include "events/a.h"\n#include <vector>\n',
    "events/a.h": '#include "events/proto/state.grpc.pb.h"\n',
    "events/proto/state.proto": 'import "events/proto/types.proto";\n',
    "events/proto/types.proto": "",
    "events/b.cpp": '#include "events/b.h"\n',
    "events/b.h": '#include "events/b.h"\n',
}


class KeptFindingsTest(unittest.TestCase):
    def setUp(self):
        self.root = tempfile.mkdtemp(prefix="skein-tidy-")
        self.addCleanup(shutil.rmtree, self.root)
        self.asked = []
        patched = mock.patch.object(kept_findings, "CACHE", os.path.join(self.root, "build-cache"))
        patched.start()
        self.addCleanup(patched.stop)
        for path, text in FILES.items():
            self.write(path, text)

    def write(self, path, text):
        os.makedirs(os.path.dirname(os.path.join(self.root, path)), exist_ok=True)
        with open(os.path.join(self.root, path), "w", encoding="utf-8") as file:
            file.write(text)

    def look(self, paths, flags):
        self.asked.append(paths)
        return {paths[0] + ":1: bad"}

    def ask(self, path, settings=""):
        """-> whether the linter was asked."""
        before = len(self.asked)
        kept = kept_findings.KeptFindings(Tree(self.root), settings, self.look)
        self.assertEqual(kept.of([path], ["-I" + self.root]), {path + ":1: bad"})
        return len(self.asked) > before

    def test_a_source_includes_what_its_headers_include(self):
        found = kept_findings.Inclusions(Tree(self.root)).of(["events/a.cpp"])
        self.assertEqual(found, {path for path in FILES if "/b." not in path})

    def test_asks_again_when_an_included_file_changes(self):
        self.assertTrue(self.ask("events/a.cpp"))
        self.assertFalse(self.ask("events/a.cpp"))
        self.write("events/proto/types.proto", "// another\n")
        self.assertTrue(self.ask("events/a.cpp"))
        self.assertTrue(self.ask("events/a.cpp", settings="more checks"))

    def test_a_missing_header_is_not_remembered(self):
        for found in ({"events/a.cpp:2: 'vector' file not found [clang-diagnostic-error]"}, set()):
            kept = kept_findings.KeptFindings(Tree(self.root), "", mock.Mock(return_value=found))
            self.assertEqual(kept.of(["events/a.cpp"], []), found)

    def test_a_header_of_others_changes_nothing(self):
        self.ask("events/a.cpp")
        self.write("events/b.h", "// another\n")
        self.assertFalse(self.ask("events/a.cpp"))

    def test_a_new_file_changes_few_groups(self):
        paths = ["events/source_%03d.cpp" % each for each in range(200)]
        before = list(groups_of(paths))
        self.assertEqual(sum(before, []), paths)
        self.assertLessEqual(max(map(len, before)), TOGETHER)
        after = list(groups_of(["events/a_new_one.cpp"] + paths))
        self.assertGreater(len([group for group in after if group in before]), len(before) / 2)


if __name__ == "__main__":
    unittest.main()
