"""What people bring is taken, or refused with the limit and its value; archives are whole or end in an error."""
import hashlib
import io
import json
import os
import tarfile
import unittest
from concurrent.futures import ThreadPoolExecutor

import shell_image
from lab import Lab, binary, wait_until

LAYERS_MAX = 500


def _file(tar, name, data, mode=0o644):
    entry = tarfile.TarInfo(name)
    entry.size, entry.mode = len(data), mode
    tar.addfile(entry, io.BytesIO(data))


def image_of(path, layers):
    """Writes an archive for `docker load`: the demo program, and a small file in each further layer."""
    with open(binary("whoami"), "rb") as file:
        program = file.read()
    ids = []
    with tarfile.open(path, "w") as archive:
        for number in range(layers):
            layer = io.BytesIO()
            with tarfile.open(fileobj=layer, mode="w") as tar:
                _file(tar, "whoami" if number == 0 else "f%d" % number, program if number == 0 else b"x", 0o755)
            ids.append(hashlib.sha256(layer.getvalue()).hexdigest())
            _file(archive, ids[-1] + ".tar", layer.getvalue())
        config = {"architecture": "amd64", "os": "linux", "config": {"Entrypoint": ["/whoami"]},
                  "rootfs": {"type": "layers", "diff_ids": ["sha256:" + each for each in ids]}}
        _file(archive, "config.json", json.dumps(config).encode())
        _file(archive, "manifest.json", json.dumps([{"Config": "config.json", "RepoTags": ["layers:%d" % layers],
                                                     "Layers": [each + ".tar" for each in ids]}]).encode())


class LimitsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.node = cls.lab.daemon(flags=["--metrics-addr", "localhost:9400"]).start().swarm()
        shell_image.load(cls.node)

    def test_an_image_with_as_many_layers_as_overlayfs_takes_runs(self):
        path = os.path.join(self.node.home, "layers.tar")
        image_of(path, LAYERS_MAX)
        self.node.docker("load", "-i", path)
        container = self.node.docker("run", "-d", "layers:%d" % LAYERS_MAX)
        self.addCleanup(self.node.docker, "rm", "-f", container)
        self.assertEqual(self.node.docker("inspect", "-f", "{{.State.Running}}", container), "true")
        image_of(path, LAYERS_MAX + 1)
        self.node.docker("load", "-i", path, status=1)
        self.assertIn("the image has 501, and overlayfs mounts at most 500", self.node.stderr)

    def test_names_are_bytes_and_an_archive_is_whole_or_an_error(self):
        container = self.node.docker("run", "-d", "skein/shell:1", "sleep", "1000")
        self.addCleanup(self.node.docker, "rm", "-f", container)
        self.node.docker("exec", container, "sh", "-c",
                         r'mkdir /d; cd /d; for n in käse "$(printf "a\377b")"; do echo x > "$n"; done')
        out = os.path.join(self.node.home, "out")
        self.node.docker("cp", container + ":/d", out)
        self.assertEqual(sorted(os.listdir(os.fsencode(out))), [b"a\xffb", "käse".encode()])
        # What cannot be read to its end: files of the kernel that nobody may open, behind others.
        self.node.docker("cp", container + ":/proc/sys", os.path.join(self.node.home, "broken"), status=1)
        self.assertIn("unexpected EOF", self.node.stderr)

    def test_both_clients_read_the_same_from_env_files(self):
        text = "# note\nA=b c \n  B=\nHERE\nGONE\n\n"
        path = os.path.join(self.node.home, "variables")
        os.environ["HERE"] = "1"
        self.addCleanup(os.environ.pop, "HERE")
        services = []
        for saved in (text.encode(), text.replace("\n", "\r\n").encode(), b"\xef\xbb\xbf" + text.encode()):
            with open(path, "wb") as file:
                file.write(saved)
            for client in (self.node.docker, self.node.skein):
                container = client("run", "-d", "--env-file", path, "skein/shell:1", "sleep", "1000")
                self.addCleanup(self.node.docker, "rm", "-f", container)
                variables = json.loads(self.node.docker("inspect", "-f", "{{json .Config.Env}}", container))
                ours = [each for each in variables if each.partition("=")[0] in ("A", "B", "HERE", "GONE")]
                self.assertEqual(ours, ["A=b c ", "B=", "HERE=1"])
                made = client("service", "create", "-d", "--no-resolve-image", "--replicas", "0", "--env-file", path,
                              "--env", "HERE", "--env", "LOST", "skein/whoami:1")
                services.append(made.split()[0])
        for service in services:  # the docker client names HERE twice
            spec = self.node.docker("service", "inspect", "-f", "{{json .Spec.TaskTemplate.ContainerSpec}}", service)
            self.assertEqual(sorted(set(json.loads(spec)["Env"])), ["A=b c ", "B=", "HERE=1", "LOST"])

    def test_too_much_is_refused_by_name(self):
        spec = {"Name": "much", "Labels": {"key%d" % i: "v" for i in range(10_001)},
                "TaskTemplate": {"ContainerSpec": {"Image": "skein/whoami:1"}}}
        status, answer = self.node.http("POST", "/v1.44/services/create", spec)
        self.assertEqual((status, answer["message"]), (400, "too many labels: 10001; an object has at most 10000"))
        self.node.docker("service", "create", "-d", "--no-resolve-image", "--replicas", "500000", "skein/whoami:1",
                         status=1)
        self.assertIn("too many replicas: 500000; a service has at most 100000", self.node.stderr)

    def memory_mib(self):
        with open("/proc/%d/status" % self.node.process.pid, encoding="ascii") as file:
            return next(int(line.split()[1]) for line in file if line.startswith("RssAnon")) // 1024

    def test_the_memory_of_a_burst_is_given_back_within_a_minute(self):
        spec = {"Name": "labelled", "Labels": {"key%d" % i: "v" * 90 for i in range(10_000)},
                "Mode": {"Replicated": {"Replicas": 0}}, "TaskTemplate": {"ContainerSpec": {"Image": "skein/whoami:1"}}}
        self.assertEqual(self.node.http("POST", "/v1.44/services/create", spec)[0], 201)
        self.addCleanup(self.node.docker, "service", "rm", "labelled")
        self.node.get("/v1.44/services")
        before = self.memory_mib()
        with ThreadPoolExecutor(60) as clients:
            list(clients.map(lambda _: self.node.http("GET", "/v1.44/services", timeout=60, raw=True), range(300)))
        self.assertGreater(self.memory_mib(), before + 50, "it took some")
        wait_until(lambda: self.memory_mib() < before + 16, lambda: "%d MiB, then %d" % (before, self.memory_mib()), 60)

    def test_metrics_are_served_on_a_name(self):
        status, text = self.node.curl("http://localhost:9400/metrics")
        self.assertEqual(status, 0)
        self.assertIn("swarm_manager_leader 1", text)


if __name__ == "__main__":
    unittest.main()
