"""Versions of secrets and configs with the stock docker client; real containers read their files."""
import functools
import json
import os
import pathlib
import signal
import subprocess
import unittest

import shell_image
from lab import Lab, binary, wait_until

STACK = """version: "3.9"
services:
  app:
    image: %s
    command: [sh, -c, "trap exit TERM; grep -q bad /run/secrets/pw && exit 1; sleep 999 & wait"]
    environment: {RELEASE: "%s"}
    secrets: [pw]
    configs: [{source: conf, target: /conf}]
    networks: [host]
    deploy:
      update_config: {failure_action: rollback, monitor: 3s}
      restart_policy: {delay: 100ms}
networks: {host: {external: true}}
secrets: {pw: {file: ./pw}}
configs: {conf: {file: ./conf}}
"""


class SecretVersionsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.node = cls.lab.daemon()
        cls.rules = cls.write("rules.json", '{"rules": []}')
        cls.node.flags += ["--access-rules", cls.rules]
        cls.node.start().docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        shell_image.load(cls.node)

    @classmethod
    def write(cls, name, text):
        path = os.path.join(cls.node.home, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def deny(self, *rules):
        self.write("rules.json", json.dumps({"rules": rules}))
        before = self.node.log().count("Reloaded configuration")
        self.node.process.send_signal(signal.SIGHUP)
        wait_until(lambda: self.node.log().count("Reloaded configuration") > before, self.node.log)

    def deployment(self, stack, password, config="c1", release="1"):
        self.write("pw", password)
        self.write("conf", config)
        return ["stack", "deploy", "-d", "--resolve-image", "never", "-c",
                self.write("stack.yml", STACK % (shell_image.NAME, release)), stack]

    def wait_for_files(self, service, expected, count=1):
        def read():
            tasks = self.node.tasks(service)
            return [self.node.docker("exec", task["Status"]["ContainerStatus"]["ContainerID"], "cat",
                                     "/run/secrets/pw", "/conf", status=None) for task in tasks]
        wait_until(lambda: read() == [expected] * count, lambda: "%s in %s, not %s" % (expected, service, read()))

    def started(self, service):
        return len(self.node.tasks(service, running=False))

    def rehearse(self, *command, status=0):
        environment = dict(os.environ, SKEIN_HOST="unix://%s/control.sock" % self.node.exec_root,
                           DOCKER_CONFIG=self.node.home)
        done = subprocess.run([binary("skein"), "rehearse", *command], env=environment, timeout=60, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def versions(self, name):
        form = "{{.Version}} {{.State}} {{.UsedBy}}"
        return [line.strip() for line in self.node.skein("secret", "versions", "--format", form, name).splitlines()]

    def test_a_deployment_is_one_rollout_and_a_rollback_stays(self):
        node = self.node
        node.docker(*self.deployment("shop", "p1"))
        self.wait_for_files("shop_app", "p1c1")
        node.docker(*self.deployment("shop", "p2", "c2", release="2"))
        self.wait_for_files("shop_app", "p2c2")
        self.assertEqual(self.started("shop_app"), 2)
        self.assertEqual(node.docker("config", "inspect", "-f", '{{printf "%s" .Spec.Data}}', "shop_conf"), "c2")
        self.assertEqual(self.versions("shop_pw"), ["1 replaced shop_app (rollback)", "2 current shop_app"])

        node.docker("service", "rollback", "--detach", "shop_app")
        self.wait_for_files("shop_app", "p1c1")
        node.docker("service", "scale", "--detach", "shop_app=2")
        self.wait_for_files("shop_app", "p1c1", count=2)
        self.assertEqual(node.skein("secret", "purge", "shop_pw", status=1), "")
        self.assertIn("version 1 of secret shop_pw remains: service shop_app uses it", node.stderr)

        node.docker(*self.deployment("shop", "p2", "c2", release="2"))
        self.wait_for_files("shop_app", "p2c2")
        self.assertEqual(node.skein("secret", "purge", "shop_pw"), "shop_pw: all old versions were destroyed")

        def files_of_ended():
            ended = node.docker("ps", "-q", "--no-trunc", "-f", "status=exited", "-f", "name=shop_").split()
            folders = [pathlib.Path(node.data_root, "containers", container, "files") for container in ended]
            try:
                found = [[each.read_text() for each in folder.iterdir()] for folder in folders]
            except FileNotFoundError:
                return None  # the container of the slot that was scaled away is being removed
            return found if all(len(texts) == 2 for texts in found) else None
        for texts in wait_until(files_of_ended, "the ended containers have their two files"):
            self.assertEqual(texts, ["", ""])
        self.assertEqual(len(node.skein("config", "versions", "shop_conf").splitlines()), 3)
        node.docker("service", "rollback", "--detach", "shop_app", status=1)
        self.assertIn("needs a version of secret shop_pw that was destroyed", node.stderr)
        self.assertEqual(node.skein("config", "purge", "shop_conf"), "shop_conf: all old versions were destroyed")

        node.docker("stack", "rm", "shop")
        self.assertEqual(self.versions("shop_pw"), ["2 removed"])
        self.deny({"users": ["*"], "deny": ["secret rm"], "labels": ["com.docker.stack.namespace=shop"]})
        node.skein("secret", "purge", "shop_pw", status=1)
        self.assertIn('does not let root do "secret rm"', node.stderr)
        self.deny()
        node.skein("secret", "purge", "--all")
        node.skein("secret", "versions", "shop_pw", status=1)

    def test_a_short_text_is_no_id_and_a_shown_one_is(self):
        node = self.node
        whole = node.docker("secret", "create", "by_id", self.write("new", "one"))
        node.skein("secret", "update", whole[:4], self.write("new", "for another secret"), status=1)
        self.assertIn("no secret has the name " + whole[:4], node.stderr)
        self.assertEqual(node.skein("secret", "update", whole[:12], self.write("new", "two")), "by_id: version 2")
        node.docker("secret", "rm", "by_id")
        self.assertEqual(node.skein("secret", "purge", whole[:12]), "by_id: all old versions were destroyed")

    def test_a_purge_is_incomplete_while_a_manager_is_down(self):
        leader, follower, absent = self.enterContext(Lab()).swarm(managers=3)
        leader.docker("secret", "create", "leaked", "-", typed="one")
        leader.skein("secret", "update", "leaked", "-", typed="two")
        absent.kill()
        wait_until(lambda: "Unreachable" in follower.nodes()[absent.name], "the manager is missed")
        self.assertEqual(follower.skein("secret", "purge", "leaked", status=1),
                         "leaked: all old versions were destroyed on the managers that can be reached")
        self.assertIn("Incomplete: manager node3 cannot be reached", follower.stderr)
        absent.start()
        wait_until(lambda: "Reachable" in follower.nodes()[absent.name], "the manager is back")
        self.assertEqual(follower.skein("secret", "purge", "leaked"), "leaked: no old versions are kept")

    def test_a_task_that_never_starts_keeps_no_secret(self):
        node = self.node
        node.docker("secret", "create", "unread", self.write("unread", "password"))
        for name, program in (("unstartable", "/missing"), ("ending", "/bin/sh")):
            node.docker("service", "create", "--detach", "--no-resolve-image", "--name", name, "--secret", "unread",
                        "--restart-delay=1h", shell_image.NAME, program)
            self.addCleanup(node.docker, "service", "rm", name)

        def contents(name):
            return sorted(each.read_text()
                          for container in node.docker("ps", "-aq", "--no-trunc", "-f", "name=" + name).split()
                          for each in pathlib.Path(node.data_root, "containers", container).glob("files/*"))
        for name in ("unstartable", "ending"):
            files = functools.partial(contents, name)
            wait_until(lambda files=files: files() == ["", "password"], files)  # the second task is ready
            node.docker("service", "update", "--detach", "--secret-rm", "unread", name)
            wait_until(lambda files=files: files() == ["", ""], files)

    def test_a_bad_version_is_rolled_back_and_a_good_one_is_taken(self):
        node = self.node
        node.skein(*self.deployment("auto", "p1"))
        self.wait_for_files("auto_app", "p1c1")
        self.assertEqual(node.skein("secret", "update", "auto_pw", self.write("new", "bad")), "auto_pw: version 2")
        wait_until(lambda: "rollback" in node.docker("service", "inspect", "-f", "{{json .UpdateStatus}}", "auto_app"),
                   lambda: node.tasks("auto_app", running=False))
        self.wait_for_files("auto_app", "p1c1")
        node.skein(*self.deployment("auto", "p3"))
        self.wait_for_files("auto_app", "p3c1")
        self.assertEqual(node.skein("secret", "update", "auto_pw", self.write("new", "p3")), "auto_pw: unchanged")
        node.docker("stack", "rm", "auto")

    def test_a_new_version_during_an_update_keeps_the_way_back(self):
        node = self.node
        node.skein(*self.deployment("mid", "p1"))
        self.addCleanup(node.docker, "stack", "rm", "mid")
        self.wait_for_files("mid_app", "p1c1")
        node.docker("service", "update", "--detach", "--no-resolve-image", "--update-monitor", "1h", "--env-add",
                    "RELEASE=2", "mid_app")
        wait_until(lambda: self.started("mid_app") == 2, node.log)
        node.skein("secret", "update", "mid_pw", self.write("new", "p2"))
        self.wait_for_files("mid_app", "p2c1")
        self.assertIn("is being updated to the spec", node.skein("why", "mid_app"))
        service = node.get("/v1.44/services/mid_app")
        self.assertEqual(service["PreviousSpec"]["TaskTemplate"]["ContainerSpec"]["Env"], ["RELEASE=1"])

    def test_restored_secrets_are_told_apart_and_a_purge_keeps_their_content(self):
        node = self.node
        ids = [node.docker("secret", "create", "--label", "com.docker.stack.namespace=back", "back_pw",
                           self.write("new", "same"))]
        node.skein("tag", "created")
        self.addCleanup(node.skein, "tag", "rm", "created")
        node.docker("secret", "rm", "back_pw")
        node.skein("revert", "-d", "--stack", "back", "--to", "created", "--yes")
        ids.append(node.docker("secret", "inspect", "-f", "{{.ID}}", "back_pw"))
        node.skein("secret", "update", "back_pw", self.write("new", "other"))
        form = "{{.ShortID}} {{.Version}} {{.State}} {{.Content}}"
        self.assertEqual(node.skein("secret", "versions", "--format", form, "back_pw").splitlines(),
                         [ids[0][:12] + " 1 removed A", ids[1][:12] + " 1 replaced A", ids[1][:12] + " 2 current B"])
        node.skein("revert", "-d", "--stack", "back", "--to", "created", "--yes")
        self.assertEqual(node.skein("secret", "purge", "back_pw"), "back_pw: the old versions were destroyed, but the "
                         "current version has the content of one and keeps it")
        self.assertEqual(self.versions("back_pw"), ["3 current"])

    def test_a_rehearsal_knows_whether_the_content_differs(self):
        node = self.node
        node.docker(*self.deployment("try", "p1"))
        self.wait_for_files("try_app", "p1c1")
        self.assertNotIn("tasks start", self.rehearse("docker", *self.deployment("try", "p1")))
        self.assertIn("try_app: 1 tasks start, 1 stop", self.rehearse(binary("skein"), *self.deployment("try", "p2")))
        self.assertEqual(self.versions("try_pw"), ["1 current try_app"])

        self.deny({"users": ["*"], "deny": ["secret update"]})
        self.addCleanup(self.deny)
        for guess in ("p1", "p2"):
            self.assertIn("cannot tell whether secret try_pw has this content: a rule of this node does not let root",
                          self.rehearse("docker", *self.deployment("try", guess), status=1))
        node.docker("stack", "rm", "try")
