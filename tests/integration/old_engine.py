"""The engine that a migration comes from: dockerd, or, where tools/install-deps has not fetched it, a skeind, which has
the same API.

dockerd runs in namespaces of its own (network, mounts, processes), and all that it starts ends with it.
"""
import http.client
import os
import shutil
import signal
import subprocess

from lab import Daemon, wait_until

UNPACKED = "/var/cache/skein/docker-engine"  # by tools/install-deps: dockerd is not installed here
PATH = ":".join([os.environ["PATH"], UNPACKED + "/usr/sbin", UNPACKED + "/usr/bin"])
CLIENT = UNPACKED + "/usr/bin/docker"  # it has a client of BuildKit, without the plugin buildx
NEWER = os.environ.get("SKEIN_NEWER_DOCKERD", "")  # a folder with the unpacked packages of a newer dockerd
START = """
mount -t tmpfs tmpfs /run
echo %(name)s >/proc/sys/kernel/hostname
exec dockerd --host unix://%(home)s/docker.sock --data-root %(data)s --exec-root /run/docker \\
  --pidfile /run/dockerd.pid --cgroup-parent %(cgroup)s %(more)s
"""


class DockerDaemon(Daemon):
    """As the lab's other daemons, but for its program."""

    path = PATH

    def __init__(self, netns, name, flags=()):
        super().__init__(netns, name, flags)
        self.socket = os.path.join(self.home, "docker.sock")
        self.config_file = None

    def start(self, wait=True):
        script = START % {"name": self.name, "home": self.home, "data": self.data_root, "cgroup": self.cgroup,
                          "more": "--config-file " + self.config_file if self.config_file else ""}
        command = ["nsenter", "--net=/run/netns/" + self.netns, "unshare", "--mount", "--pid", "--uts", "--fork",
                   "--kill-child", "--mount-proc", "sh", "-c", script]
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, stdin=subprocess.DEVNULL,
                                            env=dict(os.environ, PATH=self.path))
        if wait:
            wait_until(self._answers, lambda: "dockerd is ready; its log:\n" + self.log(), 60)
        return self

    def is_of_this_build(self):
        return False

    def _answers(self):
        if self.process.poll() is not None:
            raise AssertionError("dockerd ended:\n" + self.log())
        try:
            return self.http("GET", "/_ping")[0] == 200
        except (OSError, http.client.HTTPException):
            return False

    def get(self, path):
        return super().get(path.replace("/v1.44/", "/v1.41/"))  # the newest that Debian's knows

    def kill(self):
        """unshare takes the whole process namespace with it."""
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()


class NewerDockerDaemon(DockerDaemon):
    path = ":".join([NEWER + "/usr/sbin", NEWER + "/usr/bin", PATH])


def engine_kind():
    return DockerDaemon if shutil.which("dockerd", path=PATH) else Daemon


def old_engine(lab):
    """A started engine, which the lab removes."""
    return lab.daemon("old", kind=engine_kind()).start()


def old_swarm(lab, count):
    """A swarm of engines on the lab's switch, old1 and so on. The first is its manager."""
    nodes = [lab.host("old%d" % (number + 1), kind=engine_kind()).start() for number in range(count)]
    nodes[0].docker("swarm", "init", "--advertise-addr", nodes[0].address)
    for node in nodes[1:]:
        node.join(nodes[0])
    return nodes
