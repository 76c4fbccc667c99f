"""A node that shuts down stops its containers as `docker stop` does. Before that, the cluster stops using them."""
import pathlib
import unittest
from concurrent.futures import ThreadPoolExecutor

import shell_image
from lab import Lab, binary, wait_until

SHELL = shell_image.NAME
SHUT_DOWN = "the container was stopped because its node shut down"


def script(on_signal, signal="TERM"):
    """A command that writes /notes/NAME.started, and runs `on_signal` when it gets the signal."""
    return ["sh", "-c", f"trap '{on_signal}' {signal}; echo >>/notes/$NAME.started; while :; do sleep 600 & wait; done"]


class ShutdownTest(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())

    def keep_notes(self, node):
        shell_image.load(node)
        self.notes = pathlib.Path(node.home, "notes")
        self.notes.mkdir()

    def options(self, name):
        return "--name", name, "-e", f"NAME={name}", "--mount", f"type=bind,src={self.notes},dst=/notes"

    def starts(self, name):
        note = self.notes / f"{name}.started"
        return len(note.read_text()) if note.exists() else 0

    def service(self, manager, name, options, command):
        manager.docker("service", "create", "-d", "--no-resolve-image", *self.options(name), *options, SHELL, *command)
        wait_until(lambda: self.starts(name), name, 60)

    def test_standalone_containers_get_their_signals_and_follow_their_policies(self):
        node = self.lab.daemon().start()
        self.keep_notes(node)
        containers = {
            "slow": (["--stop-signal", "USR1"], script("sleep 1; echo flushed; exit 3", "USR1")),
            "deaf": (["--stop-timeout", "1"], script("")),
            "paused": ([], script("exit 4")),
            "always": (["--restart", "always"], script("exit 0")),
            "unless": (["--restart", "unless-stopped"], script("exit 0")),
            "stopped": (["--restart", "unless-stopped"], script("exit 0")),
            "removed": (["--rm"], script("exit 0")),
        }
        for name, (options, command) in containers.items():
            node.docker("run", "-d", *self.options(name), *options, SHELL, *command)
            wait_until(lambda name=name: self.starts(name), name)
        node.docker("pause", "paused")
        node.docker("stop", "stopped")

        node.shut_down()
        self.assertEqual({self.starts(name) for name in containers}, {1})
        for folder in node.cgroup_folders():
            self.assertEqual([p for p in pathlib.Path(folder).glob("*/cgroup.procs") if p.read_text()], [])
        node.power_off()
        node.start()
        wait_until(lambda: self.starts("always") == self.starts("unless") == 2, "two containers start again")
        wait_until(lambda: "removed" not in node.docker("ps", "-a", "--format", "{{.Names}}"), "--rm is finished")
        state = "{{.State.Status}}:{{.State.ExitCode}}"
        ended = node.docker("inspect", "-f", state, "slow", "deaf", "paused", "stopped")
        self.assertEqual(ended.split(), ["exited:3", "exited:137", "exited:4", "exited:0"])
        self.assertEqual(node.docker("logs", "slow"), "flushed")

    def test_work_of_the_daemon_does_not_delay_it_and_plugins_stop_last(self):
        node = self.lab.daemon().start()
        self.keep_notes(node)
        pathlib.Path(node.plugin_folder).mkdir(exist_ok=True)
        containers = {
            "plugin": (["-v", node.plugin_folder + "/:/sockets"], script("echo plugin >>/notes/order; exit")),
            "db": ([], script("sleep 1; echo db >>/notes/order; exit")),
            "deaf": (["--stop-timeout", "0"], script("touch /notes/restarting")),
        }
        for name, (options, command) in containers.items():
            node.docker("run", "-d", *self.options(name), *options, SHELL, *command)
            wait_until(lambda name=name: self.starts(name), name)
        with ThreadPoolExecutor() as pool:
            pool.submit(node.docker, "restart", "-t", "600", "deaf", status=None)
            wait_until((self.notes / "restarting").exists, "the restart waits for the container")
            node.shut_down()
        self.assertIn("work in progress does not end", node.log())
        self.assertEqual((self.notes / "order").read_text().split(), ["db", "plugin"])

    def test_a_task_that_ends_with_0_at_its_stop_signal_has_not_completed(self):
        node = self.lab.daemon().start().swarm()
        self.keep_notes(node)
        services = {"job": ["--mode", "replicated-job"], "server": ["--restart-condition", "on-failure"]}
        for name, options in services.items():
            self.service(node, name, [*options, "--restart-delay", "0s"], script("exit 0"))
        self.service(node, "gone", ["--stop-grace-period", "0s"], ["sh", "-c", "echo kept; " + script("")[2]])
        node.docker("service", "update", "-d", "--no-resolve-image", "--force", "gone")
        node.docker("swarm", "update", "--task-history-limit", "1")
        wait_until(lambda: self.starts("gone") == 2, "its second task")
        wait_until(lambda: len(node.docker("ps", "-aq", "--filter", "name=gone").split()) == 1, "the first is removed")

        node.shut_down()
        node.power_off()
        node.start()
        for name in services:
            wait_until(lambda name=name: self.starts(name) == 2, f"{name} runs again", 60)
        self.assertIn("node is shutting down", node.skein("log", "tail", "--filter", "type=NodeStatusChanged"))
        self.assertIn(SHUT_DOWN, node.skein("log", "tail", "--filter", "service=job"))
        wait_until(lambda: node.docker("service", "logs", "gone").count("kept") == 3, "the output of all three tasks")

    def test_its_tasks_get_no_requests_and_a_single_replica_does_not_run_twice(self):
        manager = self.lab.host(flags=["--node-comeback", "10"]).start()
        worker = self.lab.host().start()
        manager.docker("swarm", "init", "--advertise-addr", manager.address)
        worker.join(manager)
        self.keep_notes(worker)
        shell_image.load(manager)
        for host in (manager, worker):
            host.docker("load", "-i", binary("whoami.tar"))
        keeps_serving = ("--stop-signal", "SIGWINCH", "--stop-grace-period", "5m")
        manager.create("web", "--mode", "global", "--publish", "8080:80", *keeps_serving)
        manager.wait_running("web", 2, 60)
        manager.docker("node", "update", "--availability", "pause", manager.name)
        self.service(manager, "db", ["--stop-grace-period", "5m", "--restart-delay", "0s"],
                     script("touch /notes/stopping"))
        self.service(manager, "replicas", ["--replicas", "2", "--restart-delay", "0s"], script("exit 0"))
        wait_until(lambda: self.starts("replicas") == 2, "both replicas")
        manager.docker("node", "update", "--availability", "active", manager.name)

        def servers():
            answers = [manager.curl("http://127.0.0.1:8080/") for _ in range(4)]
            return {text.split("\n")[0] if status == 0 else None for status, text in answers}

        wait_until(lambda: len(servers() - {None}) == 2, "both tasks answer")
        worker.shut_down(wait=False)
        wait_until(lambda: "node2 is shutting down" in manager.skein("why", "node2"), "the leader has the notice")
        wait_until(lambda: len(found := servers()) == 1 and found != {None}, "only one task answers")
        self.assertIn("node2 is shutting down", manager.skein("why", "node2"), "it is not down yet")

        wait_until(lambda: self.starts("replicas") == 4, "replicas are replaced", 90)
        self.assertIn("went down (node was shutting down)", manager.skein("why", "node2"))
        self.assertTrue((self.notes / "stopping").exists())
        self.assertEqual([task["DesiredState"] for task in manager.tasks("db", running=False)], ["running"])

        worker.power_off()
        worker.start()
        wait_until(lambda: self.starts("db") == 2, "the task is replaced when its node has reported its end", 60)


if __name__ == "__main__":
    unittest.main()
