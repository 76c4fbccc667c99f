"""Installs the Debian packages on fresh systems without checkout and compiler, then uses, upgrades and removes them.

tools/package/package makes the packages of the build tree that the other tests use.
"""
import re
import shutil
import subprocess
import tempfile
import threading
import unittest

from debian_machine import Machine, unpack
from lab import wait_until
from packages import made_packages
from readme_test import console_commands, pattern

INSTALL = "apt-get install -q -y -o DPkg::Options::=--force-unsafe-io "  # nobody needs it after a power cut
PACKAGE, NEWER = "/root/packages/skein_*.deb", "/root/newer/skein_*.deb"
IMAGE = "/usr/share/skein/whoami.tar"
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


def make_packages(folder):
    """Puts those of the build tree into folder/packages, and skein with a higher version into folder/newer."""
    shutil.copytree(made_packages(), folder + "/packages")
    subprocess.run("""set -e
        dpkg-deb -R packages/skein_*.deb unpacked
        sed -i 's/^Version: .*/Version: 99.1/' unpacked/DEBIAN/control
        mkdir newer
        dpkg-deb -b --root-owner-group -Znone unpacked newer
        rm -r unpacked""", shell=True, cwd=folder, check=True, stdout=subprocess.DEVNULL)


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


class PackageTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.root = unpack()
        cls.addClassCleanup(shutil.rmtree, cls.root)
        make_packages(cls.root + "/root")

    def machine(self, systemd):
        machine = Machine(self.root, systemd)
        self.addCleanup(machine.clean)
        return machine

    def assert_clean(self, machine):
        with open(self.root + "/root/remains", "w", encoding="utf-8") as file:  # a file: ps would show a command
            file.write(REMAINS)
        self.assertEqual(machine.run("sh /root/remains"), "")

    def test_the_tour_then_an_upgrade_then_removal(self):
        machine = self.machine(systemd=True)
        machine.copy(shutil.which("docker"), "/usr/local/bin/")
        machine.run(INSTALL + PACKAGE)
        self.assertEqual(machine.run("systemctl is-active skeind"), "active")
        self.assertEqual(machine.run("systemctl show --value -p TimeoutStartUSec skeind"), "infinity")
        self.assertEqual(machine.run("systemctl show --value -p OOMScoreAdjust skeind"), "-500")
        machine.run("skein-quickstart")
        self.take_the_tour(machine)
        self.read_the_events_by_a_program(machine)
        machine.run("skein-quickstart --stop")
        self.upgrade_beneath_a_container(machine)
        self.remove_and_install_again(machine)
        self.take_the_place_of_docker(machine)
        machine.run("apt-get purge -q -y skein")
        self.assert_clean(machine)
        self.assertEqual(machine.run("ls -d /var/lib/skein /etc/skein 2>/dev/null", status=2), "")

    def take_the_tour(self, machine):
        """All commands in one shell, as readme_test does it."""
        commands = console_commands("README.md")
        script = "set -m\n"
        for number, (command, _) in enumerate(commands):
            script += "{ %s\n} >/tmp/out.%d 2>&1 || exit 1\n" % (command, number)
        machine.run(script.replace("tools/quickstart", "skein-quickstart"), status=None)
        for number, (command, expected) in enumerate(commands):
            with self.subTest(command):
                printed = machine.run("cat /tmp/out.%d" % number)
                # systemd may have started the daemon that was killed before the command does.
                expected = [re.sub("^skeind started.*", "skeind ...", line) for line in expected]
                self.assertRegex(printed + "\n" if printed else "", pattern(expected))

    def read_the_events_by_a_program(self, machine):
        """The example of skein-dev, compiled here as on a machine that has the package."""
        with tempfile.TemporaryDirectory(prefix="skein-dev-") as folder:
            subprocess.run("dpkg -x %s/root/packages/skein-dev_*.deb %s" % (self.root, folder), shell=True, check=True)
            example = folder + "/usr/share/doc/skein-dev/example"
            subprocess.run("cmake -S %s -B %s/build -DCMAKE_PREFIX_PATH=%s/usr -DCMAKE_CXX_COMPILER_LAUNCHER=ccache"
                           " && cmake --build %s/build" % (example, folder, folder, folder), shell=True, check=True,
                           stdout=subprocess.DEVNULL)
            machine.copy(folder + "/build/follow")
        self.assertRegex(machine.run("/root/follow"), r"(?m)^\d+ .*service_created .*name: \"web\"")

    def upgrade_beneath_a_container(self, machine):
        machine.run("docker load -i %s && docker volume create kept && "
                    "docker run -d --restart always --name web -v kept:/kept -p 8081:80 skein/whoami:1" % IMAGE,
                    DOCKER_HOST="unix:///run/skein/docker.sock")
        state = "skein inspect --format '{{.State.Pid}} {{.State.StartedAt}} {{.State.Status}}' web"
        before, daemon = machine.run(state), machine.run("cat /run/skein/skeind.pid")
        with Asking(machine, "http://127.0.0.1:8081/health") as asking:
            machine.run(INSTALL + NEWER)
        self.assertGreater(asking.answers, 10)
        self.assertEqual(asking.lost, [])
        self.assertNotEqual(machine.run("cat /run/skein/skeind.pid"), daemon)
        self.assertEqual(machine.run(state), before)

    def remove_and_install_again(self, machine):
        machine.run("apt-get remove -q -y skein")
        self.assert_clean(machine)
        machine.run(INSTALL + NEWER)
        self.assertIn("kept", machine.run("skein volume ls"))
        wait_until(lambda: "running" in machine.run("skein inspect --format '{{.State.Status}}' web"),
                   "the container that restarts always")

    def take_the_place_of_docker(self, machine):
        machine.run(INSTALL + "/root/packages/skein-docker_*.deb")
        daemon = machine.run("cat /run/skein/skeind.pid")
        machine.run("systemctl restart docker")
        self.assertNotEqual(machine.run("cat /run/skein/skeind.pid"), daemon)
        self.assertIn("web", machine.run("docker -H unix:///var/run/docker.sock ps"))
        machine.run("apt-get remove -q -y skein-docker")
        self.assertEqual(machine.run("systemctl is-active skeind"), "active")

    def test_without_systemd_and_in_the_place_of_docker(self):
        machine = self.machine(systemd=False)
        machine.run("rm -f /usr/local/bin/docker")
        machine.run(INSTALL + PACKAGE + " /root/packages/skein-docker_*.deb")
        machine.run("setsid dockerd >/root/log 2>&1 &")
        wait_until(lambda: "Daemon has completed" in machine.run("cat /root/log"), lambda: machine.run("cat /root/log"))
        machine.run("docker load -i %s && docker run -d --name web skein/whoami:1" % IMAGE)
        self.assertIn("web", machine.run("docker ps", DOCKER_HOST="unix:///var/run/docker.sock"))
        machine.run("apt-get remove -q -y skein")
        self.assert_clean(machine)
        machine.run("apt-get purge -q -y skein skein-docker")
        self.assertEqual(machine.run("ls -d /var/lib/skein /usr/bin/docker* 2>/dev/null", status=2), "")


if __name__ == "__main__":
    unittest.main()
