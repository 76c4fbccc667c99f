"""On ext4 without a journal, the folders of containers are spread over block groups."""
import subprocess
import unittest

from lab import Lab
from own_disk import OwnDisk


class InodeSpreadTest(unittest.TestCase):
    def attributes_on(self, kind):
        node = self.enterContext(Lab()).daemon()
        OwnDisk(node, kind=kind)
        node.start()
        return subprocess.check_output(["lsattr", "-d", node.data_root + "/containers"], text=True).split()[0]

    def test_only_a_file_system_without_a_journal_is_marked(self):
        self.assertIn("T", self.attributes_on("ext4 without a journal"))
        self.assertNotIn("T", self.attributes_on("ext4"))


if __name__ == "__main__":
    unittest.main()
