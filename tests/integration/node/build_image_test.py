"""docker build by the daemon's own builder, docker commit, diff and export."""
import io
import os
import tarfile
import textwrap
import unittest

import shell_image
from one_node import OneNodeTest

SHELL = shell_image.NAME


class BuildTest(OneNodeTest):
    def build(self, dockerfile, *flags, status=0, **files):
        """With the context's files by name; "__" stands for a slash. -> what docker build prints."""
        context = os.path.join(self.node.home, self.id())
        for name, text in dict(files, Dockerfile=textwrap.dedent(dockerfile)).items():
            path = os.path.join(context, name.replace("__", "/"))
            os.makedirs(os.path.dirname(path), exist_ok=True)
            with open(path, "w", encoding="utf-8") as file:
                file.write(text)
        return self.node.docker("build", *flags, context, status=status)

    def run_image(self, name, *command):
        return self.node.docker("run", "--rm", name, *command)

    def test_two_stages(self):
        out = self.build("""\
            ARG BASE=%s
            FROM $BASE AS made
            ARG X=1
            ENV A=b "C=d e"
            RUN echo "$X $A $C" > /out
            WORKDIR /srv
            COPY a sub/ ./
            FROM ${BASE}
            COPY --from=made --chown=ana:staff /out /srv /res/
            CMD cat /res/*
            """ % SHELL, "-t", "two:1", "--build-arg", "X=7", a="A\n", sub__b="B\n")
        self.assertIn("Step 10/10 : CMD cat /res/*", out)
        self.assertIn("Successfully tagged two:1", out)
        self.assertEqual(self.run_image("two:1"), "A\nB\n7 b d e")
        self.assertEqual(self.run_image("two:1", "stat", "-c", "%u:%g", "/res/a"), "1000:50")

    def test_the_cache_knows_what_has_changed(self):
        dockerfile = """\
            FROM %s
            RUN echo slow > /slow
            COPY a /a
            RUN cat /a > /b
            """ % SHELL
        self.build(dockerfile, a="1")
        self.assertEqual(self.build(dockerfile, a="1").count("Using cache"), 3)
        self.assertEqual(self.build(dockerfile, a="2").count("Using cache"), 1)
        self.assertEqual(self.build(dockerfile, "--no-cache", a="2").count("Using cache"), 0)

    def test_a_failed_step_says_so(self):
        self.build("FROM %s\nRUN echo why >&2; exit 3\n" % SHELL, status=3)
        self.assertIn("returned a non-zero code: 3", self.node.stderr)
        self.assertEqual(self.node.docker("ps", "-aq"), "")

    def test_from_nothing(self):
        self.build("FROM scratch\nCOPY a /x/\n", "-t", "none:1", a="only this")
        self.build("FROM %s\nCOPY --from=none:1 /x /\n" % SHELL, "-t", "some:1", a="only this")
        self.assertEqual(self.run_image("some:1", "cat", "/a"), "only this")

    def test_archives_are_unpacked_by_add_alone(self):
        data = io.BytesIO()
        with tarfile.open(fileobj=data, mode="w") as tar:
            entry = tarfile.TarInfo("inner")
            entry.size = 2
            tar.addfile(entry, io.BytesIO(b"in"))
        self.build("FROM %s\nADD t.txt /add/\nCOPY t.txt /copy/\n" % SHELL, "-t", "add:1",
                   **{"t.txt": data.getvalue().decode("latin-1")})
        self.assertEqual(self.run_image("add:1", "ls", "/add", "/copy"), "/add:\ninner\n\n/copy:\nt.txt")

    def test_triggers_shell_and_settings(self):
        self.build("FROM %s\nONBUILD RUN echo triggered > /t\nSHELL [\"sh\",\"-ec\"]\nENTRYPOINT cat\n" % SHELL, "-t",
                   "base:1")
        out = self.build("FROM base:1\nLABEL k=\"v w\"\nEXPOSE 80 53/udp\nUSER ana\nCMD [\"/t\"]\n", "-t", "child:1",
                         "--label", "extra=1")
        self.assertIn("# Executing 1 build trigger", out)
        look = "{{json .Config.Entrypoint}} {{.Config.Labels.k}} {{.Config.Labels.extra}} {{.Config.User}}"
        self.assertEqual(self.node.docker("image", "inspect", "-f", look, "child:1"), '["sh","-ec","cat"] v w 1 ana')
        self.assertEqual(self.run_image("child:1", "id", "-un"), "")

    def test_bad_files_are_told_by_line(self):
        for text, said in (("FROM x\nFOO\n", "line 2: unknown instruction: FOO"),
                           ("RUN x\n", "no build stage in current context"),
                           ("FROM %s\nCOPY nope /\n" % SHELL, "file not found in build context"),
                           ("FROM %s AS one\nFROM one\nCOPY --from=one /nope /\n" % SHELL, "not found in one: stat"),
                           ("FROM %s\nRUN --mount=type=cache x\n" % SHELL, "line 2: --mount needs a target")):
            self.build(text, status=1)
            self.assertIn(said, self.node.stderr)

    def test_commit_keeps_what_the_image_has_set(self):
        node = self.node
        self.build("FROM %s\nENV HOME=/srv A=b\n" % SHELL, "-t", "homely:1")
        node.docker("create", "--name", "guest", "-e", "C=d", "homely:1", "true")
        self.addCleanup(lambda: node.docker("rm", "guest"))
        node.docker("commit", "guest", "homely:2")
        env = node.docker("image", "inspect", "-f", "{{range .Config.Env}}{{.}} {{end}}", "homely:2").split()
        self.assertEqual(sorted(env), ["A=b", "C=d", "HOME=/srv", "PATH=/bin"])

    def test_diff_has_the_files_of_a_folder_that_was_made_again(self):
        self.node.docker("run", "--name", "again", SHELL, "sh", "-c", "rm -r /data; mkdir /data")
        self.addCleanup(self.node.docker, "rm", "again")
        self.assertEqual(self.node.docker("diff", "again").splitlines(), ["C /data", "D /data/seed"])

    def test_commit_diff_and_export(self):
        node = self.node
        node.docker("run", "--name", "work", SHELL, "sh", "-c", "mkdir /new; echo x > /new/a; rm /data/seed")
        self.addCleanup(lambda: node.docker("rm", "work"))
        self.assertEqual(node.docker("diff", "work").splitlines(), ["C /data", "D /data/seed", "A /new", "A /new/a"])
        node.docker("commit", "-c", "CMD [\"cat\",\"/new/a\"]", "work", "kept:1")
        self.assertEqual(self.run_image("kept:1"), "x")
        self.assertEqual(self.run_image("kept:1", "ls", "/data"), "")
        path = os.path.join(node.home, "root.tar")
        node.docker("export", "-o", path, "work")
        with tarfile.open(path) as tar:
            self.assertIn("new/a", tar.getnames())
            self.assertNotIn("data/seed", tar.getnames())


if __name__ == "__main__":
    unittest.main()
