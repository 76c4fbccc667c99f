"""`skein stack config` says what `docker stack config` says, for the files of tests/data/compose.

NAME.yml, merged with NAME.2.yml where there is one, gives NAME.out: the answer of docker 28.2, or why it refuses.
tools_skein_test compares values with it. Here, the client of this machine is asked, too, where it has the command.
Files named compose_only_* are refused by the client, and taken by Compose and Skein.
SKEIN_REWRITE=1 notes its answers anew.
"""
import glob
import json
import os
import random
import re
import subprocess
import tempfile
import unittest

from lab import REPOSITORY, binary

FOLDER = os.path.join(REPOSITORY, "tests", "data", "compose")
REWRITE = os.environ.get("SKEIN_REWRITE")


def config(program, files, typed=None):
    """What `stack config` answers: its output, or its refusal. Paths are as if the files were in /compose."""
    with tempfile.TemporaryDirectory() as empty:
        environment = {"PATH": os.environ["PATH"], "HOME": "/home/ana", "TAG": "7", "EMPTY": "", "DOCKER_CONFIG": empty}
        flags = [word for file in files for word in ("-c", file)]
        done = subprocess.run([program, "stack", "config"] + flags, env=environment, cwd=FOLDER, input=typed,
                              capture_output=True, text=True, timeout=60, check=False)
    answer = done.stdout if done.returncode == 0 else "refused: " + done.stderr.strip() + "\n"
    return answer.replace(FOLDER, "/compose")


def docker_can():
    asked = subprocess.run(["docker", "--version"], capture_output=True, text=True, check=False)
    version = re.search(r"version (\d+)", asked.stdout)
    return version is not None and int(version.group(1)) >= 28


class ComposeTest(unittest.TestCase):
    def cases(self):
        """-> name, files, stored answer"""
        for path in sorted(glob.glob(FOLDER + "/*.yml")):
            name = os.path.basename(path)[:-len(".yml")]
            if name.endswith(".2"):
                continue
            second = path[:-len(".yml")] + ".2.yml"
            files = [os.path.basename(each) for each in (path, second) if os.path.exists(each)]
            answer = os.path.join(FOLDER, name + ".out")
            if REWRITE:
                with open(answer, "w", encoding="utf-8") as out:
                    out.write(config("docker", files))
            with open(answer, encoding="utf-8") as out:
                yield name, files, out.read()

    def test_the_docker_client_reads_the_same_from_what_skein_prints(self):
        compared = docker_can()
        for name, files, stored in self.cases():
            with self.subTest(file=name):
                ours = config(binary("skein"), files)
                refused = ours.startswith("refused: ")
                is_docker_file = not name.startswith("compose_only_")
                self.assertEqual(refused, is_docker_file and stored.startswith("refused: "), ours)
                if compared and is_docker_file:
                    docker = config("docker", files)
                    self.assertEqual(docker.startswith("refused: "), refused, docker)
                    if not refused:
                        self.assertEqual(config("docker", ["-"], ours), docker)

    def test_defaults_of_variables_are_those_of_the_docker_client(self):
        """Without what skein reads differently on purpose: variables and balanced braces within a default."""
        chance = random.Random(1)
        pieces = ["$", "$$", "$2y", "$05", "$abc", "${", "{", "a", "7", " ", "-", "?", "=", "/", "#", "\\", "'", "%"]
        labels, wanted = {}, {}
        for number in range(2000):
            name, operator = chance.choice(["NOT_SET", "EMPTY", "TAG"]), chance.choice([":-", "-"])
            default = "".join(chance.choices(pieces, k=chance.randrange(6)))
            after, its_value = chance.choice([("", ""), ("x", "x"), ("${TAG}", "7"), ("$$", "$")])
            value = "7" if name == "TAG" else "" if (name, operator) == ("EMPTY", "-") else default
            labels["l%d" % number] = "<${%s%s%s}%s>" % (name, operator, default, after)
            wanted["l%d" % number] = ("<%s%s>" % (value, its_value)).replace("$", "$$")
        typed, plain = (json.dumps({"version": "3.9", "services": {"app": {"image": "x", "labels": each}}})
                        for each in (labels, wanted))
        for program in ["docker"] * docker_can() + [binary("skein")]:
            answer = config(program, ["-"], typed)
            self.assertFalse(answer.startswith("refused: "), answer)
            self.assertEqual(answer.splitlines(), config(program, ["-"], plain).splitlines(), program)

    def test_what_skein_prints_it_reads_the_same(self):
        for name, files, stored in self.cases():
            if not stored.startswith("refused: "):
                with self.subTest(file=name):
                    ours = config(binary("skein"), files)
                    self.assertEqual(config(binary("skein"), ["-"], ours), ours)


if __name__ == "__main__":
    unittest.main()
