"""Managers that come back: after --force-new-cluster there is one cluster, and who was demoted stays a worker."""
import glob
import os
import shutil
import unittest

from lab import Lab, wait_until

NO_MANAGER = "This node is not a swarm manager"


def kept_logs(host):
    return glob.glob(host.data_root + "/swarm.left-behind-*")


class NewClusterTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)

    def force(self, host):
        host.docker("swarm", "init", "--force-new-cluster", "--advertise-addr", host.address)

    def wait_one_cluster(self, leader, others):
        names = {host.name for host in others}
        wait_until(lambda: all(leader.nodes()[name] == ("Ready", "Active", "") for name in names),
                   lambda: "the others attend %s as workers: %s" % (leader.name, leader.nodes()), 120)
        for host in others:
            wait_until(host.is_worker, "%s is no manager" % host.name, 60)
            host.docker("node", "ls", status=1)
            self.assertIn(NO_MANAGER, host.stderr)

    def test_managers_that_were_not_lost_join_the_new_cluster(self):
        one, two, three = self.lab.swarm(managers=3)
        one.create("web", "--replicas", "3")
        one.wait_running("web", 3, 60)
        one.kill()
        two.kill()
        self.force(three)
        three.create("after", "--replicas", "1")
        one.start(wait=False)
        two.start(wait=False)
        self.wait_one_cluster(three, [one, two])
        three.wait_running("web", 3, 60)
        self.assertEqual(sorted(three.docker("service", "ls", "--format", "{{.Name}}").split()), ["after", "web"])
        for host in (one, two):
            wait_until(lambda h=host: "its own copy of the log is kept" in h.log(), host.log)
            (kept,) = kept_logs(host)
            self.assertIn(kept, host.log(), "the log names the folder")
            self.assertTrue(os.path.exists(kept + "/log/data.mdb") and os.path.exists(kept + "/data.key"))
        three.docker("node", "promote", "node1")
        wait_until(lambda: three.nodes()["node1"][2] == "Reachable", "one that was left behind manages again", 60)

    def test_what_only_the_old_cluster_took_is_kept(self):
        one, two, three = self.lab.swarm(managers=3)
        one.kill()
        two.kill()
        self.force(three)
        self.lab.cut(three)
        one.start(wait=False)
        two.start(wait=False)
        wait_until(lambda: one.docker("node", "ls", "-q", status=None), "the old ones have a leader", 60)
        one.create("only-there", "--constraint", "node.hostname==node1")
        one.wait_running("only-there", 1, 60)
        self.lab.mend(three)
        self.wait_one_cluster(three, [one, two])
        self.assertEqual(three.docker("service", "ls", "-q"), "")
        wait_until(lambda: not one.docker("ps", "-q") and not two.docker("ps", "-q"), "its containers end", 60)
        for count in range(40):  # the last record about node1 gets a higher index than any in the log that is kept
            three.docker("node", "update", "--label-add", f"count={count}", "node1")

        (kept,) = kept_logs(one)
        one.stop()
        os.rename(one.data_root + "/swarm", one.data_root + "/swarm.new")
        for position in glob.glob(one.data_root + "/swarm.position*"):
            os.remove(position)
        os.rename(kept, one.data_root + "/swarm")
        one.start()
        self.force(one)
        self.assertEqual(one.docker("service", "ls", "--format", "{{.Name}}"), "only-there")
        self.wait_one_cluster(one, [two, three])

    def test_a_demoted_manager_that_keeps_its_certificate_is_a_worker(self):
        one, two, three = self.lab.swarm(managers=3)
        three.stop()
        saved = three.home + "/saved"
        os.mkdir(saved)
        for path in glob.glob(three.data_root + "/swarm*"):
            (shutil.copytree if os.path.isdir(path) else shutil.copy2)(path, saved + "/" + os.path.basename(path))
        three.start()
        wait_until(lambda: one.nodes()["node3"] == ("Ready", "Active", "Reachable"), "it is back", 60)
        one.docker("node", "demote", "node3")
        wait_until(three.is_worker, "it is a worker", 60)
        wait_until(lambda: "this node has a new certificate" in three.log(), "it has a worker's certificate", 60)
        three.stop()
        for path in glob.glob(three.data_root + "/swarm*"):
            (shutil.rmtree if os.path.isdir(path) else os.remove)(path)
        for name in os.listdir(saved):
            os.rename(saved + "/" + name, three.data_root + "/" + name)
        before = one.nodes()
        three.start(wait=False)
        wait_until(lambda: "has had a later certificate" in three.log(), "it is told", 60)
        three.docker("service", "ls", status=1)
        one.create("web", "--replicas", "2")
        one.wait_running("web", 2, 60)
        after = one.nodes()
        for name in ("node1", "node2"):
            self.assertEqual(after[name], before[name], "the lead did not change")
        self.assertEqual(after["node3"][2], "")
        self.assertFalse(two.is_worker())


if __name__ == "__main__":
    unittest.main()
