#!/usr/bin/env python3
"""Commands a second through the Engine API of skeind and of dockerd, with one manager and with three.

usage: sudo SKEIN_BUILD_DIR=build python3 tools/bench/command_rates.py [skeind] [dockerd]     (default: both)

The command is POST /configs/create with 100 bytes, sent to the leader's unix socket. Each client has one connection,
and sends its next request when the last one is answered. Each round has a new swarm. A refused command ends the run.
"""
import base64
import itertools
import json
import select
import socket
import sys
import time

from daemons import chosen, report, start_managers
import lab

ROUNDS = 3
SECONDS = 2.0
MANAGERS = (1, 3)
CLIENTS = (1, 16)
BODY = json.dumps({"Name": "c%09d", "Data": base64.b64encode(b"x" * 100).decode()})
REQUEST = ("POST /v1.41/configs/create HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
           "Content-Length: %d\r\n\r\n%s" % (len(BODY % 0), BODY)).encode()
NUMBERS = itertools.count()


def send(connection: socket.socket) -> None:
    connection.sendall(REQUEST % next(NUMBERS))


def receive(connection: socket.socket) -> None:
    """Reads one answer. http.client would take a large part of a core from the daemons."""
    answer = b""
    while not answer.rstrip().endswith(b"}"):  # both daemons send one JSON object, with a Content-Length
        more = connection.recv(4096)
        if not more:
            raise ConnectionError("the daemon has closed the connection: %r" % answer)
        answer += more
    if not answer.startswith(b"HTTP/1.1 201"):
        raise RuntimeError("a command was refused: %r" % answer)


def connect(path: str) -> socket.socket:
    """The connection has carried one command, so its setup is not measured."""
    connection = socket.socket(socket.AF_UNIX)
    connection.settimeout(60)
    connection.connect(path)
    send(connection)
    receive(connection)
    return connection


def commands_a_second(path: str, clients: int) -> float:
    waiting = [connect(path) for _ in range(clients)]
    answered, began = 0, time.monotonic()
    for connection in waiting:
        send(connection)
    while waiting:
        ready = select.select(waiting, [], [], 60)[0]
        if not ready:
            raise TimeoutError("a command was not answered within a minute")
        for connection in ready:
            receive(connection)
            answered += 1
            if time.monotonic() - began < SECONDS:
                send(connection)
            else:
                waiting.remove(connection)
                connection.close()
    return answered / (time.monotonic() - began)


def measure(name: str, managers: int) -> None:
    rates: dict[int, list[float]] = {clients: [] for clients in CLIENTS}
    for _ in range(ROUNDS):
        with lab.Lab() as place:
            leader = start_managers(place, name, managers)[0]
            for clients in CLIENTS:
                rates[clients].append(commands_a_second(leader.socket, clients))
    for clients in CLIENTS:
        report(name, "managers: %d, clients: %d" % (managers, clients), rates[clients], "commands/s", 0)


if __name__ == "__main__":
    for daemon in chosen(sys.argv[1:]):
        for count in MANAGERS:
            measure(daemon, count)
