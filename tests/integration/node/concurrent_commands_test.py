"""Many clients send random commands to the same containers at once, on a node alone and on a worker of a swarm.

No command is answered with a status of 5xx, the daemon keeps running, and removing the containers frees all that
they had. Removals and prunes take no volume or image that a container or a build uses.
SKEIN_SEED and SKEIN_COMMANDS (for each client) give other and longer runs.
"""
import io
import json
import os
import random
import re
import tarfile
import unittest
import urllib.parse
from concurrent.futures import ThreadPoolExecutor

import shell_image
from lab import Lab, wait_until

SEED = int(os.environ.get("SKEIN_SEED", "1"))
COMMANDS = int(os.environ.get("SKEIN_COMMANDS", "120"))
CLIENTS = 8
NAMES = ("one", "two", "three")
NETWORKS = ("front", "back")
VOLUMES = ("left", "right")
IMAGES = ("made:1", "made:2")
PRUNE_VOLUMES = "/volumes/prune?filters=" + urllib.parse.quote(json.dumps({"all": ["true"]}))  # named ones too


def creation(chance, name):
    remove = chance.random() < 0.4
    host = {"AutoRemove": remove, "NetworkMode": chance.choice(NETWORKS + ("bridge",)), "PublishAllPorts": True,
            "RestartPolicy": {"Name": "no" if remove else chance.choice(("no", "always"))}}
    return "POST", "/containers/create?name=" + name, {
        "Image": shell_image.NAME, "Cmd": chance.choice((["true"], ["sleep", "600"], ["sleep", "600"])),
        "ExposedPorts": {"80/tcp": {}}, "Volumes": {"/data": {}}, "HostConfig": host}


def command(chance):
    name, network = chance.choice(NAMES), chance.choice(NETWORKS)
    verbs = ("start", "start", "start", "stop?t=0", "restart?t=0", "kill", "pause", "unpause",
             "rename?name=" + chance.choice(NAMES))
    return chance.choice([("POST", f"/containers/{name}/{verb}", None) for verb in verbs] + [
        creation(chance, name), creation(chance, name),
        ("DELETE", f"/containers/{name}?force=1&v=1", None),
        ("POST", f"/containers/{name}/update", {"CpuShares": chance.randrange(2, 1024)}),
        ("POST", f"/networks/{network}/connect", {"Container": name}),
        ("POST", f"/networks/{network}/disconnect", {"Container": name}),
        ("GET", f"/containers/{name}/json", None), ("GET", f"/containers/{name}/logs?stdout=1", None),
        ("GET", "/containers/json?all=1", None)])


def faults_of_client(node, seed):
    chance, faults = random.Random(seed), []
    for _ in range(COMMANDS):
        method, path, body = command(chance)
        status, answer = node.http(method, "/v1.44" + path, body, timeout=60)
        if status >= 500:
            faults.append((path, status, answer))
    return faults


def archive(name, text):
    data = io.BytesIO()
    with tarfile.open(fileobj=data, mode="w") as tar:
        entry = tarfile.TarInfo(name)
        entry.size = len(text)
        tar.addfile(entry, io.BytesIO(text.encode()))
    return data.getvalue()


class SharingClient:
    """Also sends the commands that use or remove what containers share: their files, volumes and images."""

    def __init__(self, node, seed):
        self.node, self.chance, self.faults = node, random.Random(seed), []

    def send(self, method, path, body=None):
        status, answer = self.node.http(method, "/v1.44" + path, body, timeout=60)
        if status >= 500 or "errorDetail" in str(answer):  # a build reports its failure in the stream
            self.faults.append((path, status, answer))
        return answer if status < 300 else None

    def create_and_start(self, name):
        method, path, body = creation(self.chance, name)
        body["Image"] = self.chance.choice(IMAGES + (shell_image.NAME,))
        body["HostConfig"]["Binds"] = [self.chance.choice(VOLUMES) + ":/shared"]
        self.send(method, path, body)
        self.send("POST", f"/containers/{name}/start")

    def execute(self, name):
        made = self.send("POST", f"/containers/{name}/exec", {"Cmd": ["true"]})
        if made:
            self.send("POST", f"/exec/{made['Id']}/start", {"Detach": True})

    def copy(self, name):
        folder = self.chance.choice(("/tmp", "/data", "/shared"))
        self.send("PUT", f"/containers/{name}/archive?path={folder}", archive("copied", "text"))
        self.send("GET", f"/containers/{name}/archive?path={folder}")

    def commit(self, name):
        repository, tag = self.chance.choice(IMAGES).split(":")
        self.send("POST", f"/commit?container={name}&repo={repository}&tag={tag}", {})

    def build(self, _):
        steps = f"FROM {shell_image.NAME}\nRUN echo {self.chance.randrange(3)} >/built\n"
        self.send("POST", "/build?t=" + self.chance.choice(IMAGES), archive("Dockerfile", steps))

    def remove(self, _):
        self.send(*self.chance.choice((
            ("POST", "/containers/prune"), ("POST", PRUNE_VOLUMES), ("POST", "/images/prune"),
            ("DELETE", "/volumes/" + self.chance.choice(VOLUMES)),
            ("DELETE", "/images/" + self.chance.choice(IMAGES)))))

    def look_for_what_it_uses(self, name):
        """A container that runs before and after the look has existed in between."""
        before = self.send("GET", f"/containers/{name}/json")
        if not before or not before["State"]["Running"]:
            return
        used = [f"/images/{before['Image']}/json"] + ["/volumes/" + mount["Name"] for mount in before["Mounts"]]
        gone = [path for path in used if not self.send("GET", path)]
        after = self.send("GET", f"/containers/{before['Id']}/json")
        if gone and after and after["State"]["Running"]:
            self.faults.append((name, "runs without", gone))

    def run(self):
        actions = (self.create_and_start, self.remove, self.look_for_what_it_uses,
                   lambda _: self.send(*command(self.chance))) * 3 + (self.execute, self.copy, self.commit, self.build)
        for _ in range(COMMANDS // 2):
            self.chance.choice(actions)(self.chance.choice(NAMES))
        return self.faults


class ConcurrentCommandsTest(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)

    def send_commands(self, node, client=faults_of_client, before_the_end=lambda: None):
        shell_image.load(node)
        node.docker("run", "--rm", shell_image.NAME, "true")
        wait_until(lambda: len(node.mounts()) <= 2, node.mounts)  # the containers' folder and the ingress network
        mounts = sorted(node.mounts())
        with ThreadPoolExecutor(CLIENTS) as pool:
            faults = sum(pool.map(lambda number: client(node, SEED * 100 + number), range(CLIENTS)), [])
        self.assertEqual(faults, [])
        for container in node.docker("ps", "-aq").split():
            node.docker("rm", "-fv", container, status=None)  # one with --rm may be gone by now
        wait_until(lambda: not node.docker("ps", "-aq"), "no container is left")
        before_the_end()
        self.assertEqual(node.docker("volume", "ls", "-q"), "")
        wait_until(lambda: sorted(node.mounts()) == mounts, lambda: f"{node.mounts()} are {mounts}", 10)
        node.docker("run", "--rm", "--network", "front", shell_image.NAME, "true")
        self.assertEqual(re.findall("Z (?:error|warning (?:mesh:|agent:|containers: cannot)) .*", node.log()), [])

    def test_on_networks_of_the_node(self):
        node = self.lab.host().start()
        for network in NETWORKS:
            node.docker("network", "create", network)
        self.send_commands(node)
        node.docker("network", "rm", *NETWORKS)

    def test_with_shared_files_volumes_and_images(self):
        node = self.lab.host().start()
        for network in NETWORKS:
            node.docker("network", "create", network)

        def nothing_is_in_use():
            node.http("POST", "/v1.44" + PRUNE_VOLUMES)
            node.docker("image", "prune", "-af")
            return not node.docker("volume", "ls", "-q") and not node.docker("image", "ls", "-aq")

        def prune():
            wait_until(nothing_is_in_use, lambda: "no claim is left:\n" + node.docker("system", "df", "-v"))
            shell_image.load(node)

        self.send_commands(node, lambda *arguments: SharingClient(*arguments).run(), prune)

    def test_on_networks_of_the_swarm(self):
        manager, worker = self.lab.swarm(managers=1, workers=1)
        for network in NETWORKS:
            manager.docker("network", "create", "-d", "overlay", "--attachable", network)
        self.send_commands(worker)
        manager.docker("network", "rm", *NETWORKS)


if __name__ == "__main__":
    unittest.main()
