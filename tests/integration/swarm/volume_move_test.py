"""A task writes numbered rows to two plain volumes, which move with it. No row that it has acknowledged is lost."""
import concurrent.futures
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import shell_image
from lab import Lab, wait_until
from own_disk import OwnDisk

VOLUMES = ("data", "journal")
# /test is one folder on all nodes. When the task is stopped, it creates the file hold if there is a file hold-last.
WRITER = """trap 'ended=1' TERM; n=0
while [ -z "$ended" ]; do
  n=$((n + 1)); row=$(hostname)-$n
  echo $row >> /data/rows && echo $row >> /journal/rows && echo $row >> /test/acknowledged; usleep 50000
done
if [ -e /test/hold-last ]; then mv /test/hold-last /test/hold; fi"""
# The receiver's rsync waits while the file hold exists.
RSYNC = """#!/bin/sh
for _ in $(seq 1200); do
  [ "$1" = --server ] && [ -e {test}/hold ] || break
  echo $$ >> {test}/held; sleep 0.05
done
exec {rsync} "$@"
"""


class VolumeMoveTest(unittest.TestCase):
    def start(self, has_small_disk=False):
        """Three managers: the leader, the task's node, and the other one that can run it."""
        self.test = pathlib.Path(tempfile.mkdtemp(prefix="skein-move-"))
        self.addCleanup(shutil.rmtree, self.test)
        (self.test / "acknowledged").touch()
        (self.test / "rsync").write_text(RSYNC.format(test=self.test, rsync=shutil.which("rsync")))
        (self.test / "rsync").chmod(0o755)
        self.background = concurrent.futures.ThreadPoolExecutor()
        self.addCleanup(self.background.shutdown)
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.leader, self.home, self.other = hosts = [self.lab.host() for _ in range(3)]
        if has_small_disk:
            OwnDisk(self.other)
        for host in hosts:
            host.wrapper = ["env", "PATH=%s:%s" % (self.test, os.environ["PATH"])]
            host.start()
        self.leader.docker("swarm", "init", "--advertise-addr", self.leader.address, "--dispatcher-heartbeat", "1s")
        for host in hosts[1:]:
            host.join(self.leader, "manager")
            shell_image.load(host)
        self.set_availability(self.other, "pause")
        mounts = ["--mount=type=volume,src=%s,dst=/%s,volume-label=team=a" % (name, name) for name in VOLUMES]
        self.home.docker("service", "create", "--detach", "--no-resolve-image", "--name", "db", "--constraint",
                         "node.hostname!=" + self.leader.name, "--mount", "type=bind,src=%s,dst=/test" % self.test,
                         *mounts, "--restart-delay", "100ms", shell_image.NAME, "sh", "-c", WRITER)
        self.has_every_row(self.home)
        self.set_availability(self.other, "active")

    def set_availability(self, host, availability):
        self.home.docker("node", "update", "--availability", availability, host.name)

    def shown(self):
        return "\n".join([self.home.docker("service", "ps", "--no-trunc", "db", status=None),
                          self.home.skein("log", "tail", "--filter", "type=LocalMoveEnded", status=None)])

    def acknowledged(self):
        return (self.test / "acknowledged").read_text().split("\n")[:-1]

    @staticmethod
    def folder(host, volume):
        return pathlib.Path(host.docker("volume", "inspect", "--format", "{{.Mountpoint}}", volume))

    def task_on(self, host):
        return wait_until(lambda: host.docker("ps", "--quiet", "--filter", r"name=^db\."), self.shown, 60)

    def has_every_row(self, host):
        """The task runs on `host`, which owns both volumes."""
        wait_until(lambda: self.home.skein("volume", "owners", "--format", "{{.Node}}").split() == [host.name] * 2,
                   self.shown, 60)
        before = len(self.acknowledged())
        wait_until(lambda: any(row.startswith(self.task_on(host)) for row in self.acknowledged()[before:]), self.shown)
        acknowledged = self.acknowledged()
        for volume in VOLUMES:
            rows = (self.folder(host, volume) / "rows").read_text().split()
            self.assertEqual(rows[:len(acknowledged)], acknowledged)

    def has_no_leftovers(self):
        def leftovers():
            return [path for host in self.lab.daemons for path in pathlib.Path(host.data_root).glob("volumes/.*ing-*")]
        wait_until(lambda: not leftovers(), leftovers)

    def hold(self, marker, begin):
        """Begins a move, and returns when the receiver waits: in the first pass (hold) or the last (hold-last)."""
        (self.test / "held").unlink(missing_ok=True)
        (self.test / marker).touch()
        begun = begin()
        wait_until((self.test / "held").exists, self.shown, 60)
        return begun

    def release(self):
        (self.test / "hold").unlink()

    def move(self, host, status=0):
        return self.home.skein("volume", "move", VOLUMES[0], host.name, status=status)

    def test_no_prune_takes_a_volume_between_two_tasks(self):
        self.start()
        moved = self.hold("hold-last", lambda: self.background.submit(self.move, self.other))
        self.home.docker("service", "scale", "--detach", "db=0")
        self.home.docker("container", "prune", "--force")
        self.home.docker("volume", "prune", "--all", "--force")
        self.release()
        self.assertEqual(moved.result(), "data has moved\njournal has moved")
        wait_until(lambda: self.home.docker("volume", "ls", "--quiet") == "data.moved-away\njournal.moved-away",
                   self.shown)
        self.other.stop()
        self.other.start().docker("volume", "prune", "--all", "--force")
        wait_until(lambda: re.search(r"data.moved-away +%s +no" % self.home.name, self.home.skein("volume", "owners")),
                   lambda: self.home.skein("volume", "owners"))
        self.assertIn("data.moved-away", self.home.docker("volume", "prune", "--all", "--force"))
        self.home.docker("service", "scale", "--detach", "db=1")
        self.has_every_row(self.other)
        self.home.docker("service", "rm", "db")
        self.home.skein("volume", "release", "data")
        wait_until(lambda: "data" in self.other.docker("volume", "prune", "--all", "--force").split(), "it is pruned")

    def test_a_drain_and_a_command_move_both_volumes_and_overwrite_nothing(self):
        self.start()
        self.other.docker("volume", "create", "data")
        (self.folder(self.other, "data") / "rows").write_text("unrelated")
        task = self.task_on(self.home)
        self.hold("hold", lambda: self.set_availability(self.home, "drain"))
        self.has_every_row(self.home)
        self.assertEqual(self.task_on(self.home), task)
        self.release()
        self.has_every_row(self.other)
        self.assertEqual((self.folder(self.other, "data.before-move") / "rows").read_text(), "unrelated")
        self.assertEqual(self.other.docker("volume", "inspect", "--format", "{{.Labels.team}}", "data"), "a")
        wait_until(lambda: self.home.docker("volume", "ls", "--quiet") == "data.moved-away\njournal.moved-away",
                   self.shown)
        self.has_no_leftovers()
        self.set_availability(self.home, "active")
        self.assertEqual(self.move(self.home), "data has moved\njournal has moved")
        self.has_every_row(self.home)
        self.assertIn("equals the live state", self.home.skein("log", "replay"))
        self.assertRegex(self.home.skein("why", "data"),
                         r"^volume data is on %s because .*root began to move volume data .*used by db\."
                         % self.home.name)

    def test_the_command_fails_if_only_the_named_volume_has_moved(self):
        self.start()
        self.other.docker("volume", "create", "journal")
        in_the_way = self.folder(self.other, "journal").parent
        subprocess.run(["chattr", "+i", in_the_way], check=True)  # only the last step fails, which renames this folder
        try:
            self.assertEqual(self.move(self.other, status=1), "data has moved")
        finally:
            subprocess.run(["chattr", "-i", in_the_way], check=True)
        self.assertRegex(self.home.stderr, "journal: .*not permitted")
        self.home.skein("volume", "move", "journal", self.other.name)
        self.has_every_row(self.other)

    def test_a_drain_goes_on_when_the_receiver_has_been_killed(self):
        self.start()
        self.hold("hold", lambda: self.set_availability(self.home, "drain"))
        self.other.power_off()
        self.has_every_row(self.home)
        self.release()
        self.hold("hold-last", self.other.start)
        self.other.power_off()
        self.release()
        self.other.start()
        self.has_every_row(self.other)
        self.has_no_leftovers()

    def test_the_volumes_stay_if_the_receiver_is_cut_off(self):
        self.start()
        for marker in ("hold", "hold-last"):
            task = self.task_on(self.home)
            moving = self.hold(marker, lambda: self.background.submit(self.move, self.other, status=1))
            self.lab.cut(self.other)
            moving.result()
            self.has_every_row(self.home)
            self.assertEqual(self.task_on(self.home) == task, marker == "hold")
            self.release()
            self.lab.mend(self.other)
            wait_until(lambda: self.home.nodes()[self.other.name][0] == "Ready", self.home.nodes)
        self.move(self.other)
        self.has_every_row(self.other)
        self.has_no_leftovers()

    def test_a_move_ends_when_something_gets_in_its_way(self):
        self.start()
        reader = ("create", "-d", "--no-resolve-image", "--name", "reader", "--replicas", "2", "--constraint",
                  "node.hostname==" + self.home.name, "--mount", "src=%s,dst=/v,readonly" % VOLUMES[0],
                  shell_image.NAME, "sleep", "999")
        excluded = "node.hostname!=" + self.other.name
        for change, undo, cause in ((("update", "-d", "--no-resolve-image", "--constraint-add", excluded, "db"),
                                     ("rollback", "-d", "db"), "does not meet the constraints"),
                                    (reader, ("rm", "reader"), "a service with several replicas uses it")):
            moving = self.hold("hold", lambda: self.background.submit(self.move, self.other, status=1))
            self.leader.docker("service", *change)
            moving.result()
            self.assertIn(cause, self.home.stderr)
            self.release()
            self.leader.docker("service", *undo)
            self.has_every_row(self.home)

    def test_a_new_leader_completes_the_move(self):
        self.start()
        self.hold("hold-last", lambda: self.set_availability(self.home, "drain"))
        self.assertEqual(self.home.nodes()[self.leader.name][2], "Leader")
        self.leader.kill()
        self.release()
        self.has_every_row(self.other)

    def test_a_volume_that_does_not_fit_stays(self):
        self.start(has_small_disk=True)
        large = self.folder(self.home, "data") / "large"
        large.write_bytes(b"x" * (64 << 20))
        task = self.task_on(self.home)
        self.move(self.other, status=1)
        self.assertIn("the disk of %s has no space" % self.other.name, self.home.stderr)
        self.has_every_row(self.home)
        self.assertEqual(self.task_on(self.home), task)
        large.unlink()
        self.move(self.other)
        self.has_every_row(self.other)


if __name__ == "__main__":
    unittest.main()
