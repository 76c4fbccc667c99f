"""Links, exec and failed starts, in the details that dockerd has."""
import unittest

import shell_image
from lab import wait_until
from one_node import OneNodeTest

SHELL = shell_image.NAME


class ContainerDetailsTest(OneNodeTest):
    def sleeper(self, name, *flags, status=0):
        self.node.docker("run", "-d", "--name", name, *flags, SHELL, "sleep", "99", status=status)

    def shown(self, name, template):
        return self.node.docker("inspect", "-f", template, name)

    def test_a_link_follows_its_container_to_another_address_and_name(self):
        node = self.node
        self.sleeper("db")
        self.sleeper("app", "--link", "db:store")
        node.docker("stop", "-t", "0", "db")
        self.sleeper("between")
        node.docker("rename", "db", "db2")
        node.docker("start", "db2")
        address = self.shown("db2", "{{.NetworkSettings.Networks.bridge.IPAddress}}")
        self.assertEqual(node.docker("exec", "app", "grep", "store", "/etc/hosts").split()[0], address)
        self.assertEqual(self.shown("app", "{{.HostConfig.Links}}"), "[/db2:/app/store]")
        node.docker("restart", "-t", "0", "app")

    def test_a_home_that_is_not_utf8_stops_no_exec_and_no_health_check(self):
        self.sleeper("latin", "-u", "ana")
        self.node.docker("exec", "-u", "0", "latin", "sh", "-c",
                         r"printf 'ana:x:1000:1001::/home/\344:/bin/sh\n' >/etc/passwd")
        self.assertEqual(self.node.docker("exec", "latin", "id", "-u"), "1000")
        self.node.docker("commit", "latin", "latin:1")
        self.node.docker("run", "-d", "--name", "checked", "--health-cmd", "true", "--health-interval", "100ms",
                         "latin:1")
        wait_until(lambda: self.shown("checked", "{{.State.Health.Status}}") == "healthy", "it is healthy")
        self.node.docker("rm", "-f", "latin", "checked")

    def test_exec_keeps_added_groups_and_refuses_a_missing_folder(self):
        self.sleeper("box", "--group-add", "77")
        self.assertEqual(sorted(self.node.docker("exec", "-u", "ana", "box", "id", "-G").split()), ["1001", "50", "77"])
        self.assertIn('chdir to cwd ("/nope")', self.node.docker("exec", "-w", "/nope", "box", "pwd", status=126))
        self.node.docker("exec", "-u", "nobody", "box", "id", status=126)

    def test_a_start_that_fails_for_a_port_is_recorded(self):
        self.sleeper("first", "-p", "8080:80", "-P", "--expose", "70")
        self.assertNotIn("70/tcp", self.shown("first", "{{json .HostConfig.PortBindings}}"))
        self.sleeper("second", "-p", "8080:80", status=125)
        self.assertRegex(self.shown("second", "{{.State.ExitCode}} {{.State.Error}}"), "^128 .*already")
        self.node.docker("rm", "-f", "first")
        self.node.docker("start", "second")
        self.assertEqual(self.shown("second", "{{.State.ExitCode}} {{.State.Error}}"), "0")


if __name__ == "__main__":
    unittest.main()
