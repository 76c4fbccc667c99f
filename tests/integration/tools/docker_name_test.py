"""skein under the name docker: what it lacks goes to Docker's client, or it names the package."""
import os
import shutil
import subprocess
import tempfile
import unittest

import shell_image
from lab import binary
from one_node import OneNodeTest

ADVICE = "install docker-ce-cli"


class DockerNameTest(OneNodeTest):
    def setUp(self):
        self.ours, self.other = (tempfile.mkdtemp(dir=self.node.home) for _ in range(2))
        os.symlink(binary("skein"), self.ours + "/docker")
        self.environment = {"PATH": self.ours + ":" + self.other, "DOCKER_CONFIG": self.ours,
                            "DOCKER_HOST": "unix://" + self.node.socket}

    def docker(self, *words, status=0, typed=""):
        done = subprocess.run([self.ours + "/docker", *words], env=self.environment, input=typed, timeout=60,
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return (done.stdout + done.stderr).strip()

    def other_is(self, script):
        with open(self.other + "/docker", "w", encoding="utf-8") as file:
            file.write("#!/bin/sh\n" + script + "\n")
        os.chmod(self.other + "/docker", 0o755)

    def test_dockers_client_does_what_skein_lacks_on_the_same_daemon(self):
        os.symlink(shutil.which("docker"), self.other + "/docker")
        self.environment["SKEIN_HOST"] = "unix://%s/control.sock" % self.node.exec_root
        self.environment["DOCKER_HOST"] = "unix://%s/none.sock" % self.ours
        said = self.docker("run", "-i", "--name", "kept", "--mount", "type=tmpfs,dst=/m", shell_image.NAME, "sh", "-c",
                           "cat; grep -c ' /m ' /proc/mounts; exit 7", typed="typed\n", status=7)
        self.assertEqual(said, "typed\n1")
        self.docker("container", "rename", "kept", "renamed")
        self.assertEqual(self.node.docker("ps", "-a", "--format", "{{.Names}}"), "renamed")
        self.docker("rm", "renamed", "--volumes")
        self.assertEqual(self.node.docker("ps", "-aq"), "")
        self.docker("network", "create", "plain")
        self.assertEqual(self.node.docker("network", "inspect", "-f", "{{.Driver}}", "plain"), "bridge")

    def test_what_skein_has_is_not_passed_on(self):
        self.other_is("exit 99")
        self.assertEqual(self.docker("run", "--rm", shell_image.NAME, "echo", "--mount", "-x"), "--mount -x")
        self.assertIn("skein/shell", self.docker("images"))
        self.assertIn("Usage:", self.docker("network", "ls", "--help"))
        self.assertNotIn(ADVICE, self.docker("rm", status=125))
        self.assertNotIn(ADVICE, self.docker("network", "create", "-d", "overlay", "wide", status=1))

    def test_arguments_are_passed_unchanged(self):
        self.other_is('printf "[%s]" "$@"')
        for words in (["push", "a b", "", "$HOME"], ["--config", "x", "ps"], ["run", "-d", "--mount", "m", "-x"],
                      ["build", "-"]):
            self.assertEqual(self.docker(*words), "".join("[%s]" % word for word in words))

    def test_commands_for_another_daemon(self):
        del self.environment["DOCKER_HOST"]
        with open(self.ours + "/config.json", "w", encoding="utf-8") as file:
            file.write('{"currentContext": "shop"}')
        self.assertRegex(self.docker("ps", status=1), "(?s)cannot use the context shop.*" + ADVICE)
        self.other_is('echo "other $DOCKER_HOST"')
        self.assertEqual(self.docker("ps"), "other")
        self.assertIn("skein/shell", self.docker("-H", "unix://" + self.node.socket, "images"))
        self.environment["DOCKER_HOST"] = "ssh://localhost"
        self.assertEqual(self.docker("ps"), "other ssh://localhost")

    def test_without_dockers_client_the_package_is_named(self):
        self.assertRegex(self.docker("push", "app", status=1), "(?s)unknown command.*" + ADVICE)
        self.assertRegex(self.docker("run", "--mount", "x", "app", status=125), "(?s)unknown flag: --mount.*" + ADVICE)
        self.assertIn(ADVICE + " and docker-compose-plugin", self.docker("compose", "up", status=1))
        self.assertIn("unknown command: skein buildx", self.docker("buildx", "build", ".", status=1))
        self.assertIn("unknown flag: -D", self.docker("-D", "ps", status=125))

    def test_a_line_that_means_something_else_to_skein_is_refused(self):
        self.assertIn("only overlay networks", self.docker("network", "create", "plain", status=125))
        self.assertIn("needs a source and a target", self.docker("tag", "app", status=125))

    def test_a_script_that_calls_skein_again_ends(self):
        self.other_is('exec %s/docker "$@"' % self.ours)
        self.assertIn(ADVICE, self.docker("push", "app", status=1))


if __name__ == "__main__":
    unittest.main()
