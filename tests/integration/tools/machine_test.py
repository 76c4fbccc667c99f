"""`skein machine` as users type it, with real hosts on this computer: the tour, shells, SSH, and what goes wrong."""
import json
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from lab import binary, wait_until
from machine_lab import MachineLab


# Of skeind, which is stopped and has left a mount there.
FILL_DISK = """kill $(cat /run/skein/skeind.pid)
while [ -e /run/skein/skeind.pid ]; do sleep 0.05; done
umount -l /var/lib/skein/containers
mount -t tmpfs -o size=64k tmpfs /var/lib/skein
yes >/var/lib/skein/full 2>/dev/null || true"""


# In the lab's network: no SSH server can be reached.
CUT = """add table inet cut; add chain inet cut out { type filter hook output priority 0; }
add rule inet cut out tcp dport 22 counter reject with tcp reset"""

MISTYPED = {
    "ip hosst": '"hosst" does not exist; did you mean "host"?',
    "create -d virtualbox x": "There are: aliyunecs, generic, local, none",
    "create --generic-ip-address 192.0.2.9 x": "type -d generic",
    "create -d generic --generic-ip-address root@192.0.2.9 x": "without user and port",
    "create --engine-label fast x": "--engine-label needs NAME=value",
    "create " + 65 * "x": "at most 64 characters",
    "mount host": "MACHINE:PATH",
    "rm host": "There was no answer, so nothing was done",
}


class MachineTourTest(unittest.TestCase):
    def setUp(self) -> None:
        self.lab = MachineLab()
        self.addCleanup(self.lab.clean)

    def roles(self) -> list[str]:
        rows = self.lab.docker("node1", "node", "ls", "--format", "{{.Hostname}} {{.Status}} {{.ManagerStatus}}")
        return sorted(row.strip() for row in rows.splitlines())

    def running_on(self) -> list[str]:
        form = "{{.Node}} {{.CurrentState}}"
        rows = self.lab.docker("node1", "service", "ps", "web", "--filter", "desired-state=running", "--format", form)
        return sorted(row.split()[0] for row in rows.splitlines() if " Running" in row)

    def test_three_machines_become_a_swarm_that_survives_the_loss_of_one(self) -> None:
        lab = self.lab
        lab.machine("create", "-d", "local", "--engine-label", "disk=ssd", "-n", "3", "node{}")
        rows = [row.split() for row in lab.machine("ls").splitlines()]
        self.assertEqual(rows[0], "NAME ACTIVE DRIVER STATE URL SWARM DOCKER ERRORS".split())
        self.assertEqual([row[:4] for row in rows[1:]], [["node%d" % n, "-", "local", "Running"] for n in (1, 2, 3)])

        lab.machine("join", "node1", "node2")
        lab.machine("join", "--manager", "node3")
        self.assertEqual(self.roles(), ["node1 Ready Leader", "node2 Ready", "node3 Ready Reachable"])
        self.assertIn("DOCKER_HOST", lab.machine("env", "--shell", "sh", "--swarm", "node1"))
        lab.machine("env", "--shell", "sh", "--swarm", "node2", status=1)
        self.assertIn("node2 is not a manager of a swarm", lab.stderr)
        lab.docker("node1", "load", "--quiet", "--input", binary("whoami.tar"))
        lab.docker("node1", "service", "create", "--quiet", "--no-resolve-image", "--name", "web", "--replicas", "3",
                   "--constraint", "engine.labels.disk==ssd", "--publish", "8080:80", "skein/whoami:1")
        addresses = lab.machine("ip", "node1", "node2", "node3").split()
        for address in addresses:
            self.assertIn("Version: 1", lab.run("curl", "-sS", "--max-time", "5", "http://%s:8080/" % address))

        read_mac = ("ssh", "node2", "ip -br link show eth0 | grep -o '..:..:..:..:..:..'")
        mac = lab.machine(*read_mac)
        lab.machine("kill", "node2")
        self.assertEqual(lab.machine("status", "node2"), "Stopped")
        lab.machine("upgrade", "node2", status=1)
        self.assertIn("Host is not running", lab.stderr)
        wait_until(lambda: len(self.running_on()) == 3 and "node2" not in self.running_on(),
                   lambda: "3 tasks on the others; they are on %s" % self.running_on(), 60)
        lab.machine("start", "node2")
        self.assertEqual(lab.machine(*read_mac), mac)
        wait_until(lambda: "node2 Ready" in self.roles(), lambda: "node2 is back: %s" % self.roles())
        self.assertIn("node3", lab.run(binary("skein"), *lab.machine("config", "node1").split(), "node", "ls"))

        lab.machine("rm", "-f", "node3")
        self.assertEqual(lab.machine("ls", "-q"), "node1\nnode2")
        wait_until(lambda: lab.machine("join", "node2", status=None) is not None and "has no leader" in lab.stderr,
                   lambda: lab.stderr)
        lab.docker("node1", "swarm", "leave", "--force")
        lab.machine("join", "node1", "node2", status=1)
        self.assertIn("it is in another swarm than node1", lab.stderr)


class OneMachineTest(unittest.TestCase):
    """One local machine for all; other machines of these tests are the same host by another name."""

    @classmethod
    def setUpClass(cls) -> None:
        cls.lab = MachineLab()
        cls.addClassCleanup(cls.lab.clean)
        cls.lab.machine("create", "host")
        cls.address = cls.lab.machine("ip", "host")
        cls.key = os.path.join(cls.lab.store, "machines", "host", "id_rsa")

    def generic(self, *flags: str, name: str = "other", **options: Any) -> str:
        self.addCleanup(self.lab.machine, "rm", "-f", name, status=None)
        return self.lab.machine("create", "-d", "generic", "--generic-ip-address", self.address, *flags, name,
                                **options)

    def test_shells_evaluate_env_and_the_docker_client_connects(self) -> None:
        for shell, typed in (("sh", 'eval "$(skein machine env host)"'), ("bash", "eval $(skein machine env host)"),
                             ("fish", "eval (skein machine env host)")):
            said = self.lab.run(shell, "-c", typed + "; docker info --format '{{.Name}}'; skein machine active",
                                SHELL="/bin/" + shell)
            self.assertEqual(said, "host\nhost", shell)
        flags = self.lab.machine("config", "host").replace('"', "").split()
        self.assertEqual(self.lab.run("docker", *flags, "info", "--format", "{{.Name}}"), "host")
        answer = self.lab.run("curl", "-sk", "-w", "%{http_code}", "https://%s:2376/info" % self.address, status=None)
        self.assertEqual(answer, "000")  # none, without a certificate

    def test_commands_and_files_go_there_by_ssh(self) -> None:
        lab = self.lab
        self.assertEqual(lab.machine("ssh", "host", "uname", "-n"), "host")
        self.assertEqual(lab.machine("ssh", "root@host", "id", "-un"), "root")
        self.assertEqual(lab.machine("ssh", "host", "docker", "info", "--format", "{{.Name}}"), "host")
        lab.machine("ssh", "host", "exit 7", status=7)
        path = os.path.join(lab.home, "letter")
        with open(path, "w", encoding="ascii") as file:
            file.write("hello")
        lab.machine("scp", "-q", path, "host:/root/letter")
        lab.machine("scp", "-q", "host:/root/letter", "localhost:" + path + ".back")
        with open(path + ".back", encoding="ascii") as file:
            self.assertEqual(file.read(), "hello")
        with open(path, "a", encoding="ascii") as file:
            file.write(" again")
        lab.machine("scp", "--delta", path, "host:/root/letter")
        self.assertEqual(lab.machine("ssh", "host", "cat /root/letter"), "hello again")

    def test_a_folder_there_is_mounted_here(self) -> None:
        folder = os.path.join(self.lab.home, "mounted")
        os.mkdir(folder)
        self.lab.machine("ssh", "host", "mkdir /srv/notes && echo hello >/srv/notes/today")
        self.lab.machine("mount", "host:/srv/notes", folder)
        self.assertEqual(self.lab.run("cat", folder + "/today"), "hello")
        self.lab.machine("mount", "-u", "host:/srv/notes", folder)
        self.assertEqual(os.listdir(folder), [])
        self.lab.run("env", "PATH=", binary("skein"), "machine", "mount", "-u", "host:/srv/notes", folder, status=1)
        self.assertIn("fusermount3 is not installed; type: apt install fuse3", self.lab.stderr)

    def test_flags_of_the_old_swarm_name_the_command_of_today(self) -> None:
        for flags in (["--swarm", "--swarm-master"], ["--swarm-discovery", "token://1", "--swarm-opt", "a=b"]):
            self.lab.machine("create", *flags, "manager", status=1)
            self.assertIn("skein machine join NODE1 NODE2", self.lab.stderr)
        self.assertEqual(self.lab.machine("ls", "-q"), "host")

    def test_the_stock_client_connects_by_ssh(self) -> None:
        """`docker -H ssh://`, as to any host. Its ssh reads the user's own files, so it gets flags here."""
        folder = os.path.join(self.lab.home, "ssh-with-key")
        os.mkdir(folder)
        with open(os.path.join(folder, "ssh"), "w", encoding="ascii") as file:
            file.write('#!/bin/sh\nexec %s -F none -i %s -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null '
                       '-o LogLevel=ERROR "$@"\n' % (shutil.which("ssh"), self.key))
        os.chmod(os.path.join(folder, "ssh"), 0o755)
        typed = 'PATH=%s:$PATH; exec docker -H ssh://root@%s "$@"' % (folder, self.address)

        def docker(*words: str) -> str:
            return self.lab.run("sh", "-c", typed, "sh", *words)

        self.assertEqual(docker("info", "--format", "{{.Name}}"), "host")
        self.assertIn("Loaded image: skein/whoami:1", docker("load", "--input", binary("whoami.tar")))
        container = docker("run", "--detach", "skein/whoami:1")
        self.assertIn(container, docker("ps", "--quiet", "--no-trunc"))
        docker("rm", "--force", container)

    def test_what_is_known_of_a_machine(self) -> None:
        lab = self.lab
        self.assertEqual(lab.machine("url", "host"), "tcp://%s:2376" % self.address)
        self.assertEqual(lab.machine("inspect", "--format", "{{.DriverName}} {{.Driver.IPAddress}}", "host"),
                         "local " + self.address)
        self.assertEqual(lab.machine("ls", "--filter", "state=stopped", "-q"), "")
        self.assertEqual(lab.machine("ls", "--format", "{{.Name}} {{.State}} {{.Error}}").strip(), "host Running")
        lab.machine("ip", "nobody", status=1)
        self.assertIn('Docker machine "nobody" does not exist', lab.stderr)
        lab.machine("create", "host", status=1)
        self.assertIn('Docker machine "host" already exists', lab.stderr)

    def test_what_people_mistype_is_explained(self) -> None:
        for typed, told in MISTYPED.items():
            self.lab.machine(*typed.split(), status=None)
            self.assertIn(told, self.lab.stderr, typed)
        self.assertEqual(self.lab.machine("ls", "-f", "{{.Name}} {{.DriverName}}"), "host local")

    def test_a_host_that_one_has_becomes_a_machine(self) -> None:
        self.generic("--generic-ssh-key", self.key, "--engine-label", "zone=a")
        said = self.lab.docker("other", "info", "--format", "{{.Name}} {{json .Labels}}")
        self.assertIn('other ["provider=generic","zone=a"', said)
        self.assertEqual(self.lab.machine("ssh", "other", "uname -n"), "other")
        self.lab.machine("stop", "other", status=1)
        self.assertIn("does not support stop", self.lab.stderr)
        self.lab.machine("provision", "host")  # its own settings again
        self.assertEqual(self.lab.docker("host", "info", "--format", "{{.Name}}"), "host")
        self.assertEqual(self.lab.machine("ssh", "host", "uname -n"), "host")

    def test_a_key_with_the_line_ends_of_windows_is_used(self) -> None:
        with open(self.key, encoding="ascii") as key, tempfile.NamedTemporaryFile("w", newline="\r\n") as saved:
            saved.write(key.read().strip())
            saved.flush()
            self.generic("--generic-ssh-key", saved.name, "--generic-keep-hostname")
        self.assertEqual(self.lab.machine("ssh", "other", "uname -n"), "host")
        self.lab.machine("provision", "host")  # its own settings again

    def test_a_full_disk_is_named_when_skeind_does_not_start(self) -> None:
        self.lab.machine("ssh", "host", FILL_DISK)
        self.lab.machine("provision", "host", status=1)
        for words in ("Starting skeind: ", "No space left on device", "the disk at /var/lib/skein has only 0 KB free",
                      "skein machine ssh host tail ", "To continue from there, repeat the command"):
            self.assertIn(words, self.lab.stderr)
        self.lab.machine("ssh", "host", "umount /var/lib/skein")
        self.lab.machine("provision", "host")
        self.assertEqual(self.lab.docker("host", "info", "--format", "{{.Name}}"), "host")

    def test_provisioning_waits_for_a_network_that_was_lost(self) -> None:
        def refused() -> int:
            return int(re.findall(r"packets (\d+)", self.lab.run("nft", "list table inet cut"))[0])

        self.lab.run("nft", CUT)
        with ThreadPoolExecutor(1) as pool:
            provisioning = pool.submit(self.lab.machine, "provision", "host")
            try:
                wait_until(lambda: refused() >= 4 or provisioning.done(), "several attempts to connect", 60)
            finally:
                self.lab.run("nft", "delete table inet cut")
        self.assertIn("Waiting for SSH", provisioning.result())
        self.assertEqual(self.lab.docker("host", "info", "--format", "{{.Name}}"), "host")

    def test_a_restarted_machine_serves_its_docker_client_again(self) -> None:
        engine = self.lab.docker("host", "info", "--format", "{{.ID}}")
        self.lab.machine("restart", "host")
        self.assertEqual(self.lab.machine("status", "host"), "Running")
        self.assertEqual(self.lab.docker("host", "info", "--format", "{{.ID}}"), engine)

    def test_wrong_keys_are_told_before_anything_is_made(self) -> None:
        wrong = os.path.join(self.lab.home, "wrong")
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", wrong], check=True)
        self.generic("--generic-ssh-key", wrong, status=3)
        self.assertIn("does not accept the SSH key", self.lab.stderr)
        self.assertNotIn("other", self.lab.machine("ls", "-q"))

    def test_a_changed_host_key_is_refused(self) -> None:
        known = os.path.join(self.lab.store, "machines", "host", "known_hosts")
        shutil.copy(known, known + ".kept")
        self.addCleanup(os.replace, known + ".kept", known)
        with open(wrong_key(self.lab.home), encoding="ascii") as file:
            kind, key = file.read().split()[:2]
        with open(known, "w", encoding="ascii") as file:
            file.write("host %s %s\n" % (kind, key))
        self.lab.machine("provision", "host", status=1)
        self.assertIn("is not the one of the first contact", self.lab.stderr)
        self.lab.machine("ssh", "host", "true", status=255)

    def test_certificates_are_renewed_while_containers_run(self) -> None:
        lab = self.lab
        lab.docker("host", "load", "--quiet", "--input", binary("whoami.tar"))
        container = lab.docker("host", "run", "--detach", "skein/whoami:1")
        began = lab.docker("host", "inspect", "--format", "{{.State.StartedAt}}", container)
        old = lab.run("cat", os.path.join(lab.store, "machines", "host", "server.pem"))
        lab.machine("regenerate-certs", "host", typed="n\n")
        self.assertEqual(lab.run("cat", os.path.join(lab.store, "machines", "host", "server.pem")), old)
        lab.machine("regenerate-certs", "--client-certs", "host", typed="y\n")
        self.assertNotEqual(lab.run("cat", os.path.join(lab.store, "machines", "host", "server.pem")), old)
        self.assertEqual(lab.docker("host", "inspect", "--format", "{{.State.StartedAt}}", container), began)
        lab.docker("host", "rm", "--force", container)

    def test_the_store_can_be_moved(self) -> None:
        moved = self.lab.home + "/moved"
        shutil.copytree(self.lab.store, moved, ignore=shutil.ignore_patterns("disk"))
        said = self.lab.run("sh", "-c", 'eval "$(skein machine -s %s env --shell sh host)"; docker info --format '
                            '"{{.Name}}"; skein machine -s %s ssh host uname -n' % (moved, moved))
        self.assertEqual(said, "host\nhost")
        with open(self.lab.store + "/machines/host/config.json", encoding="utf-8") as file:
            text = file.read()
        self.assertNotIn(self.lab.home, text)
        self.assertEqual(json.loads(text)["Driver"]["SSHKeyPath"], "machines/host/id_rsa")

    def test_a_machine_of_docker_machine_can_be_used(self) -> None:
        """Its record has the absolute paths of another computer, and a driver that is not here."""
        lab, folder, there = self.lab, self.lab.store + "/machines/old", "/home/ana/.docker/machine"
        shutil.copytree(self.lab.store + "/machines/host", folder, ignore=shutil.ignore_patterns("disk", "known_hosts"))
        self.addCleanup(shutil.rmtree, folder, ignore_errors=True)
        driver = {"IPAddress": self.address, "MachineName": "old", "SSHUser": "root", "SSHPort": 22,
                  "SSHKeyPath": there + "/machines/old/id_rsa", "StorePath": there,
                  "SwarmMaster": False, "SwarmHost": "", "SwarmDiscovery": "", "VBoxManager": {}, "CPU": 1}
        with open(folder + "/config.json", "w", encoding="ascii") as file:
            json.dump({"ConfigVersion": 3, "Driver": driver, "DriverName": "virtualbox", "Name": "old",
                       "HostOptions": {"EngineOptions": {"Labels": None}, "AuthOptions": {"CertDir": there}}}, file)
        form = "{{.Name}} {{.State}}{{.Error}}"
        self.assertEqual(lab.machine("ls", "--filter", "driver=virtualbox", "--format", form), "old Running")
        self.assertEqual(lab.machine("ssh", "old", "uname -n"), "host")
        self.assertEqual(lab.docker("old", "info", "--format", "{{.Name}}"), "host")
        self.assertEqual(lab.machine("version", "old"), lab.machine("version"))
        for command in ("stop", "rm -f"):
            lab.machine(*command.split(), "old", status=1)
            self.assertIn("Skein has no driver virtualbox", lab.stderr)
        lab.machine("rm", "-f", "--forget", "old")
        self.assertNotIn("old", lab.machine("ls", "-q"))


class ExportTest(unittest.TestCase):
    def test_an_exported_machine_opens_no_other_one(self) -> None:
        """Both hosts accept the same SSH key, as with `--generic-ssh-key ~/.ssh/id_rsa`."""
        lab = self.enterContext(MachineLab())
        lab.machine("create", "one", "two")
        key, guest = os.path.join(lab.store, "machines", "one", "id_rsa"), os.path.join(lab.home, "guest")
        with open(key + ".pub", encoding="ascii") as file:
            lab.machine("ssh", "two", "echo '%s' >>.ssh/authorized_keys" % file.read().strip())
        lab.machine("create", "-d", "generic", "--generic-ip-address", lab.machine("ip", "one"), "--generic-ssh-key",
                    key, "shared")
        lab.machine("-s", guest, "import", typed=lab.machine("export", "shared"))
        own = os.path.join(guest, "machines", "shared")

        def opens(folder: str, name: str, pair: tuple[str, str] = ("cert.pem", "key.pem")) -> tuple[bool, bool]:
            address = lab.machine("ip", name)
            engine = lab.run("curl", "-sk", "--cert", folder + "/" + pair[0], "--key", folder + "/" + pair[1],
                             "https://%s:2376/_ping" % address, status=None)
            login = lab.run("ssh", "-F", "none", "-i", folder + "/id_rsa", "-oIdentitiesOnly=yes", "-oBatchMode=yes",
                            "-oStrictHostKeyChecking=no", "-oUserKnownHostsFile=/dev/null", "root@" + address,
                            "echo in", status=None)
            return engine == "OK", login == "in"
        self.assertEqual(opens(os.path.join(lab.store, "machines", "shared"), "two"), (True, True))
        self.assertEqual(opens(own, "one"), (True, True))
        self.assertEqual(opens(own, "two"), (False, False))
        self.assertEqual(opens(own, "two", ("server.pem", "server-key.pem")), (False, False))
        lab.machine("regenerate-certs", "-f", "shared")
        lab.machine("-s", guest, "provision", "shared")
        self.assertEqual(lab.machine("-s", guest, "ls", "--format", "{{.State}}{{.Error}}"), "Running")
        self.assertEqual(lab.docker("shared", "info", "--format", "{{.Name}}"), "shared")
        self.assertEqual(lab.run("docker", "--tlsverify", "-H", lab.machine("url", "shared"), "info", "--format",
                                 "{{.Name}}", DOCKER_CERT_PATH=own), "shared")


def wrong_key(folder: str) -> str:
    """-> path of the public half of a new key"""
    path = os.path.join(folder, "wrong-host")
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", path], check=True)
    return path + ".pub"


class ContinuedCreateTest(unittest.TestCase):
    def test_a_create_that_fails_half_way_is_continued(self) -> None:
        with MachineLab() as lab:
            lab.machine("create", "--engine-opt", "no-such-flag=1", "host", status=1)
            self.assertIn("Writing certificates and settings: ", lab.stderr)
            self.assertIn("no-such-flag", lab.stderr)
            self.assertTrue(re.search("host .* Running .* not finished", lab.machine("ls")))
            address = lab.machine("ip", "host")
            lab.machine("kill", "host")
            said = lab.machine("create", "host")
            self.assertNotIn("Creating machine", said)
            self.assertEqual(lab.machine("ip", "host"), address)
            os.truncate(lab.store + "/machines/host/ready", 0)  # as after a start that was killed
            self.assertEqual(lab.machine("status", "host"), "Stopped")
            lab.machine("start", "host")
            self.assertEqual(lab.docker("host", "info", "--format", "{{.Name}}"), "host")


class InstallTest(unittest.TestCase):
    """A host without Skein gets it: the programs that run here, or a package."""

    def setUp(self) -> None:
        self.lab = MachineLab()
        self.addCleanup(self.lab.clean)
        self.lab.machine("create", "host")

    def forget_programs(self) -> None:
        self.lab.machine("ssh", "host", "kill $(cat /run/skein/skeind.pid); umount -l /run/programs; "
                         "rm -rf /run/programs; rm -f /usr/local/bin/skein /usr/local/bin/skeind; ! command -v skeind")

    def package(self) -> str:
        """-> a package of the programs, as apt takes it"""
        root = os.path.join(self.lab.home, "package")
        os.makedirs(root + "/DEBIAN")
        os.makedirs(root + "/usr/bin")
        for name in ("skein", "skeind"):
            shutil.copy(binary(name), root + "/usr/bin/" + name)
        with open(root + "/DEBIAN/control", "w", encoding="ascii") as file:
            file.write("Package: skein\nVersion: 0.1.0\nArchitecture: all\nMaintainer: nobody <nobody@localhost>\n"
                       "Description: programs of a test\n")
        subprocess.run(["dpkg-deb", "-Znone", "--build", root, root + ".deb"], check=True, stdout=subprocess.DEVNULL)
        return root + ".deb"

    def test_programs_or_a_package_are_installed(self) -> None:
        address, key = self.lab.machine("ip", "host"), self.lab.store + "/machines/host/id_rsa"
        package = self.package()
        skein = package.removesuffix(".deb") + "/usr/bin/skein"  # the build tree may have a package
        for name, flags in (("copied", []), ("packed", ["--engine-package", package])):
            self.forget_programs()
            self.lab.run(skein, "machine", "create", "-d", "generic", "--generic-ip-address", address,
                         "--generic-ssh-key", key, "--generic-keep-hostname", *flags, name)
            self.assertEqual(self.lab.docker(name, "info", "--format", "{{.Name}}"), name)
            self.assertEqual(self.lab.machine("ssh", name, "uname -n"), "host")
            found = self.lab.machine("ssh", name, "command -v skeind; dpkg-query -W skein 2>/dev/null || true")
            wanted = ["/usr/bin/skeind", "skein", "0.1.0"] if flags else ["/usr/local/bin/skeind"]
            self.assertEqual(found.split(), wanted)


if __name__ == "__main__":
    unittest.main()
