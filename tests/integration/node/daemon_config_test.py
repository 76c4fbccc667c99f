"""skeind in dockerd's place: its configuration file, sockets from systemd, TLS for other machines, and a reload."""
import json
import os
import signal
import socket
import stat
import subprocess
import sys
import time
import unittest

import certificates
import registry
import shell_image
from lab import Lab, binary, wait_until

SHELL = shell_image.NAME
# As systemd starts a service with a .socket unit: the listening socket is descriptor 3.
PASS_SOCKET = """
import os, socket, sys
listener = socket.socket(socket.AF_UNIX)
listener.bind(sys.argv[1])
listener.listen(16)
os.dup2(listener.fileno(), 3)
os.set_inheritable(3, True)
os.environ.update(LISTEN_PID=str(os.getpid()), LISTEN_FDS="1", NOTIFY_SOCKET=sys.argv[2])
os.execvp(sys.argv[3], sys.argv[3:])
"""
SETTINGS = {
    "debug": True, "labels": ["rack=4"], "icc": False, "ip": "127.0.0.1", "mtu": 1400, "bip": "10.201.0.1/24",
    "default-address-pools": [{"base": "10.202.0.0/16", "size": 24}],
    "dns": ["10.77.0.53"], "dns-search": ["corp.example"], "init": True, "no-new-privileges": True,
    "default-shm-size": "32m", "default-ulimits": {"nofile": {"Name": "nofile", "Soft": 1234, "Hard": 2345}},
    "registry-mirrors": ["http://" + registry.ADDRESS],
    "proxies": {"http-proxy": "http://ana:secret@10.77.0.9:3128", "no-proxy": "*.example"},
    "exec-opts": ["native.cgroupdriver=cgroupfs"], "storage-driver": "overlay2", "live-restore": True}


class DaemonConfigTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.node = cls.lab.host()
        cls.outside = cls.lab.outside()
        cls.config = os.path.join(cls.node.home, "skeind.json")
        certificates.make(cls.node.home, cls.node.address, client="/CN=client")
        cls.write(SETTINGS)
        cls.heard = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        cls.addClassCleanup(cls.heard.close)
        cls.heard.bind(os.path.join(cls.node.home, "notify"))
        cls.heard.settimeout(30)
        cls.node.wrapper = [sys.executable, "-c", PASS_SOCKET, cls.node.socket, os.path.join(cls.node.home, "notify")]
        cls.node.flags += ["--config-file", cls.config, "-H", "fd://", "-H", "tcp://0.0.0.0:2376"]
        cls.node.flags += certificates.server_flags(cls.node.home)
        cls.node.start()
        shell_image.load(cls.node)

    @classmethod
    def write(cls, settings):
        with open(cls.config, "w", encoding="utf-8") as file:
            file.write(settings if isinstance(settings, str) else json.dumps(settings))

    def far(self, *words, typed="", certificate=True):
        """The stock client on another machine. -> (status, stdout, stderr)"""
        home = self.node.home
        command = ["nsenter", "--net=/run/netns/" + self.outside, "docker", "-H", "tcp://%s:2376" % self.node.address,
                   "--tlsverify", "--tlscacert", home + "/ca.pem"]
        if certificate:
            command += ["--tlscert", home + "/client/cert.pem", "--tlskey", home + "/client/key.pem"]
        environment = dict(os.environ, DOCKER_CONFIG=home, DOCKER_CERT_PATH=home + "/none")
        done = subprocess.run(command + list(words), env=environment, capture_output=True, text=True, timeout=60,
                              check=False, input=typed)
        return done.returncode, done.stdout, done.stderr

    def test_containers_have_what_the_file_says(self):
        node = self.node
        script = "ulimit -n; ulimit -Hn; df -k /dev/shm | tail -n 1; cat /etc/resolv.conf /proc/1/comm; grep NoNew " \
                 "/proc/self/status; cat /sys/class/net/eth0/mtu; ip -4 addr show eth0"
        out = node.docker("run", "--rm", SHELL, "sh", "-c", script)
        for expected in ("1234\n2345\n", " 32768 ", "nameserver 10.77.0.53", "search corp.example",
                         "NoNewPrivs:\t1", "\n1400\n", "inet 10.201.0."):
            self.assertIn(expected, out)
        self.assertNotIn("\nsh\nNoNew", out)  # the first process is an init
        idle = node.docker("run", "-d", SHELL, "sleep", "999")
        self.assertIn("NoNewPrivs:\t1", node.docker("exec", "--privileged", idle, "cat", "/proc/self/status"))
        node.docker("rm", "-f", idle)
        self.assertEqual(node.docker("run", "--rm", "--ulimit", "nofile=99", SHELL, "sh", "-c", "ulimit -n"), "99")
        node.docker("network", "create", "own")
        self.assertIn("10.202.", node.docker("network", "inspect", "own", "-f", "{{(index .IPAM.Config 0).Subnet}}"))
        info = node.docker("info")
        self.assertIn("HTTP Proxy: http://xxxxx:xxxxx@10.77.0.9:3128", info)
        self.assertIn("No Proxy: *.example", info)
        self.assertNotIn("secret", info + node.log())

    def test_containers_on_the_default_bridge_are_apart(self):
        """--icc=false, and --ip for ports that are published without an address."""
        node = self.node
        node.docker("load", "-i", binary("whoami.tar"))
        node.docker("run", "-d", "--name", "web", "-p", "8080:80", "-p", "0.0.0.0:8081:80", "skein/whoami:1")
        self.assertIn("127.0.0.1:8080", node.docker("port", "web"))
        address = node.docker("inspect", "-f", "{{.NetworkSettings.IPAddress}}", "web")
        self.assertEqual(node.curl("http://%s/health" % address), (0, "ok\n"))
        node.docker("run", "--rm", SHELL, "ping", "-c", "1", "-W", "1", address, status=1)
        self.assertEqual(node.curl("http://127.0.0.1:8080/health"), (0, "ok\n"))
        self.assertNotEqual(node.curl("http://%s:8080/health" % node.address)[0], 0)
        self.assertEqual(node.curl("http://%s:8081/health" % node.address), (0, "ok\n"))
        node.docker("rm", "-f", "web")

    def test_docker_hub_is_asked_by_way_of_the_mirror(self):
        registry.start(self, self.node)
        there = registry.ADDRESS + "/library/mirrored:1"
        self.node.docker("tag", SHELL, there)
        self.node.docker("push", there)
        self.node.docker("rmi", there)
        self.assertIn("Downloaded newer image for mirrored:1", self.node.docker("pull", "mirrored:1"))

    def test_another_machine_needs_a_certificate(self):
        status, out, error = self.far("run", "--rm", "-i", SHELL, "sh", "-c", "cat; echo end", typed="by TLS\n" * 9999)
        self.assertEqual((status, error), (0, ""))
        self.assertEqual(out, "by TLS\n" * 9999 + "end\n")  # the client ended its half, and got the rest
        ping = self.node.docker("system", "dial-stdio", typed="GET /_ping HTTP/1.0\r\n\r\n")  # what ssh:// runs there
        self.assertTrue(ping.endswith("OK"), ping)
        status, _, error = self.far("ps", certificate=False)
        self.assertNotEqual(status, 0)
        self.assertIn("certificate", error)
        _, plain = self.node.curl("http://127.0.0.1:2376/_ping")
        self.assertIn("Client sent an HTTP request to an HTTPS server.", plain)

    def test_a_reload_takes_over_what_can_change(self):
        node = self.node
        while self.heard.recv(4096) != b"READY=1":
            pass
        self.write("{ \"labels\": [,] }")
        node.process.send_signal(signal.SIGHUP)
        self.assertTrue(self.heard.recv(4096).startswith(b"RELOADING=1\nMONOTONIC_USEC="))
        self.assertEqual(self.heard.recv(4096), b"READY=1")
        self.assertIn("parse error at line 1", node.log())
        self.assertIn("rack=4", node.docker("info", "-f", "{{.Labels}}"))
        self.write(dict(SETTINGS, labels=["rack=5"], debug=False))
        node.process.send_signal(signal.SIGHUP)
        wait_until(lambda: "Reloaded configuration: " in node.log(), "the new configuration")
        self.assertIn("rack=5", node.docker("info", "-f", "{{.Labels}}"))
        soon = str(int(time.time()) + 1)  # the client counts in whole seconds
        told = node.docker("events", "--since", "1m", "--until", soon, "--filter", "type=daemon")
        self.assertIn("daemon reload", told)
        self.assertIn('labels=["rack=5"]', told)

    def test_the_default_bridge_changes_when_no_container_runs_on_it(self):
        node = self.lab.daemon("bridge").start()
        shell_image.load(node)
        node.docker("run", "-d", "--name", "stays", SHELL, "sleep", "99")

        def address_after(*flags):
            node.stop()
            node.flags = list(flags)
            node.start()
            return node.docker("exec", "stays", "ip", "-4", "addr", "show", "eth0")

        before = node.docker("exec", "stays", "ip", "-4", "addr", "show", "eth0")
        self.assertEqual(address_after("--bip", "10.203.0.1/24"), before)
        self.assertIn("settings of the default bridge not changed", node.log())
        node.docker("stop", "-t", "0", "stays")
        node.stop()
        node.start()
        node.docker("start", "stays")
        self.assertIn("inet 10.203.0.2/24", node.docker("exec", "stays", "ip", "-4", "addr", "show", "eth0"))
        node.docker("exec", "stays", "ping", "-c", "1", "10.203.0.1")

    def test_defaults_of_containers(self):
        node = self.lab.daemon("defaults", ["--default-cgroupns-mode", "private", "--host-gateway-ip", "10.9.8.7"])
        shell_image.load(node.start())
        show = ("sh", "-c", "readlink /proc/self/ns/cgroup; grep door /etc/hosts")
        flags = ("--rm", "--add-host", "door:host-gateway")
        group, door = node.docker("run", *flags, SHELL, *show).splitlines()
        self.assertEqual(door.split(), ["10.9.8.7", "door"])
        self.assertNotEqual(group, os.readlink("/proc/self/ns/cgroup"))
        shared = node.docker("run", "--cgroupns", "host", *flags, SHELL, *show).splitlines()[0]
        self.assertEqual(shared, os.readlink("/proc/self/ns/cgroup"))
        for mode, asked in (("private", ()), ("host", ("--cgroupns", "host"))):
            made = node.docker("create", *asked, SHELL, "true")
            self.assertEqual(node.docker("inspect", "-f", "{{.HostConfig.CgroupnsMode}}", made), mode)

    def test_the_default_bridge_exists_before_its_first_container(self):
        flags = ["--bip", "10.204.0.1/24"]
        node = self.lab.daemon("first", flags + ["--ipv6", "--fixed-cidr-v6", "fd00:204::/64"]).start()
        ip = ["ip", "-n", node.netns, "-o", "addr", "show", "docker0"]
        addresses = subprocess.run(ip, capture_output=True, text=True, check=True).stdout
        self.assertIn("inet 10.204.0.1/24", addresses)
        self.assertIn("inet6 fd00:204::1/64", addresses)
        shell_image.load(node)
        inside = node.docker("run", "--rm", SHELL, "sh", "-c", "ip -6 addr show eth0; ping -c 1 fd00:204::1")
        self.assertIn("inet6 fd00:204::2/64", inside)
        node.stop()
        node.flags = flags
        node.start()
        addresses = subprocess.run(ip, capture_output=True, text=True, check=True).stdout
        self.assertIn("inet 10.204.0.1/24", addresses)
        self.assertNotIn("fd00:204::", addresses)

    def test_the_bridge_of_an_engine_that_has_ended_is_replaced(self):
        node = self.lab.daemon("heir")
        for command in ("link add docker0 type bridge", "addr add 172.17.0.1/16 dev docker0", "link set docker0 up"):
            subprocess.run(["ip", "-n", node.netns] + command.split(), check=True)
        bridge = ("network", "inspect", "-f", "{{(index .IPAM.Config 0).Subnet}} "
                  "{{index .Options \"com.docker.network.bridge.name\"}}", "bridge")
        self.assertEqual(node.start().docker(*bridge), "172.17.0.0/16 docker0")
        beside = self.lab.daemon("beside")
        beside.netns = node.netns
        self.assertIn(" skdocker0", beside.start().docker(*bridge))
        self.assertEqual(node.docker(*bridge), "172.17.0.0/16 docker0")

    def test_a_socket_that_systemd_has_opened_is_served_without_flags(self):
        node = self.lab.daemon("passed")
        node.wrapper = [sys.executable, "-c", PASS_SOCKET, node.socket, os.path.join(node.home, "notify")]
        node.start()
        self.assertIn("API listen on unix://" + node.socket, node.log())
        node.docker("ps")
        file = os.stat(node.socket).st_ino
        node.stop()
        self.assertEqual(os.stat(node.socket).st_ino, file)  # clients wait there for the next daemon

    def test_group_and_proxies_by_flag_and_environment(self):
        node = self.lab.daemon("group", ["--group", "daemon", "--http-proxy", "http://10.77.0.8:1"])
        node.wrapper = ["env", "HTTP_PROXY=http://10.77.0.9:1", "HTTPS_PROXY=http://10.77.0.9:2", "NO_PROXY=10.0.0.0/8"]
        os.chmod(node.exec_root, 0o755)
        node.start()
        self.assertEqual(stat.filemode(os.stat(node.socket).st_mode), "srw-rw----")
        ping = ["curl", "-sS", "--unix-socket", node.socket, "http://x/_ping"]
        for group, status in (("daemon", 0), ("nogroup", 7)):
            done = subprocess.run(ping, user="nobody", group=group, extra_groups=[], capture_output=True, check=False)
            self.assertEqual(done.returncode, status, done)
        shown = "{{.HTTPProxy}} {{.HTTPSProxy}} {{.NoProxy}}"
        self.assertEqual(node.docker("info", "-f", shown), "http://10.77.0.8:1 http://10.77.0.9:2 10.0.0.0/8")
        node.flags[1] = "no-such-group"
        node.stop()
        self.assertEqual(node.start(wait=False).process.wait(timeout=30), 1)
        self.assertIn("group no-such-group does not exist", node.log())

    def test_a_port_for_others_needs_tlsverify(self):
        other = self.lab.daemon("open", ["-H", "tcp://0.0.0.0:2375"])
        self.assertEqual(other.start(wait=False).process.wait(timeout=30), 1)
        self.assertIn("--tlsverify", other.log())


if __name__ == "__main__":
    unittest.main()
