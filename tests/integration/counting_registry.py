"""A registry that counts how many layers are downloaded at a time, and fails as often as the image's tag says.

Any repository has an image of LAYERS layers, each of which takes a moment. With the tag "fails-N", the first N requests
for each layer get the status 503. With the tag "together-N", no layer is sent before N are requested at a time.
Run as a program, in a node's network: counting_registry.py PORT
"""
import gzip
import hashlib
import http.server
import io
import json
import subprocess
import sys
import tarfile
import threading
import time
import unittest
from typing import Any

from lab import Daemon, wait_until

PORT = 5056
ADDRESS = "127.0.0.1:%d" % PORT
LAYERS = 6
MANIFEST = "application/vnd.docker.distribution.manifest.v2+json"


class Images:
    """What is served, made when its manifest is asked for."""

    def __init__(self) -> None:
        self.blobs: dict[str, bytes] = {}
        self.layers: dict[str, int] = {}  # digest -> failures that are left
        self.lock = threading.Condition()
        self.now = self.most = self.together = 0

    def add(self, data: bytes) -> dict[str, Any]:
        digest = "sha256:" + hashlib.sha256(data).hexdigest()
        self.blobs[digest] = data
        return {"digest": digest, "size": len(data)}

    def manifest(self, repository: str, tag: str) -> bytes:
        layers, diffs = [], []
        self.together = int(tag.partition("together-")[2] or 0)
        for number in range(LAYERS):
            with io.BytesIO() as out:
                with tarfile.open(fileobj=out, mode="w") as tar:
                    tar.addfile(tarfile.TarInfo("%s-%s-%d" % (repository, tag, number)))
                archive = out.getvalue()
            diffs.append("sha256:" + hashlib.sha256(archive).hexdigest())
            layers.append(self.add(gzip.compress(archive, mtime=0)))
            fails = int(tag.partition("fails-")[2] or 0)
            self.layers.setdefault(layers[-1]["digest"], fails)
        config = {"architecture": "amd64", "os": "linux", "config": {}, "rootfs": {"type": "layers", "diff_ids": diffs}}
        return json.dumps({"schemaVersion": 2, "mediaType": MANIFEST, "config": self.add(json.dumps(config).encode()),
                           "layers": layers}).encode()

    def fails(self, digest: str) -> bool:
        with self.lock:
            self.layers[digest] -= 1
            return self.layers[digest] >= 0

    def pass_time(self) -> None:
        """As long as a download takes."""
        with self.lock:
            self.now += 1
            self.most = max(self.most, self.now)
            self.lock.notify_all()
            self.lock.wait_for(lambda: self.most >= self.together, timeout=20)
        time.sleep(0.3)  # a download beyond the limit would begin meanwhile
        with self.lock:
            self.now -= 1

    def take_most(self) -> int:
        with self.lock:
            most, self.most = self.most, 0
            return most


class Answers(http.server.BaseHTTPRequestHandler):
    images = Images()
    protocol_version = "HTTP/1.1"

    def do_HEAD(self) -> None:
        self.do_GET()

    def do_GET(self) -> None:
        words = self.path.strip("/").split("/")
        if words == ["most"]:
            self.say(200, b"%d" % self.images.take_most())
        elif len(words) == 4 and words[2] == "manifests":
            self.say(200, self.images.manifest(words[1], words[3]), MANIFEST)
        elif len(words) == 4 and words[2] == "blobs" and words[3] in self.images.blobs:
            self.serve_blob(words[3])
        else:
            self.say(200 if words == ["v2"] else 404, b"{}")

    def serve_blob(self, digest: str) -> None:
        if digest in self.images.layers:
            if self.images.fails(digest):
                self.say(503, b"")
                return
            self.images.pass_time()
        self.say(200, self.images.blobs[digest])

    def say(self, status: int, body: bytes, kind: str = "application/octet-stream") -> None:
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def log_message(self, format: str, *args: Any) -> None:  # pylint: disable=redefined-builtin
        pass


def start(test: unittest.TestCase, node: Daemon) -> None:
    """On the node's own loopback, until the test ends."""
    server = subprocess.Popen(["nsenter", "--net=/run/netns/" + node.netns, sys.executable, "-B", __file__, str(PORT)])
    test.addCleanup(lambda: (server.kill(), server.wait()))
    wait_until(lambda: node.curl("http://%s/v2/" % ADDRESS)[0] == 0, "the registry answers")


if __name__ == "__main__":
    http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Answers).serve_forever()
