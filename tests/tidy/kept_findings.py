"""What a linter said of a group of sources, kept in ~/.cache/skein/cpp_lint for 30 days.

It is used again as long as neither the sources nor the files of the repository that they include have changed.
"""
import hashlib
import json
import os
import re
import time
from collections.abc import Callable, Iterable

from tree import Tree

CACHE = os.path.join(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"), "skein", "cpp_lint")
KEPT_S = 30 * 24 * 3600
NAMED = re.compile(r'^\s*(?:#\s*include|import) "([^"]+)"', re.MULTILINE)  # in C++ and in .proto files
GENERATED = re.compile(r"(\.grpc)?\.pb\.h$")


class Inclusions:
    """Of the files of a tree, which name each other by their path from its root."""

    def __init__(self, tree: Tree) -> None:
        self._tree = tree
        self._files = frozenset(tree.files)

    def of(self, paths: Iterable[str]) -> set[str]:
        """-> these files, and all that they include directly or through others."""
        found: set[str] = set()
        left = list(paths)
        while left:
            path = left.pop()
            if path in self._files and path not in found:
                found.add(path)
                left += [GENERATED.sub(".proto", name) for name in NAMED.findall(self._tree.text(path))]
        return found


class KeptFindings:
    def __init__(self, tree: Tree, settings: str, look: Callable[[list[str], list[str]], set[str]]) -> None:
        """`settings`: of the linter. `look`: asks it about files that are compiled with these flags."""
        self._tree, self._settings, self._look = tree, settings, look
        self._inclusions = Inclusions(tree)
        os.makedirs(CACHE, exist_ok=True)
        for name in os.listdir(CACHE):
            if time.time() - os.stat(os.path.join(CACHE, name)).st_mtime > KEPT_S:
                os.remove(os.path.join(CACHE, name))

    def _key(self, paths: list[str], flags: list[str]) -> str:
        own = [flag for flag in flags if self._tree.root not in flag]  # another clone finds what this one has read
        texts = [(path, self._tree.text(path)) for path in sorted(self._inclusions.of(paths))]
        return hashlib.sha256(json.dumps([self._settings, own, paths, texts]).encode()).hexdigest()

    def of(self, paths: list[str], flags: list[str]) -> set[str]:
        path = os.path.join(CACHE, self._key(paths, flags))
        if os.path.exists(path):
            with open(path, encoding="utf-8") as file:
                return set(json.load(file))
        found = self._look(paths, flags)
        if any("file not found" in line for line in found):  # installing a package changes no key
            return found
        with open(path + ".new", "w", encoding="utf-8") as file:
            json.dump(sorted(found), file)
        os.rename(path + ".new", path)
        return found
