"""The tests of pools under Debian's kernel, whose btrfs may be older than that of this machine."""
import os
import subprocess
import tempfile
import unittest

import in_guest

PRELUDE = "for m in virtio_pci virtio_blk loop btrfs; do modprobe $m; done; mount -t ext4 /dev/vda /tmp"


class PoolsInGuestTest(unittest.TestCase):
    def test_all_cases_pass(self):
        with tempfile.TemporaryDirectory(prefix="skein-guest-") as folder:
            program = os.path.join(os.environ["SKEIN_BUILD_DIR"], "tests/runtime/pools/runtime_pools_test")
            kernel = in_guest.make_guest(folder, program, [], tools=("btrfs", "mkfs.btrfs", "cp"),
                                         modules=in_guest.BTRFS_MODULES, prelude=PRELUDE)
            subprocess.run(["mkfs.ext4", "-q", folder + "/disk", "8G"], check=True, stdout=subprocess.DEVNULL)
            in_guest.run(folder, kernel)
            self.assertEqual(in_guest.read(folder, "status").strip(), "0", in_guest.read(folder, "console"))
            self.assertEqual(in_guest.skipped(in_guest.read(folder, "results")), [])


if __name__ == "__main__":
    unittest.main()
