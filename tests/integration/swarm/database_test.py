"""PostgreSQL as a service with a volume keeps every row that it has acknowledged, whatever happens to its node."""
import glob
import subprocess
import threading
import unittest

import shell_image
from lab import Lab, wait_until

PROGRAMS = max(glob.glob("/usr/lib/postgresql/*/bin"))
# The image has only a shell; the server comes from this machine.
BINDS = [word for source, target in (("/usr", "/usr"), ("/lib", "/lib"), ("/lib64", "/lib64"))
         for word in ("--mount", "type=bind,readonly,src=%s,dst=%s" % (source, target))]
SERVER = """chown ana /db && exec su ana -c '
  if [ ! -e /db/ready ]; then
    rm -rf /db/pg && {0}/initdb --no-sync --no-locale -D /db/pg && echo host all all all trust >> /db/pg/pg_hba.conf &&
    echo "create table rows (n int primary key)" | {0}/postgres --single -D /db/pg postgres && touch /db/ready
  fi
  rm -f /db/pg/postmaster.pid; exec {0}/postgres -D /db/pg -h 0.0.0.0 -k /tmp'""".format(PROGRAMS)


def sql(host, statement):
    """Through the published port. -> what the server answers; None: nothing was acknowledged."""
    try:
        done = subprocess.run(["nsenter", "--net=/run/netns/" + host.netns, PROGRAMS + "/psql", "-XAtc", statement,
                               "host=%s user=ana dbname=postgres connect_timeout=2" % host.address],
                              capture_output=True, text=True, timeout=5, check=False)
    except subprocess.TimeoutExpired:
        return None
    return done.stdout if done.returncode == 0 else None


class Writer(threading.Thread):
    def __init__(self, host):
        super().__init__()
        self.host, self.acknowledged, self.enough = host, [], threading.Event()

    def run(self):
        for row in range(100_000):
            if self.enough.wait(0.05):
                return
            if sql(self.host, "insert into rows values (%d)" % row) is not None:
                self.acknowledged.append(row)

    def end(self):
        self.enough.set()
        self.join()


class DatabaseTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.manager, self.home, self.other = self.hosts = self.lab.swarm(managers=1, workers=2)
        for host in self.hosts:
            shell_image.load(host)
        self.manager.docker("swarm", "update", "--dispatcher-heartbeat", "2s")
        self.set_availability(self.other, "pause")
        self.manager.docker("service", "create", "--detach", "--no-resolve-image", "--name", "db", "--constraint",
                            "node.role==worker", "--mount", "type=volume,src=pgdata,dst=/db", *BINDS, "--publish",
                            "5432:5432", "--stop-signal", "SIGINT", "--restart-delay", "200ms", shell_image.NAME, "sh",
                            "-c", SERVER)
        self.manager.wait_running("db", 1)
        self.manager.create("filler", "--replicas", "2", "--constraint", "node.hostname==" + self.home.name)
        self.set_availability(self.other, "active")  # the emptier node: a scheduler prefers it
        self.writer = Writer(self.manager)
        self.writer.start()
        self.addCleanup(self.writer.end)

    def set_availability(self, host, availability):
        self.manager.docker("node", "update", "--availability", availability, host.name)

    def shown(self):
        return self.manager.docker("service", "ps", "--no-trunc", "db", status=None)

    def has_every_row(self, volumes_of_other=""):
        enough = len(self.writer.acknowledged) + 3
        wait_until(lambda: len(self.writer.acknowledged) >= enough, lambda: "it takes rows:\n" + self.shown(), 90)
        acknowledged = set(self.writer.acknowledged)
        rows = wait_until(lambda: sql(self.manager, "select n from rows"), "it answers")
        self.assertEqual(acknowledged - set(map(int, rows.split())), set())
        self.assertEqual(self.other.docker("volume", "ls", "--quiet"), volumes_of_other)

    def waits(self, why):
        reason = "volume pgdata is on %s, which is %s" % (self.home.name, why)
        wait_until(lambda: reason in self.shown(), self.shown, 60)
        self.assertIn(reason, self.manager.skein("why", "db"))

    def task(self):
        return self.manager.wait_running("db", 1, 60)[0]["ID"]

    def replaced(self, *change):
        before = self.task()
        self.manager.docker(*change)
        wait_until(lambda: self.task() != before, self.shown, 60)

    def test_a_drain_takes_its_rows_along(self):
        self.has_every_row()
        self.replaced("node", "update", "--availability", "drain", self.home.name)
        self.has_every_row(volumes_of_other="pgdata")
        self.assertEqual(self.manager.skein("volume", "owners", "--format", "{{.Node}}"), self.other.name)

    def test_it_keeps_every_acknowledged_row(self):
        self.has_every_row()
        with self.subTest("update"):
            self.replaced("service", "update", "--detach", "--no-resolve-image", "--env-add", "RELEASE=2", "db")
            self.has_every_row()
        with self.subTest("drain without moving"):
            self.manager.skein("setting", "set", "volumes.move", "off")
            self.set_availability(self.home, "drain")
            self.waits("drained")
            self.set_availability(self.home, "active")
            self.has_every_row()
        before = self.task()
        with self.subTest("short cut"):
            self.lab.cut(self.home)
            wait_until(lambda: self.manager.nodes()[self.home.name][0] == "Down", self.manager.nodes)
            self.lab.mend(self.home)
            self.has_every_row()
            self.assertEqual(self.task(), before)
        with self.subTest("long cut"):
            self.lab.cut(self.home)
            self.waits("down")
            self.lab.mend(self.home)
            self.has_every_row()
            self.assertEqual(self.task(), before)
        with self.subTest("reboot of the cluster, whose database node comes last"):
            for host in self.hosts:
                host.power_off()
            self.manager.start()
            self.other.start()
            self.waits("down")
            self.home.start()
            self.has_every_row()
        with self.subTest("the data is given up"):
            self.writer.end()
            self.set_availability(self.home, "drain")
            self.waits("drained")
            self.manager.skein("volume", "release", "pgdata")
            wait_until(lambda: sql(self.manager, "select count(*) from rows") == "0\n", self.shown, 90)
            self.assertEqual(self.manager.skein("volume", "owners", "--format", "{{.Node}} {{.LeftBehindOn}}"),
                             "%s %s" % (self.other.name, self.home.name))
            self.assertIn("volume left-behind pgdata", self.manager.docker("events", "--since", "1", "--until", "0s"))
            self.assertIn("equals the live state", self.manager.skein("log", "replay"))


if __name__ == "__main__":
    unittest.main()
