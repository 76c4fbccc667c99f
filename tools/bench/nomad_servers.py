"""Nomad's servers on hosts of the lab, for the benchmarks of commands. They have the defaults: no TLS and no ACLs."""
import concurrent.futures
import contextlib
import ctypes
import json
import socket
import subprocess
from collections.abc import Iterator
from typing import Any

from daemons import wait_for
import lab

PORT = 4646
CLONE_NEWNET = 0x40000000


def connect(host: lab.Daemon) -> socket.socket:
    """A socket keeps the network namespace in which it was created, so a thread enters the host's for that."""
    def create() -> socket.socket:
        with open("/run/netns/" + host.netns, "rb") as netns:
            if ctypes.CDLL(None).setns(netns.fileno(), CLONE_NEWNET) != 0:
                raise OSError("cannot enter " + host.netns)
        return socket.create_connection((host.address, PORT), 60)
    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        return thread.submit(create).result()


def _voters(host: lab.Daemon) -> list[dict[str, Any]]:
    status, text = host.curl("http://%s:%d/v1/operator/raft/configuration" % (host.address, PORT))
    return [each for each in json.loads(text)["Servers"] if each["Voter"]] if status == 0 and text[:1] == "{" else []


def _start(host: lab.Daemon, hosts: list[lab.Daemon]) -> subprocess.Popen[bytes]:
    server: dict[str, Any] = {"enabled": True, "bootstrap_expect": len(hosts)}
    if len(hosts) > 1:
        server["server_join"] = {"retry_join": [each.address for each in hosts], "retry_interval": "1s"}
    with open(host.home + "/nomad.json", "w", encoding="utf-8") as file:
        json.dump({"data_dir": host.data_root, "bind_addr": host.address, "name": host.name, "server": server,
                   "disable_update_check": True,
                   "consul": {"auto_advertise": False, "server_auto_join": False, "client_auto_join": False}}, file)
    return subprocess.Popen(["nsenter", "--net=/run/netns/" + host.netns, "nomad", "agent", "-config", file.name],
                            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


@contextlib.contextmanager
def servers(place: lab.Lab, count: int) -> Iterator[lab.Daemon]:
    """Yields the leader's host."""
    hosts = [place.host() for _ in range(count)]
    processes = [_start(host, hosts) for host in hosts]
    try:
        wait_for(lambda: len(_voters(hosts[0])) == count, "Nomad's servers have a leader")
        wait_for(lambda: '"Items"' in hosts[0].curl("-X", "PUT", "-d", '{"Items": {"a": "b"}}',
                                                    "http://%s:%d/v1/var/ready" % (hosts[0].address, PORT))[1],
                 "Nomad stores variables")
        address = next(each["Address"] for each in _voters(hosts[0]) if each["Leader"])
        yield next(host for host in hosts if address.startswith(host.address + ":"))
    finally:
        for process in processes:
            process.kill()
            process.wait()
