"""Reading console and catalog from another machine: with a token or a certificate, over TLS, and named in the log."""
import json
import subprocess
import textwrap
import unittest
from typing import Any

import certificates
from lab import Lab, wait_until

CONSOLE, CATALOG = 8443, 8501
CONSUL = """
import consul, json, sys
client = consul.Consul(host=sys.argv[1], port=%d, scheme="https", token=sys.argv[2], verify=sys.argv[3])
print(json.dumps(sorted(client.catalog.services()[1])))
""" % CATALOG


class ReaderTest(unittest.TestCase):
    """A manager and a worker that serve readers elsewhere."""

    @classmethod
    def setUpClass(cls) -> None:
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.manager, cls.worker = cls.lab.host(), cls.lab.host()
        cls.outside = cls.lab.outside()
        cls.outside_address = "10.77.0.%d" % (255 - len(cls.lab.namespaces))
        for host in (cls.manager, cls.worker):
            certificates.make(host.home, host.address, alice="/CN=alice", eve="/OU=auditor/CN=eve")
            host.flags += ["--catalog-addr", "0.0.0.0:%d" % CATALOG, "--console", "0.0.0.0:%d" % CONSOLE]
            host.flags += certificates.server_flags(host.home)
            host.start()
        cls.manager.docker("swarm", "init", "--advertise-addr", cls.manager.address)
        cls.worker.join(cls.manager)

    def run_outside(self, *command: str, status: int = 0) -> str:
        done = subprocess.run(["nsenter", "--net=/run/netns/" + self.outside, *command], capture_output=True, text=True,
                              timeout=60, check=False)
        self.assertEqual(done.returncode, status, (command, done.stdout, done.stderr))
        return done.stdout

    def ask(self, host: Any, port: int, path: str, *flags: str, client: str = "") -> tuple[str, str]:
        """-> (status, body)"""
        out = self.run_outside("curl", "-sS", "--max-time", "20", "-w", "\n%{http_code}",
                               "https://%s:%d%s" % (host.address, port, path),
                               *certificates.curl_flags(host.home, client), *flags)
        body, _, status = out.rpartition("\n")
        return status, body

    def noted(self, action: str, principal: str) -> None:
        def found() -> bool:
            lines = self.manager.http("GET", "/skein/v2/log?from=1", raw=True)[1].splitlines()
            events = [event for event in map(json.loads, lines) if event["type"] == "AccessLogged"]
            return any(event["event"]["action"] == action and event["principal"] == principal for event in events)
        wait_until(found, "the log has %s by %s" % (action, principal))

    def token(self, name: str, *flags: str) -> str:
        token = str(self.manager.skein("access", "create", name, "--read-only", *flags))
        for host in (self.manager, self.worker):
            wait_until(lambda one=host: self.ask(one, CATALOG, "/v1/catalog/services", "-H",
                                                 "X-Consul-Token: " + token)[0] == "200", "the token is known")
        return token

    def test_a_token_opens_the_catalog_to_consuls_clients_on_every_node_until_it_is_removed(self) -> None:
        manager, worker = self.manager, self.worker
        self.assertEqual(self.ask(manager, CATALOG, "/v1/catalog/services")[0], "403")
        token = self.token("prometheus", "--expires", "30d")
        self.assertEqual(json.loads(self.run_outside(
            "/usr/bin/python3", "-c", textwrap.dedent(CONSUL), worker.address, token, worker.home + "/ca.pem")), [])
        self.assertEqual(self.ask(worker, CATALOG, "/v1/status/leader", "-H", "Authorization: Bearer " + token)[0],
                         "200")
        self.noted("catalog", "prometheus (token)")
        self.assertRegex(manager.skein("access", "ls"), r"prometheus +\S+Z +root \(uid 0\) +\S+Z")
        log = manager.http("GET", "/skein/v2/log?from=1", raw=True)[1]
        self.assertIn("AccessTokenCreated", log)
        self.assertNotIn(token, log + manager.log() + worker.log())
        manager.skein("access", "rm", "prometheus")
        for host in (manager, worker):
            wait_until(lambda one=host: self.ask(one, CATALOG, "/v1/catalog/services", "-H",
                                                 "X-Consul-Token: " + token)[0] == "403", "the token is void")

    def test_a_removed_node_accepts_no_token(self) -> None:
        node = self.lab.host()
        certificates.make(node.home, node.address)
        node.flags += ["--catalog-addr", "0.0.0.0:%d" % CATALOG, *certificates.server_flags(node.home)]
        node.start().join(self.manager)
        header = "X-Consul-Token: " + self.token("on-removed")
        self.addCleanup(self.manager.skein, "access", "rm", "on-removed")
        wait_until(lambda: self.ask(node, CATALOG, "/v1/catalog/services", "-H", header)[0] == "200", node.log)
        self.manager.docker("node", "rm", "--force", node.name)
        wait_until(lambda: self.ask(node, CATALOG, "/v1/catalog/services", "-H", header)[0] == "403", node.log)

    def test_the_streams_of_a_token_end_when_it_is_removed_or_expires(self) -> None:
        manager = self.manager
        manager.create("quiet", "--replicas", "0")
        self.addCleanup(manager.docker, "service", "rm", "quiet")
        for name, flags in (("removed", ()), ("expiring", ("--expires", "5s"))):
            command = ["nsenter", "--net=/run/netns/" + self.outside, "curl", "-sS", "-N", "--max-time", "40",
                       "-H", "Authorization: Bearer " + self.token(name, "--scope", "catalog,output", *flags),
                       "-D", "-", *certificates.curl_flags(manager.home),
                       "https://%s:%d/services/quiet/logs?follow=1&stdout=1" % (manager.address, CONSOLE)]
            with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as follower:
                assert follower.stdout
                self.assertIn(b" 200 ", follower.stdout.readline())
                if not flags:
                    manager.skein("access", "rm", name)
                self.assertNotEqual(follower.wait(), 28, "curl's own time has run out")

    def test_wrong_tokens_give_one_event_and_displace_no_other(self) -> None:
        worker = self.worker
        url = "https://%s:%d/v1/catalog/services?n=[1-2500]" % (worker.address, CATALOG)
        for name in ("one", "two"):
            self.run_outside("curl", "-sS", "-H", "X-Consul-Token: wrong", "-H", "Skein-Reason: of a stranger",
                             *certificates.curl_flags(worker.home), url)
            worker.docker("volume", "create", name)

        def of_worker() -> list[dict[str, Any]]:
            lines = map(json.loads, self.manager.http("GET", "/skein/v2/log?from=1", raw=True)[1].splitlines())
            return [line for line in lines if line["type"] == "AccessLogged" and line["origin_node"] == node]
        node = worker.get("/info")["Swarm"]["NodeID"]
        wait_until(lambda: {"one", "two"} <= {line["event"].get("name") for line in of_worker()}, of_worker)
        logins = [line for line in of_worker() if line["event"]["action"] == "login"]
        self.assertEqual({line["principal"] for line in logins}, {"client at " + self.outside_address})
        self.assertLessEqual(len(logins), 3, "one a minute")
        self.assertNotIn("of a stranger", json.dumps(logins))

    def test_a_token_expires_at_a_date(self) -> None:
        self.token("auditor", "--expires", "2099-01-31T18:00:30Z")
        self.assertRegex(self.manager.skein("access", "ls"), r"auditor .* 2099-01-31T18:00:[23]\d")
        self.manager.skein("access", "create", "late", "--read-only", "--expires", "2020-01-01", status=125)
        self.assertIn('"2020-01-01" is not in the future', self.manager.stderr)

    def test_a_reader_that_waits_is_answered_when_something_changes(self) -> None:
        token, host = self.token("waiting"), self.worker
        head = self.ask(host, CATALOG, "/v1/catalog/services", "-H", "X-Consul-Token: " + token, "-D", "-")[1]
        index = head.split("X-Consul-Index: ")[1].split()[0]
        status, _ = self.ask(host, CATALOG, "/v1/catalog/services?index=%s&wait=1s" % index, "-H",
                             "X-Consul-Token: " + token)
        self.assertEqual(status, "200")

    def test_people_log_in_to_the_console_with_a_token(self) -> None:
        manager, html = self.manager, ["-H", "Accept: text/html"]
        status, page = self.ask(manager, CONSOLE, "/", *html)
        self.assertEqual(status, "401")
        self.assertIn('<form method="post" action="login">', page)
        self.assertEqual(self.ask(manager, CONSOLE, "/data/cluster")[0], "401")
        token, jar = self.token("bob"), manager.home + "/cookies"
        self.assertEqual(self.ask(manager, CONSOLE, "/login", *html, "-d", "token=wrong")[0], "401")
        self.noted("login", "client at " + self.outside_address)
        status, head = self.ask(manager, CONSOLE, "/login", "-D", "-", "-c", jar, "--data-urlencode", "token=" + token)
        self.assertEqual(status, "303")
        self.assertRegex(head, "Set-Cookie: skein_token=.*HttpOnly; Secure; SameSite=Lax")
        self.assertEqual(self.ask(manager, CONSOLE, "/data/cluster", "-b", jar)[0], "200")
        self.assertEqual(self.ask(manager, CONSOLE, "/login", "-H", "Origin: https://evil.example", "-d",
                                  "token=" + token)[0], "403")
        self.noted("console", "bob (token)")

    def test_certificates_open_both_and_an_auditor_reads_no_output_of_services(self) -> None:
        manager = self.manager
        self.assertEqual(self.ask(manager, CONSOLE, "/data/cluster", client="alice")[0], "200")
        self.assertEqual(self.ask(manager, CATALOG, "/v1/catalog/services", client="alice")[0], "200")
        self.noted("console", "alice (TLS certificate)")
        self.assertEqual(self.ask(manager, CONSOLE, "/data/cluster?at=3", client="eve")[0], "200")
        self.assertEqual(self.ask(manager, CONSOLE, "/services/web/logs", client="eve")[0], "403")

    def test_without_tls_they_are_on_the_loopback_only(self) -> None:
        for flag in ("--catalog-addr", "--console"):
            node = self.lab.daemon("open", flags=[flag, "0.0.0.0:8000"]).start(wait=False)
            self.assertNotEqual(node.process.wait(timeout=30), 0)
            self.assertIn("it is not a loopback address", node.log())


if __name__ == "__main__":
    unittest.main()
