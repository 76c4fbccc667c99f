#!/usr/bin/env python3
"""Measures routes with real daemons in network namespaces.

usage: SKEIN_BUILD_DIR=build route_times.py requests [TRAEFIK]   wrk through a route, a plain HAProxy and Traefik
       SKEIN_BUILD_DIR=build route_times.py log SKEIND           the same beside a daemon without a request log
       SKEIN_BUILD_DIR=build route_times.py change ROUTES...     from a command until three nodes answer by HTTPS
"""
import contextlib
import functools
import json
import os
import re
import statistics
import subprocess
import sys
import time
from typing import Iterator

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "tests", "integration"))
from lab import Daemon, Lab, binary, wait_until  # noqa: E402
from route_lab import Client, create_site, make_entry_nodes  # noqa: E402

ROUNDS = 5
DEFAULTS = "defaults\n mode http\n timeout connect 2s\n timeout client 60s\n timeout server 60s\n"
TASK = DEFAULTS + "frontend site\n bind :80\n http-request return status 200 content-type text/plain string hello\n"
PLAIN = DEFAULTS + """frontend entry
 bind fd@3
 option forwardfor
 http-request set-header x-forwarded-proto http
 use_backend site if { req.hdr(host) -i site.test }
backend site
 balance roundrobin
"""


def write(node: Daemon, name: str, text: str) -> str:
    path = os.path.join(node.home, name)
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)
    return path


@contextlib.contextmanager
def peer(node: Daemon, port: int, space: str, *command: str) -> Iterator[None]:
    """Runs a proxy where Skein's runs: its socket is the node's, and it connects from the ingress network."""
    with subprocess.Popen(["nsenter", "--net=/run/netns/" + node.netns, "systemd-socket-activate", "-l",
                           "0.0.0.0:%d" % port, "--fdname=web", "nsenter", "--net=" + space, *command],
                          stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            yield
        finally:
            process.terminate()


def rate(client: Client, node: Daemon, port: int, seconds: int = 4) -> float:
    wait_until(lambda: node.curl("-H", "Host: site.test", "127.0.0.1:%d" % port)[1] == "hello", "port %d" % port)
    printed = subprocess.run(["nsenter", "--net=/run/netns/" + client.netns, "wrk", "-t1", "-c64", f"-d{seconds}s",
                              "-H", "Host: site.test", "http://%s:%d/" % (node.address, port)],
                             check=True, capture_output=True, text=True).stdout
    assert "Non-2xx" not in printed and "errors" not in printed, printed
    return float(re.findall(r"Requests/sec: *(\S+)", printed)[0])


def create_fast_site(node: Daemon) -> None:
    create_site(node, "site", "--replicas", "2", "--mount", "type=bind,src=%s,dst=/cfg" % write(node, "task.cfg", TASK),
                "--entrypoint", "/usr/sbin/haproxy -f /cfg", host="site.test", port=80, https="off")


def log_cost(lab: Lab, other: str) -> None:
    client = Client(lab.outside())
    logs, plain = lab.host(), lab.host()
    plain.program = other
    for node in (logs, plain):
        node.start().docker("swarm", "init", "--advertise-addr", node.address)
        node.docker("load", "-i", binary("whoami.tar"))
        create_fast_site(node)
        node.wait_running("site", 2)
    rounds = []
    for number in range(4 * ROUNDS):
        rates = {node: rate(client, node, 80, 2) for node in ((logs, plain) if number % 2 else (plain, logs))}
        rounds.append((rates[logs], rates[plain], rates[logs] / rates[plain]))
    quarters = statistics.quantiles(each[2] for each in rounds)
    print("with the log %.0f, without %.0f requests a second; ratio %.3f" % tuple(map(statistics.median, zip(*rounds))),
          "(quartiles %.3f and %.3f)" % (quarters[0], quarters[2]))
    for words in (["--tail", "100"], ["--status", "5xx"]):
        begun = time.monotonic()
        logs.skein("route", "logs", *words)
        print("route logs %s: %.0f ms" % (" ".join(words), 1000 * (time.monotonic() - begun)), logs.stderr.strip())


def requests(lab: Lab, traefik: str) -> None:
    node, = lab.swarm()
    client = Client(lab.outside())
    create_fast_site(node)
    attached = [task["NetworksAttachments"][0] for task in node.wait_running("site", 2)]
    addresses = [each["Addresses"][0].split("/")[0] for each in attached]
    space = "%s/netns/net-%s" % (node.exec_root, attached[0]["Network"]["ID"])
    plain = PLAIN + "".join(" server s%d %s:80\n" % each for each in enumerate(addresses))
    routes = {"http": {"routers": {"site": {"rule": "Host(`site.test`)", "service": "site"}}, "services": {
        "site": {"loadBalancer": {"servers": [{"url": "http://" + each} for each in addresses]}}}}}
    ports = {"Skein": 80, "HAProxy by hand": 81}
    with contextlib.ExitStack() as peers:
        peers.enter_context(peer(node, 81, space, "haproxy", "-f", write(node, "plain.cfg", plain)))
        if traefik:
            ports["Traefik"] = 82
            peers.enter_context(peer(node, 82, space, traefik, "--entrypoints.web.address=:82",
                                     "--global.checknewversion=false",
                                     "--providers.file.filename=" + write(node, "routes.yml", json.dumps(routes))))
        rounds = [{name: rate(client, node, port) for name, port in ports.items()} for _ in range(ROUNDS)]
    for name in ports:
        rates = [each[name] for each in rounds]
        print("%-16s %6.0f requests a second (%.0f to %.0f)" % (name, statistics.median(rates), min(rates), max(rates)))


def labelled(host: str, route: str = "", **options: str) -> dict[str, str]:
    return {"skein.http." + route + key: value for key, value in {"host": host, "port": "80", **options}.items()}


def time_label(nodes: list[Daemon], client: Client, name: str, status: int, **options: str) -> float:
    """Gives the site a route with that name. -> milliseconds until all nodes answer with `status` by HTTPS"""
    service = nodes[0].get("/v1.44/services/site")
    service["Spec"]["Labels"] = labelled(name + ".test", name + ".", **options)
    begun = time.monotonic()
    nodes[0].http("POST", "/v1.44/services/site/update?version=%d" % service["Version"]["Index"], service["Spec"])
    for node in nodes:
        while client.ask(node, name + ".test", tls=True).status != status:
            assert time.monotonic() < begun + 60, node.log()
            time.sleep(0.002)
    return 1000 * (time.monotonic() - begun)


def change(lab: Lab, sizes: list[int]) -> None:
    nodes = lab.swarm(1, 2)
    make_entry_nodes(*nodes)
    client = Client(lab.outside())
    create_site(nodes[0], "site", host="site.test", port=80)
    nodes[0].docker("secret", "create", "users", "-", typed="ann:$6$salt$hash")
    for node in nodes:
        client.wait_for(node, "site.test", tls=True)  # or the first change would include the start of the task
    count = 1
    for size in sizes:
        for number in range(count, size):
            nodes[0].http("POST", "/v1.44/services/create", {
                "Name": "s%d" % number, "Labels": labelled("s%d.test" % number),
                "Mode": {"Replicated": {"Replicas": 0}},
                "TaskTemplate": {"ContainerSpec": {"Image": "skein/whoami:1"}}})
        count = size
        for node in nodes:
            client.wait_for(node, "s%d.test" % (size - 1), status=503, tls=True)
        names = ["new%d-%d" % (size, each) for each in range(20)]
        change_last = functools.partial(time_label, nodes, client, names[-1])
        times = {"a new route with its certificate": [time_label(nodes, client, name, 200) for name in names],
                 "an option": [each for _ in range(5) for each in (
                     change_last(503, maintenance="true"), change_last(403, allow="192.0.2.0/25"), change_last(200))],
                 "passwords, by a reload": [each for _ in range(2) for each in (
                     change_last(401, passwords="users"), change_last(200))]}
        for what, each in times.items():
            print("%d routes, %s: %.0f ms (worst of %d: %.0f)" % (size, what, statistics.median(each), len(each),
                                                                  max(each)), flush=True)


def main(words: list[str]) -> None:
    with Lab() as lab:
        if words[:1] == ["requests"]:
            requests(lab, "".join(words[1:]))
        elif words[:1] == ["log"]:
            log_cost(lab, words[1])
        elif words[:1] == ["change"]:
            change(lab, [int(word) for word in words[1:]])
        else:
            sys.exit(__doc__)


if __name__ == "__main__":
    main(sys.argv[1:])
