"""Types what the documents show: every `console` block, in order, against a cluster that tools/quickstart started.

A line that begins with "$ " is a command, lines that begin with "> " go on with it; the lines up to the next command
are what it prints. "..." stands for any text, and alone on a line for any lines. Runs of blanks are one blank. Commands
of one page share a shell. Only paths are replaced, because a test keeps its own roots; blocks marked `text` are not
typed.

Output with the full time of a record is a sample of one real run. Its lines must appear in that order, with any ids,
indexes, times and version of the client.
"""
import os
import re
import shlex
import signal
import subprocess
import unittest

from lab import BUILD, REPOSITORY, Lab

RECORD = r"^ +\d+  \d{4}-\d\d-\d\d [\d:.]+Z"
ID = r"\.?\b[0-9a-z]{25}\b|\b[0-9a-z]{12}(?=[:,])"
OF_ONE_RUN = re.compile("|".join([RECORD, ID, r"(?<=because of )\d+", r"(?<=Docker-Client/)[\d.]+"]))


def text_of(path):
    with open(os.path.join(REPOSITORY, path), encoding="utf-8") as file:
        return file.read()


def console_commands(path):
    """-> [(command, [expected lines])]."""
    commands = []
    for line in "".join(re.findall(r"^```console\n(.*?)^```", text_of(path), re.MULTILINE | re.DOTALL)).splitlines():
        if line.startswith("$ "):
            commands.append([line[2:], []])
        elif line.startswith("> ") and not commands[-1][1]:
            commands[-1][0] += "\n" + line[2:]
        else:
            commands[-1][1].append(line)
    return [(command, for_any_run(lines)) for command, lines in commands]


def for_any_run(lines):
    if not any(re.match(RECORD, line) for line in lines):
        return lines
    return [each for line in lines if line != "..." for each in (OF_ONE_RUN.sub("...", line), "...")]


def user_pages():
    """In the order of the README, which lists them all."""
    return list(dict.fromkeys(re.findall(r"\((docs/user/[\w-]+\.md)\)", text_of("README.md").split("\n## Pages\n")[1])))


def pattern(lines):
    text = ""
    for line in lines:
        words = [re.escape(word).replace(r"\.\.\.", ".*") for word in line.split()]
        text += r"(?:[^\n]*\n)*?" if words == [".*"] else r"[ \t]*" + r"[ \t]+".join(words) + r"[ \t]*\n"
    return re.compile(r"\A%s\Z" % text)


class DocumentCase(unittest.TestCase):
    page_seconds = 120

    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.node = self.lab.daemon("tour")
        self.node.data_root = self.node.exec_root + "/data"  # as --root lays things out
        self.node.cgroup = "/skein-%s*" % os.path.basename(self.node.exec_root)  # of all three nodes
        self.paths = [("/run/skein", self.node.exec_root + "/run"), ("/var/lib/skein", self.node.data_root),
                      ("tools/quickstart", "tools/quickstart --no-install --no-build --root " + self.node.exec_root),
                      ("$PWD/build/bin", BUILD + "/bin"), ("build/bin", BUILD + "/bin"),
                      ("/usr/share/skein/proto", REPOSITORY), ("/tmp/orders", self.node.home + "/orders")]

    def quickstart(self, *arguments):
        return self.inside([os.path.join(REPOSITORY, "tools/quickstart"), "--no-install", "--no-build", "--root",
                            self.node.exec_root] + list(arguments))

    def inside(self, command, **variables):
        environment = dict(os.environ, SKEIN_BUILD=BUILD, DOCKER_CONFIG=self.node.home, SHELL="/bin/bash",
                           MACHINE_STORAGE_PATH=self.node.home + "/machines",
                           SKEIN_HOST=self.own("unix:///run/skein/control.sock"), **variables)
        with open(os.path.join(self.node.home, "out"), "w+", encoding="utf-8") as out:  # a pipe would outlive the shell
            done = subprocess.run(["nsenter", "--net=/run/netns/" + self.node.netns] + command, cwd=REPOSITORY,
                                  env=environment, stdout=out, stderr=subprocess.STDOUT, timeout=self.page_seconds,
                                  check=False)
            out.seek(0)
            text = out.read()
        self.assertEqual(done.returncode, 0, text)
        return text

    def end(self):
        """Whatever happened, what quickstart left behind ends: daemons by their pid files, and their network; so do
        machines."""
        program = BUILD + "/bin/skein"
        self.inside(["sh", "-c", "for name in $($0 machine ls -q); do $0 machine rm -f $name; done", program])
        for suffix in ("", "-2", "-3"):
            try:
                with open(self.node.exec_root + "/run%s/skeind.pid" % suffix, encoding="ascii") as file:
                    os.kill(int(file.read()), 9)
            except (OSError, ValueError):
                pass
            netns = "skein-" + os.path.basename(self.node.exec_root) + suffix
            if suffix and os.path.exists("/run/netns/" + netns):
                subprocess.run(["ip", "netns", "del", netns], check=False)

    def start(self):
        self.addCleanup(self.end)
        self.assertIn("Hostname: ", self.quickstart())

    def type(self, page, **variables):
        """Types a page's commands and compares. A command that fails ends its page."""
        commands = console_commands(page)
        for number in range(len(commands)):
            if os.path.exists(self.output(number)):  # another page's
                os.remove(self.output(number))
        script = "set -m\n"
        for number, (command, _) in enumerate(commands):
            script += "{ %s\n} >%s 2>&1 || { echo %s; exit 1; }\n" % (
                self.own(command), self.output(number), shlex.quote("failed: " + command))
        try:
            self.inside(["bash", "-c", script], **variables)
        finally:
            self.show(commands)
        for number, (command, expected) in enumerate(commands):
            with self.subTest(command):
                self.assertRegex(self.printed(number), pattern([self.own(line) for line in expected]))

    def type_user_page(self, page):
        self.type(page, DOCKER_HOST=self.own("unix:///run/skein/docker.sock"),
                  PATH=BUILD + "/bin:" + os.environ["PATH"])

    def own(self, text):
        """With this test's own paths, each put in once: one may contain another's name."""
        own = dict(self.paths)
        return re.sub("|".join(re.escape(path) for path in own), lambda found: own[found[0]], text)

    def output(self, number):
        return os.path.join(self.node.home, "out.%d" % number)

    def printed(self, number):
        with open(self.output(number), encoding="utf-8") as file:
            text = file.read()
        # A rehearsal also warns of the daemons of tests that run beside this one.
        own = "|".join(re.escape(folder + "/") for folder in (self.node.exec_root, self.node.home))
        text = re.sub(r"(?m)^WARNING: a daemon was started at (?!%s).*\n" % own, "", text)
        return text if text.endswith("\n") or not text else text + "\n"

    def show(self, commands):
        for number, (command, _) in enumerate(commands):
            if os.path.exists(self.output(number)):
                print("$ %s\n%s" % (command, self.printed(number)), end="")


class DocumentTest(DocumentCase):
    def test_the_tour_of_the_readme(self):
        self.start()
        self.type("README.md")
        self.quickstart("--stop")
        self.assertEqual(self.node.mounts(), [])

    def test_the_user_pages(self):
        pages = user_pages()
        self.assertEqual(sorted(pages), sorted("docs/user/" + name for name in os.listdir(REPOSITORY + "/docs/user")))
        pages.remove("docs/user/first-application.md")  # first_application_test types it
        pages.sort(key="docs/user/backup-and-upgrade.md".__eq__)  # last, because it ends the cluster
        self.start()
        for page in pages:
            with self.subTest(page):
                self.type_user_page(page)
        with open(self.node.exec_root + "/run/skeind.pid", encoding="ascii") as file:
            os.kill(int(file.read()), signal.SIGKILL)
        self.quickstart("--stop")  # also what a killed daemon left
        self.assertEqual(self.node.mounts(), [])

    def test_the_page_of_metrics_lists_those_of_a_manager(self):
        node = self.lab.daemon("metrics", ["--metrics-addr", "127.0.0.1:9323"]).start()
        node.docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        served = re.findall(r"^# TYPE (s\w+) gauge$", node.curl("http://127.0.0.1:9323/metrics")[1], re.MULTILINE)
        always = text_of("docs/user/metrics.md").split("\n## Nodes\n")[0]
        names = " ".join(re.findall(r"^\| (`.*?) \|", always, re.MULTILINE))
        self.assertCountEqual(re.findall(r"`(\w+)", names), served)
