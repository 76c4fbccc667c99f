"""Rules about what a file says: sizes, comments, banned calls and words."""
import re

from source_text import blank, comments, functions, parameter_counts
from tree import Violation

MAX_FILE, MAX_HEADER, MAX_FUNCTION, MAX_COLUMNS, MAX_PARAMETERS = 500, 250, 60, 120, 5

# Where the same input must give the same output on every machine.
DETERMINISTIC = ("events/", "actors/plan/", "netmesh/plan/plan", "netmesh/plan/allocate.", "netmesh/plan/rules/rules.")
MAY_TOUCH_DISK = ("events/base/check.cpp", "events/store/")
BANNED_CALLS = [
    ("take the time from the caller", r"_clock::now\b|\bclock_gettime\b|\bgettimeofday\b|\btime\((NULL|nullptr|0)\)"),
    ("take chance from an Rng", r"\brandom_device\b|\bs?rand\(|\bmt19937|\bgetrandom\b|\bRAND_bytes\b"),
    ("no threads here", r"\bstd::(jthread|thread|async)\b|\bpthread_create\b"),
    ("nothing waits here", r"\bsleep(_for|_until)?\(|\bu?sleep\(|\bnanosleep\b"),
    ("configuration comes in as arguments", r"\bgetenv\b|\bsetlocale\b|\bstd::locale\b"),
]
# Sealing draws nonces and keys; that is what it is for.
MAY_DRAW = ("events/store/sealing.cpp", "events/store/data_key.cpp", "events/store/lmdb/lmdb_payloads.cpp")
UNFINISHED = re.compile(r"\b(TODO|FIXME|XXX|HACK)\b")
# What `skein` prints of others' text is escaped (tools/skein/format/printable.h), but for a container's own output and
# for what programs read.
PRINTS_AS_IT_IS = tuple("tools/skein/%s" % path for path in (
    "client/container_copy.cpp", "client/exec_session.cpp", "commands/container_commands.cpp",
    "commands/service_logs.cpp", "commands/stack_commands.cpp", "commands/system_commands.cpp", "format/terminal.cpp",
    "format/terminal.h", "format/frame_reader.cpp", "format/inspect.cpp", "format/listing.cpp",
    "format/printable.cpp", "format/printable.h"))
# The second passes a connection on, for ssh://: its output is no text.
OPENS_STREAMS = {"tools/skein/format/terminal.cpp", "tools/skein/client/daemon_relay.cpp"}
STREAM = re.compile(r"\bstd::(cout|cerr|clog|printf|puts|putchar)\b|\bf(printf|puts|putc|write)\("
                    r"|\bSTD(OUT|ERR)_FILENO\b")
LOG_LINE = re.compile(r'spdlog::(?:debug|info|warn|error|critical)\(\s*"([^"]*)')
# fmt 9 throws when "{:?}" gets a char pointer, and the line is lost.
QUOTED_POINTER = re.compile(r'\{:\?\}",[^;]*?[ (]\w+\.(?:what|c_str)\(\)\);')
SUBSYSTEM = re.compile(r"[a-z]+: ")
WORDS_OF_DOCKER = ("API listen on", "Daemon has completed initialization", "Got signal to reload configuration",
                   "Reloaded configuration")
TEXT_FILES = (".h", ".cpp", ".py", ".proto", ".cmake", "CMakeLists.txt")


def deterministic_folders(tree):
    """No clocks, chance, threads, waiting or environment where decisions are made."""
    for path in tree.cpp():
        if not path.startswith(DETERMINISTIC) or path == "events/base/check.cpp":
            continue
        for number, line in enumerate(blank(tree.text(path)).split("\n"), 1):
            for what, pattern in BANNED_CALLS:
                if re.search(pattern, line) and not (path in MAY_DRAW and "Rng" in what):
                    yield Violation(path, number, "banned-call", what)


def unordered_is_for_look_up(tree):
    """An unordered container may not decide an order; its file says that it is for look-up only."""
    for path in tree.cpp():
        if not path.startswith(DETERMINISTIC):
            continue
        said = any("look-up only" in " ".join(c.split()) for c in _comment_blocks(tree.text(path)))
        for number, line in enumerate(blank(tree.text(path)).split("\n"), 1):
            if re.search(r"std::unordered_|absl::\w+_hash_", line) and not said:
                yield Violation(path, number, "unordered", 'use an ordered container, or note "for look-up only"')


def log_lines(tree):
    """A line of the daemon's log is "subsystem: message key=value", so that people find it by its beginning."""
    for path in tree.cpp():
        text = tree.text(path)
        for line in LOG_LINE.finditer(text):
            if not SUBSYSTEM.match(line[1]) and not line[1].startswith(WORDS_OF_DOCKER):
                yield Violation(path, text.count("\n", 0, line.start()) + 1, "log-line", 'begin with "subsystem: "')
        for line in QUOTED_POINTER.finditer(text):
            yield Violation(path, text.count("\n", 0, line.start()) + 1, "log-line", "quote a std::string_view")


def sizes(tree):
    """Files, headers and lines stay small enough to read."""
    for path in tree.sources(*TEXT_FILES):
        lines = tree.lines(path)
        limit = MAX_HEADER if path.endswith(".h") else MAX_FILE
        if len(lines) - 1 > limit:
            yield Violation(path, limit + 1, "file-size", "%d lines; split it (limit %d)" % (len(lines) - 1, limit))
        for number, line in enumerate(lines, 1):
            if len(line) > MAX_COLUMNS:
                yield Violation(path, number, "line-length", "%d columns; limit %d" % (len(line), MAX_COLUMNS))


def function_sizes(tree):
    """A function fits on one screen and takes no more arguments than one can keep in mind."""
    for path in tree.cpp():
        text = blank(tree.text(path))
        for first, last in functions(text):
            if last - first + 1 > MAX_FUNCTION:
                what = "%d lines; split it (limit %d)" % (last - first + 1, MAX_FUNCTION)
                yield Violation(path, first, "function-size", what)
        if path.startswith("tests/"):
            continue  # a test may spell out a whole message
        for line, count in parameter_counts(text):
            if count > MAX_PARAMETERS:
                what = "%d parameters; group them (limit %d)" % (count, MAX_PARAMETERS)
                yield Violation(path, line, "parameters", what)


def header_comment(tree):
    """A header opens by saying what it is and is compiled once."""
    for path in tree.sources(".h"):
        lines = tree.lines(path)
        if not re.match(r"// \S.{15}", lines[0]):
            yield Violation(path, 1, "header-comment", "open with a comment: what it is, is not, invariants, threads")
        if "#pragma once" not in lines:
            yield Violation(path, 1, "pragma-once", "add #pragma once")


def finished(tree):
    """Nothing is left for later, and no test is switched off."""
    for path in tree.sources(*TEXT_FILES):
        if path.startswith("tests/tidy/"):
            continue
        text = tree.text(path)
        for number, line in enumerate(blank(text, keep_comments=True).split("\n"), 1):
            if UNFINISHED.search(line):
                yield Violation(path, number, "unfinished", "finish it or open an issue")
            if re.search(r"\bDISABLED_", line):
                yield Violation(path, number, "disabled-test", "a test runs or is removed")
            if re.search(r"\bGTEST_SKIP\(\)\s*;", line):
                yield Violation(path, number, "silent-skip", "say why: GTEST_SKIP() << reason")


def foreign_text(tree):
    """One function writes others' text to the CLI's terminal, so that it can neither act on it nor forge lines."""
    for path in tree.cpp():
        if not path.startswith("tools/skein/"):
            continue
        for number, line in enumerate(blank(tree.text(path)).split("\n"), 1):
            if path not in OPENS_STREAMS and STREAM.search(line):
                yield Violation(path, number, "foreign-text", "print by Terminal, which escapes what others wrote")
            if path not in PRINTS_AS_IT_IS and re.search(r"\bas_it_is\(", line):
                yield Violation(path, number, "foreign-text", "let it be escaped, or add the file to the rule's list")


def _comment_blocks(text):
    """Comments, with runs of // lines joined to one."""
    block = []
    for comment in comments(text):
        block.append(comment.lstrip("/ "))
    return [" ".join(block)]


RULES = [deterministic_folders, unordered_is_for_look_up, log_lines, sizes, function_sizes, header_comment, finished,
         foreign_text]
