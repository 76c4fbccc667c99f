"""The same as route_mixups_test.py, with the program that `tools/install-deps release` unpacks."""
import os
import unittest

import careless_clients


class NewerHaproxyTest(careless_clients.CarelessClientsCase):
    def test_that_of_debian_13(self):
        folder = "/var/cache/skein/haproxy-trixie/only"
        self.assertTrue(os.path.exists(folder + "/haproxy"), "type: tools/install-deps release")
        self.each_answer_belongs_to_its_request(folder)


if __name__ == "__main__":
    unittest.main()
