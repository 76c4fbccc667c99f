"""Types the commands of the founding documents with `-d aliyunecs`: the API is a mock, whose instances are real hosts.

The mock, the hosts and the client are in a network namespace that has no way out.
"""
import json
import os
import random
import subprocess
import sys
import tempfile
import unittest

from lab import REPOSITORY, binary
from machine_lab import MachineLab

MOCK = os.path.join(REPOSITORY, "tests/mocks/ecs_mock.py")
CHARGED = ("instances", "addresses", "key_pairs")


class EcsMachineTest(unittest.TestCase):
    def setUp(self) -> None:
        self.lab = MachineLab()
        self.addCleanup(self.lab.clean)
        hosts = tempfile.TemporaryDirectory(prefix="skein-hosts-")
        self.addCleanup(hosts.cleanup)
        self.network = "10.%d" % random.randrange(100, 250)  # their cgroups are named by address
        self.mock = subprocess.Popen(["nsenter", "--net=/run/netns/" + self.lab.netns, sys.executable, "-B", MOCK,
                                      "--hosts", hosts.name, "--programs", os.path.dirname(binary("skein")),
                                      "--network", self.network], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                     text=True)
        self.addCleanup(self.mock.communicate)  # it ends with its standard input
        assert self.mock.stdout
        self.url = self.mock.stdout.readline().strip()
        self.assertTrue(self.url.startswith("http://127.0.0.1:"), self.url)
        self.variables = {"ECS_API_ENDPOINT": self.url, "ECS_ACCESS_KEY_ID": "testid",
                          "ECS_ACCESS_KEY_SECRET": "testsecret", "ECS_REGION": "cn-hangzhou",
                          "ECS_ZONE": "cn-hangzhou-b", "ECS_INSTANCE_TYPE": "ecs.n4.small",
                          "ECS_INTERNET_MAX_BANDWIDTH": "1", "ECS_UPGRADE_KERNEL": "true"}

    def machine(self, *arguments: str, **more: str) -> str:
        return self.lab.machine(*arguments, **self.variables, **more)

    def engine_name(self) -> str:
        """By the stock client, as `machine env` connects it."""
        return self.lab.docker("node1", "info", "--format", "{{.Name}}", **self.variables)

    def charged(self) -> list[str]:
        state = json.loads(self.lab.run("curl", "-sS", self.url + "/state"))
        return [name for kind in CHARGED for name in state[kind]]

    def test_the_founding_commands_work(self) -> None:
        self.machine("create", "-d", "aliyunecs", "node1")
        self.assertEqual(self.machine("ls", "--format", "{{.Name}} {{.DriverName}} {{.State}}"),
                         "node1 aliyunecs Running")
        self.assertEqual(self.machine("ip", "node1"), self.network + ".3.2")
        self.assertEqual(self.machine("ssh", "node1", "hostname"), "node1")
        self.assertEqual(self.engine_name(), "node1")
        self.machine("kill", "node1")
        self.assertEqual(self.machine("status", "node1"), "Stopped")
        self.machine("start", "node1")
        self.assertEqual(self.engine_name(), "node1")
        self.machine("rm", "-y", "node1")
        self.assertEqual(self.machine("ls", "-q"), "")
        self.assertEqual(self.charged(), [])

    def test_a_password_is_used_once(self) -> None:
        self.machine("create", "-d", "aliyunecs", "node1", ECS_SSH_PASSWORD="aB1 *~+/&=%")
        self.assertEqual(self.machine("ssh", "node1", "hostname"), "node1")
        with open(os.path.join(self.lab.store, "machines/node1/config.json"), encoding="utf-8") as file:
            record = file.read()
        self.assertNotIn("aB1", record)
        self.assertNotIn("testsecret", record)


if __name__ == "__main__":
    unittest.main()
