#!/usr/bin/env python3
"""cpp_lint: runs clang-tidy, with the repository's .clang-tidy, on C++ files.

usage: cpp_lint.py BUILD_TREE [--recent | FILE...]

Without FILE it looks at all that older_sources.txt does not name: those are older than this check. An entry of that
list whose file is gone is a failure, so the list only gets shorter. Clang's thread-safety analysis also covers the
older files, if they include runtime/system/mutex.h directly or through other headers.

--recent reads only changed files: those that are not committed or not pushed, and those of the commits in the 24
hours before the last one.

Many files are read at once, because most of the time goes into the headers that they share. The checks leave out system
headers (own_declarations.cpp). Findings are kept (kept_findings.py).
"""
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import zlib
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import cache, partial

sys.dont_write_bytecode = True

from kept_findings import Inclusions, KeptFindings
from rules_batches import hidden_names
from tree import Tree

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.abspath(os.path.join(HERE, "..", ".."))
CLANG_TIDY = "clang-tidy-22"
DAY_S = 24 * 3600
TOGETHER = 16
IN_ONE_RUN = 48
PLUGIN = "tests/tidy/own_declarations"
MUTEX = "runtime/system/mutex.h"
LOCK_FINDING = "clang-diagnostic-thread-safety"
# clang-tidy refuses to run with compiler warnings alone; this check costs nothing.
LOCKS_ONLY = "--checks=-*,%s*,bugprone-macro-repeated-side-effects" % LOCK_FINDING
# The last one ends a run early if its files cannot be read together.
WARNINGS = ["-Wno-everything", "-Wthread-safety", "-Wreserved-identifier", "-Wfatal-errors"]
INCLUDE = re.compile(r'#include "(.+\.cpp)"')
TARGET = re.compile(r" -o \S*?CMakeFiles/([^/]+)\.dir/")
FINDING = re.compile(r"^(\S+?):(\d+):\d+: (?:warning|error): (.*)$", re.MULTILINE)
WITH_VALUE = ("-isystem", "-include")
NEEDED = ("-D", "-I", "-std=")


@dataclass
class Run:
    """Sources that clang-tidy reads as one."""
    paths: list[str]
    flags: list[str]
    names: set[object]  # what they define that another target may define too


def flags_of(command: str, build: str) -> list[str]:
    """What decides how the source is read. Generated headers count as system headers, which the checks leave out."""
    words = shlex.split(command.replace(" -I%s " % build, " -isystem %s " % build))
    joined = [word + value for word, value in zip(words, words[1:]) if word in WITH_VALUE and "cmake_pch" not in value]
    return [word for word in words if word.startswith(NEEDED)] + joined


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
            yield path, target[1] if target else "", flags_of(each["command"], build)


def plugin_options(build: str) -> list[str]:
    """For clang-tidy; none if the plugin has not been built."""
    path = os.path.join(build, PLUGIN + ".so")
    return ["--load=" + path] if os.path.exists(path) else []


@cache
def library_of_gcc() -> str:
    """The option with which clang reads the standard library of g++. By itself, it looks only below /usr."""
    libgcc = subprocess.run(["g++", "-print-libgcc-file-name"], capture_output=True, text=True, check=True).stdout
    return "--gcc-install-dir=" + os.path.dirname(libgcc)


def findings(paths: list[str], flags: list[str], options: Sequence[str] = ()) -> set[str]:
    """-> what clang-tidy says of them and of what they include, as lines. Files that cannot be read together are read
    in two parts: the second begins with the file that failed, or in the middle if a header failed."""
    with tempfile.NamedTemporaryFile("w", suffix=".cpp") as together:
        together.write("".join('#include "%s"\n' % path for path in paths))
        together.flush()
        command = [CLANG_TIDY, "--quiet", "--config-file=" + os.path.join(ROOT, ".clang-tidy"), "--header-filter=.*",
                   *options, *(flag for flag in flags if flag == LOCKS_ONLY), together.name, "--", "-I" + ROOT,
                   library_of_gcc(), *WARNINGS, *(flag for flag in flags if flag != LOCKS_ONLY)]
        done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    said = done.stdout
    if done.returncode != 0 and not FINDING.search(said):
        raise RuntimeError("clang-tidy failed on %s:\n%s%s" % (" ".join(paths), said, done.stderr))
    found = {"%s:%s: %s" % (os.path.relpath(os.path.join(ROOT, path), ROOT), line, what)
             for path, line, what in FINDING.findall(said)
             if path != together.name or "clang-diagnostic-error" in what}
    if len(paths) == 1 or "clang-diagnostic-error" not in said:
        return found
    failed = {line.split(":")[0] for line in found if "clang-diagnostic-error" in line}
    cut = next((at for at, path in enumerate(paths) if at > 0 and path in failed), len(paths) // 2)
    return findings(paths[:cut], flags, options) | findings(paths[cut:], flags, options)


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


def names_of(tree: Tree, paths: list[str]) -> set[object]:
    names: set[object] = {name[1] for path in paths for name, _ in hidden_names(tree.text(path))}
    return names | {"main" for path in paths if "int main(" in tree.text(path)}


def runs_of(tree: Tree, compiled: list[tuple[str, str, list[str]]]) -> list[Run]:
    """Joins groups of the same top folder, also of different targets, if they define no name twice."""
    by_target: dict[tuple[str, str], tuple[list[str], list[str]]] = {}
    for path, target, flags in compiled:
        top = path if path.startswith(PLUGIN) else path.split("/")[0]  # it alone reads LLVM's headers
        by_target.setdefault((top, target), ([], flags))[0].append(path)
    runs: dict[str, list[Run]] = {}
    for (top, _), (paths, flags) in by_target.items():
        joined = runs.setdefault(top, [])
        for group in groups_of(paths):
            names = names_of(tree, group)
            run = next((run for run in joined[-2:] if len(run.paths + group) <= IN_ONE_RUN and not run.names & names),
                       None)
            if run is None:
                joined.append(run := Run([], [], set()))
            run.paths += group
            run.flags += [flag for flag in flags if flag not in run.flags]
            run.names |= names
    return [run for joined in runs.values() for run in joined]


def lint(tree: Tree, compiled: list[tuple[str, str, list[str]]], wanted: set[str], others: set[str],
         options: Sequence[str] = ()) -> set[str]:
    """-> all findings in the files `wanted`, and those about locks wherever these or `others` show them."""
    once = list({path: (path, target, flags) for path, target, flags in sorted(compiled, reverse=True)}.values())[::-1]
    inclusions = Inclusions(tree)
    runs = runs_of(tree, [each for each in once if each[0] in wanted])
    for run in runs_of(tree, [each for each in once if each[0] in others and MUTEX in inclusions.of([each[0]])]):
        runs.append(Run(run.paths, run.flags + [LOCKS_ONLY], run.names))
    settings = " ".join([CLANG_TIDY, tree.text(".clang-tidy"), *WARNINGS])
    kept = KeptFindings(tree, settings, partial(findings, options=options))
    with ThreadPoolExecutor(os.cpu_count()) as workers:
        lines = set().union(*workers.map(lambda run: kept.of(run.paths, run.flags), runs))
    return {line for line in lines
            if line.split(":")[0] in wanted or "clang-diagnostic-error" in line or LOCK_FINDING in line}


def changed_files() -> set[str] | None:
    """-> what --recent looks at; None if git cannot tell."""
    def git(*words: str) -> list[str]:
        return subprocess.run(["git", "-C", ROOT, *words], capture_output=True, text=True, check=False).stdout.split()

    newest = git("log", "-1", "--format=%ct")
    older = newest and git("rev-list", "-1", "--first-parent", "--min-age=%d" % (int(newest[0]) - DAY_S), "HEAD")
    if not older:
        return None
    base = git("merge-base", older[0], "@{upstream}") or older
    return set(git("diff", "--name-only", base[0]) + git("ls-files", "--others", "--exclude-standard"))


def sources_to_read(tree: Tree, changed: set[str], candidates: list[str]) -> set[str]:
    """-> the changed ones of `candidates`, and for each changed header one that includes it."""
    inclusions = Inclusions(tree)
    read = changed.intersection(candidates)
    unread = {path for path in changed if path.endswith(".h")} - inclusions.of(read)
    for path in candidates:
        if unread and (shown := unread & inclusions.of([path])):
            read.add(path)
            unread -= shown
    return read


def main() -> int:
    os.nice(19)  # the tests that run beside it have time limits
    build, chosen = os.path.abspath(sys.argv[1]), [word for word in sys.argv[2:] if word != "--recent"]
    with open(os.path.join(HERE, "older_sources.txt"), encoding="utf-8") as file:
        older = {line.strip() for line in file if not line.startswith("#")}
    found = {"%s: take it off tests/tidy/older_sources.txt: it is gone" % path
             for path in older if not os.path.exists(os.path.join(ROOT, path))}
    tree = Tree(ROOT)
    wanted = set(chosen) or {path for path in tree.files if path.endswith((".h", ".cpp")) and path not in older}
    compiled = list(sources(build))
    if "--recent" in sys.argv and (changed := changed_files()) is not None and ".clang-tidy" not in changed:
        paths = sorted({each[0] for each in compiled})
        read = sources_to_read(tree, changed & wanted, [path for path in paths if path in wanted]) | changed
        compiled = [each for each in compiled if each[0] in read]
    found |= lint(tree, compiled, wanted, set() if chosen else older, plugin_options(build))
    print("\n".join(sorted(found)))
    print("cpp_lint: %d files, %d findings" % (len(wanted & {each[0] for each in compiled}), len(found)))
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
