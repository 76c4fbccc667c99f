"""The console shows nothing false: with old tasks, many tabs, a lost connection, the past, and a log that grows."""
import json
import unittest

import console_login
import shell_image
from browser import Browser
from console_case import ENTER, ConsoleCase
from lab import Lab, wait_until
from route_lab import route_labels

ADDRESS = "127.0.0.1:8000"  # in a network namespace of the test's own


class ConsoleTruthTest(ConsoleCase):
    url = "http://" + ADDRESS

    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.node = cls.lab.daemon(flags=["--console", ADDRESS, "--hostname", "node1"]).start().swarm()
        shell_image.load(cls.node)
        cls.shell("shop", r'printf "\033[32morder\033[0m 17\n"; while :; do echo tick; sleep 1; done')
        cls.node.wait_running("shop", 1)
        cls.browser = Browser(cls.node)
        cls.addClassCleanup(cls.browser.close)
        cls.browser.open(cls.url)
        cls.browser.type("input[name=token]", console_login.new_token(cls.node, cls.url) + ENTER)
        wait_until(lambda: "nodes ready" in cls.browser.text(), cls.browser.text)

    @classmethod
    def shell(cls, name, script, *flags):
        cls.node.docker("service", "create", "--detach", "--no-resolve-image", "--name", name, "--stop-signal", "KILL",
                        *flags, shell_image.NAME, "sh", "-c", script)

    def value(self, field):
        return self.browser.run(f"return document.getElementById('{field}')?.value")

    def test_a_search_reads_what_is_shown_and_goes_on(self):
        self.open("service/shop?tab=output&filter=order+17")
        self.has(".output div", "order 17")
        self.assertIn("order", self.node.skein("service", "logs", "--grep", "^order 17$", "shop"))
        self.open("service/shop?tab=output&filter=32")
        self.shows("No line has this text.")
        self.assertEqual(self.value("search"), "32")
        self.open("service/shop?tab=output&filter=tick")
        self.has(".output div", "tick")
        count = len(self.texts(".output div"))
        wait_until(lambda: len(self.texts(".output div")) > count + 1, "further lines")
        lines = self.texts(".output div")
        self.assertEqual(len(set(lines)), len(lines))
        self.open("service/shop?tab=output&filter=" + "x" * 201)
        self.shows("a search has at most 200 bytes")
        self.assertNotIn("No line", self.browser.text())

    def test_images_are_those_of_the_tasks(self):
        self.node.create("web", "--update-order", "start-first")
        self.addCleanup(self.node.docker, "service", "rm", "web")
        self.node.wait_running("web", 1)
        self.node.docker("service", "update", "--detach", "--no-resolve-image", "--image", "localhost:1/none:2", "web")
        self.open("images")
        self.has("tr", "localhost:1/none:2 0 web")
        self.has("tr", "skein/whoami:1 1 web")

    def add_configs(self, prefix):
        for number in range(110):
            self.node.http("POST", "/v1.44/configs/create", {"Name": f"{prefix}{number}", "Data": "eA=="})

    def test_a_long_list_gets_all_its_rows(self):
        self.add_configs("many")
        self.open("files?filter=many")
        wanted = [f"many{number}" for number in range(110)]

        def names():
            self.browser.run("scrollTo(0, document.body.scrollHeight)")
            return self.texts("td:first-child")
        wait_until(lambda: names() == wanted, names)

    def test_typed_times_know_daylight_saving(self):
        self.browser.devtools("Emulation.setTimezoneOverride", timezoneId="Europe/Berlin")
        self.addCleanup(self.browser.devtools, "Emulation.setTimezoneOverride", timezoneId="")
        self.open()
        for typed, utc in {"2026-03-29 01:30": "2026-03-29T00:30", "2026-03-29 03:30": "2026-03-29T01:30",
                           "2026-10-25 01:30": "2026-10-24T23:30", "2026-10-25 03:30": "2026-10-25T02:30"}.items():
            moment = self.browser.run_async(
                "import('./moments.js').then((m) => arguments[1](m.typedMoment(arguments[0])))", typed)
            self.assertEqual(moment, {"at": utc + ":00.000Z"})

    def test_older_events_leave_no_gap(self):
        self.add_configs("early")
        self.open("events")
        self.shows("early109")
        self.click("Older events")
        self.shows("early0")
        self.add_configs("late")
        self.shows("Show the newest events")
        indexes = [int(text) for text in self.texts(".chain li > p:first-child > a")]
        self.assertEqual(indexes, list(range(indexes[0], indexes[-1] - 1, -1)))
        self.browser.run("scrollTo(0, 0)")
        self.click("Show the newest events")
        self.shows("late109")

    def test_events_name_what_was_removed_and_have_the_filters_of_log_tail(self):
        self.node.create("gone_db", "--replicas", "0", "--label", "com.docker.stack.namespace=gone")
        self.node.docker("service", "rm", "gone_db")
        self.open("events")
        self.has("select[name=key]")
        self.browser.type("select[name=key]", "stack")
        self.browser.type("#search", "gone" + ENTER)
        self.has(".command", "skein log tail --filter stack=gone")
        self.has(".chain li", "ServiceRemoved gone_db")
        self.open("events?filter=type%3Dtask*")
        self.has(".chain li", "TaskObserved")

    def test_many_windows_do_not_block_each_other(self):
        self.open()
        self.shows("nodes ready")
        self.browser.run("window.others = [1, 2, 3, 4, 5, 6].map((each) => "
                         "window.open('#/service/shop?tab=output', '', 'popup'))")
        self.addCleanup(self.browser.run, "window.others.forEach((each) => each.close())")

        def texts():
            return self.browser.run("return window.others.map((each) => each.document.body?.innerText ?? '')")
        wait_until(lambda: sorted("order 17" in text for text in texts()) == [False] * 3 + [True] * 3, texts)
        self.assertIn("three windows follow output at most", "".join(texts()))
        self.shell("broken", "exit 1", "--restart-condition", "none")
        self.addCleanup(self.node.docker, "service", "rm", "broken")
        self.has(".problems li", "service broken")
        self.browser.run("window.others.filter((each) => each.document.body.innerText.includes('order 17'))"
                         ".forEach((each) => each.location = 'about:blank')")
        wait_until(lambda: sum("order 17" in text for text in texts()) == 3, texts)

    def test_a_lost_connection_keeps_the_last_state_and_a_job_waits(self):
        self.shell("homeless", "true", "--constraint", "node.labels.disk==ssd")
        self.shell("later", "true", "--constraint", "node.labels.disk==ssd", "--mode", "replicated-job")
        self.addCleanup(self.node.docker, "service", "rm", "homeless", "later")
        self.open("services")
        self.has("tr", "homeless", "down")
        self.has("tr", "later", "waiting")
        self.browser.devtools("Network.enable")
        self.browser.devtools("Network.setBlockedURLs", urls=["*/data/*"])
        self.addCleanup(self.browser.devtools, "Network.setBlockedURLs", urls=[])
        self.node.docker("node", "update", "--label-add", "rack=1", "node1")
        self.shows("The manager does not answer.")
        self.browser.press("1")
        self.shows("The problems are not known")
        self.browser.press("2")
        self.has("tr", "homeless", "down")
        self.open("networks?at=5")
        self.shows("The manager does not answer.")
        self.browser.devtools("Network.setBlockedURLs", urls=[])
        self.shows("at record 5")

    def test_the_time_of_a_record_includes_it_and_a_plan_follows_the_present(self):
        self.node.create("site", "--replicas", "0", "--label", "skein.http.host=a.example.com",
                         "--label", "skein.http.port=80")
        self.addCleanup(self.node.docker, "service", "rm", "site")
        line = json.loads(self.node.skein("log", "tail", "--format", "json", "--last", "1",
                                          "--filter", "type=ServiceCreated"))
        self.open("services")
        self.type_time(line["time"][:23] + "Z")
        self.shows("Back to now")
        self.has("tr", "site")
        self.browser.run("history.back()")
        self.lacks("Back to now")
        for text in ("0.001 seconds ago", "0h0m0.001s"):
            self.type_time(text)
            self.shows("Back to now")
            self.click("Back to now")
            self.lacks("Back to now")
        self.open(f"plan?at={line['index']}")
        self.shows("Nothing to change")
        self.node.create("young_db", "--replicas", "0", "--label", "com.docker.stack.namespace=young")
        self.addCleanup(self.node.docker, "service", "rm", "young_db")
        self.has(".card", "remove service young_db")
        self.has("#scope", "stack young")

    def test_a_released_volume_names_the_node_with_its_data(self):
        self.node.create("db", "--mount", "type=volume,src=pgdata,dst=/data")
        self.addCleanup(self.node.docker, "service", "rm", "db")
        self.node.wait_running("db", 1)
        self.node.docker("service", "scale", "--detach", "db=0")
        wait_until(lambda: not self.node.tasks("db"), "no task")
        self.open("volumes")
        self.has("td[data-name='Data on']", "node1")
        self.node.skein("volume", "release", "pgdata")
        self.has("td[data-name='Earlier data left on']", "node1")

    def test_a_search_field_agrees_with_its_rows(self):
        self.open("services")
        self.has("tr", "shop")
        self.browser.type("#search", "-1")
        self.shows("Nothing matches the filter.")
        self.click("Services")
        self.has("tr", "shop")
        self.assertEqual(self.value("search"), "")

    def test_changes_are_named_without_their_values(self):
        self.node.docker("secret", "create", "key", "-", typed="one")
        self.node.skein("secret", "update", "key", "-", typed="two")
        self.open("files?filter=key")
        self.has("td[data-name='Version']", "2")
        self.has("td[data-name='Replaced']", ":")
        self.shell("once", "true", "--mode", "replicated-job", "--env", "PASSWORD=hush1")
        self.addCleanup(self.node.docker, "service", "rm", "once")
        self.node.docker("service", "update", "--detach", "--env-add", "PASSWORD=hush2", "once")
        self.open("events?filter=type%3DServiceUpdated")
        self.has(".chain li", "once", "changed: env[PASSWORD]")
        self.open("service/once")
        self.has("td[data-name='Task']", "once.0")

    def test_routes_show_their_requests(self):
        self.node.create("busy", *route_labels(host="busy.test", port=80, https="off"))
        self.addCleanup(self.node.docker, "service", "rm", "busy")
        wait_until(lambda: self.node.curl("-f", "-H", "Host: busy.test", "http://127.0.0.1/")[0] == 0, "an answer", 60)
        self.open("routes")
        self.has("tr", "busy.test", "/s", "%", "ms")
        self.open("service/busy")
        for title in ("Requests", "Errors (5xx)", "Time (p95)"):
            self.has("figure", title)
        self.has("figure line.deployment", "busy changed by root")

    def test_a_first_script_that_fails_is_loaded_again_and_a_key_finds_a_search(self):
        self.browser.devtools("Network.enable")
        self.browser.devtools("Network.setBlockedURLs", urls=["*/base.js"])
        self.addCleanup(self.browser.devtools, "Network.setBlockedURLs", urls=[])
        self.browser.open("about:blank")
        self.open()
        self.shows("Loading")
        self.browser.devtools("Network.setBlockedURLs", urls=[])
        self.shows("nodes ready")
        self.browser.press("/")
        wait_until(lambda: self.browser.run("return document.activeElement.id") == "search", "the field has the focus")

    def test_a_link_on_another_site_opens_the_page(self):
        self.browser.open(f"data:text/html,<a href='{self.url}/'>console</a>")
        self.click("console")
        self.shows("nodes ready")


if __name__ == "__main__":
    unittest.main()
