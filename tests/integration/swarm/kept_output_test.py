"""The output of tasks that the cluster has forgotten, and what is said about output that is gone."""
import glob
import os
import subprocess
import time
import unittest

import shell_image
from lab import Lab, binary, wait_until

ON_TWO = ("--constraint", "node.hostname==node2")


def now():
    """For --since. The docker client rounds "0s" down to a whole second."""
    return "%.6f" % time.time()


class KeptOutputTest(unittest.TestCase):
    def start(self, *flags_of_two):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.one, self.two = self.lab.host().start(), self.lab.host(flags=flags_of_two).start()
        self.one.docker("swarm", "init", "--advertise-addr", self.one.address)
        self.two.join(self.one)
        for host in (self.one, self.two):
            shell_image.load(host)

    def create(self, name, command, *flags):
        self.one.docker("service", "create", "--detach", "--no-resolve-image", "--name", name, "--stop-signal", "KILL",
                        *flags, shell_image.NAME, "sh", "-c", command + "; exec sleep 1000")

    def logs(self, *words, status=0):
        return self.one.docker("service", "logs", *words, status=status)

    def wait_for(self, name, text, count=1):
        wait_until(lambda: self.logs(name, status=None).count(text) >= count, lambda: text + ": " + self.one.stderr)

    def scale(self, name, count):
        self.one.docker("service", "scale", "--detach", "%s=%d" % (name, count))

    def forget(self, name):
        """Its tasks leave the cluster, and their containers the nodes."""
        self.scale(name, 0)
        wait_until(lambda: not self.one.tasks(name, running=False) and not any(
            host.docker("ps", "-aq", "--filter", r"name=^%s\." % name) for host in (self.one, self.two)), "it is gone")

    def restart_two(self):
        self.two.kill()
        self.two.start()
        wait_until(lambda: self.logs("probe", status=None) == "" and not self.one.stderr, lambda: self.one.stderr)

    def kept(self):
        return [path for path in glob.glob(self.two.data_root + "/output/*") if os.path.isdir(path)]

    def test_forgotten_tasks_are_read_and_searched_until_their_node_leaves(self):
        self.start()
        one, stack = self.one, ("--label", "com.docker.stack.namespace=shop")
        self.create("probe", "true", *ON_TWO)
        self.create("backup", "echo begun; echo disk full >&2", *ON_TWO, *stack)
        self.create("near", "echo near and full", "--constraint", "node.hostname==node1", *stack)
        self.create("other", "echo full, too")
        self.wait_for("backup", "begun")
        self.wait_for("near", "full")
        self.wait_for("other", "full")
        one.wait_running("probe", 1)
        prefix = "backup.1.%s@node2    | " % one.tasks("backup", running=False)[0]["ID"][:12]
        for name in ("probe", "backup", "near"):
            self.forget(name)
        self.assertEqual(len(self.kept()), 1, "a task without output leaves nothing")
        self.restart_two()

        for client in (one.docker, one.skein):
            self.assertEqual((client("service", "logs", "backup"), one.stderr),
                             (prefix + "begun", prefix + "disk full\n"))
            self.assertRegex(client("service", "logs", "near"), r"^near\.1\.\w{12}@node1    \| near and full$")
            self.assertEqual(client("service", "logs", "--since", now(), "backup"), "")
        self.assertEqual(one.skein("service", "logs", "--raw", "--grep", "^b.g.n$", "backup") + one.stderr, "begun")
        self.assertEqual((one.skein("stack", "logs", "--raw", "--grep", "(?i)FULL", "shop"), one.stderr),
                         ("near and full", "disk full\n"))
        one.skein("service", "logs", "--grep", "(", "backup", status=125)
        one.skein("stack", "logs", "none", status=1)
        self.assertIn("nothing found in stack: none", one.stderr)

        self.follow_old_and_new_lines()
        self.forget("backup")
        self.logs("--raw", "--tail", "1", "backup")
        self.assertEqual(len(self.logs("--raw", "--tail", "3", "backup").split() + one.stderr.splitlines()), 3,
                         "removed containers count as one log")

        self.two.kill()
        wait_until(lambda: self.logs("backup", status=None) == "" and "node node2 is silent" in one.stderr,
                   lambda: one.stderr)
        self.logs("backup", status=1)
        self.assertIn("near and full", self.logs("near"))
        self.assertIn("| skein: node node2 is silent", one.stderr)

        self.two.start().docker("swarm", "leave")
        self.assertFalse(os.path.exists(self.two.data_root + "/output"))
        one.docker("node", "rm", "--force", "node2")
        for client in (one.docker, one.skein):
            client("service", "logs", "backup", status=1)
            self.assertIn("any output on node node2 is gone: removed from the swarm", one.stderr)

    def follow_old_and_new_lines(self):
        path = self.one.home + "/followed"
        with open(path, "wb") as file:
            reader = subprocess.Popen([binary("skein"), "-H", "unix://" + self.one.socket, "stack", "logs", "--follow",
                                       "--grep", "begun", "shop"], stdout=file)
        self.addCleanup(lambda: (reader.kill(), reader.wait()))

        def lines():
            with open(path, encoding="ascii") as followed:
                return followed.read().splitlines()

        wait_until(lines, "the forgotten task is read")
        self.scale("backup", 1)
        wait_until(lambda: len(set(lines())) == 2, "the new task is read")
        self.assertEqual(len(lines()), 2)

    def test_what_exceeds_the_budget_or_is_rotated_is_named(self):
        self.start("--output-keep-size", "64KiB")
        one, two = self.one, self.two
        self.create("probe", "true", "--replicas", "0")
        self.create("rare", "echo once", *ON_TWO)
        self.create("rotated", "seq 1 200; echo end", "--log-driver", "json-file", "--log-opt", "max-size=1k",
                    "--log-opt", "max-file=2", *ON_TWO)
        self.create("large", "seq 1 2000; echo end", *ON_TWO)
        self.create("many", "seq 1 120; echo end", "--replicas", "4", *ON_TWO)
        for name, text, count in (("rare", "once", 1), ("rotated", "| end", 1), ("large", "| end", 1),
                                  ("many", "| end", 4)):
            self.wait_for(name, text, count)
        self.assertNotIn("1", self.logs("--raw", "rotated").split())
        self.assertRegex(one.stderr, r"^skein: the output of task \w{12} \(rotated\.1\) on node2 before \S+Z is gone: "
                                     "the log was rot")
        self.assertEqual((self.logs("--raw", "--tail", "1", "rotated"), one.stderr), ("end", ""))

        self.forget("large")
        lines = self.logs("--raw", "large").split()
        self.assertEqual(lines, [str(number) for number in range(int(lines[0]), 2001)] + ["end"])
        self.assertIn("--output-keep-size", one.stderr)
        self.forget("rare")
        self.forget("many")
        self.assertIn("once", self.logs("rare"), "the service with the most output gives way")
        self.assertIn("| end", one.skein("service", "logs", "many"))
        self.assertRegex(one.stderr, "^note: the output of ended tasks of many on node2 .* --output-keep-size\n$")
        self.assertLessEqual(sum(map(os.path.getsize, glob.glob(two.data_root + "/output/*/*"))), 64 << 10)

        two.flags += ["--output-keep-age", "1ms"]
        self.restart_two()
        self.assertEqual((self.logs("rare", status=1), self.kept()), ("", []))
        self.assertIn("--output-keep-age", one.stderr)
        self.assertEqual(self.logs("--since", now(), "rare") + one.stderr, "")

    def test_output_is_not_kept_if_that_is_turned_off_nor_after_a_cleanup(self):
        self.start()
        one, two = self.one, self.two
        self.create("probe", "true", "--replicas", "0")
        self.create("first", "echo said", *ON_TWO)
        self.wait_for("first", "said")
        self.forget("first")
        self.assertEqual(len(self.kept()), 1)
        two.stop()
        subprocess.run(["nsenter", "--net=/run/netns/" + two.netns, binary("skeind"), "cleanup", "--data-root",
                        two.data_root, "--exec-root", two.exec_root, "--cgroup-parent", two.cgroup], check=True)
        self.assertEqual(self.kept(), [])
        two.flags += ["--output-keep-size", "0"]
        two.start()
        self.create("second", "echo said", *ON_TWO)
        self.wait_for("second", "said")
        self.forget("second")
        self.assertEqual(self.kept(), [])
        for name in ("first", "second"):
            self.assertEqual(self.logs(name, status=1), "")
            self.assertIn("the node kept no output of removed containers, or was cleaned up", one.stderr)

    def test_a_lost_container_and_a_stopping_daemon_are_named(self):
        self.start()
        one, two = self.one, self.two
        self.create("once", "echo said", "--restart-condition", "none", "--label", "skein.failover-after=1h", *ON_TWO)
        self.create("near", "echo near", "--constraint", "node.hostname==node1")
        one.wait_running("once", 1)
        two.power_off()
        for path in glob.glob(two.data_root + "/containers/*/*.json") + glob.glob(two.data_root + "/containers/*/*.pb"):
            os.truncate(path, 0)  # they were not flushed
        two.start()
        wait_until(lambda: not one.tasks("once"), "the task has failed")
        self.assertEqual(self.logs("once", status=1), "")
        self.assertIn("is gone: its container was lost", one.stderr)

        container = one.wait_running("near", 1)[0]["Status"]["ContainerStatus"]["ContainerID"]
        followers = [subprocess.Popen(["docker", "-H", "unix://" + one.socket, *words], stdout=subprocess.PIPE,
                                      stderr=subprocess.PIPE, text=True)
                     for words in (("service", "logs", "-f", "near"), ("logs", "-f", container))]
        for follower in followers:
            self.addCleanup(follower.kill)
            self.assertIn("near", follower.stdout.readline())
        one.stop()
        for follower in followers:
            self.assertIn("the daemon is stopping", follower.communicate(timeout=30)[1])
            self.assertEqual(follower.returncode, 1)

    def test_a_follower_is_told_when_its_manager_is_demoted(self):
        self.start()
        one, two = self.one, self.two
        one.docker("node", "promote", "node2")
        self.create("near", "echo near")
        wait_until(lambda: two.docker("service", "logs", "near", status=None), "the new manager has the line")
        follower = subprocess.Popen(["docker", "-H", "unix://" + two.socket, "service", "logs", "-f", "near"],
                                    stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(follower.kill)
        self.assertIn("near", follower.stdout.readline())
        one.docker("node", "demote", "node2")
        self.assertIn("this node was demoted", follower.communicate(timeout=30)[1])
        self.assertEqual(follower.returncode, 1)
