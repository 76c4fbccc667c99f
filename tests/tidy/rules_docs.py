"""Rules about what pages and comments refer to: files, folders, other pages and functions exist.
The manual stays short, and describes the present release."""
import posixpath
import re

from source_text import comments_at
from tree import SOURCE_FOLDERS, Violation

COMMENTED = (".h", ".cpp", ".proto", ".py", ".cmake", "CMakeLists.txt")
ENDINGS = r"(?:h|cpp|proto|py|md|cmake)"
# A path from the root of the repository, or a file's name with or without some of its folders.
PATH = re.compile(r"(?<![\w/.<>~$*-])((?:%s|docs)/[\w./-]+[\w/-]|(?:[\w-]+/)*[\w-]+\.%s\b)(?![\w/<{*-]|\.\w)"
                  % ("|".join(SOURCE_FOLDERS), ENDINGS))
# Placeholders (NAME_fuzz.cpp), and files of others that comments name as sources.
NOT_OURS = re.compile(r"[\w/]*[A-Z]{3}|linux/|api/etcdserverpb/")
LINK = re.compile(r"\[[^\]]*\]\(([^)\s]+)\)")
HOP = re.compile(r"`([\w/]+\.(?:h|cpp))` \| `(\w+)\(\)`")
MANUAL, CHANGELOG, MAX_MANUAL_WORDS = "docs/user/", "docs/user/changelog.md", 45_000
RELEASE = re.compile(r"\b(?:[Rr]eleases?|Skein|runs?|of|before|from|by) 0\.\d+\b(?! m?s\b|\.\d+\.)")


def pages(tree):
    return [path for path in tree.files if path.endswith(".md")]


def named_files_exist(tree):
    """A file or folder that a page or a comment names is there."""
    known = _known(tree)
    for path, line, text in _told(tree):
        for name in PATH.findall(text):
            if name.rstrip("/") not in known and not NOT_OURS.match(name):
                yield Violation(path, line, "named-file", "there is no %s" % name)


def links_resolve(tree):
    """Links between pages lead to a file or folder, and to a heading in it."""
    known = _known(tree)
    for path in pages(tree):
        text = tree.text(path)
        for match in LINK.finditer(text):
            link = match.group(1)
            target, _, heading = link.partition("#")
            if re.match(r"[a-z]+:", link):
                continue
            whole = posixpath.normpath(posixpath.join(posixpath.dirname(path), target)) if target else path
            if whole not in known or (heading and heading not in _headings(tree, whole)):
                yield Violation(path, text.count("\n", 0, match.start()) + 1, "link", "%s leads nowhere" % link)


def named_functions_exist(tree):
    """A table row that names a file and a function() of it tells the truth."""
    for path, line, text in _lines(tree, pages(tree)):
        for file, function in HOP.findall(text):
            if file in tree.files and not re.search(r"\b%s\(" % function, tree.text(file)):
                yield Violation(path, line, "named-function", "%s has no %s()" % (file, function))


def manual_is_short(tree):
    """People finish the manual. Words are counted as by `wc -w`."""
    words = sum(len(tree.text(path).split()) for path in pages(tree) if path.startswith(MANUAL))
    if words > MAX_MANUAL_WORDS:
        yield Violation(MANUAL, 1, "manual-size", "%d words; shorten it (limit %d)" % (words, MAX_MANUAL_WORDS))


def manual_names_no_release(tree):
    """Only the changelog says how releases differ."""
    manual = [path for path in pages(tree) if path.startswith((MANUAL, "README.md")) and path != CHANGELOG]
    for path, line, text in _lines(tree, manual):
        if RELEASE.search(text):
            yield Violation(path, line, "old-release", "say this in " + CHANGELOG)


def _known(tree):
    """All files and folders, as texts write them: with all or some of their folders, sources also without ending."""
    known = set()
    for path in tree.files:
        parts = path.split("/")
        known.update("/".join(parts[at:]) for at in range(len(parts)))
        known.update("/".join(parts[:end]) for end in range(1, len(parts)))
        known.add(re.sub(r"\.(h|cpp)$", "", path))
    return known


def _told(tree):
    yield from _lines(tree, pages(tree))
    for path in tree.sources(*COMMENTED):
        if not path.startswith("tests/tidy/"):  # its examples name files that are not there
            for line, text in comments_at(path, tree.text(path)):
                yield path, line, text


def _lines(tree, paths):
    for path in paths:
        for number, line in enumerate(tree.lines(path), 1):
            yield path, number, line


def _headings(tree, path):
    """The anchors of a page, as its readers' programs make them of its headings."""
    titles = re.findall(r"^#+ (.*)$", tree.text(path), re.MULTILINE) if path.endswith(".md") else []
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in titles}


RULES = [named_files_exist, links_resolve, named_functions_exist, manual_is_short, manual_names_no_release]
