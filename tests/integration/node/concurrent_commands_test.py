"""Many clients send random commands to the same containers at once, on a node alone and on a worker of a swarm.

No command is answered with a status of 5xx, the daemon keeps running, and removing the containers frees all that
they had. SKEIN_SEED and SKEIN_COMMANDS (for each client) give other and longer runs.
"""
import os
import random
import re
import unittest
from concurrent.futures import ThreadPoolExecutor

import shell_image
from lab import Lab, wait_until

SEED = int(os.environ.get("SKEIN_SEED", "1"))
COMMANDS = int(os.environ.get("SKEIN_COMMANDS", "120"))
CLIENTS = 8
NAMES = ("one", "two", "three")
NETWORKS = ("front", "back")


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


class ConcurrentCommandsTest(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)

    def send_commands(self, node):
        shell_image.load(node)
        node.docker("run", "--rm", shell_image.NAME, "true")
        wait_until(lambda: len(node.mounts()) <= 2, node.mounts)  # the containers' folder and the ingress network
        mounts = sorted(node.mounts())
        with ThreadPoolExecutor(CLIENTS) as pool:
            faults = sum(pool.map(lambda client: faults_of_client(node, SEED * 100 + client), range(CLIENTS)), [])
        self.assertEqual(faults, [])
        for container in node.docker("ps", "-aq").split():
            node.docker("rm", "-fv", container, status=None)  # one with --rm may be gone by now
        wait_until(lambda: not node.docker("ps", "-aq"), "no container is left")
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

    def test_on_networks_of_the_swarm(self):
        manager, worker = self.lab.swarm(managers=1, workers=1)
        for network in NETWORKS:
            manager.docker("network", "create", "-d", "overlay", "--attachable", network)
        self.send_commands(worker)
        manager.docker("network", "rm", *NETWORKS)


if __name__ == "__main__":
    unittest.main()
