"""Machines that come back otherwise than they went: at another address, with an empty disk, or late."""
import os
import shutil
import subprocess
import unittest

from lab import Lab, wait_until


def readdress(daemon, address):
    """The machine's only address is another one from now on."""
    for words in ("addr flush dev eth0", "addr add %s/24 dev eth0" % address):
        subprocess.run(["ip", "-n", daemon.netns] + words.split(), check=True)
    daemon.address = address


class ComebackTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)

    def wait_managers(self, asked, wanted):
        """`wanted`: {host name: manager status}"""
        def same():
            rows = asked.docker("node", "ls", "--format", "{{.Hostname}}={{.ManagerStatus}}", status=None)
            return dict(row.split("=") for row in rows.splitlines()) == wanted
        wait_until(same, lambda: "%s; node ls says\n%s%s\n%s" % (
            wanted, asked.docker("node", "ls", status=None), asked.stderr, asked.log()[-3000:]), 60)

    def test_a_manager_restarts_at_another_address(self):
        one, two, three = self.lab.swarm(managers=3)
        three.stop()
        readdress(three, "10.77.0.33")
        three.start()
        self.wait_managers(three, {"node1": "Leader", "node2": "Reachable", "node3": "Reachable"})
        shown = lambda: one.docker("node", "inspect", "--format", "{{.Status.Addr}} {{.ManagerStatus.Addr}}", "node3",
                                   status=None)
        wait_until(lambda: shown() == "10.77.0.33 10.77.0.33:2377", lambda: "all know where it is: " + shown(), 60)
        two.kill()  # from now on nothing is decided without it
        one.docker("config", "create", "decided", __file__)
        self.assertEqual(three.docker("config", "ls", "--format", "{{.Name}}"), "decided")
        three.kill()  # and now its next address cannot be logged before it is there
        readdress(three, "10.77.0.34")
        three.start()
        wait_until(lambda: shown() == "10.77.0.34 10.77.0.34:2377", lambda: "all know where it is: " + shown(), 60)

    def test_a_manager_that_lost_its_disk_takes_part_anew(self):
        one, two, three = self.lab.swarm(managers=3)
        one.docker("config", "create", "kept", __file__)
        old = three.docker("info", "--format", "{{.Swarm.NodeID}}")
        three.kill()
        shutil.rmtree(three.data_root, ignore_errors=True)  # but for mounts
        self.assertFalse(os.path.exists(os.path.join(three.data_root, "swarm")))
        self.wait_managers(one, {"node1": "Leader", "node2": "Reachable", "node3": "Unreachable"})
        three.start()
        three.join(one, "manager")
        wait_until(lambda: one.docker("info", "--format", "{{.Swarm.Managers}}") == "4", "it takes part", 60)
        self.assertEqual(three.docker("config", "ls", "--format", "{{.Name}}"), "kept")
        two.docker("node", "rm", "--force", old, status=1)
        self.assertIn("is a cluster manager and is a member of the raft cluster", two.stderr)
        two.docker("node", "demote", old)
        wait_until(lambda: two.docker("node", "rm", old, status=None), lambda: "it can be removed: " + two.stderr, 60)
        self.wait_managers(two, {"node1": "Leader", "node2": "Reachable", "node3": "Reachable"})
        self.assertNotEqual(three.docker("info", "--format", "{{.Swarm.NodeID}}"), old)
        one.kill()
        three.docker("config", "create", "decided", __file__)

    def test_a_founder_with_several_addresses_is_asked_which(self):
        one = self.lab.host().start()
        subprocess.run(["ip", "-n", one.netns, "addr", "add", "10.78.0.1/24", "dev", "eth0"], check=True)
        said = ("could not choose an IP address to advertise since this system has multiple addresses on interface "
                "eth0 (10.77.0.1 and 10.78.0.1) - specify one with --advertise-addr")
        one.docker("swarm", "init", status=1)
        self.assertTrue(one.stderr.strip().endswith(said), one.stderr)
        self.assertEqual(one.docker("info", "--format", "{{.Swarm.LocalNodeState}}"), "inactive")

    def test_a_join_goes_on_when_nobody_waits_any_more(self):
        one, two = self.lab.host().start(), self.lab.host().start()
        one.docker("swarm", "init", "--listen-addr", "0.0.0.0:2378", "--advertise-addr", "10.77.0.99")  # not there yet
        token = one.docker("swarm", "join-token", "worker")
        self.assertIn("10.77.0.99:2378", token)
        two.docker("swarm", "join", "--token", token.split("--token ")[1].split()[0], one.address + ":2378", status=1)
        self.assertIn("Timeout was reached before node joined. The attempt to join the swarm will continue in the "
                      "background. Use the \"docker info\" command to see the current swarm status of your node.",
                      two.stderr)
        state = lambda: two.docker("info", "--format", "{{.Swarm.LocalNodeState}}")
        self.assertEqual(state(), "pending")
        subprocess.run(["ip", "-n", one.netns, "addr", "add", "10.77.0.99/24", "dev", "eth0"], check=True)
        wait_until(lambda: state() == "active", "it has joined", 60)
        wait_until(lambda: "Ready" in one.nodes().get("node2", ()), one.nodes)

    def test_a_swarm_is_founded_anew_at_another_address(self):
        one, two = self.lab.swarm(managers=1), self.lab.host().start()
        one = one[0]
        one.docker("config", "create", "kept", __file__)
        one.docker("swarm", "init", "--force-new-cluster", "--listen-addr", "10.9.9.9", status=1)
        self.assertEqual(one.docker("config", "ls", "--format", "{{.Name}}"), "kept")  # as before
        readdress(one, "10.77.0.91")
        one.docker("swarm", "init", "--force-new-cluster", "--advertise-addr", one.address)
        self.assertEqual(one.docker("info", "--format", "{{.Swarm.NodeAddr}}"), one.address)
        self.assertIn(one.address + ":2377", one.docker("swarm", "join-token", "worker"))
        two.join(one)
        self.assertEqual(one.docker("config", "ls", "--format", "{{.Name}}"), "kept")
        wait_until(lambda: two.docker("info", "--format", "{{(index .Swarm.RemoteManagers 0).Addr}}") ==
                   one.address + ":2377", "others hear where it is", 60)


if __name__ == "__main__":
    unittest.main()
