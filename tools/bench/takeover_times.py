#!/usr/bin/env python3
"""Three managers, each a host of its own with the real daemon: how fast they take over, write, join and idle.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/takeover_times.py WHAT ...
  kill N | stop N | cut N   the leader is killed (-9), stopped (SIGTERM) or loses its cable, N times: until another
                            manager has accepted a write; median, 95th percentile, worst
  kill N dockerd            the same with dockerd; also: cut N dockerd
  worker N                  a worker's daemon is killed, or it loses its cable, N times each: until the six tasks it had
                            run elsewhere; the cable once more with a heartbeat of a second; then the same with dockerd
  silent N                  a worker's machine, then the leader's, loses its cable, N times each, with default settings:
                            until no new connection goes there, until it is down, and until its tasks run elsewhere
  idle SECONDS              CPU of each manager with nothing to do, as a part of one core; of etcd's members meanwhile
  workers N                 CPU of a manager that leads N workers with nothing to do, each with a session by TLS
  load SECONDS              writes a second and their latency, 1 to 1,000 clients, at the leader; etcd in the same run
                            (Debian's etcd-server; three members, no TLS), and calls that do nothing
  join RECORDS              a manager joins a swarm with so long a log, then starts again: until it answers, and
                            until it has every record
`load` and `join` need the target skein_load, `workers` needs skein_simulated_workers.
"""
import http.client
import itertools
import json
import os
import subprocess
import sys
import threading
import time

from daemons import chosen, start_managers
import lab
import old_engine

CLIENTS = (1, 16, 128, 1000)
CONFIGS = itertools.count()
# Opens a connection every 10 ms and asks for a page; prints when those began that had no answer within 0.3 s.
CONNECT = """
import concurrent.futures, socket, sys, time
def ask():
    begin = time.monotonic()
    try:
        with socket.create_connection(("127.0.0.1", 8080), 0.3) as connection:
            connection.settimeout(0.3)
            connection.sendall(b"GET / HTTP/1.0\\r\\n\\r\\n")
            if connection.recv(16): return
    except OSError:
        pass
    print(begin, flush=True)
with concurrent.futures.ThreadPoolExecutor(64) as pool:
    while True:
        pool.submit(ask)
        time.sleep(0.01)
"""


def print_spread(what, seconds):
    ordered = sorted(seconds)
    print("%s: median %.3f s, 95%% %.3f s, worst of %d %.3f s" % (
        what, ordered[len(ordered) // 2], ordered[int(0.95 * (len(ordered) - 1))], len(ordered), ordered[-1]),
        flush=True)


def rows(host):
    status, nodes = host.http("GET", "/nodes")
    return nodes if status == 200 else []


def leader_of(hosts: list[lab.Daemon]) -> lab.Daemon | None:
    names = {node["Description"]["Hostname"] for node in rows(hosts[0])
             if (node.get("ManagerStatus") or {}).get("Leader")}
    return next((host for host in hosts if host.name in names), None)


def well(hosts):
    """All see all managers in reach and the same leader."""
    for host in hosts:
        managers = [node.get("ManagerStatus") or {} for node in rows(host)]
        if len([m for m in managers if m.get("Reachability") == "reachable"]) != len(hosts) or \
                len([m for m in managers if m.get("Leader")]) != 1:
            return False
    return True


def write(host: lab.Daemon) -> float:
    """Creates a config by the API; -> when it was accepted.

    A request to a lost leader may hang, so attempts overlap: one begins every 10 ms, later after 5 % of the time.
    """
    accepted, begin = [], time.monotonic()

    def attempt(name):
        try:
            if host.http("POST", "/configs/create", {"Name": name, "Data": "eA=="}, timeout=15)[0] in (200, 201):
                accepted.append(time.monotonic())
        except (OSError, http.client.HTTPException):
            pass  # a later attempt follows

    while not accepted:
        waited = time.monotonic() - begin
        if waited > 90:
            raise TimeoutError("no write was accepted within 90 s")
        threading.Thread(target=attempt, args=("w%d" % next(CONFIGS),), daemon=True).start()
        time.sleep(max(0.01, 0.05 * waited))
    return min(accepted)


def lose_leader(here, hosts, how, rounds):
    waits = []
    for _ in range(rounds):
        lab.wait_until(lambda: well(hosts), "all managers are well", 120)
        time.sleep(0.5)
        leader = leader_of(hosts)
        other = next(host for host in hosts if host is not leader)
        write(other)
        stopping = None
        begin = time.monotonic()
        if how == "kill":
            leader.kill()
        elif how == "stop":
            stopping = threading.Thread(target=leader.stop)
            stopping.start()
        else:
            here.cut(leader)
        waits.append(write(other) - begin)
        if stopping:
            stopping.join()
        if how == "cut":
            here.mend(leader)
        else:
            leader.start()
    print_spread("leader %s -> next write" % {"kill": "killed", "stop": "stopped", "cut": "cut off"}[how], waits)


def lose_worker(here, rounds):
    print("skeind", flush=True)
    replace_tasks(here, here.swarm(managers=1, workers=3), rounds)
    if old_engine.engine_kind() is lab.Daemon:
        return
    for host in here.daemons:
        host.clean()
    print("dockerd", flush=True)
    hosts = old_engine.old_swarm(here, 4)
    for host in hosts:
        host.docker("load", "-i", lab.binary("whoami.tar"))
    replace_tasks(here, hosts, rounds)


def replace_tasks(here, hosts, rounds):
    one, *others = hosts
    one.create("web", "--replicas", "18", "--constraint", "node.role==worker", "--restart-delay", "0s",
               "--update-parallelism", "0")
    for how in ("killed", "cut off", "cut off, heartbeat 1 s"):
        if how.endswith("1 s"):
            one.docker("swarm", "update", "--dispatcher-heartbeat", "1s")
        waits = []
        for number in range(rounds):
            lost = others[number % len(others)]
            lab.wait_until(lambda: all(node["Status"]["State"] == "ready" for node in rows(one)), "all are ready", 120)
            one.docker("service", "update", "--quiet", "--detach=false", "--no-resolve-image", "--force", "web",
                       timeout=300)
            home = next(node["ID"] for node in rows(one) if node["Description"]["Hostname"] == lost.name)
            begin = time.monotonic()
            lost.kill() if how == "killed" else here.cut(lost)
            lab.wait_until(lambda: len([task for task in one.tasks("web") if task["NodeID"] != home
                                        and task["Status"]["State"] == "running"
                                        and task["DesiredState"] == "running"]) == 18, "its tasks run elsewhere", 120)
            waits.append(time.monotonic() - begin)
            lost.start() if how == "killed" else here.mend(lost)
        print_spread("worker %s -> its tasks run elsewhere" % how, waits)


def connect_on(host, path):
    with open(path, "w", encoding="ascii") as unanswered:
        return subprocess.Popen(["nsenter", "--net=/run/netns/" + host.netns, sys.executable, "-c", CONNECT],
                                stdout=unanswered)


def last_unanswered(path, since):
    with open(path, encoding="ascii") as file:
        return max([float(line) for line in file if line.endswith("\n") and float(line) >= since], default=since)


def lose_machine(here, rounds):
    """Three managers and a worker; 12 tasks behind a published port. Connections are made on a manager that stays."""
    hosts = here.swarm(managers=3, workers=1)
    managers = hosts[:3]
    managers[0].create("web", "--replicas", "12", "--publish", "8080:80")
    managers[0].wait_running("web", 12, 120)
    for what in ("worker", "leader"):
        silent, down, moved = [], [], []
        for _ in range(rounds):
            lab.wait_until(lambda: well(managers), "all managers are well", 120)
            lab.wait_until(lambda: all(node["Status"]["State"] == "ready" for node in rows(managers[0])),
                           "all nodes are ready", 120)
            managers[0].docker("service", "update", "--quiet", "--detach=false", "--no-resolve-image", "--force", "web",
                               timeout=300)
            lost = hosts[3] if what == "worker" else leader_of(managers)
            other = next(host for host in managers if host is not lost)
            home = next(node["ID"] for node in rows(other) if node["Description"]["Hostname"] == lost.name)
            path = os.path.join(other.home, "unanswered")
            asking = connect_on(other, path)
            time.sleep(1)
            begin = time.monotonic()
            here.cut(lost)
            lab.wait_until(lambda: [node["ID"] for node in rows(other) if node["Status"]["State"] == "down"] == [home],
                           "it is down", 120)
            down.append(time.monotonic() - begin)
            lab.wait_until(lambda: len([task for task in other.tasks("web") if task["NodeID"] != home]) == 12,
                           "its tasks run elsewhere", 120)
            moved.append(time.monotonic() - begin)
            time.sleep(1)
            asking.kill()
            asking.wait()
            silent.append(last_unanswered(path, begin) - begin)
            here.mend(lost)
        print_spread(what + "'s machine cut off -> no connection goes there", silent)
        print_spread(what + "'s machine cut off -> it is down", down)
        print_spread(what + "'s machine cut off -> its tasks run elsewhere", moved)


def cpu(process: subprocess.Popen[bytes]) -> float:
    """Seconds it has worked. nsenter becomes what it starts, so the number is the daemon's."""
    with open("/proc/%d/stat" % process.pid, encoding="ascii") as file:
        fields = file.read().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def idle(hosts, seconds):
    members = start_etcd(hosts)
    try:
        lab.wait_until(lambda: well(hosts), "all managers are well", 120)
        first = lab.wait_until(lambda: etcd_leader(hosts), "etcd has a leader", 60)
        time.sleep(5)
        leader = leader_of(hosts)
        watched = [("skein " + ("leader" if host is leader else "follower"), host.process) for host in hosts]
        watched += [("etcd " + ("leader" if host is first else "follower"), member)
                    for host, member in zip(hosts, members)]
        before = [cpu(process) for _, process in watched]
        time.sleep(seconds)
        for (name, process), begin in zip(watched, before):
            print("idle %s: %.2f %% of a core" % (name, 100 * (cpu(process) - begin) / seconds), flush=True)
    finally:
        end(members)


def idle_workers(here, count):
    """They are no daemons, so that a thousand of them find room here."""
    one = here.swarm(managers=1)[0]
    token = one.docker("swarm", "join-token", "-q", "worker")
    command = ["nsenter", "--net=/run/netns/" + one.netns,
               lab.binary("../tools/load/skein_simulated_workers"), one.address + ":2377", token, str(count)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as workers:
        try:
            assert workers.stdout.readline() == "ready\n", "all have joined"
            lab.wait_until(lambda: sum(row["Status"]["State"] == "ready" for row in rows(one)) == count + 1,
                           "all are ready", 300)
            time.sleep(20)
            before = cpu(one.process)
            time.sleep(60)
            print("%d idle workers: %.2f %% of a core" % (count, 100 * (cpu(one.process) - before) / 60), flush=True)
        finally:
            workers.stdin.close()


def end(members):
    for member in members:
        member.kill()
        member.wait()


def load(host, kind, address, clients, seconds):
    command = ["nsenter", "--net=/run/netns/" + host.netns, lab.binary("../tools/load/skein_load"), kind, address,
               str(clients), str(seconds)]
    return subprocess.run(command, check=True, capture_output=True, text=True, timeout=seconds + 120).stdout.strip()


def start_etcd(hosts):
    cluster = ",".join("%s=http://%s:2380" % (host.name, host.address) for host in hosts)
    members = []
    for host in hosts:
        urls = ["--listen-peer-urls", "http://%s:2380" % host.address, "--initial-advertise-peer-urls",
                "http://%s:2380" % host.address, "--listen-client-urls", "http://%s:2379" % host.address,
                "--advertise-client-urls", "http://%s:2379" % host.address]
        command = ["nsenter", "--net=/run/netns/" + host.netns, "etcd", "--name", host.name, "--data-dir",
                   os.path.join(host.home, "etcd"), "--initial-cluster", cluster, "--quota-backend-bytes",
                   "8589934592", "--log-level", "error"] + urls
        members.append(subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
    return members


def etcd_leader(hosts):
    endpoints = ",".join("http://%s:2379" % host.address for host in hosts)
    command = ["nsenter", "--net=/run/netns/" + hosts[0].netns, "etcdctl", "--endpoints", endpoints, "endpoint",
               "status", "-w", "json"]
    done = subprocess.run(command, env=dict(os.environ, ETCDCTL_API="3"), capture_output=True, text=True, check=False)
    states = json.loads(done.stdout) if done.returncode == 0 and done.stdout else []
    for host in hosts:
        for state in states:
            status = state["Status"]
            if host.address in state["Endpoint"] and status["header"]["member_id"] == status.get("leader"):
                return host
    return None


def compare(hosts, seconds):
    lab.wait_until(lambda: well(hosts), "all managers are well", 120)
    leader = leader_of(hosts)
    for clients in CLIENTS:
        for kind in ("calls", "stream"):
            print("skein, %4d clients, %s: %s" % (clients, kind, load(
                leader, kind, "unix:%s/control.sock" % leader.exec_root, clients, seconds)), flush=True)
    for host in hosts:
        host.stop()
    members = start_etcd(hosts)
    try:
        first = lab.wait_until(lambda: etcd_leader(hosts), "etcd has a leader", 60)
        for clients in CLIENTS:
            print("etcd,  %4d clients: %s" % (clients, load(first, "etcd", first.address + ":2379", clients, seconds)),
                  flush=True)
    finally:
        end(members)
    for clients in CLIENTS:
        print("calls that do nothing, %4d clients: %s" % (clients, load(
            leader, "nothing", "unix:%s/nothing.sock" % leader.exec_root, clients, seconds)), flush=True)


def join(here, records):
    one = here.swarm(managers=1)[0]
    written = 0
    while written < records:
        load(one, "stream", "unix:%s/control.sock" % one.exec_root, 1000, 5)
        written = int(one.skein("log", "verify").split()[0].replace(",", ""))
        print("the log has %d records" % written, flush=True)
    late = here.host().start()
    begin = time.monotonic()
    late.join(one, "manager")
    print("joined as a manager in %.2f s" % (time.monotonic() - begin), flush=True)
    lab.wait_until(lambda: "all older records received" in late.log(), "it has all records", 600)
    print("every record is there after %.1f s" % (time.monotonic() - begin), flush=True)
    for host in (late, one):
        host.stop()
        begin = time.monotonic()
        host.start()
        print("started again in %.2f s" % (time.monotonic() - begin), flush=True)


KINDS = ("kill", "stop", "cut", "worker", "silent", "idle", "workers", "load", "join")


def main():
    with_dockerd = sys.argv[3:] == ["dockerd"] and sys.argv[1] in ("kill", "cut")
    if not with_dockerd and (len(sys.argv) != 3 or sys.argv[1] not in KINDS):
        sys.exit(__doc__)
    what, amount = sys.argv[1], int(sys.argv[2])
    with lab.Lab() as here:
        if with_dockerd:
            return lose_leader(here, start_managers(here, chosen(["dockerd"])[0], 3), what, amount)
        if what == "join":
            return join(here, amount)
        if what == "workers":
            return idle_workers(here, amount)
        if what == "worker":
            return lose_worker(here, amount)
        if what == "silent":
            return lose_machine(here, amount)
        hosts = here.swarm(managers=3)
        if what == "idle":
            return idle(hosts, amount)
        if what == "load":
            return compare(hosts, amount)
        return lose_leader(here, hosts, what, amount)


if __name__ == "__main__":
    main()
