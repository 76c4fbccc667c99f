"""Generated requests and answers pass a route and Traefik. The task and the client must see the same of both.

Each request has one unusual trait among ordinary ones. INTENDED lists the traits for which they may differ.
"""
import base64
import collections
import http.client
import json
import random
import socket
import subprocess
import sys
import unittest

from lab import Lab, wait_until
from route_lab import MIRROR, Client, create_site, in_namespace

TRAEFIK = "/opt/skein-test-clients/bin/traefik"  # tools/install-deps puts it there
ROUTER = """http:
  routers: {web: {rule: "Host(`web.test`)", service: web}}
  services: {web: {loadBalancer: {servers: [{url: "http://127.0.0.1:80"}]}}}
"""
REQUESTS = 4000
INTENDED = {  # with the route's statuses. docs/user/traefik.md has the same list
    **dict.fromkeys(["a lone percent sign in the path", "signs that browsers leave in the path",
                     "escaped letters in the path", "empty and dot segments", "semicolons in the query",
                     "headers for one hop", "a control byte in a header", "a folded line in the answer"], [200]),
    "a parent segment": [400], "a head over 52 KiB": [400], "a blank in a name of the answer": [502],
    "raw bytes in the target": [200, 400],  # HAProxy's check skips some
}
# Each proxy has its own values for these, or chooses them for each connection.
OF_THE_PROXY = ("x-forwarded-", "x-real-ip", "connection", "content-length", "transfer-encoding", "date", "x-answer")
# Go's libraries add these if they are missing.
OF_GO = (("accept-encoding", "gzip"), ("user-agent", ""), ("content-type", "text/plain; charset=utf-8"))
WORD = "abcXYZ019-_"
HIGH = "".join(map(chr, range(0x80, 0x100)))
VISIBLE = "".join(map(chr, range(0x21, 0x7f)))
http.client._MAXHEADERS = 1000


def text(chance, letters=WORD, most=12):
    return "".join(chance.choices(letters, k=chance.randint(1, most)))


def escapes(chance, choices):
    return "".join("%%%02X" % byte for byte in chance.choices(choices, k=chance.randint(1, 5)))


TRAITS = {
    "none": lambda r: {},
    "signs in the path": lambda r: {"path": "/a" + text(r, "!$&'()*+,;=:@~[]") + "b"},
    "signs that browsers leave in the path": lambda r: {"path": "/a" + text(r, "|^") + "b"},
    "escaped UTF-8 in the path": lambda r: {"path": "/" + "".join("%%%02X" % b for b in text(r, "üß€日😀 ").encode())},
    "escaped Latin-1 in the path": lambda r: {"path": "/a" + escapes(r, range(0x80, 0x100))},
    "escaped letters in the path": lambda r: {"path": "/a" + escapes(r, b"abcXYZ")},
    "escaped separators in the path": lambda r: {"path": "/a" + escapes(r, b"/?#%;\\") + "b"},
    "an escaped zero in the path": lambda r: {"path": "/a%00b"},
    "a lone percent sign in the path": lambda r: {"path": "/100%" + r.choice(["", "/x", "zz"])},
    "dots in names": lambda r: {"path": "/" + r.choice([".well-known/x", "a..b", "..a", "a../b", "...", ".a/.b"])},
    "empty and dot segments": lambda r: {"path": r.choice(["//a", "/a//b", "/a/./b", "/a/."])},
    "a parent segment": lambda r: {"path": r.choice(["/a/../b", "/a/%2e%2e/b", "/a/..", "/a/..%2Fb"])},
    "a long path": lambda r: {"path": "/" + "p" * r.randint(1000, 16000)},
    "signs in the query": lambda r: {"query": "?" + text(r, VISIBLE.replace("#", "").replace(";", ""), 40)},
    "semicolons in the query": lambda r: {"query": "?a=1;b=2"},
    "an empty query": lambda r: {"query": "?"},
    "a long query": lambda r: {"query": "?q=" + "q" * r.randint(1000, 32000)},
    "raw bytes in the target": lambda r: {"query": r.choice("/?") + text(r, HIGH)},
    "any bytes in a cookie": lambda r: {"headers": [("Cookie", "a=" + text(r, VISIBLE + HIGH, 200))]},
    "any bytes in a header": lambda r: {"headers": [("Referer", "a" + text(r, VISIBLE + HIGH + " \t", 200) + "b")]},
    "a control byte in a header": lambda r: {"headers": [("X-A", "a%cb" % r.choice([1, 8, 27, 127]))]},
    "an empty header": lambda r: {"headers": [("X-A", "")]},
    "signs in a header's name": lambda r: {"headers": [("X" + text(r, "_.!#$%&'*+^`|~"), "a")]},
    "a repeated header": lambda r: {"headers": [("Accept", text(r)) for _ in range(r.randint(2, 5))]},
    "large cookies": lambda r: {"headers": [("Cookie", "; ".join(
        "c%d=%s" % (i, "x" * 4000) for i in range(r.randint(2, 12))))]},
    "many headers": lambda r: {"headers": [("X-%d" % i, text(r)) for i in range(r.randint(100, 900))]},
    "a head over 52 KiB": lambda r: {"headers": [("Cookie", "x" * 70000)]},
    "a host in capitals, with a port or a dot": lambda r: {"host": r.choice(["WEB.Test", "web.test:80", "web.test."])},
    "other methods": lambda r: {"method": r.choice(["PROPFIND", "MKCALENDAR", "REPORT", "QUERY", "M-SEARCH", "HEAD"])},
    "a body in chunks": lambda r: {"method": "POST", "is_chunked": True, "body": r.randbytes(r.randrange(200000))},
    "a body with GET": lambda r: {"method": "GET", "body": b"{}"},
    "100 Continue": lambda r: {"method": "PUT", "body": b"x" * 5000, "headers": [("Expect", "100-continue")]},
    "headers for one hop": lambda r: {"headers": [("Connection", "X-Hop"), ("X-Hop", "1"), ("Keep-Alive", "max=5")]},
    "HTTP/1.0": lambda r: {"version": "1.0"},
    "any status": lambda r: {"answer": {"status": r.choice([201, 204, 206, 301, 304, 401, 418, 451, 499, 500, 599])}},
    "early hints": lambda r: {"answer": {"before": "HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n"}},
    "large cookies in the answer": lambda r: {"answer": {"cookies": r.randint(2, 12), "size": 4000}},
    "many cookies in the answer": lambda r: {"answer": {"cookies": r.randint(100, 900), "size": 10}},
    "any bytes in the answer": lambda r: {"answer": {"lines": "X-Name: a%sb\r\n" % text(r, VISIBLE + HIGH + " ")}},
    "a folded line in the answer": lambda r: {"answer": {"lines": "X-A: a\r\n b\r\n"}},
    "a blank in a name of the answer": lambda r: {"answer": {"lines": "X A: a\r\n"}},
}


def generated(chance, trait):
    """-> the method, and the bytes of the request"""
    method = chance.choice(["GET", "GET", "POST", "PUT", "DELETE", "PATCH", "OPTIONS"])
    parts = {"method": method, "path": "/" + text(chance), "query": chance.choice(["", "?a=" + text(chance)]),
             "host": "web.test", "version": "1.1", "headers": [], "answer": {}, "is_chunked": False,
             "body": chance.randbytes(chance.randrange(3000)) if method[0] == "P" else b"", **TRAITS[trait](chance)}
    wish = {"framing": chance.choice(["length", "chunks", "close"]), **parts["answer"]}
    body = parts["body"]
    headers = [("Host", parts["host"]), ("X-Answer", base64.b64encode(json.dumps(wish).encode()).decode()),
               *parts["headers"]]
    if parts["is_chunked"]:
        headers.append(("Transfer-Encoding", "chunked"))
        pieces = [body[at:at + 9999] for at in range(0, len(body), 9999)] + [b""]
        body = b"".join(b"%x\r\n%s\r\n" % (len(piece), piece) for piece in pieces)
    elif body:
        headers.append(("Content-Length", len(body)))
    head = "%(method)s %(path)s%(query)s HTTP/%(version)s\r\n" % parts
    head += "".join("%s: %s\r\n" % each for each in headers)
    return parts["method"], (head + "\r\n").encode("latin-1") + body


def comparable(headers):
    pairs = [(name.lower(), " ".join(value.split()) if "\n" in value else value) for name, value in headers]
    return sorted((each for each in pairs if not each[0].startswith(OF_THE_PROXY) and each not in OF_GO),
                  key=lambda each: each[0])


class FinalResponse(http.client.HTTPResponse):
    def _read_status(self):
        version, status, reason = super()._read_status()
        return version, 100 if status == 103 else status, reason  # the library skips only 100


def outcome(address, method, request):
    with socket.create_connection(address, 20) as connection:
        try:
            connection.sendall(request)
        except ConnectionError:
            pass  # it has refused the head
        response = FinalResponse(connection, method=method)
        response.begin()
        try:
            body = response.read()
        except http.client.IncompleteRead:
            return {"status": "cut off"}
    if not body.startswith(b'{"method"'):
        return {"status": response.status}
    seen = json.loads(body)
    return {**seen, "headers": comparable(seen["headers"]), "status": response.status,
            "answer": comparable(response.getheaders())}


class SameAsTraefikTest(unittest.TestCase):
    maxDiff = None

    def start(self, netns, *command):
        program = subprocess.Popen(["nsenter", "--net=/run/netns/" + netns, *command], stdout=subprocess.DEVNULL)
        self.addCleanup(program.wait)
        self.addCleanup(program.kill)

    def test_generated_requests_and_answers(self):
        lab = self.enterContext(Lab())
        node, = lab.swarm()
        create_site(node, "web", program=MIRROR, host="web.test", port=80, https="off")
        other, client = Client(lab.outside()), Client(lab.outside())
        with open(node.home + "/router.yml", "w", encoding="ascii") as file:
            file.write(ROUTER)
        self.start(other.netns, sys.executable, "-B", MIRROR)
        self.start(other.netns, TRAEFIK, "--entrypoints.web.address=:8000", "--providers.file.filename=" + file.name,
                   "--global.checknewversion=false")
        client.wait_for(node, "web.test")
        wait_until(lambda: client.ask(other.address, "web.test", port=8000).status == 200, "Traefik answers")
        differing = in_namespace(client.netns, lambda: self.differences((node.address, 80), (other.address, 8000)))
        self.assertEqual({trait: found[0] for trait, found in differing.items() if trait not in INTENDED}, {})

    def differences(self, *proxies):
        chance, found, cut_off = random.Random(1), collections.defaultdict(list), 0
        for trait in chance.choices(list(TRAITS), k=REQUESTS):
            method, request = generated(chance, trait)
            ours, theirs = (outcome(proxy, method, request) for proxy in proxies)
            self.assertIn(ours["status"], INTENDED.get(trait, [ours["status"]]), trait)
            self.assertNotEqual(ours["status"], "cut off", trait)
            if ours["status"] == 200 and "target" in ours:
                self.assertEqual(ours["target"], request.split(b" ")[1].decode("latin-1"))
            if theirs["status"] == "cut off":  # Traefik does that now and then, if the task answers at once
                cut_off += 1
            elif ours != theirs:
                keys = [key for key in ours if key in theirs and ours[key] != theirs[key]]
                found[trait].append((request[:60], [(str(ours[key])[:200], str(theirs[key])[:200]) for key in keys]))
        self.assertLess(cut_off, REQUESTS / 10)
        return found


if __name__ == "__main__":
    unittest.main()
