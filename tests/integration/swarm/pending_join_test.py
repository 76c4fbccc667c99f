"""A `docker swarm join` that waits holds up nothing else, and ends with the daemon or with `swarm leave`."""
import http.client
import signal
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

from lab import Lab, wait_until


class PendingJoinTest(unittest.TestCase):
    def setUp(self):
        self.pool = ThreadPoolExecutor(1)
        self.addCleanup(self.pool.shutdown)
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.manager, self.node = self.lab.host().start(), self.lab.host().start()

    def join(self):
        token = self.manager.docker("swarm", "join-token", "-q", "worker")
        request = {"ListenAddr": "0.0.0.0:2377", "RemoteAddrs": [self.manager.address], "JoinToken": token}
        return lambda: self.node.http("POST", "/swarm/join", request, timeout=90)

    def state(self):
        return self.node.docker("info", "--format", "{{.Swarm.LocalNodeState}}")

    def test_a_shutdown_interrupts_a_join_that_no_manager_answers(self):
        self.manager.docker("swarm", "init", "--advertise-addr", self.manager.address)
        join = self.join()
        self.manager.process.send_signal(signal.SIGSTOP)
        joined = self.pool.submit(join)
        connections = ["ip", "netns", "exec", self.node.netns, "ss", "-Htn", "dport", "=", ":2377"]
        wait_until(lambda: subprocess.check_output(connections), "the node calls the manager")
        self.assertEqual(self.state(), "inactive")
        self.assertFalse(joined.done())
        self.node.process.terminate()
        self.assertEqual(self.node.process.wait(timeout=15), 0)  # the call itself would time out after 20 s
        if not isinstance(joined.exception(), ConnectionError):  # the daemon may close the connection first
            self.assertIn("the node is shutting down", str(joined.result()))
        self.node.start()
        self.assertEqual(self.state(), "inactive")

    def test_a_manager_that_shuts_down_does_not_deny_being_one(self):
        self.manager.docker("swarm", "init", "--advertise-addr", self.manager.address)
        self.manager.process.terminate()
        with self.assertRaises((OSError, http.client.HTTPException)):
            for _ in range(10000):
                self.assertNotIn("not a swarm manager", str(self.manager.http("GET", "/nodes")))

    def test_a_node_leaves_while_its_join_waits_for_the_leader(self):
        self.manager.docker("swarm", "init", "--listen-addr", "0.0.0.0:2377", "--advertise-addr", "10.77.0.99")
        joined = self.pool.submit(self.join())
        wait_until(lambda: self.state() == "pending", "the node has a certificate")
        self.node.docker("swarm", "leave")
        self.assertIn("This node is not part of a swarm", str(joined.result()))
        self.assertEqual(self.state(), "inactive")


if __name__ == "__main__":
    unittest.main()
