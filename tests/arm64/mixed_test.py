"""The arm64 programs, under qemu, with a daemon of this machine and with its files.

SKEIN_BUILD_DIR is this machine's build tree, SKEIN_ARM64_BUILD the other one, and SKEIN_QEMU the emulator's command.
"""
import json
import os
import shlex
import subprocess
import sys
import tarfile
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
from lab import Lab, binary, wait_until  # noqa: E402

ARM64 = os.path.join(os.environ["SKEIN_ARM64_BUILD"], "bin")
QEMU = shlex.split(os.environ["SKEIN_QEMU"])
RECORDS = 5000  # more than a segment
TEXT = "größe=日本\x7f"  # bytes that differ as signed and as unsigned char


class MixedTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.node, = cls.lab.swarm()
        cls.node.docker("secret", "create", "password", "-", typed=TEXT)
        cls.node.create("web", "--env", TEXT, "--secret", "password", "--limit-cpu", "0.3")
        cls.node.wait_running("web", 1)
        cls.node.stop()
        subprocess.run([binary("long_log"), cls.node.data_root + "/swarm", str(RECORDS)], check=True)
        cls.start()

    @classmethod
    def start(cls):
        cls.node.start()
        wait_until(lambda: cls.node.http("GET", "/v1.44/swarm")[0] == 200, cls.node.log)

    def arm64(self, *arguments):
        environment = dict(os.environ, SKEIN_HOST="unix://%s/control.sock" % self.node.exec_root,
                           DOCKER_CONFIG=self.node.home)
        done = subprocess.run([*QEMU, ARM64 + "/skein", *arguments], env=environment, capture_output=True, text=True,
                              timeout=600, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout.strip()

    def test_both_clients_print_the_same(self):
        for command in (("service", "inspect", "web"), ("service", "inspect", "--pretty", "web"),
                        ("log", "tail", "--from", "1", "--to", "300"), ("log", "show", "300")):
            self.assertEqual(self.arm64(*command), self.node.skein(*command))

    def test_both_clients_create_the_same_service(self):
        specs = []
        for client in (self.arm64, self.node.skein):
            client("service", "create", "--detach", "--no-resolve-image", "--name", "same", "--env", TEXT,
                   "--limit-memory", "0.3g", "--stop-grace-period", "0.1m0.7s", "--replicas", "0", "skein/whoami:1")
            specs.append(self.node.get("/v1.44/services/same")["Spec"])
            client("service", "rm", "same")
        self.assertEqual(specs[0], specs[1])
        self.assertEqual(specs[0]["TaskTemplate"]["ContainerSpec"]["Env"], [TEXT])

    def test_arm64_checks_a_claim(self):
        claim = self.node.home + "/claim.json"
        with open(claim, "w", encoding="utf-8") as file:
            file.write(self.node.skein("log", "prove", "10"))
        self.assertEqual(self.arm64("log", "check", claim), self.node.skein("log", "check", claim))

    def test_arm64_verifies_the_stored_log_and_folds_it_to_the_same_state(self):
        self.node.stop()
        self.addCleanup(self.start)
        verified = self.arm64("log", "verify", "--deep", "--data-root", self.node.data_root)
        self.assertIn("the records give the same state", verified)
        self.assertGreaterEqual(int(verified.split()[0]), RECORDS)

    def test_the_demo_image_has_the_architecture_of_its_program(self):
        with tarfile.open(ARM64 + "/whoami.tar") as archive:
            image = json.load(archive.extractfile("manifest.json"))[0]
            self.assertEqual(json.load(archive.extractfile(image["Config"]))["architecture"], "arm64")


if __name__ == "__main__":
    unittest.main()
