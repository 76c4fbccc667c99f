"""What `route logs`, `top`, the metrics and `status` say about requests, against what their clients have seen."""
import collections
import concurrent.futures
import glob
import json
import os
import re
import subprocess
import tempfile
import unittest

from lab import Lab, binary, wait_until
from route_lab import Client, create_site, make_entry_nodes, route_labels

METRICS = "127.0.0.1:9323"


class RouteRequestsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.rules = cls.enterClassContext(tempfile.NamedTemporaryFile("w", suffix=".json"))
        json.dump({"rules": [{"deny": ["service logs"], "labels": ["tier=vault"]}]}, cls.rules)
        cls.rules.flush()
        cls.one = cls.lab.host(flags=["--metrics-addr", METRICS, "--access-rules", cls.rules.name]).start()
        cls.two = cls.lab.host(flags=["--metrics-addr", METRICS, "--requests-keep-size", "1MiB"]).start()
        cls.one.docker("swarm", "init", "--advertise-addr", cls.one.address)
        cls.two.join(cls.one)
        cls.one.docker("load", "-i", binary("whoami.tar"))
        make_entry_nodes(cls.one, cls.two)
        cls.client = Client(cls.lab.outside())
        cls.site("stays")

    @classmethod
    def site(cls, name, *flags, **labels):
        """-> its host"""
        host = name + ".test"
        create_site(cls.one, name, "--constraint", "node.role==manager", *flags, host=host, port=80, https="off",
                    **labels)
        for node in (cls.one, cls.two):
            cls.client.wait_for(node, host, "/ready")
        return host

    def logs(self, *words, status=0):
        text = self.one.skein("route", "logs", "--format", "json", *words, status=status)
        return [json.loads(line) for line in text.splitlines()]

    def paths(self, *words):
        return [request["Path"] for request in self.logs(*words) if request["Path"] != "/ready"]

    def ask_many(self, node, host, paths):
        connection = self.client.connect(node.address)
        self.addCleanup(connection.close)
        return [self.client.ask_on(connection, host, path).status for path in paths]

    def stored(self, node):
        return subprocess.run(["cat", *glob.glob(node.data_root + "/requests/*")], capture_output=True,
                              check=True).stdout

    def test_every_request_is_found_and_counted(self):
        host = self.site("shop")
        before = len(self.logs("shop"))
        paths = ["/cart"] * 70 + ["/status/404"] * 6 + ["/status/503"] * 4 + ["/slow/0.3"] * 6
        for node in (self.one, self.two):
            self.ask_many(node, host, paths)
        self.client.ask(self.two, "nobody.test", "/x")
        self.client.ask(self.two, host, "/.well-known/skein/health")
        self.assertEqual(self.paths("shop", "--tail", "1000"), paths * 2)
        self.assertEqual(self.paths("shop", "--tail", "3"), paths[-3:])
        self.assertIn("older requests may match", self.one.stderr)
        self.assertEqual(self.paths(host, "--status", "5xx,404"), paths[70:80] * 2)
        self.assertEqual(self.paths(f"http://{host}/status/5"), ["/status/503"] * 8)
        self.assertEqual(self.paths("shop", "--slower", "290ms", "--method", "get"), ["/slow/0.3"] * 12)
        self.assertEqual(self.paths("shop", "--client", "192.0.2.0/24"), [])
        self.assertEqual([(each["Status"], each["ServiceID"]) for each in self.logs("nobody.test")], [(404, "")])
        every = self.logs("shop", "--tail", "1000", "--client", self.client.address)
        self.assertEqual({(each["Node"], each["TaskID"]) for each in every[before:]},
                         {(node.name, self.one.tasks("shop")[0]["ID"]) for node in (self.one, self.two)})
        self.assertEqual(self.logs("shop", "--since", every[-4]["Time"], "--until", every[-2]["Time"]), every[-4:-1])

        (route,) = json.loads(self.one.skein("top", "--service", "shop", "--format", "json"))["Routes"]
        statuses = collections.Counter(each["Status"] // 100 for each in every)
        self.assertEqual((route["Requests"], route["Status4xx"], route["Status5xx"]),
                         (len(every), statuses[4], statuses[5]))
        self.assertLess(route["P50Ms"], 250)
        self.assertGreater(route["P99Ms"], 250)
        self.assertRegex(self.one.skein("top"), r"\nshop\.test +shop +[0-9.]+ +[0-9.]+% +[0-9.]+% .* ago")
        self.assertRegex(self.one.skein("top", "--service", "shop", "--history", "1h"), r"ms +record \d+ by root")
        texts = [node.curl(f"http://{METRICS}/metrics")[1] + "\n" for node in (self.one, self.two)]
        counted = re.findall(r'skein_route_requests_total{route="shop.test",service="shop",code="(\d)xx"} (\d+)',
                             "".join(texts))
        self.assertEqual(sum((collections.Counter({int(code): int(count)}) for code, count in counted),
                             collections.Counter()), statuses)
        own = "".join(line for line in texts[1].splitlines(True) if "skein_route_request" in line)
        subprocess.run(["promtool", "check", "metrics"], input=own, text=True, check=True)

    def test_only_what_is_asked_for_is_stored_and_text_stays_text(self):
        host = self.site("private", "--label", "tier=vault")
        self.addCleanup(self.one.docker, "service", "rm", "private")

        def label_log(value, status=0):
            self.one.docker("service", "update", "-d", *route_labels("--label-add", log=value), "private",
                            status=status)
        headers = {"User-Agent": "hush\tagent\xe4", "Cookie": "id=hush", "X-Trace": "hush"}
        self.client.ask(self.one, host, "/login?password=hush", headers)
        for words in (["private"], [host], []):
            self.logs(*words, status=1)
            self.assertIn("on what has the label tier=vault", self.one.stderr)
        self.site("former", "--label", "tier=vault")
        self.one.docker("service", "rm", "former")
        self.logs("former.test", status=1)
        self.assertIn("on what has the label tier=vault", self.one.stderr)
        self.one.docker("service", "update", "--detach", "--label-rm", "tier", "private")
        self.assertEqual(self.paths("private"), ["/login"])
        self.assertNotIn(b"hush", self.stored(self.one))
        label_log("cookie", status=1)
        label_log("query,User-Agent")
        last = wait_until(lambda: self.client.ask(self.one, host, "/find?q=a%20b", headers)
                          and [each for each in self.logs("private") if each["Query"]], "a query is stored")[-1]
        self.assertEqual((last["Query"], last["Headers"]), ("q=a%20b", {"user-agent": "hush%09agent%E4"}))
        self.client.ask(self.one, "\x9b31m\tx", "/odd%1b\"")
        if subprocess.check_output(["haproxy", "-v"], text=True).split()[2] < "3.1":  # later ones cannot parse it
            self.assertIn('http://%9B31m/odd%1b%22', self.one.skein("route", "logs", "--path", "/odd"))
        subprocess.run(["nsenter", "--net=/run/netns/" + self.client.netns, "curl", "-s", "--request-target", "/a b",
                        self.one.address], check=True, capture_output=True)
        self.assertRegex(self.one.skein("route", "logs", "--tail", "1"), r" 400 .* -  +\(it is not valid HTTP\)")
        label_log("on", status=1)
        label_log("off")
        wait_until(lambda: "behind" not in self.one.skein("route", "nodes"), "the nodes have the label")
        self.client.ask(self.one, host, "/unseen")
        self.assertNotIn("/unseen", self.paths("private"))
        for words in (["--status", "6xx"], ["--slower", "5"], ["--client", "me"], ["--tail", "10001"], ["nobody"]):
            self.one.skein("route", "logs", *words, status=None)
            self.assertRegex(self.one.stderr, "expected|at most|not found")

    def test_a_stopped_daemon_loses_nothing_and_the_budget_is_named(self):
        host = self.site("busy")
        command = [binary("skein"), "--host", f"unix://{self.one.exec_root}/control.sock", "route", "logs", "--follow",
                   "--path", "/away", "busy"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as follower:
            self.addCleanup(follower.kill)
            self.assertIn("REQUEST", follower.stdout.readline())
            self.two.kill()
            paths = [f"/away/{number}" for number in range(200)]
            self.assertEqual(set(self.ask_many(self.two, host, paths)), {200})
            self.logs("busy", status=1)
            self.assertIn("the requests of node2 were not searched", self.one.stderr)
            self.two.start()
            self.assertEqual([follower.stdout.readline().split(host)[1].strip() for _ in paths], paths)
            follower.terminate()
        self.two.kill()
        self.two.start()
        self.client.ask(self.two, host, "/back")
        wait_until(lambda: self.logs("--path", "/back", "busy", status=None), "the new daemon reads the pipe")
        (route,) = json.loads(self.one.skein("top", "--service", "busy", "--format", "json"))["Routes"]
        self.assertGreater(route["Requests"], len(paths))
        self.ask_many(self.two, "flood.test", ["/" + "x" * 900] * 1500)
        self.logs("flood.test", "--tail", "5000")
        self.assertIn("node2 has dropped its requests from before", self.one.stderr)
        self.assertLessEqual(sum(map(os.path.getsize, glob.glob(self.two.data_root + "/requests/*"))), 1 << 20)

    def test_a_route_that_becomes_slow_is_a_problem_and_a_revert_keeps_its_past(self):
        host = self.site("api", "--env", "PYTHONVERBOSE=1")

        def load(path, count):
            with concurrent.futures.ThreadPoolExecutor(count) as pool:
                list(pool.map(lambda _: self.client.ask(self.one, host, path), range(count)))

        def is_slow():
            load("/", 50)
            self.ask_many(self.one, host, ["/slow/0.05"] * 20)
            for _ in range(3):
                load("/slow/1.5", 20)
            return "route-slow" in self.one.skein("status", "--format", "json", status=None)
        for _ in range(12):
            self.ask_many(self.one, host, ["/"] * 50 + ["/slow/0.3"])
        wait_until(is_slow, lambda: self.one.skein("status", status=None))
        self.assertRegex(self.one.skein("why", "api"), "requests took over .* last change before it was that of api")
        good = self.one.skein("log", "tail", "--last", "1").split()[0]
        former = self.one.tasks("api")[0]["ID"][:12]
        self.one.docker("service", "rm", "api")
        self.assertIn("/slow/1.5", self.paths("api"))
        self.assertIn("api.1." + former, self.one.skein("service", "logs", "api") + self.one.stderr)
        self.one.skein("revert", "--yes", "--to", good, "--service", "api")
        self.client.wait_for(self.one, host, "/back")
        self.assertLessEqual({"/slow/1.5", "/back"}, set(self.paths("api")))
        self.one.skein("service", "logs", "api")
        self.assertEqual(len({line.split("@")[0] for line in self.one.stderr.splitlines()}), 2)


if __name__ == "__main__":
    unittest.main()
