"""A cluster as users run it: Debian 13's own kernel, systemd, cgroups v2, AppArmor and IPVS, from release 0.3 on."""
import glob
import lzma
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from debian_guest import Guest, prepared_root
from installed_skein import SOCKET, InstalledSkeinTest
from lab import REPOSITORY, wait_until
from packages import made_archive, made_packages

PREVIOUS = os.environ.get("SKEIN_RELEASES", "") + "/236ebd86"
FOREIGN_RULES = "table inet own { set ports { type inet_service; elements = { 22 }; }; }"
DOCKERFILE = "FROM scratch\nCOPY busybox /bin/\nRUN [\"/bin/busybox\", \"--install\", \"/bin\"]\n"


def previous_archive(folder):
    """-> an archive with the programs of release 0.3"""
    subprocess.run(["dpkg-deb", "-R", *glob.glob(made_packages() + "/skein_*.deb"), folder + "/files"], check=True)
    for name in ("skein", "skeind"):
        Path(folder, "files/usr/bin", name).write_bytes(lzma.decompress(Path(PREVIOUS, name + ".xz").read_bytes()))
    subprocess.run(["sh", "-ec", """sed -i 's/^Version: .*/Version: 0.3.0/' files/DEBIAN/control
        dpkg-deb -b -Znone files old.deb; "$0/tools/package/archive/make-archive" old.deb .""", REPOSITORY],
                   cwd=folder, check=True, stdout=subprocess.DEVNULL)
    return glob.glob(folder + "/*.tar.gz")[0]


class Debian13InGuestTest(InstalledSkeinTest):
    def setUp(self):
        root = prepared_root()
        self.addCleanup(shutil.rmtree, root)
        folder = self.enterContext(tempfile.TemporaryDirectory())
        for name, archive in (("previous", previous_archive(folder)), ("present", made_archive())):
            os.mkdir(root + "/root/" + name)
            subprocess.run(["tar", "-C", root + "/root/" + name, "--strip-components=1", "-xf", archive], check=True)
        os.mkdir(root + "/root/shell")
        shutil.copy("/bin/busybox", root + "/root/shell")
        Path(root, "root/shell/Dockerfile").write_text(DOCKERFILE, encoding="ascii")
        self.guest = Guest(root)
        self.addCleanup(self.guest.clean)
        self.guest.wait_for_boot()

    def type(self, command, status=0):
        return self.guest.run(command, status=status, DOCKER_HOST=SOCKET)

    def wait_for(self, command, expected):
        wait_until(lambda: expected in self.type(command, status=None),
                   lambda: "%s: %s\n%s" % (command, self.type(command, status=None),
                                           self.type("skein status; journalctl -u skeind -n 60", status=None)), 240)

    def test_upgrade_limits_route_volume_reboot_and_tour(self):
        self.start_with_the_previous_release()
        self.upgrade()
        self.meet_limits()
        self.guest.reboot()
        self.wait_for_the_site()
        self.wait_for("skein status", "No problems")
        self.type("docker swarm leave --force; ip link delete lan")
        self.guest.run("skein-quickstart", timeout=300)
        self.take_the_tour(self.guest)

    def wait_for_the_site(self):
        self.wait_for("curl -sk -m 5 --connect-to ::198.18.0.1: https://site.test/rows", "1000")
        self.wait_for("curl -s -m 5 http://198.18.0.1:8081/rows", "1000")

    def start_with_the_previous_release(self):
        self.type("printf '[NetDev]\\nName=lan\\nKind=bridge\\n' >/etc/systemd/network/lan.netdev; "
                  "printf '[Match]\\nName=lan\\n[Network]\\nAddress=198.18.0.1/24\\nConfigureWithoutCarrier=yes\\n"
                  "[Link]\\nRequiredForOnline=no\\n' >/etc/systemd/network/lan.network; "
                  "systemctl enable --now systemd-networkd; systemctl disable systemd-networkd-wait-online")
        self.type("/root/previous/install")
        self.type("skein build -q -t shell:1 /root/shell && docker swarm init --advertise-addr 198.18.0.1")
        self.type("docker service create -d --no-resolve-image --name site --stop-grace-period 1s -p 8081:81 "
                  "-l skein.http.host=site.test -l skein.http.port=80 "
                  "--mount src=rows,dst=/rows,volume-driver=skein,volume-opt=copies=1 shell:1 "
                  "sh -c 'httpd -p 81 -h /rows; exec httpd -f -p 80 -h /rows'")
        self.wait_for("docker exec $(docker ps -qf name=site) sh -c 'seq 1000 >/rows/rows && echo done'", "done")
        self.wait_for_the_site()

    def upgrade(self):
        task = self.type("docker ps -q")
        self.type("/root/present/install")
        self.type("echo '%s' >>/etc/nftables.conf; systemctl enable nftables; echo '%s' | nft -f -"
                  % (FOREIGN_RULES, FOREIGN_RULES))
        self.wait_for_the_site()
        self.assertEqual(self.type("docker ps -q"), task)
        facts = self.type("docker info --format '{{.ServerVersion}} {{.CgroupVersion}} {{.Labels}} {{.Warnings}}'")
        self.assertRegex(facts, r"^0\.4\S* 2 \[skein.balancer=ipvs\] \[\]$")
        self.assertEqual(self.type("docker exec %s cat /proc/1/attr/current" % task), "docker-default (enforce)")

    def meet_limits(self):
        self.type("docker service create -d --no-resolve-image --name greedy --restart-condition none "
                  "--limit-memory 32m --limit-cpu 0.5 --limit-pids 20 shell:1 "
                  "sh -c 'cd /sys/fs/cgroup; cat memory.max cpu.max pids.max; exec tail /dev/zero'")
        self.wait_for("docker service ps --no-trunc greedy", "out of memory")
        self.assertEqual(self.type("docker service logs --raw greedy").split(), ["33554432", "50000", "100000", "20"])
        self.type("docker service rm greedy; test ! -e /oom")


if __name__ == "__main__":
    unittest.main()
