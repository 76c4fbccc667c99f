"""Clients that are newer than Debian's: Docker Compose 5 alone and as a plugin of docker 29, and Traefik 3."""
import os
import shutil
import subprocess
import tempfile
import unittest

import shell_image
from lab import Daemon, Lab, wait_until
from one_node import OneNodeTest

CLIENTS = "/opt/skein-test-clients/bin"  # tools/install-deps puts them there
FILE = """\
name: shop
services:
  web:
    image: skein/shell:1
    command: httpd -f -h /site
    ports: ["9580:80", {target: 81, published: "9581-9583", host_ip: 127.0.0.1}]
    depends_on:
      db: {condition: service_healthy}
      fill: {condition: service_completed_successfully}
      app: {condition: service_started}
    networks:
      front: {aliases: [shopfront]}
      back: {ipv4_address: 172.29.5.10}
    volumes: ["./site:/site:ro", "data:/data", {type: tmpfs, target: /scratch, tmpfs: {size: 1m}}]
    secrets: [token, {source: typed, target: /etc/typed, uid: "1000", gid: "50", mode: 0440}]
    configs: [{source: app_conf, target: /etc/app.conf}]
    extra_hosts: ["host.docker.internal:host-gateway"]
    environment: {SETTING: "${SETTING}"}
    init: true
    healthcheck: {test: [CMD, wget, -qO-, "http://127.0.0.1/"], interval: 1s, start_period: 9s, start_interval: 200ms}
    deploy: {resources: {limits: {cpus: "0.5", memory: 64M, pids: 50}}}
    develop: {watch: [{action: sync, path: ./watched, target: /data/copy}]}
    stop_signal: KILL
  app:
    build: {context: ./app, args: {GREETING: hello}}
    image: shop/app:1
    networks: [back]
    user: "1000:1001"
    read_only: true
    stop_signal: KILL
  db:
    image: skein/shell:1
    command: sh -c 'echo shared > /dev/shm/note; exec sleep 1000'
    networks: [back]
    ipc: shareable
    healthcheck: {test: "test -e /dev/shm/note", interval: 200ms}
    stop_signal: KILL
  beside:
    image: skein/shell:1
    command: sleep 1000
    network_mode: service:db
    ipc: service:db
    pid: service:db
    stop_signal: KILL
  fill: {image: skein/shell:1, command: "sh -c 'echo filled > /data/fill'", volumes: ["data:/data"], network_mode: none}
  tool: {image: skein/shell:1, profiles: [tools], command: wget -qO- http://shopfront/, networks: [front]}
networks: {front: {}, back: {internal: true, ipam: {config: [{subnet: 172.29.5.0/24}]}}}
volumes: {data: {}}
secrets: {token: {file: ./token}, typed: {environment: TYPED}}
configs: {app_conf: {content: "level=${SETTING}\\n"}}
"""
DOCKERFILE = """\
FROM skein/shell:1
ARG GREETING=none
ENV GREETING=$GREETING
RUN echo built > /built
CMD ["sh", "-c", "echo $GREETING; exec sleep 1000"]
"""


def client(name: str) -> str:
    path = os.path.join(CLIENTS, name)
    if not os.path.exists(path):
        raise unittest.SkipTest("there is no %s: tools/install-deps takes it from conda-forge by micromamba" % path)
    return path


def write(folder: str, name: str, text: str) -> None:
    path = os.path.join(folder, name)
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)


class ComposeTest(OneNodeTest):
    def setUp(self) -> None:
        self.command = [client("docker-compose")]
        self.folder = tempfile.mkdtemp(dir=self.node.home)
        write(self.folder, "compose.yaml", FILE)
        write(self.folder, "token", "secret\n")
        write(self.folder, "site/index.html", "page\n")
        write(self.folder, "watched/old", "old\n")
        write(self.folder, "app/Dockerfile", DOCKERFILE)
        # `watch` locks a project by a pid file in XDG_RUNTIME_DIR or the home folder, which a killed client leaves.
        self.environment = dict(os.environ, DOCKER_HOST="unix://" + self.node.socket, DOCKER_CONFIG=self.folder,
                                XDG_RUNTIME_DIR=self.folder, SETTING="1", TYPED="typed")

    def compose(self, *words: str, status: int = 0) -> str:
        done = subprocess.run(self.command + list(words), cwd=self.folder, env=self.environment, timeout=60,
                              capture_output=True, text=True, check=False, stdin=subprocess.DEVNULL)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr + self.node.log()[-2000:])
        return done.stdout

    def test_the_life_of_a_project(self) -> None:
        self.compose("up", "-d", "--wait")
        self.assertEqual(self.node.curl("http://127.0.0.1:9580/"), (0, "page\n"))
        self.assertEqual(self.compose("port", "web", "81").strip(), "127.0.0.1:9581")
        inside = self.compose("exec", "-T", "web", "sh", "-c",
                              "cat /run/secrets/token /etc/app.conf /data/fill; stat -c '%u %g %a' /etc/typed")
        self.assertEqual(inside.splitlines(), ["secret", "level=1", "filled", "1000 50 440"])
        self.assertEqual(self.compose("exec", "-T", "beside", "cat", "/dev/shm/note"), "shared\n")
        self.assertIn("hello", self.compose("logs", "--no-color", "app"))
        self.assertEqual(self.compose("run", "--rm", "-T", "tool"), "page\n")
        self.compose("exec", "-T", "--user", "ana", "web", "sh", "-c", "exit 7", status=7)
        web, db = self.compose("ps", "-q", "web"), self.compose("ps", "-q", "db")
        self.environment["SETTING"] = "2"
        self.compose("up", "-d", "--scale", "app=2")
        self.assertNotEqual(self.compose("ps", "-q", "web"), web)
        self.assertEqual(self.compose("ps", "-q", "db"), db)
        self.assertEqual(len(self.compose("ps", "-q", "app").split()), 2)
        self.look_and_copy()
        self.compose("down", "-v", "-t", "0")
        self.assertEqual(self.node.docker("ps", "-aq") + self.node.docker("volume", "ls", "-q"), "")
        self.assertEqual(self.node.docker("network", "ls", "-q", "--filter", "type=custom"), "")

    def look_and_copy(self) -> None:
        self.assertIn("httpd -f -h /site", self.compose("top", "web"))
        self.compose("cp", "token", "web:/tmp/copy")
        self.compose("cp", "web:/tmp/copy", "back")
        with open(os.path.join(self.folder, "back"), encoding="utf-8") as file:
            self.assertEqual(file.read(), "secret\n")
        self.compose("pause", "db")
        self.assertIn("(Paused)", self.compose("ps", "db"))
        self.compose("unpause", "db")
        for words in (("stop", "web"), ("start", "web"), ("restart", "app"), ("kill", "app"), ("images",),
                      ("stats", "--no-stream"), ("rm", "-fs", "app")):
            self.compose(*words)

    def test_what_is_written_is_synchronised(self) -> None:
        self.compose("up", "-d", "--wait", "web")
        with subprocess.Popen(self.command + ["watch", "--no-up"], cwd=self.folder, env=self.environment,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as watching:
            self.addCleanup(watching.kill)
            assert watching.stdout is not None
            told = ""
            while "Watch enabled" not in told:
                line = watching.stdout.readline()
                self.assertNotEqual(line, "", told)
                told += line
            write(self.folder, "watched/new", "new\n")
            wait_until(lambda: "new" in self.compose("exec", "-T", "web", "sh", "-c", "cat /data/copy/new || true"),
                       "the new file is in the container")
            watching.kill()
        self.compose("down", "-v", "-t", "0")

    def test_as_a_plugin_of_docker(self) -> None:
        os.mkdir(os.path.join(self.folder, "cli-plugins"))
        shutil.copy(client("docker-compose"), os.path.join(self.folder, "cli-plugins"))
        self.command = [client("docker"), "compose"]
        self.compose("up", "-d", "db")
        self.assertIn("shop-db-1", self.compose("ps"))
        self.compose("down", "-t", "0")


class TraefikTest(unittest.TestCase):
    """It runs as its users run it: as a service with the daemon's socket, on the network of those that it serves."""

    SITE = ("skein/shell:1", "sh", "-c", "mkdir /w; echo $WHO > /w/index.html; exec httpd -f -h /w")

    def setUp(self) -> None:
        self.traefik = client("traefik")
        lab = Lab()
        self.addCleanup(lab.clean)
        self.node: Daemon = lab.daemon().start()
        shell_image.load(self.node)
        self.node.docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        self.node.docker("network", "create", "-d", "overlay", "--attachable", "web")

    def labels(self, name: str) -> list[str]:
        said = {"traefik.enable": "true", "traefik.http.routers.%s.rule" % name: "Host(`%s.example.org`)" % name,
                "traefik.http.services.%s.loadbalancer.server.port" % name: "80"}
        return [word for label, value in said.items() for word in ("--label", "%s=%s" % (label, value))]

    def answer(self, name: str) -> str:
        return self.node.curl("-H", "Host: %s.example.org" % name, "http://127.0.0.1:8080/")[1]

    def test_it_finds_containers_and_services_by_their_labels(self) -> None:
        node = self.node
        self.start_it()
        node.docker("service", "create", "-d", "--no-resolve-image", "--name", "shop", "--network", "web", "--env",
                    "WHO={{.Task.Slot}}", "--replicas", "2", *self.labels("shop"), *self.SITE)
        wait_until(lambda: {self.answer("shop") for _ in range(4)} == {"1\n", "2\n"}, lambda: self.told("shop"), 60)
        # Not earlier: Traefik misses a container that starts between its first list and its request for events.
        node.docker("run", "-d", "--name", "site", "--network", "web", "--env", "WHO=site", *self.labels("site"),
                    *self.SITE)
        wait_until(lambda: self.answer("site") == "site\n", lambda: self.told("site"))
        node.docker("rm", "-f", "site")
        wait_until(lambda: "404" in self.answer("site"), lambda: self.told("site"))

    def told(self, name: str) -> str:
        return self.answer(name) + self.node.docker("service", "logs", "traefik")

    def start_it(self) -> None:
        mounts = {self.node.socket: "/docker.sock", self.traefik: "/traefik", "/usr/lib/x86_64-linux-gnu": "/lib64"}
        binds = [word for here, there in mounts.items()
                 for word in ("--mount", "type=bind,src=%s,dst=%s,readonly" % (here, there))]
        flags = ["--entrypoints.web.address=:80", "--providers.swarm.refreshseconds=1"]
        for provider in ("docker", "swarm"):
            flags += ["--providers.%s.%s" % (provider, said) for said in (
                "endpoint=unix:///docker.sock", "exposedbydefault=false", "network=web")]
        self.node.docker("service", "create", "-d", "--no-resolve-image", "--name", "traefik", "--network", "web",
                         "--publish", "8080:80", *binds, "skein/shell:1", "/traefik",
                         "--global.checknewversion=false", "--global.sendanonymoususage=false", *flags)


if __name__ == "__main__":
    unittest.main()
