"""Values that may be passwords reach only those who may run containers. Each has the mark "s3cret" here."""
import os
import re
import unittest

import certificates
import reader_views
import shell_image
from lab import Lab, wait_until

MARK = "s3cret"
MARKED = ["--env", "PASSWORD=s3cret-env", "--health-cmd", "true s3cret-health", "--entrypoint", "sh -c",
          "--log-driver", "json-file", "--log-opt", "labels=s3cret-log", "--restart-condition", "none", "--mount",
          "type=volume,src=data,dst=/v,volume-opt=type=tmpfs,volume-opt=device=s3cret-mount"]
PLACES = {"s3cret-" + place for place in ("env", "health", "log", "mount", "arg", "output")}
FAILING = "echo s3cret-out$(echo put); exit 3 # s3cret-arg"


def marks_in(text):
    text = reader_views.with_claims_decoded(text)
    return {place for place in PLACES if place in text} | ({MARK} if MARK in text else set())


class HiddenValuesTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.node = node = cls.lab.host()
        certificates.make(node.home, node.address, alice="/CN=alice", eve="/OU=Auditor/CN=eve")
        node.flags += ["-H", "unix://" + node.socket, "-H", "tcp://0.0.0.0:2376", "--console", "0.0.0.0:8443",
                       "--catalog-addr", "0.0.0.0:8501"] + certificates.server_flags(node.home)
        node.start().docker("swarm", "init", "--advertise-addr", node.address)
        shell_image.load(node)
        cls.token = node.skein("access", "create", "bob", "--read-only")
        cls.service, cls.task = cls.run_marked(node)

    @staticmethod
    def run_marked(node):
        """A service that has been updated and whose task has failed. -> (its id, the task's)"""
        service = node.docker("service", "create", "--detach", "--no-resolve-image", "--name", "db", "--replicas", "0",
                              *MARKED, shell_image.NAME, FAILING)
        node.docker("service", "scale", "--detach", "db=1")
        wait_until(lambda: "s3cret-output" in node.http("GET", "/skein/v2/log?from=1", raw=True)[1],
                   lambda: node.tasks("db", running=False))
        node.skein("log", "head")
        return service, node.tasks("db", running=False)[0]["ID"]

    def far(self, port, path, *flags, client=""):
        return self.node.curl("https://%s:%d%s" % (self.node.address, port, path),
                              *certificates.curl_flags(self.node.home, client), *flags)[1]

    def all_of_the_console(self, get, service, task):
        return reader_views.all_of_the_console(get, [("service", service), ("task", task)])

    def assert_hidden(self, text):
        self.assertEqual(marks_in(text), set())
        self.assertRegex(text, "PASSWORD=hidden:[0-9a-f]{16}")

    def test_who_may_run_containers_sees_every_value(self):
        self.assertEqual(marks_in(self.far(2376, "/skein/v2/log", client="alice")), PLACES | {MARK})
        shown = self.all_of_the_console(lambda path: self.far(8443, path, client="alice"), self.service, self.task)
        self.assertEqual(marks_in(shown), PLACES | {MARK})
        self.assertEqual(marks_in(self.node.skein("log", "tail", "--from", "1", "--format", "json")), PLACES | {MARK})

    def test_an_auditor_sees_none(self):
        for path in ("/skein/v2/log", "/skein/v2/log?format=cloudevents"):
            self.assert_hidden(self.far(2376, path, client="eve"))
        self.assert_hidden(self.all_of_the_console(lambda path: self.far(8443, path, client="eve"), self.service,
                                                   self.task))
        self.assertIn("the certificate of an auditor", self.far(2376, "/swarm", client="eve"))

    def test_a_token_shows_none(self):
        bearer = ("-H", "Authorization: Bearer " + self.token)
        self.assert_hidden(self.all_of_the_console(lambda path: self.far(8443, path, *bearer), self.service, self.task))
        self.assertEqual(marks_in(self.far(8501, "/v1/health/service/db", *bearer)), set())

    def test_the_console_on_the_loopback_shows_none(self):
        node = self.lab.daemon("open", ["--console", "127.0.0.1:8800"]).start()
        node.docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        shell_image.load(node)
        service, task = self.run_marked(node)
        bearer = ("-H", "Authorization: Bearer " + node.skein("access", "create", "bob", "--read-only"))
        self.assert_hidden(self.all_of_the_console(lambda path: node.curl("http://127.0.0.1:8800" + path, *bearer)[1],
                                                   service, task))

    def test_shipped_events_have_none(self):
        path = os.path.join(self.node.home, "shipped")
        self.node.skein("log", "ship", "--once", "--cursor", path + ".cursor", path)
        with open(path, encoding="utf-8") as file:
            self.assert_hidden(file.read())

    def test_a_claim_has_none_and_verifies(self):
        for about in ("db", self.task):
            claim, path = self.node.skein("log", "prove", about), os.path.join(self.node.home, "claim")
            self.assertEqual(self.node.stderr, "")
            self.assertEqual(marks_in(claim), set())
            with open(path, "w", encoding="utf-8") as file:
                file.write(claim)
            self.assertEqual(marks_in(self.node.skein("log", "check", path)), set())
        self.node.skein("log", "verify", "--deep")

    def test_a_digest_shows_whether_a_value_has_changed(self):
        node = self.node
        node.create("cache", "--replicas", "0", "--env", "KEY=one", "--env", "SAME=x")
        node.docker("service", "update", "--detach", "--env-add", "KEY=two", "cache")
        node.stop()
        node.start()
        wait_until(lambda: node.http("GET", "/services")[0] == 200, "the manager leads")
        node.docker("service", "update", "--detach", "--env-add", "KEY=one", "cache")
        text = self.far(2376, "/skein/v2/log?from=1", client="eve")
        one, two, one_again = re.findall(r"KEY=(hidden:\w+)", text)
        self.assertEqual(one, one_again)
        self.assertNotEqual(one, two)
        self.assertEqual(len(set(re.findall(r"SAME=(hidden:\w+)", text))), 1)

    def test_records_written_while_the_setting_was_off_are_hidden_from_readers_and_named_in_claims(self):
        node = self.node
        node.skein("setting", "set", "values.hide", "off")
        self.addCleanup(node.skein, "setting", "set", "values.hide", "on")
        self.assertIn("values.hide", node.skein("doctor", status=None))
        older = node.create("older", "--replicas", "0", "--env", "OLD=plain-value")
        self.assertIn("OLD=plain-value", self.far(2376, "/skein/v2/log", client="eve"))
        node.skein("setting", "set", "values.hide", "on")
        self.assertRegex(self.far(2376, "/skein/v2/log", client="eve"), "OLD=hidden:")
        node.skein("log", "prove", "older")
        self.assertIn("variables", node.stderr)
        self.assertIn("written before values were hidden", self.far(8443, "/data/claim/service/" + older, client="eve"))


if __name__ == "__main__":
    unittest.main()
