"""A cluster and its data are rebuilt from a real S3 server, SeaweedFS, which checks signatures."""
import json
import os
import subprocess
import unittest

from backup_steps import check_rebuild, use_repository, write_rows
from lab import Lab, wait_until

WEED = "/opt/skein-test-programs/bin/weed"
KEY, SECRET = "test-access-key", "test-secret-key"


@unittest.skipUnless(os.path.exists(WEED), "needs SeaweedFS, which tools/install-deps gets if micromamba is installed")
class S3BackupTest(unittest.TestCase):
    def serve(self, host):
        """Uses the network and folder of a host whose daemon is not started. Returns the server's URL."""
        identity = {"name": "test", "credentials": [{"accessKey": KEY, "secretKey": SECRET}],
                    "actions": ["Admin", "Read", "Write", "List"]}
        with open(host.home + "/s3.json", "w", encoding="utf-8") as file:
            json.dump({"identities": [identity]}, file)
        server = subprocess.Popen(
            ["nsenter", "--net=/run/netns/" + host.netns, WEED, "server", "-ip=" + host.address, "-dir=" + host.home,
             "-s3", "-s3.config=" + host.home + "/s3.json", "-master.telemetry=false", "-master.volumeSizeLimitMB=64",
             "-volume.max=20", "-volume.minFreeSpace=0"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(server.wait, 30)
        self.addCleanup(server.kill)
        url = "http://%s:8333" % host.address
        wait_until(lambda: host.curl(url)[0] == 0, "the S3 server answers", 90)
        return url

    def test_rebuild(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        (manager,) = lab.swarm()
        lines = "RESTIC_REPOSITORY=s3:%s/backups/one\nAWS_ACCESS_KEY_ID=%s\nAWS_SECRET_ACCESS_KEY=" % (
            self.serve(lab.host()), KEY)
        write_rows(manager, manager, "node.role==manager")

        use_repository(manager, "wrong", lines + "another-secret-key")
        manager.skein("backup", "--now", status=1)
        self.assertIn("signature", manager.stderr)
        self.assertNotIn("another-secret-key", manager.stderr)
        file = use_repository(manager, "right", lines + SECRET)
        manager.skein("backup", "--now")

        manager.power_off()
        check_rebuild(self, lab.host().start(), file)
