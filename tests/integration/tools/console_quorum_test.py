"""The console of a cluster that has lost a worker, its leader, or the beginning of its log."""
import subprocess
import unittest

import console_login
from browser import Browser
from console_case import ConsoleCase
from lab import Lab, binary, wait_until
from wrong_clock import DAY, ShiftedLab


class ConsoleQuorumTest(ConsoleCase):
    url = "http://127.0.0.1:8800"

    def found(self, lab):
        self.addCleanup(lab.clean)
        node = lab.host(flags=["--console", "127.0.0.1:8800"])
        node.start().docker("swarm", "init", "--advertise-addr", node.address, "--dispatcher-heartbeat", "1s")
        return node

    def browse(self, node):
        self.browser = Browser(node)
        self.addCleanup(self.browser.close)
        console_login.log_in(self.browser, self.url, console_login.new_token(node, self.url))

    def test_days_have_their_own_states_until_the_log_drops_them(self):
        node = self.found(ShiftedLab())
        node.create("early", "--replicas", "0")
        node.kill()
        subprocess.run([binary("long_log"), node.data_root + "/swarm", "15000"], check=True)
        node.start().set_clock(3 * DAY)
        wait_until(lambda: "ClockStepped" in node.skein("log", "tail", "--filter", "type=ClockStepped", status=None),
                   "the time follows", 60)
        node.create("late", "--replicas", "0")
        self.browse(node)
        self.open("services?filter=l")
        self.has("tr", "late")
        self.type_time("2 days ago")
        self.has(".then", "2 d")
        self.has("tr", "early")
        self.lacks("late")
        node.skein("setting", "set", "log.keep-age", "1s")
        wait_until(lambda: "the log begins with record" in node.log(), node.log, 90)
        self.open("services?at=5")
        self.has("[role=alert]", "the log begins")
        self.assertNotIn("There are no services", self.browser.text())
        self.open("compare?from=2020-01-01T00:00:00Z")
        self.shows("(the log begins there)")
        self.open("why/service/early")
        self.shows("older records were dropped")

    def test_the_console_of_the_command_outlasts_a_restart(self):
        node = self.found(Lab())
        self.browser = Browser(node)
        self.addCleanup(self.browser.close)
        command = ["nsenter", "--net=/run/netns/" + node.netns, binary("skein"), "--host",
                   f"unix://{node.exec_root}/control.sock", "console"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as shown:
            try:
                url = shown.stdout.readline().split()[1]
                self.browser.open(url)
                self.shows("nodes ready")
                self.browser.open(url.split("?")[0] + "#/routes")
                node.kill()
                self.shows("does not answer")
                self.assertEqual(self.browser.text().count("does not answer"), 1)
                node.start()
                self.lacks("does not answer")
            finally:
                shown.terminate()

    def test_every_page_says_that_it_may_be_out_of_date(self):
        lab = Lab()
        one, two, three = self.found(lab), lab.host(), lab.host()
        two.start().join(one, "manager")
        three.start().join(one)
        three.docker("load", "-i", binary("whoami.tar"))
        one.create("web", "--constraint", "node.hostname==node3")
        one.wait_running("web", 1)
        self.browse(one)
        lab.cut(three)
        three.power_off()
        self.open("nodes")
        self.has("tr", "node3", "down")
        self.open("service/web?tab=output")
        self.has(".problems li", "0 of 1 tasks run")
        self.has(".warning", "node3")
        self.open("node/node3")
        self.shows("CPU and memory of node3 are missing")
        two.kill()
        self.has("[role=alert]", "The cluster has no leader. This page may be out of date.")
        two.start()
        self.lacks("may be out of date")


if __name__ == "__main__":
    unittest.main()
