"""A node fails in the middle of a promotion or of a rotation of the root certificate."""
import subprocess
import unittest

from lab import Lab, wait_until

CLOSE_PORT = ("add table inet closed; add chain inet closed input { type filter hook input priority 0; }; "
              "add rule inet closed input iifname eth0 tcp dport 2377 drop")


class InterruptedChangesTest(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())

    def test_a_manager_without_the_log_forces_no_new_cluster(self):
        manager, worker = self.lab.swarm(workers=1)
        nft = ["nsenter", "--net=/run/netns/" + worker.netns, "nft"]
        subprocess.run(nft + [CLOSE_PORT], check=True)
        manager.docker("node", "promote", worker.name)
        wait_until(lambda: "step=admit" in manager.log(), "it is a learner")
        manager.stop()
        worker.docker("swarm", "init", "--force-new-cluster", "--advertise-addr", worker.address, status=1)
        self.assertIn("has not received the whole log", worker.stderr)
        subprocess.run(nft + ["delete table inet closed"], check=True)
        manager.start()
        wait_until(lambda: "Reachable" in manager.nodes()[worker.name], "the promotion ends", 60)

    def test_a_node_that_is_off_at_the_end_of_a_rotation_trusts_the_new_root(self):
        manager, early, late = self.lab.swarm(workers=2)

        def rotate_until_renewed(host):
            def issuer():
                return manager.get("/nodes/" + host.name)["Description"]["TLSInfo"]["CertIssuerPublicKey"]
            before = issuer()
            manager.docker("swarm", "ca", "--rotate", "--detach")
            wait_until(lambda: issuer() != before, "it has a new certificate", 60)

        def start_until_rotated(host):
            host.start()
            wait_until(lambda: not manager.get("/swarm")["RootRotationInProgress"], "the rotation ends", 60)

        late.stop()
        rotate_until_renewed(early)
        early.stop()
        start_until_rotated(late)
        rotate_until_renewed(manager)
        start_until_rotated(early)


if __name__ == "__main__":
    unittest.main()
