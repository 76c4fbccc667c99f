"""`skein migrate` takes over what another engine and its swarm have, changes nothing there, and can be repeated."""
import json
import os
import unittest

import shell_image
from lab import Lab, binary
from old_engine import DockerDaemon, old_engine

FILL = ("chown 70:71 /data; chmod 2750 /data; cd /data; mkdir sub; chown 5:6 sub; echo row >table; ln table same; "
        "ln -s table link; mkfifo pipe; touch -d '2020-01-02 03:04:05' table; chmod 4711 table; "
        "dd if=/dev/zero of=hole bs=1 count=1 seek=50000000 2>/dev/null")
LIST = "cd /data; stat -c '%n %a %u:%g %h %s %Y %F' . sub table same link pipe hole; cat same; readlink link"
SECRET = "pa$$ w\u00f6rd\n\n"


class MigrateTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.old = old_engine(cls.lab)
        cls.new = cls.lab.daemon("new").start()
        cls.new.docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        cls.fill(cls.old)

    @classmethod
    def fill(cls, old):
        shell_image.load(old)
        old.docker("load", "-i", binary("whoami.tar"))
        old.docker("volume", "create", "--label", "team=shop", "data")
        old.docker("run", "--rm", "-v", "data:/data", shell_image.NAME, "sh", "-c", FILL)
        old.docker("network", "create", "--subnet", "10.44.0.0/24", "shop")
        old.docker("run", "-d", "--name", "db", "--network", "shop", "--ip", "10.44.0.9", "-v", "data:/data", "-v",
                   "/extra", "-e", "A=b c", "--restart", "unless-stopped", shell_image.NAME, "sleep", "1000")
        old.docker("run", "-d", "--name", "side", "--network", "container:db", "--volumes-from", "db",
                   shell_image.NAME, "sleep", "1000")
        old.docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        old.docker("network", "create", "--driver", "overlay", "--attachable", "back")
        old.docker("config", "create", "site", "-", typed="port 80\n")
        old.docker("secret", "create", "key", "-", typed=SECRET)
        old.docker("service", "create", "--detach", "--no-resolve-image", "--name", "api", "--network", "back",
                   "--config", "source=site,target=/site", "--secret", "key", "--replicas", "2", "--publish", "8080:80",
                   "--limit-memory", "50M", shell_image.NAME, "sleep", "1000")
        old.wait_running("api", 2, 90)

    def migrate(self, *arguments, status=0):
        text = self.new.skein("migrate", "--from", "unix://" + self.old.socket, "--format", "json", *arguments,
                              status=status)
        return {(row["Kind"], row["Name"]): row for row in map(json.loads, text.splitlines())}

    def everything(self):
        """What the old engine shows of itself."""
        return [sorted(self.old.docker(*words.split(" ", 3)).splitlines()) for words in (
            "ps -a --format {{.ID}} {{.Names}} {{.State}}", "images -a -q", "volume ls", "network ls",
            "service inspect api", "secret ls -q")]

    def test_all_comes_along(self):
        self.assertIn("may write to it", self.migrate("--dry-run", status=1)[("volume", "data")]["Note"])
        self.old.docker("stop", "-t", "0", "side", "db")
        before = self.everything()
        planned = self.migrate("--dry-run", "--secret", "kye=/dev/null", status=1)
        self.assertIn("--secret kye: the old swarm has no such secret", self.new.stderr)
        self.assertEqual(planned[("volume", "data")]["State"], "to take over")
        self.assertIn("--secrets-from-tasks", planned[("secret", "key")]["Note"])
        self.assertIn("secret not found: key", planned[("service", "api")]["Note"])
        self.assertEqual(self.new.docker("volume", "ls", "-q"), "")
        self.leave_half_a_volume()
        done = self.migrate("--yes", "--secrets-from-tasks")
        self.assertEqual({row["State"] for row in done.values()}, {"taken over"}, done)
        self.assertEqual(self.everything(), before)
        self.assertNotIn(SECRET.strip(), self.new.stderr)
        self.check_volume()
        self.check_containers()
        self.check_service()
        again = self.migrate("--yes")
        self.assertEqual({row["State"] for row in again.values()}, {"there already"}, again)
        self.assertEqual(sorted(again), sorted(done))

    def leave_half_a_volume(self):
        """As a migration that was killed leaves it."""
        shell_image.load(self.new, name="half:1")
        self.new.docker("create", "--label", "skein.migrate.volume=data", "-v", "data:/data", "half:1", "true")
        self.new.docker("run", "--rm", "-v", "data:/data", "half:1", "touch", "/data/half")

    def check_volume(self):
        read = ["run", "--rm", "-v", "data:/data", shell_image.NAME, "sh", "-c"]
        self.assertEqual(self.new.docker(*read, LIST), self.old.docker(*read, LIST))
        self.assertEqual(self.new.docker(*read, "ls /data | grep half; du -k /data/hole"), "0\t/data/hole")
        self.assertEqual(self.new.docker("volume", "inspect", "--format", "{{.Labels.team}}", "data"), "shop")

    def check_containers(self):
        states = self.new.docker("inspect", "--format", "{{.State.Status}}", "db", "side")
        self.assertEqual(states.split(), ["created", "created"])
        self.new.docker("start", "db", "side")
        self.assertEqual(self.new.docker("exec", "side", "cat", "/data/table"), "row")
        self.assertEqual(self.new.docker("exec", "db", "sh", "-c", "echo $A"), "b c")
        shown = "{{.HostConfig.RestartPolicy.Name}} {{len .Mounts}} {{.NetworkSettings.Networks.shop.IPAddress}}"
        self.assertEqual(self.new.docker("inspect", "--format", shown, "db"), "unless-stopped 2 10.44.0.9")

    def check_service(self):
        self.new.wait_running("api", 2, 60)
        task = self.new.docker("ps", "-q", "--filter", r"name=^api\.1")
        self.assertEqual(self.new.docker("exec", task, "cat", "/site"), "port 80")
        self.assertEqual(self.new.docker("exec", task, "sh", "-c", "cat /run/secrets/key; echo ."), SECRET + ".")
        specs = [json.loads(engine.docker("service", "inspect", "api"))[0]["Spec"] for engine in (self.new, self.old)]
        self.assertEqual(specs[0]["EndpointSpec"], specs[1]["EndpointSpec"])
        self.assertEqual(specs[0]["TaskTemplate"]["Resources"], specs[1]["TaskTemplate"]["Resources"])

    def test_a_folder_of_dockerd_is_refused_and_not_changed(self):
        if not isinstance(self.old, DockerDaemon):
            self.skipTest("no dockerd; run tools/install-deps test")
        before = sorted(os.listdir(self.old.data_root))
        other = self.lab.daemon("other")
        other.data_root = self.old.data_root
        self.assertEqual(other.start(wait=False).process.wait(timeout=30), 1)
        self.assertIn(self.old.data_root + " holds the data of dockerd, which Skein does not change.", other.log())
        self.assertEqual(sorted(os.listdir(self.old.data_root)), before)

    def test_who_cannot_be_asked_must_agree_beforehand(self):
        self.migrate(status=125)
        self.assertIn("--yes", self.new.stderr)
        self.new.skein("migrate", "--from", "unix://" + self.new.socket, "--dry-run", status=125)
        self.assertIn("is this node itself", self.new.stderr)
        self.new.skein("migrate", "--from", "unix://" + os.path.join(self.new.home, "none"), "--dry-run", status=1)
        self.assertIn("Is dockerd running?", self.new.stderr)


if __name__ == "__main__":
    unittest.main()
