"""A server that answers with the request as it has got it, in the manner that the request's X-Answer asks for.

Port 80 speaks HTTP, and with $PEM (a key and its certificate) port 443 HTTPS. Each answer also counts the requests to
/hang and /events whose connections are still open.
"""
import base64
import hashlib
import itertools
import json
import os
import signal
import socketserver
import ssl
import threading
from typing import BinaryIO

OPEN: set[object] = set()


def read_body(stream: BinaryIO, headers: dict[bytes, bytes]) -> bytes:
    if headers.get(b"transfer-encoding", b"").lower() != b"chunked":
        return stream.read(int(headers.get(b"content-length", 0)))
    body = b""
    while size := int(stream.readline().split(b";")[0], 16):
        body += stream.read(size + 2)[:-2]
    while stream.readline().strip():
        pass
    return body


def answer_to(method: bytes, wish: dict[str, object], seen: bytes) -> bytes:
    """`wish`: status, lines of the head in Latin-1, how the body ends, and the number and size of cookies."""
    status, framing = int(str(wish.get("status", 200))), wish.get("framing", "length")
    head = "%sHTTP/1.1 %d Some Words\r\n%s" % (wish.get("before", ""), status, wish.get("lines", ""))
    head += "".join("Set-Cookie: c%d=%s\r\n" % (i, "x" * int(str(wish["size"])))
                    for i in range(int(str(wish.get("cookies", 0)))))
    if status in (204, 304):
        return (head + "\r\n").encode("latin-1")
    if framing == "chunks":
        head += "Transfer-Encoding: chunked\r\n"
        seen = b"".join(b"%x\r\n%s\r\n" % (len(part), part) for part in (seen[:7], seen[7:], b""))
    else:
        head += "Content-Length: %d\r\n" % len(seen) if framing == "length" else "Connection: close\r\n"
    return (head + "\r\n").encode("latin-1") + (b"" if method == b"HEAD" else seen)


class Mirror(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        while line := self.rfile.readline():
            method, target = line.split(b" ")[:2]
            fields = [each.partition(b":") for each in itertools.takewhile(bytes.strip, self.rfile)]
            pairs = [(name.lower(), value.strip(b" \t\r\n")) for name, _, value in fields]
            headers = dict(pairs)
            if target in (b"/hang", b"/events"):
                self.stay_silent(target == b"/events")
                return
            if headers.get(b"expect") == b"100-continue":
                self.wfile.write(b"HTTP/1.1 100 Continue\r\n\r\n")
            body = read_body(self.rfile, headers)
            wish = json.loads(base64.b64decode(headers.get(b"x-answer", b"e30=")))
            seen = {"method": method.decode(), "target": target.decode("latin-1"), "open": len(OPEN),
                    "headers": [[name.decode("latin-1"), value.decode("latin-1")] for name, value in pairs],
                    "body": hashlib.sha256(body).hexdigest(), "name": getattr(self.connection, "asked_for", None)}
            self.wfile.write(answer_to(method, wish, json.dumps(seen).encode()))
            if wish.get("framing") == "close":
                return

    def stay_silent(self, begins: bool) -> None:
        OPEN.add(self)
        try:
            if begins:
                self.wfile.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n8\r\ndata:0\n\n\r\n")
            self.rfile.read(1)
        finally:
            OPEN.discard(self)


class Server(socketserver.ThreadingTCPServer):
    request_queue_size = 128
    daemon_threads = True

    def handle_error(self, *_: object) -> None:
        pass


def serve_tls(pem: str) -> None:
    key = os.memfd_create("key")
    os.write(key, pem.encode())
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain("/proc/self/fd/%d" % key)
    context.sni_callback = lambda connection, name, _: setattr(connection, "asked_for", name)
    server = Server(("", 443), Mirror)
    server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    threading.Thread(target=server.serve_forever, daemon=True).start()


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
    if "PEM" in os.environ:
        serve_tls(os.environ["PEM"])
    Server(("", 80), Mirror).serve_forever()
