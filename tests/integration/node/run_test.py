"""docker run and its kin by the stock CLI: containers of one node alone, without any swarm."""
import datetime
import json
import os
import signal
import subprocess
import time

import shell_image
from lab import binary, wait_until
from one_node import OneNodeTest
from terminal import Terminal

SHELL = shell_image.NAME


def terminal(node, *arguments):
    """The docker CLI on a terminal of its own."""
    return Terminal(["docker"] + list(arguments), environment(node))


def environment(node):
    return dict(os.environ, DOCKER_HOST="unix://" + node.socket, DOCKER_CONFIG=node.home)


class RunTest(OneNodeTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        shell_image.load(cls.node, "STOPSIGNAL USR1", name="quits:1")
        cls.node.docker("load", "-i", binary("whoami.tar"))

    def run_detached(self, name, *arguments):
        container = self.node.docker("run", "-d", "--name", name, *arguments)
        self.addCleanup(lambda: self.node.docker("rm", "-fv", name, status=None))
        return container

    def state(self, name):
        return self.node.docker("inspect", "-f", "{{.State.Status}} {{.State.ExitCode}}", name)

    def test_the_environment_is_shown_as_it_was_asked_for(self):
        self.node.docker("create", "--name", "asked", "-e", "A=b", "-e", "NOT_SET_HERE", SHELL, "true")
        self.addCleanup(lambda: self.node.docker("rm", "asked"))
        shown = json.loads(self.node.docker("inspect", "-f", "{{json .Config.Env}}", "asked"))
        self.assertLessEqual({"PATH=/bin", "A=b", "NOT_SET_HERE"}, set(shown))
        self.assertFalse([entry for entry in shown if entry.startswith("HOSTNAME=")])

    def test_the_exit_code_says_what_happened(self):
        node = self.node
        self.assertEqual(node.docker("run", "--rm", SHELL, "echo", "hi"), "hi")
        node.docker("run", "--rm", SHELL, "sh", "-c", "echo out; echo oops >&2; exit 7", status=7)
        self.assertEqual(node.stderr, "oops\n")
        node.docker("run", "--rm", SHELL, "nosuch", status=127)
        self.assertIn('exec: "nosuch": executable file not found in $PATH', node.stderr)
        for program in ("/data/seed", "/data"):
            node.docker("run", "--rm", SHELL, program, status=126)
            self.assertIn('exec: "%s": permission denied' % program, node.stderr)
        node.docker("run", "--rm", "--cpus", "-1", SHELL, "true", status=125)
        self.assertIn("Range of CPUs is from 0.01", node.stderr)
        node.docker("run", "--restart", "sometimes", SHELL, "true", status=125)
        self.assertIn("invalid restart policy", node.stderr)
        node.docker("run", "--rm", "a b", "true", status=125)
        self.assertIn("invalid reference format", node.stderr)
        wait_until(lambda: node.docker("ps", "-aq", "--filter", "ancestor=" + SHELL) == "", "--rm removes", 60)

    def test_input_is_copied_to_its_end(self):
        data = os.urandom(300_000).hex().encode()
        done = subprocess.run(["docker", "run", "-i", "--rm", SHELL, "cat"], input=data, env=environment(self.node),
                              timeout=120, capture_output=True, check=True)
        self.assertEqual(done.stdout, data)

    def test_a_terminal(self):
        shell = terminal(self.node, "run", "-it", "--rm", "--name", "typed", SHELL, "sh")
        self.addCleanup(lambda: self.node.docker("rm", "-f", "typed", status=None))
        shell.expect("# ")
        shell.type("until stty size | grep 33; do sleep 0.1; done; tty\n")  # the client tells it once it runs
        shell.expect("33 99")
        shell.expect("/dev/pts/0")
        shell.type("sleep 99\n")
        wait_until(lambda: "sleep 99" in self.node.docker("top", "typed"), "the command runs")
        shell.type("\x03")
        shell.type("echo code $?\n")
        shell.expect("code 130")
        shell.type("\x10\x11")  # ctrl-p ctrl-q
        self.assertEqual(shell.end(), 0)
        self.assertEqual(self.state("typed"), "running 0")
        again = terminal(self.node, "attach", "typed")
        again.expect("# ")  # the client changes the window's size, so that the shell draws its line anew
        again.type("echo $((6*7)) again; exit 5\n")
        again.expect("42 again")
        self.assertEqual(again.end(), 5)
        wait_until(lambda: self.node.docker("ps", "-aq", "--filter", "name=typed") == "", "--rm removes", 60)

    def test_an_interrupted_client_passes_it_on(self):
        script = "trap 'echo got it; exit 9' INT; echo ready; while :; do sleep 0.1; done"
        client = subprocess.Popen(["docker", "run", "--rm", SHELL, "sh", "-c", script], env=environment(self.node),
                                  stdout=subprocess.PIPE, text=True)
        self.assertEqual(client.stdout.readline(), "ready\n")
        client.send_signal(signal.SIGINT)
        self.assertEqual(client.communicate(timeout=60)[0], "got it\n")
        self.assertEqual(client.returncode, 9)

    def test_a_life_in_the_background(self):
        node = self.node
        container = self.run_detached("tool", "-p", "8099:80", "--label", "a=b", "skein/whoami:1")
        answers = lambda: node.curl("http://127.0.0.1:8099/health") == (0, "ok\n")
        wait_until(answers, "its port answers", 60)
        self.assertRegex(node.docker("ps", "--no-trunc", "--format", "{{.ID}} {{.Names}} {{.Ports}} {{.Status}}"),
                         container + r" tool 0\.0\.0\.0:8099->80/tcp, .*8099->80/tcp Up ")
        self.assertIn("0.0.0.0:8099", node.docker("port", "tool", "80/tcp"))
        self.assertIn("listens on port 80", node.docker("logs", "tool"))
        node.docker("run", "--name", "tool", SHELL, "true", status=125)
        self.assertIn('The container name "/tool" is already in use', node.stderr)
        node.docker("run", "--rm", "-p", "8099:80", SHELL, "true", status=125)
        self.assertIn("port is already allocated", node.stderr)
        node.docker("stop", "tool")
        self.assertTrue(self.state("tool").startswith("exited"))
        node.docker("start", "tool")
        wait_until(answers, "it began anew", 60)
        node.docker("restart", "-t", "1", "tool")
        wait_until(answers, "and again", 60)
        node.docker("rm", "tool", status=1)
        self.assertIn("stop the container before removing or force remove", node.stderr)
        self.assertEqual(node.docker("rm", "-f", "tool"), "tool")
        self.assertEqual(node.docker("ps", "-aq", "--filter", "name=tool"), "")

    def test_stop_sends_the_images_signal_or_the_one_asked_for(self):
        node = self.node
        script = "trap 'exit 3' USR1; trap 'exit 4' USR2; echo ready; while :; do sleep 0.1; done"
        self.run_detached("quits", "quits:1", "sh", "-c", script)
        ready = lambda times: wait_until(lambda: node.docker("logs", "quits").count("ready") == times, "it runs", 60)
        ready(1)
        node.docker("stop", "quits")
        self.assertEqual(self.state("quits"), "exited 3")
        node.docker("start", "quits")
        ready(2)
        stop = "/v1.44/containers/quits/stop?signal="  # the client 20.10 has no flag for it
        self.assertIn("invalid signal: USR3", node.http("POST", stop + "USR3")[1]["message"])
        self.assertEqual(node.http("POST", stop + "USR2")[0], 204)
        self.assertEqual(self.state("quits"), "exited 4")

    def test_a_daemon_that_ends_does_not_wait_for_a_patient_stop(self):
        node = self.node
        self.run_detached("stays", "--stop-timeout", "1000", SHELL, "sh", "-c",
                          "trap 'echo asked' TERM; echo ready; while :; do sleep 0.1; done")
        wait_until(lambda: "ready" in node.docker("logs", "stays"), "it is ready", 60)
        client = subprocess.Popen(["docker", "stop", "stays"], env=environment(node), stderr=subprocess.PIPE, text=True)
        wait_until(lambda: "asked" in node.docker("logs", "stays"), "it is asked to stop", 60)
        self.assertEqual(node.stop(), 0)
        self.assertIn("the daemon is stopping", client.communicate(timeout=60)[1])
        node.start()
        self.assertEqual(self.state("stays"), "running 0")

    def test_created_first_and_started_later(self):
        node = self.node
        node.docker("create", "--name", "later", SHELL, "sh", "-c", "echo began; exit 3")
        self.addCleanup(lambda: node.docker("rm", "-f", "later", status=None))
        self.assertEqual(self.state("later"), "created 0")
        self.assertEqual(node.docker("start", "-a", "later", status=3), "began")
        self.assertEqual(node.docker("start", "-a", "later", status=3), "began")
        self.assertEqual(node.docker("wait", "later"), "3")
        self.assertEqual(node.docker("logs", "later"), "began\nbegan")

    def test_files_from_the_host_and_from_volumes(self):
        node = self.node
        folder = os.path.join(node.home, "shared")
        os.makedirs(folder)
        node.docker("run", "--rm", "-v", folder + ":/here", SHELL, "sh", "-c", "echo mine > /here/f")
        with open(folder + "/f", encoding="ascii") as file:
            self.assertEqual(file.read(), "mine\n")
        node.docker("run", "--rm", "-v", folder + ":/here:ro", SHELL, "sh", "-c", "echo no > /here/f", status=1)
        self.assertIn("Read-only file system", node.stderr)
        node.docker("run", "--rm", "-v", "kept:/data", SHELL, "sh", "-c", "echo more >> /data/seed")
        self.assertEqual(node.docker("run", "--rm", "--mount", "source=kept,target=/data", SHELL, "cat", "/data/seed"),
                         "from the image\nmore")
        self.assertEqual(node.docker("volume", "rm", "kept"), "kept")
        node.docker("run", "--rm", "-v", "/cache", "--tmpfs", "/quick", SHELL, "touch", "/cache/f", "/quick/f")
        wait_until(lambda: node.docker("volume", "ls", "-q") == "", "--rm removes what has no name", 60)

    def test_containers_outlive_a_killed_daemon(self):
        node = self.node
        self.run_detached("steady", "-p", "8098:80", "skein/whoami:1")
        signals = os.path.join(node.home, "signals")
        waits = ("-v", signals + ":/signals", SHELL, "sh", "-c", "until [ -e /signals/end ]; do sleep .1; done; exit 4")
        self.run_detached("short", *waits)
        node.docker("run", "-d", "--rm", "--name", "gone", *waits)
        pids = node.docker("inspect", "-f", "{{.State.Pid}}", "short", "gone").split()
        node.kill()
        os.mkdir(os.path.join(signals, "end"))
        wait_until(lambda: not any(os.path.exists("/proc/" + pid) for pid in pids), "both end without the daemon")
        node.start()
        self.assertEqual(self.state("steady"), "running 0")
        self.assertEqual(node.curl("http://127.0.0.1:8098/health"), (0, "ok\n"))
        wait_until(lambda: self.state("short") == "exited 4", lambda: "its exit code, not " + self.state("short"))
        wait_until(lambda: node.docker("ps", "-aq", "--filter", "name=gone") == "", "--rm removes it now", 60)

    def test_the_runtime_gives_what_run_asks_for(self):
        run = lambda *arguments: self.node.docker("run", "--rm", *arguments)
        self.assertEqual(run("--device", "/dev/zero:/dev/nil:r", SHELL, "sh", "-c", "head -c 2 /dev/nil | wc -c"), "2")
        self.assertEqual(run("--cpuset-cpus", "0", SHELL, "sh", "-c", "nproc"),
                         "1")
        self.assertEqual(run("--tmpfs", "/t:exec,size=8m", SHELL, "sh", "-c", "cp /bin/busybox /t/echo; /t/echo ran"),
                         "ran")
        self.assertEqual(run("--privileged", SHELL, "sh", "-c", "mkdir /m; mount -t tmpfs x /m && echo mounted"),
                         "mounted")
        self.assertNotEqual(run("--pid", "host", SHELL, "sh", "-c", "echo $$"), "1")
        self.assertEqual(run("--ipc", "host", SHELL, "echo", "shared"), "shared")
        self.assertEqual(run("--domainname", "example.org", SHELL, "cat", "/proc/sys/kernel/domainname"),
                         "example.org")
        self.assertEqual(run("-m", "64m", "--memory-swap", "80m", "--cpu-shares", "512", "--security-opt",
                             "systempaths=unconfined", SHELL, "echo", "limited"), "limited")
        self.node.docker("run", "--rm", "--gpus", "all", SHELL, "true", status=125)
        self.assertIn("DeviceRequests is not supported", self.node.stderr)

    def test_a_container_has_the_cgroup_parent_that_it_asks_for(self):
        node = self.node
        for name, typed in (("absolute", node.cgroup + "/team/"), ("relative", "team")):
            self.run_detached(name, "--cgroup-parent", typed, "--pids-limit", "9", SHELL, "sleep", "99")
            shown = node.get("/containers/%s/json" % name)
            self.assertEqual(shown["HostConfig"]["CgroupParent"], typed)
            with open("/proc/%d/cgroup" % shown["State"]["Pid"], encoding="ascii") as groups:
                self.assertIn(":%s/team/%s\n" % (node.cgroup, shown["Id"]), groups.read())
            node.docker("update", "--pids-limit", "-1", name)
            self.assertIn("sleep 99", node.docker("top", name))
            self.assertEqual(node.docker("stats", "--no-stream", "--format", "{{.PIDs}}", name), "1")
            node.docker("pause", name)
            node.kill()
            node.start()
            self.assertEqual(node.docker("inspect", "-f", "{{.State.Status}}", name), "paused")
            node.docker("rm", "-f", name)
            left = [folder for folder in node.cgroup_folders() if os.path.exists("%s/team/%s" % (folder, shown["Id"]))]
            self.assertEqual(left, [])
        node.docker("create", "--cgroup-parent", "team/../..", SHELL, "true", status=1)
        self.assertIn("CgroupParent must be a path", node.stderr)

    def test_inspect_shows_what_run_asked_for(self):
        self.run_detached("asked", "--cpu-shares", "512", "--pid", "host", "-v", "/tmp:/here:ro", "--expose", "7",
                          SHELL, "sleep", "99")
        form = "{{.HostConfig.CpuShares}} {{.HostConfig.PidMode}} {{.HostConfig.Binds}} {{.HostConfig.Privileged}}"
        self.assertEqual(self.node.docker("inspect", "-f", form, "asked"), "512 host [/tmp:/here:ro] false")
        self.assertEqual(self.node.docker("ps", "--filter", "expose=7", "--format", "{{.Names}} {{.Ports}}"),
                         "asked 7/tcp")

    def test_programs_find_the_files_of_docker(self):
        self.run_detached("marked", "--hostname", "web", "--domainname", "example.com", "-v", "/etc:/host:ro", SHELL,
                          "sleep", "99")
        inside = "stat -c %s /.dockerenv; readlink /etc/mtab; hostname -f"
        self.assertEqual(self.node.docker("exec", "marked", "sh", "-c", inside).split(),
                         ["0", "/proc/mounts", "web.example.com"])
        self.assertEqual(self.node.docker("diff", "marked"), "")
        shown = json.loads(self.node.docker("inspect", "marked"))[0]
        with open(shown["GraphDriver"]["Data"]["MergedDir"] + "/data/seed", encoding="utf-8") as file:
            self.assertEqual(file.read(), "from the image\n")
        with open(shown["HostsPath"], encoding="utf-8") as file:
            self.assertIn("web.example.com web", file.read())
        self.assertEqual([(m["Mode"], m["Propagation"]) for m in shown["Mounts"]], [("ro", "rprivate")])

    def test_a_paused_container_stands_still(self):
        node = self.node
        self.run_detached("still", SHELL, "sh", "-c", "while :; do echo tick; sleep 0.05; done")
        node.docker("pause", "still")
        self.assertEqual(self.state("still"), "paused 0")
        ticks = node.docker("logs", "still").count("tick")
        node.docker("exec", "still", "true", status=1)
        self.assertIn("is paused, unpause the container before exec", node.stderr)
        node.docker("pause", "still", status=1)
        self.assertIn("already paused", node.stderr)
        node.docker("start", "still", status=1)
        self.assertIn("cannot start a paused container, try unpause instead", node.stderr)
        self.assertEqual(node.docker("logs", "still").count("tick"), ticks)
        node.docker("unpause", "still")
        wait_until(lambda: node.docker("logs", "still").count("tick") > ticks, "it goes on", 60)
        node.docker("pause", "still")
        self.assertEqual(node.docker("rm", "-f", "still"), "still")

    def test_a_health_check_says_how_it_is(self):
        node = self.node
        self.run_detached("checked", "--health-cmd", "test -e /ok", "--health-interval", "200ms", "--health-retries",
                          "2", SHELL, "sleep", "99")
        health = lambda: node.docker("inspect", "-f", "{{.State.Health.Status}}", "checked")
        wait_until(lambda: health() == "unhealthy", health, 60)
        node.docker("exec", "checked", "touch", "/ok")
        wait_until(lambda: health() == "healthy", health, 60)
        self.assertEqual(node.docker("ps", "--filter", "health=healthy", "--filter", "name=^checked$", "--format",
                                     "{{.Names}}"), "checked")

    def test_a_new_name_replaces_the_old_one(self):
        node = self.node
        self.run_detached("first", SHELL, "sleep", "99")
        node.docker("rename", "first", "second")
        self.addCleanup(lambda: node.docker("rm", "-f", "second", status=None))
        self.assertEqual(self.state("second"), "running 0")
        node.docker("inspect", "first", status=1)
        self.run_detached("first", SHELL, "sleep", "99")
        node.docker("rename", "first", "second", status=1)
        self.assertIn('The container name "/second" is already in use', node.stderr)

    def test_volumes_of_another_container(self):
        node = self.node
        node.docker("run", "--name", "store", "-v", "/kept", SHELL, "sh", "-c", "echo mine > /kept/f")
        self.addCleanup(lambda: node.docker("rm", "-fv", "store", status=None))
        self.assertEqual(node.docker("run", "--rm", "--volumes-from", "store:ro", SHELL, "cat", "/kept/f"), "mine")
        node.docker("run", "--rm", "--volumes-from", "store:ro", SHELL, "touch", "/kept/g", status=1)
        self.assertEqual(node.docker("run", "--rm", "--volumes-from", "store", SHELL, "cat", "/kept/f"), "mine")

    def test_the_output_of_a_run_is_between_its_start_and_its_end(self):
        node = self.node
        self.run_detached("brief", SHELL, "echo", "ready")
        node.docker("wait", "brief")
        for _ in range(10):
            node.docker("start", "-a", "brief")
            times = node.docker("inspect", "-f", "{{.State.StartedAt}} {{.State.FinishedAt}}", "brief").split()
            self.assertEqual(node.docker("logs", "--since", times[0], "--until", times[1], "brief"), "ready")
            self.assertLessEqual(*map(datetime.datetime.fromisoformat, times))

    def test_events_of_a_container_and_its_volume(self):
        node = self.node
        begun = str(time.time())
        self.run_detached("told", "-v", "tale:/d", SHELL, "sleep", "99")
        node.docker("exec", "told", "true")
        node.docker("stop", "-t", "0", "told")
        node.docker("rm", "told")
        node.docker("volume", "rm", "tale")
        told = node.docker("events", "--since", begun, "--until", str(time.time()), "--format",
                           "{{.Type}} {{.Action}} {{.Actor.ID}}")
        container = [line.split()[1].rstrip(":") for line in told.splitlines() if line.startswith("container")]
        self.assertEqual([each for each in container if each != "attach"],
                         ["create", "start", "exec_create", "exec_start", "exec_die", "kill", "kill", "die", "stop",
                          "destroy"])
        self.assertEqual([line.split()[1] for line in told.splitlines() if line.endswith(" tale")],
                         ["create", "mount", "unmount", "destroy"])

    def test_prune_removes_what_has_ended(self):
        node = self.node
        ended = self.run_detached("ended", "--label", "pruned", SHELL, "true")
        other = self.run_detached("other", SHELL, "true")
        self.run_detached("runs", "--label", "pruned", SHELL, "sleep", "99")
        node.docker("wait", "ended", "other")
        self.assertIn(ended, node.docker("container", "prune", "-f", "--filter", "label=pruned"))
        self.assertEqual(set(node.docker("ps", "-a", "--format", "{{.Names}}").split()) & {"ended", "other", "runs"},
                         {"other", "runs"})
        printed = node.docker("system", "prune", "-f")
        self.assertIn(other, printed)
        self.assertIn("Total reclaimed space: ", printed)
