"""Opens a file of `skein backup`, to look at its content (runtime/volumes/backup/sealed_file.h has the format)."""
import hashlib
import os
import subprocess

MARK = b"skein-sealed-v1\n"
SALT, PIECE, TAG = 16, 1 << 20, 16


def default_key_file() -> str:
    """That of the clients of all tests in this process; cases.py sets the variable."""
    return os.path.join(os.environ["XDG_CONFIG_HOME"], "skein", "backup.key")


def unsealed(path: str, key_file: str = "") -> bytes:
    """The tar. GCM encrypts as CTR does, from the counter 2 on; the tags are not checked."""
    with open(key_file or default_key_file(), "rb") as secret, open(path, "rb") as file:
        password, sealed = secret.read().strip(), file.read()
    assert sealed.startswith(MARK), path + " is not sealed"
    begin = len(MARK) + SALT
    key = hashlib.scrypt(password, salt=sealed[len(MARK):begin], n=1 << 16, r=8, p=1, maxmem=128 << 20, dklen=32)
    pieces = []
    for number, at in enumerate(range(begin, len(sealed), PIECE + TAG)):
        piece = sealed[at:at + PIECE + TAG][:-TAG]
        counter = number.to_bytes(11, "little") + bytes([len(piece) < PIECE]) + (2).to_bytes(4, "big")
        pieces.append(subprocess.run(["openssl", "enc", "-d", "-aes-256-ctr", "-K", key.hex(), "-iv", counter.hex()],
                                     input=piece, capture_output=True, check=True).stdout)
    return b"".join(pieces)
