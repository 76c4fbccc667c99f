"""A task that answers early, late, in part or never, and keeps its connections. Each answer names its request.

GET /mixed lists the uploads in which it has found the head of another request.
"""
import socketserver
import time
from typing import Iterator

MIXED: list[bytes] = []


class Site(socketserver.StreamRequestHandler):
    rbufsize = 0

    def answer(self, body: bytes) -> None:
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

    def read_body(self, name: bytes, headers: dict[bytes, bytes]) -> None:
        left, seen = int(headers.get(b"content-length", b"0")), b""
        is_chunked = b"transfer-encoding" in headers
        while (is_chunked and not seen.endswith(b"0\r\n\r\n")) or left > 0:
            part = self.connection.recv(left or 1)
            if not part:
                raise ConnectionError
            seen, left = seen[-20:] + part, max(left - len(part), 0)
            if b" HTTP/1." in seen:
                MIXED.append(name)

    def head_lines(self) -> Iterator[bytes]:
        while (line := self.rfile.readline()).strip():
            yield line

    def handle(self) -> None:
        for line in iter(self.rfile.readline, b""):
            way, _, name = line.split()[1][1:].partition(b"/")
            fields = (each.strip().lower().partition(b": ") for each in self.head_lines())
            headers = {key: value for key, _, value in fields}
            if way == b"early":
                self.answer(b"<%s>" % name)
            self.read_body(name, headers)
            if way == b"cut":
                self.wfile.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n<\r\n")
            time.sleep({b"late": 0.1, b"cut": 0.1, b"never": 2}.get(way, 0))
            if way in (b"cut", b"never"):
                return
            if way != b"early":
                self.answer(b" ".join(MIXED) if way == b"mixed" else b"<%s>" % name)


class Server(socketserver.ThreadingTCPServer):
    request_queue_size = 128

    def handle_error(self, request: object, client_address: object) -> None:
        """Clients abort on purpose."""


Server(("", 80), Site).serve_forever()
