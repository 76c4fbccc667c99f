"""The files that tasks get for secrets and configs: their owners, and errors of their templates."""
import unittest

import shell_image
from lab import Lab, wait_until

VALUE = "Xyzzy4711"
TEMPLATES = [("secret", '{{range secret "word"}}{{end}}', "range can't iterate"),
             ("config", '{{range secret "word"}}{{end}}', "range can't iterate"),
             ("config", '{{secret "word" | config}}', "config target"),
             ("config", '{{secret (secret "word")}}', "secret target"),
             ("secret", "password={{%s}}" % VALUE, "not defined"),
             ("secret", "password={{4%s}}" % VALUE, "syntax"),
             ("config", '{{secret "typo"}}', "secret target typo not found")]


class SecretFilesTest(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Lab()).daemon().start().swarm()
        shell_image.load(self.node)
        self.node.docker("secret", "create", "word", "-", typed=VALUE)

    def create(self, name, *flags, image=shell_image.NAME):
        self.node.docker("service", "create", "-d", "--no-resolve-image", "--name", name, "--restart-condition", "none",
                         "--stop-signal", "KILL", *flags, image, "sleep", "99")

    def error_of(self, name):
        return wait_until(lambda: self.node.docker("service", "ps", "--no-trunc", "--format", "{{.Error}}", name),
                          "its task fails")

    def test_errors_of_templates_show_no_secret(self):
        for number, (kind, text, cause) in enumerate(TEMPLATES):
            name = "t%d" % number
            self.node.docker(kind, "create", "--template-driver", "golang", name, "-", typed=text)
            self.create(name, "--secret", "word", "--" + kind, name)
            self.assertRegex(self.error_of(name), "/%s: expanding template failed: .*%s" % (name, cause))
        self.assertNotIn(VALUE, self.node.log() + self.node.skein("log", "tail", "--format", "json"))

    def test_templates_have_the_id_of_the_node(self):
        node = self.node
        node_id = node.docker("node", "ls", "-q")
        node.docker("config", "create", "--template-driver", "golang", "own", "-", typed="{{.Node.ID}}")
        node.docker("volume", "create", "old-")  # as release 0.2 has named it
        self.create("web", "--config", "own", "--env", "NODE={{.Node.ID}}", "--hostname", "{{.Node.ID}}",
                    "--mount", "src=new-{{.Node.ID}},dst=/new", "--mount", "src=old-{{.Node.ID}},dst=/old")
        container = node.wait_running("web", 1)[0]["Status"]["ContainerStatus"]["ContainerID"]
        self.assertEqual(node.docker("exec", container, "sh", "-c", "echo $NODE; hostname; cat /own").split(),
                         [node_id] * 3)
        self.assertEqual(node.docker("volume", "ls", "-q").split(), ["new-" + node_id, "old-"])

    def test_owners_may_be_names_of_the_image(self):
        node = self.node
        node.docker("run", "--name", "maker", shell_image.NAME, "sh", "-c",
                    "mkdir -p /etc; echo app:x:70:71::/:/bin/sh >>/etc/passwd; echo staff:x:50: >>/etc/group")
        node.docker("commit", "maker", "accounts:1")
        self.create("named", "--secret", "source=word,target=a,uid=app,gid=staff",
                    "--secret", "source=word,target=b,uid=app", "--secret", "source=word,target=c,uid=9,gid=staff",
                    image="accounts:1")
        container = node.wait_running("named", 1)[0]["Status"]["ContainerStatus"]["ContainerID"]
        self.assertEqual(node.docker("exec", container, "sh", "-c", "stat -c %u:%g /run/secrets/?").split(),
                         ["70:50", "70:0", "9:50"])
        for number, owner in enumerate(["uid=nobodyhere", "uid=4294968296", "gid=-5", "uid=12x"]):
            self.create("bad%d" % number, "--secret", "source=word," + owner)
            self.assertIn("invalid owner of /run/secrets/word", self.error_of("bad%d" % number))

    def test_a_service_that_a_revert_creates_gets_the_present_content(self):
        node = self.node
        self.create("app", "--secret", "word")
        node.wait_running("app", 1)
        node.docker("service", "rm", "app")
        node.skein("secret", "update", "word", "-", typed="rotated")
        self.assertIn("it gets the new content of secret word", node.skein("revert", "-d", "--service", "app", "--yes"))
        container = node.wait_running("app", 1)[0]["Status"]["ContainerStatus"]["ContainerID"]
        self.assertEqual(node.docker("exec", container, "cat", "/run/secrets/word"), "rotated")

    def test_so_does_one_that_was_rolled_back_to_an_earlier_content(self):
        node = self.node
        self.create("app", "--secret", "word", "--replicas", "0")
        node.skein("secret", "update", "word", "-", typed="second")
        wait_until(lambda: "PreviousSpec" in node.get("/services/app"), "it has the second content")
        node.docker("service", "rollback", "-d", "app")
        node.docker("service", "scale", "-d", "app=1")
        node.skein("tag", "before")
        node.docker("service", "rm", "app")
        node.skein("secret", "update", "word", "-", typed="rotated")
        node.skein("revert", "-d", "--service", "app", "--to", "before", "--yes")
        container = node.wait_running("app", 1)[0]["Status"]["ContainerStatus"]["ContainerID"]
        self.assertEqual(node.docker("exec", container, "cat", "/run/secrets/word"), "rotated")


if __name__ == "__main__":
    unittest.main()
