"""A client writes numbered rows to a volume of the driver skein, while its nodes are drained, cut off and filled up."""
import ctypes
import glob
import json
import os
import pathlib
import socket
import threading
import time
import unittest

import shell_image
from backup_steps import use_repository
from lab import Lab, wait_until

OPTIONS = ("interval=1s", "failover=6s", "size=256M")
# Answers a number when it is on the disk, and "all" with the rows.
SERVER = """echo 'read row; [ $row = all ] && exec cat /db/rows
echo $row >>/db/rows && dd if=/dev/null of=/db/rows conv=notrunc,fsync 2>/dev/null && echo $row' >/tmp/serve
exec nc -ll -p 7000 -e sh /tmp/serve"""
CLONE_NEWNET = 0x40000000


def mount(volume, *options):
    return ",".join(["src=%s,dst=/db,volume-driver=skein" % volume] + ["volume-opt=" + each for each in options])


def loop_devices(host):
    files = []
    for path in glob.glob("/sys/block/loop*/loop/backing_file"):
        try:
            with open(path, encoding="utf-8") as file:
                files.append(file.read())
        except OSError:
            continue  # another test has released it
    return [name for name in files if host.data_root in name]


class Client(threading.Thread):
    """Reaches the service through the published port of `host`."""

    def __init__(self, host):
        super().__init__()
        self.host, self.enough = host, threading.Event()
        self.acknowledged = {}  # row -> when, in nanoseconds
        self.wants_rows, self.rows = threading.Event(), None

    def ask(self, line):
        try:
            with socket.create_connection((self.host.address, 7000), 1) as connection:
                connection.sendall(line.encode() + b"\n")
                with connection.makefile() as answer:
                    return answer.read()
        except OSError:
            return ""

    def run(self):
        with open("/run/netns/" + self.host.netns, "rb") as namespace:
            assert ctypes.CDLL(None).setns(namespace.fileno(), CLONE_NEWNET) == 0
        for row in range(100_000):
            if self.enough.wait(0.03):
                return
            if self.ask(str(row)) == "%d\n" % row:
                self.acknowledged[row] = time.time_ns()
            if self.wants_rows.is_set() and (text := self.ask("all")):
                self.wants_rows.clear()
                self.rows = (set(map(int, text.split())), dict(self.acknowledged))

    def missing(self, shown):
        """Waits until the service takes rows. -> the acknowledged rows that it lacks, with their times."""
        enough = len(self.acknowledged) + 3
        wait_until(lambda: len(self.acknowledged) >= enough, shown, 60)
        self.rows = None
        self.wants_rows.set()
        stored, acknowledged = wait_until(lambda: self.rows, shown)
        return {row: at for row, at in acknowledged.items() if row not in stored}

    def end(self):
        self.enough.set()
        self.join()


class ClusterCase(unittest.TestCase):
    def begin(self, workers):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.hosts = self.lab.swarm(workers=workers)
        self.manager = self.hosts[0]
        for host in self.hosts:
            shell_image.load(host)

    def service(self, name, *flags, script="exec sleep 1000"):
        self.manager.docker("service", "create", "--detach", "--no-resolve-image", "--name", name, "--restart-delay",
                            "200ms", "--stop-grace-period", "0s", *flags, shell_image.NAME, "sh", "-c", script)

    def status(self, volume="db"):
        return self.manager.get("/v1.44/volumes/" + volume).get("Status", {})  # a plain volume has none

    def shown(self):
        return "\n".join(self.manager.skein(*words.split(), status=None)
                         for words in ("volume ls", "service ps --no-trunc db", "volume snapshot ls"))

    def owner(self, volume="db"):
        name = wait_until(lambda: self.status(volume).get("Owner"), self.shown)
        return next(host for host in self.hosts if host.name == name)

    def inside(self, service, volume, script, status=0):
        def container():
            return self.owner(volume).docker("ps", "-q", "-f", r"name=^%s\." % service, "-f", "status=running")
        wait_until(lambda: volume in self.manager.docker("volume", "ls", "-q").split(), self.shown)
        name = wait_until(container, self.shown)
        return self.owner(volume).docker("exec", name, "sh", "-c", script, status=status)

    def has_standby(self, volume="db"):
        wait_until(lambda: any(copy["Standby"] for copy in self.status(volume)["Copies"]), self.shown)


class FormerOwnerTest(ClusterCase):
    def test_the_data_returns_if_the_owner_dies_in_a_restore_that_then_fails(self):
        self.begin(workers=2)
        self.manager.docker("swarm", "update", "--dispatcher-heartbeat", "1s")
        self.service("db", "--constraint", "node.role==worker", "--mount", mount("db", *OPTIONS))
        self.inside("db", "db", "echo kept >/db/rows")
        use_repository(self.manager, "right", "RESTIC_REPOSITORY=" + self.manager.home + "/repository")
        self.manager.skein("backup", "--now")
        first = self.owner()
        restic = pathlib.Path(self.manager.home, "restic")  # the leader runs it for the worker
        restic.write_text("#!/bin/sh\nrm $0; kill -KILL %d\n" % first.process.pid, encoding="ascii")
        restic.chmod(0o755)
        self.manager.stop()
        self.manager.wrapper = ["env", "PATH=%s:%s" % (self.manager.home, os.environ["PATH"])]
        self.manager.start()
        wait_until(lambda: self.manager.http("GET", "/v1.44/nodes")[0] == 200, self.manager.log)
        wait_until(lambda: {row[0] for row in self.manager.nodes().values()} == {"Ready"}, self.shown)
        self.has_standby()
        self.manager.skein("volume", "restore", "db", "--from-backup", "--backup", "deadbeef", "--yes", status=1)
        self.assertIn(first.name + " is down; the restore continues", self.manager.stderr)
        wait_until(lambda: "deadbeef" in self.manager.skein("volume", "ls"), self.shown, 60)
        first.process.wait()
        first.start()
        self.assertEqual(self.inside("db", "db", "cat /db/rows"), "kept")

    def test_a_snapshot_that_no_copy_has_got_can_be_read_after_a_failover(self):
        self.begin(workers=2)
        self.manager.docker("swarm", "update", "--dispatcher-heartbeat", "1s")
        self.service("db", "--constraint", "node.role==worker", "--mount", mount("db", *OPTIONS))
        self.inside("db", "db", "true")
        self.has_standby()
        first = self.owner()
        (second,) = [host for host in self.hosts[1:] if host is not first]
        self.manager.skein("volume", "update", "db", "-o", "failover=manual")
        second.kill()
        self.inside("db", "db", "echo only >/db/rows")
        snapshot = self.manager.skein("volume", "snapshot", "create", "db")
        first.kill()
        second.start()
        wait_until(lambda: self.manager.nodes()[first.name][0] == "Down", self.shown, 60)
        self.manager.skein("volume", "failover", "db", "--yes")
        self.manager.skein("volume", "restore", snapshot, "--yes", status=1)
        self.assertIn("no node that is ready has that snapshot; " + first.name, self.manager.stderr)
        first.start()
        self.manager.docker("volume", "create", "-d", "skein", "-o", "size=256M", "-o", "from=" + snapshot, "old")
        self.service("reader", "--mount", mount("old"))
        self.assertEqual(self.inside("reader", "old", "cat /db/rows"), "only")


class RowsTest(ClusterCase):
    def setUp(self):
        self.begin(workers=2)
        self.manager.docker("swarm", "update", "--dispatcher-heartbeat", "2s")
        self.service("db", "--constraint", "node.role==worker", "--mount", mount("db", "max-loss=1m", *OPTIONS),
                     "--publish", "7000:7000", script=SERVER)
        self.client = Client(self.manager)
        self.client.start()
        self.addCleanup(self.client.end)

    def has_every_row(self, lost=None):
        self.assertEqual(self.client.missing(self.shown), lost or {})

    def is_owned_by(self, host):
        wait_until(lambda: self.owner() is host and host.docker("ps", "-q", "--filter", r"name=^db\."), self.shown, 60)

    def last_opening(self):
        lines = self.manager.skein("log", "tail", "--filter", "type=VolumeOpened", "--format", "json").splitlines()
        return json.loads(lines[-1])["event"]

    def left_behind(self):
        rows = self.manager.skein("volume", "snapshot", "ls").splitlines()
        return [row.split()[0] for row in rows if "left" in row and "not yet" not in row]

    def test_only_a_failover_loses_rows_and_they_are_kept(self):
        self.has_every_row()
        first = self.owner()
        (second,) = [host for host in self.hosts[1:] if host is not first]
        self.has_standby()
        self.manager.docker("run", "--rm", "-v", "db:/db", shell_image.NAME, "true", status=125)
        self.assertIn("is on node " + first.name, self.manager.stderr)

        self.manager.docker("node", "update", "--availability", "drain", first.name)
        self.is_owned_by(second)
        self.has_every_row()
        self.assertIn("it waited until volume db was opened", self.manager.skein("why", "db.1"))
        self.assertEqual(self.manager.skein("volume", "inspect", "--at", "now", "-f", "{{.Status.Owner}}", "db"),
                         second.name)
        self.manager.docker("node", "update", "--availability", "active", first.name)
        self.manager.skein("volume", "move", "db", first.name)
        self.is_owned_by(first)
        self.has_every_row()

        self.has_standby()
        container = first.docker("ps", "-q")
        first.kill()
        first.start()
        self.has_every_row()
        self.assertEqual(first.docker("ps", "-q", "--filter", "status=running"), container)
        self.assertEqual(len(loop_devices(first)), 1)

        self.has_standby()
        folder = first.docker("volume", "inspect", "--format", "{{.Mountpoint}}", "db")
        self.lab.cut(first)
        with open(folder + "/rows", "a", encoding="ascii") as rows:
            rows.write("-1\n")  # of a client on the same side of the cut
        self.is_owned_by(second)
        first.docker("kill", "--signal", "CONT", container)
        self.assertEqual(first.docker("ps", "-q", "--filter", "status=paused"), container)
        lost = self.client.missing(self.shown)
        opened = self.last_opening()
        self.assertEqual((opened["reason"], opened["hostname"]), ("FAILED_OVER", second.name))
        self.assertEqual([row for row, at in lost.items() if at < int(opened["data_at_ns"])], [])

        self.lab.mend(first)
        kept = wait_until(self.left_behind, self.shown, 60)
        self.service("look", "--mount", mount("kept", "from=" + kept[0], "copies=1", "size=256M"))
        self.assertLessEqual(set(lost) | {-1}, set(map(int, self.inside("look", "kept", "cat /db/rows").split())))
        self.has_standby()
        self.has_every_row(lost)

        self.manager.docker("volume", "rm", "db", status=1)
        self.manager.docker("service", "rm", "db", "look")
        for volume in ("db", "kept"):
            wait_until(lambda name=volume: self.manager.docker("volume", "rm", name, status=None), self.shown)
        for host in self.hosts:
            wait_until(lambda on=host: not glob.glob(on.data_root + "/pools/*") and not loop_devices(on), self.shown)
            wait_until(lambda on=host: on.docker("volume", "ls", "-q") == "", self.shown)
        self.assertIn("equals the live state", self.manager.skein("log", "replay"))


class FreezeTest(ClusterCase):
    def begin_with_standby(self):
        """-> the owner, and the node with the copy"""
        self.begin(workers=2)
        self.service("db", "--constraint", "node.role==worker", "--mount", mount("db", *OPTIONS))
        self.inside("db", "db", "true")
        self.has_standby()
        owner = self.owner()
        (copy,) = [host for host in self.hosts[1:] if host is not owner]
        return owner, copy

    def test_a_shutdown_does_not_let_a_frozen_container_write(self):
        owner, copy = self.begin_with_standby()
        owner.docker("run", "-d", "--name", "user", "-v", "db:/db", shell_image.NAME, "sh", "-c",
                     "trap 'exit 0' TERM; sleep 600 & wait")
        self.lab.cut(copy)
        self.lab.cut(owner)
        wait_until(lambda: owner.docker("inspect", "-f", "{{.State.Status}}", "user") == "paused", owner.log)
        owner.shut_down()
        owner.start()
        self.assertEqual(owner.docker("inspect", "-f", "{{.State.ExitCode}}", "user"), "137")

    def test_a_freeze_a_commit_and_a_user_end_only_their_own_pause(self):
        owner, copy = self.begin_with_standby()
        names = ("paused", "other")
        for name in names:
            owner.docker("run", "-d", "--name", name, "-v", "db:/db", shell_image.NAME, "sleep", "600")

        def states():
            return owner.docker("inspect", "-f", "{{.State.Status}}", *names).split()

        owner.docker("pause", "paused")
        self.lab.cut(copy)  # so that it cannot take over
        self.lab.cut(owner)
        wait_until(lambda: states() == ["paused", "paused"], states)
        owner.docker("commit", "other")
        self.assertEqual(states(), ["paused", "paused"])
        self.lab.mend(owner)
        wait_until(lambda: states()[1] == "running", states, 60)
        owner.docker("commit", "paused")
        self.assertEqual(states(), ["paused", "running"])
        owner.docker("unpause", "paused")
        self.assertEqual(states(), ["running", "running"])


class OneNodeTest(ClusterCase):
    def test_a_locked_manager_creates_no_plain_volume_that_could_hide_one(self):
        self.begin(workers=0)
        node = self.manager
        self.service("db", "--mount", mount("db", "copies=1", *OPTIONS))
        self.inside("db", "db", "true")
        node.docker("swarm", "update", "--autolock=true")
        wait_until(lambda: os.path.getsize(node.data_root + "/swarm/data.key") == 60, "the key is locked")
        self.assertEqual(node.stop(), 0)
        node.start()
        node.docker("run", "--rm", "-v", "unknown:/db", shell_image.NAME, "true", status=125)
        self.assertIn("which is locked", node.stderr)
        node.docker("volume", "create", "--driver", "local", "plain")
        node.docker("run", "--rm", "-v", "plain:/db", "-v", "/anonymous", shell_image.NAME, "true")
        node.docker("swarm", "leave", "--force")
        node.docker("run", "--rm", "-v", "unknown:/db", shell_image.NAME, "true")

    def test_adoption_full_volume_reboot_and_leaving(self):
        self.begin(workers=0)
        node = self.manager
        node.docker("run", "--rm", "-v", "db:/db", shell_image.NAME, "sh", "-c",
                    "cd /db; echo 1 >rows; ln rows same; chown 70:71 . rows; chmod 750 .")
        self.service("db", "--mount", mount("db", "copies=1", *OPTIONS))
        self.assertEqual(self.inside("db", "db", "cat /db/rows; stat -c '%u:%g %a' /db; stat -c '%u %h' /db/same"),
                         "1\n70:71 750\n70 2")
        self.assertEqual(node.docker("volume", "ls", "--format", "{{.Driver}} {{.Name}}").splitlines(),
                         ["skein db", "local db.before-skein"])

        node.docker("service", "create", "--detach", "--no-resolve-image", "--replicas", "1000", "--mount",
                    mount("many-{{.Task.Slot}}"), shell_image.NAME, "true", status=1)
        self.assertIn("needs 1000 more, and the cluster has 1 of at most 1000", node.stderr)
        self.service("big", "--mount", mount("big", "copies=1"))
        self.inside("big", "big", "fallocate -l 3G /db/file")
        node.docker("service", "rm", "big")
        wait_until(lambda: node.docker("volume", "rm", "big", status=None), self.shown)

        node.docker("volume", "create", "--driver", "skein", "--opt", "copies=1", "--opt", "size=256M", "full")
        self.service("filler", "--mount", "type=cluster,src=full,dst=/db")
        self.assertIn("No space left", self.inside("filler", "full", "dd if=/dev/zero of=/db/big bs=1M 2>&1", status=1))
        self.inside("db", "db", "echo 2 >>/db/rows")
        self.assertEqual(node.skein("volume", "snapshot", "create", "full")[:5], "full@")

        node.skein("volume", "update", "db", "-o", "size=900T")
        wait_until(lambda: "has not reserved its size of 900TiB" in self.status().get("Problem", ""), self.shown)
        node.skein("volume", "update", "db", "-o", "size=300M")
        wait_until(lambda: self.status()["PoolBytes"] == 300 << 20 and "Problem" not in self.status(), self.shown)
        node.skein("volume", "update", "db", "-o", "size=256M", status=1)
        self.assertIn("has 300MiB and cannot shrink", node.stderr)

        node.docker("run", "--detach", "--restart", "always", "--name", "alone", "-v", "db:/db", shell_image.NAME,
                    "sleep", "1000")
        node.power_off()
        node.start()
        wait_until(lambda: node.docker("exec", "alone", "cat", "/db/rows", status=None) == "1\n2", self.shown)
        node.docker("rm", "--force", "alone")

        node.docker("swarm", "leave", "--force")
        wait_until(lambda: not loop_devices(node), lambda: loop_devices(node))
        self.assertEqual(len(os.listdir(node.data_root + "/pools")), 2)
        self.assertEqual(node.docker("volume", "ls", "-q"), "db.before-skein")
        self.assertEqual(node.docker("run", "--rm", "-v", "db:/db", shell_image.NAME, "ls", "/db"), "")


class SameNameTest(ClusterCase):
    def test_a_name_of_two_volumes_needs_a_driver(self):
        self.begin(workers=1)
        worker = self.hosts[1]
        worker.docker("run", "--rm", "-v", "db:/db", shell_image.NAME, "sh", "-c", "echo plain >/db/rows")
        self.service("db", "--constraint", "node.role==manager", "--mount", mount("db", "copies=1", *OPTIONS))
        self.inside("db", "db", "echo cluster >/db/rows")
        self.manager.docker("service", "scale", "--detach", "db=0")
        self.manager.docker("service", "update", "--detach", "--constraint-rm", "node.role==manager", "db")
        self.manager.skein("volume", "move", "db", worker.name)
        read = (shell_image.NAME, "cat", "/db/rows")
        worker.docker("run", "--rm", "-v", "db:/db", *read, status=125)
        self.assertIn("choose one with --volume-driver", worker.stderr)
        for driver, rows in (("skein", "cluster"), ("local", "plain")):
            self.assertEqual(worker.docker("run", "--rm", "--volume-driver", driver, "-v", "db:/db", *read), rows)
        worker.docker("create", "--name", "lender", "--mount", "src=db,dst=/db,volume-driver=local", *read)
        self.assertEqual(worker.docker("run", "--rm", "--volumes-from", "lender", *read), "plain")


class UnfitNodeTest(ClusterCase):
    def is_named_by_a_waiting_task(self, hide):
        """`hide` runs in the daemon's own mount namespace, with its folder as $0."""
        lab = Lab()
        self.addCleanup(lab.clean)
        self.manager = node = lab.daemon()
        node.wrapper = ["unshare", "--mount", "sh", "-ec", hide + '; exec "$@"', node.home]
        node.start().swarm()
        self.service("db", "--mount", mount("db"))
        wait_until(lambda: "lacks btrfs-progs, or a kernel with btrfs" in self.shown(), self.shown)

    def test_a_missing_program(self):
        self.is_named_by_a_waiting_task('mount --bind /dev/null "$(command -v mkfs.btrfs)"')

    def test_a_kernel_without_btrfs(self):
        self.is_named_by_a_waiting_task('grep -v btrfs /proc/filesystems >"$0/known"; '
                                        'mount --bind "$0/known" /proc/filesystems; '
                                        '[ ! -d /lib/modules ] || mount -t tmpfs none /lib/modules')


if __name__ == "__main__":
    unittest.main()
