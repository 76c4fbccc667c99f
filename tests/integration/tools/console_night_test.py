"""Somebody is woken at night, logs in to the console with a token, and finds what is broken, why, and what it printed.

The browser is on a machine of its own, and all tasks run on a worker."""
import json
import shlex
import unittest

import certificates
import shell_image
from browser import Browser
from console_case import ENTER, ConsoleCase
from lab import Lab, wait_until

API = (r'printf "\033[32mready\033[0m on <b>port</b> 80\n"; echo "cache is warm"; '
       r'if [ "$DB" = old-s3cret ]; then exec sleep 1000; fi; '
       r'printf "\033[1;31mfatal\033[0m: no such database\n" >&2; exit 3')


class ConsoleNightTest(ConsoleCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.manager, cls.worker, laptop = cls.lab.host(), cls.lab.host(), cls.lab.host("laptop")
        manager = cls.manager
        certificates.make(manager.home, manager.address)
        manager.flags += ["--console", "0.0.0.0:8443"] + certificates.server_flags(manager.home)
        manager.start().docker("swarm", "init", "--advertise-addr", manager.address)
        cls.worker.start().join(manager)
        shell_image.load(cls.worker)
        cls.create("api", API, "--env", "DB=old-s3cret", "--restart-condition", "none")
        manager.wait_running("api", 1)
        cls.good = manager.tasks("api")[0]["Status"]["Timestamp"]
        manager.skein("--reason", "ticket 7", "service", "update", "--detach", "--no-resolve-image", "--env-add",
                      "DB=new-s3cret", "--label-add", "release=2", "api")
        cls.create("crasher", "exit 1", "--restart-delay", "1h")
        cls.create("homeless", "sleep 1000", "--constraint", "node.labels.disk==ssd")
        cls.url = f"https://{manager.address}:8443"
        cls.browser = Browser(laptop)
        cls.addClassCleanup(cls.browser.close)
        cls.browser.open(cls.url)
        token = manager.skein("access", "create", "--read-only", "--scope", "console,output", "bob")
        cls.browser.type("input[name=token]", token + ENTER)
        wait_until(lambda: "nodes ready" in cls.browser.text(), cls.browser.text)
        cls.browser.complaints()  # the login page has the status 401

    @classmethod
    def create(cls, name, script, *flags):
        cls.manager.docker("service", "create", "--detach", "--no-resolve-image", "--name", name, "--constraint",
                           "node.role==worker", "--stop-signal", "KILL", *flags, shell_image.NAME, "sh", "-c", script)

    def tearDown(self):
        self.assertNotIn("s3cret", self.browser.run("return document.body.textContent"))
        self.assert_no_complaints()

    def test_the_overview_has_the_problems_of_skein_status(self):
        self.open()
        for name in ("api", "crasher", "homeless"):
            self.has(".problems li", "service " + name, "since 20")

        def same():
            listed = self.manager.skein("status", "--format", "json", status=1)
            wanted = sorted(f"{each['Kind']} {each['Name']}: {each['What']}"
                            for each in map(json.loads, listed.splitlines()))
            return sorted(text.split(" ", 1)[1] for text in self.texts(".problems li p:first-child")) == wanted
        wait_until(same, lambda: (self.texts(".problems li"), self.manager.skein("status", status=1)))
        self.click("Services")
        self.has("tr", "api", "given up")
        self.has("tr", "homeless", "down")

    def test_a_problem_leads_to_its_cause_and_to_the_last_lines(self):
        self.open()
        self.click("Why", within="//li[.//a='api']")
        self.has("h1", "api", "exit")
        self.shows("Last lines of api.1", "failed on node2", "fatal: no such database")
        self.click("All output of api")
        self.has(".output div", "api.1", "ready on <b>port</b> 80")
        self.has(".output .stderr", "fatal: no such database")
        self.assertRegex(self.texts(".output div")[0], r"^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{3} api\.1 ready")
        colours = self.browser.run("return Object.fromEntries([...document.querySelectorAll('.output span span')]"
                                   ".map((each) => [each.innerText, getComputedStyle(each).color]))")
        self.assertEqual(len({colours["ready"], colours["fatal"], colours["cache is warm"]}), 3)
        self.browser.press("/DATABASE")
        self.has(".output mark", "database")
        self.lacks("cache is warm")

    def test_an_earlier_moment_is_compared_and_its_plan_changes_nothing(self):
        self.open("service/api")
        self.click("Versions")
        self.has(".card", "Version 2", "root (uid 0)", "ticket 7", "env[DB]", "hidden:", "labels[release]")
        self.type_time(self.good)
        self.shows("Back to now")
        self.lacks("Version 2")
        self.click("Compare with now")
        self.has(".card", "changed service api", "env[DB]", "restarts tasks", "ticket 7")
        self.has(".card", "added service crasher")
        commands = self.manager.skein("log", "tail", "--filter", "type=Revert*", "--filter", "type=ServiceUpdated")
        self.click("Plan for going back to the earlier moment")
        self.has(".card", "remove service homeless")
        self.browser.type("#scope", "service api")
        self.has(".command", "skein revert --to", "--service api")
        self.has(".card", "update service api", "env[DB]", "labels[release]")
        words = shlex.split(self.texts(".command code")[0])
        plan = json.loads(self.manager.skein(*words[1:], "--plan", "--format", "json"))
        self.assertEqual(self.texts(".changes dt"), [field["field"] for field in plan["objects"][0]["fields"]])
        self.assertEqual(
            self.manager.skein("log", "tail", "--filter", "type=Revert*", "--filter", "type=ServiceUpdated"), commands)

    def test_a_node_has_charts_and_its_standalone_containers(self):
        self.worker.docker("run", "--detach", "--name", "by-hand", "--env", "KEY=s3cret", "--stop-signal", "KILL",
                           shell_image.NAME, "sh", "-c", "sleep 1000 # s3cret")
        self.open("containers")
        self.has("tr", "by-hand", "node2", "running", shell_image.NAME)
        self.assertEqual(len(self.texts("tbody tr")), 1)  # not the containers of tasks
        answer = self.browser.run_async("fetch('data/containers?node=node2').then((r) => r.text()).then(arguments[0])")
        self.assertIn("by-hand", answer)
        self.assertNotIn("s3cret", answer)
        self.click("node2")
        self.has("tr", "by-hand")
        self.has("figure", "CPU", "%")
        self.has("figure", "Memory", "iB")
        self.has("figure .deployment")

    def test_yesterday_is_compared_although_the_cluster_is_younger(self):
        self.open("compare")
        self.click("A day before")
        self.has(".card", "added service api")

    def test_events_name_the_node_that_has_reported_them(self):
        self.open("events")
        self.has(".chain li", "node node2 via agent", "TaskObserved api.1")

    def test_it_fits_a_phone(self):
        self.browser.devtools("Emulation.setDeviceMetricsOverride", width=360, height=740, deviceScaleFactor=1,
                              mobile=True)
        self.addCleanup(self.browser.devtools, "Emulation.clearDeviceMetricsOverride")
        self.open()
        self.click("Menu")
        self.click("Nodes")
        self.has("tr", "node2", "ready")
        for page, text in (("", "homeless"), ("services", "given up"), ("service/api", "api.1"),
                           ("service/api?tab=output", "fatal"), ("service/api?tab=versions", "env[DB]"),
                           ("service/api?tab=definition", "Variables"), ("why/service/api", "fatal"),
                           ("events", "UpdateService"), ("plan?at=" + self.good, "skein revert")):
            self.open(page)
            self.shows(text)
            self.assertLessEqual(self.browser.run("return document.documentElement.scrollWidth"), 360, page)


if __name__ == "__main__":
    unittest.main()
