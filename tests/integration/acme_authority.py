"""Debian's `pebble` as the authority of a lab, on a machine of its own, with its DNS server and a front.

The front passes requests on and records them. It lets a test act between pebble's work and its answer, and adds what
pebble lacks. Nothing here has a route out of the lab.
"""
import concurrent.futures
import ctypes
import http.client
import http.server
import json
import os
import socket
import ssl
import subprocess
import tempfile
import threading
from base64 import urlsafe_b64decode
from collections.abc import Callable
from typing import Any, TypeVar

import certificates
from lab import wait_until

CLONE_NEWNET = 0x40000000
T = TypeVar("T")
Answer = tuple[int, list[tuple[str, str]], bytes]


def inside(netns: str, work: Callable[[], T]) -> T:
    """Runs `work` on a thread in this namespace. The threads that it starts are there too."""
    def enter_and_work() -> T:
        with open("/run/netns/" + netns, "rb") as file:
            if ctypes.CDLL(None).setns(file.fileno(), CLONE_NEWNET) != 0:
                raise OSError("cannot enter " + netns)
        return work()
    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        return thread.submit(enter_and_work).result()


def visit(address: str, host: str, roots: str) -> str:
    """A GET on a new connection that trusts only `roots`. -> the certificate's serial number, as Skein shows it"""
    with socket.create_connection((address, 443), 10) as plain:
        with ssl.create_default_context(cadata=roots).wrap_socket(plain, server_hostname=host) as secure:
            serial = str((secure.getpeercert() or {})["serialNumber"]).lower()
            secure.sendall(b"GET / HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n" % host.encode())
            response = http.client.HTTPResponse(secure)
            response.begin()
            response.read()
            if response.status != 200:
                raise OSError("status %d" % response.status)
    return serial


def certificate_of(node: Any, host: str) -> dict[str, Any]:
    """As `skein certificate inspect` shows it; empty parts if there is none, or no leader."""
    found = json.loads(node.skein("certificate", "inspect", host, status=None) or "[]")
    return {"Certificate": {}, "Status": {}, **(found[0] if found else {})}


def wait_for_source(node: Any, host: str, source: str, seconds: float = 60) -> dict[str, Any]:
    wait_until(lambda: certificate_of(node, host)["Certificate"].get("Source") == source,
               lambda: "a certificate from the %s: %s" % (source, certificate_of(node, host)), seconds)
    return certificate_of(node, host)


def wait_served(netns: str, address: str, host: str, roots: str, serial: str) -> None:
    seen = [""]

    def is_served() -> bool:
        try:
            seen[0] = inside(netns, lambda: visit(address, host, roots))
        except OSError as error:
            seen[0] = str(error)
        return seen[0] == serial
    wait_until(is_served, lambda: "%s serves %s for %s, not: %s" % (address, serial, host, seen[0]), 60)


class _Front(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    authority: "Authority"

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, headers, answer = self.authority.pass_on(self.command, self.path, dict(self.headers), body)
        self.send_response(status)
        for name, value in headers:
            if name.lower() not in ("content-length", "transfer-encoding", "date"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    do_HEAD = do_POST = do_GET

    def log_message(self, *_: Any) -> None:
        pass


class _QuietServer(http.server.ThreadingHTTPServer):
    def server_bind(self) -> None:
        self.socket.bind(self.server_address)  # without the look-up of its name

    def handle_error(self, *_: Any) -> None:
        pass  # clients are killed


class Authority:
    def __init__(self, lab: Any, **settings: Any) -> None:
        """`settings`: of pebble's JSON file."""
        self.netns = lab.outside()
        self.address = "10.77.0.%d" % (255 - len(lab.namespaces))
        self.directory = "https://%s:14001/dir" % self.address
        self.orders: list[dict[str, Any]] = []  # the requests that made one
        self.paths: list[str] = []
        self.rewrite: Callable[[str, Answer], Answer] = lambda path, answer: answer
        self._folder = tempfile.TemporaryDirectory(prefix="skein-pebble-")
        folder = self._folder.name
        certificates.make(folder, self.address)
        self.own_root = folder + "/ca.pem"  # of its HTTPS
        self._trust = ssl.create_default_context(cafile=self.own_root)
        with open(folder + "/pebble.json", "w", encoding="utf-8") as file:
            json.dump({"pebble": {"listenAddress": ":14000", "managementListenAddress": ":15000", "httpPort": 80,
                                  "tlsPort": 443, "certificate": "server/cert.pem", "privateKey": "server/key.pem",
                                  **settings}}, file)
        self._programs = [
            self._start("pebble-challtestsrv", "-defaultIPv4", "", "-defaultIPv6", "", "-http01", "", "-https01", "",
                        "-tlsalpn01", "", "-dns01", ":8053,:53"),
            self._start("pebble", "-config", "pebble.json", "-strict", "-dnsserver", "127.0.0.1:8053")]
        self._front = inside(self.netns, self._start_front)
        self.root = wait_until(lambda: self._curl("https://%s:15000/roots/0" % self.address), "pebble answers")

    def _start(self, *command: str) -> "subprocess.Popen[bytes]":
        environment = {"PATH": os.environ["PATH"], "PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "30",
                       "PEBBLE_AUTHZREUSE": "0"}
        return subprocess.Popen(["nsenter", "--net=/run/netns/" + self.netns, *command], cwd=self._folder.name,
                                env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def _start_front(self) -> _QuietServer:
        server = _QuietServer((self.address, 14001), type("Front", (_Front,), {"authority": self}))
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self._folder.name + "/server/cert.pem", self._folder.name + "/server/key.pem")
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        return server

    def _curl(self, *words: str) -> str:
        return subprocess.run(["nsenter", "--net=/run/netns/" + self.netns, "curl", "-sf", "--noproxy", "*", "--cacert",
                               self.own_root, *words], capture_output=True, text=True, check=False).stdout

    def pass_on(self, method: str, path: str, headers: dict[str, str], body: bytes) -> Answer:
        connection = http.client.HTTPSConnection(self.address, 14000, timeout=30, context=self._trust)
        try:
            connection.request(method, path, body or None, headers)
            response = connection.getresponse()
            answer = (response.status, response.getheaders(), response.read())
        finally:
            connection.close()
        self.paths.append(path)
        if path == "/order-plz" and answer[0] == 201:
            self.orders.append(json.loads(urlsafe_b64decode(json.loads(body)["payload"] + "==")))
        return self.rewrite(path, answer)

    def orders_of(self, host: str) -> int:
        return sum(order["identifiers"][0]["value"] == host for order in self.orders)

    def add_record(self, command: str, **fields: Any) -> None:
        wait_until(lambda: self._curl("-w", "%{http_code}", "-d", json.dumps(fields),
                                      "http://127.0.0.1:8055/" + command) == "200", "the DNS server takes a record")

    def point(self, host: str, address: str) -> None:
        self.add_record("add-a", host=host, addresses=[address])

    def name_in(self, node: Any) -> None:
        node.docker("config", "create", "pebble-root", self.own_root)
        for name, value in (("roots", "pebble-root"), ("agree-tos", "on"), ("directory", self.directory)):
            node.skein("setting", "set", "acme." + name, value)

    def close(self) -> None:
        self._front.shutdown()
        self._front.server_close()
        for program in self._programs:
            program.kill()
            program.wait()
        self._folder.cleanup()
