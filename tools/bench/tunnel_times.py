#!/usr/bin/env python3
"""Real daemons in the tunnel: its throughput beside WireGuard set up by hand, and how soon its paths work and recover.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/tunnel_times.py WHAT N
  rate N      iperf3 for 3 s between tasks of an overlay, and between the same two nodes by a WireGuard that is set up
              by hand; N turns
  join N      N workers join behind NAT, one after another: from the answer of `docker swarm join` until the worker
              reaches all earlier ones
  recover N   the longest pause of a TCP connection between two workers behind NAT when their direct path dies, when
              their relay dies, when the address of one changes; and the time until a removed node is shut out
"""
import json
import os
import socket
import statistics
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "tests", "integration"))
from lab import Daemon, wait_until  # noqa: E402
from nat_lab import NATS, NatLab  # noqa: E402
from route_lab import in_namespace  # noqa: E402
from two_networks import run  # noqa: E402


def show(what: str, values: list[float], unit: str) -> None:
    print("%s: median %.2f %s, from %.2f to %.2f" % (what, statistics.median(values), unit, min(values), max(values)))


def wireguard_by_hand(one: Daemon, two: Daemon) -> None:
    keys = [run(node.netns, "wg genkey").strip() for node in (one, two)]
    for number, (node, other) in enumerate(((one, two), (two, one))):
        name = "hand%d%d" % (os.getpid(), number)
        run(node.netns, f"""ip link add {name} type wireguard || wireguard-go {name}
            echo {keys[number]} | wg set {name} listen-port 51820 private-key /dev/stdin \\
                peer $(echo {keys[1 - number]} | wg pubkey) endpoint {other.address}:51820 allowed-ips 10.99.0.0/24
            ip address add 10.99.0.{number + 1}/24 dev {name}; ip link set {name} up""")


def megabits(client: str, server: str, address: str) -> float:
    """`client` and `server`: the files of network namespaces."""
    with subprocess.Popen(["nsenter", "--net=" + server, "iperf3", "-s", "-1"], stdout=subprocess.DEVNULL):
        time.sleep(0.3)
        said = subprocess.run(["nsenter", "--net=" + client, "iperf3", "-J", "-t", "3", "-c", address],
                              capture_output=True, check=True).stdout
    return float(json.loads(said)["end"]["sum_received"]["bits_per_second"]) / 1e6


def rate(lab: NatLab, turns: int) -> None:
    lab.begin(managers=2)
    one, two = lab.nodes
    lab.deploy()
    lab.all_answer()
    wireguard_by_hand(one, two)
    pairs = [(megabits(lab.netns(one), lab.netns(two), lab.address(two)),
              megabits("/run/netns/" + one.netns, "/run/netns/" + two.netns, "10.99.0.2")) for _ in range(turns)]
    for number, node in enumerate((one, two)):
        run(node.netns, "ip link delete hand%d%d" % (os.getpid(), number))
    show("overlay", [pair[0] for pair in pairs], "Mbit/s")
    show("by hand", [pair[1] for pair in pairs], "Mbit/s")
    show("ratio", [pair[0] / pair[1] for pair in pairs], "")


def answers_ping(node: Daemon, number: int) -> bool:
    def ask() -> bool:
        with socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP) as raw:
            raw.settimeout(0.05)
            try:
                raw.connect(("245.0.0.%d" % number, 0))
                raw.send(b"\x08\x00\xf7\xff\x00\x00\x00\x00")
                return raw.recv(100)[20] == 0
            except OSError:
                return False
    return bool(in_namespace(node.netns, ask))


def join(lab: NatLab, count: int) -> None:
    lab.begin()
    times = []
    for number in range(count):
        node = lab.worker_behind(lab.router(list(NATS)[number % len(NATS)]), "w%d" % number)
        began = time.monotonic()
        wait_until(lambda: all(answers_ping(node, other) for other in range(1, len(lab.nodes))), lab.shown)
        times.append(time.monotonic() - began)
    show("a new worker reaches all nodes", times, "s")


def recover_once(lab: NatLab) -> list[float]:
    lab.begin(managers=3)
    one, two = [lab.worker_behind(lab.router("keeps ports"), name) for name in "ab"]
    lab.deploy()
    lab.all_answer()
    lab.wait_for_path(one, two, Path="direct")
    talk = lab.talk(one, two)

    def pause() -> float:
        time.sleep(0.2)
        talk.goes_on()
        longest, talk.longest_pause = talk.longest_pause, 0.0
        return float(longest)
    lab.drop(two.router, "ip saddr " + one.address)
    times = [pause()]
    relay = lab.wait_for_path(one, two, Path="relayed")["By"]
    lab.manager = next(node for node in lab.nodes if node.name != relay)
    lab.lab.cut(next(node for node in lab.nodes if node.name == relay))
    times.append(pause())
    run(one.router, "ip address flush dev eth0; ip address add 10.77.0.99/24 dev eth0")
    times.append(pause())
    lab.wait_for_path(two, one, Path="direct")
    one.kill()
    began = time.monotonic()
    lab.manager.docker("node", "rm", "--force", one.name)
    wait_until(lambda: not answers_ping(one, 5), "it is shut out")
    return times + [time.monotonic() - began]


def recover(lab: NatLab, turns: int) -> None:
    rows = []
    for _ in range(turns):
        rows.append(recover_once(lab))
        lab.doCleanups()
    for what, times in zip(("the path dies", "the relay dies", "the address changes", "a node is removed"), zip(*rows)):
        show(what, list(times), "s")


def main() -> None:
    lab = NatLab()
    try:
        {"rate": rate, "join": join, "recover": recover}[sys.argv[1]](lab, int(sys.argv[2]))
    finally:
        lab.doCleanups()


if __name__ == "__main__":
    main()
