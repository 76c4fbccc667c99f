"""What people type besides services: exec, volumes, a registry that wants a login; each by the stock docker CLI and by
skein, against the same daemon."""
import crypt
import hashlib
import io
import json
import os
import subprocess
import tarfile
import unittest

from lab import Lab, wait_until

BUSYBOX = "/bin/busybox"
REGISTRY = "10.77.0.1:5000"


def root_file_system():
    """A tar with busybox and a few of its names."""
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as tar:
        for folder in ("bin", "etc", "tmp", "proc", "sys", "dev"):
            entry = tarfile.TarInfo(folder)
            entry.type, entry.mode = tarfile.DIRTYPE, 0o755
            tar.addfile(entry)
        tar.add(os.path.realpath(BUSYBOX), "bin/busybox")
        for name in ("sh", "cat", "echo", "sleep", "stty", "id", "tty", "grep", "ls"):
            entry = tarfile.TarInfo("bin/" + name)
            entry.type, entry.linkname = tarfile.SYMTYPE, "busybox"
            tar.addfile(entry)
        passwd = b"root:x:0:0:root:/root:/bin/sh\nann:x:1000:1000::/home/ann:/bin/sh\n"
        entry = tarfile.TarInfo("etc/passwd")
        entry.size, entry.mode = len(passwd), 0o644
        tar.addfile(entry, io.BytesIO(passwd))
    return out.getvalue()


class ClientTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.node = cls.lab.daemon()
        cls.certs = os.path.join(cls.node.home, "certs")
        cls.node.flags += ["--registry-certs", cls.certs]
        cls.node.start().swarm()
        tar = os.path.join(cls.node.home, "bb.tar")
        with open(tar, "wb") as file:
            file.write(root_file_system())
        cls.node.docker("import", tar, "bb:1")

    def run_service(self, name, *arguments, script="while :; do sleep 1; done"):
        """Creates one and returns the container of its one task."""
        self.node.docker("service", "create", "--detach", "--no-resolve-image", "--name", name, *arguments, "bb:1",
                         "sh", "-c", script)
        self.addCleanup(self.remove, name)
        return self.node.wait_running(name, 1, 60)[0]["Status"]["ContainerStatus"]["ContainerID"]

    def remove(self, name):
        self.node.docker("service", "rm", name)
        label = "label=com.docker.swarm.service.name=" + name
        wait_until(lambda: self.node.docker("ps", "-aq", "--filter", label) == "", name + "'s containers are gone", 60)

    def both(self, *arguments, status=0):
        """Types it to both clients; their answer, which must be the same."""
        theirs = self.node.docker(*arguments, status=status)
        self.assertEqual(self.node.skein(*arguments, status=status), theirs, arguments)
        return theirs

    def test_exec_runs_in_the_container(self):
        container = self.run_service("shell", "--env", "A=b", script="exec sleep 999")
        self.assertEqual(self.both("exec", container, "sh", "-c", "echo $A; id -u"), "b\n0")
        self.assertEqual(self.both("exec", "-u", "ann", "-e", "A=c", "-w", "/etc", container, "sh", "-c",
                                   "echo $A $HOME; pwd; id -u"), "c /home/ann\n/etc\n1000")
        self.both("exec", container, "sh", "-c", "exit 7", status=7)
        self.assertIn('exec: "nosuch": executable file not found in $PATH',
                      self.node.docker("exec", container, "nosuch", status=127))
        self.assertEqual(self.both("inspect", "-f", "{{.State.Status}} {{.Config.Image}}", container), "running bb:1")
        self.assertIn("sleep 999", self.both("top", container, "-eo", "pid,args"))

    def test_exec_copies_input_and_has_a_terminal(self):
        container = self.run_service("typed")
        environment = dict(os.environ, DOCKER_HOST="unix://" + self.node.socket, DOCKER_CONFIG=self.node.home)
        data = os.urandom(300_000).hex().encode()
        done = subprocess.run(["docker", "exec", "-i", container, "cat"], input=data, env=environment, timeout=120,
                              capture_output=True, check=True)
        self.assertEqual(done.stdout, data)
        # script(1) gives the client a terminal of its own.
        line = "stty rows 33 cols 99; docker exec -it %s sh -c 'tty; stty size; exit 3'; echo code $?" % container
        done = subprocess.run(["script", "-qec", line, "/dev/null"], env=environment, timeout=120, capture_output=True,
                              text=True, stdin=subprocess.DEVNULL, check=True)
        self.assertIn("/dev/pts/0\n33 99\n", done.stdout.replace("^@", ""))  # script types the end of its own input
        self.assertIn("code 3", done.stdout)
        stat = self.node.docker("exec", "-t", container, "cat", "/proc/self/stat").split()
        self.assertEqual(int(stat[40]), os.SCHED_OTHER, "the program has inherited the scheduling policy of crun")

    def test_a_shell_may_ask_what_comes_next(self):
        self.run_service("offered")
        self.assertIn("service", self.node.skein("__complete").splitlines())
        offers = self.node.skein("__complete", "service", "inspect").splitlines()
        self.assertTrue({"--pretty", "offered"} <= set(offers), offers)

    def test_cp_goes_both_ways(self):
        container = self.run_service("copied")
        path = os.path.join(self.node.home, "in")
        os.makedirs(path + "/sub")
        with open(path + "/sub/f", "w", encoding="ascii") as file:
            file.write("hello\n")
        self.node.docker("cp", path, container + ":/tmp/there")
        self.assertEqual(self.node.docker("exec", container, "cat", "/tmp/there/sub/f"), "hello")
        self.node.docker("exec", container, "sh", "-c", "echo more >> /tmp/there/sub/f")
        self.node.docker("cp", container + ":/tmp/there/sub/f", path + "/out")
        with open(path + "/out", encoding="ascii") as file:
            self.assertEqual(file.read(), "hello\nmore\n")
        self.node.docker("cp", container + ":/nosuch", path, status=1)
        self.assertRegex(self.node.stderr,  # the client 20.10 has words of its own
                         "Could not find the file /nosuch in container|No such container:path: .*:/nosuch")

    def test_an_unknown_log_driver_finds_no_node(self):
        self.node.docker("service", "create", "--detach", "--no-resolve-image", "--restart-condition", "none", "--name",
                         "splunk", "--log-driver", "splunk", "bb:1", "sleep", "9")
        self.addCleanup(self.remove, "splunk")
        why = lambda: self.node.docker("service", "ps", "--no-trunc", "--format", "{{.Error}}", "splunk")
        wait_until(lambda: "missing plugin" in why(), why, 60)  # no node has it, as Swarm says it

    def test_volumes_have_options_and_are_kept_while_used(self):
        self.assertEqual(self.both("volume", "ls", "-q"), "")
        self.node.docker("volume", "create", "-o", "type=tmpfs", "-o", "device=tmpfs", "-o", "o=size=64k", "--label",
                         "a=b", "ram")
        self.assertEqual(self.both("volume", "inspect", "-f", "{{.Name}} {{.Options.o}} {{.Labels.a}}", "ram"),
                         "ram size=64k b")
        container = self.run_service("keeper", "--mount", "type=volume,source=ram,target=/ram")
        self.assertIn("size=64k", self.node.docker("exec", container, "grep", " /ram ", "/proc/mounts"))
        self.both("volume", "rm", "ram", status=1)
        self.assertIn("volume is in use", self.node.stderr)
        self.assertRegex(self.both("system", "df", "--format", "{{.Type}} {{.TotalCount}} {{.Active}}"),
                         r"Local Volumes 1 1")

    def test_a_registry_that_wants_a_login(self):
        self.start_registry()
        node = self.node
        image = REGISTRY + "/team/app:1"
        status, answer = node.http("POST", "/v1.44/images/create?fromImage=%s&tag=1" % image[:-2], timeout=90)
        self.assertEqual((status, answer["message"].endswith("no basic auth credentials")), (500, True), answer)
        self.both("pull", image, status=1)
        self.assertIn("no basic auth credentials", node.stderr)
        node.docker("login", "-u", "ann", "-p", "wrong", REGISTRY, status=1)
        self.assertIn("401 Unauthorized", node.stderr)
        self.assertIn("Login Succeeded", node.docker("login", "-u", "ann", "-p", "secret horse", REGISTRY))
        node.docker("service", "create", "--detach", "--with-registry-auth", "--name", "private", image, "sh", "-c",
                    "while :; do sleep 1; done")
        self.addCleanup(self.remove, "private")
        node.wait_running("private", 1, 90)
        self.assertIn("@sha256:", node.docker("service", "inspect", "-f", "{{.Spec.TaskTemplate.ContainerSpec.Image}}",
                                              "private"))
        # The service's node pulled it by digest, which gives the tag to nothing.
        self.assertIn("Status: Downloaded newer image for " + image, node.docker("pull", image))
        self.assertIn("Status: Image is up to date for " + image, node.skein("pull", image))  # one login serves both

    def start_registry(self):
        """docker-registry with TLS by a root of its own and one user, and the image bb:1 in it."""
        home, run = self.node.home, lambda *words: subprocess.run(words, check=True, capture_output=True, timeout=120)
        enter = ["nsenter", "--net=/run/netns/" + self.node.netns]
        run("ip", "-n", self.node.netns, "addr", "add", REGISTRY.split(":")[0] + "/32", "dev", "lo")
        folder = os.path.join(self.certs, REGISTRY)
        os.makedirs(folder)
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days",
            "2", "-subj", "/CN=registry", "-addext", "subjectAltName=IP:" + REGISTRY.split(":")[0], "-keyout",
            home + "/registry.key", "-out", folder + "/ca.crt")
        with open(home + "/htpasswd", "w", encoding="ascii") as file:
            file.write("ann:%s\n" % crypt.crypt("secret horse", "$2y$05$abcdefghijklmnopqrstuu"))
        with open(home + "/registry.yml", "w", encoding="ascii") as file:
            file.write("version: 0.1\nstorage: {filesystem: {rootdirectory: %s/registry}}\n"
                       "http: {addr: '%s', tls: {certificate: '%s/ca.crt', key: %s/registry.key}}\n"
                       "auth: {htpasswd: {realm: test, path: %s/htpasswd}}\n" % (home, REGISTRY, folder, home, home))
        log = open(home + "/registry.log", "wb")  # pylint: disable=consider-using-with
        self.addCleanup(log.close)
        registry = subprocess.Popen(enter + ["docker-registry", "serve", home + "/registry.yml"], stdout=log,
                                    stderr=log)
        self.addCleanup(lambda: (registry.kill(), registry.wait()))
        answers = enter + ["curl", "-sk", "--max-time", "5", "https://%s/v2/" % REGISTRY]
        wait_until(lambda: subprocess.run(answers, capture_output=True, check=False).stdout, "the registry answers", 60)
        with open(home + "/bb.tar", "rb") as file:
            layer = file.read()
        run(*enter, "skopeo", "--insecure-policy", "--tmpdir", home, "copy", "--dest-cert-dir", folder, "--dest-creds",
            "ann:secret horse", "docker-archive:" + self.archive(layer), "docker://%s/team/app:1" % REGISTRY)

    def archive(self, layer):
        """What `docker save` would write of an image with that one layer."""
        digest = "sha256:" + hashlib.sha256(layer).hexdigest()
        config = json.dumps({"architecture": "amd64", "os": "linux", "config": {"Env": ["PATH=/bin"]},
                             "rootfs": {"type": "layers", "diff_ids": [digest]}}).encode()
        name = hashlib.sha256(config).hexdigest() + ".json"
        manifest = json.dumps([{"Config": name, "RepoTags": ["app:1"], "Layers": ["layer.tar"]}]).encode()
        path = os.path.join(self.node.home, "app.tar")
        with tarfile.open(path, "w") as tar:
            for each, data in ((name, config), ("layer.tar", layer), ("manifest.json", manifest)):
                entry = tarfile.TarInfo(each)
                entry.size = len(data)
                tar.addfile(entry, io.BytesIO(data))
        return path
