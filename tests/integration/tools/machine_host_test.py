"""`skein machine` with a fresh Debian that has systemd: each step of `create` fails once and is continued, then the
host is used, changed and exported.
"""
import glob
import os
import shutil
import subprocess
import sys
import tempfile
import unittest

from debian_host import USER, DebianHost
from lab import binary, wait_until
from machine_lab import MachineLab
from packages import made_packages

UPLOADS = "/var/cache/skein-machine"
DROP_INS = "/etc/systemd/system/skeind.service.d"
CUT_CONNECTIONS = ("add table inet cut; add chain inet cut in { type filter hook input priority 0; }; "
                   "add rule inet cut in tcp dport 22 reject with tcp reset")
# In the place of skeind: the connection is lost while it checks the settings.
CUTTING_SKEIND = """#!/bin/sh
[ "$1" != --validate ] || { nft '%s'; sleep 2; }
exec skeind.kept "$@"
""" % CUT_CONNECTIONS
SCRIPTS = {
    "failing.sh": "echo 'E: the mirror has no such file'; exit 3",
    "cutting.sh": "ip link set eth0 down; sleep 25",  # longer than it takes to be noticed
    "install.sh": """set -e
cd /tmp
curl -fsSO URLskein.deb
apt-get install -q -y ./skein.deb
echo by the script >/root/installed
"""}


class DebianHostTest(unittest.TestCase):
    """The methods that begin with a letter are parts of the one test: another host for each would take long."""

    def setUp(self) -> None:
        made_packages()
        self.lab = MachineLab()
        self.addCleanup(self.lab.clean)
        self.host = DebianHost(self.lab)
        self.addCleanup(self.host.clean)

    def refused(self, *words: str, flags: tuple[str, ...] = (), status: int = 1, **variables: str) -> None:
        self.host.create(*flags, status=status, **variables)
        for each in words:
            self.assertIn(each, self.lab.stderr)

    def test_a_fresh_host_becomes_a_node(self) -> None:
        self.refused("the user admin needs sudo without a password", status=3)
        self.assertEqual(self.lab.machine("ls", "-q"), "")
        self.host.let_user_be_root()
        self.fail_and_continue()
        self.install_by_url()
        self.lose_connection_while_configuring()
        self.fail_to_start()
        self.use()
        self.change()
        self.hand_over()

    def fail_and_continue(self) -> None:
        run = self.host.machine.run
        run("mkdir -p {0} && mount -t tmpfs -o size=1m tmpfs {0}".format(UPLOADS))
        self.refused("Installing Skein: ", "No space left on device")
        run("umount " + UPLOADS)

        keys = "/home/%s/.ssh/authorized_keys" % USER
        run("mv %s /root/" % keys)
        self.refused("Installing Skein: ", "does not accept the SSH key")
        run("mv /root/authorized_keys " + keys)

        run("mv /etc/ssh /etc/ssh.kept && cp -a /etc/ssh.kept /etc/ssh && rm /etc/ssh/ssh_host_* && ssh-keygen -A && "
            "systemctl restart ssh")
        self.refused("Installing Skein: ", "is not the one of the first contact")
        run("rm -r /etc/ssh && mv /etc/ssh.kept /etc/ssh && systemctl restart ssh")

    def install_by_url(self) -> None:
        """By the user's own script, which a web server has."""
        unreachable = "http://%s.1:8001/install.sh" % self.host.network
        self.refused("Installing Skein: cannot download %s: Failed to connect" % unreachable,
                     flags=("--engine-install-url", unreachable))
        with WebServer(self.lab, self.host.network + ".1", SCRIPTS) as url:
            self.refused("Installing Skein: cannot download ", "The requested URL returned error: 404",
                         "To continue from there, repeat the command", MACHINE_DOCKER_INSTALL_URL=url + "none.sh")
            self.refused("Installing Skein: the script ", " failed with status 3\n", "E: the mirror has no such file",
                         MACHINE_DOCKER_INSTALL_URL=url + "failing.sh")
            self.refused("Installing Skein: ", "the connection to ", " was lost",
                         MACHINE_DOCKER_INSTALL_URL=url + "cutting.sh")
            self.host.machine.run("ip link set eth0 up")
            self.host.wait_for_ssh()  # until then, connections fail with "No route to host"
            self.refused("Writing certificates and settings: ", "no-such-flag",
                         flags=("--engine-opt", "no-such-flag=1"), MACHINE_DOCKER_INSTALL_URL=url + "install.sh")
        self.assertEqual(self.host.machine.run("cat /root/installed"), "by the script")

    def lose_connection_while_configuring(self) -> None:
        run = self.host.machine.run
        run("mv /usr/bin/skeind /usr/bin/skeind.kept")
        with open(self.host.root + "/usr/bin/skeind", "w", encoding="ascii") as file:
            file.write(CUTTING_SKEIND)
        run("chmod 755 /usr/bin/skeind")
        self.refused("Writing certificates and settings: ", "the connection to ", " was lost")
        run("mv /usr/bin/skeind.kept /usr/bin/skeind && nft delete table inet cut")

    def fail_to_start(self) -> None:
        run = self.host.machine.run
        run("/usr/sbin/sshd -p 2376 -o PidFile=/run/other.pid")
        self.refused("Starting skeind: ", "Address already in use", "port 2376 is in use by sshd",
                     "skein machine ssh host sudo journalctl -u skeind", "To continue from there, repeat the command")
        run("kill $(cat /run/other.pid)")

        run("mkdir -p " + DROP_INS)
        with open(self.host.root + DROP_INS + "/cut.conf", "w", encoding="ascii") as file:
            file.write("[Service]\nExecStartPre=nft '%s'\n" % CUT_CONNECTIONS)
        self.refused("Starting skeind: ", "the connection to ", " was lost")
        run("rm %s/cut.conf && nft delete table inet cut" % DROP_INS)

        said = self.host.create("--engine-label", "disk=ssd", "--engine-registry-mirror", "https://mirror.example.com")
        self.assertNotIn("Installing Skein", said)

    def use(self) -> None:
        lab, run = self.lab, self.host.machine.run
        self.assertIn("/usr/bin/skeind", run("command -v skeind"))
        self.assertEqual(run("systemctl is-enabled skeind.service skeind.socket"), "enabled\nenabled")
        self.assertIn('host ["provider=generic","disk=ssd",',
                      lab.docker("host", "info", "--format", "{{.Name}} {{json .Labels}}"))
        self.assertIn("https://mirror.example.com", lab.docker("host", "info"))
        self.assertEqual(run("uname -n; cat /etc/hostname; getent hosts host"), "host\nhost\n127.0.1.1       host")
        lab.docker("host", "load", "--quiet", "--input", binary("whoami.tar"))
        lab.docker("host", "run", "--detach", "--name", "web", "--restart", "always", "skein/whoami:1")
        self.assertIn("web", lab.machine("ssh", "host", "sudo skein ps"))
        ping = "curl -s --unix-socket /run/skein/docker.sock http://localhost/_ping"
        self.assertEqual(lab.machine("ssh", "host", ping), "OK")  # its user is in the group docker

    def change(self) -> None:
        """New certificates are used without a restart, of the daemon or of a container."""
        run, served = self.host.machine.run, "curl -skv https://127.0.0.1:2376/ 2>&1 | grep 'expire date'"
        before, daemon = run(served), run("cat /run/skein/skeind.pid")
        run("sleep 1")  # the date has seconds
        self.lab.machine("regenerate-certs", "-f", "host")
        self.assertNotEqual(run(served), before)
        self.assertEqual(run("cat /run/skein/skeind.pid"), daemon)
        self.assertIn("web", self.lab.docker("host", "ps", "--filter", "status=running"))

    def hand_over(self) -> None:
        """Both computers can use and maintain the machine."""
        self.hand_over_without_the_ca_key()
        file, there = os.path.join(self.lab.home, "machines.json"), os.path.join(self.lab.home, "there")
        self.lab.machine("export", "--with-ca-key", "--output", file, "host")
        self.assertEqual(os.stat(file).st_mode & 0o777, 0o600)
        self.lab.machine("-s", there, "import", file)
        self.lab.machine("-s", there, "regenerate-certs", "-f", "host")
        self.assertEqual(self.lab.machine("-s", there, "ssh", "host", "id -un"), USER)
        self.assertEqual(self.lab.machine("-s", there, "ls", "--format", "{{.Name}} {{.State}}{{.Error}}"),
                         "host Running")
        self.assertEqual(self.lab.docker("host", "info", "--format", "{{.Name}}"), "host")
        self.lab.machine("-s", there, "import", file, status=1)
        self.assertIn("already exists", self.lab.stderr)
        self.assertNotIn('"ca-key.pem":', self.lab.machine("-s", there, "export", "host"))

    def hand_over_without_the_ca_key(self) -> None:
        """The other computer can use the machine, and leaves its certificates as they are."""
        file, guest = os.path.join(self.lab.home, "guest.json"), os.path.join(self.lab.home, "guest")
        self.lab.machine("export", "--output", file, "host")
        with open(file, encoding="ascii") as exported:
            self.assertNotIn('"ca-key.pem":', exported.read())
        self.lab.machine("-s", guest, "import", file)
        served = "curl -skv https://127.0.0.1:2376/ 2>&1 | grep -E 'start date|issuer'"
        before = self.host.machine.run(served)
        self.lab.machine("-s", guest, "regenerate-certs", "-f", "host", status=1)
        self.assertIn("--with-ca-key", self.lab.stderr)
        self.lab.machine("-s", guest, "provision", "host")
        self.assertEqual(self.host.machine.run(served), before)
        self.assertIn(guest, self.lab.machine("-s", guest, "env", "--shell", "bash", "host"))
        self.assertEqual(self.lab.machine("-s", guest, "ssh", "host", "id -un"), USER)
        self.assertEqual(self.lab.machine("-s", guest, "ls", "--format", "{{.State}}{{.Error}}"), "Running")
        self.assertEqual(self.lab.docker("host", "info", "--format", "{{.Name}}"), "host")


class WebServer:
    """In the lab's network, with the package of Skein and scripts, in which URL stands for its own."""

    def __init__(self, lab: MachineLab, address: str, scripts: dict[str, str]) -> None:
        self.url = "http://%s:8000/" % address
        self.folder = tempfile.TemporaryDirectory(prefix="skein-web-")
        shutil.copy(glob.glob(made_packages() + "/skein_*.deb")[0], self.folder.name + "/skein.deb")
        for name, text in scripts.items():
            with open(os.path.join(self.folder.name, name), "w", encoding="ascii") as file:
                file.write(text.replace("URL", self.url))
        self.server = subprocess.Popen(["nsenter", "--net=/run/netns/" + lab.netns, sys.executable, "-m",
                                        "http.server", "--bind", address, "--directory", self.folder.name, "8000"],
                                       stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        wait_until(lambda: lab.run("curl", "-sf", self.url, status=None), "the web server")

    def __enter__(self) -> str:
        return self.url

    def __exit__(self, *_: object) -> None:
        self.server.terminate()
        self.server.wait()
        self.folder.cleanup()


if __name__ == "__main__":
    unittest.main()
