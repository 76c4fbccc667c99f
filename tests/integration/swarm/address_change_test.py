"""Nodes whose addresses change while their daemons run, as by a new DHCP lease."""
import subprocess
import unittest

from lab import Lab, wait_until
from reach import Reach


def change_address(host, address):
    subprocess.run(["ip", "-n", host.netns, "-batch", "-"], check=True, text=True,
                   input="addr del %s/24 dev eth0\naddr add %s/24 dev eth0\n" % (host.address, address))
    host.address = address


class AddressChangeTest(unittest.TestCase):
    def test_a_worker_and_the_leader_are_followed(self):
        with Lab() as lab, Reach() as reach:
            hosts = lab.swarm(managers=3, workers=1)
            leader, other, worker = hosts[0], hosts[1], hosts[3]
            other.create("web", "--mode", "global", "--publish", "8080:80", "--hostname", "{{.Node.Hostname}}")
            other.wait_running("web", 4, 90)

            def all_answer(host):
                asked = [reach.host_name("/run/netns/" + other.netns, host.address, 8080) for _ in range(4)]
                return set(asked) == {each.name for each in hosts}

            wait_until(lambda: all_answer(other), "all tasks answer, and know their gateways", 90)
            subprocess.run(["ip", "-n", worker.netns, "addr", "add", "10.77.9.9/32", "dev", "eth0"], check=True)
            for host, address in ((worker, "10.77.0.104"), (leader, "10.77.0.101")):
                change_address(host, address)
                wait_until(lambda host=host: other.docker("node", "inspect", "-f", "{{.Status.State}} {{.Status.Addr}}",
                                                          host.name, status=None) == "ready " + host.address,
                           lambda host=host: "the new address is known\n" + host.log()[-3000:], 90)
                for entry in (host, other):
                    wait_until(lambda entry=entry: all_answer(entry), "all tasks answer by " + entry.name, 20)
            wait_until(lambda: other.docker("node", "inspect", "-f", "{{.ManagerStatus.Addr}}", leader.name) ==
                       "10.77.0.101:2377", "the manager's new address is in the log")
            leader.docker("service", "update", "--detach", "--label-add", "a=b", "web")


if __name__ == "__main__":
    unittest.main()
