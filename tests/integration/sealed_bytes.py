"""Searches every file of a data root for a text, as somebody with the data key and without Skein's code would.

Decrypts whatever looks like the beginning of a sealed value, anywhere in a file, in use or not. GCM is counter mode, so
no tag is needed, and values that are partly overwritten are read too.
"""
import ctypes
import os
import re
from collections.abc import Iterator

from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes

from lmdb_file import PAGE

JOURNAL_BLOCK = 4096
# The end of a node's header: the size of the key, after the value's size (4) and the flags (2).
NODE = re.compile(rb"[\x08\x0c](?<=..\x00\x00\x00\x00.)\x00", re.DOTALL)
ZSTD = ctypes.CDLL("libzstd.so.1")
ZSTD.ZSTD_findFrameCompressedSize.restype = ZSTD.ZSTD_decompress.restype = ctypes.c_ssize_t
UNPACKED = ctypes.create_string_buffer(64 << 20)


def _sealed_values(data: bytes) -> Iterator[bytes]:
    for node in NODE.finditer(data):
        start = node.end() + data[node.start()]
        yield data[start:start + int.from_bytes(data[node.start() - 6:node.start() - 4], "little")]
    for start in range(0, len(data), JOURNAL_BLOCK):
        if data[start:start + 8] == b"skein j\n":
            yield data[start + 20:start + 20 + int.from_bytes(data[start + 16:start + 20], "little")]
        elif data[start + 8:start + 12] == b"\x00\x00\x04\x00":  # the first page of a large value
            yield data[start + 16:start + PAGE * int.from_bytes(data[start + 12:start + 16], "little")]


def _unpacked(plain: bytes) -> bytes:
    frame = plain[plain.find(b"\x28\xb5\x2f\xfd", 0, 200):]
    size = ZSTD.ZSTD_findFrameCompressedSize(frame, ctypes.c_size_t(len(frame)))
    if size > 0:
        size = ZSTD.ZSTD_decompress(UNPACKED, ctypes.c_size_t(len(UNPACKED)), frame, ctypes.c_size_t(size))
    return ctypes.string_at(UNPACKED, size) if size > 0 else b""


def files(root: str) -> Iterator[tuple[str, bytes]]:
    """Names and contents, without what is mounted there."""
    for folder, folders, names in os.walk(root):
        folders[:] = [name for name in folders if not os.path.ismount(os.path.join(folder, name))]
        for path in (os.path.join(folder, name) for name in names):
            try:
                if os.path.isfile(path) and not os.path.islink(path) and os.stat(path).st_size > 0:
                    with open(path, "rb") as file:
                        yield os.path.relpath(path, root), file.read()
            except FileNotFoundError:
                continue


def find(root: str, text: bytes) -> dict[str, set[bytes]]:
    """-> by "FILE", "FILE sealed" or "FILE packed": stored bytes from which the text was read, for `remains`"""
    with open(root + "/swarm/data.key", "rb") as file:
        key = algorithms.AES(file.read())
    found: dict[str, set[bytes]] = {}
    for name, data in files(root):
        if text in data:
            found[name] = {text}
        for sealed in _sealed_values(data) if name.startswith("swarm/") else ():
            if len(sealed) < 28 + len(text):
                continue
            plain = Cipher(key, modes.CTR(sealed[:12] + b"\0\0\0\2")).decryptor().update(sealed[12:])
            if text in plain:
                at = 12 + plain.index(text)
                found.setdefault(name + " sealed", set()).add(sealed[at:at + len(text)])
            if text in _unpacked(plain):
                found.setdefault(name + " packed", set()).add(sealed[12:44])
    return found


def remains(root: str, found: dict[str, set[bytes]]) -> list[str]:
    """The files that still have any of these bytes, even without what came before them."""
    pieces = set().union(*found.values())
    return [name for name, data in files(root) if any(piece in data for piece in pieces)]
