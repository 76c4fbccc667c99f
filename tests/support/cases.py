#!/usr/bin/env python3
"""Runs the unittest cases of one file and notes the outcome of each for tools/check.

usage: cases.py FILE [Case[.test]...]     SKEIN_RESULTS: folder to write FILE's outcomes to, as JSON

After a failure it prints what was written to the logger "lab", except during the cases that passed.
"""
import importlib
import json
import logging
import os
import sys
import tempfile
import time
import unittest


class _LabLog(logging.Handler):
    def __init__(self) -> None:
        super().__init__()
        self.texts: list[str] = []
        logging.getLogger("lab").setLevel(logging.INFO)
        logging.getLogger("lab").addHandler(self)

    def emit(self, record: logging.LogRecord) -> None:
        self.texts.append(record.getMessage())


class _Noted(unittest.TextTestResult):
    def __init__(self, *arguments, **named):
        super().__init__(*arguments, **named)
        self.outcomes = {}
        self.took = {}
        self.lab_log = _LabLog()
        self._logged_before = 0

    def startTest(self, test):
        super().startTest(test)
        self.outcomes[test.id()] = "passed"
        self.took[test.id()] = -time.monotonic()
        self._logged_before = len(self.lab_log.texts)

    def stopTest(self, test):
        super().stopTest(test)
        self.took[test.id()] += time.monotonic()
        if self.outcomes[test.id()] == "passed":
            del self.lab_log.texts[self._logged_before:]

    def _note(self, test, outcome):
        self.outcomes[test.id()] = outcome

    def addError(self, test, err):
        super().addError(test, err)
        self._note(test, "failed")

    def addFailure(self, test, err):
        super().addFailure(test, err)
        self._note(test, "failed")

    def addSubTest(self, test, subtest, err):
        super().addSubTest(test, subtest, err)
        if err:
            self._note(test, "failed")

    def addSkip(self, test, reason):
        super().addSkip(test, reason)
        self._note(test, "skipped")


def note_outcomes(name, outcomes):
    """outcomes: {case: "passed", "failed" or "skipped"}."""
    folder = os.environ.get("SKEIN_RESULTS")
    if folder:
        with open(os.path.join(folder, name + ".json"), "w", encoding="utf-8") as file:
            json.dump(outcomes, file)


def main():
    path = os.path.abspath(sys.argv[1])
    name = os.path.splitext(os.path.basename(path))[0]
    sys.dont_write_bytecode = True
    sys.path[:0] = [os.path.dirname(path), os.path.dirname(os.path.dirname(path))]  # a test shares modules with others
    module = importlib.import_module(name)
    loader = unittest.defaultTestLoader
    suite = loader.loadTestsFromNames(sys.argv[2:], module) if sys.argv[2:] else loader.loadTestsFromModule(module)
    with tempfile.TemporaryDirectory(prefix="skein-config-") as config:
        os.environ["XDG_CONFIG_HOME"] = config  # `skein backup` keeps its key there
        result = unittest.TextTestRunner(resultclass=_Noted, verbosity=2).run(suite)
    if not result.wasSuccessful():
        print(*result.lab_log.texts, sep="\n")
    for case, seconds in sorted(result.took.items(), key=lambda item: -item[1])[:5]:
        print("%6.1f s %s" % (seconds, case))
    note_outcomes(name, result.outcomes)
    sys.exit(0 if result.wasSuccessful() and result.testsRun else 1)


if __name__ == "__main__":
    main()
