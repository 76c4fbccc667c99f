"""No decision reads the words of Skein's own messages: it tests a reason (events/domain/reasons.h) or a Detail."""
import re
from typing import Iterator, Mapping

from source_text import line_index, without_comments
from tree import Tree, Violation

PRODUCT = ("events/", "actors/", "netmesh/", "runtime/", "tools/skein/", "tools/skeind/")
# The files that may search in messages, and why.
READERS = {
    "events/domain/reasons.cpp": "gives records and answers of release 0.3 and earlier their reason",
    "events/domain/erased_values.h": "knows the word that replaces an erased error in stored records",
    "events/domain/logged_text.cpp": "removes passwords from the errors of any program",
    "events/domain/value_fields.cpp": "lists the errors that quote no value; digests in stored records depend on it",
    "runtime/acme/acme_client.cpp": "reads the words of libcurl",
    "runtime/api/handlers/image_upload_handlers.cpp": "reads a line of Docker's API, as Docker's clients do",
    "runtime/swarm/swarm_node.cpp": "cuts advice that does not apply from a message",
    "runtime/volumes/backup/backup_jobs.cpp": "reads the words of restic and tar",
    "tools/skein/machine/ssh_client.cpp": "reads the words of ssh, and a mark in the output of a script",
}

_STRING = r'"(?:\\.|[^"\\\n])*"'
_WORDS = r"(?P<words>%s|(?:\w+::)*k[A-Z]\w*)" % _STRING
_SEARCH = r"(?:\.|->)(?:r?find|starts_with|ends_with|contains)\(\s*"
_MESSAGE = r"(?:(?:\.|->)(?:\w+_)?(?:error|message|failure|warning|problem|note|why|what)(?:\(\))?" \
           r"|\b(?:refusal(?:\(\))?|why|outcome)(?:\.|->)text(?:\(\))?)\)?"
IN_MESSAGE = re.compile(r"%s(?:%s|\s*[!=]=\s*)%s" % (_MESSAGE, _SEARCH, _WORDS))
IN_ANY_TEXT = re.compile(_SEARCH + _WORDS)
CONSTANT = re.compile(r"\b(k[A-Z]\w*)(?:\[\])?\s*[={]\s*(%s)" % _STRING)


def message_searches(tree: Tree, readers: Mapping[str, str] = READERS) -> Iterator[Violation]:
    """Nothing looks for words in a field that holds a message, nor anywhere for a phrase that Skein writes."""
    sources = {path: without_comments(tree.text(path)) for path in tree.cpp() if path.startswith(PRODUCT)}
    constants = {name: words for text in sources.values() for name, words in CONSTANT.findall(text)}
    written = "\n".join(each for text in sources.values() for each in re.findall(_STRING, IN_ANY_TEXT.sub("", text)))
    for path, text in sources.items():
        own = {**constants, **dict(CONSTANT.findall(text))}
        found = [match for match in IN_MESSAGE.finditer(text) if _words(match, own)]
        found += [match for match in IN_ANY_TEXT.finditer(text)
                  if _is_phrase(match, own) and _words(match, own) in written]
        if path in readers and not found:
            yield Violation(path, 1, "message-search", "it searches in no message; remove it from rules_messages.py")
        if found and path not in readers:
            line_of = line_index(text)
            for line in sorted({line_of(match.start("words")) for match in found}):
                yield Violation(path, line, "message-search", "test a reason or a Detail, not the words of a message")


def _words(match: "re.Match[str]", constants: Mapping[str, str]) -> str:
    """Without quotes; empty for a constant that is no text."""
    words = match.group("words")
    return (words if words.startswith('"') else constants.get(words.split(":")[-1], '""'))[1:-1]


def _is_phrase(match: "re.Match[str]", constants: Mapping[str, str]) -> bool:
    """A constant of two words is usually the mark of a format."""
    words = re.findall(r"(?<!\S)[A-Za-z][a-z]+\b", _words(match, constants))
    return len(words) >= (2 if match.group("words").startswith('"') else 3)


RULES = [message_searches]
