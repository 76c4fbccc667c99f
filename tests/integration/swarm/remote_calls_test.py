"""Containers of other nodes, from a manager that does not lead. The truth is the same command on the task's node."""
import fcntl
import json
import os
import pty
import random
import select
import signal
import socket
import struct
import subprocess
import termios
import unittest

import shell_image
from lab import Lab, binary, wait_until
from route_lab import in_namespace

ECHO = "echo started; echo warned >&2; exec nc -ll -p 7000 -e cat"


class RemoteCallsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.leader, cls.manager, cls.worker = (cls.lab.host() for _ in range(3))
        for node in (cls.manager, cls.worker):
            cls.write(node, "rules.json", {"rules": []})
            cls.write(node, "skeind.json", {})
            node.flags += ["--access-rules", node.home + "/rules.json", "--config-file", node.home + "/skeind.json"]
        cls.leader.start().docker("swarm", "init", "--advertise-addr", cls.leader.address)
        cls.manager.start().join(cls.leader, "manager")
        cls.worker.start().join(cls.leader)
        for name, node in (("web", cls.worker), ("near", cls.manager)):
            shell_image.load(node)
            cls.leader.docker("service", "create", "--detach", "--no-resolve-image", "--name", name, "--replicas", "2",
                              "--label", "tier=prod", "--constraint", "node.hostname==" + node.name,
                              "--stop-grace-period", "0s", shell_image.NAME, "sh", "-c", ECHO)
        cls.manager.wait_running("near", 2)
        cls.manager.wait_running("web", 2)

    def setUp(self):
        self.whole, self.name = self.container("web", 1)

    @staticmethod
    def write(node, name, content):
        with open(os.path.join(node.home, name), "w", encoding="ascii") as file:
            json.dump(content, file)

    def container(self, service, slot):
        (task,) = [task for task in self.manager.wait_running(service, 2) if task["Slot"] == slot]
        return task["Status"]["ContainerStatus"]["ContainerID"], "%s.%d.%s" % (service, slot, task["ID"])

    def test_a_service_comes_before_the_beginning_of_an_id(self):
        local = self.container("near", 1)[0]
        name = local[:3]
        self.assertEqual(self.manager.skein("exec", local[:8], "hostname"), local[:12])
        self.manager.docker("service", "create", "--detach", "--no-resolve-image", "--name", name, "--hostname",
                            "meant", "--constraint", "node.role==worker", "--stop-grace-period", "0s",
                            shell_image.NAME, "sleep", "1000")
        self.addCleanup(self.manager.docker, "service", "rm", name)
        self.manager.wait_running(name, 1)
        self.assertEqual(self.manager.skein("exec", name, "hostname"), "meant")
        self.assertEqual(self.manager.skein("container", "inspect", "--format", "{{.Config.Hostname}}", name), "meant")

    def configure(self, node, name, content):
        self.write(node, name, content)
        before = node.log().count("Reloaded configuration")
        node.process.send_signal(signal.SIGHUP)
        wait_until(lambda: node.log().count("Reloaded configuration") > before, node.log)

    def client(self, program, *words, **streams):
        environment = dict(os.environ, DOCKER_HOST="unix://" + self.manager.socket, DOCKER_CONFIG=self.manager.home,
                           SKEIN_HOST="unix://%s/control.sock" % self.manager.exec_root)
        path = program if program == "docker" else binary(program)
        process = subprocess.Popen(["nsenter", "--net=/run/netns/" + self.manager.netns, path, *words],
                                   env=environment, **streams)
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        return process

    def test_the_same_as_on_the_node(self):
        wait_until(lambda: "7000" in self.worker.docker("exec", self.whole, "netstat", "-ltn"), "it listens")
        for words in (["exec", "-e", "A=b c", "NAME", "sh", "-c", "echo $A; hostname; echo no >&2; exit 7"],
                      ["exec", "NAME", "/nope"], ["exec", "-d", "NAME", "/nope"], ["logs", "--timestamps", "NAME"],
                      ["top", "NAME", "-o", "pid,args"], ["cp", "NAME:/nope", "-"],
                      ["inspect", "-f", "{{.Id}} {{.Name}} {{.State.Pid}} {{json .Config}}", "NAME"]):
            for name in (self.name, self.whole[:12]):
                typed = [word.replace("NAME", name) for word in words]
                here, there = ((node.docker(*typed, status=None), node.stderr.replace(self.whole, name))
                               for node in (self.manager, self.worker))
                self.assertEqual(here, there, typed)
        self.manager.docker("exec", self.name, "sh", "-c", "exit 7", status=7)
        self.manager.skein("exec", "web.1", "sh", "-c", "exit 7", status=7)
        self.assertEqual(self.manager.docker("stats", "--no-stream", "--format", "{{.Name}}", self.whole), self.name)
        self.assertEqual(self.manager.skein("stats", "--no-stream", "--format", "{{.Name}}", "web.1"), self.name)
        self.manager.docker("kill", self.whole, status=1)
        self.assertIn("No such container", self.manager.stderr)

    def test_an_archive_has_the_same_entries_as_on_the_node(self):
        self.manager.docker("exec", self.name, "sh", "-ec",
                            "mkdir -p /odd/%s; cd /odd; echo 1 >é; ln é same; ln -s /é link; mkfifo pipe;"
                            r"echo 2 >$(printf 'a\376')" % ("d" * 200))
        for path in ("/odd", "/odd/.", "/odd/link", "/odd/é"):
            here, there = (subprocess.check_output(["sh", "-c", 'docker -H unix://$0 cp $1 - | tar tv', node.socket,
                                                    self.name + ":" + path]) for node in (self.manager, self.worker))
            self.assertEqual(here, there)
            self.assertTrue(here)

    def test_short_names(self):
        second, near = self.container("web", 2), self.container("near", 2)
        for typed, container in (("web", self.whole), ("web.1", self.whole), ("web.2", second[0]), ("near.2", near[0]),
                                 ("web." + self.worker.name, self.whole), (second[1].split(".")[2], second[0])):
            self.assertEqual(self.manager.skein("exec", typed, "hostname"), container[:12], typed)
            self.assertEqual(self.manager.docker("exec", "task:" + typed, "hostname"), container[:12], typed)
            self.assertEqual(self.manager.skein("container", "inspect", "-f", "{{.Id}}", typed), container, typed)
        self.assertEqual(self.manager.skein("inspect", "-f", "{{.Spec.Name}}", "web"), "web")
        self.assertEqual(self.manager.skein("logs", "web.2"), "started")
        self.assertIn("PID", self.manager.skein("top", "web"))
        for typed, why in (("web.3", "no task of web.3 has a container"), ("wed", "No such container: wed")):
            self.manager.skein("exec", typed, "true", status=1)
            self.assertIn(why, self.manager.stderr)

    def test_large_streams_both_ways(self):
        data = random.Random(1).randbytes(6 << 20)
        source, back = self.manager.home + "/source", self.manager.home + "/back"
        with open(source, "wb") as file:
            file.write(data)
        for program, name in (("docker", self.name), ("skein", "web.1")):
            copier = self.client(program, "exec", "-i", name, "cat", stdin=subprocess.PIPE, stdout=subprocess.PIPE)
            self.assertTrue(copier.communicate(data, timeout=90)[0] == data, program)
            self.assertEqual(copier.returncode, 0)
            run = getattr(self.manager, program)
            run("cp", source, name + ":/" + program)
            run("cp", name + ":/" + program, back)
            with open(back, "rb") as file:
                self.assertTrue(file.read() == data, program)
            os.unlink(back)
            run("cp", source, name + ":/no/such/folder/", status=1)
        # The clients first ask whether the target exists, which is no refusal.
        self.assertNotIn("Could not find the file /docker", self.leader.skein("log", "tail", "--from", "1"))

    def test_a_terminal_and_its_size(self):
        for program in ("docker", "skein"):
            ours, theirs = pty.openpty()
            self.addCleanup(os.close, ours)
            fcntl.ioctl(ours, termios.TIOCSWINSZ, struct.pack("4H", 31, 101, 0, 0))
            shell = self.client(program, "exec", "-it", self.name, "sh", stdin=theirs, stdout=theirs, stderr=theirs)
            os.close(theirs)

            def shows(size, ours=ours):
                os.write(ours, b"stty size\n")
                seen = b""
                while len(seen) < 65536 and select.select([ours], [], [], 0.3)[0]:
                    seen += os.read(ours, 4096)
                return size in seen

            wait_until(lambda: shows(b"31 101"), "the first size")
            fcntl.ioctl(ours, termios.TIOCSWINSZ, struct.pack("4H", 42, 77, 0, 0))
            shell.send_signal(signal.SIGWINCH)
            wait_until(lambda: shows(b"42 77"), "the second size")
            os.write(ours, b"exit 3\n")
            self.assertEqual(shell.wait(timeout=30), 3)

    def echoes(self, port, data):
        script = ("import socket,sys,threading\ns=socket.create_connection(('127.0.0.1',%d),30)\n"
                  "def up(): s.sendall(sys.stdin.buffer.read()); s.shutdown(%d)\n"
                  "threading.Thread(target=up).start()\n"
                  "while b:=s.recv(65536): sys.stdout.buffer.write(b)" % (port, socket.SHUT_WR))
        return subprocess.run(["nsenter", "--net=/run/netns/" + self.manager.netns, "python3", "-c", script],
                              input=data, capture_output=True, timeout=60, check=False).stdout == data

    def test_port_forward(self):
        forwarder = self.client("skein", "port-forward", "web.2", ":7000", "7001", stdout=subprocess.PIPE,
                                stderr=subprocess.PIPE, text=True)
        port = int(forwarder.stdout.readline().split()[1].split(":")[1])
        wait_until(lambda: self.echoes(port, b"hello"), "the task listens")
        self.assertTrue(self.echoes(port, random.Random(2).randbytes(4 << 20)))
        old = self.container("web", 2)[0]
        self.worker.docker("kill", old)
        wait_until(lambda: self.container("web", 2)[0] != old and self.echoes(port, b"again"), "its successor")
        self.assertFalse(self.echoes(7001, b"nobody"))
        forwarder.terminate()
        self.assertIn("port 7001 of the container's loopback: Connection refused", forwarder.stderr.read())
        wait_until(lambda: any("port-forward" in line and "root (uid 0)" in line for line in self.leader.skein(
            "log", "tail", "--from", "1", "--format", "json").splitlines()), "it is logged with the person")
        self.manager.skein("port-forward", "web", "53/udp", status=125)

    def test_rules_the_flag_and_the_log(self):
        self.manager.skein("--reason", "ticket 12", "exec", "web.1", "uname")
        self.manager.docker("top", self.name)

        def accesses():
            lines = self.leader.skein("log", "tail", "--from", "1", "--format", "json").splitlines()
            return [line for line in lines if "AccessLogged" in line and self.name in line]

        (line,) = wait_until(lambda: [line for line in accesses() if "uname" in line], accesses)
        self.assertIn("ticket 12", line)
        self.assertIn("root (uid 0)", line)
        wait_until(lambda: any("container top" in line for line in accesses()), accesses)
        for node in (self.manager, self.worker):
            self.configure(node, "rules.json", {"rules": [{"deny": ["container exec", "container logs"],
                                                           "labels": ["tier=prod"], "message": "ask " + node.name}]})
            for words in (["exec", self.whole, "true"], ["exec", "task:web", "true"], ["logs", self.name]):
                self.manager.docker(*words, status=1)
                self.assertIn("ask " + node.name, self.manager.stderr)
            self.configure(node, "rules.json", {"rules": []})
        self.configure(self.worker, "skeind.json", {"remote-calls": "off"})
        self.addCleanup(self.configure, self.worker, "skeind.json", {})
        for run, name in ((self.manager.docker, self.name), (self.manager.skein, "web")):
            run("exec", name, "true", status=1)
            self.assertIn("node3: it refuses calls from managers", self.manager.stderr)
        self.manager.skein("inspect", self.whole, status=1)
        self.assertIn("node3: it refuses calls from managers", self.manager.stderr)
        self.assertEqual(self.manager.docker("inspect", "-f", "{{.Slot}}", self.name), "1")
        self.assertIn("started", self.manager.docker("service", "logs", "web"))

    def test_an_exec_belongs_to_its_task(self):
        made = self.manager.http("POST", "/containers/%s/exec" % self.whole, {"Cmd": ["true"]})[1]["Id"]
        other = self.container("web", 2)[1].split(".")[2] + made[made.index("-"):]
        self.assertEqual(self.manager.http("POST", "/exec/%s/start" % other, {"Detach": True})[0], 404)
        self.assertEqual(self.leader.get("/exec/%s/json" % made)["ID"], made)

    def test_with_a_broken_connection_the_client_fails(self):
        clients = [self.client(program, "exec", self.name, "sh", "-c", "echo on; sleep 1000", stdout=subprocess.PIPE,
                               stderr=subprocess.PIPE, text=True) for program in ("docker", "skein")]
        for client in clients:
            self.assertEqual(client.stdout.readline(), "on\n")
        execs = [self.worker.get("/exec/%s/json" % each)
                 for each in self.worker.get("/containers/%s/json" % self.whole)["ExecIDs"]]
        cut = next(each["ID"] for each in execs if "echo on; sleep 1000" in each["ProcessConfig"]["arguments"])
        follower, forwarder = (self.client("skein", *words, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
                               for words in (["logs", "-f", "web.1"], ["port-forward", "web.1", "7000"]))
        self.assertTrue(follower.stdout.readline() and forwarder.stdout.readline())
        wait_until(lambda: self.echoes(7000, b"hello"), "the task listens")
        with in_namespace(self.manager.netns, lambda: socket.create_connection(("127.0.0.1", 7000), 60)) as forwarded:
            forwarded.sendall(b"x")
            self.assertEqual(forwarded.recv(1), b"x")
            self.worker.kill()
            self.assertRaises(ConnectionResetError, forwarded.recv, 1)
        forwarder.terminate()
        self.assertEqual(forwarder.stderr.read().count("a connection to web.1 broke off"), 1)
        self.assertIn("the answer broke off", follower.communicate(timeout=60)[1])
        for client in clients:
            self.assertIn("may still run", client.communicate(timeout=60)[1])
            self.assertEqual(client.returncode, 1)
        self.worker.start()
        wait_until(lambda: self.manager.skein("exec", "web", "echo", "back", status=None) == "back", "a new session")
        self.leader.docker("node", "demote", self.manager.name)  # no test follows this one
        wait_until(lambda: not self.manager.get("/info")["Swarm"]["ControlAvailable"], "it is no manager")
        answer = self.manager.http("GET", "/exec/%s-%s/json" % (self.name.split(".")[2], cut))[1]
        self.assertIn("may still run", answer["message"])


if __name__ == "__main__":
    unittest.main()
