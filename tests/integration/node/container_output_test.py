"""The file at LogPath, as log shippers read it."""
import json
import os
import subprocess
import unittest

import shell_image
from lab import wait_until
from old_engine import old_engine
from one_node import OneNodeTest

SHELL = shell_image.NAME
# Prints the next thousand numbers each time /go/N appears.
COUNTS = "for i in 1 2 3; do until test -e /go/$i; do sleep 0.05; done; seq ${i}000 ${i}999; touch /go/done$i; done"


def entries(path):
    with open(path, encoding="utf-8") as file:
        return [json.loads(line) for line in file if line.endswith("\n")]


def numbers(first, last):
    return ["%d\n" % number for number in range(first, last + 1)]


class ContainerOutputTest(OneNodeTest):
    def counter(self, name, *flags):
        """-> its log file, and a function that lets it print the Nth thousand."""
        folder = os.path.join(self.node.home, name)
        os.mkdir(folder)
        self.node.docker("run", "-d", "--name", name, *flags, "-v", folder + ":/go", SHELL, "sh", "-c", COUNTS)

        def count(number):
            os.mkdir("%s/%d" % (folder, number))
            wait_until(lambda: os.path.exists("%s/done%d" % (folder, number)), "it has printed")
        return self.node.docker("inspect", "-f", "{{.LogPath}}", name), count

    def test_the_entries_are_those_of_dockerd(self):
        script = r"""echo '<a> "b" \c'; printf 'gr\303\274n \377\t\001\n\n'; echo oops >&2
                     head -c 40000 /dev/zero | tr '\0' x; echo; printf 'no end'"""
        other = old_engine(self.lab)
        shell_image.load(other)
        found = []
        for node in (self.node, other):
            node.docker("run", "-d", "--name", "same", "--network", "none", "--label", "tier=back", "-e", "A=b",
                        "--log-opt", "tag={{.Name}}", "--log-opt", "labels=tier", "--log-opt", "env=A", SHELL, "sh",
                        "-c", script)
            node.docker("wait", "same")
            lines = entries(node.docker("inspect", "-f", "{{.LogPath}}", "same"))
            for line in lines:
                self.assertRegex(line.pop("time"), r"^\d{4}-\d\d-\d\dT[\d:]{8}\.\d+Z$")
            found.append((sorted(lines, key=lambda line: line["stream"]), node.docker("logs", "same")))
        self.assertEqual(found[0], found[1])

    def check_logrotate(self, name, *directives):
        path, count = self.counter(name, "--log-opt", "max-size=-1")
        config = os.path.join(self.node.home, name + ".conf")
        with open(config, "w", encoding="utf-8") as file:
            file.write("%s {\n%s\n}\n" % (path, "\n".join(("rotate 3",) + directives)))
        for number in (1, 2, 3):
            if number > 1:
                subprocess.run(["logrotate", "--force", "--state", config + ".state", config], check=True)
            count(number)
            expected = numbers(number * 1000, number * 1000 + 999)
            wait_until(lambda: os.path.exists(path) and [entry["log"] for entry in entries(path)] == expected,
                       "the new lines are in the file, without anybody asking for them")
        self.assertEqual([entry["log"] for entry in entries(path + ".1")], numbers(2000, 2999))
        self.assertEqual(self.node.docker("logs", "--tail", "1001", name) + "\n", "".join(numbers(2999, 3999)))
        self.assertEqual(self.node.docker("logs", name) + "\n", "".join(numbers(1000, 3999)))

    def test_the_file_goes_on_after_logrotate_has_cut_it(self):
        self.check_logrotate("cut", "copytruncate", "compress", "delaycompress")

    def test_the_file_goes_on_after_logrotate_has_renamed_it(self):
        self.check_logrotate("created", "create")
        self.check_logrotate("renamed", "nocreate")

    def test_output_is_neither_lost_nor_repeated_while_the_daemon_is_down(self):
        path, count = self.counter("alone")
        count(1)
        self.node.kill()
        count(2)
        self.node.start()
        wait_until(lambda: len(entries(path)) == 2000, "the daemon has caught up")
        self.node.stop()
        count(3)
        self.node.start().docker("wait", "alone")
        self.assertEqual([entry["log"] for entry in entries(path)], numbers(1000, 3999))

    def test_a_new_data_root_limits_logs_and_df_counts_them(self):
        def options(*flags):
            made = self.node.docker("create", *flags, SHELL, "true")
            return self.node.get("/containers/%s/json" % made)["HostConfig"]["LogConfig"]["Config"]
        self.assertEqual(options(), {"max-size": "20m", "max-file": "5"})
        self.assertEqual(options("--log-opt", "max-size=-1"), {"max-size": "-1"})
        self.assertEqual(options("--log-driver", "none"), {})
        self.node.docker("run", "--name", "talks", SHELL, "seq", "1000")
        size = os.path.getsize(self.node.docker("inspect", "-f", "{{.LogPath}}", "talks"))
        row, = [row for row in self.node.get("/system/df")["Containers"] if row["Names"] == ["/talks"]]
        self.assertEqual((row["SizeRw"], row["SizeLog"]), (size, size))


if __name__ == "__main__":
    unittest.main()
