"""Every HTTP listener of the daemon has the same guards, and a token reads only what its scopes name."""
import collections
import datetime
import json
import os
import re
import subprocess
import unittest

import certificates
import shell_image
from lab import Lab, binary, wait_until

Listener = collections.namedtuple("Listener", "url path login")  # `login`: flags of curl; None: it needs none
PORTS = {"catalog": 8500, "metrics": 9323, "console": 8000}
PATHS = {"catalog": "/v1/catalog/services", "metrics": "/metrics", "console": "/data/cluster"}
NOBODY = ("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups")
OF_THE_CLUSTER = {2377, 2378}  # mutual TLS between nodes


def ask(node, url, *flags, user=()):
    """-> (status, head, body)"""
    done = subprocess.run(["nsenter", "--net=/run/netns/" + node.netns, *user, "curl", "-sSik", "--max-time", "10",
                           "--noproxy", "*", *flags, url], capture_output=True, text=True, timeout=60, check=False)
    head, _, body = done.stdout.partition("\n\n")
    return int(head.split()[1]) if head else 0, head, body


def bearer(token):
    return ("-H", "Authorization: Bearer " + token)


class ListenersTest(unittest.TestCase):
    """`local` listens on its loopback without TLS, `remote` on all addresses with TLS."""

    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.local, cls.remote = cls.lab.daemon("local"), cls.lab.daemon("remote")
        certificates.make(cls.remote.home, "127.0.0.1", alice="/CN=alice")
        cls.remote.flags += certificates.server_flags(cls.remote.home)
        cls.listeners = {}
        for node, host, scheme in ((cls.local, "127.0.0.1", "http"), (cls.remote, "0.0.0.0", "https")):
            node.flags += ["-H", "unix://" + node.socket, "-H", "tcp://%s:2375" % host]
            for name, flag in (("catalog", "--catalog-addr"), ("metrics", "--metrics-addr"), ("console", "--console")):
                node.flags += [flag, "%s:%d" % (host, PORTS[name])]
            node.start().docker("swarm", "init", "--advertise-addr", "127.0.0.1")
            login = bearer(cls.token(node, "all"))
            own = {name: Listener("%s://127.0.0.1:%d" % (scheme, port), PATHS[name],
                                  login if node is cls.remote or name == "console" else None)
                   for name, port in PORTS.items()}
            own["api"] = Listener(scheme + "://127.0.0.1:2375", "/info",
                                  certificates.curl_flags(node.home, "alice") if node is cls.remote else ())
            own["skein console"] = cls.open_console(node)
            cls.listeners[node] = own

    @classmethod
    def token(cls, node, name, *flags):
        token = node.skein("access", "create", "--read-only", *flags, name)
        url = "%s://127.0.0.1:%d/" % ("http" if node is cls.local else "https", PORTS["console"])
        wait_until(lambda: "is not known" not in ask(node, url, *bearer(token), "--compressed")[2], "it is known")
        return token

    @classmethod
    def open_console(cls, node):
        shown = cls.enterClassContext(subprocess.Popen(
            ["nsenter", "--net=/run/netns/" + node.netns, binary("skein"), "console"],
            stdout=subprocess.PIPE, text=True,
            env=dict(os.environ, SKEIN_HOST="unix://%s/control.sock" % node.exec_root)))
        cls.addClassCleanup(shown.terminate)
        url, port, key = re.search(r"(http://127.0.0.1:(\d+))/\?key=(\w+)", shown.stdout.readline()).groups()
        return Listener(url, PATHS["console"], ("--cookie", "skein_console_%s=%s" % (port, key)))

    def each_listener(self, check):
        for node, own in self.listeners.items():
            for name, listener in own.items():
                with self.subTest(node=node.name, listener=name):
                    check(node, listener)

    def test_the_daemon_has_no_other_listener(self):
        for node, own in self.listeners.items():
            sockets = subprocess.run(["nsenter", "--net=/run/netns/" + node.netns, "ss", "-Hltnp"], check=True,
                                     capture_output=True, text=True).stdout.splitlines()
            its = [line for line in sockets if "pid=%d," % node.process.pid in line]
            ports = {int(line.split()[3].rpartition(":")[2]) for line in its}
            self.assertEqual(ports - OF_THE_CLUSTER,
                             {int(own[name].url.rpartition(":")[2]) for name in own.keys() - {"skein console"}})

    def test_each_answer_restricts_a_browser(self):
        def check(node, listener):
            for path, wanted in ((listener.path, 200), ("/no/such/page", 404)):
                status, head, body = ask(node, listener.url + path, *(listener.login or ()))
                self.assertEqual(status, wanted, body)
                for header in ("X-Content-Type-Options: nosniff", "frame-ancestors 'none'", "Cache-Control: no-store"):
                    self.assertIn(header, head)
        self.each_listener(check)

    def test_each_refuses_other_sites(self):
        def check(node, listener):
            foreign = ["Origin: https://page.example"] + ["Host: page.example"] * listener.url.startswith("http:")
            for header in foreign:
                self.assertEqual(ask(node, listener.url + listener.path, *(listener.login or ()), "-H", header)[0], 403)
        self.each_listener(check)

    def test_each_limits_a_request(self):
        def check(node, listener):
            headers = [word for number in range(200) for word in ("-H", "X-%d: x" % number)]
            self.assertEqual(ask(node, listener.url + listener.path, *(listener.login or ()), *headers)[0], 431)
        self.each_listener(check)

    def test_another_user_gets_only_catalog_and_metrics_on_the_loopback(self):
        def check(node, listener):
            status = ask(node, listener.url + listener.path, user=NOBODY)[0]
            self.assertIn(status, (200,) if listener.login is None else (0, 401, 403))
        self.each_listener(check)

    def test_the_log_names_the_user_of_the_api_on_the_loopback(self):
        ask(self.local, "http://127.0.0.1:2375/volumes/create", "-H", "Content-Type: application/json", "-d",
            '{"Name": "by-tcp"}')
        wait_until(lambda: re.search(r"root \(uid 0\).*volume create by-tcp", self.local.skein("log", "tail")), "it is")

    def test_a_token_reads_only_its_scope(self):
        for scope in PORTS:
            login = bearer(self.token(self.remote, "of-" + scope, "--scope", scope))
            for name in PORTS:
                listener = self.listeners[self.remote][name]
                status = ask(self.remote, listener.url + listener.path, *login)[0]
                self.assertIn(status, (200,) if name == scope else (401, 403), (scope, name))
        self.remote.skein("access", "create", "--read-only", "--scope", "all", "typo", status=125)

    def test_output_needs_its_own_scope(self):
        node, console = self.local, self.listeners[self.local]["console"]
        shell_image.load(node)
        node.docker("service", "create", "--detach", "--no-resolve-image", "--name", "app", shell_image.NAME, "sh",
                    "-c", "echo pass$((1 + 1))word; sleep 1000")
        wait_until(lambda: "pass2word" in node.docker("service", "logs", "app"), "it has printed")
        allowed = bearer(self.token(node, "on-call", "--scope", "output"))
        task = node.tasks("app")[0]["ID"]
        for path in ("/output/service/app", "/services/app/logs?stdout=1", "/tasks/%s/logs?stdout=1" % task):
            self.assertEqual(ask(node, console.url + path, *console.login)[0], 403, path)
            self.assertEqual(ask(node, console.url + path, *allowed, "-o", node.home + "/output", "-D", "-")[0], 200)
            with open(node.home + "/output", "rb") as file:
                self.assertIn(b"pass2word", file.read())

    def test_a_token_has_scopes_and_an_end_by_default(self):
        self.token(self.local, "endless", "--expires", "never")
        rows = map(json.loads, self.local.skein("access", "ls", "--format", "json").splitlines())
        tokens = {row["Name"]: row for row in rows}
        self.assertEqual(tokens["all"]["Scopes"], "catalog,metrics,console")
        begin, end = (datetime.date.fromisoformat(tokens["all"][key][:10]) for key in ("CreatedAt", "ExpiresAt"))
        self.assertAlmostEqual((end - begin).days, 90, delta=1)
        self.assertEqual(tokens["endless"]["ExpiresAt"], "never")


if __name__ == "__main__":
    unittest.main()
