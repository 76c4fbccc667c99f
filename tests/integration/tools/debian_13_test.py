"""Builds, packages, installs and uses Skein on a fresh Debian 13, with the commands of docs/user/install.md.

The build tree and the compiler's cache stay in debian-13 of this build tree, so only the first run compiles everything.
GCC and CMake are those of this machine, because Debian's are too old.
"""
import os
import shutil
import subprocess
import unittest

from debian_machine import Machine, unpack
from installed_skein import INSTALL, SOCKET, InstalledSkeinTest
from lab import BUILD, REPOSITORY

KEPT = BUILD + "/debian-13"
PACKAGE = "/work/build/packages/skein_*.deb"
BUILD_SECONDS = 6000


def toolchain_folders():
    """-> where GCC and CMake are installed"""
    libgcc = subprocess.check_output(["g++", "-print-libgcc-file-name"], text=True)  # lib/gcc/TARGET/VERSION/libgcc.a
    return [os.path.realpath(libgcc).split("/lib/gcc/")[0], os.path.realpath(shutil.which("cmake")).split("/bin/")[0]]


class Debian13Test(InstalledSkeinTest):
    def test_build_install_tour_upgrade_and_removal(self):
        root = unpack("debian-13-build")
        self.addCleanup(shutil.rmtree, root)
        os.makedirs(KEPT, exist_ok=True)
        shared = [("ro", "/src", REPOSITORY), ("rw", "/work", KEPT), *(("ro", at, at) for at in toolchain_folders())]
        machine = Machine(root, systemd=True, only_cgroup2=True, shared=shared)
        self.addCleanup(machine.clean)
        self.build(machine)
        machine.run(INSTALL + PACKAGE, timeout=300)
        self.assertEqual(machine.run("systemctl is-active skeind"), "active")
        self.assertEqual(machine.run("docker info --format {{.CgroupVersion}}", DOCKER_HOST=SOCKET), "2")
        machine.run("skein-quickstart")
        self.take_the_tour(machine)
        machine.run("skein-quickstart --stop")
        self.use_each_helper_program(machine)
        self.ask_for_a_limit(machine)
        self.load_the_library_of_nats(machine)
        self.upgrade_beneath_a_container(machine, INSTALL + "--reinstall " + PACKAGE)
        machine.run("apt-get purge -q -y skein")
        self.assert_clean(machine)
        self.start_from_the_clone(machine)

    def build(self, machine):
        machine.run("echo force-unsafe-io >/etc/dpkg/dpkg.cfg.d/quick; "
                    "echo 'Acquire::Retries 0;' >/etc/apt/apt.conf.d/offline")
        self.assertIn("needs GCC 16", machine.run("/src/tools/install-deps build run", status=1))
        for name in ("cc", "c++", "g++", "cmake", "cpack"):
            shutil.copy(shutil.which(name), machine.root + "/usr/local/bin", follow_symlinks=False)
        machine.run("/src/tools/install-deps build run", timeout=900)
        machine.run("/src/tools/package/package /work/build", timeout=BUILD_SECONDS, CCACHE_DIR="/work/ccache",
                    SKEIN_WHOLE_BATCHES="yes")

    def ask_for_a_limit(self, machine):
        """It is set, or the user is told that it is not."""
        said = machine.run("docker run -d --name limited -m 64m skein/whoami:1", status=None, DOCKER_HOST=SOCKET)
        if "memory" in machine.run("cat /sys/fs/cgroup/cgroup.controllers"):
            self.assertEqual(machine.run("cat /sys/fs/cgroup/skein/*/memory.max"), str(64 << 20))
        else:
            self.assertIn("memory", said)
            self.assertIn("No memory limit support", machine.run("docker info", DOCKER_HOST=SOCKET))
        machine.run("docker rm -f limited", DOCKER_HOST=SOCKET)

    def load_the_library_of_nats(self, machine):
        """The name of its file has the minor version. Nothing listens on the port."""
        machine.run("docker swarm init --advertise-addr 127.0.0.1", DOCKER_HOST=SOCKET)
        said = machine.run("timeout 3 skein log ship --once --cursor /tmp/cursor nats://127.0.0.1:4222/a", status=None)
        self.assertIn("No server available", said)
        machine.run("docker swarm leave --force", DOCKER_HOST=SOCKET)

    def start_from_the_clone(self, machine):
        said = machine.run("/src/tools/quickstart --no-build", timeout=300, SKEIN_BUILD="/work/build")
        self.assertIn("Skein is running", said)
        machine.run("/src/tools/quickstart --stop", SKEIN_BUILD="/work/build")
        self.assert_clean(machine)


if __name__ == "__main__":
    unittest.main()
