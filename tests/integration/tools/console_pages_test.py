"""The console's lists of what belongs to a stack, its slider, its size, and who gets it on loopback with TLS."""
import datetime
import os
import re
import unittest

import certificates
import console_login
from browser import Browser
from console_case import ENTER, HOME, LEFT, TAB, ConsoleCase
from lab import REPOSITORY, Lab, wait_until

ADDRESS = "127.0.0.1:8000"  # in a network namespace of the test's own
STACK = """
version: "3.8"
services:
  web:
    image: skein/whoami:1
    environment: {MODE: "<i>fast</i>"}
    secrets: [pin]
    configs: [page]
    volumes: ["files:/files"]
    deploy:
      labels: {skein.http.host: shop.example.com, skein.http.port: "80"}
      resources: {limits: {memory: 64M, cpus: "0.5"}}
      restart_policy: {delay: 90s}
  db:
    image: skein/whoami:1
    volumes: ["ledger:/data"]
    deploy: {replicas: 0}
secrets: {pin: {file: /etc/hostname}}
configs: {page: {file: /etc/hostname}}
volumes: {files: {}, ledger: {external: true}}
"""


class ConsolePagesTest(ConsoleCase):
    url = "http://" + ADDRESS

    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.node = node = cls.lab.daemon(flags=["--console", ADDRESS, "--hostname", "node1"]).start().swarm()
        node.docker("volume", "create", "--driver", "skein", "--opt", "copies=1", "--opt", "size=256M", "ledger")
        node.docker("secret", "create", "spare", "/etc/hostname")
        node.docker("stack", "deploy", "--detach", "--resolve-image", "never", "-c", "-", "shop", typed=STACK)
        node.wait_running("shop_web", 1)
        node.docker("create", "--name", "by-hand", "--volume", "notes:/notes", "skein/whoami:1")
        cls.browser = Browser(node)
        cls.addClassCleanup(cls.browser.close)
        cls.token = console_login.new_token(node, cls.url)
        console_login.log_in(cls.browser, cls.url, cls.token)

    def tearDown(self):
        self.assert_no_complaints()

    def test_a_stack_has_all_that_belongs_to_it(self):
        self.open("stacks")
        self.has("tr", "shop", "1/1")
        self.click("shop")
        self.has("tr", "shop_db", "stopped")
        for name in ("shop.example.com", "shop_files", "shop_default", "shop_pin", "shop_page"):
            self.has("tr", name, "shop_web")
        self.assertNotIn("spare", self.browser.text())
        self.click("Events that led to this state")
        self.shows("Why stack shop", "skein why stack shop")

    def test_each_list_says_who_uses_an_object(self):
        for page, rows in {
            "files": [("shop_pin", "secret", "shop_web"), ("shop_page", "config", "shop_web"), ("spare", "no service")],
            "networks": [("shop_default", "shop_db, shop_web"), ("ingress", "shop_web")],
            "images": [("skein/whoami:1", "shop_db, shop_web")],
            "routes": [("shop.example.com", "serving", "shop_web", "80"), ("shop.example.com", "valid", "cluster")],
            "containers": [("by-hand", "node1", "created", "notes")],
            "volumes": [("shop_files", "local", "node1", "shop_web"), ("ledger", "skein", "shop_db")],
        }.items():
            self.open(page)
            for words in rows:
                self.has("tr", *words)
        self.click("ledger")
        self.shows("Cluster volume", "shop_db", "Snapshots")
        self.open("routes")
        self.type_time("0.001s ago")
        self.has("tr", "shop.example.com", "unknown", "shop_web")

    def test_a_definition_has_names_and_units(self):
        self.open("service/shop_web?tab=definition")
        self.has("section", "Resources", "CPUs 0.5", "Memory 64 MiB")
        self.has("section", "Restarts", "Delay 90 s")
        self.has("section", "volume shop_files at /files", "shop_pin as pin")
        self.has("section", "Networks shop_default as web")
        self.has("section", "Variables MODE=hidden:")
        self.assertNotIn("TaskTemplate", self.browser.text())

    def test_a_time_is_typed_in_a_zone_and_the_slider_zooms(self):
        self.browser.devtools("Emulation.setTimezoneOverride", timezoneId="Asia/Kolkata")
        created = datetime.datetime.fromisoformat(self.node.get("/secrets/spare")["CreatedAt"][:19] + "+00:00")
        local = created + datetime.timedelta(hours=5, minutes=30, seconds=1)
        wait_until(lambda: datetime.datetime.now(datetime.timezone.utc) > created + datetime.timedelta(seconds=14),
                   "a lifetime that can be zoomed")
        self.browser.open("about:blank")
        self.open("files")
        self.has("#zone", "UTC+05:30")
        self.type_time("the day after")
        self.shows("This is not a time.")
        self.type_time(local.strftime("%Y-%m-%d %H:%M:%S"))
        self.shows("Back to now", "spare")
        utc = (created + datetime.timedelta(seconds=1)).strftime("%Y-%m-%d %H:%M:%S")
        self.assertIn(utc.replace(" ", "T").replace(":", "%3A"), self.browser.run("return location.hash"))
        self.browser.type("#zone", "\ue015")  # the arrow down
        wait_until(lambda: self.browser.run("return document.getElementById('moment').value") == utc, utc)
        while self.texts(".zoom span") != ["10 s"]:
            before = self.texts(".zoom span")
            self.click("+")
            wait_until(lambda: self.texts(".zoom span") != before, "a shorter span")
        self.assertGreater(len([text for text in self.texts(".scale .axis span") if text.count(":") == 2]), 2)
        self.click("Back to now")
        self.lacks("Back to now")

    def test_the_keyboard_reaches_links_and_the_past(self):
        self.browser.open("about:blank")
        self.open()
        self.shows("nodes ready")
        self.browser.press("4")
        self.has("tr", "shop")
        for _ in range(20):
            if self.browser.run("return document.activeElement.innerText") == "shop":
                break
            self.browser.press(TAB)
        self.browser.press(ENTER)
        self.has("tr", "shop_db")
        self.browser.type("input[type=range]", LEFT)
        self.shows("Back to now")
        self.browser.press(HOME)
        self.shows("There is no such stack at this moment.")
        self.browser.press("n")
        self.has("tr", "shop_db")

    def test_all_its_files_have_less_than_400_kb_and_name_no_other_site(self):
        folder = os.path.join(REPOSITORY, "runtime", "console", "page")
        sizes = [self.node.curl("--fail", "-o", "/dev/null", "-w", "%{size_download}", f"{self.url}/{name}",
                                *console_login.cookie(self.token))
                 for name in os.listdir(folder) + ["react.js", "react-dom.js"]]
        self.assertEqual({status for status, _ in sizes}, {0})
        self.assertLess(sum(int(size) for _, size in sizes), 400_000)
        for name in os.listdir(folder):
            with open(os.path.join(folder, name), encoding="utf-8") as file:
                self.assertEqual(re.findall(r"https?://(?!www\.w3\.org/2000/svg)\S+", file.read()), [], name)

    def test_on_loopback_with_tlsverify_it_needs_a_certificate_and_hides_values(self):
        node = self.lab.daemon("tls", ["--console", ADDRESS])
        certificates.make(node.home, "127.0.0.1", alice="/CN=alice")
        node.flags += certificates.server_flags(node.home)
        node.start().docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        service = node.create("db", "--replicas", "0", "--env", "PASSWORD=s3cret")
        path = f"://{ADDRESS}/data/object/service/{service}"
        self.assertNotIn("PASSWORD", node.curl("http" + path)[1])
        self.assertNotIn("PASSWORD", node.curl(*certificates.curl_flags(node.home), "https" + path)[1])
        self.assertIn("PASSWORD=hidden:", node.curl(*certificates.curl_flags(node.home, "alice"), "https" + path)[1])


if __name__ == "__main__":
    unittest.main()
