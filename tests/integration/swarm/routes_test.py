"""What the labels of routes do, with real daemons, HAProxy and clients on another machine."""
import base64
import json
import os
import socket
import subprocess
import unittest

from lab import Lab, wait_until
from route_lab import Client, create_site, in_namespace, make_entry_nodes, proxy_pid, proxy_workers, route_labels

GRPC_CLIENT = """
import grpc, sys
root = grpc.ssl_channel_credentials(sys.stdin.buffer.read())
with grpc.secure_channel(sys.argv[1] + ":443", root, [("grpc.ssl_target_name_override", "rpc.test")]) as channel:
    print(list(channel.stream_stream("/site.Site/Echo")(iter([b"a", b"b"]), timeout=30, wait_for_ready=True)))
"""


def basic(user, password):
    return {"Authorization": "Basic " + base64.b64encode(("%s:%s" % (user, password)).encode()).decode()}


def password_line(user, password):
    made = subprocess.run(["openssl", "passwd", "-6", password], check=True, text=True, capture_output=True)
    return "%s:%s\r\n" % (user, made.stdout.strip())


class RoutesTest(unittest.TestCase):
    """The tasks run on the manager, and most requests enter by the worker."""

    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.manager, cls.worker = cls.lab.swarm(1, 1)
        make_entry_nodes(cls.manager, cls.worker)
        cls.client, cls.other = Client(cls.lab.outside()), Client(cls.lab.outside())
        assert proxy_pid(cls.worker) is None and cls.client.ask(cls.worker, "shop.test").status == 0
        cls.create("shop", host="Shop.test, *.shops.test", port=80, https="optional")
        cls.client.wait_for(cls.worker, "shop.test")

    @classmethod
    def create(cls, name, *flags, **labels):
        return create_site(cls.manager, name, "--constraint", "node.role==manager", *flags, **labels)

    def relabel(self, **labels):
        """Gives shop a route `extra`, until the end of the test."""
        labels = {"extra__" + key: value for key, value in {"host": "extra.test", "port": 80, "https": "off",
                                                            **labels}.items()}
        self.addCleanup(self.remove_labels, [word.split("=")[0] for word in route_labels("--label-rm", **labels)])
        self.change_labels(**labels)

    def change_labels(self, **labels: object) -> None:
        self.manager.docker("service", "update", "--detach", *route_labels("--label-add", **labels), "shop")
        self.wait_for_nodes()

    def remove_labels(self, words):
        self.manager.docker("service", "update", "--detach", *words, "shop")
        self.wait_for_nodes()

    def wait_for_nodes(self):
        states = ("route", "nodes", "--format", "{{.State}}")
        wait_until(lambda: set(self.manager.skein(*states).split()) == {"serving"},
                   lambda: self.manager.skein("route", "nodes"))

    def setting(self, name, value):
        self.manager.skein("setting", "set", name, value)
        self.addCleanup(self.wait_for_nodes)
        self.addCleanup(self.manager.skein, "setting", "set", name, "off")
        self.wait_for_nodes()

    def status(self, host, path="/", **more):
        return self.client.ask(self.worker, host, path, **more).status

    def seen_headers(self, client, name, host="shop.test", **more):
        return [value for key, value in client.site(self.worker, host, **more)["headers"] if key == name]

    def test_hosts_and_paths_choose_the_service_on_every_node(self):
        workers = proxy_workers(self.worker)
        self.create("api", "--env", "PORT=8000", host="shop.test,a.shops.test", path="/api/,/v2", port=8000,
                    https="off")
        self.addCleanup(self.manager.docker, "service", "rm", "api")
        self.manager.wait_running("api", 1)
        self.wait_for_nodes()
        for node in (self.manager, self.worker):
            for host, path, name in (("shop.test", "/", "shop"), ("SHOP.test.:80", "/apis", "shop"),
                                     ("shop.test", "/api", "api"), ("shop.test", "/API/x?y=/z", "api"),
                                     ("shop.test", "/v2/a%20b", "api"), ("a.shops.test", "/api/", "api"),
                                     ("a.shops.test", "/x", "shop"), ("b.shops.test", "/api", "shop")):
                seen = self.client.site(node, host, path)
                self.assertEqual((seen["name"], seen["path"]), (name, path), (node.name, host))
            for host in ("shops.test", "a.b.shops.test", "shop.test.evil", node.address):
                self.assertEqual(self.client.ask(node, host).status, 404, host)
            self.assertEqual(self.client.ask(node, node.address, "/.well-known/skein/health").text, "ok")
        self.assertLessEqual(proxy_workers(self.worker), workers, "a new route needs no reload")

    def test_the_task_sees_the_client_and_not_what_the_client_claims(self):
        claims = {"X-Forwarded-For": "1.2.3.4", "X-Real-IP": "1.2.3.4", "X-Forwarded-Proto": "https",
                  "Forwarded": "for=x"}
        for name, values in (("x-forwarded-for", [self.client.address]), ("x-real-ip", [self.client.address]),
                             ("x-forwarded-proto", ["http"]), ("x-forwarded-host", ["shop.test"]), ("forwarded", [])):
            self.assertEqual(self.seen_headers(self.client, name, headers=claims), values)
        self.assertEqual(self.seen_headers(self.client, "x-forwarded-proto", tls=True), ["https"])
        seen = json.loads(self.worker.curl("-H", "Host: shop.test", "http://[::1]/")[1])
        self.assertIn(["x-forwarded-for", "::1"], seen["headers"])

    def test_connections_to_a_task_are_used_again(self):
        self.create("kept", host="kept.test", port=80, https="off")
        self.addCleanup(self.manager.docker, "service", "rm", "kept")
        self.client.wait_for(self.worker, "kept.test")
        connection = self.client.connect(self.worker.address)
        self.addCleanup(connection.close)
        ports = {json.loads(self.client.ask_on(connection, "kept.test").text)["port"] for _ in range(20)}
        self.assertLess(len(ports), 10)

    def test_trusted_proxies_name_the_client(self):
        self.relabel(https="redirect")
        self.setting("http.trusted-proxies", self.client.address + ",192.0.2.0/24")
        claims = {"X-Forwarded-For": "6.6.6.6, 198.51.100.7, 192.0.2.9", "X-Forwarded-Proto": "https"}
        self.assertEqual(self.seen_headers(self.client, "x-forwarded-for", "extra.test", headers=claims),
                         ["198.51.100.7"])
        self.assertEqual(self.seen_headers(self.client, "x-forwarded-for"), [self.client.address])
        self.assertEqual(self.other.ask(self.worker, "extra.test", headers=claims).status, 308)
        self.setting("http.proxy-protocol", "on")
        line = b"PROXY TCP4 198.51.100.8 192.0.2.1 1234 80\r\n"
        for tls in (False, True):
            self.assertEqual(self.seen_headers(self.client, "x-forwarded-for", headers=claims, first=line, tls=tls),
                             ["198.51.100.8"])
        self.assertEqual(self.seen_headers(self.other, "x-forwarded-for"), [self.other.address])
        self.assertNotEqual(self.other.ask(self.worker, "shop.test", first=line).status, 200)

    def test_http_is_redirected_and_http2_is_offered_where_it_is_safe_or_needed(self):
        self.relabel(https="redirect", protocol="http")
        answer = self.client.ask(self.worker, "extra.test:80", "/a?b=c")
        self.assertEqual((answer.status, answer.headers["Location"]), (308, "https://extra.test/a?b=c"))
        self.client.wait_for(self.worker, "extra.test", tls=True)

        def version():
            return self.worker.curl("-k", "-o", "/dev/null", "-w", "%{http_version}", "--resolve",
                                    "extra.test:443:127.0.0.1", "https://extra.test/.well-known/skein/health")[1]
        is_old = "version 2.6." in subprocess.run(["haproxy", "-v"], capture_output=True, text=True, check=True).stdout
        self.assertEqual(version(), "1.1" if is_old else "2")
        self.change_labels(extra__protocol="h2c")
        wait_until(lambda: version() == "2", "HTTP/2")

    def test_a_client_cannot_pass_its_text_off_as_the_proxys(self):
        for host in ("shop.test:@other.test", "shop.test:80/x", "other#.shops.test", "a@b.shops.test"):
            self.assertEqual(self.status(host, "/"), 400, host)
        for name in ("X_Forwarded_For", "x-forwarded_host", "X.Forwarded.Proto", "X_Real_IP"):
            self.assertNotIn("forged", self.client.wait_for(self.worker, "shop.test", headers={name: "forged"}).text)

    def test_wrong_passwords_have_a_limit_for_each_client(self):
        self.manager.docker("secret", "create", "staff", "-", typed=password_line("ann", "right"))
        self.relabel(passwords="staff")
        self.client.wait_for(self.worker, "extra.test", headers=basic("ann", "right"))
        self.assertEqual({self.status("extra.test", "/", headers=basic("ann", "right")) for _ in range(20)}, {200})
        tried = [self.status("extra.test", "/", headers=basic("ann", "guess")) for _ in range(12)]
        self.assertEqual(tried, [401] * 10 + [429] * 2)
        self.assertEqual(self.other.ask(self.worker, "extra.test", headers=basic("ann", "right")).status, 200)
        self.manager.docker("service", "update", "-d", "--publish-add", "8080:80", "shop", status=1)
        self.assertIn("anybody could reach its port 80", self.manager.stderr)

    def test_grpc_streams_pass(self):
        self.create("rpc", "--env", "GRPC=1", host="rpc.test", port=50051, protocol="grpc", https="optional")
        self.addCleanup(self.manager.docker, "service", "rm", "rpc")
        self.manager.wait_running("rpc", 1)
        done = subprocess.run(["nsenter", "--net=/run/netns/" + self.client.netns, "/usr/bin/python3", "-c",
                               GRPC_CLIENT,
                               self.worker.address], input=self.manager.skein("certificate", "root"), text=True,
                              capture_output=True, check=False, timeout=60, env={"PATH": os.environ["PATH"]})
        self.assertEqual(done.stdout.strip(), "[b'echo a', b'echo b']", done.stderr)
        upgrading = self.worker.curl("--http2", "-o", "/dev/null", "-w", "%{http_code}", "-H", "Host: rpc.test", "-H",
                                     "Content-Type: application/grpc", "-H", "TE: trailers", "-d", "",
                                     "http://127.0.0.1/none/None")
        self.assertEqual(upgrading, (0, "200"))

    def test_a_misspelled_label_does_not_leave_a_route_open(self):
        self.manager.docker("service", "update", "-d", "--label-add", "skein.https.allow=10.0.0.0/8", "shop", status=1)
        self.assertIn("the labels of routes begin with skein.http.", self.manager.stderr)

    def test_passwords_guard_a_path_however_it_is_spelled(self):
        self.manager.docker("secret", "create", "users", "-", typed="\ufeff# staff\r\n" + password_line("ann", "pä $s"))
        self.relabel(host="shop.test", path="/admin", passwords="users")
        self.assertEqual(self.status("shop.test", "/admin/x", headers=basic("ann", "pä $s")), 200)
        self.assertEqual(self.status("shop.test", "/admin/x", headers=basic("ann", "wrong")), 401)
        for path in ("/admin", "/ADMIN/", "/%61dmin", "/x/../admin", "/x/%2e%2e/admin", "/./admin", "/admin;a/b",
                     "/admin%2fx", "/\\admin", "/x/..;/admin", "/.//admin", "/%2fadmin", "http://shop.test//admin",
                     "/%/../admin", "/%u0061dmin", "/%61dmin/100%"):
            self.assertIn(self.status("shop.test", path), (400, 401), path)
        self.assertEqual(self.status("shop.test/x", "/admin"), 400)
        for path in ("/a%20b", "/a//b", "/.well-known/x", "/a;b", "/a..b", "/?next=/../admin"):
            self.assertEqual(self.status("shop.test", path), 200, path)
        self.manager.docker("secret", "rm", "users", status=1)
        self.assertIn("shop", self.manager.stderr)
        for content, status in ((password_line("bob", "b"), 200), ("bob:plain-password", 503)):
            with open(self.manager.home + "/users", "w", encoding="utf-8") as file:
                file.write(content)
            self.manager.skein("secret", "update", "users", file.name)
            self.client.wait_for(self.worker, "shop.test", "/admin", status, headers=basic("bob", "b"))
        listed = self.manager.skein("route", "ls")
        self.assertIn("secret users: line 1: the password must be a hash", listed)
        self.assertNotIn("plain-password", listed + self.manager.log())
        self.manager.docker("service", "update", "--detach", "--label-add", "team=shop", "shop")

    def test_only_allowed_addresses_pass_and_the_prefix_is_removed(self):
        self.relabel(allow="192.0.2.0/24, " + self.client.address, path="/a,/a/b.c", strip_path="true")
        self.assertEqual(self.other.ask(self.worker, "extra.test", "/a").status, 403)
        for path, rest, prefix in (("/a", "/", "/a"), ("/A/x?y", "/x?y", "/A"), ("/a/b.c/d/", "/d/", "/a/b.c")):
            seen = self.client.site(self.worker, "extra.test", path)
            self.assertEqual((seen["path"], dict(seen["headers"])["x-forwarded-prefix"]), (rest, prefix))

    def test_an_allowed_network_admits_its_own_family_only(self):
        for allow, wanted in (("::/0", ["403", "200"]), ("0.0.0.0/0", ["200", "403"]),
                              ("::1, ::ffff:127.0.0.0/104", ["200", "200"])):
            self.relabel(allow=allow)
            self.assertEqual([self.worker.curl("-o", "/dev/null", "-w", "%{http_code}", "-H", "Host: extra.test",
                                               "http://%s/" % target)[1] for target in ("127.0.0.1", "[::1]")], wanted)

    def test_options_change_without_a_reload(self):
        workers = proxy_workers(self.worker)
        self.relabel(allow="127.0.0.2/31, ::/127", path="/a", strip_path="true", sticky="id", timeout="70s",
                     idle_timeout="2h", maintenance="true")
        for source, target, status in (("127.0.0.1", "127.0.0.1", "403"), ("127.0.0.3", "127.0.0.1", "503"),
                                       ("127.0.0.4", "127.0.0.1", "403"), ("::1", "[::1]", "503")):
            self.assertEqual(self.worker.curl("--interface", source, "-o", "/dev/null", "-w", "%{http_code}", "-H",
                                              "Host: extra.test", "http://%s/a" % target)[1], status, source)
        self.change_labels(extra__maintenance="false")
        self.assertEqual(self.status("extra.test", "/a"), 403)
        self.change_labels(extra__allow=self.client.address)
        self.assertIn("403", self.worker.curl("-H", "Host: extra.test", "http://[::1]/a")[1])
        answer = self.client.ask(self.worker, "extra.test", "/A/a/B%20?c=/a")
        self.assertEqual(json.loads(answer.text)["path"], "/a/B%20?c=/a")
        cookie = answer.headers["Set-Cookie"].split(";")[0]
        for sent, is_found in ((cookie, True), ("a=1,2; %s; id2=b_1" % cookie, True), ("x" + cookie, False),
                               ("a=" + cookie, False), ("id=hold", False), ("id=", False)):
            answer = self.client.ask(self.worker, "extra.test", "/a", {"Cookie": sent})
            self.assertEqual((answer.status, "Set-Cookie" not in answer.headers), (200, is_found), sent)
        self.assertLessEqual(proxy_workers(self.worker), workers)

    def test_an_idle_websocket_is_closed(self):
        self.relabel(idle_timeout="200ms")
        connection = self.client.connect(self.worker.address)
        self.addCleanup(connection.close)
        connection.sock.sendall(b"GET /socket HTTP/1.1\r\nHost: extra.test\r\nConnection: Upgrade\r\n"
                                b"Upgrade: websocket\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n")
        self.assertIn(b" 101 ", connection.sock.recv(4096))
        self.assertEqual(connection.sock.recv(4096), b"")

    def test_a_slow_answer_times_out(self):
        self.relabel(timeout="500ms")
        self.assertEqual(self.status("extra.test", "/slow/20"), 504)

    def test_a_maintenance_page_is_sent_as_it_is(self):
        page = '<h1>Zurück um 5 — "bald" %[src] ${HOME} \\n</h1>\n\nbackend x\n'
        self.manager.docker("config", "create", "page", "-", typed=page)
        self.relabel(maintenance="true", maintenance_page="page")
        answer = self.client.ask(self.worker, "extra.test")
        self.assertEqual((answer.status, answer.text), (503, page))
        workers = proxy_workers(self.worker)
        self.change_labels(extra__maintenance="false")
        self.assertEqual(self.status("extra.test"), 200)
        self.assertLessEqual(proxy_workers(self.worker), workers, "only a new page needs a reload")

    def test_a_cookie_keeps_a_client_with_its_task_while_that_runs(self):
        self.create("cart", "--replicas", "2", host="cart.test", port=80, https="off", sticky="true")
        self.addCleanup(self.manager.docker, "service", "rm", "cart")
        wait_until(lambda: len({self.client.site(self.worker, "cart.test")["task"] for _ in range(2)}) == 2,
                   "two tasks")
        first = self.client.ask(self.worker, "cart.test")
        cookie = {"Cookie": first.headers["Set-Cookie"].split(";")[0]}
        self.assertRegex(first.headers["Set-Cookie"], "; HttpOnly; SameSite=Lax$")
        for node in (self.manager, self.worker) * 3:
            answer = self.client.ask(node, "cart.test", headers=cookie)
            self.assertEqual((json.loads(answer.text)["task"], answer.headers["Set-Cookie"]),
                             (json.loads(first.text)["task"], None))
        self.manager.docker("kill", json.loads(first.text)["task"])
        answer = self.client.ask(self.worker, "cart.test", headers=cookie)
        self.assertEqual(answer.status, 200)
        self.assertNotIn(cookie["Cookie"], answer.headers["Set-Cookie"])

    def test_conflicts_and_malformed_values_are_refused(self):
        for flags, labels, text in (
                ((), {"host": "shop.test."}, "route shop.test is already in use by service 'shop'"),
                ((), {"host": "a.test\nbackend x{"}, "label skein.http.host: must be a name such as"),
                ((), {"host": "192.0.2.1", "https": "redirect"}, "HTTPS needs a name"),
                ((), {"hosts": "a.test"}, 'did you mean "host"'),
                ((), {"host": "a.test", "passwords": "none"}, "label skein.http.passwords: secret none not found"),
                ((), {"host": "a.test", "sticky": "off"}, "must be true, false or the name of a cookie"),
                (("--container-label", "skein.http.allow=::1"), {"host": "a.test"}, "is on the container"),
                (("--label", "skein.allow=::1"), {"host": "a.test"}, "the labels of routes begin with skein.http."),
                (("-p", "443:80"), {"host": "a.test"}, "the TCP ports 80 and 443 cannot be published")):
            create_site(self.manager, "refused", *flags, status=1, port=80, **labels)
            self.assertIn(text, self.manager.stderr)

    def test_a_deployment_moves_a_host_and_a_port_to_any_other_service(self):
        self.addCleanup(self.manager.docker, "stack", "rm", "move")
        for holder in ("b", "a", "c"):
            services = {name: {"image": "skein/whoami:1", "deploy": {"replicas": 0}} for name in "abc"}
            services[holder]["deploy"]["labels"] = {"skein.http.host": "move.test", "skein.http.port": "80"}
            services["b" if holder == "a" else "c"]["ports"] = ["8099:80"]
            with open(self.manager.home + "/move.yml", "w", encoding="utf-8") as file:
                json.dump({"services": services}, file)
            self.manager.skein("stack", "deploy", "--detach", "-c", file.name, "move")
            self.assertRegex(self.manager.skein("route", "ls"), "move.test.*move_" + holder)

    def test_other_tasks_cannot_bypass_the_proxy(self):
        self.manager.create("neighbour", "-p", "8080:80", "--constraint", "node.role==manager")
        self.addCleanup(self.manager.docker, "service", "rm", "neighbour")
        space = "%s/netns/%s" % (self.manager.exec_root, self.manager.wait_running("neighbour", 1)[0]["ID"])
        attached = self.manager.tasks("shop")[0]["NetworksAttachments"][0]
        address = attached["Addresses"][0].split("/")[0]
        curl = ["nsenter", "--net=" + space, "curl", "-s", "--connect-timeout", "1", address]
        self.assertEqual(subprocess.run(curl, check=False).returncode, 28)
        gateway = attached["Network"]["IPAMOptions"]["Configs"][0]["Gateway"]
        subprocess.run(["nsenter", "--net=" + space, "ip", "route", "add", address, "via", gateway], check=True)
        self.assertEqual(subprocess.run(curl, check=False).returncode, 28)
        self.assertEqual(self.status("shop.test"), 200)
        wait_until(lambda: self.worker.curl(self.worker.address + ":8080")[0] == 0, "the published port answers")
        self.assertNotIn("mesh:", self.manager.log() + self.worker.log())

    def test_a_label_chooses_the_entry_nodes_and_a_taken_port_is_reported(self):
        self.manager.docker("node", "update", "--label-rm", "skein.entry", self.worker.name)
        wait_until(lambda: proxy_pid(self.worker) is None, "the worker's proxy ends")
        self.assertEqual(self.status("shop.test"), 0)
        self.client.wait_for(self.manager, "shop.test")
        with in_namespace(self.worker.netns, lambda: socket.create_server(("", 443))):
            make_entry_nodes(self.manager, self.worker)
            self.manager.docker("node", "update", "--label-add", "skein.entry=false", self.manager.name)
            self.addCleanup(self.manager.docker, "node", "update", "--label-rm", "skein.entry", self.manager.name)
            wait_until(lambda: proxy_pid(self.manager) is None, "the manager's proxy ends")
            wait_until(lambda: "cannot listen on port 443: Address already in use" in self.manager.skein("route",
                                                                                                         "nodes"),
                       lambda: self.manager.skein("route", "nodes"))
            self.manager.skein("route", "ls")
            self.assertIn("Entry node %s: cannot listen" % self.worker.name, self.manager.stderr)
        self.client.wait_for(self.worker, "shop.test")

    def test_a_slip_in_the_entry_label_is_refused_and_no_entry_node_is_a_problem(self):
        for value in ("", "flase"):
            self.manager.docker("node", "update", "--label-add", "skein.entry=" + value, self.worker.name, status=1)
            self.assertIn("must be true or false", self.manager.stderr)
        self.addCleanup(self.client.wait_for, self.worker, "shop.test")
        self.addCleanup(self.wait_for_nodes)
        self.addCleanup(make_entry_nodes, self.manager, self.worker)
        for host in (self.manager, self.worker):
            self.manager.docker("node", "update", "--label-add", "skein.entry=false", host.name)
            self.addCleanup(self.manager.docker, "node", "update", "--label-rm", "skein.entry", host.name)
        for words in (["status"], ["route", "ls"]):
            wait_until(lambda w=words: "leaves out every node" in self.manager.skein(*w, status=None), words[0])

    def test_a_clone_gets_no_route(self):
        self.create("store_web", "--label", "com.docker.stack.namespace=store", "--replicas", "0", host="store.test",
                    port=80)
        self.addCleanup(self.manager.docker, "service", "rm", "store_web")
        self.manager.skein("stack", "clone", "store", "try")
        self.addCleanup(self.manager.docker, "stack", "rm", "try")
        self.assertNotIn("skein.http.host", self.manager.get("/services/try_web")["Spec"]["Labels"])

    def test_the_proxy_has_no_privileges_and_no_key_is_in_a_file(self):
        self.client.wait_for(self.worker, "shop.test", tls=True)
        self.wait_for_nodes()
        for pid in {proxy_pid(self.worker), *proxy_workers(self.worker)}:
            with open("/proc/%s/status" % pid, encoding="ascii") as file:
                status = dict(line.split(":", 1) for line in file)
            self.assertNotIn("0", status["Uid"].split() + status["Gid"].split())
            self.assertEqual((int(status["CapPrm"], 16), int(status["NoNewPrivs"])), (0, 1))
        found = subprocess.run(["grep", "-rls", "-D", "skip", "PRIVATE KEY", self.worker.exec_root + "/entry"],
                               capture_output=True, text=True, check=False)
        self.assertEqual(found.stdout, "")

    def test_the_log_knows_routes(self):
        before = "before-extra"
        self.manager.skein("tag", before)
        self.manager.skein("--reason", "launch", "service", "update", "--detach",
                           *route_labels("--label-add", extra__host="new.test", extra__port=80), "shop")
        routes = ("route", "ls", "--format", "{{.Route}} {{.Service}} {{.HTTPS}}")
        self.assertIn("new.test shop redirect", self.manager.skein(*routes).splitlines())
        self.assertNotIn("new.test", self.manager.skein(*routes, "--at", before))
        why = self.manager.skein("why", "https://new.test/a/b").splitlines()
        self.assertEqual(why[0], "Route new.test leads to port 80 of service shop.")
        self.assertRegex(why[1], r"Its labels were last set by root .*reason: launch")
        said = self.manager.skein("rehearse", "sh", "-c", "docker service update -d --label-add skein.http.allow=::1 "
                                  "--label-rm skein.http.extra.host --label-rm skein.http.extra.port shop")
        for line in ("route new.test ends", "route shop.test gets allow=::1"):
            self.assertIn(line, said + self.manager.stderr)
        self.manager.skein("revert", "-d", "--yes", "--service", "shop", "--to", before)
        self.client.wait_for(self.worker, "new.test", status=404)


if __name__ == "__main__":
    unittest.main()
