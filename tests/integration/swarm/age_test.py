"""The short form of tools/age: what replaced tasks leave behind, and who cannot reach whom meanwhile."""
import os
import unittest

from aging import Aging, differences
from lab import Lab, wait_until

SEED = int(os.environ.get("SKEIN_SEED", "3"))


class AgeTest(unittest.TestCase):
    def test_a_swarm_is_the_same_after_many_replacements(self):
        with Lab() as lab:
            aging = Aging(lab, lab.swarm(managers=3), networks=1, replicas=3, seed=SEED)
            aging.spread_evenly()
            before = aging.ledgers_at_rest()
            aging.matrix.begin()
            try:
                aging.live(replacements=72, trouble_every=24)
            finally:
                aging.matrix.end()
            self.assertEqual(aging.matrix.lost, [], "seed %d" % SEED)
            self.assertGreater(aging.matrix.asked, 500)
            aging.spread_evenly()
            wait_until(lambda: not differences(before, aging.ledgers()),
                       lambda: "seed %d: the hosts keep more: %s\n%s" % (
                           SEED, differences(before, aging.ledgers()), aging.report()), 60)


if __name__ == "__main__":
    unittest.main()
