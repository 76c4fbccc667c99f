"""Compares the references in docs with what the programs print: flags.md with `skeind --help`, skein.md with
the `--help` of every skein command; and the table of calls in calls.md with `skeind operations`. Starts no daemon.

SKEIN_REWRITE=1 brings the flags and the calls up to date instead: a new flag gets the program's own words, which you
may improve.
"""
import json
import os
import re
import subprocess
import unittest

REPOSITORY = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", ".."))
REWRITE = os.environ.get("SKEIN_REWRITE") == "1"


def help_of(program, *words):
    command = [os.path.join(os.environ.get("SKEIN_BUILD_DIR", ""), "bin", program)] + list(words) + ["--help"]
    return subprocess.run(command, capture_output=True, text=True, timeout=30, check=True).stdout


def entries(text, wanted):
    """What a help text lists under the headings that are `wanted`: [(names and type, meaning)]."""
    listed, heading = [], ""
    column = len(re.search(r"^ +(-h,)?--help +", text, re.MULTILINE).group(0))  # where meanings begin
    for line in text.replace("\n" + " " * column, "\t").splitlines():  # long names have theirs on the next line
        if line[:1].strip():
            heading = line.rstrip(":")
        elif line and wanted(heading):
            names, _, meaning = line.partition("\t") if "\t" in line else (line[:column], "", line[column:])
            listed.append((names.strip(), meaning.strip()))
    return listed


def flags(text):
    """-> {names: (default, meaning)}, the names as the page writes them."""
    found = {}
    for left, meaning in entries(text, lambda heading: heading == "Options"):
        names, _, kind = left.partition(" ")
        told = re.search(r"\(default:? (.*)\)$", meaning)
        default = told.group(1) if told else kind.partition("=")[2]
        found[", ".join("`%s`" % name for name in names.split(","))] = (default, re.sub(r" ?\(default.*", "", meaning))
    return found


def commands():
    """-> {command: meaning}. They have one word or two; a first word may also be a command by itself, as `why` is."""
    found = {}
    for name, meaning in subcommands():
        text = help_of("skein", name)
        below = subcommands(text)
        if not below or re.search(r"^Usage: .*\[(SUB)?COMMAND\]", text, re.MULTILINE):
            found[name] = meaning
        found.update({"%s %s" % (name, second): what for second, what in below})
    return found


def subcommands(text=None):
    listed = entries(text or help_of("skein"), lambda heading: not re.match("Usage|Options|Positionals", heading))
    return [(names.split(",")[0], meaning) for names, meaning in listed]


class Page:
    """A page with tables. Rows are lists of cells; a table's heading and ruler are no rows."""

    def __init__(self, name):
        self.path = os.path.join(REPOSITORY, "docs", name)
        with open(self.path, encoding="utf-8") as file:
            self.lines = file.read().splitlines()

    def rows(self):
        for number, line in enumerate(self.lines):
            if line.startswith("| `"):
                yield number, [cell.strip() for cell in re.split(r"(?<!\\)\|", line)[1:-1]]

    def write(self):
        with open(self.path, "w", encoding="utf-8") as file:
            file.write("\n".join(line for line in self.lines if line is not None) + "\n")


def rewrite_flags(page, wanted):
    rows = {row[0]: row for _, row in page.rows()}
    places = [number for number, _ in page.rows()]
    table = []
    for names in [known for known in rows if known in wanted] + [new for new in wanted if new not in rows]:
        default, meaning = wanted[names]
        _, written, better = rows.get(names, (names, "", meaning))
        told = written if written.replace("`", "") == default else "`%s`" % default
        table.append("| %s |%s| %s |" % (names, " %s " % told if told else " ", better))
    page.lines[places[0]:places[-1] + 1] = table
    page.write()


def listed_commands():
    """A row of the table has groups, and the commands that each of them has."""
    table = "\n".join(Page("user/skein.md").lines).split("| group | commands | see |\n")[1].split("\n\n")[0]
    for row in table.splitlines():
        groups, names = (cell.strip() for cell in row.split("|")[1:3])
        prefixes = [group + " " for group in re.findall("`([^`]*)`", groups)]
        if not groups or groups.endswith("or none"):
            prefixes.append("")
        yield from (prefix + name for prefix in prefixes for name in re.findall("`([^`]*)`", names))


def table_of_calls():
    """A row for each action and effect of the Engine API."""
    program = os.path.join(os.environ.get("SKEIN_BUILD_DIR", ""), "bin", "skeind")
    text = subprocess.run([program, "operations"], capture_output=True, text=True, timeout=30, check=True).stdout
    calls = {}
    for row in map(json.loads, text.splitlines()):
        if row["listener"] == "api":
            call = "`%s %s`" % (row["method"], row["path"].replace("...}", "}"))
            calls.setdefault((row["action"], row["effect"]), []).append(call)
    return ["| %s | %s | %s |" % (*key, ", ".join(calls[key])) for key in sorted(calls)]


class ReferenceTest(unittest.TestCase):
    maxDiff = None

    def test_every_flag_of_skeind_is_documented_with_its_default(self):
        wanted = flags(help_of("skeind"))
        self.assertGreater(len(wanted), 10)
        if REWRITE:
            rewrite_flags(Page("schema/flags.md"), wanted)
        written = {names: default.replace("`", "") for _, (names, default, _) in Page("schema/flags.md").rows()}
        self.assertEqual(written, {names: default for names, (default, _) in wanted.items()})

    def test_every_flag_of_dockerd_is_documented(self):
        page = "\n".join(Page("schema/flags.md").lines)
        for release in ("20.10", "28"):
            path = os.path.join(REPOSITORY, "tests", "data", "dockerd", "flags-%s.txt" % release)
            with open(path, encoding="utf-8") as file:
                missing = [flag for flag in file.read().split() if "`--%s`" % flag not in page]
            self.assertEqual(missing, [], release)

    def test_the_table_of_calls_is_the_daemons(self):
        page, wanted = Page("schema/calls.md"), table_of_calls()
        self.assertGreater(len(wanted), 50)
        first = page.lines.index("| action | effect | calls |") + 2
        end = (page.lines + [""]).index("", first)
        if REWRITE:
            page.lines[first:end] = wanted
            page.write()
        else:
            self.assertEqual(page.lines[first:end], wanted)

    def test_every_command_of_skein_is_documented(self):
        wanted = commands()
        self.assertGreater(len(wanted), 50)
        self.assertCountEqual(listed_commands(), list(wanted))


if __name__ == "__main__":
    unittest.main()
