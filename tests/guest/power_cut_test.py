"""Pools keep what they have reported when the machine loses power: qemu is killed, and the guest's caches with it.

What the guest has passed to its disk survives, flushed or not. The program in the guest is pool_writer.cpp.
"""
import os
import subprocess
import tempfile
import time
import unittest

import in_guest

# The power is cut after the first such line that follows a whole round. The last boot only shows what is left.
CUTS = ("rows", "owner", "streamed", "copy", "rows")


class PowerCutTest(unittest.TestCase):
    def boot(self, folder, kernel, cut):
        """-> the words of each line that the guest has printed."""
        def lines():
            return [line.split() for line in in_guest.read(folder, "console").split("\n")[:-1] if line.strip()]

        def is_due():
            kinds = [words[0] for words in lines()]
            return "copy" in kinds and cut in kinds[kinds.index("copy") + 1:]

        for _ in range(in_guest.BOOTS):
            for name in ("console", "booted"):
                open(os.path.join(folder, name), "wb").close()
            with subprocess.Popen(in_guest.qemu(folder, kernel), stdin=subprocess.DEVNULL) as guest:
                has_booted = in_guest.has_booted(folder, guest)
                end = time.monotonic() + 180
                while has_booted and not is_due() and guest.poll() is None and time.monotonic() < end:
                    time.sleep(0.002)
                guest.kill()
            if has_booted:
                break
        self.assertTrue(is_due(), in_guest.read(folder, "console"))
        return lines()

    def test_rows_and_snapshots_that_were_reported_survive(self):
        with tempfile.TemporaryDirectory(prefix="skein-guest-") as folder:
            program = os.path.join(os.environ["SKEIN_BUILD_DIR"], "bin", "pool_writer")
            kernel = in_guest.make_guest(folder, program, [], tools=("btrfs", "mkfs.btrfs"),
                                         modules=in_guest.BTRFS_MODULES)
            subprocess.run(["mkfs.ext4", "-q", folder + "/disk", "4G"], check=True, stdout=subprocess.DEVNULL)
            rows, snapshots = 0, set()
            for cut in CUTS:
                lines = self.boot(folder, kernel, cut)
                found = [words[1:] for words in lines if words[0] == "found"]
                self.assertGreaterEqual(int(found.pop()[1]), rows)
                self.assertEqual(snapshots - {(pool, name) for pool, name, _ in found}, set())
                self.assertEqual([name for _, name, _ in found], ["s" + count for _, _, count in found])
                rows = max(int(words[1].lstrip("s")) for words in lines if words[0] in ("rows", "owner"))
                snapshots |= {tuple(words) for words in lines if words[0] in ("owner", "copy")}


if __name__ == "__main__":
    unittest.main()
