"""The console of a manager that has no leader."""
import unittest

import console_login
from browser import Browser
from console_case import ConsoleCase
from lab import Lab


class ConsoleQuorumTest(ConsoleCase):
    def test_every_page_says_that_it_may_be_out_of_date(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        one, two = lab.host(), lab.host()
        one.flags += ["--console", "127.0.0.1:8800"]
        one.start().docker("swarm", "init", "--advertise-addr", one.address)
        two.start().join(one, "manager")
        self.url = "http://127.0.0.1:8800"
        self.browser = Browser(one)
        self.addCleanup(self.browser.close)
        console_login.log_in(self.browser, self.url, console_login.new_token(one, self.url))
        self.open("nodes")
        self.shows("node2")
        two.kill()
        self.has("[role=alert]", "The cluster has no leader. This page may be out of date.")
        two.start()
        self.lacks("may be out of date")


if __name__ == "__main__":
    unittest.main()
