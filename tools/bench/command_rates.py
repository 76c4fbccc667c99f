#!/usr/bin/env python3
"""Commands a second by HTTP to skeind, dockerd and Nomad, with one manager and with three.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/command_rates.py [skeind] [dockerd] [nomad]   (default: skeind)

The commands create a config with 100 bytes (Nomad: a variable), or a service without replicas (Nomad: a job). They are
sent to the leader: by its unix socket, or to Nomad by TCP on its own host. Each client has one connection, and sends
its next request when the last one is answered. Each round has a new cluster of each system; they run side by side
and get the commands in turns. A refused command ends the run.
"""
import base64
import contextlib
import itertools
import json
import select
import socket
import sys
import time
from collections.abc import Callable, Iterator

from daemons import report, start_managers
import lab
import nomad_servers

ROUNDS = 3
TURNS = 4
SECONDS = 0.5  # of a turn
PAUSE_SECONDS = 0.25  # before a turn, for what the last system does in the background
MANAGERS = (1, 3)
CLIENTS = (1, 16)
NAME = "n" * 10  # each request has another one of this length
NUMBERS = itertools.count()
Connect = Callable[[], socket.socket]


def request(method: str, path: str, body: object) -> bytes:
    text = json.dumps(body)
    return ("%s %s HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s" %
            (method, path, len(text), text)).encode()


ENGINE = {
    "config create": request("POST", "/v1.41/configs/create",
                             {"Name": NAME, "Data": base64.b64encode(b"x" * 100).decode()}),
    "service create": request("POST", "/v1.41/services/create", {
        "Name": NAME, "Mode": {"Replicated": {"Replicas": 0}}, "TaskTemplate": {"ContainerSpec": {"Image": "web:1"}}})}
NOMAD = {
    "config create": request("PUT", "/v1/var/" + NAME, {"Items": {"v": "x" * 100}}),
    "service create": request("PUT", "/v1/jobs", {"Job": {"ID": NAME, "TaskGroups": [
        {"Name": "g", "Count": 0, "Tasks": [{"Name": "t", "Driver": "docker", "Config": {"image": "web:1"}}]}]}})}


def send(connection: socket.socket, command: bytes) -> None:
    connection.sendall(command.replace(NAME.encode(), b"c%09d" % next(NUMBERS)))


def receive(connection: socket.socket) -> None:
    """Reads one answer. http.client would take a large part of a core from the daemons."""
    answer = b""
    while not answer.rstrip().endswith(b"}"):  # all send one JSON object, with a Content-Length
        more = connection.recv(4096)
        answer += more
        if not more or not answer.startswith(b"HTTP/1.1 20"):
            raise RuntimeError("a command was refused: %r" % answer)


def commands_a_second(connect: Connect, command: bytes, clients: int) -> float:
    waiting = [connect() for _ in range(clients)]
    for connection in waiting:  # so that its setup is not measured
        send(connection, command)
        receive(connection)
    answered, began = 0, time.monotonic()
    for connection in waiting:
        send(connection, command)
    while waiting:
        ready = select.select(waiting, [], [], 60)[0]
        if not ready:
            raise TimeoutError("a command was not answered within a minute")
        for connection in ready:
            receive(connection)
            answered += 1
            if time.monotonic() - began < SECONDS:
                send(connection, command)
            else:
                waiting.remove(connection)
                connection.close()
    return answered / (time.monotonic() - began)


def connect_to(daemon: lab.Daemon) -> socket.socket:
    connection = socket.socket(socket.AF_UNIX)
    connection.settimeout(60)
    connection.connect(daemon.socket)
    return connection


@contextlib.contextmanager
def cluster(name: str, managers: int) -> Iterator[Connect]:
    with lab.Lab() as place:
        if name == "nomad":
            with nomad_servers.servers(place, managers) as leader:
                yield lambda: nomad_servers.connect(leader)
        else:
            leader = start_managers(place, name, managers)[0]
            yield lambda: connect_to(leader)


def in_turns(connects: dict[str, Connect], what: str, clients: int) -> dict[str, float]:
    """The rates by system. Short turns, because the speed of a machine can change within seconds."""
    rates = dict.fromkeys(connects, 0.0)
    for turn in range(TURNS):
        for name in sorted(connects, reverse=turn % 2 == 1):
            time.sleep(PAUSE_SECONDS)
            command = (NOMAD if name == "nomad" else ENGINE)[what]
            rates[name] += commands_a_second(connects[name], command, clients) / TURNS
    return rates


def one_round(names: list[str]) -> dict[str, dict[str, float]]:
    """The rates by their descriptions, and by system."""
    rates = {}
    for managers in MANAGERS:
        with contextlib.ExitStack() as clusters:
            connects = {name: clusters.enter_context(cluster(name, managers)) for name in names}
            for what, clients in itertools.product(ENGINE, CLIENTS):
                row = "`%s` a second, %d manager%s, %d client%s" % (what, managers, "s" * (managers > 1), clients,
                                                                    "s" * (clients > 1))
                rates[row] = in_turns(connects, what, clients)
    return dict(sorted(rates.items(), key=lambda each: each[0].split(",")[0]))


if __name__ == "__main__":
    if not set(sys.argv[1:]) <= {"skeind", "dockerd", "nomad"}:
        sys.exit(__doc__)
    rounds = [one_round(sys.argv[1:] or ["skeind"]) for _ in range(ROUNDS)]
    for description, systems in rounds[0].items():
        for system in systems:
            report(system, description, [each[description][system] for each in rounds], "", 0)
