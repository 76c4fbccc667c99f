"""A Debian 13 in qemu, with its own kernel, systemd and disk. It has no network interface.

Commands reach it by a serial line, as they reach a Machine of debian_machine.py.
"""
import base64
import shlex
import shutil
import socket
import subprocess
import tempfile
from glob import glob
from pathlib import Path
from typing import Optional

import in_guest
from debian_machine import Machine, root_file, unpack
from installed_skein import INSTALL

BOOT_SECONDS = 600
PROCESSOR = in_guest.PROCESSOR + ",+pclmulqdq"  # this kernel takes it for granted beside AES
# Each line is a command in base64. The answer is a line with its status and its output in base64.
SHELL = """#!/bin/bash
exec </dev/ttyS1 >/dev/ttyS1
stty raw -echo
echo booted
while read -r line; do
  bash -c "$(base64 -d <<<"$line")" >/run/typed.out 2>&1 </dev/null
  echo "$? $(base64 -w0 /run/typed.out)"
  rm /run/typed.out
done
"""
UNIT = """[Unit]
After=multi-user.target
[Service]
ExecStart=/usr/local/sbin/typed
Environment=HOME=/root LC_ALL=C.UTF-8
KillMode=process
[Install]
WantedBy=multi-user.target
"""


def prepared_root() -> str:
    """-> a root file system for Guest, which the caller may add to, and removes"""
    root = unpack("debian-13-guest")
    for path, text in (("/usr/local/sbin/typed", SHELL), ("/etc/systemd/system/typed.service", UNIT),
                       ("/etc/fstab", "/dev/vda / ext4 defaults 0 0\n"), ("/etc/hostname", "guest\n")):
        with open(root + path, "w", encoding="ascii") as file:
            file.write(text)
    packages = " ".join(Path(root_file("debian-13-guest") + ".packages").read_text(encoding="ascii").split())
    machine = Machine(root, systemd=False)
    try:
        machine.run(INSTALL + "--no-install-recommends " + packages, timeout=600)
        machine.run("chmod +x /usr/local/sbin/typed; systemctl enable typed; systemctl disable haproxy; apt-get clean")
    finally:
        machine.clean()
    return str(root)


class Guest:
    def __init__(self, root: str) -> None:
        self.folder = tempfile.mkdtemp(prefix="skein-guest-")
        subprocess.run(["mkfs.ext4", "-q", "-d", root, self.folder + "/disk", "20G"], check=True,
                       stdout=subprocess.DEVNULL)
        self.line, theirs = socket.socketpair()
        self.answers = self.line.makefile("rb")
        with theirs:
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", "qemu-system-x86_64", "-accel", "tcg,thread=multi", "-machine",
                 "q35", "-cpu", PROCESSOR, "-smp", "2", "-m", "3072", "-nodefaults", "-no-user-config",
                 "-display", "none", "-kernel", shutil.copy(glob(root + "/boot/vmlinuz-*")[0], self.folder),
                 "-initrd", shutil.copy(glob(root + "/boot/initrd.img-*")[0], self.folder),
                 "-append", "root=/dev/vda console=ttyS0 quiet mitigations=off no_timer_check",
                 "-drive", "file=%s/disk,format=raw,if=virtio,cache=unsafe" % self.folder,
                 "-serial", "file:%s/console" % self.folder,
                 "-chardev", "socket,id=typed,fd=%d" % theirs.fileno(), "-serial", "chardev:typed"],
                pass_fds=[theirs.fileno()], stdin=subprocess.DEVNULL)

    def wait_for_boot(self) -> None:
        self.line.settimeout(BOOT_SECONDS)
        try:
            assert any(b"booted" in line for line in self.answers)
        except (AssertionError, TimeoutError) as error:
            raise AssertionError("the guest has not booted:\n" + in_guest.read(self.folder, "console")) from error

    def run(self, command: str, status: Optional[int] = 0, timeout: float = 100, **variables: str) -> str:
        """As Machine.run(), with five times the time."""
        settings = "".join("export %s=%s\n" % (name, shlex.quote(value)) for name, value in variables.items())
        self.line.settimeout(5 * timeout)
        self.line.sendall(base64.b64encode((settings + command).encode()) + b"\n")
        ended, _, output = self.answers.readline().partition(b" ")
        text = base64.b64decode(output).decode(errors="replace")
        if status is not None and int(ended) != status:
            raise AssertionError("%s: status %d\n%s" % (command, int(ended), text))
        return text.strip()

    def reboot(self) -> None:
        self.run("systemd-run --on-active=1s systemctl reboot")
        self.wait_for_boot()

    def clean(self) -> None:
        self.process.kill()
        self.process.wait()
        self.answers.close()
        self.line.close()
        shutil.rmtree(self.folder)
