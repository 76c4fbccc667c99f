"""`skein log erase` on real managers, and `skein log verify` on stopped ones, copies and backups."""
import hashlib
import json
import os
import re
import shutil
import subprocess
import unittest

import sealed_backup
import sealed_bytes
import shell_image
from lab import Lab, binary, wait_until
from lmdb_file import flip_page_of, flip_value, integer_keys

LEAK = b"l3aked-value"
PACKING_AT = 5 * 4096  # the first index at which managers pack records


def data_of(root):
    return root + "/swarm/log/data.mdb"


def index_of(node):
    return json.loads(node.skein("log", "tail", "-n", "1", "--format", "json").splitlines()[-1])["index"]


def offline(root, *flags, typed=""):
    """-> (status, all that it prints)"""
    done = subprocess.run([binary("skein"), "-H", "unix:///nonexistent", "log", "verify", "--data-root", root, *flags],
                          input=typed, capture_output=True, text=True, timeout=60, check=False)
    return done.returncode, done.stdout + done.stderr


def files_of(root):
    paths = [os.path.join(folder, name) for folder, _, names in os.walk(root) for name in names]
    return {path: (os.stat(path).st_mtime_ns, digest_of(path)) for path in paths}


def digest_of(path):
    with open(path, "rb") as file:
        return hashlib.file_digest(file, "sha256").digest()


def copy_of(node, name):
    root = os.path.join(node.home, name)
    shutil.copytree(node.data_root + "/swarm", root + "/swarm")
    shutil.copy(node.data_root + "/swarm.position", root)
    return root


def unpacked_backup(node, name):
    folder = os.path.join(node.home, name)
    node.skein("backup", folder + ".tar")
    os.mkdir(folder)
    subprocess.run(["tar", "-x", "-C", folder], input=sealed_backup.unsealed(folder + ".tar"), check=True)
    return folder


class EraseTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)

    def old_values_in_a_long_log(self):
        """-> a manager with the value in blocks, snapshots and stored states, and the index of its first record"""
        node, = self.lab.swarm()
        shell_image.load(node)
        node.create("shop_db", "--replicas", "0", "--label", "com.docker.stack.namespace=shop", "--env",
                    "PASSWORD=l3aked-value-1")
        created = int(node.docker("service", "inspect", "--format", "{{.Version.Index}}", "shop_db"))
        node.stop()
        subprocess.run([binary("long_log"), node.data_root + "/swarm", str(PACKING_AT - 100)], check=True)
        node.start()
        wait_until(lambda: node.http("GET", "/v1.44/swarm")[0] == 200, node.log)
        for number in range(100):
            node.http("POST", "/v1.44/configs/create", {"Name": "c%d" % number, "Data": "eA=="})
        return node, created

    def fresh_values(self, node):
        here = "node.id==" + node.docker("info", "--format", "{{.Swarm.NodeID}}")
        node.docker("service", "update", "--detach", "--no-resolve-image", "--replicas", "1", "--constraint-add", here,
                    "--update-monitor", "1ms", "--env-add", "PASSWORD=l3aked-value-2", "shop_db")
        node.wait_running("shop_db", 1)
        node.docker("service", "create", "--detach", "--no-resolve-image", "--name", "shop_job", "--constraint", here,
                    "--label", "com.docker.stack.namespace=shop", "--restart-condition", "none", shell_image.NAME,
                    "sh", "-c", "echo l3aked-$(echo value); exit 3")
        wait_until(lambda: "TaskFailureDescribed" in node.skein("log", "tail", "-n", "30"), node.log)
        node.docker("service", "rm", "shop_job")
        node.docker("service", "update", "--detach", "--no-resolve-image", "--env-add", "PASSWORD=current-value",
                    "shop_db")
        wait_until(lambda: "completed" in node.docker("service", "inspect", "shop_db"), node.log)
        return node.wait_running("shop_db", 1)[0]["ID"]

    def assert_gone(self, node, before=None):
        wait_until(lambda: not sealed_bytes.find(node.data_root, LEAK),
                   lambda: list(sealed_bytes.find(node.data_root, LEAK)))
        self.assertEqual(sealed_bytes.remains(node.data_root, before or {}), [])
        self.assertIn("the records give the same state", node.skein("log", "verify", "--deep"))
        self.assertIn("equals the live state", node.skein("log", "replay"))

    def test_the_value_is_in_no_byte_of_any_manager_and_proofs_hold(self):
        first, created = self.old_values_in_a_long_log()
        second, away, late = (self.lab.host().start() for _ in range(3))
        for node in (second, away):
            node.join(first, "manager")
        task = self.fresh_values(first)
        wait_until(lambda: all(node.http("GET", "/v1.44/services/shop_db")[0] == 200 for node in (second, away)),
                   away.log)
        old_backup = unpacked_backup(first, "old")
        claims = [first.home + "/before.json", first.home + "/after.json"]
        with open(claims[0], "w", encoding="utf-8") as file:
            file.write(first.skein("log", "prove", str(created)))
        away.kill()
        before = {node: sealed_bytes.find(node.data_root, LEAK) for node in (first, away)}
        self.assertLessEqual({"swarm/log/data.mdb sealed", "swarm/log/data.mdb packed", "swarm/log/journal sealed",
                              "swarm/history/data.mdb packed"}, set(before[first]))

        second.skein("log", "erase", "--stack", "shop", status=125)
        second.skein("log", "erase", "--stack", "shpo", "--yes", status=1)
        second.skein("rehearse", binary("skein"), "log", "erase", "--stack", "shop", "--yes", status=None)
        self.assertIn("cannot be erased in a rehearsal", second.stderr)
        plan = second.skein("log", "erase", "--stack", "shop", "--dry-run")
        for words in ("the values of 2 specs (PASSWORD)", "cannot be rolled back", "logged output of 1 failed task",
                      "the values of the current spec (PASSWORD)", ", removed)"):
            self.assertIn(words, plan)
        wait_until(lambda: "Unreachable" in second.docker("node", "ls"), second.log)
        self.assertIn("Backups, archives", second.skein("--reason", "leak", "log", "erase", "--stack", "shop", "--yes",
                                                        status=1))
        self.assertRegex(second.stderr, r"^Incomplete: manager \S+ cannot be reached[^\n]*\n$")
        self.assertNotIn("swarm/", "".join(sealed_bytes.find(second.data_root, LEAK)), "when the command has ended")
        self.assertRegex(first.skein("log", "tail", "--filter", "type=ValuesErased"), r"root \(uid 0\).*ValuesErased")

        away.start()
        late.join(first, "manager")
        again = ("log", "erase", "--stack", "shop", "--yes")
        wait_until(lambda: "Erased on 4 managers" in first.skein(*again, status=None), late.log, 60)
        for node in (first, away, late):
            self.assert_gone(node, before.get(node))
        self.assertEqual(first.wait_running("shop_db", 1)[0]["ID"], task)
        for at in (created, 9000, PACKING_AT):
            self.assertIn("PASSWORD=erased", first.skein("service", "inspect", "--at", str(at), "shop_db"))
        first.docker("service", "rollback", "--detach", "shop_db", status=1)
        self.assertIn("were erased", first.stderr)
        with open(claims[1], "w", encoding="utf-8") as file:
            file.write(late.skein("log", "prove", str(created)))
        for claim in claims:
            first.skein("log", "check", claim)
        self.restore_and_repair(first, old_backup)

    def restore_and_repair(self, node, old_backup):
        self.assertEqual(offline(unpacked_backup(node, "new"), "--deep")[0], 0)
        restored = self.lab.host().start()
        restored.skein("restore", "--advertise-addr", restored.address, node.home + "/new.tar")
        self.assert_gone(restored)
        node.stop()
        flip_value(data_of(node.data_root), b"log", integer_keys(data_of(node.data_root), b"log")[0])
        status, said = offline(node.data_root, "--repair", "--from", old_backup)
        self.assertEqual((status, said.split()[0]), (0, "256"), said)
        self.assertEqual(list(sealed_bytes.find(node.data_root, LEAK)), [], "the backup has the value")


class StoppedLogTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.nodes = cls.lab.swarm(managers=3)
        for number in range(5):
            cls.nodes[0].docker("config", "create", "c%d" % number, "-", typed="x")
        cls.nodes[0].skein("log", "head")

    def stopped(self, kill=False):
        node = self.nodes[2]
        wait_until(lambda: node.http("GET", "/v1.44/nodes")[0] == 200, node.log)
        self.addCleanup(lambda: node.runs() or node.start())
        node.kill() if kill else node.stop()
        return node

    def assert_offline(self, status, words, root, *flags, typed=""):
        got, said = offline(root, *flags, typed=typed)
        self.assertEqual(got, status, said)
        self.assertIn(words, said)
        return said

    def test_a_follower_without_a_majority_has_an_intact_log(self):
        self.nodes[0].docker("config", "create", "last", "-", typed="x")
        self.nodes[0].skein("log", "head")
        for node in self.nodes:
            node.kill()
        for node in self.nodes:
            node.start()
            self.assertIn("the chain is intact", node.skein("log", "verify", "--deep"))
            node.kill()
        for node in self.nodes:
            node.start()

    def test_a_copy_is_read_with_its_journal_and_not_changed(self):
        self.assert_offline(1, "is in use: stop its skeind first", self.nodes[0].data_root)
        self.nodes[0].docker("config", "create", "journaled", "-", typed="x")
        self.nodes[0].docker("config", "rm", "journaled")
        last = index_of(self.nodes[2])
        node = self.stopped(kill=True)
        node.skein("log", "verify", status=1)
        self.assertIn("add --data-root", node.stderr)
        root = copy_of(node, "killed")
        before = files_of(root)
        said = self.assert_offline(0, "are those that this manager has signed", root, "--deep")
        self.assertGreaterEqual(int(said.split()[0]), last)
        self.assertEqual(files_of(root), before)
        os.truncate(root + "/swarm/log/journal", 4096)
        self.assert_offline(1, "journal", root)
        self.assert_offline(1, "has no event log", node.exec_root)

    def test_the_advice_of_a_daemon_that_cannot_start_repairs_it(self):
        node = self.stopped()
        keys = integer_keys(data_of(node.data_root), b"log")
        for index in (keys[3], keys[-5], keys[-1]):
            flip_value(data_of(node.data_root), b"log", index)
        self.assert_offline(1, "damaged at record %d" % keys[-1], node.data_root)
        node.start(wait=False)
        advice = wait_until(lambda: re.search(r'"skein (log verify --repair[^"\\]*)', node.log()), node.log).group(1)
        node.kill()
        self.assertEqual(advice, "log verify --repair --data-root " + node.data_root)
        inside = ["nsenter", "--net=/run/netns/" + node.netns, binary("skein")]
        said = subprocess.run(inside + advice.split(), stdout=subprocess.PIPE, text=True, check=True).stdout
        self.assertIn("3 damaged records were replaced by copies from another manager", said)
        self.assertIn("the chain is intact", node.start().skein("log", "verify", "--deep"))

    def test_only_a_copy_with_the_same_digests_repairs(self):
        backup = unpacked_backup(self.nodes[0], "backup")
        root = copy_of(self.stopped(), "damaged")
        flip_value(data_of(root), b"log", 2)
        stranger, = self.lab.swarm()
        stranger.stop()
        self.assert_offline(1, "not those that the event log had", root, "--repair", "--from", stranger.data_root)
        self.assert_offline(1, "unpack a backup first", root, "--repair", "--from", backup + ".tar")
        self.assert_offline(1, "damaged at record 2", root)
        self.assert_offline(0, "1 damaged records were replaced", root, "--deep", "--repair", "--from", backup)
        flip_page_of(data_of(root), b"log", 1)
        self.assert_offline(1, "restore a backup", root)

    def test_a_locked_manager_needs_the_unlock_key_and_a_damaged_snapshot_is_removed(self):
        node, = self.lab.swarm()
        node.docker("swarm", "update", "--autolock=true", "--snapshot-interval", "1")
        key = node.docker("swarm", "unlock-key", "-q")
        node.stop()
        self.assert_offline(1, "needs the swarm's unlock key", node.data_root)
        self.assert_offline(1, "this is not its unlock key", node.data_root, typed="SWMKEY-1-wrong\n")
        self.assert_offline(0, "the records give the same state", node.data_root, "--deep", typed=key + "\n")
        flip_value(data_of(node.data_root), b"snapshots", None)
        self.assert_offline(1, "--repair --data-root", node.data_root, "--deep", typed=key + "\n")
        self.assert_offline(0, "1 damaged snapshots were removed", node.data_root, "--deep", "--repair",
                            typed=key + "\n")


if __name__ == "__main__":
    unittest.main()
