"""Hosts that differ from the lab's: their DNS servers, the daemon's umask and variables, and its data root."""
import concurrent.futures
import os
import socket
import struct
import subprocess
import unittest

import certificates
import registry
import registry_front
import shell_image
from lab import Lab
from reach import Reach

# The daemon gets a /run of its own, in which only its namespace and its exec root remain.
WITH_SYSTEMD_RESOLVED = """cd %(home)s; mkdir run; mount --rbind /run run; conf=$(readlink -m /etc/resolv.conf)
    mount -t tmpfs tmpfs /run; mkdir -p /run/systemd/resolve $(dirname $conf)
    for kept in /run/netns %(exec_root)s; do mkdir $kept; mount --rbind .$kept $kept; done
    printf 'nameserver %%s\\n' %(servers)s >/run/systemd/resolve/resolv.conf
    echo nameserver %(stub)s >stub; test -e $conf || touch $conf; mount --bind stub $conf
    exec "$@" """


class HostSettingsTest(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Lab()).daemon()

    def start_with_servers(self, servers, stub="127.0.0.53"):
        script = WITH_SYSTEMD_RESOLVED % {"home": self.node.home, "exec_root": self.node.exec_root, "servers": servers,
                                          "stub": stub}
        self.node.wrapper = ["unshare", "--mount", "sh", "-ec", script, "sh"]
        self.node.start()

    def test_containers_get_the_servers_behind_systemd_resolved(self):
        self.start_with_servers("192.0.2.53")
        shell_image.load(self.node)
        for network, server in (("bridge", "192.0.2.53"), ("host", "127.0.0.53")):
            seen = self.node.docker("run", "--rm", "--network", network, shell_image.NAME, "cat", "/etc/resolv.conf")
            self.assertEqual(seen, "nameserver " + server)

    def test_bridges_avoid_the_subnets_of_dns_servers(self):
        self.start_with_servers("172.17.0.2 172.19.0.2")
        self.node.swarm().docker("network", "create", "chosen")
        self.node.docker("network", "create", "--subnet", "172.19.0.0/24", "typed")
        subnets = self.node.docker("network", "inspect", "-f", "{{range .IPAM.Config}}{{.Subnet}}{{end}}", "bridge",
                                   "docker_gwbridge", "chosen", "typed")
        self.assertEqual(subnets.split(), ["172.20.0.0/16", "172.18.0.0/16", "172.21.0.0/16", "172.19.0.0/24"])

    def test_a_dns_server_does_not_free_the_subnet_that_bip_avoids(self):
        self.node.flags += ["--bip", "10.200.0.1/24"]
        self.start_with_servers("192.168.1.1")
        self.node.docker("network", "create", "chosen")
        self.assertIn('"172.19.0.0/16"', self.node.docker("network", "inspect", "chosen"))

    def test_a_link_local_dns_server_is_asked(self):
        subprocess.run(["ip", "-n", self.node.netns, "address", "add", "fe80::53/64", "dev", "lo", "nodad"], check=True)
        self.start_with_servers("192.0.2.53", stub="fe80::53%lo")
        shell_image.load(self.node)
        self.node.docker("network", "create", "named")
        box = self.node.docker("run", "-d", "--network", "named", shell_image.NAME, "sleep", "999")
        netns = "/proc/%s/ns/net" % self.node.docker("inspect", "-f", "{{.State.Pid}}", box)
        reach = self.enterContext(Reach())
        server = self.enterContext(reach.datagrams("/run/netns/" + self.node.netns, socket.AF_INET6))
        server.bind(("::", 53))
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            asked = pool.submit(reach.address, netns, "outside.test")
            query, client = server.recvfrom(512)
            record = b"\xc0\x0c" + struct.pack(">HHIH4B", 1, 1, 5, 4, 192, 0, 2, 7)
            server.sendto(query[:2] + struct.pack(">5H", 0x8180, 1, 1, 0, 0) + query[12:] + record, client)
            self.assertEqual(asked.result(), "192.0.2.7")

    def test_the_umask_of_the_daemon_does_not_reach_containers(self):
        self.node.wrapper = ["sh", "-c", 'umask 077; exec "$@"', "sh"]
        shell_image.load(self.node.start())
        modes = self.node.docker("run", "--rm", "-u", "ana", "-v", "new:/volume", shell_image.NAME, "stat", "-c", "%a",
                                 "/", "/etc/hosts", "/volume")
        self.assertEqual(modes.split(), ["755", "644", "755"])

    def test_no_proxy_with_a_port_and_authorities_of_the_environment(self):
        node, host = self.node, "10.5.5.5"
        subprocess.run(["ip", "-n", node.netns, "address", "add", host + "/32", "dev", "lo"], check=True)
        certificates.make(node.home, host)
        registry.start(self, node)
        direct, other = (registry_front.start(self, node, host, node.home) for _ in range(2))
        node.wrapper = ["env", "SSL_CERT_FILE=%s/ca.pem" % node.home, "HTTPS_PROXY=http://127.0.0.1:1",
                        "NO_PROXY=a.test:80, " + direct.address]
        shell_image.load(node.start(), name=registry.ADDRESS + "/app:1")
        node.docker("push", registry.ADDRESS + "/app:1")
        for front, status in ((direct, 0), (other, 1)):
            node.docker("pull", front.address + "/app:1", status=status)
        self.assertEqual(other.seen, [])

    def test_a_volume_that_links_to_an_empty_folder_is_filled(self):
        shell_image.load(self.node.start())
        self.node.docker("volume", "create", "linked")
        data = self.node.docker("volume", "inspect", "-f", "{{.Mountpoint}}", "linked")
        os.rename(data, self.node.home + "/disk")
        os.symlink(self.node.home + "/disk", data)
        self.node.docker("run", "--rm", "-v", "linked:/data", shell_image.NAME, "true")
        self.assertEqual(os.listdir(self.node.home + "/disk"), ["seed"])

    def test_the_name_of_a_slice_as_cgroup_parent_gets_a_warning(self):
        shell_image.load(self.node.start())
        self.node.docker("create", "--cgroup-parent", "limited.slice", shell_image.NAME, "true")
        self.assertIn("the limits of systemd's slice do not apply", self.node.stderr)

    def test_a_colon_in_the_data_root_is_refused(self):
        self.node.data_root += ":1"
        self.assertNotEqual(self.node.start(wait=False).process.wait(timeout=30), 0)
        self.assertIn("--data-root must not contain ':'", self.node.log())


if __name__ == "__main__":
    unittest.main()
