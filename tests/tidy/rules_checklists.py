"""Rules that keep docs/dev/checklists true."""
import re
from typing import Iterator

from tree import Tree, Violation

AGGREGATE_CHECKLIST = "docs/dev/checklists/add-an-aggregate.md"
AGGREGATE_FILES_MAX = 13
PRODUCT = ("events/", "actors/", "runtime/", "tools/skein/")
# Code that names the config aggregate, its events or its commands. A new aggregate would need such a line, too.
NAMES_CONFIGS = re.compile(
    r"(Aggregate|DigestKind)::config\b|\bk?(Config(Created|Relabelled|Removed)|(Create|Relabel|Remove)Config)\b"
    r"|(\b|_)(config_(created|relabelled|removed)|(create|relabel|remove)_config)\(|\bCONFIGS\b"
    r'|view\.(configs?|find_config|config_named)\(|repeated File configs|"/?configs"|cluster\.configs')


def aggregate_checklist(tree: Tree) -> Iterator[Violation]:
    """A new aggregate takes few files, and the checklist has all of them. Configs serve as the probe."""
    if AGGREGATE_CHECKLIST not in tree.files:
        return
    text = tree.text(AGGREGATE_CHECKLIST)
    count = len(re.findall(r"^\| `\S+` \|", text.split("\n## ")[0], re.MULTILINE))
    if count > AGGREGATE_FILES_MAX:
        yield Violation(AGGREGATE_CHECKLIST, 1, "aggregate-checklist",
                        "%d files; let the table of aggregates drive some, so that %d remain"
                        % (count, AGGREGATE_FILES_MAX))
    named = tuple(re.findall(r"`(\w+/\S+)`", text))  # files, and folders
    for path in tree.sources(".h", ".cpp", ".proto", ".js"):
        if not path.startswith(PRODUCT) or path.startswith(named):
            continue
        for number, line in enumerate(tree.lines(path), 1):
            if NAMES_CONFIGS.search(line.split("//")[0]):
                yield Violation(path, number, "aggregate-checklist",
                                "use the table in events/views/aggregates.h, or add the file to " + AGGREGATE_CHECKLIST)
                break


RULES = [aggregate_checklist]
