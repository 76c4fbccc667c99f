"""What ends the daemon twice, or is damaged, is set aside, and the rest is served.

A named pipe in place of a file makes the daemon wait at that file, where the test kills it.
"""
import contextlib
import fnmatch
import glob
import json
import os
import shutil
import subprocess
import sys
import unittest

import shell_image
from lab import Lab, binary, wait_until

SHELL = shell_image.NAME
# Accepts connections, writes a line for each, and never answers.
SILENT_REGISTRY = """
import socket
server, held = socket.create_server(("127.0.0.1", 5056)), []
print("listening", flush=True)
for _ in range(100):
    held.append(server.accept())
    print("connected", flush=True)
"""
# In place of conmon: while a file exists, kills the daemon that starts it for a container with the variable FATAL.
# That daemon is not the parent, and the pid file may name the next one. config.json has a path with its process id.
FATAL_CONMON = """#!/bin/sh
for word; do [ "$last" = -b ] && bundle=$word; last=$word; done
daemon=$(grep -o '"/proc/[0-9]*/fd/' "$bundle/config.json" | tr -cd 0-9)
if [ -e %s ] && grep -q FATAL "$bundle/config.json"; then kill -9 "$daemon"; exit 1; fi
exec %s "$@"
"""


class SetAsideTest(unittest.TestCase):
    def setUp(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        self.node = lab.daemon().start()
        shell_image.load(self.node)

    def run_container(self, name, *flags):
        """-> its folder"""
        made = self.node.docker("run", "-d", "--name", name, *flags, SHELL, "sleep", "1000")
        return os.path.join(self.node.data_root, "containers", made)

    def field(self, name, path):
        return self.node.docker("inspect", "-f", "{{%s}}" % path, name)

    def warnings(self):
        return [each for each in self.node.get("/info")["Warnings"] or [] if "set aside" in each]

    def is_at(self, subject, step, ends):
        for path in glob.glob("%s/attempts/*.%d.running" % (self.node.exec_root, ends)):
            with contextlib.suppress(FileNotFoundError), open(path, encoding="ascii") as marker:
                if fnmatch.fnmatchcase(marker.read(), "%s\n%s\n" % (subject, step)):
                    return True
        return False

    def end_twice_at(self, path, subject, step):
        with contextlib.suppress(FileNotFoundError):
            os.unlink(path)
        os.mkfifo(path)
        for ends in range(2):
            self.node.start(wait=False)
            wait_until(lambda: self.is_at(subject, step, ends), "the daemon reads " + path)
            self.node.kill()

    def assert_reported(self, words):
        self.assertEqual([words in each for each in self.warnings()], [True], self.warnings())
        self.assertIn(words, self.node.log())
        self.assertIn(words, " ".join(self.node.skein("doctor", status=None).split()))

    def test_a_container_whose_record_ends_the_daemon_twice_keeps_running(self):
        folder = self.run_container("bad", "-v", "kept:/data", "-v", "/anonymous", "--rm")
        self.run_container("good")
        pid, address = int(self.field("bad", ".State.Pid")), self.field("bad", ".NetworkSettings.IPAddress")
        self.node.stop()
        self.end_twice_at(folder + "/record.json", "container " + folder[-64:], "record")
        self.node.start()
        self.assert_reported("container bad (%s) is set aside: the daemon ended 2 times" % folder[-64:-52])
        self.assertRegex(self.node.docker("ps", "-f", "name=bad", "--format", "{{.Status}}"), r"^Up .*\(set aside\)$")
        self.assertEqual(int(self.field("bad", ".State.Pid")), pid)
        self.node.docker("exec", "good", "ping", "-c", "1", "-W", "20", address)
        self.node.docker("volume", "prune", "-f")
        self.node.docker("volume", "rm", "kept", status=1)
        self.assertEqual(len(self.node.docker("volume", "ls", "-q").split()), 2)
        self.node.stop()
        self.node.start()
        self.node.docker("rm", "-f", "bad")
        wait_until(lambda: not os.path.exists("/proc/%d" % pid), "the end of its process")
        self.assertFalse(os.path.exists(folder))
        self.assertEqual(self.warnings(), [])
        self.node.docker("volume", "rm", "kept")

    def test_a_container_whose_log_driver_ends_the_daemon_twice_starts_again_only_by_hand(self):
        logs = ("--log-driver", "syslog", "--log-opt", "syslog-address=udp://127.0.0.1:5514")
        folder = self.run_container("bad", "--restart", "always", *logs)
        self.run_container("good", "--restart", "always", *logs)
        self.node.stop()
        self.end_twice_at(folder + "/log-sent", "container " + folder[-64:], "resume")
        self.node.start()
        self.assertIn("is set aside", self.field("bad", ".State.Error"))
        for name in ("bad", "good"):
            Lab.end(int(self.field(name, ".State.Pid")))
        wait_until(lambda: self.field("good", ".RestartCount") == "1", "the restart of the other container")
        wait_until(lambda: self.field("bad", ".State.Status") == "exited", "its end")
        self.node.docker("container", "prune", "-f")
        os.unlink(folder + "/log-sent")
        self.node.docker("start", "bad")
        self.assertEqual(self.field("bad", ".State.Status") + self.field("bad", ".State.Error"), "running")
        self.assertEqual(self.warnings(), [])

    def test_a_container_with_a_damaged_record_keeps_its_data(self):
        self.node.docker("run", "--name", "bad", SHELL, "sh", "-c", "echo precious >/file")
        record = os.path.join(self.node.data_root, "containers", self.field("bad", ".Id"), "record.json")
        self.node.stop()
        os.rename(record, record + ".whole")
        with open(record, "w", encoding="ascii") as file:
            file.write('{"format": 1, "id')
        self.node.start()
        self.assert_reported("record.json is damaged")
        self.node.docker("start", "bad", status=1)
        self.assertIn("is set aside", self.node.stderr)
        self.assertIn("precious", self.node.docker("cp", "bad:/file", "-"))
        self.node.stop()
        self.assertEqual(os.path.getsize(record), 17)
        os.rename(record + ".whole", record)
        self.node.start()
        self.node.docker("start", "bad")

    def test_a_container_that_lacks_one_of_its_files_keeps_running_and_keeps_its_data(self):
        paths = [self.run_container(name) + "/" + name for name in ("record.json", "task.pb")]
        removed = self.run_container("removed")
        self.node.stop()
        for path in paths:
            os.rename(path, path + ".whole")
        os.rename(removed + "/record.json", removed + "/removed.json")
        self.node.start()
        self.assertFalse(os.path.exists(removed), "an interrupted removal is finished")
        self.assertEqual(len(self.warnings()), 2, self.warnings())
        for name in ("record.json", "task.pb"):
            self.node.docker("restart", name, status=1)
            self.assertIn("is set aside", self.node.stderr)
            self.assertEqual(self.field(name, ".State.Status"), "running")
        self.node.power_off()
        self.node.start().stop()
        for path in paths:
            os.rename(path + ".whole", path)
        self.node.start().docker("start", "record.json", "task.pb")

    def test_a_restart_that_the_daemon_did_not_finish_is_repeated(self):
        for number, end in enumerate((self.node.kill, self.node.power_off)):
            name = "c%d" % number
            path = self.run_container(name, "--restart", "unless-stopped") + "/record.json"
            end()
            with open(path, encoding="utf-8") as file:
                record = json.load(file)
            with open(path, "w", encoding="utf-8") as file:
                json.dump(dict(record, phase=0, started=0, restarts=1), file)  # as it is just before the start
            self.node.start()
            wait_until(lambda one=name: self.field(one, ".State.Status") == "running", self.node.log)

    def test_a_stored_image_that_ends_the_daemon_twice_can_be_removed(self):
        self.node.docker("load", "-i", binary("whoami.tar"))
        blob = "%s/image/blobs/sha256/%s" % (self.node.data_root, self.field("skein/whoami:1", ".Id")[7:])
        self.node.stop()
        self.end_twice_at(blob, "image sha256:" + blob[-64:], "read")
        self.node.start()
        self.assert_reported("is set aside: the daemon ended 2 times while reading it")
        self.node.docker("run", "--rm", SHELL, "true")
        self.node.docker("run", "skein/whoami:1", status=125)
        self.assertIn("is set aside", self.node.stderr)
        self.node.docker("rmi", "skein/whoami:1")
        self.assertEqual(self.warnings(), [])

    def rejected(self, service, words):
        wait_until(lambda: words in self.node.docker("service", "ps", "--no-trunc", service),
                   lambda: self.node.docker("service", "ps", "--no-trunc", service))

    def test_a_pull_that_ends_the_daemon_twice_is_rejected_until_it_is_forced(self):
        self.node.swarm()
        registry = subprocess.Popen(["nsenter", "--net=/run/netns/" + self.node.netns, sys.executable, "-c",
                                     SILENT_REGISTRY], stdout=subprocess.PIPE, text=True)
        self.addCleanup(lambda: (registry.kill(), registry.wait(), registry.stdout.close()))
        self.assertEqual(registry.stdout.readline(), "listening\n")
        self.node.create("bad", "--restart-delay", "1s", image="127.0.0.1:5056/app:1")
        self.assertEqual(registry.stdout.readline(), "connected\n")  # the manager asks what the tag means
        for _ in range(2):
            self.assertEqual(registry.stdout.readline(), "connected\n")
            self.node.kill()
            self.node.start()
        self.rejected("bad", "image 127.0.0.1:5056/app:1 is set aside: the daemon ended 2 times while pulling it")
        self.assert_reported("is set aside")
        self.node.create("good")
        self.node.wait_running("good", 1)
        self.node.docker("service", "update", "-d", "--force", "--no-resolve-image", "bad")
        self.assertEqual([registry.stdout.readline() for _ in ("lookup", "pull")], ["connected\n"] * 2)

    def test_a_log_that_ends_the_daemon_twice_sets_its_task_and_service_aside(self):
        self.node.swarm()
        self.node.create("bad", "--replicas", "0", "--log-driver", "syslog", "--log-opt",
                         "syslog-address=udp://127.0.0.1:5514")
        self.node.docker("service", "scale", "-d", "bad=1")  # the first update rewrites the spec
        [task] = self.node.wait_running("bad", 1)
        container = task["Status"]["ContainerStatus"]["ContainerID"]
        log = os.path.join(self.node.data_root, "containers", container, container + "-local.log")
        self.node.stop()
        self.end_twice_at(log, "service *", "forward")  # this marker is written after that of the container
        self.node.start()
        self.assertIn("is set aside", self.field(container, ".State.Error"))
        self.node.docker("service", "scale", "-d", "bad=2")
        self.rejected("bad", "service bad is set aside")
        self.assertEqual([each["ID"] for each in self.node.tasks("bad")], [task["ID"]])

    def test_tasks_that_end_the_daemon_twice_are_rejected_until_they_are_forced(self):
        conmon, flag = self.node.home + "/conmon", self.node.home + "/fatal"
        with open(conmon, "w", encoding="ascii") as script, open(flag, "w", encoding="ascii"):
            script.write(FATAL_CONMON % (flag, shutil.which("conmon")))
        os.chmod(conmon, 0o755)
        self.node.stop()
        self.node.wrapper = ["env", "PATH=%s:%s" % (self.node.home, os.environ["PATH"])]
        self.node.start().swarm()
        self.node.create("bad", "--replicas", "0", "--env", "FATAL=1", "--restart-delay", "1s")
        self.node.docker("service", "scale", "-d", "bad=3", status=None)
        self.node.process.wait(timeout=60)
        self.node.start(wait=False).process.wait(timeout=60)
        self.node.start()
        self.rejected("bad", "service bad is set aside: the daemon ended 2 times while starting its tasks")
        self.assert_reported("service bad is set aside")
        self.node.create("good")
        self.node.wait_running("good", 1)
        os.unlink(flag)
        self.node.docker("service", "update", "-d", "--force", "--no-resolve-image", "bad")
        self.node.wait_running("bad", 3)


if __name__ == "__main__":
    unittest.main()
