"""A request reaches only its own task, and an answer is whole or an error: with this system's HAProxy."""
import unittest

import careless_clients


class RouteMixupsTest(careless_clients.CarelessClientsCase):
    def test_each_answer_belongs_to_its_request(self):
        self.each_answer_belongs_to_its_request()


if __name__ == "__main__":
    unittest.main()
