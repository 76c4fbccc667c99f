"""Nodes and clients of release 0.2 beside this one, before and after the log has events that they cannot read."""
import lzma
import os
import shutil
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
from lab import Lab, binary, wait_until  # noqa: E402  pylint: disable=wrong-import-position

VOLUME = ("--mount", "type=volume,src=data,dst=/data")


def unpacked(program: str, folder: str) -> str:
    path = os.path.join(folder, "old-" + program)
    with lzma.open(os.path.join(os.environ["SKEIN_RELEASES"], "4ea57cb", program + ".xz")) as packed:
        with open(path, "wb") as file:
            shutil.copyfileobj(packed, file)
    os.chmod(path, 0o755)
    return path


class LogLevelTest(unittest.TestCase):
    def setUp(self) -> None:
        lab = Lab()
        self.addCleanup(lab.clean)
        self.first, self.second = lab.host(), lab.host()
        self.old = unpacked("skeind", self.first.home)
        self.second.program = self.old

    def found(self) -> None:
        self.first.start().docker("swarm", "init", "--advertise-addr", self.first.address)
        self.second.start()
        for host in (self.first, self.second):
            host.docker("load", "-i", binary("whoami.tar"))

    def owners(self) -> str:
        return str(self.first.skein("volume", "owners", "--format", "{{.Name}} {{.Node}} {{.LeftBehindOn}}"))

    def test_an_old_manager_may_join_a_new_cluster_and_agrees_on_its_state(self) -> None:
        self.found()
        self.second.join(self.first, "manager")
        wait_until(lambda: self.first.nodes()[self.second.name][2] == "Reachable", self.first.nodes)
        self.first.create("db", *VOLUME)
        self.first.wait_running("db", 1)
        self.first.create("night", "--mode", "replicated-job", "--label", "skein.cron=@yearly")
        self.first.docker("service", "update", "--detach", "--no-resolve-image", "--env-add", "A=1", "night")
        self.first.skein("setting", "set", "volumes.wait", "off", status=1)
        self.assertIn("needs a newer version of skein on all managers", self.first.stderr)

        def digests() -> set[str]:
            return {host.skein("log", "replay").splitlines()[2] for host in (self.first, self.second)}

        wait_until(lambda: len(digests()) == 1, digests)

    def test_an_upgraded_cluster_finds_its_volumes_and_waits_when_it_is_told_to(self) -> None:
        self.first.program = self.old
        self.found()
        self.second.join(self.first)
        self.first.docker("node", "update", "--availability", "pause", self.first.name)
        self.first.create("db", *VOLUME)
        self.first.wait_running("db", 1)
        self.first.docker("node", "update", "--availability", "active", self.first.name)
        self.first.stop()
        self.first.program = None
        self.first.start()
        wait_until(lambda: self.first.http("GET", "/v1.44/swarm")[0] == 200, self.first.log)
        wait_until(lambda: self.owners() == "data node2", self.owners)
        self.assertIn("skein setting set volumes.wait on", self.first.skein("doctor", status=None))

        self.first.docker("node", "promote", self.second.name, status=1)
        self.assertIn("update it before it becomes a manager", self.first.stderr)
        self.deploy_by_the_old_client()

        self.first.docker("node", "update", "--availability", "drain", self.second.name)
        wait_until(lambda: self.owners() == "data node1 node2", self.owners)
        self.first.skein("setting", "set", "volumes.wait", "on")
        self.assertNotIn("volumes.wait", self.first.skein("doctor", status=None))
        self.first.docker("node", "update", "--availability", "active", self.second.name)
        self.first.docker("node", "update", "--availability", "drain", self.first.name)
        wait_until(lambda: "volume data is on node1" in self.first.docker("service", "ps", "--no-trunc", "db"),
                   "it waits")

    def deploy_by_the_old_client(self) -> None:
        """It tries the deployment on a copy of the state first."""
        client = [unpacked("skein", self.first.home), "--host", "unix://%s/control.sock" % self.first.exec_root]
        done = subprocess.run(client + ["stack", "deploy", "--detach", "--resolve-image", "never", "-c", "-", "shop"],
                              input="services: {web: {image: 'skein/whoami:1'}}", capture_output=True, text=True,
                              timeout=60, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.first.wait_running("shop_web", 1)


if __name__ == "__main__":
    unittest.main()
