"""`skein machine` for tests: a store and a network of its own, from which no packet leaves this computer.

The bridge of local machines is in a network namespace of the lab, which has no way out. clean() removes the machines
that are left, whatever state they are in.
"""
import os
import random
import shutil
import subprocess
import tempfile
from typing import Any

from lab import binary


class MachineLab:
    def __init__(self) -> None:
        self.netns = "skt-%08x" % random.getrandbits(32)
        self.home = tempfile.mkdtemp(prefix="skein-machines-")
        self.stderr = ""
        self.store = os.path.join(self.home, ".docker", "machine")
        subprocess.run(["ip", "netns", "add", self.netns], check=True)
        subprocess.run(["ip", "-n", self.netns, "link", "set", "lo", "up"], check=True)

    def run(self, *command: str, status: int | None = 0, typed: str = "", timeout: float = 120,
            **variables: str) -> str:
        """Runs a program in the lab's network. -> what it printed; its stderr is kept in `self.stderr`."""
        path = os.path.dirname(binary("skein")) + ":" + os.environ["PATH"]
        kept = {name: value for name, value in os.environ.items() if not name.startswith(("DOCKER_", "MACHINE_"))}
        environment = dict(kept, PATH=path, HOME=self.home, USER="tester", **variables)
        done = subprocess.run(["nsenter", "--net=/run/netns/" + self.netns] + list(command), env=environment,
                              capture_output=True, text=True, input=typed, timeout=timeout, check=False)
        self.stderr = done.stderr
        if status is not None and done.returncode != status:
            raise AssertionError("%s: status %d\n%s%s" % (" ".join(command), done.returncode, done.stdout, done.stderr))
        return done.stdout.strip()

    def machine(self, *arguments: str, **options: Any) -> str:
        return self.run("skein", "machine", *arguments, **options)

    def docker(self, machine: str, *arguments: str, **options: Any) -> str:
        """The stock client, by TLS."""
        typed = 'variables=$(skein machine env --shell sh %s) && eval "$variables" && exec docker "$@"' % machine
        return self.run("sh", "-c", typed, "sh", *arguments, **options)

    def clean(self) -> None:
        names = self.machine("ls", "-q", status=None).split()
        if names:
            self.machine("rm", "-f", *names, status=None)
        subprocess.run(["ip", "netns", "del", self.netns], check=False)
        shutil.rmtree(self.home, ignore_errors=True)

    def __enter__(self) -> "MachineLab":
        return self

    def __exit__(self, *_: object) -> None:
        self.clean()
