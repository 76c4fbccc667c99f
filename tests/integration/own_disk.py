"""A small file system of its own as the data root of a daemon, to be filled, frozen or cut from power."""
import contextlib
import os
import shutil
import subprocess
from typing import Any, Iterator

MKFS = {"ext4": ["mkfs.ext4", "-q", "-m0", "-b4096"], "btrfs": ["mkfs.btrfs", "-q"],
        "ext4 without a journal": ["mkfs.ext4", "-q", "-O^has_journal"]}


class OwnDisk:
    """Make it before the daemon starts. The lab unmounts it."""

    def __init__(self, daemon: Any, mib: int = 64, kind: str = "ext4", folder: str = "") -> None:
        self.daemon = daemon
        self.root = daemon.data_root + folder
        image = self.image = os.path.join(daemon.home, "disk")
        os.makedirs(self.root)
        for command in (["truncate", "-s", "%dM" % mib, image], [*MKFS[kind], image],
                        ["mount", "-o", "loop", image, self.root]):
            subprocess.run(command, check=True)

    def fill(self) -> None:
        """Twice: ext4 gives back some of what it has reserved when it writes the data."""
        for _ in range(2):
            with open(self.root + "/ballast", "ab", buffering=0) as file, contextlib.suppress(OSError):
                while True:
                    file.write(bytes(4096))
            subprocess.run(["sync", "--file-system", self.root], check=True)

    def empty(self) -> None:
        os.remove(self.root + "/ballast")

    def cut_power(self) -> None:
        """Starts the machine again with what the device has got, without the file system's cache."""
        self.daemon.kill()
        subprocess.run(["cp", "--sparse=always", self.image, self.image + ".cut"], check=True)
        self.daemon.power_off()
        for point in sorted(self.daemon.mounts(), key=len, reverse=True):
            subprocess.run(["umount", "-l", point], stderr=subprocess.DEVNULL, check=False)
        shutil.rmtree(self.daemon.exec_root)
        os.mkdir(self.daemon.exec_root)
        os.rename(self.image + ".cut", self.image)
        subprocess.run(["mount", "-o", "loop,commit=600", self.image, self.root], check=True)
        self.daemon.start()

    def hold_commits(self) -> None:
        """Call it before cut_power(), whose copy takes time: ext4 then writes its journal only on request."""
        subprocess.run(["mount", "-o", "remount,commit=600", self.root], check=True)

    @contextlib.contextmanager
    def frozen(self) -> Iterator[None]:
        assert os.path.ismount(self.root)  # else fsfreeze would take the machine's own disk
        subprocess.run(["fsfreeze", "--freeze", self.root], check=True)
        try:
            yield
        finally:
            subprocess.run(["fsfreeze", "--unfreeze", self.root], check=True)
