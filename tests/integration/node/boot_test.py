"""What differs after a boot: a disk may be missing, and other processes have the ids of the containers' processes."""
import json
import os
import pathlib
import subprocess
import unittest

import shell_image
from lab import Lab, wait_until


class BootTest(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Lab()).daemon().start()
        shell_image.load(self.node)

    def run_database(self):
        self.node.docker("run", "-d", "--name", "db", "--restart", "always", "-v", "rows:/rows", shell_image.NAME,
                         "sh", "-c", "echo row >>/rows/all; sleep 600")
        wait_until(lambda: self.rows() == ["row"], "its first row")

    def rows(self):
        return self.node.docker("exec", "db", "cat", "/rows/all", status=None).split()

    def wait_for_error(self, words):
        wait_until(lambda: words in self.node.docker("inspect", "-f", "{{.State.Error}}", "db"), self.node.log)

    def test_a_container_waits_for_the_folder_of_its_volume(self):
        self.run_database()
        self.node.power_off()
        folder = self.node.data_root + "/volumes/rows"
        os.rename(folder, self.node.home + "/away")
        self.node.start()
        self.wait_for_error("get rows: no such volume")
        self.assertFalse(os.path.exists(folder))
        os.rename(self.node.home + "/away", folder)
        wait_until(lambda: self.rows() == ["row", "row"], self.rows, 90)

    def test_a_container_waits_for_the_disk_of_its_volume(self):
        self.node.docker("volume", "create", "rows")
        disk, data = self.node.home + "/disk", self.node.data_root + "/volumes/rows/_data"
        os.mkdir(disk)
        subprocess.run(["mount", "--bind", disk, data], check=True)
        self.run_database()
        self.node.power_off()
        subprocess.run(["umount", data], check=True)
        self.node.start()
        self.wait_for_error("was on a disk that is not mounted")
        self.assertEqual(os.listdir(data), [])
        subprocess.run(["mount", "--bind", disk, data], check=True)
        wait_until(lambda: self.rows() == ["row", "row"], self.rows, 90)

    def test_a_process_with_the_id_and_start_time_of_a_container_is_left_alone(self):
        container = self.node.docker("run", "-d", shell_image.NAME, "sleep", "600")
        self.node.power_off()
        with subprocess.Popen(["sleep", "600"]) as other:
            try:
                name = [other.pid, int(pathlib.Path(f"/proc/{other.pid}/stat").read_text().split()[21])]
                file = pathlib.Path(self.node.data_root, "containers", container, "record.json")
                record = json.loads(file.read_text())
                self.assertIn("boot_id", record)
                file.write_text(json.dumps(record | {"init": name, "monitor": name, "boot_id": "an earlier one"}))
                self.node.start()
                self.assertEqual(self.node.docker("inspect", "-f", "{{.State.Status}}", container), "exited")
                self.node.docker("rm", "-f", container)
                self.assertIsNone(other.poll())
            finally:
                other.kill()


if __name__ == "__main__":
    unittest.main()
