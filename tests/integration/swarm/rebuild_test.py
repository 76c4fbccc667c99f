"""A backup has all that a rebuild needs, and a drill of it reaches nothing outside. With real restic."""
import glob
import os
import pathlib
import shutil
import subprocess
import time
import unittest

import shell_image
from backup_steps import use_repository
from lab import Lab, wait_until

# Writes each number to the first file, to many others and to the last, in place and with the old times. At any instant
# the first is ahead of the last by one at most.
WRITER = """cd /data; [ -e a ] && exec sleep 1000; head -c 30000000 /dev/urandom >m; n=100000
while :; do n=$((n+1)); echo $n 1<>a; echo $n 1<>m; echo $n 1<>z; touch -d 2020-01-01 a z; done"""
STACK = """services:
  db:
    image: shop/db:1
    build: .
    volumes: [rows:/rows, copied:/copied]
    stop_grace_period: 0s
    deploy: {placement: {constraints: [node.labels.old != manager]}}
volumes:
  rows:
  copied: {driver: skein, driver_opts: {copies: 1, size: 256M}}
"""
# In place of rsync: it hangs once a container is paused for a backup.
HANGING_RSYNC = """#!/bin/sh
if find %s -name paused-for-backup | grep -q .; then exec sleep 60; fi
exec %s "$@"
"""


def create(manager, name, *flags, command="exec sleep 1000"):
    manager.docker("service", "create", "--detach", "--no-resolve-image", "--name", name, "--stop-grace-period", "0s",
                   *flags, shell_image.NAME, "sh", "-c", command)


def inside(host, service, script, status=0):
    words = ("ps", "-q", "-f", r"name=^%s\." % service, "-f", "status=running")
    container = wait_until(lambda: host.docker(*words),
                           lambda: host.docker("service", "ps", "--no-trunc", service, status=None), 90)
    return host.docker("exec", container, "sh", "-c", script, status=status)


class RebuildTest(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())

    def repository(self, manager):
        return use_repository(manager, "backups", "RESTIC_REPOSITORY=%s/repository" % manager.home)

    def test_one_command_brings_back_a_built_stack_with_its_data(self):
        first, second, third, worker = old = self.lab.swarm(managers=3, workers=1)
        for host in old[:3]:
            first.docker("node", "update", "--label-add", "old=manager", host.name)
        shell_image.load(second)  # not the leader
        project = pathlib.Path(second.home, "project")
        project.mkdir()
        (project / "Dockerfile").write_text("FROM %s\nRUN echo built >/mark\nCMD exec sleep 1000\n" % shell_image.NAME)
        (project / "compose.yml").write_text(STACK)
        second.skein("stack", "deploy", "-d", "--build", "-c", str(project / "compose.yml"), "shop")
        inside(worker, "shop_db", "echo plain >/rows/t; chown 70:71 /rows /rows/t; echo copied >/copied/t")
        file = self.repository(first)
        first.skein("backup", "--now")
        self.assertRegex(first.skein("backup", "--status"), r"shop_rows +\w{8} ")
        image = first.get("/services/shop_db")["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"]
        self.assertIn("It lacks image %s, volume shop_copied, volume shop_rows." % image,
                      first.skein("backup", first.home + "/file"))
        for host in old:
            host.power_off()

        new = self.lab.host().start()
        said = new.skein("restore", "--repository", file, "--with-data", "--replace", "--advertise-addr", new.address)
        self.assertIn("Node %s is removed. Its labels were: old=manager" % second.name, said)
        wait_until(lambda: list(new.nodes()) == [new.name], new.nodes)
        wait_until(lambda: "is only in backup" in new.docker("service", "ps", "--no-trunc", "shop_db"), "it waits")
        wait_until(lambda: worker.name not in new.skein("volume", "snapshot", "ls"), "the old snapshots are unlisted")
        other = self.lab.host().start()
        other.join(new)
        self.assertEqual(inside(other, "shop_db", "cat /mark /rows/t /copied/t; stat -c %u:%g /rows /rows/t").split(),
                         ["built", "plain", "copied", "70:71", "70:71"])
        self.assertEqual(new.docker("image", "ls", "--format", "{{.Repository}}:{{.Tag}}"), image)
        new.skein("backup", "--now")
        wait_until(lambda: "No problems" in new.skein("status", status=None), lambda: new.skein("status", status=None))
        for listing in (("volume", "owners"), ("volume", "snapshot", "ls")):
            self.assertNotIn(worker.name, new.skein(*listing))

        for host in (second, third):  # a majority of the old managers
            host.start(wait=False)
        for host in (second, third):
            wait_until(lambda h=host: h.is_ready() and "was excluded" in h.log(), host.log, 60)
            host.docker("config", "create", "apart", __file__, status=1)

    def test_a_volume_that_is_being_written_comes_back_as_of_one_instant(self):
        (node,) = self.lab.swarm()
        shell_image.load(node)
        create(node, "db", "--mount", "src=rows,dst=/data,volume-nocopy", command=WRITER)
        wait_until(lambda: inside(node, "db", "cat /data/z", status=None), "it writes")
        self.repository(node)
        node.skein("backup", "--now")
        later = int(inside(node, "db", "sleep 0.2; cat /data/z"))
        self.assertEqual(len(node.tasks("db", running=False)), 1)

        node.skein("volume", "restore", "rows", "--from-backup", "--backup", "deadbeef", "--yes", status=1)
        self.assertRegex(node.stderr, "it keeps its data.*deadbeef")
        self.assertGreaterEqual(int(inside(node, "db", "cat /data/z")), later)
        node.skein("volume", "restore", "rows", "--from-backup", "--yes")
        first, middle, last = map(int, inside(node, "db", "cd /data; cat a; head -c 7 m; cat z").split())
        self.assertTrue(later > first >= middle >= last >= first - 1, (later, first, middle, last))
        kept = pathlib.Path(node.data_root, "volumes/rows.before-restore/_data/z")
        self.assertGreaterEqual(int(kept.read_text()), later)
        self.assertFalse(os.path.exists(node.data_root + "/backup/plain"))

    def test_the_pause_ends_when_the_daemon_dies(self):
        node = self.lab.daemon()
        rsync = pathlib.Path(node.home, "rsync")
        rsync.write_text(HANGING_RSYNC % (node.exec_root, shutil.which("rsync")))
        rsync.chmod(0o755)
        node.wrapper = ["env", "PATH=%s:%s" % (node.home, os.environ["PATH"])]
        node.start().swarm()
        shell_image.load(node)
        create(node, "db", "--mount", "src=rows,dst=/data", command="while :; do echo >>/data/z; sleep 0.05; done")
        inside(node, "db", "true")
        self.repository(node)
        node.skein("setting", "set", "backup.every", "1h")
        wait_until(lambda: node.docker("ps", "-q", "-f", "status=paused"), "the pause", 60)
        written = pathlib.Path(node.data_root, "volumes/rows/_data/z")
        size = written.stat().st_size
        node.kill()
        wait_until(lambda: written.stat().st_size > size, "the task goes on", 5)

    def test_what_is_left_out_fails_the_run_unless_it_is_disposable(self):
        manager, worker = self.lab.swarm(workers=1)
        shell_image.load(worker)
        create(manager, "web", "--mode", "global", "--constraint", "node.role==worker", "--mount", "src=cache,dst=/c",
               "--mount", "type=bind,src=%s,dst=/logs" % worker.home)
        inside(worker, "web", "true")
        self.repository(manager)
        manager.skein("backup", "--now", status=1)
        for part in ("image " + shell_image.NAME, "volume cache", "bind mount " + worker.home):
            self.assertIn(part + " of web", manager.stderr)
        wait_until(lambda: "volume cache of web" in manager.skein("status", status=None), "it is a problem")
        manager.docker("node", "update", "--label-add", "skein.images=share", worker.name)
        manager.docker("service", "update", "--detach", "--label-add", "skein.backup.skip=cache,/logs", "web")
        manager.skein("backup", "--now")

    def test_a_drill_reaches_nothing_outside(self):
        manager, worker = self.lab.swarm(workers=1)
        for host in (manager, worker):
            shell_image.load(host)
        shared = pathlib.Path(manager.home, "shared")  # stands for a file server
        shared.mkdir()
        manager.docker("network", "create", "--driver", "overlay", "back")
        call = "while :; do ping -c1 -W1 %s; nslookup real.test; touch /shared/$(hostname)-$$; sleep 0.2; done"
        services = {
            "bridged": ["--dns", worker.address, "--log-driver", "gelf", "--log-opt",
                        "gelf-address=udp://%s:12201" % worker.address],
            "of-host": ["--network", "host", "--mount", "type=bind,src=%s,dst=/shared" % shared],
            "published": ["--network", "back", "--publish", "8080:80", "--mount",
                          "src=nfs,dst=/shared,volume-opt=type=none,volume-opt=o=bind,volume-opt=device=%s" % shared]}
        for name, flags in services.items():
            create(manager, name, *flags, "--label", "skein.volumes=disposable", command=call % worker.address)
        create(manager, "db", "--network", "back", "--constraint", "node.role==worker")
        create(manager, "files", "--constraint", "node.role==manager", "--mount", "src=rows,dst=/rows")
        create(manager, "mail", "--mode", "replicated-job", "--label", "skein.cron=* * * * *", command="true")
        inside(manager, "files", "echo real >/rows/t")
        inside(worker, "db", "true")
        wait_until(lambda: len(os.listdir(shared)) == 2, "the real tasks write")
        file = self.repository(manager)
        manager.skein("backup", "--now")
        manager.docker("service", "rm", *services)
        wait_until(lambda: not any(name in host.docker("ps") for name in services for host in (manager, worker)), "end")
        for path in glob.glob(str(shared / "*")):
            os.unlink(path)

        spare = self.lab.host().start()
        shell_image.load(spare, name="own:1")
        spare.docker("run", "--rm", "-v", "rows:/rows", "own:1", "sh", "-c", "echo own >/rows/t")
        sent = self.count_packets_of(spare)
        spare.skein("restore", "--repository", file, "--drill", "--with-data", "--advertise-addr", spare.address)
        self.assertEqual(inside(spare, "files", "cat /rows/t; echo drill >/rows/t"), "real")
        for name in services:
            inside(spare, name, "ping -c1 -W1 %s" % worker.address, status=1)
        inside(spare, "published", "ping -c1 -W1 published")
        inside(spare, "published", "mkdir /w; echo up >/w/index.html; httpd -h /w")
        wait_until(lambda: "up" in spare.curl("http://%s:8080" % spare.address)[1], "its port is published")
        spare.docker("service", "update", "--detach", "--force", "mail")
        wait_until(lambda: "a drill runs no cron job" in spare.docker("service", "ps", "--no-trunc", "mail"), "no run")
        time.sleep(2)
        self.assertEqual(sent(), 0)
        self.assertEqual(os.listdir(shared), [])
        self.assertEqual(list(spare.nodes()), [spare.name])
        spare.docker("swarm", "leave", "--force")
        self.assertEqual(spare.docker("volume", "ls", "-q"), "rows")
        self.assertEqual(pathlib.Path(spare.data_root, "volumes/rows/_data/t").read_text(), "own\n")

    def test_a_restore_that_becomes_a_drill_isolates_its_tasks_and_those_of_new_nodes(self):
        (real,) = self.lab.swarm()
        real.skein("backup", real.home + "/file")
        spare, worker = self.lab.host().start(), self.lab.host().start()
        shell_image.load(spare)
        self.lab.cut(spare)
        spare.skein("restore", "--advertise-addr", spare.address, real.home + "/file")
        create(spare, "early", "--constraint", "node.role==manager")
        self.assertIn("default via", inside(spare, "early", "ip route"))
        first = spare.docker("ps", "-q")
        self.lab.mend(spare)
        wait_until(lambda: spare.docker("ps", "-q") not in ("", first), spare.log, 60)
        self.assertEqual(inside(spare, "early", "ip route"), "")
        worker.join(spare)
        create(spare, "late", "--constraint", "node.role==worker")
        self.assertEqual(inside(worker, "late", "ip route"), "")

    @staticmethod
    def count_packets_of(host):
        """Returns a function for the IPv4 packets that the host has sent to the lab's network since."""
        def nft(*words):
            return subprocess.check_output(["nsenter", "--net=/run/netns/" + host.netns, "nft", *words], text=True)
        nft("add table ip seen; add chain ip seen out { type filter hook postrouting priority 300; };"
            "add rule ip seen out oifname eth0 counter")
        return lambda: int(nft("list table ip seen").split("packets ")[1].split()[0])


if __name__ == "__main__":
    unittest.main()
