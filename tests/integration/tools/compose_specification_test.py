"""`skein stack config` reads generated projects as Compose 5 does.

Compose reads the project, and then what Skein prints for it. Both results must be equal, apart from what
docs/user/compose.md lists.
"""
import glob
import json
import os
import random
import subprocess
import tempfile
import unittest

from lab import REPOSITORY, binary

COMPOSE = "/opt/skein-test-clients/bin/docker-compose"  # tools/install-deps puts it there
PROJECTS = 120
VARIABLES = """# of the project
export TAG=7
EMPTY=
COUNT = 3
QUOTED="two\\twords ${TAG}" # a comment
LITERAL='$TAG \\n'
COLON: value
LINES="one
two"
FLAG=true
PLAIN=a b#c # d
"""
TEXTS = ["plain", "$TAG-alpine", "${TAG:-x}", "${EMPTY:-$TAG}", "${EMPTY-x}", "${TAG:+set}", "${UNSET+set}", "a$$b",
         "5$ a", "${UNSET:-${UNSET:-${QUOTED}}}", "$LITERAL", "${COLON}", "${LINES}", "${PLAIN}", "${OF_SHELL}",
         "${OWN:-none}"]
KEYS = {
    "image": ["app:${TAG}", "other"],
    "command": ["run 'two words'", ["a", "$TAG"], None],
    "entrypoint": ["/start", ["sh", "-c"]],
    "environment": lambda r: r.choice([{"A": r.choice(TEXTS), "N": 1, "T": True},
                                       ["B=" + r.choice(TEXTS), "TAG", "A="]]),
    "env_file": ["vars.env", [{"path": "missing.env", "required": False}, "vars.env"],
                 [{"path": "raw.env", "format": "raw"}]],
    "labels": lambda r: r.choice([{"a": r.choice(TEXTS)}, ["b=" + r.choice(TEXTS), "a=list"]]),
    "label_file": [["labels.env"]],
    "ports": [["8080:80", 81], ["8080:80/udp", "9000-9001:90-91"],
              [{"target": "80", "published": "8080", "mode": "host"}],
              [{"target": 82, "host_ip": "127.0.0.1", "published": 82, "name": "db"}]],
    "volumes": [["data:/data:ro", "./here:/here"], ["../up:/data"], ["/anonymous"],
                [{"type": "tmpfs", "target": "/here", "tmpfs": {"size": "1m", "mode": 448}}],
                [{"type": "volume", "source": "data", "target": "/sub", "read_only": "${FLAG}",
                  "volume": {"subpath": "a"}}]],
    "secrets": [["key"], [{"source": "token", "target": "/run/secrets/key"},
                          {"source": "key", "target": "/k", "mode": "0440"}]],
    "configs": [["inline"], [{"source": "inline", "target": "/etc/a", "uid": "7"}]],
    "networks": [["front"], {"front": {"aliases": ["a"]}, "back": None}, {"front": {"aliases": ["b"]}}],
    "healthcheck": [{"test": "true", "retries": "${COUNT}"}, {"test": ["CMD", "a"], "interval": "90s"},
                    {"timeout": "1s"}],
    "deploy": [{"replicas": "${COUNT}"}, {"replicas": 0, "labels": ["a=b"]}, {"update_config": {"parallelism": "2"}},
               {"resources": {"limits": {"cpus": 0.5, "memory": "64M"}}}, {"placement": {"constraints": ["a==b"]}},
               {"rollback_config": {"failure_action": "rollback"}, "resources": {"limits": {"pids": 9}}}],
    "logging": [{"driver": "local", "options": {"max-size": "1m"}}, {"driver": "json-file"},
                {"options": {"max-file": "2"}}],
    "read_only": [True, False, "${FLAG}"],
    "init": [True, False],
    "restart": ["always", "no", "on-failure:3"],
    "shm_size": ["256m", 1048576],
    "tmpfs": ["/run", ["/tmp:size=1m"]],
    "cap_add": [["NET_ADMIN"], ["SYS_TIME", "NET_ADMIN"]],
    "dns": ["192.0.2.1", ["192.0.2.2"]],
    "dns_opt": [["ndots:1"]],
    "group_add": [["mail", "20"]],
    "extra_hosts": [["a=192.0.2.1"], {"b": "192.0.2.2"}, ["c:192.0.2.3"]],
    "ulimits": [{"nofile": {"soft": 10, "hard": "20"}}, {"nproc": "${COUNT}"}],
    "sysctls": [{"net.core.somaxconn": 10}, ["net.ipv4.ip_forward=0"]],
    "user": ["0", "ana"],
    "stop_grace_period": ["0s", "1m30s"],
    "profiles": [["debug"], ["tools", "more"]],
}
OBJECTS = {"networks": {"front": None, "back": {"internal": "${FLAG}", "enable_ipv6": True}},
           "volumes": {"data": {"labels": {"a": "$TAG"}}},
           "secrets": {"key": {"file": "./key"}, "token": {"environment": "TAG"}},
           "configs": {"inline": {"content": "port=${TAG}\n"}}}


def service(chance, **given):
    keys = {key: KEYS[key](chance) if callable(KEYS[key]) else chance.choice(KEYS[key])
            for key in chance.sample(sorted(KEYS), chance.randint(2, 12))}
    return {**keys, **given}


def with_tags(chance, services):
    """As YAML, in which some keys have Compose's tags."""
    def line(key, value):
        tag = chance.choice(["", "", "", "!override ", "!reset "]) if key != "image" and value is not None else ""
        return "    %s: %s%s\n" % (key, tag, json.dumps(value))
    return "services:\n" + "".join("  %s:\n%s" % (name, "".join(line(*each) for each in keys.items()))
                                   for name, keys in services.items())


def project(chance):
    """-> the files by their paths"""
    included = chance.choice(["part/part.yaml", {"path": "part/part.yaml", "env_file": ".env"}])
    main = {"name": "shop", "include": [included],
            "services": {"web": service(chance, image="web"), "second": service(chance, extends="web"),
                         "third": service(chance, extends={"file": "base/base.yaml", "service": "middle"})}, **OBJECTS}
    base = {"services": {"root": service(chance, image="root"), "middle": service(chance, extends="root")}}
    files = {"compose.yaml": json.dumps(main), "base/base.yaml": json.dumps(base), ".env": VARIABLES,
             "part/part.yaml": json.dumps({"services": {"part": service(chance, image="part")}}),
             "part/.env": "OWN=part\nTAG=ignored\n",
             "more.yaml": with_tags(chance, {name: service(chance) for name in ("web", "third")})}
    for folder in ("", "base/", "part/"):
        files |= {folder + "vars.env": "A=file\nFROM='%s'\nBOTH=\"${TAG} $FROM\"\n" % folder,
                  folder + "raw.env": "RAW=\"$TAG\" # all\n", folder + "labels.env": "a=file\nc=%s\n" % folder}
    return files


def run(folder, *command, typed=None):
    return subprocess.run(command, cwd=folder, input=typed, capture_output=True, text=True, timeout=60, check=False,
                          env={"PATH": os.environ["PATH"], "HOME": folder, "OF_SHELL": "shell"})


def meaning(printed):
    """Of Compose's JSON. Skein has no profiles left, labels in place of depends_on, and creates no folders."""
    model = json.loads(printed)
    for each in model["services"].values():
        for key in ("profiles", "depends_on", "label_file"):
            each.pop(key, None)
        each.get("deploy", {}).get("labels", {}).pop("skein.depends-on", None)
        for volume in each.get("volumes", []):
            volume.pop("bind", None)
            volume.setdefault("volume", {})
    return model


def both_readings(folder, *flags):
    """-> what Compose reads from the files, and from what Skein prints for them; or why one of them refuses"""
    theirs = run(folder, COMPOSE, *flags, "config", "--format", "json")
    ours = run(folder, binary("skein"), "stack", "config", *["-c" if flag == "-f" else flag for flag in flags])
    if ours.returncode == 0:
        ours = run(folder, COMPOSE, "-f", "-", "config", "--format", "json", typed=ours.stdout)
    return [meaning(each.stdout) if each.returncode == 0 else each.stderr for each in (theirs, ours)]


class ComposeSpecificationTest(unittest.TestCase):
    maxDiff = 3000

    def test_generated_projects(self):
        for seed in range(PROJECTS):
            chance = random.Random(seed)
            with self.subTest(seed=seed), tempfile.TemporaryDirectory() as folder:
                for path, text in project(chance).items():
                    os.makedirs(os.path.dirname(os.path.join(folder, path)), exist_ok=True)
                    with open(os.path.join(folder, path), "w", encoding="utf-8") as file:
                        file.write(text)
                theirs, ours = both_readings(folder, "-f", "compose.yaml", *chance.choice([(), ("-f", "more.yaml")]),
                                             *chance.choice([(), ("--profile", "debug"), ("--profile", "*")]))
                self.assertIsInstance(theirs, dict)
                self.assertEqual(ours, theirs)

    def test_files_that_the_docker_client_refuses(self):
        folder = os.path.join(REPOSITORY, "tests", "data", "compose")
        files = glob.glob("compose_only_*.yml", root_dir=folder)
        self.assertTrue(files)
        for file in files:
            with self.subTest(file=file):
                theirs, ours = both_readings(folder, "-f", file)
                self.assertIsInstance(theirs, dict)
                self.assertEqual(ours, theirs)


if __name__ == "__main__":
    unittest.main()
