"""Opens a file of `skein backup`, to look at its content."""
import os
import subprocess
import tempfile

from lab import binary


def unsealed(path: str) -> bytes:
    """The tar. All clients of a test program have the same key (tests/support/cases.py)."""
    with tempfile.TemporaryDirectory(prefix="skein-unsealed-") as folder:
        tar = os.path.join(folder, "tar")
        subprocess.run([binary("skein"), "backup", "--unseal-to", tar, path], check=True, timeout=60)
        with open(tar, "rb") as file:
            return file.read()
