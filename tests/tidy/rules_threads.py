#!/usr/bin/env python3
"""Mutexes, threads and sleeps are exceptions: thread_table.py lists each, and the list only gets shorter.

usage: rules_threads.py --totals [ROOT]     prints how many of each runtime/ has
"""
import os
import re
import sys
from typing import Dict, Iterator, List

sys.dont_write_bytecode = True

import thread_table
from source_text import blank, line_index
from tree import Tree, Violation

FOLDERS = ("runtime/", "actors/", "netmesh/")
TABLE = "tests/tidy/thread_table.py"
WRAPPER = "runtime/system/mutex.h"

STANDARD_MUTEX = r"(?:std::(?:recursive_|shared_)?(?:timed_)?mutex|pthread_(?:mutex|rwlock|spinlock)_t)"
ANY_MUTEX = r"\b(?:Mutex|%s)" % STANDARD_MUTEX
MUTEX_VARIABLES = re.compile(ANY_MUTEX + r"\s+(\w+(?:\s*,\s*\w+)*)")
MUTEX_ELEMENT = re.compile(r"(?<!_lock)(?<!_guard)(?<!_ptr)[<,]\s*%s\s*[>,]" % ANY_MUTEX)
STANDARD_LOCKING = re.compile(r"\b(?:%s|std::condition_variable(?:_any)?|pthread_cond_t)\b" % STANDARD_MUTEX)
THREAD_VARIABLES = re.compile(r"\bstd::j?thread(?:, *\w+)?>*\s+(\w+(?:\s*,\s*\w+)*)")
THREAD_START = r"\bstd::j?thread>?\s*[{(](?![})])|\b(?:std::async|pthread_create)\s*\("
SLEEP = re.compile(r"\b(?:sleep_for|sleep_until)\s*\(|(?<![\w.>])(?:sleep|usleep|nanosleep|clock_nanosleep)\s*\(")
DETACH = re.compile(r"(?:\.|->)detach\(\)|\bpthread_detach\b|\bPTHREAD_CREATE_DETACHED\b")


def _sources(tree: Tree) -> List[str]:
    return [path for path in tree.cpp() if path.startswith(FOLDERS)]


def _thread_starts(tree: Tree, path: str, code: str) -> List[int]:
    """Also finds `thread_{...}` and `threads_.emplace_back(...)`, if the file or its header declares them."""
    header = path[:-len(".cpp")] + ".h"
    declared = code + (blank(tree.text(header)) if path.endswith(".cpp") and header in tree.files else "")
    names = "|".join(name for found in THREAD_VARIABLES.findall(declared) for name in re.findall(r"\w+", found))
    by_name = r"|\b(?:%s)(?:[{(](?![})])|\.emplace(?:_back)?\((?!\)|[^;]*std::j?thread))" % names if names else ""
    return [match.start() for match in re.finditer(THREAD_START + by_name, code)]


def places(tree: Tree, path: str) -> Dict[str, List[int]]:
    """The lines of a file that declare a mutex, start a thread or sleep. A line is listed once for each."""
    code = blank(tree.text(path))
    mutexes = [match.start() for match in MUTEX_VARIABLES.finditer(code) for _ in match[1].split(",")]
    offsets = {"mutexes": [] if path == WRAPPER else mutexes + [m.start() for m in MUTEX_ELEMENT.finditer(code)],
               "threads": _thread_starts(tree, path, code),
               "sleeps": [match.start() for match in SLEEP.finditer(code)]}
    line_of = line_index(code)
    return {kind: sorted(line_of(offset) for offset in found) for kind, found in offsets.items()}


def listed_exceptions(tree: Tree) -> Iterator[Violation]:
    """A file has exactly the mutexes, starts of threads and sleeps that the table grants it."""
    found = {path: places(tree, path) for path in _sources(tree)}
    for kind, table in thread_table.ALLOWED.items():
        for path, lines in found.items():
            allowed = table[path][0] if path in table else 0
            if len(lines[kind]) > allowed:
                yield Violation(path, lines[kind][allowed], kind, "%d %s, but %s allows %d; see docs/dev/design/"
                                "threads.md" % (len(lines[kind]), kind, TABLE, allowed))
        if TABLE not in tree.files:
            continue
        for path, (allowed, reason) in table.items():
            count = len(found[path][kind]) if path in found else 0
            if count == 0 or count < allowed:
                yield Violation(TABLE, 1, kind, "%s has %d %s: lower or remove its entry" % (path, count, kind))
            if not reason.strip():
                yield Violation(TABLE, 1, kind, "say why %s needs its %s" % (path, kind))


def threads_are_joined(tree: Tree) -> Iterator[Violation]:
    """No thread is detached: its owner could not wait for it."""
    for path in _sources(tree):
        code = blank(tree.text(path))
        for match in DETACH.finditer(code):
            yield Violation(path, line_index(code)(match.start()), "detach", "use a WorkPool, or join the thread")


def mutexes_are_annotated(tree: Tree) -> Iterator[Violation]:
    """runtime/ locks with the types that clang's thread-safety analysis knows."""
    for path in _sources(tree):
        if path.startswith("runtime/") and path != WRAPPER:
            code = blank(tree.text(path))
            for match in STANDARD_LOCKING.finditer(code):
                yield Violation(path, line_index(code)(match.start()), "plain-mutex", "use the types of " + WRAPPER)


def totals(tree: Tree) -> str:
    found = [places(tree, path) for path in _sources(tree) if path.startswith("runtime/")]
    counts = tuple(sum(len(each[kind]) for each in found) for kind in ("mutexes", "threads", "sleeps"))
    return "runtime/: %d mutexes, %d places that start threads, %d sleeps" % counts


RULES = [listed_exceptions, threads_are_joined, mutexes_are_annotated]

if __name__ == "__main__":
    if sys.argv[1:2] != ["--totals"]:
        sys.exit(__doc__)
    print(totals(Tree(sys.argv[2] if sys.argv[2:] else os.path.join(os.path.dirname(__file__), "..", ".."))))
