"""Managers pack the old records of a long log; such a log is sent to new managers, repaired, and restored."""
import re
import subprocess
import unittest

from lab import Lab, binary, wait_until
from lmdb_file import flip_value, integer_keys

PACKING_AT = 14 * 4096  # managers pack at each multiple of 4,096; a new one gets a snapshot from 50,000 records on
UNPACKED = 16384


class PackedLogTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.first, = cls.lab.swarm(managers=1)
        cls.first.stop()
        subprocess.run([binary("long_log"), cls.first.data_root + "/swarm", str(PACKING_AT - 300)], check=True)
        cls.first.start()
        cls.second = cls.lab.host().start()
        wait_until(lambda: cls.first.http("GET", "/v1.44/swarm")[0] == 200, cls.first.log)
        cls.second.join(cls.first, "manager")
        wait_until(lambda: "all older records received" in cls.second.log(), cls.second.log, 120)
        for number in range(300):
            status, _ = cls.first.http("POST", "/v1.44/configs/create", {"Name": "c%d" % number, "Data": "eA=="})
            assert status == 201

    @staticmethod
    def data(node):
        return node.data_root + "/swarm/log/data.mdb"

    def last_packed(self, node):
        """Single records have every index as a key, blocks only the last."""
        keys = integer_keys(self.data(node), b"log")
        return max(key for before, key in zip(keys, keys[1:]) if key - before > 1)

    def test_managers_pack_what_they_are_sent_and_what_gets_old(self):
        for node in (self.first, self.second):
            wait_until(lambda n=node: self.last_packed(n) == PACKING_AT - UNPACKED, node.log)

    def test_both_managers_tell_the_same_past(self):
        for command in (("log", "show", "300"), ("service", "ps", "service7", "--at", "5000", "--quiet"),
                        ("log", "tail", "--from", "250", "--to", "800", "--format", "json")):
            self.assertEqual(self.second.skein(*command), self.first.skein(*command))
        self.assertIn("equals the live state", self.second.skein("log", "replay"))

    def test_a_damaged_block_is_named_and_replaced(self):
        keys = integer_keys(self.data(self.second), b"log")
        first, last = keys[3] + 1, keys[4]
        flip_value(self.data(self.second), b"log", last)
        self.second.skein("log", "verify", status=1)
        self.assertIn("at record %d: its block, which ends with record %d," % (first, last), self.second.stderr)
        self.assertIn("%d damaged records were replaced" % (last - first + 1),
                      self.second.skein("log", "verify", "--repair"))
        self.assertIn("the chain is intact", self.second.skein("log", "verify", "--deep"))

    def test_a_backup_has_all_records(self):
        backup = self.first.home + "/backup.tar"
        self.first.skein("backup", backup)
        restored = self.lab.host().start()
        restored.skein("restore", "--advertise-addr", restored.address, backup)
        verified = re.match(r"(\d+) records verified", restored.skein("log", "verify"))
        self.assertGreater(int(verified.group(1)), PACKING_AT)


if __name__ == "__main__":
    unittest.main()
