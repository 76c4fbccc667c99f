"""The Debian packages and the archive of the build tree, for tests that install them. One test at a time makes them.
"""
import fcntl
import glob
import os
import subprocess

from lab import BUILD, REPOSITORY

ARCHIVE = "/packages/skein-*.tar.gz"


def _is_current(package: str) -> bool:
    """Whether nothing that is in it has changed since."""
    sources = [BUILD + "/bin/skeind", BUILD + "/bin/skein", BUILD + "/bin/whoami.tar"]
    for folder, _, files in os.walk(os.path.join(REPOSITORY, "tools/package")):
        sources += [os.path.join(folder, name) for name in files]
    return all(os.path.getmtime(path) < os.path.getmtime(package) for path in sources if os.path.exists(path))


def made_packages() -> str:
    """-> the folder with them"""
    with open(BUILD + "/packages.lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        found = glob.glob(BUILD + ARCHIVE)  # it is made last
        if not found or not _is_current(found[0]):
            subprocess.run([os.path.join(REPOSITORY, "tools/package/package"), BUILD], check=True,
                           stdout=subprocess.DEVNULL, timeout=300)
    return BUILD + "/packages"


def made_archive() -> str:
    made_packages()
    return glob.glob(BUILD + ARCHIVE)[0]
