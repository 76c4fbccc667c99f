"""What users have stored stays: copies into and out of containers, volumes without a name, containers that restart."""
import io
import os
import subprocess
import tarfile
import time
import unittest

import shell_image
from lab import wait_until
from one_node import OneNodeTest

SHELL = shell_image.NAME


class StoredDataTest(OneNodeTest):
    def container(self, command, name, *arguments):
        """`command`: run or create. -> the container's id"""
        self.addCleanup(lambda: self.node.docker("rm", "-fv", name, status=None))
        return self.node.docker(*command.split(), "--name", name, *arguments)

    def file(self, name, text):
        path = os.path.join(self.node.home, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def volumes(self):
        return set(self.node.docker("volume", "ls", "-q").split())

    def environment(self):
        return dict(os.environ, DOCKER_HOST="unix://" + self.node.socket, DOCKER_CONFIG=self.node.home)

    def client(self, *arguments, **named):
        return subprocess.run(["docker"] + list(arguments), env=self.environment(), capture_output=True, timeout=90,
                              check=False, **named)

    def test_a_copied_file_does_not_replace_a_directory(self):
        node = self.node
        self.container("run -d", "holds", "-v", "precious:/srv/app", SHELL, "sh", "-c",
                       "echo x > /srv/app/data; sleep 99")
        wait_until(lambda: node.docker("exec", "holds", "cat", "/srv/app/data", status=None) == "x", "it has written")
        node.docker("cp", self.file("app", "new"), "holds:/srv", status=1)
        self.assertIn('cannot overwrite directory "/srv/app" with non-directory', node.stderr)
        self.assertEqual(node.docker("exec", "holds", "cat", "/srv/app/data"), "x")
        node.docker("cp", self.file("app", "new"), "holds:/srv/app")
        self.assertEqual(node.docker("exec", "holds", "cat", "/srv/app/app"), "new")

    def test_a_container_that_does_not_run_has_its_volumes(self):
        node = self.node
        seed = self.file("seed", "seed\n")
        self.container("create", "fills", "-v", "filled:/vd", SHELL, "true")
        node.docker("cp", seed, "fills:/vd/")
        node.docker("rm", "fills")
        self.assertEqual(node.docker("run", "--rm", "-v", "filled:/vd", SHELL, "cat", "/vd/seed"), "seed")
        self.container("run", "saves", "-v", "filled:/vd", SHELL, "sh", "-c", "echo more > /vd/more")
        packed = self.client("cp", "saves:/vd/more", "-")
        with tarfile.open(fileobj=io.BytesIO(packed.stdout)) as archive:
            self.assertEqual(archive.extractfile("more").read(), b"more\n")

    def test_names_are_bytes(self):
        self.container("run", "named", SHELL, "sh", "-c", "mkdir /d; echo a > '/d/Gr\u00fc\u00dfe'; echo b > /d/plain")
        folder = os.path.join(self.node.home, "out")
        self.node.docker("cp", "named:/d", folder)
        self.assertEqual(sorted(os.listdir(folder)), ["Gr\u00fc\u00dfe", "plain"])

    def test_a_target_in_volumes_and_binds_is_mounted_once(self):
        def run(command):
            body = {"Image": SHELL, "Cmd": ["sh", "-c", command], "Volumes": {"/d": {}},
                    "HostConfig": {"Binds": ["twice:/d/:rw"]}}
            status, made = self.node.http("POST", "/v1.41/containers/create", body)
            self.assertEqual(status, 201, made)
            try:
                return self.node.docker("start", "-a", made["Id"])
            finally:
                self.node.docker("rm", "-fv", made["Id"])

        run("echo rows > /d/db")
        self.assertEqual(run("cat /d/db"), "rows")

    def test_volumes_without_a_name_go_only_when_that_is_asked_for(self):
        node = self.node
        before = self.volumes()
        for name in ("plain", "pruned", "with"):
            self.container("run", name, "-v", "/data", SHELL, "touch", "/data/" + name)
        self.assertEqual(len(self.volumes() - before), 3)
        node.docker("rm", "-v", "with")
        self.assertEqual(len(self.volumes() - before), 2)
        node.docker("rm", "plain")
        node.docker("container", "prune", "-f")
        self.assertEqual(len(self.volumes() - before), 2)
        node.docker("run", "--rm", "-v", "/data", SHELL, "true")
        self.assertEqual(len(self.volumes() - before), 2)
        self.assertEqual(node.http("POST", "/v1.44/volumes/prune")[0], 200)  # before 1.42, named volumes go too
        self.assertEqual(self.volumes(), before)

    def test_a_restart_keeps_what_goes_with_its_end(self):
        node = self.node
        container = self.container("run -d", "again", "--rm", SHELL, "sh", "-c", "date +%N >> /starts; exec sleep 99")
        wait_until(lambda: node.docker("exec", "again", "cat", "/starts", status=None), "it has begun")
        node.docker("restart", "-t", "0", "again")
        self.assertEqual(node.docker("inspect", "-f", "{{.Id}} {{.State.Running}}", "again"), container + " true")
        wait_until(lambda: len(node.docker("exec", "again", "cat", "/starts").split()) == 2, "with its files")
        node.docker("stop", "-t", "0", "again")
        wait_until(lambda: not node.docker("ps", "-aq", "--filter", "name=again"), "its own end removes it", 60)

    def test_the_end_of_an_attachment_is_not_the_containers(self):
        node = self.node
        self.container("run -d", "reads", "-i", SHELL, "sh", "-c", "while read line; do echo got $line; done; echo end")
        for word in ("one", "two"):
            with subprocess.Popen(["docker", "attach", "reads"], env=self.environment(), stdin=subprocess.PIPE,
                                  stdout=subprocess.DEVNULL) as client:
                client.stdin.write(word.encode() + b"\n")
                client.stdin.close()
                wait_until(lambda word=word: "got " + word in node.docker("logs", "reads"), word + " was read")
                client.kill()  # it would wait for the container's end
        self.assertEqual(node.docker("inspect", "-f", "{{.State.Status}}", "reads"), "running")
        once = self.client("run", "--rm", "-i", SHELL, "sh", "-c", "cat; echo end", input=b"typed\n")
        self.assertEqual(once.stdout, b"typed\nend\n")

    def test_images_can_be_chosen_by_age(self):
        node = self.node
        node.docker("run", "--rm", SHELL, "true")
        everything = node.docker("images", "-q")
        self.assertEqual(node.docker("images", "-q", "--filter", "until=" + str(int(time.time()) + 60)), everything)
        self.assertEqual(node.docker("images", "-q", "--filter", "until=1000"), "")
        node.docker("images", "--filter", "until=soon", status=1)


if __name__ == "__main__":
    unittest.main()
