"""Daemons whose wall clock a test can set, while the machine's stays as it is (clock_shift/clock_shift.cpp)."""
import os
import struct
from typing import Any, List

from lab import Daemon, Lab, binary

DAY = 86400


class ShiftedDaemon(Daemon):
    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self._shift = os.path.join(self.home, "clock-shift")
        with open(self._shift, "wb") as file:
            file.write(bytes(8))
        self.wrapper = ["env", "LD_PRELOAD=" + binary("clock_shift.so"), "SKEIN_CLOCK_SHIFT=" + self._shift,
                        "ASAN_OPTIONS=%s:verify_asan_link_order=0" % os.environ.get("ASAN_OPTIONS", "")]

    def set_clock(self, seconds_ahead: int) -> None:
        with open(self._shift, "r+b") as file:
            file.write(struct.pack("q", seconds_ahead))


class ShiftedLab(Lab):
    """Every host is a ShiftedDaemon."""

    def host(self, name: Any = None, flags: Any = (), kind: Any = ShiftedDaemon) -> Any:
        return super().host(name, flags, kind)


def doctor_says(host: Daemon) -> List[str]:
    """The lines of `skein doctor`, whatever it finds on the machine that runs the test."""
    try:
        return list(host.skein("doctor", "--data-root", host.data_root).splitlines())
    except AssertionError as faults:
        return str(faults).splitlines()
