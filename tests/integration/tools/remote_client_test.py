"""skein without root, and from another machine: by TLS, by ssh, and by the contexts of Docker's client."""
import json
import os
import shutil
import signal
import subprocess
import unittest

import certificates
import shell_image
from authorization_plugin import AuthorizationPlugin
from lab import Lab, binary, wait_until

GROUP = "47110"
NOBODY = ["setpriv", "--reuid", "65534", "--regid", "65534"]


def write(path, text, mode=0o600):
    with open(path, "w", encoding="ascii") as file:
        file.write(text)
    os.chmod(path, mode)


class RemoteClientTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        node = cls.node = cls.lab.host()
        cls.outside = ["nsenter", "--net=/run/netns/" + cls.lab.outside()]
        cls.home, cls.tcp = node.home, "tcp://%s:2376" % node.address
        for folder in (node.home, node.exec_root):
            os.chmod(folder, 0o755)
        os.mkdir(cls.home + "/bin")
        shutil.copy(binary("skein"), cls.home + "/bin/skein")  # where every user can run it
        certificates.make(cls.home, node.address, ana="/CN=ana", eve="/CN=eve/OU=auditor")
        for name in ("ana", "eve"):
            shutil.copy(cls.home + "/ca.pem", cls.home + "/" + name)
        write(cls.home + "/rules.json", json.dumps({"rules": [
            {"deny": ["service rm", "service logs"], "labels": ["tier=prod"], "message": "not in production"}]}))
        write(cls.home + "/daemon.json", "{}")
        node.flags += ["-H", "unix://" + node.socket, "-H", "tcp://0.0.0.0:2376", "--group", GROUP, "--access-rules",
                       cls.home + "/rules.json", "--config-file", cls.home + "/daemon.json",
                       *certificates.server_flags(cls.home)]
        node.start().docker("swarm", "init", "--advertise-addr", node.address)
        shell_image.load(node)
        node.docker("run", "-d", "--name", "box", shell_image.NAME, "sleep", "1000")

    def run_client(self, *words, before=None, status=0, typed=b"", **variables):
        """-> stdout, or stderr if it is to fail."""
        environment = {"PATH": self.home + "/bin:" + os.environ["PATH"], "HOME": self.home + "/nowhere", **variables}
        done = subprocess.run((before or self.outside) + list(words), env=environment, input=typed, capture_output=True,
                              timeout=60, check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        return (done.stderr if status else done.stdout).decode().strip()

    def by_tls(self, name, *words, **more):
        return self.run_client("skein", *words, DOCKER_HOST=self.tcp, DOCKER_TLS_VERIFY="1",
                               DOCKER_CERT_PATH=self.home + "/" + name, **more)

    def creator_of(self, config):
        lines = map(json.loads, self.node.http("GET", "/skein/v2/log?from=1", raw=True)[1].splitlines())
        return [line["principal"] for line in lines if line["type"] == "ConfigCreated" and config in json.dumps(line)]

    def use_both_protocols(self, skein, config):
        """gRPC with a large message, HTTP, and an upgraded connection whose input ends first."""
        skein("config", "create", config, "-", typed=b"x" * 400_000)
        self.assertIn(config, skein("config", "ls"))
        self.assertIn("box", skein("ps"))
        self.assertTrue(skein("exec", "-i", "box", "cat", typed=b"0123456789" * 300_000) == "0123456789" * 300_000)
        skein("exec", "box", "sh", "-c", "exit 7", status=7)

    def test_members_of_the_group_need_no_root(self):
        host = "unix://%s/control.sock" % self.node.exec_root
        self.use_both_protocols(lambda *words, **more: self.run_client(
            "skein", *words, before=NOBODY + ["--groups", GROUP], SKEIN_HOST=host, **more), "of-the-group")
        self.assertIn("nobody (uid 65534)", self.node.skein("log", "tail", "--filter", "type=ConfigCreated"))
        self.assertIn("permission denied", self.run_client("skein", "node", "ls", before=NOBODY + ["--clear-groups"],
                                                           SKEIN_HOST=host, status=1))

    def test_by_tls_the_certificate_names_the_user_and_rules_apply(self):
        self.use_both_protocols(lambda *words, **more: self.by_tls("ana", *words, **more), "by-tls")
        self.assertEqual(self.creator_of("by-tls"), ["ana (TLS certificate)"])
        self.node.create("guarded", "--replicas", "0", "--label", "tier=prod", "--label",
                         "com.docker.stack.namespace=shop")
        for words in (("service", "rm", "guarded"), ("stack", "logs", "shop")):
            self.assertIn("not in production", self.by_tls("ana", *words, status=1))
        self.assertIn("certificate of an auditor", self.by_tls("eve", "config", "inspect", "by-tls", status=1))
        self.assertIn("run it on that node", self.by_tls("ana", "rehearse", "true", status=1))

    def test_both_sides_of_tls_are_verified(self):
        own = ["--tlscert", self.home + "/ana/cert.pem", "--tlskey", self.home + "/ana/key.pem"]
        trust = ["--tlscacert", self.home + "/ca.pem"]
        skein = ["skein", "-H", self.tcp]
        self.assertIn("node1", self.run_client(*skein, "--tlsverify", *trust, *own, "node", "ls"))
        self.assertIn("node1", self.run_client(*skein, "--tls", *own, "node", "ls"))
        self.assertIn("its certificate is not accepted", self.run_client(*skein, "--tlsverify", *own, "ps", status=1))
        for words in (["--tlsverify", *trust, "node", "ls"], ["node", "ls"]):
            self.assertIn("Cannot connect to the Skein daemon at " + self.tcp,
                          self.run_client(*skein, *words, status=1))
        subprocess.run(["ip", "-n", self.node.netns, "addr", "add", "10.77.0.99/24", "dev", "eth0"], check=True)
        self.assertIn("IP address mismatch", self.run_client("skein", "-H", "tcp://10.77.0.99:2376", "--tlsverify",
                                                             *trust, *own, "ps", status=1))

    def test_contexts_that_docker_has_made(self):
        folder = self.home + "/contexts-of-docker"
        files = "ca={0}/ca.pem,cert={0}/cert.pem,key={0}/key.pem".format(self.home + "/ana")
        self.run_client("docker", "context", "create", "shop", "--docker", "host=%s,%s" % (self.tcp, files),
                        DOCKER_CONFIG=folder)
        self.assertIn("node1", self.run_client("skein", "--context", "shop", "node", "ls", DOCKER_CONFIG=folder))
        self.assertIn("node1", self.run_client("skein", "node", "ls", DOCKER_CONFIG=folder, DOCKER_CONTEXT="shop"))
        self.run_client("docker", "context", "use", "shop", DOCKER_CONFIG=folder)
        self.assertIn("node1", self.run_client("skein", "node", "ls", DOCKER_CONFIG=folder))
        self.assertIn("(from DOCKER_HOST)", self.run_client("skein", "node", "ls", DOCKER_CONFIG=folder, status=1,
                                                            DOCKER_HOST="unix://%s/none.sock" % self.home))
        self.assertIn("context not found", self.run_client("skein", "-c", "none", "ps", DOCKER_CONFIG=folder, status=1))

    def test_by_ssh(self):
        home, address = self.home, self.node.address
        for name in ("host-key", "user-key"):
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", home + "/" + name], check=True)
        write(home + "/sshd", "ListenAddress {1}:2222\nHostKey {0}/host-key\nAuthorizedKeysFile {0}/user-key.pub\n"
              "PidFile none\nStrictModes no\nUsePAM yes\nKbdInteractiveAuthentication no\nPasswordAuthentication no\n"
              "SetEnv PATH={0}/bin:/usr/bin:/bin\n".format(home, address))
        write(home + "/bin/ssh", '#!/bin/sh\nexec %s -F /dev/null -i %s/user-key -o StrictHostKeyChecking=no -o '
              'UserKnownHostsFile=/dev/null -o LogLevel=ERROR "$@"\n' % (shutil.which("ssh"), home), 0o755)
        os.makedirs("/run/sshd", exist_ok=True)
        with open(home + "/sshd.log", "w+", encoding="utf-8") as log:
            sshd = subprocess.Popen(["nsenter", "--net=/run/netns/" + self.node.netns, "/usr/sbin/sshd", "-D", "-e",
                                     "-f", home + "/sshd"], stderr=log)
            self.addCleanup(lambda: (sshd.terminate(), sshd.wait()))
            wait_until(lambda: os.pread(log.fileno(), 4096, 0).count(b"Server listening"), "sshd listens")
        host = "ssh://root@%s:2222%s" % (address, self.node.socket)
        self.use_both_protocols(lambda *words, **more: self.run_client("skein", "-H", host, *words, **more), "by-ssh")
        self.assertEqual(self.creator_of("by-ssh"), ["root (uid 0)"])
        self.assertIn("Connection refused", self.run_client("skein", "-H", "ssh://%s:2223" % address, "ps", status=1))
        self.assertIn("unable to parse host", self.run_client("skein", "-H", "ssh://", "ps", status=1))

    def reload_with(self, settings):
        before = self.node.log().count("Reloaded configuration")
        write(self.home + "/daemon.json", json.dumps(settings))
        self.node.process.send_signal(signal.SIGHUP)
        wait_until(lambda: self.node.log().count("Reloaded configuration") > before, self.node.log)

    def test_only_root_gives_commands_that_authorization_plugins_do_not_see(self):
        plugin = AuthorizationPlugin("judge", self.node.plugin_folder)
        self.addCleanup(plugin.close)
        self.reload_with({"authorization-plugins": ["judge"]})
        self.addCleanup(self.reload_with, {})
        self.assertIn("has authorization plugins",
                      self.by_tls("ana", "config", "create", "no", "-", typed=b"x", status=1))
        self.assertIn("has authorization plugins", self.run_client(
            "skein", "-H", "unix://" + self.node.socket, "node", "ls", before=NOBODY + ["--groups", GROUP], status=1))
        self.assertIn("box", self.by_tls("ana", "ps"))
        self.assertIn("ana", [told.get("User") for told in plugin.asked if "/containers/json" in told["RequestUri"]])
        self.assertIn("node1", self.node.skein("node", "ls"))
