"""Installs the archive on fresh systems that have systemd and nftables and nothing else that Skein needs, then uses,
upgrades and removes it. `skein machine` sends it to a host that the Debian package does not fit.
"""
import glob
import os
import shutil
import subprocess
import tempfile
import unittest

import certificates
from debian_host import DebianHost
from debian_machine import Machine, release_of, root_file, unpack
from installed_skein import INSTALL, SOCKET, InstalledSkeinTest
from lab import REPOSITORY, binary, wait_until
from machine_lab import MachineLab
from packages import made_archive, made_packages

TOP = "/usr/local/lib/skein"
PLAIN_PATH = "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
TOOLS_PATH = PLAIN_PATH + ":/root/first/libexec/skein"  # the test's own commands need curl, ip and ps
PORTABLE_DOCKER = "/opt/skein-test-clients/bin/docker"  # Debian's own needs a glibc that Debian 11 does not have
FEDORAS_AUTHORITIES = "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"
REGISTRY = """version: 0.1
storage: {filesystem: {rootdirectory: FOLDER/storage}}
http: {addr: "192.0.2.9:5000", tls: {certificate: FOLDER/server/cert.pem, key: FOLDER/server/key.pem}}
"""
LOCAL_FILES = "find /usr/local /etc/systemd/system ! -type d | sort"


def newer_archive(folder: str) -> str:
    """-> an archive of the same programs with a higher version"""
    subprocess.run("""set -e
        dpkg-deb -R "$PACKAGES"/skein_*.deb unpacked
        sed -i 's/^Version: .*/Version: 99.1/' unpacked/DEBIAN/control
        dpkg-deb -b -Znone unpacked newer.deb
        "$REPOSITORY/tools/package/archive/make-archive" newer.deb .
        rm -r unpacked newer.deb""", shell=True, cwd=folder, check=True, stdout=subprocess.DEVNULL,
                   env=dict(os.environ, PACKAGES=made_packages(), REPOSITORY=REPOSITORY))
    return glob.glob(folder + "/*.tar.gz")[0]


class ArchiveTest(InstalledSkeinTest):
    image = "/usr/local/share/skein/whoami.tar"

    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory(prefix="skein-archives-")
        cls.addClassCleanup(folder.cleanup)
        cls.archives = {"first": made_archive(), "newer": newer_archive(folder.name)}

    def machine(self, system):
        root = unpack(system)
        self.addCleanup(shutil.rmtree, root)
        for name, archive in self.archives.items():
            os.mkdir(root + "/root/" + name)
            subprocess.run(["tar", "-C", root + "/root/" + name, "--strip-components=1", "-xf", archive], check=True)
        machine = Machine(root, systemd=True)
        self.addCleanup(machine.clean)
        return machine

    def test_debian_11_with_the_glibc_of_the_archive(self):
        if not os.path.exists(root_file("debian-11-bare")):
            self.skipTest("tools/install-deps could not get Debian 11")
        self.install_use_upgrade_remove(self.machine("debian-11-bare"))

    def test_debian_12(self):
        self.install_use_upgrade_remove(self.machine("debian-12-bare"))

    def test_debian_13(self):
        self.install_use_upgrade_remove(self.machine("debian-13-bare"))

    def install_use_upgrade_remove(self, machine):
        machine.copy(shutil.which("docker"), "/usr/bin/")
        if "Docker version" not in machine.run("docker --version", status=None):
            machine.copy(PORTABLE_DOCKER, "/usr/bin/")
        self.assertIn("install the package nftables", machine.run("/root/first/install", status=1))
        machine.run(INSTALL + "--no-install-recommends nftables")
        self.assertEqual(machine.run("command -v crun conmon catatonit ps ip curl", status=1), "")
        before = machine.run(LOCAL_FILES)
        self.assertNotIn("VXLAN", machine.run("/root/first/install"))  # the doctor finds ip
        self.assertEqual(machine.run("systemctl is-active skeind; systemctl is-enabled skeind skeind.socket").split(),
                         ["active", "enabled", "enabled"])
        self.check_libraries(machine)
        machine.run("skein-quickstart")
        self.take_the_tour(machine, PATH=PLAIN_PATH + ":" + TOP + "/current/libexec/skein")  # it has curl
        machine.run("skein-quickstart --stop")
        self.use_each_helper_program(machine)
        self.pull_by_name(machine)
        self.upgrade(machine)
        self.uninstall(machine, before)

    def check_libraries(self, machine):
        """The daemon has nothing of the system but its glibc, and that only if it is new enough."""
        maps = machine.run("cat /proc/$(cat /run/skein/skeind.pid)/maps")
        foreign = {line.split("/")[-1] for line in maps.splitlines() if ".so" in line and TOP not in line}
        self.assertLessEqual({name for name in foreign if not name.startswith("libnss_")},
                             set(os.listdir(machine.root + "/root/first/glibc")))
        self.assertEqual("libc.so.6" in foreign, release_of(machine.root) >= release_of(""))

    def pull_by_name(self, machine):
        """By /etc/hosts and TLS. The address is not 127.0.0.1, where certificates are not checked."""
        def docker(words, status=0):
            return machine.run("docker " + words, status=status, DOCKER_HOST=SOCKET)
        self.start_registry(machine)
        name = "registry.test:5000/whoami:1"
        machine.run("echo 192.0.2.9 registry.test >>/etc/hosts")
        docker("tag skein/whoami:1 " + name)
        self.assertIn("install the package ca-certificates", docker("push " + name, status=1))
        machine.run("install -D /root/ca.pem " + FEDORAS_AUTHORITIES)
        docker("push " + name)
        docker("rmi -f with-text skein/whoami:1 skein/whoami:2 " + name)
        self.assertIn("Downloaded newer image", docker("pull " + name))

    def start_registry(self, machine):
        """This machine's program, in the network of the other."""
        folder = tempfile.TemporaryDirectory(prefix="skein-registry-")
        self.addCleanup(folder.cleanup)
        certificates.make(folder.name, "192.0.2.9,DNS:registry.test")
        machine.copy(folder.name + "/ca.pem")
        with open(folder.name + "/config.yml", "w", encoding="utf-8") as file:
            file.write(REGISTRY.replace("FOLDER", folder.name))
        inside = ["nsenter", "--target", str(machine.first), "--net"]
        subprocess.run(inside + ["ip", "addr", "add", "192.0.2.9/32", "dev", "lo"], check=True)
        server = subprocess.Popen(inside + ["docker-registry", "serve", folder.name + "/config.yml"],
                                  stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(lambda: (server.kill(), server.wait()))
        wait_until(lambda: subprocess.run(inside + ["curl", "-sk", "https://192.0.2.9:5000/v2/"], check=False,
                                          stdout=subprocess.DEVNULL).returncode == 0, "the registry")

    def upgrade(self, machine):
        """The first release stays until its last program has ended."""
        self.upgrade_beneath_a_container(machine, "/root/newer/install")
        self.assertIn(TOP + "/99.1-", machine.run("readlink /proc/$(cat /run/skein/skeind.pid)/exe"))
        self.assertEqual(len(machine.run("ls -d %s/[0-9]*" % TOP).split()), 2)
        machine.run("skein stop web && skein start web")

        def first_is_removed():
            machine.run("/root/newer/install --no-start")
            return len(machine.run("ls -d %s/[0-9]*" % TOP).split()) == 1
        wait_until(first_is_removed, "the removal of the first release")

    def uninstall(self, machine, files_before):
        machine.run("skein-uninstall")
        self.assert_uninstalled(machine, files_before)
        machine.run("/root/first/install")
        self.assertIn("kept", machine.run("skein volume ls"))
        wait_until(lambda: "running" in machine.run("skein inspect --format '{{.State.Status}}' web"),
                   "the container that restarts always")
        machine.run("mkdir -p /srv/disk/rows '/var/lib/skein/ä disk' && mount -B /srv/disk '/var/lib/skein/ä disk'")
        machine.run("skein-uninstall --purge && rmdir /srv/disk/rows")
        self.assertEqual(machine.run("ls -d /var/lib/skein* /etc/skein 2>/dev/null", status=2), "")
        self.assert_uninstalled(machine, files_before)

    def assert_uninstalled(self, machine, files_before):
        self.assertEqual(machine.run(LOCAL_FILES), files_before)
        machine.run("/root/first/install --no-start")  # for its ps and ip; it starts nothing
        self.assert_clean(machine, PATH=TOOLS_PATH)
        machine.run("skein-uninstall")

    def test_the_package_and_the_archive_refuse_each_other(self):
        machine = self.machine("debian-root")
        machine.copy(glob.glob(made_packages() + "/skein_*.deb")[0], "/root/skein.deb")
        machine.run(INSTALL + "--no-install-recommends /root/skein.deb", timeout=300)
        machine.run("skein volume create kept")
        self.assertIn("apt remove skein", machine.run("/root/first/install", status=1))
        machine.run("apt-get remove -q -y skein && /root/first/install")
        self.assertIn("kept", machine.run("skein volume ls"))
        self.assertIn("skein-uninstall", machine.run(INSTALL + "--no-install-recommends /root/skein.deb", status=100))
        self.assertIn("kept", machine.run("skein volume ls"))
        machine.run("skein-uninstall && " + INSTALL + "--no-install-recommends /root/skein.deb")
        self.assertIn("kept", machine.run("skein volume ls"))
        machine.run("apt-get remove -q -y skein && /root/first/install && apt-get purge -q -y skein")
        machine.run("systemctl restart skeind")
        self.assertIn("kept", machine.run("skein volume ls"))

    def test_a_failed_installation_changes_nothing(self):
        machine = self.machine("debian-12-bare")
        machine.run(INSTALL + "--no-install-recommends nftables")
        machine.run("mkdir {0} && mount -t tmpfs -o size=20m tmpfs {0}".format(TOP))
        self.assertIn("No space left", machine.run("/root/first/install", status=1))
        self.assertEqual(machine.run("ls -A {0}; umount {0}".format(TOP)), "")
        machine.run("/root/first/install")
        state = "cat /run/skein/skeind.pid; readlink %s/current" % TOP
        before = machine.run(state)
        machine.run("echo '{\"no-such-key\": 1}' >/etc/skein/skeind.json")
        self.assertIn("no-such-key", machine.run("/root/newer/install", status=1))
        self.assertIn("this archive is for", machine.run("setarch linux32 /root/newer/install", status=1))
        self.assertEqual(machine.run(state), before)


class MachineTest(unittest.TestCase):
    def test_a_host_with_another_system_gets_the_archive(self):
        made_archive()
        lab = MachineLab()
        self.addCleanup(lab.clean)
        host = DebianHost(lab, "debian-12-bare" if release_of("") == 13 else "debian-13-bare")
        self.addCleanup(host.clean)
        host.let_user_be_root()
        host.create(timeout=300)
        self.assertIn(TOP, host.machine.run("readlink /proc/$(cat /run/skein/skeind.pid)/exe"))
        lab.docker("host", "load", "--quiet", "--input", binary("whoami.tar"))
        lab.docker("host", "run", "--detach", "--name", "web", "skein/whoami:1")
        self.pass_it_on(lab, host)
        self.assertIn("web", lab.docker("host", "ps", "--filter", "status=running"))

    def pass_it_on(self, lab, host):
        """An installed archive is packed again for other hosts. That one is then sent by name."""
        host.machine.copy(REPOSITORY + "/tools/skein/machine/provision/pack_installed.sh", "/root/pack.sh")
        packed = host.machine.run("sh /root/pack.sh /root/cache $(readlink -f /usr/local/bin/skeind)")
        lab.machine("rm", "-y", "host")
        host.machine.run("systemctl stop skeind.socket skeind && mv {0} {0}.old".format(TOP))
        host.create("--engine-package", host.root + packed, timeout=300)
        self.assertEqual(host.machine.run("readlink %s/current" % TOP),
                         host.machine.run("readlink %s.old/current" % TOP))


if __name__ == "__main__":
    unittest.main()
