"""A daemon that is killed while it fills a volume from an image."""
import concurrent.futures
import os
import time
import unittest

import shell_image
from lab import Lab


class VolumeFillTest(unittest.TestCase):
    def test_the_next_container_sees_all_files(self):
        with Lab() as lab, concurrent.futures.ThreadPoolExecutor(1) as pool:
            node = lab.daemon().start()
            shell_image.load(node)
            node.docker("run", "--name", "maker", shell_image.NAME, "sh", "-c",
                        "mkdir /seed; cd /seed; for n in $(seq 10000); do echo $n > $n; done")
            node.docker("commit", "maker", "seed:1")
            node.docker("volume", "create", "data")
            folder = node.docker("volume", "inspect", "-f", "{{.Mountpoint}}", "data")
            run = ("run", "-v", "data:/seed", "seed:1", "sh", "-c", "ls -A /seed | wc -l; cat /seed/* | wc -l")
            first = pool.submit(node.docker, *run, status=None)
            deadline = time.monotonic() + 60
            while not os.listdir(folder) and time.monotonic() < deadline:
                time.sleep(0.001)
            node.kill()
            first.result()
            node.start()
            self.assertEqual(node.docker(*run).split(), ["10000", "10000"])


if __name__ == "__main__":
    unittest.main()
