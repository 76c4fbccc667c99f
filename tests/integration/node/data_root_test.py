"""The data root of a node is full, does not respond, or was copied to another place."""
import os
import subprocess
import unittest

import shell_image
from lab import Lab, binary, wait_until
from own_disk import OwnDisk

SHELL = shell_image.NAME


class DataRootTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)

    def test_a_daemon_starts_on_a_full_disk_and_lets_people_free_space(self):
        node = self.lab.daemon()
        disk = OwnDisk(node)
        node.start().swarm()
        shell_image.load(node)
        node.docker("run", "--name", "old", "-v", "kept:/v", SHELL, "sh", "-c", "seq 9999 | tee /f /v/f")
        node.docker("run", "-d", "--name", "runs", "--health-cmd", "echo well", "--health-interval", "100ms", SHELL,
                    "sleep", "999")
        node.docker("run", "-d", "--name", "ends", SHELL, "sh", "-c", "trap 'exit 7' TERM; echo up; sleep 999 & wait")
        wait_until(lambda: node.docker("logs", "ends") == "up", "it has set its trap")
        pid = int(node.docker("inspect", "-f", "{{.State.Pid}}", "ends"))
        node.docker("config", "create", "before", "-", typed="x")
        disk.fill()
        large = {"large%02d" % number: {"Data": "eHh4" * 130_000} for number in range(20)}  # free pages may take some
        kept = [name for name, spec in large.items()
                if node.http("POST", "/v1.44/configs/create", dict(spec, Name=name))[0] == 201]
        self.assertNotIn("large19", kept)
        node.kill()
        disk.fill()
        os.kill(pid, 15)
        wait_until(lambda: not os.path.exists("/proc/%d" % pid), "its end")
        node.start()
        self.assertEqual(node.docker("wait", "ends"), "7")
        wait_until(lambda: node.docker("ps", "-qf", "health=healthy"), lambda: node.docker("inspect", "runs"))
        self.assertEqual(node.docker("exec", "runs", "echo", "here"), "here")
        self.assertEqual(node.docker("config", "ls", "--format", "{{.Name}}").split(), ["before"] + kept)
        self.assertIn("Containers", node.docker("system", "df"))
        node.docker("create", SHELL, "true", status=1)
        self.assertIn("no space left", node.stderr.lower())
        for command in ("rmi skein/whoami:1", "rm -f runs", "container prune -f", "volume prune -af",
                        "image prune -af"):
            disk.fill()
            node.docker(*command.split())
        self.assertEqual([node.docker(*words.split()) for words in ("ps -aq", "images -q", "volume ls -q")], [""] * 3)
        disk.empty()
        shell_image.load(node)
        self.assertEqual(node.docker("run", "--rm", SHELL, "echo", "again"), "again")
        wait_until(lambda: node.http("POST", "/v1.44/configs/create", {"Name": "c", "Data": "eA=="})[0] == 201,
                   "the swarm takes commands again")

    def test_images_can_be_removed_although_others_take_all_space_that_becomes_free(self):
        node = self.lab.daemon()
        disk = OwnDisk(node)
        shell_image.load(node.start())
        for name in "abc":
            node.docker("tag", SHELL, name)
        for name in "abc":
            disk.fill()
            # While the old list is open, its space is not free for the daemon. The next fill takes it.
            with open(node.data_root + "/image/references.json", "rb"):
                node.docker("rmi", name)
        os.remove(node.data_root + "/image/reserve")
        disk.fill()
        node.docker("image", "prune", "-af", status=1)
        self.assertIn("No space left", node.stderr)
        self.assertIn("prune: cannot remove kind=image", node.log())
        node.kill()
        self.assertEqual(node.start().docker("images", "--format", "{{.Repository}}:{{.Tag}}"), SHELL)

    def test_a_node_whose_disk_is_full_or_hangs_gets_no_new_tasks(self):
        manager, worker = self.lab.host().start(), self.lab.host()
        disk = OwnDisk(worker)
        manager.docker("swarm", "init", "--advertise-addr", manager.address)
        worker.start().join(manager)
        worker.docker("load", "-i", binary("whoami.tar"))

        def has_to_wait(service, reason):
            wait_until(lambda: reason in manager.skein("log", "tail", "--format", "json"), "the node reports it")
            manager.create(service, "--constraint", "node.role==worker")
            wait_until(lambda: "disk" in manager.docker("service", "ps", "--no-trunc", service),
                       lambda: manager.tasks(service, running=False))
            self.assertEqual(manager.nodes()[worker.name][0], "Ready")

        disk.fill()
        has_to_wait("first", "no space left")
        disk.empty()
        running = manager.wait_running("first", 1)
        with disk.frozen():
            has_to_wait("second", "does not respond")
        manager.wait_running("second", 1)
        self.assertEqual(manager.tasks("first"), running)

    def test_a_copy_works_at_another_path_once_the_containers_are_stopped(self):
        node = self.lab.daemon().start()
        shell_image.load(node)
        node.docker("run", "--name", "ended", SHELL, "sh", "-c", "echo own > /own")
        node.docker("run", "-d", "--stop-signal", "KILL", "--name", "db", "--restart", "always", "-v",
                    "rows:/v", SHELL, "sh", "-c", "echo x >> /v/f; echo x >> /f; echo started; sleep 999")
        wait_until(lambda: node.docker("logs", "db") == "started", "it has started")
        node.stop()
        old, node.data_root = node.data_root, os.path.join(node.home, "bigger")
        subprocess.run(["cp", "-a", old, node.data_root], check=True)
        self.assertEqual(node.start(wait=False).process.wait(timeout=60), 1)
        self.assertIn("skeind cleanup --data-root " + old, node.log())
        subprocess.run(["nsenter", "--net=/run/netns/" + node.netns, binary("skeind"), "cleanup", "--data-root", old,
                        "--exec-root", node.exec_root, "--cgroup-parent", node.cgroup], check=True)
        subprocess.run(["sh", "-ec", 'rm -r "$1"; cp -a "$0" "$1"; rm -r "$0"', old, node.data_root], check=True)
        node.start()
        wait_until(lambda: node.docker("logs", "db") == "started\nstarted", lambda: node.docker("ps", "-a"))
        self.assertEqual(node.docker("exec", "db", "cat", "/v/f", "/f").split(), ["x"] * 4)
        self.assertNotIn(old, node.docker("inspect", "db", "ended"))
        for path in ("/own", "/data/seed"):
            node.docker("cp", "ended:" + path, node.home)
        self.assertEqual(node.docker("diff", "ended"), "A /own")

    def test_folders_may_have_names_that_are_not_ascii(self):
        node = self.lab.daemon()
        node.data_root = os.path.join(node.home, "données-数据")
        shell_image.load(node.start())
        for flags in ([], ["-t"], ["-v", "kept:/v"], ["-v", node.home + ":/home"]):
            self.assertEqual(node.docker("run", "--name", "says", *flags, SHELL, "echo", "hello"), "hello")
            self.assertEqual(node.docker("logs", "says"), "hello")
            node.docker("rm", "says")


if __name__ == "__main__":
    unittest.main()
