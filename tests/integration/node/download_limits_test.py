"""`--max-concurrent-downloads` and `--max-download-attempts`, and their change by a reload."""
import json
import os
import signal
import unittest

import counting_registry as registry
from lab import Lab, wait_until


class DownloadLimitsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.node = self.lab.daemon()
        self.config = os.path.join(self.node.home, "skeind.json")
        self.node.flags += ["--config-file", self.config, "--registry-retry-delay", "0"]

    def limit(self, downloads: int, attempts: int) -> None:
        with open(self.config, "w", encoding="utf-8") as file:
            json.dump({"max-concurrent-downloads": downloads, "max-download-attempts": attempts}, file)

    def most_at_once(self, image: str) -> int:
        self.node.docker("pull", "%s/%s" % (registry.ADDRESS, image))
        return int(self.node.curl("http://%s/most" % registry.ADDRESS)[1])

    def test_they_hold_and_change_by_a_reload(self) -> None:
        self.limit(downloads=2, attempts=2)
        self.node.start()
        registry.start(self, self.node)
        self.assertEqual(self.most_at_once("first:together-2"), 2)
        self.node.docker("pull", registry.ADDRESS + "/second:fails-2", status=1)
        self.limit(downloads=4, attempts=3)
        self.node.process.send_signal(signal.SIGHUP)
        wait_until(lambda: "Reloaded configuration: " in self.node.log(), "the new configuration")
        self.assertEqual(self.most_at_once("third:together-4"), 4)
        self.node.docker("pull", registry.ADDRESS + "/fourth:fails-2")


if __name__ == "__main__":
    unittest.main()
