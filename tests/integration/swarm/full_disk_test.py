"""One of three managers has no room left: it answers what needs no log, and refuses the rest at once."""
import base64
import contextlib
import os
import subprocess
import time
import unittest

from lab import Lab, binary, wait_until
from own_disk import OwnDisk


def make_configs(node, prefix, count, data=b"x"):
    for number in range(count):
        body = {"Name": "%s%d" % (prefix, number), "Data": base64.b64encode(data).decode()}
        status, answer = node.http("POST", "/v1.44/configs/create", body)
        assert status == 201, answer


class FullDiskTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)

    def assert_waits_for_no_timeout(self, call, seconds):
        """A busy machine delays some calls; a timeout of more than `seconds` would delay each of them."""
        def is_quick():
            began = time.monotonic()
            call()
            return time.monotonic() - began < seconds
        wait_until(is_quick, "an answer within %d s" % seconds, 60)

    def swarm_with_full_disks(self, full, others):
        """-> the managers with little room, and the others. The first of all leads."""
        small, large = [self.lab.host() for _ in range(full)], [self.lab.host() for _ in range(others)]
        for host in small:
            os.makedirs(host.data_root)
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=48m", "tmpfs", host.data_root], check=True)
        first, *rest = [host.start() for host in large + small]
        first.docker("swarm", "init", "--advertise-addr", first.address)
        for host in rest:
            host.join(first, "manager")
        return small, large

    def fill(self, host):
        """-> a file to be removed, so that there is room again."""
        ballast = host.data_root + "/ballast"
        with open(ballast, "ab", buffering=0) as file:
            with contextlib.suppress(OSError):
                while True:
                    file.write(bytes(4096))
        return ballast

    def test_it_answers_what_needs_no_log_and_refuses_the_rest_with_the_reason(self):
        (full,), (one, two) = self.swarm_with_full_disks(1, 2)
        ballast = self.fill(full)
        make_configs(one, "c", 30, os.urandom(400_000))  # more than its reserve
        wait_until(lambda: "Unreachable" in one.nodes()[full.name], lambda: "the others show it: %s" % one.nodes())
        self.assertIn("no space left", one.docker("node", "inspect", full.name, "--format", "{{.Status.Message}}"))
        self.assert_waits_for_no_timeout(lambda: full.docker("ps"), 10)
        self.assert_waits_for_no_timeout(lambda: full.docker("node", "ls", status=1), 10)
        self.assertIn("no space left", full.stderr)
        make_configs(two, "more", 1)
        os.remove(ballast)
        wait_until(lambda: "Reachable" in one.nodes()[full.name], lambda: "it follows again: %s" % one.nodes())
        self.assertEqual(len(full.get("/v1.44/configs")), 31)

    def test_the_status_names_the_full_disk_of_the_only_manager(self):
        (full,), _ = self.swarm_with_full_disks(1, 0)
        self.fill(full)
        for number in range(30):
            full.docker("config", "create", "c%d" % number, "-", typed=os.urandom(200_000).hex(), status=None)
            if "no space left" in full.stderr:
                break
        wait_until(lambda: "no space left" in full.skein("status", status=None), lambda: full.skein("status"))

    def test_a_backup_needs_no_room_for_a_copy_of_the_log_in_the_data_root(self):
        (full,), _ = self.swarm_with_full_disks(1, 0)
        make_configs(full, "c", 10, os.urandom(400_000))
        full.skein("backup", full.home + "/before")
        ballast = self.fill(full)
        os.truncate(ballast, os.path.getsize(ballast) - 2_000_000)
        full.skein("backup", full.home + "/backup")
        self.assertGreater(os.path.getsize(full.home + "/backup"), 4_000_000)
        self.assertEqual([name for name in os.listdir(full.home) if name.startswith("backup")], ["backup"])

    def test_without_room_on_a_majority_commands_are_refused_at_once_and_reads_go_on(self):
        full, (one,) = self.swarm_with_full_disks(2, 1)
        one.docker("config", "create", "before", "-", typed="x")
        ballast = [self.fill(host) for host in full]
        data = base64.b64encode(os.urandom(900_000)).decode()
        for number in range(12):  # until the leader has heard of it
            large = {"Name": "large%d" % number, "Data": data}
            status, answer = one.http("POST", "/v1.44/configs/create", large, timeout=60)
            if status != 201:
                break
        self.assertEqual(status, 500, answer)
        wait_until(lambda: one.skein("status", "--format", "json", status=None).count("manager-log-space") == 2,
                   lambda: "the leader shows both: %s" % one.skein("status", status=None))
        self.assert_waits_for_no_timeout(lambda: one.docker("config", "create", "now", "-", typed="x", status=1), 2)
        self.assertIn("no space left", one.stderr)
        self.assert_waits_for_no_timeout(lambda: one.docker("service", "ls"), 2)
        for file in ballast:
            os.remove(file)
        wait_until(lambda: one.http("POST", "/v1.44/configs/create", {"Name": "after", "Data": "eA=="})[0] == 201,
                   lambda: "commands work again: %s" % one.nodes(), 60)

    def test_a_retention_begins_on_a_full_disk(self):
        (full,), _ = self.swarm_with_full_disks(1, 0)
        full.stop()
        subprocess.run([binary("long_log"), full.data_root + "/swarm", "23000"], check=True)
        wait_until(lambda: full.http("GET", "/v1.44/swarm")[0] == 200, full.start().log)

        def write():
            self.fill(full)
            name = "c" + os.urandom(8).hex()
            return full.http("POST", "/v1.44/configs/create", {"Name": name, "Data": "eHh4" * 10_000})

        refusal = next(answer for status, answer in (write() for _ in range(1000)) if status != 201)
        self.assertIn("log.keep-size", refusal["message"])
        self.assertEqual(full.skein("info", "--format", "{{.Swarm.Log.FirstIndex}}"), "1")
        full.skein("setting", "set", "log.keep-age", "1s")
        wait_until(lambda: "the log begins with record 12289" in full.log(), full.log, 60)
        wait_until(lambda: write()[0] == 201, full.log)
        os.remove(full.data_root + "/ballast")
        self.assertIn("the chain is intact", full.skein("log", "verify", "--deep"))
        full.skein("service", "ls", "--at", "13000")

    def test_it_runs_and_starts_again_if_the_keys_of_configs_find_no_room(self):
        for kind, mib in (("ext4", 64), ("btrfs", 200)):
            with self.subTest(kind):
                node = self.lab.daemon(kind)
                disk = OwnDisk(node, mib, kind)
                make_configs(node.start().swarm(), "c", 70)  # one block of payload.keys has 64
                disk.fill()
                node.docker("swarm", "update", "--task-history-limit", "7")  # the journal has room
                node.docker("config", "create", "more", "-", typed="x", status=None)
                node.docker("ps")
                node.kill()
                node.start().docker("ps")
                disk.empty()
                wait_until(lambda n=node: n.docker("config", "create", "last", "-", typed="x", status=None), "a write")
                self.assertEqual(len(node.docker("config", "ls", "-q", "-f", "name=c").split()), 70)


if __name__ == "__main__":
    unittest.main()
