"""A witness of transparency logs (C2SP tlog-witness) that verifies and signs heads, and a webhook that remembers."""
from __future__ import annotations

import base64
import ctypes
import hashlib
import http.server
import os
import subprocess
import tempfile
import threading
import time
from typing import NamedTuple

CLONE_NEWNET = 0x40000000


class Head(NamedTuple):
    size: int
    root: bytes


def _hash_of_node(left: bytes, right: bytes) -> bytes:
    return hashlib.sha256(b"\1" + left + right).digest()


def extends(new: Head, old: Head, path: list[bytes]) -> bool:
    """RFC 9162, 2.1.4.2, step by step. REQUIRES 0 < old.size < new.size."""
    if old.size & (old.size - 1) == 0:
        path = [old.root, *path]
    node, last = old.size - 1, new.size - 1
    while node & 1:
        node, last = node >> 1, last >> 1
    first = second = path[0]
    for each in path[1:]:
        if last == 0:
            return False
        if node & 1 or node == last:
            first, second = _hash_of_node(each, first), _hash_of_node(each, second)
            while node and not node & 1:
                node, last = node >> 1, last >> 1
        else:
            second = _hash_of_node(second, each)
        node, last = node >> 1, last >> 1
    return first == old.root and second == new.root and last == 0


class Cosigner:
    """An Ed25519 key of OpenSSL that signs as C2SP tlog-cosignature says."""

    def __init__(self, name: str) -> None:
        self.name = name
        self._private = subprocess.check_output(["openssl", "genpkey", "-algorithm", "ed25519"])
        public = b"\4" + subprocess.check_output(["openssl", "pkey", "-pubout", "-outform", "DER"],
                                                 input=self._private)[-32:]
        self._id = hashlib.sha256(name.encode() + b"\n" + public).digest()[:4]
        self.key = "%s+%s+%s" % (name, self._id.hex(), base64.b64encode(public).decode())

    def line(self, text: str) -> str:
        now = int(time.time())
        with tempfile.NamedTemporaryFile() as message:
            message.write(("cosignature/v1\ntime %d\n%s" % (now, text)).encode())
            message.flush()
            signature = subprocess.check_output(["openssl", "pkeyutl", "-sign", "-rawin", "-inkey", "/dev/stdin", "-in",
                                                 message.name], input=self._private)
        return "\u2014 %s %s\n" % (self.name, base64.b64encode(self._id + now.to_bytes(8, "big") + signature).decode())


class _Server(http.server.ThreadingHTTPServer):
    witness: Witness


class _Handler(http.server.BaseHTTPRequestHandler):
    server: _Server

    def do_POST(self) -> None:  # noqa: N802
        text = self.rfile.read(int(self.headers["Content-Length"])).decode()
        status, answer = self.server.witness.take(self.path, text)
        self.send_response(status)
        self.send_header("Content-Length", str(len(answer.encode())))
        self.end_headers()
        self.wfile.write(answer.encode())

    def log_message(self, *_: object) -> None:
        pass


class Witness:
    """Listens on the loopback of a network namespace."""

    def __init__(self, netns: str) -> None:
        self.seen = Head(0, b"")
        self.hooked: list[str] = []
        self.signers = [Cosigner("witness.test/w1"), Cosigner("witness.test/other")]
        self.signs_other_text = False
        made: list[_Server] = []
        maker = threading.Thread(target=lambda: made.append(self._listen(netns)))  # a thread can enter a namespace
        maker.start()
        maker.join()
        self._server = made[0]
        self._server.witness = self
        self.url = "http://127.0.0.1:%d" % self._server.server_port
        threading.Thread(target=self._server.serve_forever, daemon=True).start()

    @staticmethod
    def _listen(netns: str) -> _Server:
        with open(netns, "rb") as space:
            if ctypes.CDLL(None, use_errno=True).setns(space.fileno(), CLONE_NEWNET):
                raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
        return _Server(("127.0.0.1", 0), _Handler)

    def close(self) -> None:
        self._server.shutdown()
        self._server.server_close()

    def take(self, path: str, text: str) -> tuple[int, str]:
        if path != "/add-checkpoint":
            self.hooked.append(text)
            return 204, ""
        question, checkpoint = text.split("\n\n", 1)
        old, *proof = question.splitlines()
        _, size, root = checkpoint.splitlines()[:3]
        new = Head(int(size), base64.b64decode(root))
        if old != "old %d" % self.seen.size:
            return 409, "%d\n" % self.seen.size
        if 0 < self.seen.size < new.size and not extends(new, self.seen, [base64.b64decode(each) for each in proof]):
            return 422, ""
        self.seen = new
        signed = "other\n" if self.signs_other_text else checkpoint.split("\n\n")[0] + "\n"
        return 200, "".join(signer.line(signed) for signer in self.signers)
