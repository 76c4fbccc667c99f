"""A rehearsal acts on its copy, whatever socket its commands are given, and leaves nothing behind."""
import glob
import os
import pty
import re
import select
import signal
import socket
import subprocess
import unittest

from lab import Lab, binary, wait_until


class RehearsalTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.node = cls.lab.daemon().start().swarm()
        cls.control = "unix://%s/control.sock" % cls.node.exec_root
        cls.engine = "unix://" + cls.node.socket
        cls.node.create("web", "--replicas", "1")
        cls.node.wait_running("web", 1)

    def environment(self, **more):
        return dict(os.environ, SKEIN_HOST=self.control, DOCKER_CONFIG=self.node.home, **more)

    def rehearse(self, *command, status=0):
        """-> stdout and stderr together"""
        done = subprocess.run([binary("skein"), "rehearse"] + list(command), env=self.environment(), timeout=60,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def replicas(self):
        return self.node.docker("service", "ls", "--format", "{{.Replicas}}")

    def test_the_real_sockets_lead_to_the_copy(self):
        scale = ["service", "scale", "--detach", "web=4"]
        bare = ["env", "-i", "PATH=" + os.environ["PATH"]]  # as sudo leaves it
        for command in ([binary("skein"), "-H", self.control], ["docker", "-H", self.engine],
                        bare + [binary("skein"), "-H", self.control], bare + ["docker", "-H", self.control]):
            with self.subTest(command=command):
                told = self.rehearse(*command, *scale)
                self.assertIn("web scaled to 4", told)
                self.assertIn("web: 3 tasks start, 0 stop", told)
                self.assertEqual(self.replicas(), "1/1")

    def test_the_tasks_of_a_job_are_counted(self):
        told = self.rehearse("docker", "service", "create", "--detach", "--no-resolve-image", "--name", "migrate",
                             "--mode", "replicated-job", "--replicas", "3", "skein/whoami:1")
        self.assertIn("migrate: 3 tasks start, 0 stop", told)

    def test_the_index_is_one_of_the_real_log(self):
        self.assertIn("Rehearsed on a copy as of index 5;", self.rehearse("--at", "5", "true"))

    def test_what_the_copy_cannot_answer_for_is_refused(self):
        elsewhere = "unix://%s/another.sock" % self.node.home
        self.assertIn(elsewhere + " is not part of this rehearsal",
                      self.rehearse(binary("skein"), "-H", elsewhere, "node", "ls", status=1))
        with socket.create_server(("127.0.0.1", 0)) as another:
            host = "tcp://127.0.0.1:%d" % another.getsockname()[1]
            self.assertIn("a rehearsal cannot replace the daemon at " + host,
                          self.rehearse("docker", "--host=" + host, "node", "ls", status=1))
            self.assertFalse(select.select([another], [], [], 0)[0])

    def test_other_programs_are_said_to_be_real(self):
        path = os.path.join(self.node.home, "written")
        told = self.rehearse("sh", "-c", "echo yes >%s; docker service rm web" % path)
        self.assertTrue(os.path.exists(path))
        self.assertIn("changes by other programs are real", told)
        self.assertIn("web: 0 tasks start, 1 stop", told)
        self.assertEqual(self.replicas(), "1/1")

    def shell(self, name):
        """A rehearsal's shell on a terminal. -> process, terminal"""
        terminal, other = pty.openpty()
        process = subprocess.Popen([binary("skein"), "rehearse"], env=self.environment(SHELL=name, TERM="dumb"),
                                   stdin=other, stdout=other, stderr=other, start_new_session=True)
        os.close(other)
        self.addCleanup(os.close, terminal)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process, terminal

    def read_until(self, terminal, wanted):
        text = ""

        def look():
            nonlocal text
            if select.select([terminal], [], [], 0.05)[0]:
                text += os.read(terminal, 4096).decode(errors="replace")
            return re.search(wanted, text)

        wait_until(look, lambda: "%r in what was printed: %r" % (wanted, text))
        return text

    def test_a_shell_says_where_it_is(self):
        for name in ("/bin/bash", "/bin/sh"):
            with self.subTest(shell=name):
                process, terminal = self.shell(name)
                self.read_until(terminal, r"other programs are real(.|\n)*\(rehearsal\) ")
                os.write(terminal, b"docker service scale --detach web=3\nexit\n")
                self.read_until(terminal, "web: 2 tasks start, 0 stop")
                self.assertEqual(process.wait(timeout=30), 0)
                self.assertEqual(self.replicas(), "1/1")

    def test_nothing_is_left_however_it_ends(self):
        before = set(glob.glob("/tmp/*rehears*"))
        for ending in (signal.SIGTERM, signal.SIGKILL):
            process, terminal = self.shell("/bin/bash")
            self.read_until(terminal, r"\(rehearsal\) ")
            process.send_signal(ending)
            process.wait(timeout=30)
            self.assertEqual(set(glob.glob("/tmp/*rehears*")), before)


if __name__ == "__main__":
    unittest.main()
