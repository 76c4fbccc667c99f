"""Rules for the daemon's code about data that others wrote (docs/dev/design/foreign-data.md).

Their exceptions are in input_tables.py. An entry that nothing needs is a violation too.
"""
import re
from typing import Dict, Iterable, Iterator, List, Tuple

import input_tables
from call_cycles import named_functions, recursive_functions
from source_text import blank, line_index
from tree import Tree, Violation

DAEMON = ("events/", "actors/", "netmesh/", "runtime/", "tools/skeind/")
TABLES = "tests/tidy/input_tables.py"
JSON_DOOR = "runtime/input/json_text.cpp"
PATTERN_DOOR = ("runtime/input/pattern.h", "runtime/input/pattern.cpp")
# Code that handles paths from archives, build contexts, images and containers.
FOREIGN_PATHS = ("runtime/build/", "runtime/images/archive/", "runtime/images/store/layer_writer",
                 "runtime/images/store/layer_tree", "runtime/containers/files/")

# Protobuf's parser may be given the dump() of a document that has been read already.
JSON_PARSER = re.compile(r"\b(?:(?:\w+_)?json|Json|\w+Json|Value|Document)(?:<[^<>]*>)?::(?:parse|sax_parse|accept)\("
                         r'|\bJson(?:String)?To(?:Message|Binary\w*)\((?![^,;]*\.dump\(\),)|"_json\b')
REGEX = re.compile(r"#include <(?:boost/)?regex(?:\.h|\.hpp)?>|\bstd::(?:basic_|w)?regex\w*|\bregcomp\(")
# Any use of the class that is not a member's name, a reference or a static constant.
RE2_OBJECT = re.compile(r"(?<!static const )(?<!static const re2::)(?<!class )\bRE2\b(?!::|&)|\bRE2::Set\b")
RE2_FROM_TEXT = re.compile(r"\bRE2::(?:FullMatch|PartialMatch|Consume|FindAndConsume|Replace|GlobalReplace|Extract)N?\("
                           r"(?:[^,(){};]|\([^()]*\)|\{[^{}]*\})*,(?!\s*k[A-Z]\w*\s*[,)])")
EXPANSION = re.compile(r"expand|expansion|substitut|interpolat", re.IGNORECASE)
PATH_CALL = re.compile(
    r"(?:(?<![\w>])::(?:open|creat|fopen|opendir|unlink|remove|rmdir|mkdir|mknod|mkfifo|rename|link|symlink|readlink"
    r"|realpath|l?stat|statvfs|access|chmod|l?chown|truncate|utimes?|l?[gs]etxattr|chdir)"
    r"|(?<![\w.>])(?:images::)?(?:open_file|file_source|read_file|read_text|read_bytes|replace_file"
    r"|path_exists|discard_path)"
    r"|\b(?:fs|filesystem)::(?!path\b|perms\b|end\b|file_type\b|directory_options\b)\w+(?: \w+)?"
    r"|\bstd::[io]?fstream(?: \w+)?)[({]|\bAT_FDCWD\b")
BY_DESCRIPTOR = re.compile(r'\(?"/proc/self/fd/" \+ std::to_string\([\w.]+(?:\(\))?\)[,)}]')

Place = Tuple[str, int, str]  # path, line, function


def _sources(tree: Tree, folders: Tuple[str, ...] = DAEMON) -> Iterator[Tuple[str, str]]:
    for path in tree.cpp():
        if path.startswith(folders):
            yield path, blank(tree.text(path))


def _lines_with(pattern: "re.Pattern[str]", code: str) -> List[int]:
    return [code.count("\n", 0, found.start()) + 1 for found in pattern.finditer(code)]


def _stale(tree: Tree, rule: str, entries: Iterable[Tuple[str, str]]) -> Iterator[Violation]:
    """In a tree without the tables, as in the tests of the rules, only entries of its own files count."""
    for path, name in sorted(entries):
        if path in tree.files or TABLES in tree.files:
            yield Violation(TABLES, 1, rule, "remove the entry %s of %s: nothing needs it" % (name, path))


def _against_table(tree: Tree, rule: str, places: Iterable[Place], table: Dict[str, Dict[str, str]],
                   advice: str) -> Iterator[Violation]:
    listed = {(path, name) for path, rows in table.items() for names in rows for name in names.split()}
    needed = set()
    for path, line, name in places:
        needed.add((path, name))
        if (path, name) not in listed:
            yield Violation(path, line, rule, "%s: %s in %s" % (name, advice, TABLES))
    yield from _stale(tree, rule, listed - needed)


def one_json_parser(tree: Tree) -> Iterator[Violation]:
    """Only runtime/input parses JSON, so that all JSON has limits of depth and size."""
    unused = set(input_tables.OWN_JSON)
    for path, code in _sources(tree):
        for line in _lines_with(JSON_PARSER, code):
            unused.discard(path)
            if path != JSON_DOOR and path not in input_tables.OWN_JSON:
                yield Violation(path, line, "json-parser", "use read_json() of runtime/input/json_text.h")
    yield from _stale(tree, "json-parser", ((path, "in OWN_JSON") for path in unused))


def bounded_patterns(tree: Tree) -> Iterator[Violation]:
    """No matcher that recurses; an expression is a static constant, or a Pattern."""
    for path, code in _sources(tree):
        for line in _lines_with(REGEX, code):
            yield Violation(path, line, "pattern", "this matcher recurses and backtracks: use RE2")
        if path not in PATTERN_DOOR:
            for line in _lines_with(RE2_OBJECT, code) + _lines_with(RE2_FROM_TEXT, code):
                yield Violation(path, line, "pattern", "use `static const RE2 kName`, or runtime/input/pattern.h")


def bounded_recursion(tree: Tree) -> Iterator[Violation]:
    """The table says for each recursive function what bounds its depth."""
    places = ((path, line, name) for path, code in _sources(tree) for line, name in sorted(recursive_functions(code)))
    return _against_table(tree, "recursion", places, input_tables.RECURSION,
                          "use a loop, or say what bounds the depth of this recursion")


def limited_expansions(tree: Tree) -> Iterator[Violation]:
    """The table names for each function that expands its input the constant that limits the result."""
    sources = dict(_sources(tree))
    places = ((path, first, name) for path, code in sources.items() if EXPANSION.search(code)
              for first, _, name in named_functions(code) if EXPANSION.search(name))
    yield from _against_table(tree, "expansion", places, input_tables.EXPANSIONS,
                              "limit the size of its result, and name the constant")
    for path, rows in input_tables.EXPANSIONS.items():
        for names, limit in rows.items():
            uses = sum(len(re.findall(r"\b%s\b" % limit, code)) for code in sources.values() if limit in code)
            if path in sources and uses < 2:
                yield Violation(path, 1, "expansion", "%s: its limit %s is not defined and used" % (names, limit))


def _calls_with_paths(tree: Tree) -> Iterator[Place]:
    for path, code in _sources(tree, FOREIGN_PATHS):
        line_of, functions = line_index(code), list(named_functions(code))
        for call in PATH_CALL.finditer(code):
            line = line_of(call.start())
            inside = [name for first, last, name in functions if first <= line <= last]
            is_definition = inside and call.group(0) == inside[0] + "("
            if inside and not is_definition and not BY_DESCRIPTOR.match(tree.text(path), call.end()):
                yield path, line, inside[0]


def paths_within_roots(tree: Tree) -> Iterator[Violation]:
    """Where paths come from others, a call takes a whole path only if the table says why that one is safe."""
    return _against_table(tree, "foreign-path", _calls_with_paths(tree), input_tables.OWN_PATHS,
                          "use open_in_root() or a call with a folder's descriptor, or say why the path is safe")


RULES = [one_json_parser, bounded_patterns, bounded_recursion, limited_expansions, paths_within_roots]
