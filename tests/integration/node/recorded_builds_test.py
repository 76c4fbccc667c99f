"""The Dockerfiles in tests/data/builds give the results that BuildKit gave for them.

A case is a line "====", a Dockerfile, a line "----", and its result: "refused", or how the files and the configuration
differ from those of the image "base". A Dockerfile without FROM begins with that image. With SKEIN_NEWER_DOCKERD, the
results are first recorded again from that dockerd; see docs/dev/hacking.md.
"""
import bz2
import concurrent.futures
import gzip
import json
import lzma
import os
import random
import re
import subprocess
import unittest

import build_sources
import image_files
import shell_image
from lab import REPOSITORY, Lab
from old_engine import CLIENT, NEWER, NewerDockerDaemon

FILES = ["copies.txt", "here-documents.txt", "mounts.txt", "remote-sources.txt", "variables.txt"]
PROGRAMS = "sh awk cat chmod cp cut echo env grep id ln ls mkdir pwd rm sort stat touch tr wc".split()
BASE = {**{name: "d 755 0:0" for name in ("bin", "dev", "etc", "proc", "sys", "usr", "root")}, "tmp": "d 1777 0:0",
        **{"etc/" + name: "f 644 0:0" for name in ("hosts", "hostname", "resolv.conf")},
        **{"bin/" + name: "l 777 0:0 busybox" for name in PROGRAMS},
        "etc/passwd": "f 644 0:0 root:x:0:0::/root:/bin/sh\nana:x:1000:1001::/home/ana:/bin/sh\n",
        "etc/group": "f 644 0:0 root:x:0:\nana:x:1001:\nstaff:x:50:\n",
        "usr/lib": "d 711 7:8", "usr/lib/x": "f 4755 7:8 x", "lib": "l 777 0:0 usr/lib"}
PACKED = image_files.archive({"in": "d 700 3:4", "in/a.txt": "f 600 3:4 a", "in/b": "f 755 0:0 b"})
NOISE = gzip.compress(image_files.archive({"n": "f 644 0:0 " + random.Random(1).randbytes(9000).hex()}), mtime=0)
ARCHIVES = {"t.tar": PACKED, "t.tgz": gzip.compress(PACKED, mtime=0), "t.txz": lzma.compress(PACKED),
            "t.tbz": bz2.compress(PACKED), "text.gz": gzip.compress(b"text" * 300, mtime=0), "empty.tar": bytes(1024),
            "cut.tar": PACKED[:1024], "cut-20.tgz": NOISE[:20], "cut-150.tgz": NOISE[:150], "cut-900.tgz": NOISE[:900]}
CONTEXT = {"f": "f 640 5:6 f", "d": "d 700 5:6", "d/a.txt": "f 644 0:0 a", "d/sub": "d 750 0:0",
           "d/sub/b.go": "f 755 0:0 b", "d/sub/c.txt": "f 644 0:0 c", "d/up": "l 777 0:0 ../f", "to-d": "l 777 0:0 d",
           **{"packed/" + name: "f 644 0:0 " + data.decode("latin-1") for name, data in ARCHIVES.items()}}
SERVED = {**CONTEXT, "a b+c": "f 755 0:0 abc"}


def cases_in(path):
    """-> the text before the first case, and [(Dockerfile, result)]"""
    with open(path, encoding="utf-8") as file:
        head, *cases = re.split(r"(?m)^====\n", file.read())
    return head, [tuple(case.partition("----\n")[::2]) for case in cases]


class Engine:
    def __init__(self, daemon, sources):
        self.daemon, self.has_buildkit = daemon, isinstance(daemon, NewerDockerDaemon)
        with open(shell_image.BUSYBOX, "rb") as file:
            files = {**BASE, "bin/busybox": "f 755 0:0 " + file.read().decode("latin-1")}
        daemon.http("POST", "/images/create?fromSrc=-&repo=base&changes=ENV+PATH=/bin", image_files.archive(files))
        self.base = self.described("base")
        self.context = os.path.join(daemon.home, "context")
        image_files.write(self.context, CONTEXT)
        self.end = build_sources.serve(daemon, sources)

    def described(self, image):
        files, config = image_files.read_image(self.daemon.socket, image)
        config["WorkingDir"] = os.path.normpath(config.get("WorkingDir", "/"))
        config.update({"Env " + name: value for name, _, value in (each.partition("=") for each in config.pop("Env"))})
        config.update({"Label " + name: value for name, value in config.pop("Labels", {}).items()})
        return {**{"/" + path: text for path, text in files.items() if "/.git/" not in path}, **config}

    def result_of(self, dockerfile):
        """-> (the result, what the client has printed)"""
        text = dockerfile if re.search("(?m)^FROM ", dockerfile) else "FROM base\n" + dockerfile
        text = text.replace("PRIVATE_URL", build_sources.PRIVATE_URL).replace("URL", build_sources.URL)
        environment = dict(os.environ, DOCKER_HOST="unix://" + self.daemon.socket, DOCKER_CONFIG=self.daemon.home,
                           DOCKER_BUILDKIT=str(int(self.has_buildkit)))
        done = subprocess.run([CLIENT if self.has_buildkit else "docker", "build", "-q", "-f", "-", self.context],
                              input=text, env=environment, capture_output=True, text=True, timeout=120, check=False)
        if done.returncode != 0:
            return "refused\n", done.stderr[-400:]
        made = self.described(done.stdout.strip())
        changes = {key: made.get(key) for key in {*made, *self.base} if made.get(key) != self.base.get(key)}
        return "".join("%s: %s\n" % (key, json.dumps(changes[key], ensure_ascii=False)) for key in sorted(changes)), ""

    def results_of(self, cases):
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            return list(pool.map(self.result_of, [dockerfile for dockerfile, _ in cases]))


class RecordedBuildsTest(unittest.TestCase):
    maxDiff = None

    def engine(self, daemon, sources):
        engine = Engine(daemon.start(), sources)
        self.addCleanup(engine.end)
        return engine

    def test_the_results_are_those_of_buildkit(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        daemon = lab.daemon()
        sources = os.path.join(daemon.home, "sources")
        build_sources.write(sources, SERVED)
        skeind = self.engine(daemon, sources)
        dockerd = self.engine(lab.daemon("dockerd", kind=NewerDockerDaemon), sources) if NEWER else None
        for name in FILES:
            path = os.path.join(REPOSITORY, "tests/data/builds", name)
            head, cases = cases_in(path)
            self.assertTrue(cases, name)
            if dockerd:
                cases = [(case[0], result[0]) for case, result in zip(cases, dockerd.results_of(cases))]
                with open(path, "w", encoding="utf-8") as file:
                    file.write(head + "".join("====\n%s----\n%s" % case for case in cases))
            for (dockerfile, recorded), (result, said) in zip(cases, skeind.results_of(cases)):
                with self.subTest(dockerfile):
                    self.assertEqual(result, recorded, said)


if __name__ == "__main__":
    unittest.main()
