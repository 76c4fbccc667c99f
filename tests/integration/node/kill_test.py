"""A killed container ends, whatever the state of its processes, and a pause that fails freezes nothing.

With cgroups v1, a frozen process does not act on SIGKILL.
"""
import contextlib
import functools
import os
import re
import signal
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import shell_image
from lab import wait_until
from one_node import OneNodeTest

FREEZER = Path("/sys/fs/cgroup/freezer")
needs_v1 = unittest.skipUnless(FREEZER.is_dir(), "needs the freezer of cgroups v1")

MAIN_THREAD_EXITS = """
#include <pthread.h>
#include <unistd.h>
static void* work(void* nothing) { sleep(600); return nothing; }
int main(void) { pthread_t thread; pthread_create(&thread, 0, work, 0); pthread_exit(0); }
"""


def status_field(pid, name):
    return re.search(name + r":\s*(\w+)", Path(f"/proc/{pid}/status").read_text(encoding="ascii")).group(1)


class KillTest(OneNodeTest):
    def start(self, script="sleep 600 & wait", *options):
        """-> the id and the first process"""
        container = self.node.docker("run", "-d", *options, shell_image.NAME, "sh", "-c", script)
        self.addCleanup(self.node.docker, "rm", "-f", container)
        return container, self.state(container)["Pid"]

    def state(self, container):
        return self.node.get(f"/containers/{container}/json")["State"]

    def group(self, container):
        return FREEZER / self.node.cgroup.lstrip("/") / container

    @contextlib.contextmanager
    def held(self, container):
        """Delays the end of the first process, as a busy processor or a hanging disk does."""
        pid, held = str(self.state(container)["Pid"]), self.group(container) / "held"
        held.mkdir()
        (held / "cgroup.procs").write_text(pid)
        (held / "freezer.state").write_text("FROZEN")
        try:
            wait_until(lambda: (held / "freezer.state").read_text() == "FROZEN\n", "the first process is held")
            yield
        finally:
            (self.group(container) / "cgroup.procs").write_text(pid)
            held.rmdir()

    @needs_v1
    def test_a_kill_fails_if_the_container_does_not_end(self):
        self.node.docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        self.addCleanup(self.node.docker, "swarm", "leave", "--force")
        self.node.docker("service", "create", "-d", "--no-resolve-image", shell_image.NAME, "sleep", "600")
        task = wait_until(lambda: self.node.docker("ps", "-q", "--no-trunc"), "the task runs")
        container, _ = self.start()
        with self.held(task), self.held(container), ThreadPoolExecutor(2) as pool:
            answers = list(pool.map(lambda each: self.node.http("POST", f"/containers/{each}/kill"), (task, container)))
        failure = (500, {"message": "tried to kill container, but did not receive an exit event"})
        self.assertEqual(answers, [failure, failure])

    @needs_v1
    def test_a_pause_between_sigkill_and_the_end_is_refused(self):
        container, pid = self.start()
        with ThreadPoolExecutor(1) as pool, self.held(container):
            stop = pool.submit(self.node.http, "POST", f"/containers/{container}/stop?t=0")
            wait_until(lambda: int(status_field(pid, "ShdPnd"), 16) >> (signal.SIGKILL - 1) & 1, "SIGKILL is sent")
            paused = self.node.http("POST", f"/containers/{container}/pause")
        self.assertEqual(stop.result()[0], 204)
        self.assertEqual(paused, (409, {"message": f"container {container} is not running"}))
        self.assertEqual(self.state(container)["Status"], "exited")

    def test_a_program_whose_main_thread_has_exited_can_be_paused_and_stopped(self):
        program = self.node.home + "/threads"
        subprocess.run(["cc", "-static", "-pthread", "-o", program, "-xc", "-"], input=MAIN_THREAD_EXITS, text=True,
                       check=True)
        container, pid = self.start("exec /threads", "-v", program + ":/threads")
        wait_until(lambda: status_field(pid, "State") == "Z", "its main thread has exited")
        for verb in ("pause", "unpause", "stop?t=0"):
            self.assertEqual(self.node.http("POST", f"/containers/{container}/{verb}"), (204, ""))
        self.assertEqual(self.state(container)["ExitCode"], 137)

    def test_children_in_a_shared_pid_namespace_end_with_the_container(self):
        owner, _ = self.start()
        for mode in ("host", "container:" + owner):
            container, _ = self.start("sleep 600 & sleep 600 & echo forked; wait", "--pid", mode)
            wait_until(functools.partial(self.node.docker, "logs", container), "it has children")
            pids = [row[1] for row in self.node.get(f"/containers/{container}/top")["Processes"]]
            self.assertEqual(len(pids), 3)
            self.node.docker("stop", container)
            self.assertEqual([pid for pid in pids if os.path.exists(f"/proc/{pid}/root")], [])
        self.assertEqual(self.state(owner)["Status"], "running")

    def test_processes_in_groups_that_the_container_has_made_are_listed_and_ended(self):
        container, _ = self.start("sleep 600 & echo $!; wait", "--pid", "host")
        child = wait_until(lambda: self.node.docker("logs", container), "it has a child")
        for folder in self.node.cgroup_folders():
            if Path(folder, container, "pids.max").exists():
                inner = Path(folder, container, "a/b")
                inner.mkdir(parents=True)
                (inner / "cgroup.procs").write_text(child)
        self.assertIn(container + "/a/b", Path(f"/proc/{child}/cgroup").read_text(encoding="ascii"))
        self.assertIn(child, [row[1] for row in self.node.get(f"/containers/{container}/top")["Processes"]])
        self.node.docker("kill", container)
        self.assertFalse(os.path.exists(f"/proc/{child}/root"))

    def test_a_paused_container_ends_only_with_the_owner_of_its_pid_namespace(self):
        owner, apart = self.start()[0], self.start()[0]
        paused, sibling = (self.start("sleep 600", "--pid", "container:" + owner)[0] for _ in range(2))
        self.node.docker("pause", paused, apart)
        self.node.docker("kill", sibling)
        self.assertEqual(self.state(paused)["Status"], "paused")
        self.assertEqual(self.node.http("POST", f"/containers/{owner}/stop?t=0"), (204, ""))
        self.assertEqual(self.node.docker("wait", paused), "137")
        self.assertEqual(self.state(apart)["Status"], "paused")

    def test_a_paused_container_that_loses_its_monitor_ends_and_can_start_again(self):
        container, pid = self.start()
        self.node.docker("pause", container)
        os.kill(int(status_field(pid, "PPid")), signal.SIGKILL)
        wait_until(lambda: not os.path.exists(f"/proc/{pid}/root"), "its first process has ended")
        self.node.docker("wait", container)
        self.node.docker("start", container)
        self.assertEqual(self.state(container)["Status"], "running")
        self.assertEqual(self.node.docker("exec", container, "echo", "up"), "up")

    @needs_v1
    def test_a_pause_of_throttled_processes_freezes_all_or_none(self):
        container, _ = self.start("for n in 1 2 3 4; do (while :; do :; done) & done; echo busy; wait")
        wait_until(lambda: self.node.docker("logs", container), "its processes run")
        self.node.docker("update", "--cpu-period", "1000000", "--cpu-quota", "1000", container)
        status, _ = self.node.http("POST", f"/containers/{container}/pause")  # they freeze when they next run
        self.node.docker("update", "--cpu-quota", "-1", container)
        frozen = (self.group(container) / "freezer.state").read_text().strip()
        self.assertIn((status, frozen, self.state(container)["Status"]),
                      [(204, "FROZEN", "paused"), (500, "THAWED", "running")])


if __name__ == "__main__":
    unittest.main()
