"""A config that is damaged on the leader reaches a new manager from one that has a good copy."""
import unittest

import lmdb_file
from lab import Lab, wait_until


class DamagedPayloadTest(unittest.TestCase):
    def test_the_leader_hands_over_instead_of_leaving_it_out(self):
        lab = self.enterContext(Lab())
        managers = lab.swarm(2)
        managers[0].docker("config", "create", "large", "-", typed="y" * 20_000)
        for host in managers:  # empties the journals
            host.stop()
            host.start()
        leader, = wait_until(lambda: [host for host in managers if "Leader" in host.nodes().get(host.name, ())],
                             "there is a leader", 60)
        lmdb_file.flip_value_by_size(leader.data_root + "/swarm/log/data.mdb", b"payloads", max)
        new = lab.host().start()
        new.join(leader, "manager")
        self.assertIn("y" * 20_000, new.docker("config", "inspect", "--pretty", "large"))


if __name__ == "__main__":
    unittest.main()
