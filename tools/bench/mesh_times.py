#!/usr/bin/env python3
"""Three hosts, the real daemon, real containers: how fast the mesh follows the log, and what it loses on the way.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/mesh_times.py WHAT ...
  endpoint N   a task is born on one host, N times: from the time of the record that gives it its address until the
               kernels of the two others lead there
  updates N    N rolling updates of three tasks, one after the other, asked without a pause by the virtual IP and by the
               published port of every host: how many requests are lost
"""
import datetime
import json
import os
import re
import subprocess
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "tests", "integration"))
import lab  # noqa: E402
from lost_requests_test import Client  # noqa: E402


def print_spread(what, seconds):
    ordered = sorted(seconds)
    print("%s: median %.3f s, worst of %d %.3f s" % (what, ordered[len(ordered) // 2], len(ordered), ordered[-1]))


class Watch:
    """Notes when a host's kernel learns where a MAC is, on one overlay."""

    def __init__(self, host, network):
        self.learnt = {}
        netns = "%s/netns/net-%s" % (host.exec_root, network)
        self.process = subprocess.Popen(["nsenter", "--net=" + netns, "stdbuf", "-oL", "bridge", "monitor", "fdb"],
                                        stdout=subprocess.PIPE, text=True)
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        for line in self.process.stdout:
            found = re.match(r"(02:42:\S+) dev skvxlan dst", line)
            if found:
                self.learnt.setdefault(found.group(1), time.time())

    def end(self):
        self.process.kill()
        self.process.wait()


def new_tasks(host):
    """The time of the record that assigned each task, by the MAC it got."""
    found = {}
    for line in host.http("GET", "/skein/v2/log?from=1", raw=True)[1].splitlines():
        record = json.loads(line)
        if record["type"] == "TaskAssigned" and record["event"].get("networks"):
            at = datetime.datetime.fromisoformat(record["time"][:26] + "+00:00").timestamp()
            address = record["event"]["networks"][0]["addresses"][0].split("/")[0]
            found["02:42:" + ":".join("%02x" % int(part) for part in address.split("."))] = at
    return found


def endpoint(hosts, rounds):
    one = hosts[0]
    one.docker("network", "create", "-d", "overlay", "back")
    one.create("seat", "--mode", "global", "--network", "back")
    one.wait_running("seat", len(hosts), 90)
    one.create("web", "--network", "back", "--replicas", "0", "--constraint", "node.hostname==" + one.name)
    network = json.loads(one.docker("network", "inspect", "back"))[0]["Id"]
    watches = [Watch(host, network) for host in hosts[1:]]
    for count in range(1, rounds + 1):
        one.docker("service", "scale", "--detach", "web=%d" % count)
        one.wait_running("web", count, 60)
        time.sleep(0.3)
    born = new_tasks(one)
    took = [watch.learnt[mac] - born[mac] for watch in watches for mac in watch.learnt if mac in born]
    for watch in watches:
        watch.end()
    print_spread("address in the log -> known to another host's kernel", took)


def updates(hosts, rounds):
    one = hosts[0]
    one.docker("network", "create", "-d", "overlay", "front")
    one.create("site", "--replicas", "3", "--network", "front", "--publish", "8080:80", "--update-monitor", "0s")
    one.create("asker", "--network", "front")
    one.wait_running("site", 3, 90)
    asker, = one.wait_running("asker", 1, 90)
    home = next(host for host in hosts if os.path.exists("%s/netns/%s" % (host.exec_root, asker["ID"])))
    ips = one.get("/v1.44/services/site")["Endpoint"]["VirtualIPs"]
    vip = next(ip["Addr"].split("/")[0] for ip in ips if not one.get("/v1.44/networks/" + ip["NetworkID"])["Ingress"])
    clients = {"published port": Client("/run/netns/" + one.netns, [host.address + ":8080" for host in hosts]),
               "virtual IP": Client("%s/netns/%s" % (home.exec_root, asker["ID"]), [vip + ":80"])}
    for _ in range(rounds):
        one.docker("service", "update", "--quiet", "--no-resolve-image", "--force", "site", timeout=180)
    for way, client in clients.items():
        told = client.told()
        print("%d updates, %s: %d requests, %d lost %s" % (rounds, way, told["asked"], len(told["lost"]),
                                                           told["lost"][:3]))


def main():
    words = sys.argv[1:]
    if len(words) % 2 or not words:
        sys.exit(__doc__)
    with lab.Lab() as machines:
        hosts = machines.swarm(managers=1, workers=2)
        for what, count in zip(words[::2], words[1::2]):
            {"endpoint": endpoint, "updates": updates}[what](hosts, int(count))


if __name__ == "__main__":
    main()
