"""The console in a browser, used as a person would: look, go back in time, ask why."""
import os
import subprocess
import unittest

import console_login
from browser import Browser
from console_case import HOME, ConsoleCase
from lab import Lab, binary, wait_until

ADDRESS = "127.0.0.1:8000"  # in a network namespace of the test's own
SHOWN_LABEL = "com.docker.stack.image"  # readers get its value


class ConsoleTest(ConsoleCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.node = cls.lab.daemon()
        cls.node.flags += ["--console", ADDRESS]
        cls.node.start().swarm()
        cls.node.create("web", "--replicas", "1", "--publish", "8080:80", "--label", SHOWN_LABEL + "=<b>bold</b>")
        cls.node.wait_running("web", 1)
        cls.browser = Browser(cls.node)
        cls.addClassCleanup(cls.browser.close)
        cls.token = console_login.new_token(cls.node, "http://" + ADDRESS)
        console_login.log_in(cls.browser, "http://" + ADDRESS, cls.token)

    def test_a_service_is_followed_back_to_who_scaled_it(self):
        self.browser.open(f"http://{ADDRESS}/")
        self.shows("nodes ready", "1 / 1")
        self.click("Services")
        self.shows("web", "1/1")
        self.node.docker("service", "scale", "-d", "web=2")
        self.shows("2/2")  # without a reload
        self.click("web")
        self.shows("web.1", "web.2", "running")
        self.click("Definition")
        self.shows("<b>bold</b>")
        self.click("Tasks")
        self.shows("web.2")
        self.click("web.2")
        self.shows("Why task web.2", "because root scaled web to 2")
        self.click("The records of the log, newest first")
        self.shows("UpdateService", "root (uid 0)")
        self.browser.open(f"http://{ADDRESS}/#/events")
        self.shows("root (uid 0)", "UpdateService", "replicas 2")
        self.assert_no_complaints()

    def test_a_record_comes_with_a_proof_for_others(self):
        self.node.skein("log", "head")
        created = self.node.skein("log", "tail", "--filter", "type=ServiceCreated").split()[0]
        self.browser.open(f"http://{ADDRESS}/#/events?record={created}")
        self.shows("Record " + created, "1 of 1 managers have signed it", "skein log prove " + created)
        url = self.browser.run("return document.querySelector('a[download]').href")
        file = os.path.join(self.node.home, "claim.json")
        self.assertEqual(self.node.curl("--fail", "-o", file, *console_login.cookie(self.token), url)[0], 0)
        self.assertIn("Proven to be in the log, and unchanged: 1 record.", self.node.skein("log", "check", file))
        self.node.create("unsigned", "--replicas", "0")
        self.browser.open(f"http://{ADDRESS}/#/service/unsigned")
        self.shows("Events that led to this state")
        self.click("Events that led to this state")
        self.shows("Why service unsigned", "Not covered by a signed head of the log yet.")
        self.node.docker("service", "rm", "unsigned")
        self.assert_no_complaints()

    def test_waiting_tasks_name_their_volume_and_node(self):
        self.node.create("db", "--mount", "type=volume,src=pgdata,dst=/data")
        self.addCleanup(self.node.docker, "service", "rm", "db")
        self.node.wait_running("db", 1)
        name, = self.node.nodes()
        replicas = self.node.get("/services/web")["Spec"]["Mode"]["Replicated"]["Replicas"]
        self.addCleanup(self.node.wait_running, "web", replicas)
        self.addCleanup(self.node.docker, "node", "update", "--availability", "active", name)
        self.node.docker("node", "update", "--availability", "drain", name)
        self.browser.open(f"http://{ADDRESS}/#/service/db")
        self.shows("db.1", f"volume pgdata is on {name}, which is drained")
        self.assert_no_complaints()

    def test_the_slider_shows_the_past(self):
        self.browser.open(f"http://{ADDRESS}/#/services")
        self.shows("web")
        self.browser.type("input[type=range]", HOME)
        self.shows("Back to now", "There are no services.")
        self.click("Back to now")
        self.shows("web")
        self.assert_no_complaints()

    def test_output_is_followed(self):
        self.browser.open(f"http://{ADDRESS}/#/service/web")
        self.shows("Output")
        self.click("Output")
        self.shows("listens on port 80")
        wait_until(lambda: self.node.curl("http://127.0.0.1:8080/next-line")[0] == 0, "an answer of web")
        self.shows("GET /next-line")

    def test_two_moments_are_compared(self):
        self.browser.open(f"http://{ADDRESS}/#/compare")
        self.shows("Choose the earlier moment")
        self.click("Use the moment shown")
        self.shows("There are no differences.")
        self.node.docker("config", "create", "new-config", "/etc/hostname")
        self.node.docker("service", "update", "--detach", "--replicas", "3", "web")
        self.shows("added", "new-config", "replicas", "→ 3/3")
        self.assert_no_complaints()

    def test_every_field_is_compared_and_a_reader_sees_no_values(self):
        self.node.create("idle", "--replicas", "0", "--env", "PASSWORD=s3cret-1")
        self.addCleanup(self.node.docker, "service", "rm", "idle")
        created = self.node.skein("service", "history", "idle", "--format", "{{.Index}}")
        self.browser.open(f"http://{ADDRESS}/#/compare?from={created}")
        self.shows("Compare two moments")
        self.node.docker("service", "update", "--detach", "--cap-add", "SYS_ADMIN", "--env-add", "PASSWORD=s3cret-2",
                         "--label-add", SHOWN_LABEL + "=<i>text</i>", "idle")
        self.shows("cap_add[CAP_SYS_ADMIN]", "restarts tasks", "root (uid 0)", "env[PASSWORD]", "<i>text</i>")
        self.assertNotIn("s3cret", self.browser.text())
        self.assert_no_complaints()

    def test_keys_open_pages(self):
        self.browser.open(f"http://{ADDRESS}/#/networks")
        self.shows("Networks", "ingress")
        self.browser.type("body", "2")
        self.shows("Replicas")
        self.browser.type("body", "/")
        self.browser.type("#search", "nothing has this name")
        self.shows("Nothing matches the filter.")

    def test_a_key_opens_the_console_of_the_command(self):
        environment = dict(os.environ, SKEIN_HOST=f"unix://{self.node.exec_root}/control.sock")
        command = ["nsenter", "--net=/run/netns/" + self.node.netns, binary("skein"), "console"]
        with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True) as shown:
            url = shown.stdout.readline().split()[1]
            self.assertEqual(self.node.curl("-o", "/dev/null", "-w", "%{http_code}", url.split("?")[0])[1], "403")
            self.browser.open(url)
            self.shows("nodes ready")
            self.browser.open("about:blank")
            self.assert_no_complaints()
            shown.terminate()
        wait_until(lambda: self.node.curl(url)[0] == 7, "the port is closed")

    def test_the_address_of_the_command_works_where_it_was_typed(self):
        elsewhere = ["nsenter", "--net=/run/netns/" + self.lab.outside()]
        command = [*elsewhere, binary("skein"), "--host", f"unix://{self.node.exec_root}/control.sock", "console"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as shown:
            self.addCleanup(shown.kill)
            url = shown.stdout.readline().split()[1]
            fetched = subprocess.run([*elsewhere, "curl", "-sf", "--noproxy", "*", "--cookie", "", url,
                                      url.split("?")[0] + "data/cluster"], capture_output=True, check=True)
            self.assertIn(b'"nodes"', fetched.stdout)
            shown.terminate()


if __name__ == "__main__":
    unittest.main()
