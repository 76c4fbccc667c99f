"""What `skein doctor` and a failed `docker swarm join` say of the network, and that the recommended commands help."""
import os
import re
import select
import shutil
import signal
import subprocess
import unittest
from typing import Any

from lab import Lab, binary


def on(host: Any, *command: str) -> subprocess.CompletedProcess[str]:
    environment = dict(os.environ, SKEIN_HOST="unix://%s/control.sock" % host.exec_root)
    return subprocess.run(["nsenter", "--net=/run/netns/" + host.netns] + list(command), env=environment,
                          capture_output=True, text=True, check=False, timeout=60)


def doctor(test: unittest.TestCase, host: Any, *flags: str) -> str:
    done = on(host, binary("skein"), "doctor", "--faults-only", "--data-root", host.data_root, *flags)
    test.assertEqual(done.stderr, "")
    test.assertEqual(done.returncode, 1 if done.stdout else 0)
    return done.stdout


def drop(test: unittest.TestCase, host: Any, *packets: str) -> None:
    test.assertEqual(on(host, "iptables", "-A", "INPUT", *packets, "-j", "DROP").returncode, 0)


def mend(test: unittest.TestCase, said: str, host: Any) -> None:
    """Types the command that was recommended."""
    command = re.search(r"-> on (?:that|this|both) \w+: (.*)", said)
    assert command, said
    test.assertEqual(on(host, "sh", "-c", command[1]).returncode, 0, command[1])


class DoctorTest(unittest.TestCase):
    """On a node of a swarm."""

    def setUp(self) -> None:
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.one, self.two = self.lab.swarm(managers=1, workers=1)

    def test_a_narrow_path_and_another_firewall_are_found(self) -> None:
        self.assertEqual(doctor(self, self.one), "")
        on(self.one, "ip", "link", "set", "eth0", "mtu", "1400")
        self.assertIn("packets of 1500 bytes do not fit on the way to %s (%s)" % (self.two.name, self.two.address),
                      doctor(self, self.one))
        on(self.one, "ip", "link", "set", "eth0", "mtu", "1500")
        rules = "add table ip other; add chain ip other f { type filter hook forward priority 0; policy drop; }"
        self.assertEqual(on(self.one, "nft", rules).returncode, 0)
        said = doctor(self, self.one)
        self.assertIn("another firewall drops forwarded packets (chain ip other f)", said)
        mend(self, said, self.one)
        self.assertEqual(doctor(self, self.one), "", "the policy is still drop, but connections pass")

    def test_lost_packets_of_containers_are_found(self) -> None:
        self.one.create("web", "--mode", "global", "--publish", "8080:80")
        self.one.wait_running("web", 2)
        self.assertEqual(doctor(self, self.one), "")
        drop(self, self.two, "-p", "udp", "--dport", "4789")
        said = doctor(self, self.one)
        self.assertIn("packets to port 4789/udp are lost between this node and %s (%s)" %
                      (self.two.name, self.two.address), said)
        mend(self, said, self.two)
        self.assertIn("port 4789/udp cannot be tried", doctor(self, self.one, "--exec-root", self.one.data_root))
        self.assertEqual(doctor(self, self.one), "")


class MachineTest(unittest.TestCase):
    """On a machine by itself."""

    def setUp(self) -> None:
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.node = self.lab.host()

    def test_firewalls_that_reject_by_a_rule(self) -> None:
        self.node.start()
        before = on(self.node, "sh", "-c", "ip -br link | cut -d' ' -f1; nft list tables").stdout
        self.assertNotIn("forwards packets", on(self.node, binary("skein"), "doctor").stdout)
        self.assertEqual(on(self.node, "sh", "-c", "ip -br link | cut -d' ' -f1; nft list tables").stdout, before)
        on(self.node, "iptables", "-P", "FORWARD", "ACCEPT")
        self.assertIn("forwards packets between its networks", on(self.node, binary("skein"), "doctor").stdout)
        on(self.node, "sh", "-c", "iptables -N ALL; iptables -A ALL -j REJECT; iptables -I FORWARD 2 -j ALL")
        said = doctor(self, self.node)
        self.assertIn("another firewall drops forwarded packets (iptables)", said)
        mend(self, said, self.node)
        self.assertEqual(doctor(self, self.node), "")
        rules = ("add table inet firewalld; add chain inet firewalld f { type filter hook forward priority 10; };"
                 "add rule inet firewalld f ct state established accept;"
                 "add rule inet firewalld f ct status dnat accept;"
                 "add rule inet firewalld f reject with icmpx admin-prohibited")
        self.assertEqual(on(self.node, "nft", rules).returncode, 0)
        said = doctor(self, self.node)
        self.assertIn("(firewalld)\n       containers on this node cannot reach other machines\n", said)
        self.assertIn("firewall-cmd --permanent --zone=trusted", said)

    def test_a_daemon_that_does_not_answer_is_named(self) -> None:
        self.node.start().process.send_signal(signal.SIGSTOP)
        command = ["nsenter", "--net=/run/netns/" + self.node.netns, binary("skein"), "-H",
                   "unix://%s/control.sock" % self.node.exec_root, "doctor"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as waiting:
            try:
                assert waiting.stdout
                self.assertTrue(select.select([waiting.stdout], [], [], 60)[0])
                self.assertIn("The daemon has not answered", waiting.stdout.readline())
            finally:
                self.node.process.send_signal(signal.SIGCONT)
            self.assertIn("This machine is ready", waiting.stdout.read())

    def test_a_full_disk_and_an_unusable_certificate(self) -> None:
        """The doctor is not told the data root."""
        os.mkdir(self.node.data_root)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=200m", "tmpfs", self.node.data_root], check=True)
        self.node.start().docker("swarm", "init", "--advertise-addr", self.node.address)
        self.assertIn("This machine is ready", on(self.node, binary("skein"), "doctor").stdout)
        filler = os.path.join(self.node.data_root, "filler")
        subprocess.run(["fallocate", "-l", str(shutil.disk_usage(self.node.data_root).free - 2 ** 20), filler],
                       check=True)
        said = on(self.node, binary("skein"), "doctor").stdout
        self.assertIn("the disk of %s is full" % self.node.data_root, said)
        self.assertNotIn("ready", said)
        os.unlink(filler)
        self.node.stop()
        for start, end, expected in (("20200101000000Z", "20200401000000Z", "expired at 2020-04-01"),
                                     ("20900101000000Z", "20900401000000Z", "is not valid before 2090-01-01")):
            self.replace_certificate(start, end)
            self.assertIn("the certificate of this node " + expected, doctor(self, self.node))

    def replace_certificate(self, start: str, end: str) -> None:
        """By one with the same names that is valid between these times."""
        config = ("[ca]\ndefault_ca=own\n[own]\ndatabase=index\nserial=serial\nnew_certs_dir=.\ndefault_md=sha256\n"
                  "policy=names\npreserve=yes\nunique_subject=no\n[names]\nO=supplied\nOU=supplied\nCN=supplied\n")
        script = ("printf %s \"$1\" >config; touch index; openssl ecparam -name prime256v1 -genkey -out key;"
                  "openssl x509 -x509toreq -in $0 -signkey key -out request;"
                  "openssl ca -batch -notext -rand_serial -config config -selfsign -keyfile key -in request -out $0"
                  " -startdate $2 -enddate $3")
        path = os.path.join(self.node.data_root, "swarm/certificates/swarm-node.crt")
        subprocess.run(["sh", "-ec", script, path, config, start, end], cwd=self.node.home, check=True,
                       capture_output=True)


class JoinTest(unittest.TestCase):
    """On a machine that is to join a swarm."""

    def setUp(self) -> None:
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.manager, self.machine = self.lab.host().start(), self.lab.host().start()
        self.manager.docker("swarm", "init", "--advertise-addr", self.manager.address)
        self.token = self.manager.docker("swarm", "join-token", "-q", "worker")

    def refused(self, address: str = "", token: str = "") -> str:
        """-> what `docker swarm join` says"""
        self.machine.docker("swarm", "join", "--token", token or self.token, "--advertise-addr", self.machine.address,
                            address or self.manager.address + ":2377", status=1)
        return str(self.machine.stderr)

    def test_a_firewall_in_the_way(self) -> None:
        drop(self, self.manager, "-p", "tcp", "--dport", "2377")
        said = self.refused()
        expected = "a firewall drops packets to port 2377/tcp of " + self.manager.address
        self.assertIn(expected, said)
        self.assertIn(expected, doctor(self, self.machine, "--join", self.manager.address))
        mend(self, said, self.manager)
        self.assertEqual(doctor(self, self.machine, "--join", self.manager.address), "")
        self.assertIn("--join needs the address", on(self.machine, binary("skein"), "doctor", "--join", "").stderr)
        self.machine.join(self.manager)

    def test_large_packets_get_lost(self) -> None:
        """At the switch, without a word."""
        subprocess.run(["ip", "-n", self.lab.switch, "link", "set", self.manager.port_on_switch, "mtu", "600"],
                       check=True)
        for host in (self.manager, self.machine):
            on(host, "ip", "link", "set", "eth0", "gso_max_segs", "1")  # else the kernel hands on many packets as one
        said = self.refused()
        self.assertIn("packets of more than 576 bytes are lost on the way to " + self.manager.address, said)
        mend(self, said, self.machine)
        self.machine.join(self.manager)

    def test_wrong_addresses_and_tokens(self) -> None:
        self.assertIn('the name "mgr" does not resolve', self.refused("mgr:2377"))
        self.assertIn("nothing listens on port 2399 of " + self.manager.address,
                      self.refused(self.manager.address + ":2399"))
        self.assertIn("10.99.0.1 is unreachable (Network is unreachable)", self.refused("10.99.0.1"))
        self.machine.docker("swarm", "init", "--advertise-addr", self.machine.address)
        other = self.machine.docker("swarm", "join-token", "-q", "worker")
        self.machine.docker("swarm", "leave", "--force")
        self.assertIn("the join token is for another swarm", self.refused(token=other))


if __name__ == "__main__":
    unittest.main()
