"""One `docker image prune -a` removes whole chains of images, whatever their ids and times of creation are."""
import unittest

import shell_image
from lab import Lab


class ImagePruneTest(unittest.TestCase):
    def test_images_go_with_those_that_were_built_on_them(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        node = lab.daemon().start()
        shell_image.load(node)
        parent = shell_image.NAME
        for number in range(8):
            node.docker("create", "--name", "made", parent, "true")
            parent = "chain:%d" % number
            node.docker("commit", "made", parent)
            node.docker("rm", "made")
        node.docker("image", "prune", "-af")
        self.assertEqual(node.docker("images", "-aq"), "")


if __name__ == "__main__":
    unittest.main()
