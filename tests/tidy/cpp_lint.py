#!/usr/bin/env python3
"""cpp_lint: runs clang-tidy, with the repository's .clang-tidy, on C++ files. usage: cpp_lint.py BUILD_TREE [FILE...]

Without FILE it looks at all that older_sources.txt does not name: those are older than this check. An entry of that
list whose file is gone is a failure, so the list only gets shorter. Several files of one target are read at once,
because most of the time goes into the headers that they share. Findings are kept (kept_findings.py).
"""
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import zlib
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

sys.dont_write_bytecode = True

from kept_findings import KeptFindings
from tree import Tree

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.abspath(os.path.join(HERE, "..", ".."))
TOGETHER = 16
INCLUDE = re.compile(r'#include "(.+\.cpp)"')
TARGET = re.compile(r"CMakeFiles/([^/]+)\.dir/")
FINDING = re.compile(r"^(\S+?):(\d+):\d+: (?:warning|error): (.*)$", re.MULTILINE)
WITH_VALUE = ("-isystem", "-include")
NEEDED = ("-D", "-I", "-std=")


def flags_of(command: str) -> list[str]:
    """What decides how the source is read."""
    words = shlex.split(command)
    flags = [word for word in words if word.startswith(NEEDED)]
    for at, word in enumerate(words[:-1]):
        if word in WITH_VALUE:
            flags += [word, words[at + 1]]
    return flags


def sources(build: str) -> Iterator[tuple[str, str, list[str]]]:
    """-> (path from the root, target, flags) of everything that is compiled, also as part of a batch."""
    with open(os.path.join(build, "compile_commands.json"), encoding="utf-8") as file:
        commands = json.load(file)
    for each in commands:
        if not os.path.exists(each["file"]):  # generated, and not built yet
            continue
        target = TARGET.search(each["command"])
        with open(each["file"], encoding="utf-8") as file:
            parts = INCLUDE.findall(file.read()) if "/batches/" in each["file"] else [each["file"]]
        for part in parts:
            path = os.path.relpath(os.path.join(ROOT, part), ROOT)
            yield path, target[1] if target else "", flags_of(each["command"])


def findings(paths: list[str], flags: list[str]) -> set[str]:
    """-> what clang-tidy says of them and of what they include, as lines. Files that cannot be read together are read
    in halves."""
    with tempfile.NamedTemporaryFile("w", suffix=".cpp") as together:
        together.write("".join('#include "%s"\n' % path for path in paths))
        together.flush()
        command = ["clang-tidy", "--quiet", "--config-file=" + os.path.join(ROOT, ".clang-tidy"), "--header-filter=.*",
                   together.name, "--", "-w"] + flags
        said = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False).stdout
    if len(paths) > 1 and "clang-diagnostic-error" in said:
        half = len(paths) // 2
        return findings(paths[:half], flags) | findings(paths[half:], flags)
    found = set()
    for path, line, what in FINDING.findall(said):
        found.add("%s:%s: %s" % (os.path.relpath(os.path.join(ROOT, path), ROOT), line, what))
    return found


def groups_of(paths: list[str]) -> Iterator[list[str]]:
    """Neighbours, TOGETHER at most. Names decide where most groups end, so a new file changes few of them."""
    group: list[str] = []
    for path in paths:
        group.append(path)
        if len(group) == TOGETHER or zlib.crc32(path.encode()) % TOGETHER == 0:
            yield group
            group = []
    if group:
        yield group


def main() -> int:
    os.nice(19)  # the tests that run beside it have time limits
    build, chosen = os.path.abspath(sys.argv[1]), sys.argv[2:]
    with open(os.path.join(HERE, "older_sources.txt"), encoding="utf-8") as file:
        older = {line.strip() for line in file if not line.startswith("#")}
    found = {"%s: take it off tests/tidy/older_sources.txt: it is gone" % path
             for path in older if not os.path.exists(os.path.join(ROOT, path))}
    tree = Tree(ROOT)
    wanted = set(chosen) or {path for path in tree.files if path.endswith((".h", ".cpp")) and path not in older}
    by_target: dict[str, tuple[list[str], list[str]]] = {}
    for path, target, flags in sorted(sources(build)):
        if path in wanted:
            by_target.setdefault(target, ([], flags))[0].append(path)
    groups = [(group, flags) for paths, flags in by_target.values() for group in groups_of(paths)]
    kept = KeptFindings(tree, tree.text(".clang-tidy"), findings)
    with ThreadPoolExecutor(os.cpu_count()) as workers:
        for lines in workers.map(lambda group: kept.of(*group), groups):
            found |= {line for line in lines if line.split(":")[0] in wanted or "clang-diagnostic-error" in line}
    print("\n".join(sorted(found)))
    print("cpp_lint: %d files, %d findings" % (sum(len(paths) for paths, _ in groups), len(found)))
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
