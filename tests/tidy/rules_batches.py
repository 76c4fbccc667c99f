"""Sources of one target are compiled in batches, so what their unnamed namespaces hold must not meet."""
import collections
import posixpath
import re

from tree import Violation

UNNAMED = re.compile(r"^namespace \{$(.*?)^\}  // namespace$", re.MULTILINE | re.DOTALL)
NAMED = re.compile(r"^namespace ([\w:]+) \{$", re.MULTILINE)
TYPE = r"(?:[\w:]+(?:<[^;={}]*?>)?[&*]*(?: const)?[ &*]+)+"
FUNCTION = re.compile(r"^(?!return|using|else|namespace|#|//|\}|extern|static_assert)" + TYPE + r"(\w+)\((.*?)\)",
                      re.MULTILINE)
OTHER = re.compile(r"^(?:class|struct|enum class) (\w+)[^;\n]*\{|^const(?:expr)? [^=\n(]*?(\w+)(?:\[\])?(?: = |\{)",
                   re.MULTILINE)


def _target(tree, path):
    folder = posixpath.dirname(path)
    while folder and folder + "/CMakeLists.txt" not in tree.files:
        folder = posixpath.dirname(folder)
    return folder


def hidden_names(text):
    """-> (what tells a definition from others, where it stands) of all in unnamed namespaces."""
    scope = "::".join(NAMED.findall(text))
    for unnamed in UNNAMED.finditer(text):
        for found in FUNCTION.finditer(unnamed[1]):
            types = tuple(re.sub(r"\s*\b\w+\s*$", "", argument) for argument in found[2].split(","))
            yield (scope, found[1], types), unnamed.start(1) + found.start()
        for found in OTHER.finditer(unnamed[1]):
            yield (scope, found[1] or found[2], None), unnamed.start(1) + found.start()


def unnamed_names(tree):
    """What two sources of one target define in unnamed namespaces has different names, or parameters."""
    seen = collections.defaultdict(dict)
    for path in tree.cpp():
        if not path.endswith(".cpp"):
            continue
        text = tree.text(path)
        for name, at in hidden_names(text):
            first = seen[_target(tree, path)].setdefault(name, path)
            if first != path:
                yield Violation(path, text.count("\n", 0, at) + 1, "unnamed-name",
                                "%s is in %s too; they may be compiled together" % (name[1], first))


RULES = [unnamed_names]
