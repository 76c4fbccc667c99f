"""Overlay networks over three hosts: names, virtual IPs, published ports on every node, and what keeps apart."""
import json
import subprocess
import unittest

import shell_image
from lab import Lab, binary, wait_until

# Asks the resolver inside a task's namespace for the A records of a name, by TCP, which has room for them all; prints
# one address a line.
RESOLVE = r"""
import socket, struct, sys
query = struct.pack(">6H", 7, 0x100, 1, 0, 0, 0)
query += b"".join(bytes([len(part)]) + part.encode() for part in sys.argv[1].split(".")) + b"\0\0\1\0\1"
server = socket.create_connection(("127.0.0.11", 53), 20)
server.sendall(struct.pack(">H", len(query)) + query)
stream = server.makefile("rb")
answer = stream.read(struct.unpack(">H", stream.read(2))[0])
at = len(query)
for _ in range(struct.unpack(">H", answer[6:8])[0]):
    while answer[at] and answer[at] < 0xC0:
        at += answer[at] + 1
    at += 2 if answer[at] else 1
    kind, _, _, length = struct.unpack(">HHIH", answer[at:at + 10])
    if kind == 1:
        print(socket.inet_ntoa(answer[at + 10:at + 14]))
    at += 10 + length
"""


# Many at once ask for a name; prints how many got the one address they should.
MANY = r"""
import concurrent.futures, socket, sys
query = b"\0\7\1\0\0\1\0\0\0\0\0\0" + bytes([len(sys.argv[1])]) + sys.argv[1].encode() + b"\0\0\1\0\1"
def ask(_):
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
        server.settimeout(30)
        server.sendto(query, ("127.0.0.11", 53))
        return server.recv(4096)[-4:] == socket.inet_aton(sys.argv[2])
with concurrent.futures.ThreadPoolExecutor(16) as askers:
    print(sum(askers.map(ask, range(2000))))
"""


class OverlayTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.hosts = self.lab.swarm(managers=1, workers=2)
        self.one = self.hosts[0]
        self.ids = {n["ID"]: n["Description"]["Hostname"] for n in self.one.get("/v1.44/nodes")}

    def inside(self, task, *command):
        """Runs a command of this machine in the task's network namespace. -> stdout, or None if it failed."""
        host = next(h for h in self.hosts if h.name == self.ids[task["NodeID"]])
        netns = "%s/netns/%s" % (host.exec_root, task["ID"])
        done = subprocess.run(["nsenter", "--net=" + netns] + list(command), capture_output=True, text=True,
                              timeout=60, check=False)
        return done.stdout if done.returncode == 0 else None

    def resolve(self, task, name):
        return sorted((self.inside(task, "python3", "-c", RESOLVE, name) or "").split())

    def who_answers(self, task, address, wanted, path="/"):
        """The distinct answers at `address`, once there are `wanted` of them."""
        seen = set()

        def all_seen():
            answer = self.inside(task, "curl", "-sS", "--max-time", "5", "http://%s%s" % (address, path))
            if answer:
                seen.add(answer.splitlines()[0])
            return len(seen) == wanted and seen
        return wait_until(all_seen, lambda: "%d answers at %s; there are %s" % (wanted, address, seen), 60)

    def addresses(self, service, network):
        found = []
        for task in self.one.tasks(service):
            for attached in task["NetworksAttachments"]:
                if attached["Network"]["Spec"]["Name"] == network:
                    found += [address.split("/")[0] for address in attached["Addresses"]]
        return sorted(found)

    def test_services_find_each_other_by_name_and_networks_keep_apart(self):
        one = self.one
        one.docker("network", "create", "-d", "overlay", "back")
        one.docker("network", "create", "-d", "overlay", "other")
        one.create("web", "--replicas", "3", "--network", "back", "--hostname",
                   "{{.Service.Name}}-{{ .Task.Slot }}-{{.Node.Hostname}}")
        one.create("rr", "--replicas", "2", "--network", "back", "--endpoint-mode", "dnsrr")
        one.create("far", "--mode", "global", "--network", "other")
        one.wait_running("web", 3, 90)
        one.wait_running("rr", 2, 90)
        one.wait_running("far", 3, 90)
        vip = json.loads(one.docker("service", "inspect", "web"))[0]["Endpoint"]["VirtualIPs"][0]["Addr"].split("/")[0]
        for asker in one.tasks("rr") + one.tasks("web"):  # whatever host it is on
            wait_until(lambda: self.resolve(asker, "web") == [vip], "web resolves to its virtual IP", 60)
            wait_until(lambda: self.resolve(asker, "tasks.web") == self.addresses("web", "back"), "tasks.web", 60)
            wait_until(lambda: self.resolve(asker, "rr") == self.addresses("rr", "back"), "rr", 60)
        self.who_answers(one.tasks("rr")[0], vip, 3)
        for task in one.tasks("web"):
            container = task["Status"]["ContainerStatus"]["ContainerID"]
            hostname = one.docker("inspect", "-f", "{{.Config.Hostname}}", container)
            address = task["NetworksAttachments"][0]["Addresses"][0].split("/")[0]
            self.assertEqual(self.resolve(one.tasks("rr")[0], hostname), [address], hostname)
        stranger = one.tasks("far")[0]
        self.assertEqual(self.resolve(stranger, "web"), [])
        self.assertIsNone(self.inside(stranger, "curl", "-sS", "--max-time", "2", "http://%s/" % vip))

        one.docker("network", "rm", "back", status=1)
        self.assertIn("is in use by service", one.stderr)
        peers = json.loads(one.docker("network", "inspect", "back"))[0]["Peers"]
        self.assertEqual(sorted(peer["IP"] for peer in peers), sorted(host.address for host in self.hosts))

    def test_a_worker_that_restarts_without_a_leader_has_the_last_changes(self):
        one, two, three = self.hosts
        one.docker("network", "create", "-d", "overlay", "back")
        one.create("asker", "--network", "back", "--constraint", "node.hostname==" + two.name)
        one.create("web", "--replicas", "8", "--network", "back", "--constraint", "node.hostname==" + three.name)
        asker = one.wait_running("asker", 1, 90)[0]
        for replicas, end in ((9, two.kill), (7, two.stop)):
            one.docker("service", "scale", "--detach", "web=%d" % replicas)
            one.wait_running("web", replicas, 90)
            expected = self.addresses("web", "back")
            wait_until(lambda: self.resolve(asker, "tasks.web") == expected, "the worker has the change", 60)
            one.kill()
            end()
            netns = "%s/netns/%s" % (two.exec_root, asker["ID"])
            subprocess.run(["nsenter", "--net=" + netns, "nft", "delete", "table", "ip", "skein"], check=True)
            two.start()
            self.who_answers(asker, wait_until(lambda: self.resolve(asker, "web"), "names work again", 60)[0], replicas)
            self.assertEqual(self.resolve(asker, "tasks.web"), expected)
            one.start()
            wait_until(lambda: one.docker("service", "ls", status=None), "the manager leads", 60)

    def test_containers_of_one_node_join_attachable_networks(self):
        one, two, _ = self.hosts
        one.docker("network", "create", "-d", "overlay", "--attachable", "back")
        one.docker("network", "create", "-d", "overlay", "closed")
        one.create("web", "--replicas", "2", "--network", "back")
        task = one.wait_running("web", 2, 90)[0]
        shell_image.load(two)
        answer = two.docker("run", "--rm", "--network", "back", shell_image.NAME, "wget", "-qO-", "http://web/")
        self.assertIn("Hostname: ", answer)
        two.docker("run", "--rm", "--network", "closed", shell_image.NAME, "true", status=125)
        self.assertIn("network closed not manually attachable", two.stderr)

        db = two.docker("run", "-d", "--name", "db", "--network", "back", "--network-alias", "store", "--hostname",
                        "db-host", "skein/whoami:1")
        two.docker("run", "-d", "--name", "late", "skein/whoami:1")
        two.docker("network", "connect", "back", "late")
        for name in ("db", "store", "db-host", db[:12], "late"):
            wait_until(lambda: len(self.resolve(task, name)) == 1, "%s is known to tasks" % name, 30)
        two.kill()
        two.start()
        self.assertIn("Hostname: ", self.inside(task, "curl", "-sS", "http://%s/" % self.resolve(task, "db")[0]))
        self.assertIn("late", two.docker("network", "inspect", "back"))
        two.docker("network", "rm", "back", status=1)
        self.assertIn("This node is not a swarm manager", two.stderr)
        two.docker("network", "disconnect", "back", "late")
        wait_until(lambda: self.resolve(task, "late") == [], "late has left", 30)
        one.docker("service", "rm", "web")
        one.docker("network", "rm", "back", status=1)
        self.assertIn("is in use by task db", one.stderr)
        two.docker("rm", "-f", "db")
        wait_until(lambda: one.docker("network", "rm", "back", status=None) == "back", "nobody is on it any more", 30)

    def test_a_hundred_tasks_on_one_network(self):
        one = self.one
        one.docker("network", "create", "-d", "overlay", "back")
        one.create("web", "--replicas", "97", "--network", "back")
        one.create("asker", "--mode", "global", "--network", "back")
        one.wait_running("web", 97, 180)
        askers = one.wait_running("asker", 3, 90)
        service = one.get("/v1.44/services/web")
        vip = service["Endpoint"]["VirtualIPs"][0]["Addr"].split("/")[0]
        for asker in askers:
            wait_until(lambda: self.resolve(asker, "tasks.web") == self.addresses("web", "back"), "all are known", 90)
        self.who_answers(askers[0], vip, 97)
        self.assertEqual(self.inside(askers[1], "python3", "-c", MANY, "web", vip), "2000\n", "lost names")
        # The answer repeats the question: long packets pass both ways.
        long = self.inside(askers[2], "curl", "-sS", "-m", "20", "-H", "Long: " + "x" * 15000, "http://%s/" % vip)
        self.assertIn("x" * 15000, long)

    def both_answer_everywhere(self, port):
        for host in self.hosts:
            for address in [other.address for other in self.hosts] + ["127.0.0.1"]:
                seen = set()

                def both():
                    status, answer = host.curl("http://%s:%d/" % (address, port))
                    if status == 0:
                        seen.add(answer.splitlines()[0])
                    return len(seen) == 2
                wait_until(both, lambda: "two answers at %s:%d from %s; there are %s" % (address, port, host.name,
                                                                                         seen), 60)

    def test_a_published_port_answers_on_every_node(self):
        one = self.one
        one.create("web", "--replicas", "2", "--publish", "8080:80")
        one.wait_running("web", 2, 90)
        self.both_answer_everywhere(8080)
        one.docker("service", "rm", "web")
        wait_until(lambda: self.hosts[1].curl("http://127.0.0.1:8080/")[0] != 0, "nobody answers any more", 60)

    def test_the_ingress_network_can_be_replaced(self):
        one = self.one
        one.create("web", "--replicas", "2", "--publish", "8080:80")
        one.docker("network", "rm", "ingress", status=1, typed="y\n")
        self.assertIn("ingress network cannot be removed because service web depends on it", one.stderr)
        one.docker("service", "rm", "web")
        one.docker("network", "rm", "ingress", typed="y\n")
        one.docker("service", "create", "--publish", "8080:80", "skein/whoami:1", status=1)
        self.assertIn("code = FailedPrecondition desc = service needs ingress network, but no ingress network is "
                      "present", one.stderr)
        one.docker("network", "create", "--ingress", "--driver", "overlay", "--subnet", "172.28.0.0/16", "wide")
        one.create("web", "--replicas", "2", "--publish", "8081:80")
        one.wait_running("web", 2, 90)
        self.assertEqual({address.rsplit(".", 2)[0] for address in self.addresses("web", "wide")}, {"172.28"})
        self.both_answer_everywhere(8081)


class DataPathTest(unittest.TestCase):
    def test_overlay_packets_take_the_address_and_port_they_were_given(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        hosts = [lab.host().start() for _ in range(2)]
        data_path = ["10.78.0.1", "10.78.0.2"]
        for host, address in zip(hosts, data_path):
            subprocess.run(["ip", "-n", host.netns, "addr", "add", address + "/24", "dev", "eth0"], check=True)
            host.docker("load", "-i", binary("whoami.tar"))
        one, two = hosts
        one.trusted_lan = "10.78.0.0/24"
        one.docker("swarm", "init", "--advertise-addr", one.address, "--data-path-addr", data_path[0],
                   "--data-path-port", "7789")
        two.join(one, "worker", "--data-path-addr", data_path[1])
        network = one.docker("network", "create", "-d", "overlay", "back")
        one.create("web", "--mode", "global", "--network", "back")
        one.wait_running("web", 2, 90)

        def inside(host, *command):
            netns = "--net=%s/netns/net-%s" % (host.exec_root, network)
            return subprocess.run(["nsenter", netns] + list(command), capture_output=True, text=True, check=True).stdout
        for host, own, other in ((one, data_path[0], data_path[1]), (two, data_path[1], data_path[0])):
            self.assertRegex(inside(host, "ip", "-d", "link", "show", "skvxlan"), "local %s .*dstport 7789 " % own)
            wait_until(lambda: "dst %s " % other in inside(host, "bridge", "fdb", "show", "dev", "skvxlan"),
                       "packets to the other node go to its data path address", 30)


if __name__ == "__main__":
    unittest.main()
