"""/skein/v2/log with a real daemon: shipped over restarts, and compared with the published schema."""
from __future__ import annotations

import http.server
import json
import os
import socket
import subprocess
import time
import unittest
from typing import Any

from lab import REPOSITORY, Daemon, Lab, binary, wait_until


def text_of(path: str) -> str:
    if not os.path.exists(path):
        return ""
    with open(path, encoding="utf-8") as file:
        return file.read()


def lines_of(path: str) -> list[dict[str, Any]]:
    with open(path, encoding="utf-8") as file:
        return [json.loads(line) for line in file]


class StreamTest(unittest.TestCase):
    lab: Lab
    node: Daemon

    @classmethod
    def setUpClass(cls) -> None:
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.node = cls.lab.daemon().start()
        cls.node.docker("swarm", "init", "--advertise-addr", "127.0.0.1")

    def make_config(self, name: str) -> None:
        status, answer = self.node.http("POST", "/v1.44/configs/create", {"Name": name, "Data": "eA=="})
        self.assertEqual(status, 201, answer)

    def start(self, out: str, *arguments: str) -> subprocess.Popen[str]:
        environment = dict(os.environ, SKEIN_HOST="unix://%s/control.sock" % self.node.exec_root)
        with open(out, "a", encoding="utf-8") as file:
            process = subprocess.Popen([binary("skein")] + list(arguments), env=environment, stdout=file,
                                       stderr=subprocess.STDOUT, text=True)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def clients(self) -> int:
        """Connections to the daemon's sockets. The kernel lists them in the namespace of the client."""
        with open("/proc/self/net/unix", encoding="ascii") as file:
            return sum(" 03 " in line and self.node.exec_root in line for line in file)

    def end_at(self, path: str, name: str) -> None:
        wait_until(lambda: name in text_of(path), "the event about %s" % name)

    def test_shipping_goes_on_after_both_sides_were_killed(self) -> None:
        out, cursor = self.node.home + "/shipped.json", self.node.home + "/cursor"
        command = ("log", "ship", out, "--cursor", cursor)
        shipper = self.start(self.node.home + "/ship.log", *command)
        for number in range(6):
            self.make_config("shipped%d" % number)
            if number == 2:
                self.node.kill()
                self.node.start()
            if number == 4:
                shipper.kill()
                shipper.wait()
                shipper = self.start(self.node.home + "/ship.log", *command)
        self.end_at(out, "shipped5")
        _, all_lines = self.node.http("GET", "/skein/v2/log", raw=True)
        shipped = lines_of(out)
        self.assertEqual(shipped, [json.loads(line) for line in all_lines.splitlines()][:len(shipped)])

    def follower_outlasts_restart(self, out: str, head_start: float, *flags: str) -> bool:
        follower = self.start(out, "log", "tail", "-f", "--last", "0", "--filter", "type=ConfigCreated", *flags)
        wait_until(self.clients, "the follower has connected")
        time.sleep(head_start)
        self.node.kill()
        wait_until(lambda: follower.poll() is not None or "\nWaiting " in text_of(out), "its reaction")
        self.node.start()
        return follower.poll() is None

    def test_events_that_have_waited_for_the_receiver_share_a_request(self) -> None:
        bodies: list[str] = []

        class Receiver(http.server.BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                bodies.append(self.rfile.read(int(self.headers["Content-Length"])).decode())
                self.send_response(204)
                self.end_headers()

        with http.server.HTTPServer(("127.0.0.1", 0), Receiver) as server:
            server.timeout = 30

            def receive_until(name: str) -> None:
                for _ in range(200):
                    server.handle_request()
                    if name in bodies[-1]:
                        return
                self.fail("no event about " + name)
            self.make_config("before-the-pause")
            self.start(self.node.home + "/batch.log", "log", "ship", "http://127.0.0.1:%d/" % server.server_port,
                       "--cursor", self.node.home + "/batch-cursor")
            receive_until("before-the-pause")
            bodies.clear()
            for number in range(100):
                self.make_config("waiting%d" % number)
            receive_until("waiting99")
        self.assertLess(len(bodies), 20)
        self.assertEqual("".join(bodies).count('"name":"waiting'), 100)

    def expect_tail_to_outlast_restart(self, name: str, *flags: str) -> None:
        out = self.node.home + "/tail-" + name
        # Nothing shows when the follower has learned where the log ends. If the daemon dies earlier, the follower
        # exits, and the next attempt gives it more time.
        self.assertTrue(any(self.follower_outlasts_restart(out, 0.1 * 2 ** attempt, *flags) for attempt in range(8)),
                        text_of(out))
        self.make_config(name)
        self.end_at(out, name)

    def test_tail_goes_on_after_a_restart_before_its_first_event(self) -> None:
        self.expect_tail_to_outlast_restart("after_restart", "--format", "json")

    def test_tail_as_text_goes_on_after_a_restart_before_its_first_event(self) -> None:
        self.expect_tail_to_outlast_restart("text_after_restart")

    def test_followers_end_when_a_backup_replaces_the_log(self) -> None:
        home, backup = self.node.home, self.node.home + "/backup"
        self.node.skein("backup", backup)
        filtered = ("log", "ship", home + "/none.json", "--cursor", home + "/none", "--filter", "type=SecretRemoved")
        followers = {home + "/%d.out" % number: command for number, command in enumerate((
            ("log", "tail", "-f"), ("log", "tail", "-f", "--format", "json-v2"),
            ("log", "ship", home + "/all.json", "--cursor", home + "/all")))}
        processes = [self.start(out, *command) for out, command in followers.items()]
        self.make_config("lost")
        self.node.skein(*filtered, "--once")
        for path in (home + "/0.out", home + "/1.out", home + "/all.json"):
            self.end_at(path, "lost")
        self.node.docker("swarm", "leave", "--force")
        wait_until(lambda: "only managers have the log" in text_of(home + "/2.out"), lambda: text_of(home + "/2.out"))
        self.node.skein("restore", "--advertise-addr", "127.0.0.1", backup)
        for process, out in zip(processes, followers):
            self.assertEqual(process.wait(timeout=30), 1, text_of(out))
            self.assertIn("the log is not the one that was read before", text_of(out))
        self.node.skein(*filtered, "--once", status=1)
        self.assertIn("the log is not the one that was read before", self.node.stderr)

    def test_tail_ends_at_the_same_record_in_both_formats(self) -> None:
        tail = ("log", "tail", "--from", "2", "--to", "3")
        lines = self.node.skein(*tail, "--format", "json").splitlines()
        self.assertEqual({json.loads(line)["index"] for line in lines}, {2, 3})
        self.assertEqual(len(self.node.skein(*tail).splitlines()), len(lines))
        self.assertEqual(self.node.skein("log", "show", "3", "--format", "json").splitlines()[-1], lines[-1])

    def test_lines_follow_the_published_schema(self) -> None:
        import jsonschema
        with open(REPOSITORY + "/docs/schema/log-line-v2.json", encoding="utf-8") as file:
            schema = json.load(file)
        check = jsonschema.Draft7Validator(schema)
        self.node.create("checked", "--replicas", "0")
        _, text = self.node.http("GET", "/skein/v2/log?heartbeat=1", raw=True)
        lines = [json.loads(line) for line in text.splitlines()]
        self.assertIn("ServiceCreated", {line["type"] for line in lines})
        for line in lines:
            self.assertEqual([error.message for error in check.iter_errors(line)], [], line)
        self.assertTrue(list(check.iter_errors(dict(lines[0], index="1"))), "the schema checks something")

    def test_followers_do_not_lock_out_operators(self) -> None:
        followers = []
        for _ in range(600):
            follower = socket.socket(socket.AF_UNIX)
            self.addCleanup(follower.close)
            follower.connect(self.node.socket)
            follower.sendall(b"GET /skein/v2/log?follow=1&last=0&heartbeat=1 HTTP/1.1\r\nHost: x\r\n\r\n")
            followers.append(follower)
            if b" 200 " not in follower.recv(64):
                break
        self.assertGreater(len(followers), 100)
        self.assertIn("ID", self.node.docker("node", "ls"))


if __name__ == "__main__":
    unittest.main()
