#!/usr/bin/env python3
"""PostgreSQL under pgbench on a volume of the driver skein, beside a plain volume: a manager and two workers.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/volume_times.py WHAT [SCALE [RUNS]]
  rate     transactions a second with 1 and 8 clients; the two volumes take turns, 20 s each
  drain    the longest time without an acknowledged row when the node is drained, and the rows that are lost
  off      the same when the machine loses its power; and for how long before that rows are lost
  copying  the bytes that reach the copy after 1,000 rows have changed
The volume has the default options. SCALE is pgbench's: the default, 68, gives 1 GiB. Needs Debian's postgresql.
"""
import glob
import subprocess
import sys
import threading
import time
from typing import Any, Optional

from daemons import report
import lab
import shell_image

PROGRAMS = max(glob.glob("/usr/lib/postgresql/*/bin"), default="")
SERVER = """chown ana /db && exec su ana -c '
  [ -e /db/pg ] || {{ {0}/initdb --no-locale -D /db/pg && echo host all all all trust >> /db/pg/pg_hba.conf; }}
  rm -f /db/pg/postmaster.pid; exec {0}/postgres -D /db/pg -h 0.0.0.0 -k /tmp'""".format(PROGRAMS)
RATE_SECONDS = 20


class Database:
    """A service, which clients reach through the manager's published port."""

    def __init__(self, hosts: list[lab.Daemon], driver: str, port: int, scale: int) -> None:
        self.hosts, self.manager, self.name, self.port = hosts, hosts[0], driver, port
        binds = [word for path in ("/usr", "/lib", "/lib64")
                 for word in ("--mount", "type=bind,readonly,src=%s,dst=%s" % (path, path))]
        self.manager.docker("service", "create", "--detach", "--no-resolve-image", "--name", driver, "--constraint",
                            "node.role==worker", "--mount", "src=%s,dst=/db,volume-driver=%s" % (driver, driver),
                            *binds, "--publish", "%d:5432" % port, "--stop-signal", "SIGINT", "--stop-grace-period",
                            "60s", shell_image.NAME, "sh", "-c", SERVER)
        lab.wait_until(lambda: self.sql("create table rows (n int primary key)"), "the database answers", 120)
        subprocess.run(self.command("pgbench", "-iq", "-s", str(scale)), check=True, capture_output=True)
        self.sql("checkpoint", 600)

    def command(self, program: str, *words: str) -> list[str]:
        return ["nsenter", "--net=/run/netns/" + self.manager.netns, "%s/%s" % (PROGRAMS, program), *words,
                "host=%s port=%d user=ana dbname=postgres connect_timeout=2" % (self.manager.address, self.port)]

    def sql(self, statement: str, seconds: float = 30) -> Optional[str]:
        try:
            done = subprocess.run(self.command("psql", "-XAtc", statement), capture_output=True, text=True,
                                  timeout=seconds, check=False)
        except subprocess.TimeoutExpired:
            return None
        return done.stdout if done.returncode == 0 else None

    def rate(self, clients: int) -> float:
        said = subprocess.check_output(self.command("pgbench", "-nc", str(clients), "-T", str(RATE_SECONDS)), text=True)
        return float(said.split("tps = ")[1].split()[0])

    def host(self) -> lab.Daemon:
        (task,) = self.manager.wait_running(self.name, 1, 180)
        name = self.manager.get("/nodes/" + task["NodeID"])["Description"]["Hostname"]
        return next(host for host in self.hosts if host.name == name)

    def wait_copied(self, since_now: bool = False) -> None:
        began = time.time() if since_now else 0

        def is_copied() -> bool:
            copies: Any = self.manager.get("/v1.44/volumes/" + self.name)["Status"]["Copies"]
            return any(copy["Standby"] and copy.get("AgeSeconds", 99) <= min(10, time.time() - began - 12)
                       for copy in copies)
        if self.name == "skein":
            lab.wait_until(is_copied, "the copy is complete", 600)


class Load:
    """Two clients of pgbench, and one that writes numbered rows. An attempt to write a row ends after 0.5 s."""

    def __init__(self, database: Database) -> None:
        self.database, self.enough = database, threading.Event()
        self.acknowledged: dict[int, float] = {}
        database.sql("truncate rows")
        self.pgbench = subprocess.Popen(database.command("pgbench", "-nc", "2", "-T", "3600"),
                                        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.writer = threading.Thread(target=self.write, daemon=True)
        self.writer.start()

    def write(self) -> None:
        for row in range(1_000_000):
            if self.enough.wait(0.02):
                return
            if self.database.sql("insert into rows values (%d)" % row, 0.5):
                self.acknowledged[row] = time.monotonic()

    def end(self) -> tuple[list[float], list[float]]:
        """After ten more rows. -> when rows were acknowledged; the same for those that are lost."""
        enough = len(self.acknowledged) + 10
        lab.wait_until(lambda: len(self.acknowledged) >= enough, "the database takes rows", 300)
        self.enough.set()
        self.writer.join()
        self.pgbench.kill()
        self.pgbench.wait()
        stored = set(map(int, lab.wait_until(lambda: self.database.sql("select n from rows"), "it answers").split()))
        return list(self.acknowledged.values()), [at for row, at in self.acknowledged.items() if row not in stored]


def measure_rate(databases: list[Database], runs: int) -> None:
    for clients in (1, 8):
        rates = [[database.rate(clients) for database in databases] for _ in range(runs)]
        for number, database in enumerate(databases):
            report(database.name, "%d clients" % clients, [run[number] for run in rates], "a second", 0)
        report("skein", "of the plain volume's rate", [run[0] / run[1] for run in rates], "", 2)


def measure_outage(place: lab.Lab, database: Database, what: str, runs: int) -> None:
    pauses, lost_rows, lost_seconds = [], [], []
    for run in range(runs):
        old = database.host()
        database.wait_copied()
        load = Load(database)
        time.sleep(15 + 10 * run / runs)  # at different points of a round
        began = time.monotonic()
        if what == "drain":
            database.manager.docker("node", "update", "--availability", "drain", old.name)
        else:
            place.cut(old)
            old.power_off()
        lab.wait_until(lambda: database.host() is not old, "the task runs elsewhere", 600)
        times, lost = load.end()
        pauses.append(max(b - a for a, b in zip(times, times[1:]) if b > began))
        lost_rows.append(float(len(lost)))
        lost_seconds.append(began - min(lost, default=began))
        if what == "drain":
            database.manager.docker("node", "update", "--availability", "active", old.name)
        else:
            place.mend(old)
            old.start()
    report(database.name, what + ": no row is acknowledged for", pauses, digits=1)
    report(database.name, what + ": lost", lost_rows, "rows", 0)
    report(database.name, what + ": lost", lost_seconds, digits=1)


def measure_copying(database: Database, runs: int) -> None:
    """The rows are the same at each scale, and each is in a page of its own."""
    (copy,) = [host for host in database.hosts[1:] if host is not database.host()]

    def received() -> int:
        words = ["ip", "netns", "exec", copy.netns, "cat", "/sys/class/net/eth0/statistics/rx_bytes"]
        return int(subprocess.check_output(words))
    database.sql("alter system set autovacuum = off")
    database.sql("select pg_reload_conf()")
    sizes = []
    database.wait_copied(since_now=True)
    for _ in range(runs):
        before = received()
        database.sql("update pgbench_accounts set abalance = abalance + 1 where aid <= 100000 and aid % 100 = 0")
        database.sql("checkpoint")
        database.wait_copied(since_now=True)
        sizes.append((received() - before) / 2 ** 20)
    report(database.name, "sent after 1,000 rows have changed", sizes, "MiB", 1)


def main(what: str, scale: int = 68, runs: int = 3) -> None:
    with lab.Lab() as place:
        hosts = place.swarm(workers=2)
        for host in hosts:
            shell_image.load(host)
        databases = [Database(hosts, "skein", 5432, scale)]
        if what == "rate":
            databases.append(Database(hosts, "local", 5433, scale))
            databases[0].wait_copied()
            return measure_rate(databases, runs)
        if what == "copying":
            return measure_copying(databases[0], runs)
        measure_outage(place, databases[0], what, runs)
        if what == "drain":
            hosts[0].docker("service", "rm", "skein")
            measure_outage(place, Database(hosts, "local", 5433, scale), what, runs)
        return None


if __name__ == "__main__":
    if len(sys.argv) < 2 or sys.argv[1] not in ("rate", "drain", "off", "copying") or not PROGRAMS:
        sys.exit(__doc__)
    main(sys.argv[1], *map(int, sys.argv[2:4]))
