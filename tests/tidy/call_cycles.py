"""Finds functions of one C++ file that call themselves, directly or through others of that file.

Functions are told apart by their names and numbers of parameters. Calls on other objects, except on a temporary of a
class of the file, and what a lambda calls when it is handed to an event loop or an actor, are not followed. A function
counts as recursive too if it has a lambda that calls itself.
"""
import re
from typing import Dict, Iterator, List, NamedTuple, Optional, Set, Tuple

from source_text import functions

CALL = re.compile(r"(?<![\w.>:])(?:this->)?([a-z_]\w*)\(")
NAME = re.compile(r"([A-Za-z_]\w*)\s*\(")
ON_NEW_OBJECT = re.compile(r"(?<![\w:])([A-Z]\w*)\{[^{};]*\}\s*\.(?=\w+\()")
NAMED_LAMBDA = re.compile(r"std::function<[^;=]*>\s+(\w+)\s*=\s*\[[^{]*\{")
CALL_WITH_ITSELF = re.compile(r"(?<![\w.>:])(\w+)\(\s*\1\s*[,)]")
# Their callbacks run after the caller has returned.
DEFERRED = re.compile(r"(?:\.|->)(post|after|watch|send|delayed_send|append|beside|emplace)\(")


class Function(NamedTuple):
    name: str
    least: int  # arguments
    most: int
    line: int
    body: str


def _closing(text: str, start: int) -> int:
    """The offset of the bracket that closes the one before `start`."""
    depth = 1
    for at in range(start, len(text)):
        depth += (text[at] in "([{") - (text[at] in ")]}")
        if depth == 0:
            return at
    return len(text)


def _count(inside: str, angles: bool) -> int:
    """How many parameters or arguments there are."""
    opening, closing = ("([{<", ")]}>") if angles else ("([{", ")]}")
    depth, commas = 0, 0
    for char in inside.replace("->", ""):
        depth += (char in opening) - (char in closing)
        commas += char == "," and depth == 0
    return commas + 1 if inside.strip() else 0


def _without_callbacks(body: str) -> str:
    for call in reversed(list(DEFERRED.finditer(body))):
        end = _closing(body, call.end())
        if "[" in body[call.end():end]:
            body = body[:call.end()] + body[end:]
    return body


def _function(text: str, line: int) -> Optional[Function]:
    head = NAME.search(re.sub(r"std::function<[^(]*\(", lambda found: " " * len(found.group(0)), text))
    if not head:
        return None
    end = _closing(text, head.end())
    parameters = text[head.end():end]
    most = _count(parameters, angles=True)
    return Function(head.group(1), most - parameters.count(" = "), most, line, _without_callbacks(text[end:]))


def _has_recursive_lambda(body: str) -> bool:
    return bool(CALL_WITH_ITSELF.search(body)) or any(
        re.search(r"\b%s\(" % found.group(1), body[found.end():_closing(body, found.end())])
        for found in NAMED_LAMBDA.finditer(body))


def _callees(caller: Function, by_name: Dict[str, List[Function]]) -> Iterator[Function]:
    for call in CALL.finditer(caller.body):
        given = _count(caller.body[call.end():_closing(caller.body, call.end())], angles=False)
        fitting = [each for each in by_name.get(call.group(1), []) if each.least <= given <= each.most]
        if len(fitting) == 1:  # of overloads that differ only in types, the called one is not known
            yield fitting[0]


def named_functions(text: str) -> Iterator[Tuple[int, int, str]]:
    """Yields (first line, last line, name). `text` has been blanked."""
    lines = text.split("\n")
    for first, last in functions(text):
        function = _function("\n".join(lines[first - 1:last]), first)
        if function:
            yield first, last, function.name


def recursive_functions(text: str) -> Iterator[Tuple[int, str]]:
    """Yields (line, name). `text` has been blanked."""
    own = set(re.findall(r"\b(?:class|struct) (\w+)[^;{(]*\{", text))
    lines = ON_NEW_OBJECT.sub(lambda made: re.sub(r".", " ", made.group(0)) if made.group(1) in own else made.group(0),
                              text).split("\n")
    found = (_function("\n".join(lines[first - 1:last]), first) for first, last in functions(text))
    by_name: Dict[str, List[Function]] = {}
    for function in filter(None, found):
        by_name.setdefault(function.name, []).append(function)
    calls = {each: set(_callees(each, by_name)) for same in by_name.values() for each in same}
    for function in calls:
        reached: Set[Function] = set()
        ahead = list(calls[function])
        while ahead:
            one = ahead.pop()
            if one not in reached:
                reached.add(one)
                ahead.extend(calls[one])
        if function in reached or _has_recursive_lambda(function.body):
            yield function.line, function.name
