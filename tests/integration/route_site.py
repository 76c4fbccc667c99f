"""A server for the tasks behind routes. It runs with the machine's Python, which is mounted into the container.

Port $PORT (80): every path answers the request as JSON. /slow/N waits N seconds first, /status/N has that
status, /socket is a WebSocket that echoes. With $GRPC, port 50051 answers /site.Site/Echo.
On SIGTERM it ends at once, without finishing its requests.
With $UDP, that port answers each datagram with the host name.
"""
import base64
import concurrent.futures
import hashlib
import http.server
import json
import os
import signal
import socket
import threading
import time


class Site(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_GET(self):
        if self.path == "/socket":
            self.echo_frames()
            return
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        time.sleep(float(os.environ.get("ANSWER_AFTER", 0)))
        if self.path.startswith("/slow/"):
            time.sleep(float(self.path[len("/slow/"):]))
        answer = json.dumps({"name": os.environ["NAME"], "task": socket.gethostname(),
                             "path": self.requestline.split()[1],
                             "version": os.environ.get("VERSION"), "body": len(body), "port": self.client_address[1],
                             "headers": [[key.lower(), value] for key, value in self.headers.items()]}).encode()
        self.send_response(int(self.path[len("/status/"):]) if self.path.startswith("/status/") else 200)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    do_POST = do_GET

    def echo_frames(self):
        digest = hashlib.sha1((self.headers["Sec-WebSocket-Key"] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11").encode())
        self.send_response(101)
        self.send_header("Upgrade", "websocket")
        self.send_header("Connection", "Upgrade")
        self.send_header("Sec-WebSocket-Accept", base64.b64encode(digest.digest()).decode())
        self.end_headers()
        self.wfile.flush()
        self.close_connection = True
        while head := self.rfile.read(6):
            text = bytes(byte ^ head[2 + i % 4] for i, byte in enumerate(self.rfile.read(head[1] & 127)))
            self.connection.sendall(bytes([head[0], len(text)]) + text)

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def server_bind(self):  # without the look-up of its own name
        self.socket.bind(self.server_address)

    def handle_error(self, *_):
        pass


def serve_grpc():
    import grpc
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(2))
    echo = grpc.stream_stream_rpc_method_handler(lambda requests, _: (b"echo " + each for each in requests))
    server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("site.Site", {"Echo": echo})])
    server.add_insecure_port("0.0.0.0:50051")
    server.start()
    return server


def serve_udp():
    with socket.socket(socket.AF_INET6, socket.SOCK_DGRAM) as server:
        server.bind(("::", int(os.environ["UDP"])))
        while True:
            server.sendto(socket.gethostname().encode(), server.recvfrom(100)[1])


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
time.sleep(float(os.environ.get("DELAY", 0)))
if "UDP" in os.environ:
    threading.Thread(target=serve_udp, daemon=True).start()
GRPC = serve_grpc() if "GRPC" in os.environ else None
Server(("", int(os.environ.get("PORT", 80))), Site).serve_forever()
