"""Installs the Debian packages on fresh systems without checkout and compiler, then uses, upgrades and removes them.

tools/package/package makes the packages of the build tree that the other tests use.
"""
import shlex
import shutil
import subprocess
import tempfile
import unittest

import shell_image
from debian_machine import Machine, unpack
from installed_skein import INSTALL, SOCKET, InstalledSkeinTest
from lab import wait_until
from packages import made_packages

PACKAGE, NEWER = "/root/packages/skein_*.deb", "/root/newer/skein_*.deb"


def make_packages(folder):
    """Puts those of the build tree into folder/packages, and skein with a higher version into folder/newer."""
    shutil.copytree(made_packages(), folder + "/packages")
    subprocess.run("""set -e
        dpkg-deb -R packages/skein_*.deb unpacked
        sed -i 's/^Version: .*/Version: 99.1/' unpacked/DEBIAN/control
        mkdir newer
        dpkg-deb -b --root-owner-group -Znone unpacked newer
        rm -r unpacked""", shell=True, cwd=folder, check=True, stdout=subprocess.DEVNULL)


class PackageTest(InstalledSkeinTest):
    @classmethod
    def setUpClass(cls):
        cls.root = unpack()
        cls.addClassCleanup(shutil.rmtree, cls.root)
        make_packages(cls.root + "/root")

    def machine(self, systemd):
        machine = Machine(self.root, systemd)
        self.addCleanup(machine.clean)
        return machine

    def test_the_tour_then_an_upgrade_then_removal(self):
        machine = self.machine(systemd=True)
        machine.copy(shutil.which("docker"), "/usr/local/bin/")
        machine.run(INSTALL + PACKAGE)
        self.assertEqual(machine.run("command -v wg && find /boot -name 'vmlinuz*'"), "/usr/bin/wg")
        self.assertEqual(machine.run("systemctl is-active skeind"), "active")
        self.assertEqual(machine.run("systemctl show --value -p TimeoutStartUSec skeind"), "infinity")
        self.assertEqual(machine.run("systemctl show --value -p OOMScoreAdjust skeind"), "-500")
        machine.run("skein-quickstart")
        self.take_the_tour(machine)
        self.read_the_events_by_a_program(machine)
        machine.run("skein-quickstart --stop")
        self.upgrade_beneath_a_container(machine, INSTALL + NEWER)
        self.remove_and_install_again(machine)
        self.take_the_place_of_docker(machine)
        machine.run("mkdir -p /srv/disk/rows '/var/lib/skein/ä disk' && mount -B /srv/disk '/var/lib/skein/ä disk'")
        machine.run("apt-get purge -q -y skein && rmdir /srv/disk/rows")
        self.assert_clean(machine)
        self.assertEqual(machine.run("ls -d /var/lib/skein /etc/skein 2>/dev/null", status=2), "")

    def read_the_events_by_a_program(self, machine):
        """The example of skein-dev, compiled here as on a machine that has the package."""
        with tempfile.TemporaryDirectory(prefix="skein-dev-") as folder:
            subprocess.run("dpkg -x %s/root/packages/skein-dev_*.deb %s" % (self.root, folder), shell=True, check=True)
            example = folder + "/usr/share/doc/skein-dev/example"
            subprocess.run("cmake -S %s -B %s/build -DCMAKE_PREFIX_PATH=%s/usr -DCMAKE_CXX_COMPILER_LAUNCHER=ccache"
                           " && cmake --build %s/build" % (example, folder, folder, folder), shell=True, check=True,
                           stdout=subprocess.DEVNULL)
            machine.copy(folder + "/build/follow")
        self.assertRegex(machine.run("/root/follow", LD_LIBRARY_PATH="/usr/lib/skein"),
                         r"(?m)^\d+ .*service_created .*name: \"web\"")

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

    def test_a_shutdown_stops_containers_and_a_stop_of_the_daemon_does_not(self):
        machine = self.machine(systemd=True)
        machine.copy(shutil.which("docker"), "/usr/local/bin/")
        machine.copy(shell_image.BUSYBOX)
        machine.run(INSTALL + PACKAGE)
        machine.run("mkdir -p /etc/systemd/system/skeind.service.d /srv/notes && "
                    "printf '[Service]\\nTimeoutStopSec=3\\n' >/etc/systemd/system/skeind.service.d/short.conf && "
                    "systemctl daemon-reload")
        slow = "trap '/busybox sleep 6; echo stopped >>/notes/slow; exit 0' USR1; /busybox sleep 600 & wait"
        machine.run("tar -C /root -c busybox | docker import - shell && docker run -d --name slow --stop-signal USR1 "
                    "--restart unless-stopped -v /srv/notes:/notes shell /busybox sh -c " + shlex.quote(slow),
                    DOCKER_HOST=SOCKET)
        state = "skein inspect --format '{{.State.Pid}} {{.State.Status}}' slow"
        before = machine.run(state)
        machine.run("systemctl stop skeind && systemctl restart skeind")
        self.assertEqual(machine.run(state), before)
        machine.run("systemctl --no-block poweroff")
        machine.process.wait(timeout=120)

        machine = self.machine(systemd=True)
        self.assertEqual(machine.run("cat /srv/notes/slow"), "stopped", "its own signal, and more than TimeoutStopSec")
        wait_until(lambda: "running" in machine.run(state), "the container runs again")
        machine.run("docker rm -f slow && rm -r /etc/systemd/system/skeind.service.d && apt-get purge -q -y skein",
                    DOCKER_HOST=SOCKET)

    def test_without_systemd_and_in_the_place_of_docker(self):
        machine = self.machine(systemd=False)
        machine.run("rm -f /usr/local/bin/docker")
        machine.run(INSTALL + PACKAGE + " /root/packages/skein-docker_*.deb")
        machine.run("setsid dockerd >/root/log 2>&1 &")
        wait_until(lambda: "Daemon has completed" in machine.run("cat /root/log"), lambda: machine.run("cat /root/log"))
        machine.run("docker load -i %s && docker run -d --name web skein/whoami:1" % self.image)
        self.assertIn("web", machine.run("docker ps", DOCKER_HOST="unix:///var/run/docker.sock"))
        machine.run("apt-get remove -q -y skein")
        self.assert_clean(machine)
        machine.run("apt-get purge -q -y skein skein-docker")
        self.assertEqual(machine.run("ls -d /var/lib/skein /usr/bin/docker* 2>/dev/null", status=2), "")


if __name__ == "__main__":
    unittest.main()
