"""A published port on which a program of the machine listens: the program keeps it, and the user is told."""
import os
import subprocess
import unittest

from lab import Lab, wait_until

PORT = 9171


class PortsInUseTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.one, self.two = self.lab.swarm(managers=1, workers=1)
        folder = os.path.join(self.one.home, "www")
        os.mkdir(folder)
        with open(os.path.join(folder, "index.html"), "w", encoding="utf-8") as file:
            file.write("of the machine")
        program = subprocess.Popen(["nsenter", "--net=/run/netns/" + self.one.netns, "busybox", "httpd", "-f", "-p",
                                    str(PORT), "-h", folder])
        self.addCleanup(program.wait)
        self.addCleanup(program.kill)
        wait_until(lambda: self.answer(self.one) == "of the machine", "the program answers")

    def answer(self, at):
        return self.one.curl("http://%s:%d/" % (at.address, PORT))[1].split(":")[0]

    def test_who_publishes_it_for_one_node_is_refused(self):
        one = self.one
        one.docker("run", "-d", "-p", "%d:80" % PORT, "skein/whoami:1", status=125)
        self.assertIn("bind: address already in use", one.stderr)
        one.create("web", "--publish", "mode=host,target=80,published=%d" % PORT,
                   "--constraint", "node.hostname==" + one.name)
        wait_until(lambda: [t for t in one.tasks("web", running=False) if t["Status"]["State"] == "rejected"],
                   lambda: one.docker("service", "ps", "web"), 60)
        self.assertIn("bind: address already in use", one.docker("service", "ps", "--no-trunc", "web"))
        self.assertEqual(self.answer(one), "of the machine")

    def test_a_port_of_the_routing_mesh_answers_on_the_other_nodes(self):
        self.one.create("web", "--publish", "%d:80" % PORT)
        self.one.wait_running("web", 1, 90)
        wait_until(lambda: self.answer(self.two) == "Hostname", "the service answers on the other node", 60)
        wait_until(lambda: "published port %d/tcp: address already in use" % PORT in self.one.log(), self.one.log)
        self.assertEqual(self.answer(self.one), "of the machine")


if __name__ == "__main__":
    unittest.main()
