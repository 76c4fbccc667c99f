"""Images, Dockerfiles, filters and log options that are too deep, too long or lead outside: the daemon goes on."""
import hashlib
import io
import json
import os
import socket
import tarfile
import unittest
from urllib.parse import quote

import registry
import shell_image
from lab import wait_until
from one_node import OneNodeTest

FROM = "FROM %s\n" % shell_image.NAME
TOO_DEEP = "exceeded max depth: JSON may be nested at most 100 deep"


def archive(files, links=()):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as tar:
        for name, text in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(text)
            tar.addfile(entry, io.BytesIO(text.encode()))
        for name, target in links:
            entry = tarfile.TarInfo(name)
            entry.type, entry.linkname = tarfile.SYMTYPE, target
            tar.addfile(entry)
    return out.getvalue()


def configuration(config):
    return '{"architecture":"amd64","os":"linux","rootfs":{"type":"layers","diff_ids":[]},"config":%s}' % config


def nested(depth):
    """A configuration with so many levels in all."""
    return configuration('{"x":%s%s}' % ("[" * (depth - 2), "]" * (depth - 2)))


class ForeignInputTest(OneNodeTest):
    def setUp(self):
        if not self.node.runs():
            self.node.start()

    def tearDown(self):
        self.assertEqual(self.node.http("GET", "/_ping")[0], 200)

    def post(self, path, body):
        return self.node.http("POST", path, body, raw=True, timeout=120)[1]

    def load(self, config, name):
        manifest = json.dumps([{"Config": "c.json", "RepoTags": [name], "Layers": []}])
        return self.post("/images/load", archive({"c.json": config, "manifest.json": manifest}))

    def build(self, dockerfile, query="", files=None, links=()):
        return self.post("/build?q=1&" + query, archive({"Dockerfile": dockerfile, **(files or {})}, links))

    def built(self, *arguments, **more):
        answer = self.build(*arguments, **more)
        self.assertIn('{"stream":"sha256:', answer[:1000])
        return json.loads(answer)["stream"].strip()

    def imported(self, *changes):
        return self.post("/images/create?fromSrc=-" + "".join("&changes=" + quote(c) for c in changes), archive({}))

    def publish(self, config, tag):
        """Into the registry, without the daemon."""
        base, path = "http://%s/v2/nested/" % registry.ADDRESS, os.path.join(self.node.home, "blob")
        with open(path, "w", encoding="ascii") as file:
            file.write(config)
        digest = "sha256:" + hashlib.sha256(config.encode()).hexdigest()
        place = self.node.curl("-f", "-XPOST", "-w", "%header{location}", base + "blobs/uploads/")[1]
        self.assertEqual(self.node.curl("-f", "-T", path, place + "&digest=" + digest)[0], 0)
        kind = "application/vnd.oci.image.manifest.v1+json"
        manifest = {"schemaVersion": 2, "mediaType": kind, "layers": [], "config": {
            "mediaType": "application/vnd.oci.image.config.v1+json", "digest": digest, "size": len(config)}}
        self.assertEqual(self.node.curl("-f", "-XPUT", "-H", "Content-Type: " + kind, "-d", json.dumps(manifest),
                                        base + "manifests/" + tag)[0], 0)
        return "%s/nested:%s" % (registry.ADDRESS, tag)

    def cpu_seconds(self, action):
        def used():
            with open("/proc/%d/stat" % self.node.process.pid, encoding="ascii") as file:
                return sum(map(int, file.read().split()[13:15])) / os.sysconf("SC_CLK_TCK")
        before = used()
        action()
        return used() - before

    # ---- JSON ----

    def test_a_link_at_dev_leads_no_device_to_the_node(self):
        node = self.node
        outside, path = node.home + "/devices", node.home + "/linked.tar"
        os.mkdir(outside)
        with open(path, "wb") as file:
            file.write(archive({}, [("dev", outside)]))
        with tarfile.open(path, "a") as tar:
            tar.add(shell_image.BUSYBOX, "busybox")
        node.docker("import", path, "linked")
        self.assertEqual(node.docker("run", "--rm", "linked", "/busybox", "stat", "-c", "%F", "/dev", "/dev/null"),
                         "directory\ncharacter special file")
        self.assertEqual(os.listdir(outside), [])

    def test_load_takes_100_levels(self):
        self.assertIn("Loaded image: nested:1", self.load(nested(100), "nested:1"))
        self.node.docker("inspect", "nested:1")
        self.built("FROM nested:1\nENV a=b\n")
        for depth in (101, 200_000):
            self.assertIn(TOO_DEEP, self.load(nested(depth), "nested:2"))

    def test_pull_takes_100_levels(self):
        registry.start(self, self.node)
        self.node.docker("pull", self.publish(nested(100), "100"))
        for depth in (101, 200_000):
            self.node.docker("pull", self.publish(nested(depth), str(depth)), status=1)
            self.assertIn(TOO_DEEP, self.node.stderr)

    def test_json_in_parameters_and_headers_is_limited(self):
        for key in ("ulimits", "buildargs", "labels", "cachefrom"):
            self.assertIn(TOO_DEEP, self.build(FROM, key + "=" + "[" * 20_000 + "]" * 20_000))
        self.assertIn(TOO_DEEP, self.node.http("GET", "/volumes?filters=" + "[" * 20_000, raw=True)[1])
        for header, path in (("X-Registry-Config", "/build"), ("X-Registry-Auth", "/images/127.0.0.1:1/a/push")):
            answer = self.node.curl("--unix-socket", self.node.socket, "-XPOST", "-H",
                                    "%s: %s" % (header, "W1tb" * 7000 + "XV1d" * 7000), "http://x" + path)[1]
            self.assertIn(TOO_DEEP, answer)

    def test_a_body_has_a_limit_of_values(self):
        self.assertIn("too many values: JSON may have at most 500000",
                      self.post("/volumes/create", b'{"x":[' + b"{}," * 5_000_000 + b"{}]}"))

    def test_fields_of_the_wrong_type_fail_the_build(self):
        for field, value in (("Env", [1]), ("OnBuild", [1]), ("Shell", [1]), ("Labels", "x"), ("WorkingDir", 5)):
            self.load(configuration(json.dumps({field: value})), "typed:1")
            self.assertIn("invalid image configuration: %s must be" % field,
                          self.build("FROM typed:1\nLABEL a=b\nWORKDIR a\nCMD a\n"))

    # ---- patterns ----

    def test_a_large_filter_is_refused(self):
        self.node.docker("volume", "ls", "--filter", r"name=\pL{100}", status=1)
        self.assertIn("regular expression too large", self.node.stderr)

    # ---- recursion and expansion ----

    def test_onbuild_cannot_begin_a_stage(self):
        for trigger, why in (("FROM loop:1", "FROM isn't allowed as an ONBUILD trigger"),
                             ("from\tloop:1", "FROM isn't allowed as an ONBUILD trigger"),
                             ("MAINTAINER\ta", "MAINTAINER isn't allowed as an ONBUILD trigger"),
                             ("ONBUILD\tRUN a", "Chaining ONBUILD via `ONBUILD ONBUILD` isn't allowed")):
            self.assertIn(why, self.build(FROM + "ONBUILD " + trigger))
            self.assertIn(why, self.imported("ONBUILD " + trigger))
            self.load(configuration(json.dumps({"OnBuild": [trigger]})), "loop:1")
            self.assertIn(why, self.build("FROM loop:1"))

    def test_variables_cannot_double_without_end(self):
        why = "a word is too long with its variables: the limit is 131071 bytes"
        self.assertIn(why, self.build("ARG a=0123456789\n" + "ARG a=$a$a\n" * 20 + FROM))
        self.assertIn(why, self.imported("ENV a=0123456789", *["ENV a=$a$a"] * 20))
        self.assertIn("variables insert too much text: the limit is 8388608 bytes", self.build(
            FROM + "ENV a=%s\nENV %s" % ("x" * 100_000, " ".join("b%d=$a" % n for n in range(100)))))

    def test_the_steps_of_a_build_have_a_limit_together(self):
        self.assertIn("may have 67108864 bytes in all",
                      self.build(FROM + "LABEL a=%s\n" % ("x" * 3_000_000) + "USER a\n" * 12))
        self.node.docker("image", "prune", "-f")

    def test_exposed_ports_have_a_limit(self):
        self.assertIn("EXPOSE names too many ports: the limit is 196608", self.imported("EXPOSE" + " 1-65535" * 4))

    def test_the_patterns_of_an_instruction_have_a_limit(self):
        links = [("%d" % n + "x" * 200, ".") for n in range(30)]
        self.assertIn("too many paths to search: the limit is 33554432 bytes",
                      self.build(FROM + "COPY" + " none*" * 5000 + " /", links=links))

    def test_ten_times_the_words_cost_at_most_twenty_times(self):
        def dockerfile(count):
            pairs = " ".join("k%d=$PATH" % n for n in range(count))
            flags = "--retries=1 " * 9 * count
            return FROM + "ENV {0}\nLABEL {0}\nARG {0}\nHEALTHCHECK {1}CMD a\n".format(pairs, flags)
        small, large = (self.cpu_seconds(lambda n=count: self.built(dockerfile(n))) for count in (500, 5000))
        self.assertLess(large, 20 * small + 1)  # the second: CPU time is counted in ticks

    # ---- paths and sizes ----

    def test_an_ignored_dockerfile_is_removed_only_within_the_context(self):
        folder = os.path.join(self.node.home, "outside")
        os.mkdir(folder)
        path = os.path.join(folder, "Dockerfile")
        with open(path, "w", encoding="ascii"):
            pass
        for name in ("sub/Dockerfile", "../" * 20 + path[1:]):
            image = self.built("", "dockerfile=" + name, links=[("sub", folder)],
                               files={path[1:]: FROM + "COPY . /c\n", ".dockerignore": name.lstrip("./")})
            self.assertTrue(os.path.exists(path), name)
            self.assertEqual(self.node.docker("run", "--rm", image, "ls", "/c" + folder), "")

    def test_a_url_cannot_name_the_folder_above(self):
        self.assertIn("cannot determine filename from url", self.build(FROM + "ADD http://127.0.0.1:1/a/.. /"))

    def test_a_dockerfile_may_have_4_mib(self):
        text = (FROM + "USER a\n" + "# comment\n" * 420_000)[:4 << 20]
        self.built(text)
        self.assertIn("Dockerfile is too large: the limit is 4194304 bytes", self.build(text + "\n"))
        self.assertIn(".dockerignore is too large: the limit is 4194304 bytes",
                      self.build(FROM, files={".dockerignore": text + "\n"}))


class LogPatternTest(OneNodeTest):
    def test_a_long_label_is_matched_and_the_daemon_restarts_with_it(self):
        key, path = "a" * 100_000, os.path.join(self.node.exec_root, "syslog")
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as syslog:
            syslog.bind(path)
            syslog.settimeout(60)
            self.node.docker("run", "-d", "--name", "labelled", "--log-driver", "syslog", "--log-opt",
                             "syslog-address=unixgram://" + path, "--log-opt", "labels-regex=.*", "--label", key + "=1",
                             shell_image.NAME, "sh", "-c", "echo hello; sleep 600")
            self.assertIn(b"hello", syslog.recv(1000))
            self.node.kill()
            self.node.start()
            wait_until(lambda: key + "=1 hello" in self.node.docker("logs", "--details", "labelled"), "the line")
            self.node.docker("rm", "-f", "labelled")

    def test_an_invalid_expression_is_refused_when_it_is_given(self):
        self.node.docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        self.addCleanup(self.node.docker, "swarm", "leave", "--force")
        for command in (["create"], ["service", "create", "--detach", "--no-resolve-image"]):
            for expression, why in (("(", "missing )"), (r"\pL{100}", "regular expression too large")):
                self.node.docker(*command, "--log-driver", "json-file", "--log-opt", "env-regex=" + expression,
                                 shell_image.NAME, "true", status=1)
                self.assertIn(why, self.node.stderr)


if __name__ == "__main__":
    unittest.main()
