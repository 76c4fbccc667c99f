"""A reverse proxy before the registry of registry.py, in a node's network. A test's rule can answer in its place."""
import ctypes
import http.client
import http.server
import os
import queue
import socket
import ssl
import threading

import registry

CLONE_NEWNET = 0x40000000


class Request(http.server.BaseHTTPRequestHandler):
    """One request of a connection."""

    def handle_any(self):
        self.server.seen.append("%s %s" % (self.command, self.path))
        if not self.server.rule(self):
            self.forward()

    do_GET = do_HEAD = do_POST = do_PUT = do_PATCH = handle_any

    def body(self):
        if self.headers["Transfer-Encoding"] != "chunked":
            return self.rfile.read(int(self.headers["Content-Length"] or 0))
        data = b""
        while size := int(self.rfile.readline(), 16):
            data += self.rfile.read(size + 2)[:-2]
        self.rfile.readline()
        return data

    def answer(self, status, body=b"", headers=()):
        self.send_response(status)
        for name, value in {"Content-Length": len(body), **dict(headers)}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)
        return True

    def forward(self, cut=False):
        """`cut`: both connections break when half of the body has reached the registry."""
        body = self.body()
        headers = {name: value for name, value in self.headers.items() if name != "Transfer-Encoding"}
        behind = http.client.HTTPConnection(registry.ADDRESS, timeout=30)
        behind.request(self.command, self.path, body[:len(body) // 2] if cut else body,
                       {**headers, "Content-Length": len(body)})
        if cut:
            behind.sock.shutdown(socket.SHUT_WR)
            behind.sock.recv(1)  # the registry has noticed
        else:
            response = behind.getresponse()
            kept = [(name, value) for name, value in response.getheaders() if name != "Transfer-Encoding"]
            self.answer(response.status, response.read(), kept)
        behind.close()
        return True

    def log_message(self, *_):
        pass


def start(test, node, host="127.0.0.1", certificates=None):
    """Until the test ends. `certificates`: a folder of certificates.make, for TLS.

    -> a server with `address`, `seen` ("METHOD PATH") and `rule` (takes a Request; true if it has answered)"""
    made = queue.Queue()

    def serve():
        with open("/run/netns/" + node.netns, "rb") as space:  # this thread, and those that it starts
            if ctypes.CDLL(None, use_errno=True).setns(space.fileno(), CLONE_NEWNET):
                raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
        server = http.server.ThreadingHTTPServer((host, 0), Request)
        if certificates:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificates + "/server/cert.pem", certificates + "/server/key.pem")
            server.socket = context.wrap_socket(server.socket, server_side=True)
        server.address, server.seen, server.rule = "%s:%d" % (host, server.server_port), [], lambda request: False
        made.put(server)
        server.serve_forever(0.05)

    threading.Thread(target=serve, daemon=True).start()
    front = made.get(timeout=30)
    test.addCleanup(front.server_close)
    test.addCleanup(front.shutdown)
    return front
