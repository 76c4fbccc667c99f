"""Tests rules_messages.py on small trees."""
import os
import shutil
import tempfile
import unittest

import rules_messages
from tree import Tree

WRITER = {"actors/a.h": 'constexpr const char* kGone = "the container is gone";\nf("no suitable node");\n'}


class MessageRulesTest(unittest.TestCase):
    def setUp(self):
        self.root = tempfile.mkdtemp(prefix="skein-tidy-")
        self.addCleanup(shutil.rmtree, self.root)

    def found(self, code, path="runtime/b.cpp", readers=()):
        for name, text in {**WRITER, path: code}.items():
            os.makedirs(os.path.dirname(os.path.join(self.root, name)), exist_ok=True)
            with open(os.path.join(self.root, name), "w", encoding="utf-8") as file:
                file.write(text)
        return [v.line for v in rules_messages.message_searches(Tree(self.root), dict.fromkeys(readers, "why"))]

    def test_a_message_is_not_searched_or_compared(self):
        for code in ('status.error().ends_with("unhealthy")', 'made.refusal().text.starts_with("No")',
                     'volume->move_failure().find(\n"x")', "canary.message() != plan::kGone", 'why.text == "x"'):
            self.assertEqual(len(self.found(code)), 1, code)

    def test_no_text_is_searched_for_a_phrase_that_skein_writes(self):
        self.assertEqual(self.found('/* a\n*/\ncopy.starts_with("no suitable");\ncopy.contains(kGone);\n'), [3, 4])

    def test_other_words_and_other_texts_may_be_searched(self):
        self.assertEqual(self.found('errors.contains("wrong password"); line.find("node"); a.error() == b.error();\n'
                                    'a.error() == ""; a.error == kNoError; // a.error().find("x")\n'), [])

    def test_tests_may_search(self):
        self.assertEqual(self.found('status.error().contains("x")', "tests/b.cpp"), [])

    def test_a_listed_reader_may_search_and_must_do_so(self):
        self.assertEqual(self.found('status.error().contains("x")', readers=["runtime/b.cpp"]), [])
        self.assertEqual(self.found("f();", readers=["runtime/b.cpp"]), [1])
