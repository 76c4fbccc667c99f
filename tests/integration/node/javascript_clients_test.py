"""dockerode and Testcontainers, from npm. dockerd confirms the results that javascript_clients.js expects."""
import os
import subprocess
import unittest

import shell_image
from lab import Daemon, Lab
from old_engine import DockerDaemon

LIBRARIES = "/opt/skein-test-libraries/node_modules"  # tools/install-deps puts them there
SCRIPT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "javascript_clients.js")


class SkeinTest(unittest.TestCase):
    kind = Daemon
    line_every = "1000"  # seconds; of a container whose line Testcontainers waits for

    def check(self, library):
        with Lab() as lab:
            node = lab.daemon(kind=self.kind).start()
            shell_image.load(node)
            # Testcontainers' reaper is an image of Docker Hub.
            environment = {"PATH": os.environ["PATH"], "HOME": node.home, "TMPDIR": node.home, "NODE_PATH": LIBRARIES,
                           "DOCKER_HOST": "unix://" + node.socket, "TESTCONTAINERS_RYUK_DISABLED": "true",
                           "TESTCONTAINERS_HOST_OVERRIDE": "127.0.0.1", "LINE_EVERY": self.line_every}
            done = subprocess.run(["nsenter", "--net=/run/netns/" + node.netns, "node", SCRIPT, library], timeout=200,
                                  env=environment, capture_output=True, text=True, check=False)
            self.assertEqual((done.returncode, done.stdout), (0, "done\n"), done.stderr + node.log()[-2000:])
            self.assertEqual(node.docker("ps", "-aq"), "")

    def test_dockerode(self):
        self.check("dockerode")

    def test_testcontainers(self):
        self.check("testcontainers")


class DockerdTest(SkeinTest):
    kind = DockerDaemon
    line_every = "1"  # the StartedAt of dockerd 20.10 can be later than the first line, which `since` then omits


if __name__ == "__main__":
    unittest.main()
