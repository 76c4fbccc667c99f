"""Each route of each listener refuses what is ten times too deep, too long or too many, and names the limit.

The routes are those that `skeind operations` prints, and the catalog's. The daemons have 1 GiB of memory, and another
client runs `docker ps` all the time. Silent clients keep nobody out.
"""
import base64
import contextlib
import http.client
import io
import itertools
import json
import os
import re
import resource
import socket
import ssl
import struct
import subprocess
import tarfile
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

import certificates
import console_login
import shell_image
from lab import REPOSITORY, Lab, binary, wait_until
from reach import Reach

KIB, MIB = 2 ** 10, 2 ** 20
API, CONSOLE, CATALOG, METRICS = 2376, 8443, 8500, 9323
DEPTHS = (1_000, 20_000)
TOO_DEEP = "nested at most 100 deep"
FILTERED = ["GET /" + path for path in ("containers/json", "images/json", "networks", "volumes", "services", "tasks",
                                        "nodes", "secrets", "configs", "plugins", "events")]
FILTERED += ["POST /%s/prune" % kind for kind in ("containers", "images", "networks", "volumes")]
JSON_PARAMETERS = [(route, "filters") for route in FILTERED]
JSON_PARAMETERS += [("POST /build", name) for name in ("buildargs", "labels", "ulimits", "cachefrom")]
JSON_HEADERS = [(route, "X-Registry-Auth") for route in (
    "POST /images/create?fromImage=127.0.0.1:1/web", "POST /images/127.0.0.1:1/web/push",
    "GET /distribution/127.0.0.1:1/web/json",
    "POST /services/create", "POST /services/{id}/update")] + [("POST /build", "X-Registry-Config")]


def nested(depth):
    return '{"a":' + "[" * depth + "]" * depth + "}"


def with_parameter(target, text):
    return target + ("&" if "?" in target else "?") + text


def chunks(total):
    return itertools.repeat(b"%x\r\n%s\r\n" % (MIB, b" " * MIB), total // MIB)


def operations(listener):
    printed = subprocess.run([binary("skeind"), "operations"], capture_output=True, text=True, check=True).stdout
    return [row for row in map(json.loads, printed.splitlines()) if row["listener"] == listener]


def catalog_operations():
    with open(os.path.join(REPOSITORY, "runtime/catalog/answers.cpp"), encoding="utf-8") as source:
        found = re.findall(r'Endpoint\{"([^"]+)", \w+(, ")?', source.read())
    assert len(found) > 20
    rows = [{"method": "GET", "path": "/v1/" + path + ("/web" if named else "")} for path, named in found]
    rows += [{"method": "GET", "path": "/v1/kv/key"}, {"method": "PUT", "path": "/v1/agent/service/register"}]
    return [dict(row, body="none") for row in rows]


def limit_memory(node):
    """Of the daemon alone. The lab removes the cgroup."""
    if os.path.isdir("/sys/fs/cgroup/memory"):
        folder, limit = "/sys/fs/cgroup/memory%s/daemon" % node.cgroup, "echo 1G >memory.limit_in_bytes"
    else:
        folder = "/sys/fs/cgroup%s/daemon" % node.cgroup
        limit = "echo +memory >../../cgroup.subtree_control; echo +memory >../cgroup.subtree_control;" \
                "echo 1G >memory.max"
    os.makedirs(folder)
    subprocess.run(["sh", "-ec", limit], cwd=folder, check=True)
    node.wrapper = ["sh", "-ec", 'echo $$ >"$0/cgroup.procs"; exec "$@"', folder]


def exchange(client, method, target, headers=(), body=()):
    """Sends until the server closes the connection, and then reads. `body`: pieces. -> (status, text)"""
    fields = "".join("%s: %s\r\n" % field for field in [("Host", "127.0.0.1"), *headers])
    with client:
        with contextlib.suppress(ConnectionError, ssl.SSLEOFError):
            for piece in itertools.chain([("%s %s HTTP/1.1\r\n%s\r\n" % (method, target, fields)).encode()], body):
                client.sendall(piece)
        with http.client.HTTPResponse(client, method=method) as response:
            response.begin()
            return response.status, response.read().decode(errors="replace")


class OversizedRequestsTest(unittest.TestCase):
    """`node` serves other machines with TLS; `local` has console and catalog on its loopback."""

    @classmethod
    def setUpClass(cls):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        cls.lab, cls.reach = Lab(), cls.enterClassContext(Reach(threads=1))
        cls.addClassCleanup(cls.lab.clean)
        cls.node, cls.local = cls.lab.daemon(), cls.lab.daemon("local")
        certificates.make(cls.node.home, "127.0.0.1", alice="/CN=alice", eve="/OU=Auditor/CN=eve")
        cls.node.flags += certificates.server_flags(cls.node.home) + [
            "-H", "unix://" + cls.node.socket, "-H", "tcp://0.0.0.0:%d" % API,
            "--metrics-addr", "127.0.0.1:%d" % METRICS]
        for node, address in ((cls.node, "0.0.0.0"), (cls.local, "127.0.0.1")):
            node.flags += ["--console", "%s:%d" % (address, CONSOLE), "--catalog-addr", "%s:%d" % (address, CATALOG)]
            limit_memory(node)
            node.start().swarm()
        cls.contexts = {name: ssl.create_default_context(cafile=cls.node.home + "/ca.pem")
                        for name in ("alice", "eve", "")}
        for name in ("alice", "eve"):
            cls.contexts[name].load_cert_chain(*("%s/%s/%s.pem" % (cls.node.home, name, f) for f in ("cert", "key")))
        cls.make_objects(cls.node)

    @classmethod
    def make_objects(cls, node):
        """Each is named `web`, so that no route ends at a missing object."""
        shell_image.load(node)
        node.docker("tag", shell_image.NAME, "web")
        node.docker("run", "-d", "--name", "web", "web", "sleep", "1000")
        node.create("web", "--replicas", "0")
        for kind in ("network", "volume"):
            node.docker(kind, "create", "web")
        for kind in ("secret", "config"):
            node.docker(kind, "create", "web", "-", typed="x")
        cls.names = {"exec": node.http("POST", "/containers/web/exec", {"Cmd": ["true"]})[1]["Id"],
                     "nodes": node.get("/info")["Swarm"]["NodeID"]}

    def setUp(self):
        """`docker ps` runs on both daemons until the end of the test, and each run must succeed."""
        ended, pool = threading.Event(), self.enterContext(ThreadPoolExecutor(1))

        def list_containers():
            for is_last in iter(lambda: ended.wait(0.3), None):
                self.assertEqual([node.docker("ps", "--format", "{{.Names}}", timeout=30)
                                  for node in (self.node, self.local)], ["web", ""])
                if is_last:
                    return
        self.addCleanup(pool.submit(list_containers).result)
        self.addCleanup(ended.set)

    # ---- ways to a listener ----

    def unix(self, name="docker.sock"):
        client = socket.socket(socket.AF_UNIX)
        client.settimeout(60)
        client.connect(os.path.join(self.node.exec_root, name))
        return client

    def tcp(self, node, port):
        client = self.reach.connect("/run/netns/" + node.netns, "127.0.0.1", port)
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return client

    def tls(self, port, name="alice"):
        return self.contexts[name].wrap_socket(self.tcp(self.node, port), server_hostname="127.0.0.1")

    def api_listeners(self):
        return {"unix": self.unix, "control": lambda: self.unix("control.sock"), "tls": lambda: self.tls(API)}

    # ---- cases ----

    def target_of(self, path):
        name = self.names.get(path.split("/")[1], "web")
        target = re.sub(r"\{[^}]*\}", name, path.replace("{kind}", "service"))
        target = re.sub(r"\?(\w+)$", r"?\1=web", target)
        needs_version = path.split("?")[0].endswith("/update") or path.startswith("/volumes/{")
        return with_parameter(target, "version=1") if needs_version else target

    def refuses(self, connect, limit, method, target, **request):
        """A wrong answer fails this case alone. No answer ends the test, because each would take a minute."""
        status, text = exchange(connect(), method, target, **request)
        with self.subTest(method=method, target=target[:60], limit=limit):
            self.assertIn(status, (400, 413, 431), text[:300])
            if method != "HEAD":
                self.assertIn(limit, text[:1000])

    def check_heads(self, connect, rows, body_limit=16 * MIB):
        self.assertTrue(rows)
        for row in rows:
            method, target = row["method"], self.target_of(row["path"])
            self.refuses(connect, "limit is 65536 bytes", method, target, headers=[("X", "x" * 640 * KIB)])
            self.refuses(connect, "limit is 65536 bytes", method, with_parameter(target, "x=" + "x" * 640 * KIB))
            self.refuses(connect, "fields: the limit is 100", method, target, headers=[("X", "x")] * 1_000)
            self.refuses(connect, "parameters: the limit is 1000", method, with_parameter(target, "x&" * 10_000))
            self.refuses(connect, "segments: the limit is 256", method, "/x" * 2_560 + target)
            if row["body"] != "archive":
                self.refuses(connect, "limit is %d bytes" % (4096 if row["body"] == "form" else body_limit), method,
                             target, headers=[("Content-Length", 10 * body_limit)], body=[b"x" * 8 * KIB])

    def refuses_json(self, connect, limit, row, text):
        self.refuses(connect, limit, row["method"], self.target_of(row["path"]), body=[text],
                     headers=[("Content-Type", "application/json"), ("Content-Length", len(text))])

    def test_heads_and_announced_bodies_of_the_engine_api(self):
        for name, connect in self.api_listeners().items():
            with self.subTest(name):
                self.check_heads(connect, operations("api"))

    def test_console_catalog_and_metrics(self):
        console = operations("console")
        self.check_heads(lambda: self.tls(CONSOLE, ""), [{"method": "POST", "path": "/login", "body": "form"}])
        console = [row for row in console if row["body"] != "form"]
        self.check_heads(lambda: self.tls(CONSOLE), console)
        token = console_login.new_token(self.local, "http://127.0.0.1:%d" % CONSOLE)
        self.check_heads(lambda: self.tcp(self.local, CONSOLE),
                         [dict(row, path=with_parameter(row["path"], "token=" + token)) for row in console])
        self.check_heads(lambda: self.tcp(self.node, METRICS), operations("metrics"))
        for connect in (lambda: self.tls(CATALOG), lambda: self.tcp(self.local, CATALOG)):
            self.check_heads(connect, catalog_operations(), MIB)
        self.refuses(lambda: self.tcp(self.local, CATALOG), "limit is %d bytes" % MIB, "PUT", "/v1/kv/key",
                     headers=[("Transfer-Encoding", "chunked")], body=chunks(10 * MIB))

    def test_json_bodies(self):
        """All listeners share the routes, so the bodies of many megabytes go to one of them."""
        rows = [row for row in operations("api") if row["body"] == "json" and row["effect"] != "refused"]
        self.assertGreater(len(rows), 10)
        many = b'{"a":[' + b"0," * 5_000_000 + b"0]}"
        for row in rows:
            for connect, depth in itertools.product(self.api_listeners().values(), DEPTHS):
                self.refuses_json(connect, TOO_DEEP, row, nested(depth).encode())
            self.refuses_json(self.unix, "at most 500000", row, many)
            self.refuses(self.unix, "limit is %d bytes" % (16 * MIB), row["method"], self.target_of(row["path"]),
                         headers=[("Content-Type", "application/json"), ("Transfer-Encoding", "chunked")],
                         body=chunks(160 * MIB))

    def test_json_in_parameters_headers_and_archives(self):
        spec = json.dumps({"Name": "web", "TaskTemplate": {"ContainerSpec": {"Image": "web"}}}).encode()
        for connect, depth in itertools.product(self.api_listeners().values(), DEPTHS):
            for route, name in JSON_PARAMETERS:
                method, target = route.split()
                self.refuses(connect, TOO_DEEP, method, with_parameter(target, name + "=" + nested(depth)))
            for route, name in JSON_HEADERS:
                method, path = route.split()
                value = base64.urlsafe_b64encode(nested(depth).encode()).decode()
                target = self.target_of(path)
                self.refuses(connect, TOO_DEEP, method, target, body=[spec], headers=[
                    (name, value), ("Content-Type", "application/json"), ("Content-Length", len(spec))])
            archive, entry = io.BytesIO(), tarfile.TarInfo("manifest.json")
            with tarfile.open(fileobj=archive, mode="w") as tar:
                entry.size = len(nested(depth))
                tar.addfile(entry, io.BytesIO(nested(depth).encode()))
            self.assertIn(TOO_DEEP, exchange(connect(), "POST", "/images/load", [("Content-Length", archive.tell())],
                                             [archive.getvalue()])[1])

    def test_many_images_can_be_saved_at_once(self):
        self.assertEqual(exchange(self.unix(), "GET", "/images/get?" + "names=web&" * 3_000)[0], 200)

    def call(self, name, message):
        """A gRPC call by curl. -> the head and the trailer of the answer, and curl's complaint"""
        done = subprocess.run(["curl", "-sS", "--max-time", "60", "--http2-prior-knowledge", "--unix-socket",
                               self.node.exec_root + "/control.sock", "-H", "Content-Type: application/grpc", "-H",
                               "TE: trailers", "-X", "POST", "-T", message, "-D", "-", "-o", "/dev/null",
                               "http://localhost/skein.control.Control/" + name], capture_output=True, text=True,
                              check=False)
        return done.stdout + done.stderr

    def message_file(self, name, size, start=b""):
        path = os.path.join(self.node.home, name)
        with open(path, "wb") as file:
            file.write(struct.pack(">BI", 0, size) + start)
            file.truncate(5 + size)
        return path

    def test_calls_of_the_control_socket(self):
        """curl cannot send headers that are large enough."""
        names = sorted({re.split("[/?]", row["path"])[0] for row in operations("control")})
        self.assertGreater(len(names), 10)
        empty, large = self.message_file("empty", 0), self.message_file("large", 80 * MIB)
        groups = b"\x7b" * 1_000 + b"\x7c" * 1_000  # of the field 15, each inside the one before
        deep = self.message_file("deep", len(groups), groups)
        self.assertIn("grpc-status: 0", self.call("NodeState", empty))
        for name in names:
            with self.subTest(name):
                self.assertRegex(self.call(name, large), r"grpc-status: 8(?s:.*)%d" % (8 * MIB))
                if name != "SubmitMany":  # gRPC reports such a message of a stream as the stream's end
                    self.assertRegex(self.call(name, deep), "grpc-status: [1-9]")

    # ---- connections ----

    def test_silent_clients_keep_nobody_out(self):
        token = self.node.skein("access", "create", "reader", "--read-only")
        for port, target in ((API, "/_ping"), (CONSOLE, "/data/cluster"), (CATALOG, "/v1/status/leader")):
            with self.subTest(port), contextlib.ExitStack() as open_ones:
                silent = [open_ones.enter_context(self.tcp(self.node, port)) for _ in range(600)]
                self.assertEqual(silent[0].recv(1), b"", "the oldest has made room")
                for connect in (self.unix, lambda: self.unix("control.sock")):
                    self.assertEqual(exchange(connect(), "GET", "/_ping")[0], 200)
                burst = [open_ones.enter_context(self.tcp(self.node, port)) for _ in range(200)]
                with ThreadPoolExecutor(50) as pool:  # the 10 s for a handshake have begun for all of them
                    burst = list(pool.map(
                        lambda one: self.contexts["alice"].wrap_socket(one, server_hostname="127.0.0.1"), burst))
                self.assertEqual({exchange(one, "GET", target)[0] for one in burst}, {200})
                if port != API:
                    bearer = [("Authorization", "Bearer " + token)]
                    wait_until(lambda p=port, t=target: exchange(self.tls(p, ""), "GET", t, bearer)[0] == 200,
                               "a reader with a token is served")

    def test_failed_handshakes_do_not_fill_the_log(self):
        before = len(self.node.log().splitlines())
        for port in (API, CONSOLE, CATALOG, 2377) * 50:
            with self.tcp(self.node, port) as client, contextlib.suppress(ConnectionError):
                client.sendall(b"not a handshake\r\n\r\n")
                while client.recv(4096):
                    pass
        self.assertLess(len(self.node.log().splitlines()) - before, 10, self.node.log()[-1000:])

    def test_an_auditor_is_one_in_any_case(self):
        self.assertEqual(exchange(self.tls(API, "eve"), "GET", "/swarm")[0], 403)
        self.assertEqual(exchange(self.tls(API), "GET", "/swarm")[0], 200)


if __name__ == "__main__":
    unittest.main()
