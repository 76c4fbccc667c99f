"""Generated Dockerfiles give the same files and the same configuration on skeind as on dockerd.

The reference is dockerd's BuildKit. Where skeind differs from it, it must agree with dockerd's classic builder. Every
fourth case is built again with a small change, and a full cache. SKEIN_BUILD_SEEDS=FIRST:END selects other cases.
With SKEIN_NEWER_DOCKERD (docs/dev/hacking.md), that dockerd is the reference, and the cases use today's language.
"""
import collections
import concurrent.futures
import os
import subprocess
import unittest

import image_files
import shell_image
from generated_builds import Generator, NewerGenerator
from lab import Lab
from old_engine import CLIENT, NEWER, DockerDaemon, NewerDockerDaemon

FOLDERS = {name: "d 755 0:0" for name in ("bin", "dev", "proc", "sys")}
MOUNT_POINTS = {"etc/" + name: "f 644 0:0" for name in ("hosts", "hostname", "resolv.conf")}


def shell_files():
    with open(shell_image.BUSYBOX, "rb") as file:
        busybox = "f 755 0:0 " + file.read().decode("latin-1")
    links = {"bin/" + name: "l 777 0:0 busybox" for name in "sh env grep sort id ls rm mkdir chmod".split()}
    return {**FOLDERS, **MOUNT_POINTS, **links, "bin/busybox": busybox, "tmp": "d 1777 0:0"}


def build(engine, folder, flags, with_buildkit):
    """-> (files and configuration in one dictionary, or None if the build fails; what the client printed)"""
    environment = dict(os.environ, DOCKER_HOST="unix://" + engine.socket, DOCKER_CONFIG=engine.home,
                       DOCKER_BUILDKIT=str(int(with_buildkit)))
    done = subprocess.run([CLIENT, "build", "-q", "--force-rm", "--network", "none", *flags, folder], env=environment,
                          capture_output=True, text=True, errors="replace", timeout=120, check=False)
    if done.returncode != 0:
        return None, done.stderr.strip()[-300:]
    files, config = image_files.read_image(engine.socket, done.stdout.strip())
    config["WorkingDir"] = os.path.normpath(config.get("WorkingDir", "/"))
    return {**{"/" + path: text for path, text in files.items()}, **config}, ""


def difference(theirs, ours):
    if theirs[0] is None or ours[0] is None:
        return "  dockerd: %s\n  skeind:  %s" % (theirs[1] or "built", ours[1] or "built")
    return "\n".join("  %s: dockerd %r, skeind %r" % (key, theirs[0].get(key), ours[0].get(key))
                     for key in sorted({*theirs[0], *ours[0]}) if theirs[0].get(key) != ours[0].get(key))


class GeneratedBuildsTest(unittest.TestCase):
    def setUp(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        self.dockerd = lab.daemon("dockerd", kind=NewerDockerDaemon if NEWER else DockerDaemon).start()
        self.skeind = lab.daemon("skeind").start()

    def compare(self, name, case, base):
        """-> (the kind of the outcome, the case and its differences)"""
        folder = os.path.join(self.skeind.home, name)
        dockerfile = case.dockerfile.replace("BASE", base)
        image_files.write(folder, {**case.context, "Dockerfile": "f 644 0:0 " + dockerfile.encode().decode("latin-1")})
        ours, theirs = build(self.skeind, folder, case.flags, False), build(self.dockerd, folder, case.flags, True)
        if ours[0] == theirs[0]:
            return "both refuse" if ours[0] is None else "as BuildKit", ""
        classic = build(self.dockerd, folder, case.flags, False)
        kind = "as the classic builder" if ours[0] == classic[0] and "requires BuildKit" not in classic[1] else "wrong"
        if classic[0] is None and "error from sender: readdir" in theirs[1]:
            kind = "no reference"  # this BuildKit cannot match "*/name" in a folder that has a file
        return kind, "%s: %s %s\n%s%s" % (kind, name, case.flags, dockerfile, difference(theirs, ours))

    def outcomes_of(self, seed):
        generator = NewerGenerator(seed) if NEWER else Generator(seed)
        case, base = generator.case(), "base:%d" % seed
        files = image_files.archive({**case.base, **(shell_files() if "RUN" in case.dockerfile else {})})
        for engine in (self.dockerd, self.skeind):
            status, answer = engine.http("POST", "/images/create?fromSrc=-&repo=" + base, files, timeout=120)
            self.assertEqual(status, 200, answer)
        cases = [case, generator.changed(case)] if seed % 4 == 1 else [case]
        return [self.compare("seed-%d-%d" % (seed, number), each, base) for number, each in enumerate(cases)]

    def test_the_images_are_the_same(self):
        seeds = range(*map(int, os.environ.get("SKEIN_BUILD_SEEDS", "0:200").split(":")))
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            outcomes = [outcome for some in pool.map(self.outcomes_of, seeds) for outcome in some]
        counts = collections.Counter(kind for kind, _ in outcomes)
        print("\n\n".join([text for _, text in outcomes if text] + [str(dict(counts))]))
        self.assertEqual(counts["wrong"], 0)
        self.assertGreater(counts["as BuildKit"], len(outcomes) / 2)


if __name__ == "__main__":
    unittest.main()
