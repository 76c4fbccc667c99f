"""`skein cp` does with files what `docker cp` does, and says why when it cannot."""
import os
import shutil
import subprocess
import unittest

import shell_image
from lab import binary
from one_node import OneNodeTest

MAKE = ("mkdir -p /d/sub /into; echo a >/d/a; echo b >/d/sub/'Gr\u00fc\u00dfe'; ln -s a /d/link; chmod 640 /d/a; "
        "sleep 999")


class SkeinCopyTest(OneNodeTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.node.docker("run", "-d", "--name", "box", shell_image.NAME, "sh", "-c", MAKE)

    def run_client(self, client, *arguments, folder, status=0, **named):
        program = binary("skein") if client == "skein" else "docker"
        environment = dict(os.environ, SKEIN_HOST="unix://%s/control.sock" % self.node.exec_root,
                           DOCKER_HOST="unix://" + self.node.socket, DOCKER_CONFIG=self.node.home)
        done = subprocess.run([program, "cp"] + list(arguments), env=environment, cwd=folder, capture_output=True,
                              timeout=60, check=False, **named)
        self.assertEqual(done.returncode, status, (arguments, done.stderr))
        return done

    def folder(self, name):
        path = os.path.join(self.node.home, name)
        shutil.rmtree(path, ignore_errors=True)
        os.makedirs(os.path.join(path, "there"))
        with open(os.path.join(path, "file"), "w", encoding="utf-8") as file:
            file.write("old")
        return path

    @staticmethod
    def tree(root):
        """Everything below a folder: path -> what it is and holds."""
        found = {}
        for path, folders, files in os.walk(root):
            for name in folders + files:
                full = os.path.join(path, name)
                info = os.lstat(full)
                content = os.readlink(full) if os.path.islink(full) else ""
                if os.path.isfile(full) and not content:
                    with open(full, encoding="utf-8") as file:
                        content = file.read()
                found[os.path.relpath(full, root)] = (oct(info.st_mode), info.st_uid, content)
        return found

    def test_what_comes_out_is_what_docker_gets(self):
        for source, target in (("box:/d", "new"), ("box:/d", "there"), ("box:/d/.", "there"), ("box:/d/a", "file"),
                               ("box:d/a", "there/"), ("box:/d/link", "link"), ("box:/d/sub", "./x"),
                               ("box:/d/a", ".")):
            with self.subTest(source=source, target=target):
                trees = []
                for client in ("docker", "skein"):
                    folder = self.folder("out-" + client)
                    self.run_client(client, source, target, folder=folder)
                    trees.append(self.tree(folder))
                self.assertEqual(*trees)

    def test_links_are_followed_as_docker_follows_them(self):
        for words in (["-L", "box:/d/link", "there"], ["box:/d/a", "to-file"], ["box:/d/a", "to-nothing"]):
            with self.subTest(words=words):
                trees = []
                for client in ("docker", "skein"):
                    folder = self.folder("out-" + client)
                    os.symlink("file", folder + "/to-file")
                    os.symlink("there/new", folder + "/to-nothing")
                    self.run_client(client, *words, folder=folder)
                    trees.append(self.tree(folder))
                self.assertEqual(*trees)

    def test_the_root_of_a_running_container_comes_without_proc_and_sys(self):
        folder = self.folder("root")
        self.run_client("docker", "box:/", "all", folder=folder)
        self.assertEqual([sorted(os.listdir(folder + "/all/" + name)) for name in ("d", "proc", "sys")],
                         [["a", "link", "sub"], [], []])

    def test_what_goes_in_is_what_docker_puts_there(self):
        folder = self.folder("in")
        os.makedirs(os.path.join(folder, "there", "\u00fc"))
        os.symlink("file", os.path.join(folder, "link"))
        for source, target in (("file", "/into/new"), ("file", "/into"), ("there", "/into"), ("there/.", "/into"),
                               ("there", "/into/named"), ("link", "/into"), ("./file", "/into/")):
            with self.subTest(source=source, target=target):
                listings = []
                for client in ("docker", "skein"):
                    self.node.docker("exec", "box", "sh", "-c", "rm -rf /into; mkdir /into")
                    self.run_client(client, source, "box:" + target, folder=folder)
                    listings.append(self.node.docker("exec", "box", "sh", "-c", "ls -lnR /into | grep -v ^total"))
                self.assertEqual(*listings)

    def test_archives_go_through_pipes(self):
        folder = self.folder("pipe")
        packed = self.run_client("skein", "box:/d", "-", folder=folder).stdout
        self.run_client("skein", "-", "box:/into", folder=folder, input=packed)
        self.assertEqual(self.node.docker("exec", "box", "cat", "/into/d/a"), "a")

    def test_what_cannot_be_is_refused(self):
        folder = self.folder("refused")
        for arguments, told in ((("box:/none", "x"), "Could not find the file /none in container"),
                                (("none", "box:/into"), "no such file or directory: none"),
                                (("box:/d", "file"), "file is a file"),
                                (("box:/d/a", "none/"), "no such directory: none/"),
                                (("nobody:/d", "x"), "No such container: nobody")):
            with self.subTest(arguments=arguments):
                self.assertIn(told, self.run_client("skein", *arguments, folder=folder, status=1).stderr.decode())


if __name__ == "__main__":
    unittest.main()
