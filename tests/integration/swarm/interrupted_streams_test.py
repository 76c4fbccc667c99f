"""Output and events when a container or a daemon restarts, or a reader stops reading."""
import contextlib
import os
import pathlib
import select
import socket
import subprocess
import time
import unittest

import shell_image
from lab import Lab, wait_until

AWAIT_GO = "until [ -e /go ]; do sleep 0.1; done; "


class InterruptedStreamsTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)

    def start_node(self):
        self.node = self.lab.daemon().start()
        shell_image.load(self.node)

    def run_script(self, script, *flags):
        return self.node.docker("run", "--detach", "--network=none", *flags, shell_image.NAME, "sh", "-c", script)

    def client(self, node, *words, stdout=subprocess.PIPE):
        process = subprocess.Popen(["docker", *words], stdin=subprocess.DEVNULL, stdout=stdout,
                                   env=dict(os.environ, DOCKER_HOST="unix://" + node.socket, DOCKER_CONFIG=node.home))
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def syslog(self):
        """Returns the flags for a container."""
        self.collector = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.addCleanup(self.collector.close)
        self.collector.bind(self.node.home + "/syslog")
        self.collector.settimeout(30)
        return "--log-driver=syslog", "--log-opt=syslog-address=unixgram://%s/syslog" % self.node.home

    def receives(self, *lines):
        for line in lines:
            self.assertEqual(self.collector.recv(65536).decode().split(": ", 1)[1].strip(), line)

    def test_a_collector_gets_the_lines_of_every_run(self):
        self.start_node()
        container = self.run_script("echo >> /n; echo run $(wc -l < /n); printf bye; sleep 0.2", *self.syslog())
        for run in (1, 2, 3):
            self.receives("run %d" % run, "bye")
            if run == 2:
                self.node.stop()
                self.node.start()
            self.node.docker("start", container)

    def test_a_collector_gets_a_line_once_that_the_other_stream_interrupts(self):
        self.start_node()
        script = "printf a; sleep 0.2; echo b >&2; " + AWAIT_GO + "rm /go; echo c; " + AWAIT_GO + "echo d; sleep 600"
        container = self.run_script(script, *self.syslog())
        self.receives("b")
        for line in ("ac", "d"):
            self.node.stop()
            self.node.start().docker("exec", container, "touch", "/go")
            self.receives(line)

    def test_a_stopping_daemon_leaves_unsent_lines_and_the_removal_to_the_next(self):
        self.start_node()
        self.run_script("seq 5000", "--rm", *self.syslog())
        self.receives("1")
        wait_until(lambda: not self.node.docker("ps", "-q"), "the container has ended")
        self.node.process.terminate()
        taken = 1
        while self.node.process.poll() is None:  # slowly, but often enough that a removal keeps waiting
            self.assertLess(taken, 300, "the daemon waits for the collector")
            if select.select([self.collector], [], [], 0)[0]:
                taken += 1
                self.receives(str(taken))
            time.sleep(0.1)
        self.node.start()
        self.receives(*map(str, range(taken + 1, 5001)))
        wait_until(lambda: not self.node.docker("ps", "-aq"), "the container is removed")

    def test_the_local_driver_has_no_gap_where_conmon_reaches_its_limit(self):
        self.start_node()
        script = """awk 'BEGIN { for (i = 1; i <= 68000; i++) printf "%d %990s\\n", i, "" }'"""
        container = self.run_script(script, "--log-driver=local", "--log-opt=max-size=4m", "--log-opt=max-file=4")
        self.node.docker("wait", container)
        numbers = [int(word) for word in self.node.docker("logs", container).split()]
        self.assertGreater(len(numbers), 11000)
        self.assertTrue(numbers == list(range(68001 - len(numbers), 68001)))

    def test_a_container_stops_while_an_attached_client_does_not_read(self):
        self.start_node()
        client = self.client(self.node, "run", "--name=loud", "--network=none", shell_image.NAME, "seq", "99999999")
        first = client.stdout.readline()
        wait_until(lambda: len({self.node.docker("logs", "--tail=1", "loud") for _ in range(3)}) == 1, "it blocks")
        self.node.docker("stop", "--time=0", "loud", timeout=30)
        self.assertTrue((first + client.stdout.read()).decode().strip() == self.node.docker("logs", "loud"))

    def test_tail_does_not_apply_to_later_output(self):
        hosts = manager, worker = self.lab.swarm(workers=1)
        for host in hosts:
            shell_image.load(host)
        manager.docker("service", "create", "--detach", "--no-resolve-image", "--name=count", "--constraint",
                       "node.role==manager", "--mode=global", shell_image.NAME, "sh", "-c", "seq 5; sleep 600")
        wait_until(lambda: manager.docker("service", "logs", "--raw", "count").endswith("5"), "the first task's lines")
        out = pathlib.Path(manager.home, "out")
        with out.open("w") as file:
            self.client(manager, "service", "logs", "--raw", "--follow", "--tail=1", "count", stdout=file)
        wait_until(lambda: out.read_text() == "5\n", out.read_text)
        manager.docker("service", "update", "--detach", "--no-resolve-image", "--constraint-rm", "node.role==manager",
                       "--constraint-add", "node.hostname==" + worker.name, "count")
        wait_until(lambda: out.read_text().split() == list("512345"), out.read_text, 60)

    def test_a_stream_with_an_end_breaks_off_if_the_node_is_demoted_before_it(self):
        leader, node = self.lab.swarm(managers=2)
        later = int(time.time()) + 3600
        clients = []
        for path in ("/events?until=%d" % later, "/skein/v2/log?follow=1&to=99999"):
            clients.append(socket.socket(socket.AF_UNIX))
            self.addCleanup(clients[-1].close)
            clients[-1].settimeout(30)
            clients[-1].connect(node.socket)
            clients[-1].sendall(b"GET %s HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n" % path.encode())
            self.assertEqual(clients[-1].recv(12), b"HTTP/1.1 200")
        leader.docker("node", "demote", node.name)
        for client in clients:
            with contextlib.closing(client.makefile("rb")) as rest:
                self.assertFalse(rest.read().endswith(b"\r\n0\r\n\r\n"))


if __name__ == "__main__":
    unittest.main()
