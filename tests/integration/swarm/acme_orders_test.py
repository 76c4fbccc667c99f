"""Orders at pebble with three entry nodes: leaders that are killed, a renewal under load, a browser, and drills."""
import concurrent.futures
import json
import os
import subprocess
import threading
import time
import unittest

from acme_authority import Authority, certificate_of, inside, visit, wait_for_source, wait_served
from lab import Lab, wait_until
from wrong_clock import DAY, ShiftedLab

SHOP = "shop.example.test"
# The requests of an order, each by the beginning of its path and how many such requests come before it.
STEPS = (("/order-plz", 0), ("/my-order/", 0), ("/authZ/", 0), ("/chalZ/", 0), ("/my-order/", 1),
         ("/finalize-order/", 0), ("/my-order/", 2), ("/certZ/", 0))


def route(node, name, host):
    node.create(name, "--label", "skein.http.host=" + host, "--label", "skein.http.port=80")


class AcmeOrdersTest(unittest.TestCase):
    def start(self, managers=3, lab=Lab, **settings):
        self.lab = lab()
        self.addCleanup(self.lab.clean)
        self.nodes = self.lab.swarm(managers=managers)
        self.authority = Authority(self.lab, **settings)
        self.addCleanup(self.authority.close)
        self.authority.point(SHOP, self.nodes[-1].address)
        return self.nodes[0]

    def wait_all_serve(self, host):
        serial = wait_for_source(self.nodes[0], host, "authority", 90)["Certificate"]["Serial"]
        for node in self.nodes:
            wait_served(self.authority.netns, node.address, host, self.authority.root, serial)

    def leader(self):
        def found():
            names = self.nodes[0].docker("node", "ls", "--format", "{{.ManagerStatus}} {{.Hostname}}", status=None)
            return names.count("Reachable") == 2 and [node for node in self.nodes if "Leader " + node.name in names]
        return wait_until(found, "a leader and two followers", 60)[0]

    def kill_leader_at(self, beginning, passed, act):
        """The authority does the work of that request, and its answer reaches nobody."""
        leader, seen, killed = self.leader(), [], threading.Event()

        def rewrite(path, answer):
            if path.startswith(beginning) and answer[0] < 300 and not killed.is_set():
                seen.append(path)
                if len(seen) > passed:
                    leader.kill()
                    killed.set()
            return answer
        self.authority.rewrite = rewrite
        act(next(node for node in self.nodes if node is not leader))
        self.assertTrue(killed.wait(90), beginning)
        leader.start(wait=False)

    def test_one_order_wherever_the_leader_is_killed(self):
        self.start()
        self.kill_leader_at("/sign-me-up", 0, self.authority.name_in)
        self.leader()
        route(self.nodes[0], "web", SHOP)
        self.wait_all_serve(SHOP)
        for number, (beginning, passed) in enumerate(STEPS):
            host = "step%d.example.test" % number
            self.authority.point(host, self.nodes[number % 3].address)
            self.kill_leader_at(beginning, passed, lambda node, h=host: node.docker(
                "service", "update", "-d", "--label-add", "skein.http.host=" + h, "web"))
            self.wait_all_serve(host)
            self.assertEqual(self.authority.orders_of(host), 1, beginning)
        self.assertEqual(len(self.authority.orders), len(STEPS) + 1)
        self.assertNotIn("CertificateAttemptFailed", self.nodes[0].skein("log", "tail", "--filter",
                                                                         "aggregate=certificate"))
        for node in self.nodes:
            node.skein("log", "verify", "--deep")

    def test_a_renewal_under_load_fails_no_request(self):
        one = self.start(certificateValidityPeriod=45)
        route(one, "web", SHOP)
        one.wait_running("web", 1, 60)
        self.authority.name_in(one)
        self.wait_all_serve(SHOP)
        self.assertEqual(self.authority.orders_of(SHOP), 1)

        def load(node):
            serials, deadline = [], time.monotonic() + 150
            while len(set(serials[:-50])) < 2 and time.monotonic() < deadline:
                serials.append(visit(node.address, SHOP, self.authority.root))
            return serials
        with concurrent.futures.ThreadPoolExecutor(6) as clients:
            seen = list(clients.map(lambda node: inside(self.authority.netns, lambda: load(node)), self.nodes * 2))
        print("requests, each on a new connection:", sum(map(len, seen)))
        self.assertEqual([len(set(serials)) for serials in seen], [2] * 6)
        self.assertEqual(self.authority.orders_of(SHOP), 2)

    def test_an_authority_that_hangs_delays_neither_routes_nor_the_daemons_stop(self):
        one = self.start(managers=1)
        asked, released = threading.Event(), threading.Event()
        self.addCleanup(released.set)

        def hang(path, answer):
            if path.startswith("/finalize-order/"):
                asked.set()
                released.wait(300)
            return answer
        self.authority.rewrite = hang
        self.authority.name_in(one)
        route(one, "web", SHOP)
        self.assertTrue(asked.wait(90))
        route(one, "other", "*.other.test")  # without acme.dns, it is not ordered
        wait_for_source(one, "*.other.test", "cluster")
        begun = time.monotonic()
        self.assertEqual(one.stop(), 0)
        self.assertLess(time.monotonic() - begun, 20, "the exchange would end after 30 s")
        one.start()
        self.wait_all_serve(SHOP)
        self.assertEqual(len(self.authority.orders), 1)

    def browse(self, root):
        """Chromium with a new home, which trusts `root`. -> the page"""
        home = os.path.join(self.nodes[0].home, "browser-%d" % time.monotonic_ns())
        os.makedirs(home + "/.pki/nssdb")
        database = ["certutil", "-d", "sql:%s/.pki/nssdb" % home]
        subprocess.run(database + ["-N", "--empty-password"], check=True)
        subprocess.run(database + ["-A", "-a", "-n", "root", "-t", "C,,"], input=root, text=True, check=True)
        return subprocess.run(["nsenter", "--net=/run/netns/" + self.authority.netns, "chromium", "--headless=new",
                               "--no-sandbox", "--disable-gpu", "--no-proxy-server", "--dump-dom",
                               "--host-resolver-rules=MAP %s %s" % (SHOP, self.nodes[1].address), "http://" + SHOP],
                              env={"HOME": home, "PATH": os.environ["PATH"]}, capture_output=True, text=True,
                              timeout=120, check=False).stdout

    def test_chromium_opens_the_site(self):
        one = self.start()
        route(one, "web", SHOP)
        container = one.wait_running("web", 1, 60)[0]["Status"]["ContainerStatus"]["ContainerID"][:12]
        serial = wait_for_source(one, SHOP, "cluster")["Certificate"]["Serial"]
        own = one.skein("certificate", "root")
        wait_served(self.authority.netns, self.nodes[1].address, SHOP, own, serial)
        self.assertIn(container, self.browse(own))
        self.assertNotIn(container, self.browse(self.authority.root))
        self.authority.name_in(one)
        self.wait_all_serve(SHOP)
        self.assertIn(container, self.browse(self.authority.root))

    def test_the_authoritys_window_and_its_limit_are_obeyed(self):
        one = self.start(managers=1, lab=ShiftedLab)
        window = {"suggestedWindow": {"start": "2020-01-01T00:00:00Z", "end": "2020-01-02T00:00:00Z"}}

        def with_renewal_info(path, answer):
            if path == "/dir":
                more = {"renewalInfo": self.authority.directory + "/renewal"}
                return 200, answer[1], json.dumps({**json.loads(answer[2]), **more}).encode()
            if path == "/order-plz" and len(self.authority.orders) > 1:
                limit = {"type": "urn:ietf:params:acme:error:rateLimited", "detail": "too many certificates"}
                return 429, [("Retry-After", "86400")], json.dumps(limit).encode()
            return (200, [], json.dumps(window).encode()) if path.startswith("/dir/renewal/") else answer
        self.authority.rewrite = with_renewal_info
        self.authority.name_in(one)
        route(one, "web", SHOP)
        first = wait_for_source(one, SHOP, "authority")["Certificate"]
        one.stop()
        one.set_clock(DAY)
        one.start()
        wait_until(lambda: "too many certificates" in certificate_of(one, SHOP)["Status"].get("Error", ""),
                   lambda: certificate_of(one, SHOP), 90)
        self.assertIn("/dir/renewal/" + self.authority.orders[1]["replaces"], self.authority.paths)
        self.assertEqual(certificate_of(one, SHOP)["Certificate"], first)
        one.skein("certificate", "renew", SHOP, status=1)
        self.assertIn("allow no order", one.stderr)

    def test_rehearsals_and_restored_backups_do_not_order(self):
        one = self.start(managers=1)
        self.authority.name_in(one)
        route(one, "web", SHOP)
        wait_for_source(one, SHOP, "authority")
        backup = os.path.join(one.home, "backup")
        one.skein("backup", backup)
        asked = len(self.authority.paths)
        one.skein("rehearse", "docker", "service", "update", "-d", "--label-add", "skein.http.host=new.example.test",
                  "web")
        one.kill()
        spare = self.lab.host().start()
        self.authority.point("new.example.test", spare.address)
        for flags in (["--drill"], []):
            spare.docker("swarm", "leave", "--force", status=None)
            spare.skein("restore", "--advertise-addr", spare.address, backup, *flags)
            route(spare, "new", "new.example.test")
            wait_until(lambda: "restored backup" in certificate_of(spare, "new.example.test")["Status"].get(
                "Warning", ""), "it says why")
        self.assertEqual(len(self.authority.paths), asked)
        spare.docker("swarm", "init", "--force-new-cluster")
        wait_for_source(spare, "new.example.test", "authority", 90)
