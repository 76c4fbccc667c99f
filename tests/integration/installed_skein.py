"""Steps for a Skein that is installed on a Machine of debian_machine.py, from its package or its archive."""
import re
import subprocess
import threading
import unittest

from readme_test import console_commands, pattern

INSTALL = "apt-get install -q -y -o DPkg::Options::=--force-unsafe-io "  # nobody needs it after a power cut
SOCKET = "unix:///run/skein/docker.sock"
# What a daemon puts into the system besides files on the disk; one line each.
REMAINS = r"""
ps -eo args= | grep -e '[s]kein' -e '[c]onmon' -e '[w]hoami'
grep -e /var/lib/skein -e /run/skein /proc/mounts
nft list ruleset
ip -o link show | grep -v ': lo:'
ip netns list
find /sys/fs/cgroup -type d -name 'skein*'
ls -d /run/skein* /run/docker.sock 2>/dev/null
true
"""


class Asking(threading.Thread):
    """Asks a web server again and again, from inside the machine's network."""

    def __init__(self, machine, url):
        super().__init__()
        self.command = ["nsenter", "--target", str(machine.first), "--net", "curl", "-sSf", "--max-time", "5", url]
        self.enough = threading.Event()
        self.answers, self.lost = 0, []

    def run(self):
        while not self.enough.is_set():
            done = subprocess.run(self.command, capture_output=True, text=True, check=False)
            self.answers += 1
            if done.returncode:
                self.lost.append(done.stderr)

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.enough.set()
        self.join()


class InstalledSkeinTest(unittest.TestCase):
    image = "/usr/share/skein/whoami.tar"

    def assert_clean(self, machine, **variables):
        with open(machine.root + "/root/remains", "w", encoding="utf-8") as file:  # a file: ps would show a command
            file.write(REMAINS)
        self.assertEqual(machine.run("sh /root/remains", **variables), "")

    def take_the_tour(self, machine, **variables):
        """All commands in one shell, as readme_test does it."""
        commands = console_commands("README.md")
        script = "set -m\n"
        for number, (command, _) in enumerate(commands):
            script += "{ %s\n} >/tmp/out.%d 2>&1 || exit 1\n" % (command, number)
        machine.run(script.replace("tools/quickstart", "skein-quickstart"), status=None, timeout=300, **variables)
        for number, (command, expected) in enumerate(commands):
            with self.subTest(command):
                printed = machine.run("cat /tmp/out.%d" % number)
                # systemd may have started the daemon that was killed before the command does.
                expected = [re.sub("^skeind started.*", "skeind ...", line) for line in expected]
                self.assertRegex(printed + "\n" if printed else "", pattern(expected))

    def upgrade_beneath_a_container(self, machine, upgrade):
        machine.run("docker load -i %s && docker volume create kept && "
                    "docker run -d --restart always --name web -v kept:/kept -p 8081:80 skein/whoami:1" % self.image,
                    DOCKER_HOST=SOCKET)
        state = "skein inspect --format '{{.State.Pid}} {{.State.StartedAt}} {{.State.Status}}' web"
        before, daemon = machine.run(state), machine.run("cat /run/skein/skeind.pid")
        with Asking(machine, "http://127.0.0.1:8081/health") as asking:
            machine.run(upgrade)
        self.assertGreater(asking.answers, 10)
        self.assertEqual(asking.lost, [])
        self.assertNotEqual(machine.run("cat /run/skein/skeind.pid"), daemon)
        self.assertEqual(machine.run(state), before)

    def use_each_helper_program(self, machine):
        """crun and its messages, conmon, catatonit and ps."""
        def docker(words, status=0):
            return machine.run("docker " + words, status=status, DOCKER_HOST=SOCKET)
        docker("load -i " + self.image)
        docker("run -d --init --name helped skein/whoami:1")
        self.assertRegex(docker("top helped"), r"(?s)init -- /whoami.*\n.* /whoami")
        docker("pause helped")
        docker("unpause helped")
        docker("cp /etc/debian_version helped:/text")
        docker("commit helped with-text")
        for program, status, words in (("absent", 127, "executable file not found in $PATH"),
                                       ("/absent", 127, "stat /absent: no such file or directory"),
                                       ("/proc", 126, "permission denied"), ("/text", 126, "permission denied")):
            with self.subTest(program):
                self.assertIn(words, docker("run --pull never --rm --entrypoint %s with-text" % program, status))
                self.assertIn(words, docker("exec helped " + program, status))
        docker("stop helped")
        docker("rm helped")
