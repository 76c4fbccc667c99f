"""Names and addresses of containers of `docker run` on overlay networks, as a client on another node sees them."""
import re
import unittest

import shell_image
from lab import Lab, wait_until


class AttachedContainersTest(unittest.TestCase):
    def setUp(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        self.manager, self.worker = lab.swarm(1, 1)
        shell_image.load(self.manager)
        for name, subnet in (("back", "10.50.0.0/24"), ("other", "10.51.0.0/24")):
            self.manager.docker("network", "create", "-d", "overlay", "--attachable", "--subnet", subnet, name)
        self.manager.docker("run", "-d", "--name", "client", "--network", "back", shell_image.NAME, "sleep", "1000")

    def run_on(self, node, name, number, *flags):
        node.docker("run", "-d", "--name", name, "--hostname", name, "--network", "back", f"--ip=10.50.0.{number}",
                    *flags, "skein/whoami:1")

    def ask(self, *command):
        return self.manager.docker("exec", "client", "busybox", "timeout", "2", "busybox", *command, status=None)

    def wait_for_addresses(self, name, *numbers):
        def found():
            return sorted(map(int, re.findall(r"10\.50\.0\.(\d+)", self.ask("nslookup", "-type=a", name + "."))))
        wait_until(lambda: found() == list(numbers), lambda: f"{name} has {found()}")

    def wait_for_answer(self, name):
        wait_until(lambda: "Hostname: " + name in self.ask("wget", "-qO-", name), name + " answers")

    def test_an_alias_holds_on_its_own_network(self):
        self.run_on(self.worker, "stranger", 101)
        self.worker.docker("network", "connect", "--alias", "db", "other", "stranger")
        self.run_on(self.worker, "real", 102, "--network-alias=db")
        self.wait_for_addresses("db", 102)

    def test_an_alias_leads_to_running_containers(self):
        worker = self.worker
        for number in (101, 102):
            self.run_on(worker, f"db{number}", number, "--network-alias=db")
        self.wait_for_addresses("db", 101, 102)
        worker.docker("kill", "db101")
        self.wait_for_addresses("db", 102)
        worker.docker("network", "connect", "other", "db101")
        worker.kill()
        worker.start()
        self.run_on(worker, "db103", 103, "--network-alias=db")
        self.wait_for_addresses("db", 102, 103)
        worker.docker("start", "db101")
        self.wait_for_addresses("db", 101, 102, 103)

    def test_a_name_on_two_nodes_leads_to_running_containers(self):
        self.run_on(self.worker, "db", 101)
        self.run_on(self.manager, "db", 102)
        self.wait_for_addresses("db", 101, 102)
        for stopped, number in ((self.worker, 102), (self.manager, 101)):
            stopped.docker("kill", "db")
            self.wait_for_addresses("db", number)
            stopped.docker("start", "db")

    def test_its_own_node_knows_an_alias_without_a_leader(self):
        worker = self.worker
        shell_image.load(worker)
        worker.docker("run", "-d", "--name", "near", "--network", "back", shell_image.NAME, "sleep", "1000")
        self.run_on(worker, "real", 101, "--network-alias=db")
        worker.docker("kill", "real")
        look_up = ("exec", "near", "busybox", "nslookup", "-timeout=1", "-type=a", "db.")
        wait_until(lambda: "10.50.0.101" not in worker.docker(*look_up, status=None), "the alias is withdrawn")
        self.manager.kill()
        worker.docker("start", "real")
        wait_until(lambda: "10.50.0.101" in worker.docker(*look_up, status=None), "the alias is known")

    def test_its_node_joins_again(self):
        manager, worker = self.manager, self.worker
        self.run_on(worker, "kept", 101)
        self.run_on(worker, "displaced", 102)
        worker.docker("swarm", "leave")
        manager.docker("node", "rm", "--force", worker.name)
        self.run_on(manager, "taker", 102)
        worker.join(manager)
        self.wait_for_answer("kept")
        self.wait_for_addresses("kept", 101)
        worker.docker("restart", "-t0", "displaced")
        for name in ("displaced", "taker"):
            self.wait_for_answer(name)


if __name__ == "__main__":
    unittest.main()
