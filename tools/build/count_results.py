#!/usr/bin/env python3
"""Adds up what the tests noted. Prints the failures and skips, then `N passed, N failed, N skipped`.

usage: count_results.py FOLDER...     one for each stage of tools/check

ctest.xml says how each test program ended; <program>.json holds its cases: GoogleTest's own format, or {case: outcome}
as tests/support/cases.py writes it. A program that noted nothing (it crashed, ran out of time, was not built) counts as
one; so does one that failed although all its cases passed. In a folder without ctest.xml, the JSON files alone count.
Each file sanitizer.* holds the reports of one process, and counts as one failure.
Status 1: something failed; or was skipped and CI is "true"; or nothing passed.
"""
import glob
import json
import os
import re
import sys
import xml.etree.ElementTree

# Sanitizers also write mere warnings to their files, for example about a process that was killed.
REPORT = re.compile(r"(?:ERROR|WARNING|FATAL): \w+Sanitizer|Sanitizer: CHECK failed|runtime error: ")
REPORT_LINES = 80


def programs(folder):
    """-> {name: "passed", "failed" or "skipped"} as ctest saw them."""
    path = os.path.join(folder, "ctest.xml")
    if not os.path.exists(path):
        return {name.removesuffix(".json"): "passed" for name in glob.glob("*.json", root_dir=folder)}
    found = {}
    for case in xml.etree.ElementTree.parse(path).getroot().iter("testcase"):
        name = case.get("name")
        outcome = {"run": "passed", "disabled": "skipped"}.get(case.get("status"), "failed")
        found[name] = "failed" if name in found else outcome  # two of one name overwrite each other's cases
    return found


def cases(path):
    """-> {case: outcome}; empty if there is no such file or it was cut short."""
    try:
        with open(path, encoding="utf-8") as file:
            noted = json.load(file)
    except (OSError, ValueError):
        return {}
    if "testsuites" not in noted:
        return noted
    outcomes = {}
    for suite in noted["testsuites"]:
        for case in suite["testsuite"]:
            skipped = case.get("result") in ("SKIPPED", "SUPPRESSED") or case.get("status") == "NOTRUN"
            outcome = "failed" if case.get("failures") else "skipped" if skipped else "passed"
            outcomes["%s.%s" % (case["classname"], case["name"])] = outcome
    return outcomes


def count(folder):
    """-> {(program, case): outcome}."""
    outcomes = {}
    for program, ended in programs(folder).items():
        noted = cases(os.path.join(folder, program + ".json"))
        outcomes.update({(program, case): outcome for case, outcome in noted.items()})
        if not noted or (ended == "failed" and "failed" not in noted.values()):
            outcomes[program, "(the program)"] = ended
    return outcomes


def reports(folder: str) -> dict[str, str]:
    """-> {path: text} of the files in which a sanitizer has reported something."""
    found = {}
    for name in sorted(glob.glob("sanitizer.*", root_dir=folder)):
        with open(os.path.join(folder, name), encoding="utf-8", errors="replace") as file:
            text = file.read()
        if REPORT.search(text):
            found[file.name] = text
    return found


def main():
    outcomes = {}
    for folder in sys.argv[1:]:
        stage = os.path.basename(folder)
        outcomes.update({(stage, *key): outcome for key, outcome in count(folder).items()})
        for path, text in reports(folder).items():
            print("--- " + path, *text.splitlines()[:REPORT_LINES], sep="\n")
            outcomes[stage, os.path.basename(path), "(a report)"] = "failed"
    for wanted in ("skipped", "failed"):
        for key, outcome in sorted(outcomes.items()):
            if outcome == wanted:
                print("%s: %s: %s %s" % (outcome, *key))
    number = {wanted: list(outcomes.values()).count(wanted) for wanted in ("passed", "failed", "skipped")}
    print("%(passed)d passed, %(failed)d failed, %(skipped)d skipped" % number)
    strict = os.environ.get("CI") == "true"
    return 1 if number["failed"] or (strict and number["skipped"]) or not number["passed"] else 0


if __name__ == "__main__":
    sys.exit(main())
