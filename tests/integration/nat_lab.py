"""Nodes on the Internet and behind NAT, with a task on each that echoes; and a recording of every link.

  managers 10.77.0.x --- switch --- 10.77.0.y router 192.168.1.1 --- 192.168.1.2 worker

All homes have the same private network.
"""
import contextlib
import json
import socket
import threading
import time
import unittest

from lab import Lab, binary, wait_until
from reach import Reach
from route_lab import Client, in_namespace
from two_networks import run

MARK = b"only-tasks-read-this"
# What a router does besides masquerading, and with which option.
NATS = {"keeps ports": ("chain input { type filter hook input priority 0; iifname eth0 ct state new drop; };", ""),
        "accepts strangers": ("", ""),
        "random ports": ("chain input { type filter hook input priority 0; iifname eth0 ct state new drop; };",
                         "fully-random")}


class Tap(threading.Thread):
    """Counts the frames on all links of a namespace, and those that have MARK."""

    def __init__(self, netns):
        super().__init__(daemon=True)
        self.socket = in_namespace(netns, lambda: socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3)))
        self.socket.settimeout(0.2)
        self.frames, self.marked, self.enough = 0, 0, threading.Event()

    def run(self):
        while not self.enough.is_set():
            with contextlib.suppress(TimeoutError):
                self.marked += MARK in self.socket.recv(70000)
                self.frames += 1

    def end(self):
        self.enough.set()
        self.join()
        self.socket.close()


class Talk(threading.Thread):
    """One TCP connection between the namespaces of two tasks, on which MARK goes back and forth."""

    def __init__(self, client, server, address, size=3000):
        super().__init__(daemon=True)
        with in_namespace(server, lambda: socket.create_server((address, 0))) as listener:
            self.ends = [in_namespace(client, lambda: socket.create_connection(listener.getsockname(), 60)),
                         listener.accept()[0]]
        self.ends[1].settimeout(60)
        self.text = MARK * (size // len(MARK))
        self.rounds, self.longest_pause, self.error, self.enough = 0, 0.0, None, threading.Event()

    def run(self):
        try:
            while not self.enough.wait(0.05):
                began = time.monotonic()
                for sender, receiver in (self.ends, self.ends[::-1]):
                    sender.sendall(self.text)
                    got = b""
                    while len(got) < len(self.text):
                        got += receiver.recv(len(self.text) - len(got)) or self.fail()
                    assert got == self.text
                self.longest_pause = max(self.longest_pause, time.monotonic() - began)
                self.rounds += 1
        except (OSError, AssertionError) as error:
            self.error = error

    @staticmethod
    def fail():
        raise OSError("the connection has ended")

    def goes_on(self):
        enough = self.rounds + 3
        wait_until(lambda: self.error or self.rounds >= enough, "the connection carries data", 70)
        assert self.error is None, self.error

    def end(self):
        self.enough.set()
        for end in self.ends:
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)
        self.join()
        for end in self.ends:
            end.close()


class NatLab(unittest.TestCase):
    def begin(self, managers=1):
        self.lab = self.enterContext(Lab(tunnel=True))
        self.reach = self.enterContext(Reach())
        self.nodes = self.lab.swarm(managers)
        self.manager = self.nodes[0]

    def router(self, kind):
        """-> its namespace"""
        router = self.lab.outside()
        rules, option = NATS[kind]
        run(router, f"""ip link add home up type bridge; ip address add 192.168.1.1/24 dev home
            sysctl -qw net.ipv4.ip_forward=1
            nft 'table ip nat {{ {rules}
                chain leaving {{ type nat hook postrouting priority 100; oifname eth0 masquerade {option}; }}; }}'""")
        return router

    def worker_behind(self, router, name, number=2):
        """Joins with the command that `docker swarm join-token` prints."""
        node = self.lab.daemon(name, ["--hostname", name])
        node.router, node.address = router, Client(router).address
        run(router, f"ip link add in{number} up master home type veth peer name eth0 netns {node.netns}")
        run(node.netns, f"""ip link set eth0 up; ip address add 192.168.1.{number}/24 dev eth0
            ip route add default via 192.168.1.1""")
        node.start().docker("load", "-i", binary("whoami.tar"))
        node.docker(*self.manager.docker("swarm", "join-token", "worker").split("docker ", 1)[1].split())
        self.nodes.append(node)
        return node

    def deploy(self, *options):
        """A task on each node, with a published port. They are in self.tasks, by node."""
        self.manager.docker("network", "create", "-d", "overlay", *options, "over")
        self.manager.create("web", "--mode", "global", "--network", "over", "--publish", "8080:80")
        by_id = {task["NodeID"]: task for task in self.manager.wait_running("web", len(self.nodes), 90)}
        self.tasks = {node: by_id[node.docker("info", "-f", "{{.Swarm.NodeID}}")] for node in self.nodes}

    def netns(self, node):
        return "%s/netns/%s" % (node.exec_root, self.tasks[node]["ID"])

    def address(self, node):
        attachments = self.tasks[node]["NetworksAttachments"]
        (over,) = [each for each in attachments if each["Network"]["Spec"]["Name"] == "over"]
        return over["Addresses"][0].split("/")[0]

    def answers(self, client, server):
        name = self.tasks[server]["Status"]["ContainerStatus"]["ContainerID"][:12]
        return self.reach.host_name(self.netns(client), self.address(server), 80) == name

    def all_answer(self):
        for client in self.nodes:
            for server in self.nodes:
                wait_until(lambda c=client, s=server: self.answers(c, s),
                           lambda c=client, s=server: "%s reaches %s:\n%s" % (c.name, s.name, self.shown()), 60)

    def assert_tasks_stayed(self, nodes):
        self.assertLessEqual({self.tasks[node]["ID"] for node in nodes},
                             {task["ID"] for task in self.manager.tasks("web")})

    def talk(self, client, server, **how):
        talk = Talk(self.netns(client), self.netns(server), self.address(server), **how)
        talk.start()
        self.addCleanup(talk.end)
        talk.goes_on()
        return talk

    def tap(self, netns):
        tap = Tap(netns)
        tap.start()
        self.addCleanup(tap.end)
        return tap

    def shown(self):
        return self.manager.skein("node", "paths", status=None) + "\n" + self.manager.stderr

    def path(self, client, server):
        rows = map(json.loads, self.manager.skein("node", "paths", "--format", "json", status=None).splitlines())
        return next((row for row in rows if (row["From"], row["To"]) == (client.name, server.name)), {})

    def wait_for_path(self, client, server, **cells):
        return wait_until(lambda: cells.items() <= (row := self.path(client, server)).items() and row, self.shown, 60)

    def wait_for_problem(self, *words):
        def status():
            return self.manager.skein("status", status=None)
        wait_until(lambda: all(each in status() for each in words), status, 60)

    def drop(self, netns, rule):
        """Until mend(), the packets that match are lost on arrival."""
        chain = f"chain lose {{ type filter hook prerouting priority -400; {rule} drop; }}"
        run(netns, f"nft 'table ip fault {{ {chain}; }}'")

    def mend(self, netns):
        run(netns, "nft delete table ip fault")
