"""Tests rules_input.py: each rule on code that breaks it, and on code that does not."""
import os
import shutil
import tempfile
import unittest
from unittest import mock

import input_tables
import rules_input
from tree import Tree

FILE = "runtime/build/x.cpp"


class InputRulesTest(unittest.TestCase):
    def setUp(self):
        self.root = tempfile.mkdtemp(prefix="skein-tidy-")
        self.addCleanup(shutil.rmtree, self.root)

    def found(self, text, path=FILE):
        full = os.path.join(self.root, path)
        os.makedirs(os.path.dirname(full), exist_ok=True)
        with open(full, "w", encoding="utf-8") as file:
            file.write(text + "\n")
        violations = [each for rule in rules_input.RULES for each in rule(Tree(self.root))]
        os.unlink(full)
        return sorted({each.rule for each in violations})

    def in_function(self, statement, path=FILE):
        return self.found("void f(int a) {\n  %s\n}" % statement, path)

    def test_json_is_parsed_in_one_place(self):
        for call in ("nlohmann::json::parse(a);", "Json::parse(a, nullptr, false);", "RuleJson::parse(a);",
                     "nlohmann::ordered_json::sax_parse(a, &b);", "util::JsonStringToMessage(a, &b);", '"1"_json;'):
            self.assertEqual(self.in_function(call), ["json-parser"], call)
            self.assertEqual(self.in_function(call, "runtime/input/json_text.cpp"), [])
            self.assertEqual(self.in_function(call, "tools/skein/x.cpp"), [])
        self.assertEqual(self.in_function("read_json(a); Filters::parse(a);  // not json::parse(a)"), [])
        self.assertEqual(self.in_function("util::JsonStringToMessage(a.dump(), &b);"), [])

    def test_std_regex_is_refused(self):
        self.assertEqual(self.found("#include <regex>"), ["pattern"])
        self.assertEqual(self.in_function("std::regex_match(a, b);", "tools/skeind/x.cpp"), ["pattern"])

    def test_an_expression_is_compiled_once(self):
        for use in ("const RE2 form{a};", "std::make_shared<const RE2>(a);", 'RE2::FullMatch(a, "b+");',
                    "RE2::PartialMatch(text_of(a, b), pattern);", 'static const RE2::Set kAll;'):
            self.assertEqual(self.in_function(use), ["pattern"], use)
            self.assertEqual(self.in_function(use, "runtime/input/pattern.cpp"), [])
        self.assertEqual(self.in_function('static const RE2 kForm{"b+"}; RE2::FullMatch(g(a, b), kForm, &c);'), [])

    def test_recursion_is_found(self):
        for text in ("int f(int a) {\n  return f(a - 1);\n}",
                     "void f(int a) {\n  g(a);\n}\nvoid g(int a) {\n  f(a);\n}",
                     "class A {\n  int run() {\n    return A{1}.run();\n  }\n};",
                     "void f() {\n  const auto walk = [](auto& self, int a) { self(self, a); };\n}",
                     "void f() {\n  std::function<void(int)> walk = [&](int a) { walk(a); };\n}"):
            self.assertEqual(self.found(text, "actors/x.cpp"), ["recursion"], text)

    def test_what_only_looks_like_recursion_is_not(self):
        for statement in ("f(a, 1);", "other.f(a);", "Other{a}.f(a);", "loop.post([] { f(1); });"):
            self.assertEqual(self.in_function(statement), [], statement)

    def test_the_table_allows_recursion_and_has_no_unused_entries(self):
        with mock.patch.dict(input_tables.RECURSION, {FILE: {"f": "kDepthMax"}}):
            self.assertEqual(self.in_function("f(a);"), [])
            self.assertEqual(self.in_function("g(a);"), ["recursion"])

    def test_an_entry_of_a_removed_file_is_found(self):
        self.assertEqual(self.found("", rules_input.TABLES), ["expansion", "foreign-path", "json-parser", "recursion"])

    def test_an_expansion_names_a_limit_that_is_used(self):
        limited = "constexpr int kMax = 1;\nint expand_all(int a) {\n  return std::min(a, kMax);\n}"
        self.assertEqual(self.found(limited), ["expansion"])
        with mock.patch.dict(input_tables.EXPANSIONS, {FILE: {"expand_all": "kMax"}}):
            self.assertEqual(self.found(limited), [])
            self.assertEqual(self.found(limited.replace("a, kMax", "a, a")), ["expansion"])

    def test_calls_with_whole_paths_need_a_reason(self):
        for call in ("fs::remove(root + name, error);", "::unlink(path.c_str());", "std::ifstream file{path};",
                     "::openat(AT_FDCWD, path, 0);", "images::open_file(path, 0);", "std::filesystem::is_empty(path);",
                     "for (fs::directory_iterator at{path};;) {}",
                     'fs::remove("/proc/self/fd/" + std::to_string(a) + name);'):
            self.assertEqual(self.in_function(call), ["foreign-path"], call)
            self.assertEqual(self.in_function(call, "runtime/node/x.cpp"), [])
            with mock.patch.dict(input_tables.OWN_PATHS, {FILE: {"f": "the daemon names it"}}):
                self.assertEqual(self.in_function(call), [])

    def test_calls_with_descriptors_need_none(self):
        for call in ("open_in_root(root, path, 0);", "::unlinkat(a, name, 0);", "const fs::path whole{path};",
                     'fs::is_empty("/proc/self/fd/" + std::to_string(file.get()), error);'):
            self.assertEqual(self.in_function(call), [], call)
