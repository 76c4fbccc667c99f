"""A host as providers hand it over: a fresh Debian with systemd, an SSH server, and a user with sudo; without Skein.

It is in the network of a MachineLab, and reaches no further.
"""
import os
import shutil
import subprocess
from typing import Any

from debian_machine import Machine, unpack
from lab import wait_until
from machine_lab import MachineLab

USER = "admin"
PREPARE = """set -e
apt-get install -q -y -o DPkg::Options::=--force-unsafe-io openssh-server sudo iproute2
useradd --create-home --shell /bin/bash {0}
install -d -m 700 -o {0} /home/{0}/.ssh
install -m 600 -o {0} /root/key.pub /home/{0}/.ssh/authorized_keys
"""


class DebianHost:
    def __init__(self, lab: MachineLab, system: str = "debian-root") -> None:
        self.lab = lab
        self.root = unpack(system)
        try:
            self.machine = Machine(self.root, systemd=True)
        except BaseException:
            shutil.rmtree(self.root)
            raise
        self.network = "10.66.%d" % (self.machine.first % 250)
        self.address = self.network + ".2"
        self.key = os.path.join(lab.home, "host-key")
        try:
            self._connect()
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.key], check=True)
            self.machine.copy(self.key + ".pub", "/root/key.pub")
            self.machine.run(PREPARE.format(USER))
        except BaseException:
            self.clean()
            raise

    def _connect(self) -> None:
        cable, netns = "debian-%d" % self.machine.first, str(self.machine.first)
        self.lab.run("ip", "link", "add", cable, "type", "veth", "peer", "name", "eth0", "netns", netns)
        self.lab.run("ip", "addr", "add", self.network + ".1/24", "dev", cable)
        self.lab.run("ip", "link", "set", cable, "up")
        for words in (["addr", "add", self.address + "/24", "dev", "eth0"], ["link", "set", "eth0", "up"]):
            subprocess.run(["nsenter", "--target", netns, "--net", "ip"] + words, check=True)

    def let_user_be_root(self) -> None:
        self.machine.run("echo '%s ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/%s" % (USER, USER))

    def wait_for_ssh(self) -> None:
        wait_until(lambda: self.lab.run("ssh-keyscan", "-T", "1", self.address, status=None), "SSH on " + self.address)

    def create(self, *flags: str, name: str = "host", status: int = 0, **variables: Any) -> str:
        """`skein machine create` with its address, user and key."""
        return self.lab.machine("create", "-d", "generic", "--generic-ip-address", self.address, "--generic-ssh-user",
                                USER, "--generic-ssh-key", self.key, *flags, name, status=status, **variables)

    def clean(self) -> None:
        self.machine.clean()
        shutil.rmtree(self.root, ignore_errors=True)
