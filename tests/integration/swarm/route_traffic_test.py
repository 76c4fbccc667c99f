"""What routes carry and add: large heads, TLS to tasks, redirects, headers, limits; clients and machines that go."""
import base64
import concurrent.futures
import http.client
import json
import socket
import subprocess
import time
import unittest

from lab import Lab, wait_until
from route_lab import MIRROR, Client, create_site, in_namespace, route_labels

ODD_TEXT = 'a  "b" \\ $HOME %[src] #c \'d\' {e}\tü'
http.client._MAXHEADERS = 1000


def wish(**parts):
    return {"X-Answer": base64.b64encode(json.dumps(parts).encode()).decode()}


class RouteTrafficTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.node, cls.worker = cls.lab.swarm(1, 1)
        cls.client = Client(cls.lab.outside())
        pem = subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "group:P-256", "-nodes",
                              "-keyout", "-", "-subj", "/CN=self"], capture_output=True, text=True, check=True).stdout
        create_site(cls.node, "web", "--constraint", "node.role==manager", "--env", "PEM=" + pem, program=MIRROR,
                    host="web.test,shop_web.test", port=80, https="optional", rpc__host="web.test", rpc__port=80,
                    rpc__path="/offers-http2", rpc__protocol="h2c", rpc__https="optional")
        cls.client.wait_for(cls.node, "web.test", tls=True)

    def add_route(self, *more, **labels):
        """A route `more` of web, until the end of the test."""
        words = route_labels("--label-add", **{"more__" + key: value for key, value in labels.items()})
        words += [word for label in more for word in ("--label-add", "skein.http.more." + label)]
        self.change(words)
        self.addCleanup(self.change, [word.split("=")[0].replace("--label-add", "--label-rm") for word in words])

    def change(self, words):
        self.node.docker("service", "update", "--detach", *words, "web")
        wait_until(lambda: self.node.skein("route", "nodes", "--format", "{{.State}}") == "serving", "the change")

    def curl(self, *words, path="/"):
        return subprocess.run(["nsenter", "--net=/run/netns/" + self.client.netns, "curl", "-sk", "--noproxy", "*",
                               "--connect-to", "::%s:" % self.node.address, *words, "https://web.test" + path],
                              capture_output=True, check=False, timeout=60).stdout

    def test_large_and_many_cookies_pass_both_ways(self):
        for count, size in ((12, 3900), (400, 20)):
            cookies = "; ".join("c%d=%s" % (number, "x" * size) for number in range(count))
            for version in ("--http1.1", "--http2"):
                seen = json.loads(self.curl(version, "-H", "Cookie: " + cookies))
                self.assertEqual(dict(seen["headers"])["cookie"], cookies)
                asked = "X-Answer: " + wish(cookies=count, size=size)["X-Answer"]
                head = self.curl(version, "-D-", "-o/dev/null", "-H", asked)
                self.assertEqual(head.lower().count(b"set-cookie: "), count)
        self.assertEqual(self.client.ask(self.node, "web.test", headers={"Cookie": "x" * 70000}).status // 100, 4)

    def status_of(self, line, *headers):
        def ask():
            with socket.create_connection((self.node.address, 80), 20) as connection:
                connection.sendall(b"\r\n".join([line, b"Host: web.test", *headers, b"", b""]))
                return int(connection.makefile("rb").readline().split()[1])
        return in_namespace(self.client.netns, ask)

    def test_invalid_requests_are_refused(self):
        for header in (b"Transfer-Encoding : chunked", b"A\rB: c", b"A\tB: c", b"\xc3\xbc: c", b"A(: c"):
            self.assertEqual(self.status_of(b"GET / HTTP/1.1", header), 400, header)
        for line in (b"GET /a#b HTTP/1.1", b"GET /?a#b HTTP/1.1", b"GET /\x7f HTTP/1.1", b"GET / HTTP/1.10",
                     b"GET / HTTP/11", b"GET http://other.test/ HTTP/1.1", b"GET http://web.test:81/ HTTP/1.1"):
            self.assertEqual(self.status_of(line), 400, line)

    def test_a_target_may_have_any_bytes_that_browsers_send(self):
        for target in ("/100%", "/a|b^?{`}", "http://WEB.test/a", "http://web.test:80/a"):
            self.assertEqual(self.status_of(b"GET %s HTTP/1.1" % target.encode()), 200, target)

    def test_a_host_may_have_an_underscore(self):
        for tls in (False, True):
            self.client.wait_for(self.node, "shop_web.test", tls=tls)

    def test_a_task_may_speak_https(self):
        self.add_route(host="secure.test", port=443, protocol="https", https="off")
        self.assertEqual(self.client.site(self.node, "secure.test")["name"], "secure.test")

    def test_a_redirect_keeps_path_and_query(self):
        self.add_route(host="www.test", redirect="web.test", https="optional")
        for tls in (False, True):
            answer = self.client.wait_for(self.node, "www.test", "/a%20b/C?d=%26&e", status=308, tls=tls)
            self.assertEqual(answer.headers["Location"], "https://web.test/a%20b/C?d=%26&e")
        self.assertRegex(self.node.skein("route", "ls"), r"www.test +web +- .*redirect=https://web.test")
        self.change(route_labels("--label-add", more__redirect="http://Other.test:8080/New/"))
        self.assertEqual(self.client.ask(self.node, "www.test", "//evil.test").headers["Location"],
                         "http://other.test:8080/New//evil.test")

    def test_headers_are_set_and_removed_as_typed(self):
        self.add_route("request-header.X-Text=" + ODD_TEXT, "request-header.X-Gone=", "response-header.Server=",
                       "response-header.X-Text=" + ODD_TEXT, "response-header.Content-Security-Policy=" + "p" * 8000,
                       host="headers.test", port=80, https="off")
        answer = self.client.ask(self.node, "headers.test", headers={
            "X-Text": "mine", "X-Gone": "1", "X-Large": "x" * 45000, **wish(lines="Server: a\r\nX-Text: its\r\n")})
        in_latin_1 = ODD_TEXT.encode().decode("latin-1")
        seen = json.loads(answer.text)["headers"]
        self.assertEqual([each for each in seen if each[0] in ("x-text", "x-gone")], [["x-text", in_latin_1]])
        self.assertEqual(answer.headers.get_all("X-Text"), [in_latin_1])
        self.assertEqual((answer.headers["Server"], len(answer.headers["Content-Security-Policy"])), (None, 8000))

    def test_each_client_has_its_own_limit(self):
        self.add_route(host="limited.test", port=80, https="off", rate_limit="5/1h")
        self.assertEqual([self.client.ask(self.node, "limited.test").status for _ in range(7)], [200] * 5 + [429] * 2)
        self.assertEqual(Client(self.lab.outside()).ask(self.node, "limited.test").status, 200)

    def test_a_task_learns_that_its_client_has_left(self):
        def open_requests():
            return self.client.site(self.node, "web.test")["open"]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for path in ("/hang", "/events"):
                for version in ("--http1.1", "--http2"):
                    pool.submit(self.curl, "-m", "4", version, path=path)
            wait_until(lambda: open_requests() == 4, "the task has the requests")
        wait_until(lambda: open_requests() == 0, "the task has closed them", 10)
        wait_until(lambda: self.node.skein("route", "logs", "--status", "499").count("/hang") == 2,
                   lambda: self.node.skein("route", "logs"))

    def test_requests_to_a_dead_machine_end_when_it_is_down(self):
        create_site(self.node, "far", "--constraint", "node.role==worker", program=MIRROR, host="far.test", port=80,
                    https="off", timeout="10m")
        self.addCleanup(self.node.docker, "service", "rm", "far")
        self.client.wait_for(self.node, "far.test")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            waiting = pool.submit(self.client.ask, self.node, "far.test", "/hang")
            wait_until(lambda: self.client.site(self.node, "far.test")["open"] == 1, "the task has the request")
            self.lab.cut(self.worker)
            self.addCleanup(self.lab.mend, self.worker)
            time.sleep(1)
            self.assertFalse(waiting.done())
            self.assertIn(waiting.result(30).status, (502, 0))  # HAProxy 3.2 closes the connection
        self.assertEqual(self.node.nodes()[self.worker.name][0], "Down")

    def test_a_task_gets_the_challenges_of_its_own_acme_client(self):
        self.add_route(host="mail.test", port=80, https="off")
        self.node.skein("setting", "set", "acme.directory", "https://127.0.0.1:1/directory")
        self.addCleanup(self.node.skein, "setting", "set", "acme.directory", "off")
        probe = "/.well-known/acme-challenge/skein-checks-that-challenges-are-answered-0"
        wait_until(lambda: self.client.ask(self.node, "mail.test", probe).text.startswith("skein-checks"), "an account")
        for host in ("mail.test", "web.test"):
            self.assertEqual(self.client.site(self.node, host, "/.well-known/acme-challenge/abc")["target"],
                             "/.well-known/acme-challenge/abc")


if __name__ == "__main__":
    unittest.main()
