"""The remedies that docs/user/troubleshooting.md gives for missing and damaged layers."""
import glob
import re
import shutil
import unittest

import registry
import shell_image
from lab import Lab

IMAGE = registry.ADDRESS + "/shell:1"


class DamagedLayerTest(unittest.TestCase):
    def setUp(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        self.node = lab.daemon().start()
        registry.start(self, self.node)
        shell_image.load(self.node, name=IMAGE)
        self.node.docker("push", IMAGE)
        self.layer, = glob.glob(self.node.data_root + "/image/layers/*/")
        self.saved = self.node.home + "/saved.tar"

    def expect_intact(self):
        self.assertEqual(self.node.docker("run", "--rm", IMAGE, "cat", "/data/seed"), "from the image")
        self.node.docker("save", "-o", self.saved, IMAGE)

    def test_a_pull_or_a_load_restores_a_missing_layer(self):
        self.node.stop()
        shutil.rmtree(self.layer)
        self.node.start()
        self.assertIn("Downloaded newer image", self.node.docker("pull", IMAGE))
        self.expect_intact()
        for remedy in (["pull", IMAGE], ["load", "-i", self.saved]):
            shutil.rmtree(self.layer)
            self.node.docker("save", IMAGE, status=1)
            self.assertIn("is missing; pull or load the image again", self.node.stderr)
            self.node.docker(*remedy)
            self.expect_intact()

    def test_a_damaged_layer_is_logged_with_the_remedy(self):
        paths = [self.layer + "data/seed", self.layer[:-1] + ".record", self.layer[:-1] + ".json"]
        for count, path in enumerate(paths, 1):
            with open(path, "r+b") as file:
                file.write(b"xx")
            self.node.docker("save", "-o", self.saved, IMAGE, status=1)
            self.assertEqual(len(re.findall("cannot read a stored layer.*remove all images", self.node.log())), count)
            self.node.docker("rmi", IMAGE)
            self.node.docker("pull", IMAGE)
            self.expect_intact()


if __name__ == "__main__":
    unittest.main()
