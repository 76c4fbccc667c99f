"""Clients that abort, stall and lie about their bodies, by HTTP/1.1 and 2, against careless_site.py."""
import concurrent.futures
import http.client
import os
import random
import socket
import ssl
import time
import unittest
from typing import Any, Optional

from lab import Lab
from route_lab import Client, create_site, in_namespace

SITE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "careless_site.py")
DATA, HEADERS, RESET, SETTINGS, GO_AWAY = 0, 1, 3, 4, 7
END_STREAM, END_HEADERS = 1, 4
MANNERS = ("whole", "whole", "no body", "stalls", "ends early", "aborts", "too long")
WAYS = ("now", "now", "early", "early", "late", "cut", "never")


def frame(kind: int, flags: int, stream: int, payload: bytes = b"") -> bytes:
    return len(payload).to_bytes(3, "big") + bytes((kind, flags)) + stream.to_bytes(4, "big") + payload


def parts_of(manner: str) -> tuple[bytes, bytes]:
    """What a client that has announced 2,000 bytes sends at once, and after a pause."""
    first = {"no body": 0, "whole": 2000, "too long": 2100}.get(manner, 500)
    return b"x" * first, b"x" * (1500 if manner == "stalls" else 0)


def by_http_1(connection: socket.socket, path: str, manner: str) -> Optional[bytes]:
    first, later = parts_of(manner)
    head = "PUT %s HTTP/1.1\r\nHost: site.test\r\nContent-Length: %d\r\n\r\n" % (path, 2000 if first else 0)
    connection.sendall(head.encode() + first)
    time.sleep(0.05 if len(first) == 500 else 0)
    connection.sendall(later)
    if manner == "aborts":
        return None
    response = http.client.HTTPResponse(connection)
    response.begin()
    return response.read() if response.status == 200 else None


def by_http_2(connection: socket.socket, path: str, manner: str) -> Optional[bytes]:
    first, later = parts_of(manner)
    fields = ((":method", "PUT"), (":scheme", "http"), (":authority", "site.test"), (":path", path),
              ("content-length", "2000" if first else "0"), ("http2-settings", ""))
    head = b"".join(bytes((0, len(name))) + name.encode() + bytes((len(value),)) + value.encode()
                    for name, value in fields)
    connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0) +
                       frame(HEADERS, END_HEADERS, 1, head) + frame(DATA, 0, 1, first))
    time.sleep(0.05 if len(first) == 500 else 0)
    connection.sendall(frame(RESET, 0, 1, bytes(4)) if manner == "aborts" else frame(DATA, END_STREAM, 1, later))
    body = b""
    with connection.makefile("rb") as frames:
        while manner != "aborts" and len(start := frames.read(9)) == 9 and start[3] not in (RESET, GO_AWAY):
            payload = frames.read(int.from_bytes(start[:3], "big"))
            if start[3] == HEADERS and payload[0] != 0x88:  # the status 200 in HPACK's table
                break
            body += payload if start[3] == DATA else b""
            if start[3] in (DATA, HEADERS) and start[4] & END_STREAM:
                return body
    return None


class CarelessClientsCase(unittest.TestCase):
    def whole_answer(self, path: str, manner: str, protocol: str) -> Optional[bytes]:
        """None: the client has seen an error. `protocol`: 1, 2, or TLS with the version that the proxy chooses."""
        target = (self.node.address, 443 if protocol == "TLS" else 80)
        connection = in_namespace(self.client.netns, lambda: socket.create_connection(target, 1))
        try:
            if protocol == "TLS":
                context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
                context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
                context.set_alpn_protocols(["h2", "http/1.1"])
                connection = context.wrap_socket(connection, server_hostname="site.test")
                protocol = "2" if connection.selected_alpn_protocol() == "h2" else "1"
            connection.settimeout(0.5 if manner == "ends early" or "never" in path else 30)
            return (by_http_2 if protocol == "2" else by_http_1)(connection, path, manner)
        except (OSError, http.client.HTTPException):
            return None
        finally:
            connection.close()

    def faults_of_client(self, seed: int) -> list[Any]:
        chance, faults = random.Random(seed), []
        for number in range(40):
            way, manner, protocol = chance.choice(WAYS), chance.choice(MANNERS), chance.choice(("1", "2", "2", "TLS"))
            if way == "cut" and protocol == "2":  # HAProxy 2.6 cannot tell a client that insists on HTTP/2
                protocol = "TLS"
            name = "%d-%d" % (seed, number)
            answer = self.whole_answer("/%s/%s" % (way, name), manner, protocol)
            must_succeed = way in ("now", "late") and manner in ("whole", "no body", "stalls")
            if answer != b"<%s>" % name.encode() and (answer is not None or must_succeed):
                faults.append((name, way, manner, protocol, answer))
        return faults

    def each_answer_belongs_to_its_request(self) -> None:
        lab = Lab()
        self.addCleanup(lab.clean)
        self.node = lab.host()
        self.node.start().swarm()
        self.client = Client(lab.outside())
        create_site(self.node, "site", program=SITE, host="site.test", port=80, https="optional")
        self.client.wait_for(self.node, "site.test", "/now/first", tls=True)
        first = int(os.environ.get("SKEIN_FIRST_SEED", 1))
        with concurrent.futures.ThreadPoolExecutor(12) as clients:
            faults = sum(clients.map(self.faults_of_client, range(first, first + 12)), [])
        self.assertEqual(faults, [])
        self.assertEqual(self.client.wait_for(self.node, "site.test", "/mixed").text, "")
