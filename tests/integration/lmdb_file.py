"""Finds a value in an LMDB data file and damages it. Reads the format of LMDB 0.9 on 64-bit machines.

LMDB copies pages on write and leaves the old ones behind, so a byte flipped anywhere may be of no consequence; this one
is of the value that a reader of today will be given.
"""
import os
import struct

PAGE = min(os.sysconf("SC_PAGE_SIZE"), 32768)  # of a file that was created on this machine
BRANCH, LEAF = 0x01, 0x02
BIG, SUBTREE = 0x01, 0x02


def flip_value(path, database, number):
    """Flips one bit in the middle of the value of integer key `number` of `database`; None: of its first key."""
    with open(path, "r+b") as file:
        data = file.read()
        root = _main_root(data)
        record = _find(data, root, lambda key: key == database)
        tree = struct.unpack_from("<Q", data, record[0] + 40)[0]
        start, size = _find(data, tree, lambda key: number is None or struct.unpack("<Q", key)[0] == number)
        file.seek(start + size // 2)
        file.write(bytes([data[start + size // 2] ^ 0x10]))


def flip_value_by_size(path, database, choose):
    """Flips the byte in the middle of the value of `database` that `choose`, min or max, picks by its size."""
    data = _between_commits(path)
    tree = struct.unpack_from("<Q", data, _find(data, _main_root(data), lambda key: key == database)[0] + 40)[0]
    keys = []
    _find(data, tree, keys.append)
    start, size = choose((_find(data, tree, key.__eq__) for key in keys), key=lambda place: place[1])
    flip_byte(path, start + size // 2)


def integer_keys(path, database):
    """-> all of them, rising"""
    data = _between_commits(path)
    record = _find(data, _main_root(data), lambda key: key == database)
    keys = []
    _find(data, struct.unpack_from("<Q", data, record[0] + 40)[0], lambda key: keys.extend(struct.unpack("<Q", key)))
    return keys


def flip_page_of(path, database, number):
    """Changes where the free room begins in the header of the page with integer key `number` of `database`: LMDB then
    takes other bytes for entries. -> the offset of the byte, for flip_byte"""
    with open(path, "rb") as file:
        data = file.read()
        record = _find(data, _main_root(data), lambda key: key == database)
        tree = struct.unpack_from("<Q", data, record[0] + 40)[0]
        start, _ = _find(data, tree, lambda key: struct.unpack("<Q", key)[0] == number)
    flip_byte(path, start // PAGE * PAGE + 12)
    return start // PAGE * PAGE + 12


def places_of_entry(path, database, number):
    """-> the offsets of the header and key of the entry with integer key `number`, and of its page's first pointers"""
    with open(path, "rb") as file:
        data = file.read()
    tree = struct.unpack_from("<Q", data, _find(data, _main_root(data), lambda key: key == database)[0] + 40)[0]
    start, _ = _find(data, tree, lambda key: struct.unpack("<Q", key)[0] == number)
    pointers = start // PAGE * PAGE + 16
    return [*range(start - 16, start), *range(pointers, pointers + 8)]


def flip_byte(path, offset):
    """Twice is not at all."""
    with open(path, "r+b") as file:
        file.seek(offset)
        byte = file.read(1)[0]
        file.seek(offset)
        file.write(bytes([byte ^ 0xff]))


def _between_commits(path):
    """The file, read again if a daemon has committed meanwhile and may have reused pages."""
    for _ in range(100):
        with open(path, "rb", buffering=0) as file:
            data = file.readall()
            if os.pread(file.fileno(), 2 * PAGE, 0) == data[:2 * PAGE]:
                return data
    raise AssertionError(path + " keeps changing")


def _main_root(data):
    metas = [(struct.unpack_from("<Q", data, page + 16 + 24 + 2 * 48 + 8)[0],
              struct.unpack_from("<Q", data, page + 16 + 24 + 48 + 40)[0]) for page in (0, PAGE)]
    return max(metas)[1]


def _find(data, page, wanted):
    """-> (offset, size) of the value, or None."""
    base = page * PAGE
    flags, lower = struct.unpack_from("<HH", data, base + 10)
    for slot in range((lower - 16) // 2):
        node = base + struct.unpack_from("<H", data, base + 16 + 2 * slot)[0]
        low, high, node_flags, key_size = struct.unpack_from("<HHHH", data, node)
        if flags & BRANCH:
            found = _find(data, low | high << 16 | node_flags << 32, wanted)
            if found:
                return found
        elif flags & LEAF and wanted(data[node + 8:node + 8 + key_size]):
            value = node + 8 + key_size
            if node_flags & BIG:
                value = struct.unpack_from("<Q", data, value)[0] * PAGE + 16
            return value, low | high << 16
    return None
