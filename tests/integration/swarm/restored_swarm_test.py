"""A restored backup replaces its swarm only when the operator says so; copies of a node are reported."""
import os
import re
import subprocess
import tarfile
import unittest

import lmdb_file
from lab import binary, wait_until
from wrong_clock import DAY, ShiftedLab, doctor_says


def warnings(host):
    return str(host.get("/info")["Warnings"])


class RestoredSwarmTest(unittest.TestCase):
    def setUp(self):
        self.lab = ShiftedLab()
        self.addCleanup(self.lab.clean)

    def spare(self):
        host = self.lab.host().start()
        host.docker("load", "-i", binary("whoami.tar"))
        return host

    def let_certificates_of_today_expire(self, managers):
        for host in self.lab.daemons:
            host.set_clock(80 * DAY)
        for host in managers:
            host.stop()
        for host in managers:
            host.start(wait=False)
        wait_until(lambda: all("has a new certificate" in host.log() for host in managers), "all have renewed", 90)
        for host in self.lab.daemons:
            host.set_clock(95 * DAY)

    def test_a_working_majority_wins_until_the_operator_replaces_it(self):
        one, two, three = managers = self.lab.swarm(managers=3)
        new = self.spare()
        file = os.path.join(one.home, "backup")
        one.skein("backup", file)
        restore = ("restore", "--advertise-addr", new.address, file)
        self.let_certificates_of_today_expire(managers)
        one.create("newer", "--mode", "global")
        one.wait_running("newer", 3, 60)
        containers = [host.docker("ps", "-q") for host in managers]

        new.skein(*restore, "--replace", status=1)
        self.assertIn("still works", new.stderr)
        self.assertRegex(new.skein(*restore), "still works.*\nThis is a drill")
        new.create("apart", "--replicas", "1")
        new.docker("swarm", "init", "--force-new-cluster", status=1)
        self.assertIn("is a drill", new.stderr)
        new.docker("swarm", "leave", "--force")

        self.lab.cut(new)
        self.assertIn("nothing is replaced", new.skein(*restore))
        new.stop()
        new.start()
        self.assertIn("gives way", warnings(new))
        self.lab.mend(new)
        wait_until(lambda: "is a drill" in warnings(new), "it finds the majority", 60)
        self.assertEqual(one.docker("service", "ls", "--format", "{{.Name}}"), "newer")
        self.assertEqual([host.docker("ps", "-q") for host in managers], containers)
        self.assertEqual(one.get("/nodes/node1")["Status"]["Addr"], one.address)
        self.assertEqual([state[2] for state in one.nodes().values()].count("Reachable"), 2, "it has lost nobody")
        new.docker("swarm", "leave", "--force")

        for host in managers:
            host.kill()
        self.assertIn("It replaces the swarm", new.skein(*restore, "--replace"))
        for host in (two, three):  # a majority of the old managers: they could elect a leader
            host.start(wait=False)
        workers = {"node2": ("Ready", "Active", ""), "node3": ("Ready", "Active", "")}
        wait_until(lambda: {name: new.nodes()[name] for name in workers} == workers,
                   lambda: "they attend the restored manager as workers: %s" % new.nodes(), 120)
        for host in (two, three):
            wait_until(host.is_worker, "%s is no manager" % host.name, 60)
        new.create("after", "--replicas", "1")
        new.wait_running("after", 1, 60)

    def test_a_worker_is_led_to_a_manager_at_another_address(self):
        one, worker = self.lab.swarm(workers=1)
        new = self.spare()
        one.create("db", "--constraint", "node.role==worker")
        one.wait_running("db", 1, 60)
        container = worker.docker("ps", "-q")
        file = os.path.join(one.home, "backup")
        one.skein("backup", file)
        restore = ("restore", "--advertise-addr", new.address, file)
        self.assertIn("This is a drill", new.skein(*restore, "--drill"))
        worker.skein("swarm", "reconnect", new.address, status=1)
        self.assertIn("has a working manager", worker.stderr)
        new.docker("swarm", "leave", "--force")

        one.kill()
        wait_until(lambda: "skein swarm reconnect" in worker.get("/info")["Swarm"]["Error"], "the worker says it", 60)
        self.assertEqual(worker.docker("ps", "-q"), container)
        worker.skein("swarm", "reconnect", new.address, status=1)
        self.assertIn("no working manager", worker.stderr)
        new.skein(*restore)
        worker.skein("swarm", "reconnect", new.address)
        self.assertEqual(worker.get("/info")["Swarm"]["Error"], "")
        new.wait_running("db", 1, 60)

        new.docker("swarm", "init", "--force-new-cluster")
        self.assertNotIn("backup", warnings(new))
        wait_until(lambda: "has a new certificate" in worker.log(), "the worker follows into the new epoch", 60)

        one.start()
        wait_until(lambda: "still serves the old swarm at " + one.address in warnings(new), "the original is found", 60)
        self.assertRegex("\n".join(doctor_says(new)), "two swarms run the same services(?s:.*)swarm leave --force")
        one.docker("swarm", "leave", "--force")
        wait_until(lambda: "old swarm" not in warnings(new), "the warning ends", 60)
        self.assertNotIn("two swarms", "\n".join(doctor_says(new)))

    def test_the_warning_of_an_unconfirmed_restore_stays_when_a_manager_joins(self):
        (one,) = self.lab.swarm()
        new, second = self.spare(), self.spare()
        file = os.path.join(one.home, "backup")
        one.skein("backup", file)
        one.kill()
        new.skein("restore", "--advertise-addr", new.address, file)
        second.join(new, "manager")
        wait_until(lambda: "writes no backups" in warnings(new), lambda: warnings(new))
        new.docker("swarm", "init", "--force-new-cluster")
        self.assertNotIn("backup", warnings(new))
        wait_until(second.is_worker, "the other manager becomes a worker", 60)
        new.docker("node", "promote", second.name)
        wait_until(lambda: new.nodes()[second.name][2] == "Reachable", new.nodes, 60)

    def test_a_task_that_ended_after_the_backup(self):
        one, worker = self.lab.swarm(workers=1)
        one.create("db", "--constraint", "node.hostname==" + worker.name, "--restart-delay=0s")
        one.wait_running("db", 1, 60)
        file = os.path.join(one.home, "backup")
        one.skein("backup", file)
        one.docker("service", "update", "--force", "--update-monitor=1ms", "db")
        worker.stop()
        worker.start()
        one.docker("service", "update", "--force", "--update-monitor=1ms", "db")
        newer = worker.docker("ps", "-q")
        one.docker("swarm", "leave", "--force")
        one.skein("restore", "--replace", file)
        wait_until(lambda: set(worker.docker("ps", "-q").split()) - {newer}, "the task of the backup is replaced")

    def test_a_node_that_joined_after_the_backup(self):
        (one,) = self.lab.swarm()
        new, late = self.spare(), self.spare()
        file = os.path.join(one.home, "backup")
        one.skein("backup", file)
        late.join(one)
        one.kill()
        new.skein("restore", "--replace", "--advertise-addr", new.address, file)
        late.skein("swarm", "reconnect", new.address, status=1)
        self.assertIn("has joined after the backup", late.stderr)

    def test_a_backup_of_a_damaged_log_says_so(self):
        (one,) = self.lab.swarm()
        one.create("web", "--replicas", "0", "--env", "A=1")  # so that no later value adds the key of digests
        one.skein("backup", os.path.join(one.home, "intact"))  # all is in the database then
        for database, key, damage in ((b"log", 2, "damaged at record 2"), (b"payloads", None, "a payload cannot be")):
            file = os.path.join(one.home, database.decode())
            lmdb_file.flip_value(one.data_root + "/swarm/log/data.mdb", database, key)
            one.skein("backup", file, status=1)
            self.assertRegex(one.stderr, "so keep the earlier ones: .*" + damage)
            one.skein("backup", "--unseal-to", file + ".tar", file)
            self.assertTrue(tarfile.is_tarfile(file + ".tar"))
            lmdb_file.flip_value(one.data_root + "/swarm/log/data.mdb", database, key)
        one.skein("backup", os.path.join(one.home, "mended"))

    def test_a_lost_secret_is_named_by_a_new_manager_and_by_a_restore(self):
        (one,) = self.lab.swarm()
        one.docker("secret", "create", "large", "-", typed="x" * 20000)
        one.skein("backup", os.path.join(one.home, "intact"))  # all is in the database then
        lmdb_file.flip_value_by_size(one.data_root + "/swarm/log/data.mdb", b"payloads", max)
        damaged = os.path.join(one.home, "damaged")
        one.skein("backup", damaged, status=1)
        self.assertIn("a payload cannot be verified, of secret large;", one.stderr)

        two = self.lab.host().start()
        two.join(one, "manager")
        wait_until(lambda: "large" in two.docker("secret", "ls", status=None), "the new manager has the records")
        missing = "a payload is missing, of secret large;"
        two.skein("backup", os.path.join(two.home, "backup"), status=1)
        self.assertIn(missing, two.stderr)
        two.stop()
        two.skein("log", "verify", "--deep", "--data-root", two.data_root, status=1)
        self.assertIn(missing, two.stderr)

        one.docker("swarm", "leave", "--force")
        self.assertIn("This node is restored", one.skein("restore", "--drill", damaged, status=1))
        self.assertRegex(one.stderr, "the backup is damaged.* of secret large;")
        one.docker("secret", "rm", "large")
        one.skein("secret", "purge", "large", status=None)  # refused if no version was kept
        wait_until(lambda: "snapshots are intact" in one.skein("log", "verify", "--deep", status=None), "it is erased")

    def test_a_rotation_replaces_a_damaged_join_token(self):
        self.lab.tunnel = True  # a trusted LAN would make a payload that is smaller than the tokens
        (one,) = self.lab.swarm()
        one.skein("backup", os.path.join(one.home, "intact"))  # all is in the database then
        lmdb_file.flip_value_by_size(one.data_root + "/swarm/log/data.mdb", b"payloads", min)
        one.skein("log", "verify", "--deep", status=1)
        role = re.search("of the join token of (worker|manager)s;", one.stderr).group(1)
        self.assertEqual(one.docker("swarm", "join-token", "-q", role), "LOST-rotate-this-token")
        one.docker("swarm", "join-token", "--rotate", role)
        self.lab.host().start().join(one, role)
        wait_until(lambda: "snapshots are intact" in one.skein("log", "verify", "--deep", status=None), "it is erased")

    def test_only_its_key_opens_a_backup(self):
        (one,) = self.lab.swarm()
        file, key, wrong = (os.path.join(one.home, name) for name in ("backup", "keys/own", "wrong"))
        one.docker("secret", "create", "kept", "-", typed="content")
        said = one.skein("backup", "--key-file", key, file) + one.stderr
        self.assertIn("Created the key " + key, said)
        self.assertIn("cannot be restored without the key " + key, said)
        self.assertEqual(os.stat(key).st_mode & 0o777, 0o600)
        one.skein("backup", "--key-file", key, file + "2")
        self.assertNotIn("Created", one.stderr)
        with open(key, encoding="ascii") as own, open(file, "rb") as sealed, open(wrong, "wb") as other:
            self.assertNotIn(own.read().strip(), said + one.log() + one.skein("log", "tail", "--format", "json"))
            self.assertNotIn(b"PRIVATE KEY", sealed.read())
            other.write(b"the-key-of-somebody-else\n")
        one.docker("swarm", "leave", "--force")
        for flags in ((), ("--key-file", wrong)):
            one.skein("restore", "--replace", *flags, file, status=1)
            self.assertIn("nothing was restored. Give --key-file", one.stderr)
        one.skein("restore", "--replace", "--key-file", key, file)
        self.assertIn("kept", one.docker("secret", "ls"))

    def test_a_damaged_backup_is_named(self):
        (one,) = self.lab.swarm()
        file, folder = os.path.join(one.home, "backup"), os.path.join(one.home, "unpacked")
        one.skein("backup", file)
        one.docker("swarm", "leave", "--force")
        one.skein("backup", "--unseal-to", file + ".tar", file)
        with tarfile.open(file + ".tar") as whole, tarfile.open(file + "2", "w") as damaged:
            whole.extractall(folder)
            lmdb_file.flip_value(folder + "/log/data.mdb", b"log", 1)
            for name in whole.getnames():
                damaged.add(os.path.join(folder, name), name)
        one.skein("restore", "--replace", file + "2", status=1)
        self.assertIn(file + "2 is damaged; use another backup", one.stderr)
        self.assertNotIn("--repair", one.stderr)

    def test_managers_can_join_a_restore_that_is_not_confirmed(self):
        one, two = self.lab.swarm(workers=1)
        file = os.path.join(one.home, "backup")
        one.skein("backup", file)
        one.docker("swarm", "leave", "--force")
        one.skein("restore", file)
        one.docker("node", "promote", "node2")
        wait_until(lambda: one.nodes()["node2"] == ("Ready", "Active", "Reachable"), "it is a manager", 60)
        one.stop()
        one.start()
        two.create("web")
        one.wait_running("web", 1, 60)
        self.assertNotIn("gives way", warnings(one))
        self.assertIn("writes no backups", warnings(one))

    def test_a_copy_of_a_worker_is_reported(self):
        manager, worker = self.lab.swarm(workers=1)
        copy = self.lab.host("node2")
        os.mkdir(copy.data_root)
        worker.stop()
        subprocess.run(["cp", "-a", worker.data_root + "/swarm", copy.data_root], check=True)
        worker.start()
        copy.start()
        both = "two machines use the identity of this node (%s and %s)" % (worker.address, copy.address)
        wait_until(lambda: manager.get("/nodes/node2")["Status"].get("Message") == both, "its status says it", 60)
        self.assertIn(both, manager.log())
        self.assertIn("node node2: " + both, "\n".join(doctor_says(manager)))
        for host in (worker, copy):
            wait_until(lambda h=host: both in warnings(h), "%s is told" % host.address)


if __name__ == "__main__":
    unittest.main()
