"""What a command of the engine has acknowledged outlasts a power cut or a full disk."""
import json
import os
import pathlib
import unittest

from lab import Lab, binary, wait_until
from own_disk import OwnDisk

IMAGE = "skein/whoami:1"


class DurableCommandsTest(unittest.TestCase):
    def start(self, folder=""):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.node = self.lab.host()
        self.disk = OwnDisk(self.node, folder=folder)
        self.disk.hold_commits()
        self.node.start()
        self.node.docker("load", "-i", binary("whoami.tar"))

    def cut_after(self, *words):
        self.node.docker(*words)
        self.disk.cut_power()

    def state(self):
        return self.node.docker("inspect", "-f", "{{.State.Status}}", "db")

    def test_containers_and_networks(self):
        self.start()
        self.cut_after("create", "--name", "db", "--restart", "unless-stopped", IMAGE)
        self.assertEqual(self.state(), "created")
        for command in ("start", "restart"):
            self.cut_after(command, "db")
            wait_until(lambda: self.state() == "running", "the container after " + command)
        self.cut_after("stop", "db")
        self.assertEqual(self.state(), "exited")
        self.cut_after("network", "create", "back")
        self.assertIn("back", self.node.docker("network", "ls"))
        self.cut_after("rm", "db")
        self.assertEqual(self.node.docker("ps", "-aq"), "")

    def test_volumes(self):
        self.start()
        self.cut_after("volume", "create", "--label", "keep=1", "rows")
        self.assertEqual(self.node.get("/volumes/rows")["Labels"], {"keep": "1"})
        self.cut_after("volume", "rm", "rows")
        self.assertEqual(self.node.docker("volume", "ls", "-q"), "")

    def test_a_loaded_image_can_be_saved(self):
        self.start()
        self.disk.cut_power()
        self.node.docker("save", "-o", self.node.home + "/saved.tar", IMAGE)
        self.node.docker("rmi", IMAGE)
        self.assertIn(IMAGE, self.node.docker("load", "-i", self.node.home + "/saved.tar"))

    def test_joining_and_leaving(self):
        self.start()
        self.cut_after("swarm", "init", "--advertise-addr", self.node.address)
        wait_until(lambda: self.node.get("/info")["Swarm"]["LocalNodeState"] == "active", "the manager")
        self.cut_after("swarm", "leave", "--force")
        self.assertEqual(self.node.get("/info")["Swarm"]["LocalNodeState"], "inactive")

    def test_a_volume_that_is_migrated_to_a_disk_of_its_own(self):
        self.start("/volumes")
        old, rows, path = self.lab.daemon("old").start(), os.urandom(100000), "/volumes/rows/_data/rows"
        old.docker("volume", "create", "rows")
        pathlib.Path(old.data_root + path).write_bytes(rows)
        self.node.skein("migrate", "--from", "unix://" + old.socket, "--yes")
        self.disk.cut_power()
        self.assertEqual(pathlib.Path(self.node.data_root + path).read_bytes(), rows)

    def test_a_stop_on_a_full_disk_is_saved_when_there_is_space(self):
        self.start()
        made = self.node.docker("run", "-d", "--name=db", "--restart=unless-stopped", "--log-driver=local", IMAGE)
        self.disk.fill()
        self.node.docker("stop", "db")
        self.disk.empty()
        record = pathlib.Path(self.node.data_root, "containers", made, "record.json")
        wait_until(lambda: json.loads(record.read_bytes())["stopped_by_hand"], "the record")
        self.node.stop()
        self.node.start()
        self.assertEqual(self.state(), "exited")


if __name__ == "__main__":
    unittest.main()
