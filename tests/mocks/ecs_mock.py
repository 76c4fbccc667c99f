#!/usr/bin/env python3
"""A mock of Alibaba Cloud's ECS API for tests. It listens on loopback only, prints its URL, and ends with its stdin.

usage: ecs_mock.py [--port N] [--hosts FOLDER --programs FOLDER] [--network 10.90]

It answers the requests that `skein machine create -d aliyunecs` needs, as the real API does: signatures, nonces and
times are checked, a repeated ClientToken gives the same object, lists have pages. What the provider has
retired or deprecated is refused: the classic network, the actions of VPCs in the ECS API, and some parameters.

PUT /faults takes the faults of
ecs_faults.py, GET /state answers what exists, and how often each action was called. Its only account has the access key
"testid" with the secret "testsecret", and "temporary" with "testsecret" and the security token "testtoken".

With --hosts, running instances are real hosts, whose files are in that folder. Their network is that of the mock; their
processes, mounts and reserved addresses are in namespaces that end with it.
"""
import argparse
import collections
import json
import os
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import ecs_offer
from ecs_api_error import ApiError
from ecs_faults import Faults, Html
from ecs_hosts import RESERVED, RealHosts
from ecs_instances import Hosts, Instances
from ecs_network import SecurityGroups, VirtualNetworks
from ecs_request import Authority, Json, Query

KEYS = {"testid": "testsecret", "temporary": "testsecret"}
TOKENS = {"temporary": "testtoken"}
FOREIGN_GROUPS = 60  # more than a page has


class Cloud:
    """One region. Requests are served one at a time."""

    def __init__(self, hosts: Hosts, looks: int = 2, network: str = "10.90") -> None:
        self.instances = Instances(hosts, looks, network)
        self.groups = SecurityGroups(FOREIGN_GROUPS)
        self.faults = Faults(self.instances)
        self.networks = VirtualNetworks(self.instances, self.faults)
        self.calls: collections.Counter[str] = collections.Counter()
        self._authority = Authority(KEYS, TOKENS)
        self._actions = {**self.instances.actions(), **self.groups.actions(), **self.networks.actions(),
                         **ecs_offer.actions()}
        self._by_token: dict[tuple[str, str], tuple[dict[str, str], Json]] = {}
        self._lock = threading.Lock()

    def answer(self, text: str) -> Json | None:
        """-> None: the answer is lost. Raises ApiError and Html."""
        with self._lock:
            query = Query(text, self.faults.older)
            action = query.need("Action")
            self.calls[action] += 1
            self._authority.check(query.all)
            self.faults.before(action)
            if action not in self._actions or not self.networks.has(action, query.get("Version")):
                raise ApiError(404, "InvalidAction.NotFound", "Specified api is not found.")
            answer = self._once(action, query)
            return None if self.faults.loses_answer(action) else {"RequestId": "R-%d" % self.calls.total(), **answer}

    def _once(self, action: str, query: Query) -> Json:
        token = (action, query.get("ClientToken"))
        if not token[1]:
            return self._actions[action](query)
        if token not in self._by_token:
            self._by_token[token] = (query.of_object(), self._actions[action](query))
        parameters, answer = self._by_token[token]
        if parameters != query.of_object():
            raise ApiError(400, "IdempotentParameterMismatch", "The ClientToken was used with other parameters.")
        return answer

    def end(self) -> None:
        with self._lock:
            for instance in self.instances.all.values():
                self.instances.hosts.remove(instance)

    def state(self) -> Json:
        with self._lock:
            instances = {key: {"status": each.status, "tags": each.tags, "request": each.request, "eip": each.eip}
                         for key, each in self.instances.all.items()}
            groups = [each for each in self.groups.all.values() if not each["SecurityGroupName"].startswith("other-")]
            return {"instances": instances, "key_pairs": self.instances.key_pairs, "groups": groups,
                    "routes": self.networks.routes, "addresses": self.networks.addresses,
                    "backends": self.networks.backends, "calls": self.calls}


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = 1 << 16  # an answer in one packet: others would wait for an acknowledgement
    cloud: Cloud

    def do_GET(self) -> None:
        if self.path == "/state":
            return self._send(200, self.cloud.state())
        try:
            answer = self.cloud.answer(self.path.partition("?")[2])
        except Html:
            return self._send_bytes(503, b"<html><body>503 Service Temporarily Unavailable</body></html>", "text/html")
        except ApiError as error:
            return self._send(error.status, {"RequestId": "R-0", "HostId": "mock", "Code": error.code,
                                             "Message": error.message, "Recommend": ""})
        if answer is None:
            self.close_connection = True
            return None
        return self._send(200, answer)

    def do_PUT(self) -> None:
        self.cloud.faults.set(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
        self._send(200, {})

    def _send(self, status: int, answer: Json) -> None:
        self._send_bytes(status, json.dumps(answer).encode(), "application/json")

    def _send_bytes(self, status: int, body: bytes, kind: str) -> None:
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: Any) -> None:
        """Requests contain passwords."""


def serve(cloud: Cloud, port: int = 0) -> ThreadingHTTPServer:
    """-> the server, which the caller runs and closes"""
    return ThreadingHTTPServer(("127.0.0.1", port), type("Bound", (Handler,), {"cloud": cloud}))


def enter_namespaces() -> None:
    """Begins this program again, as the first process of namespaces of its own."""
    script = 'mkdir -p "$1" && mount -t tmpfs tmpfs "$1" && shift && exec "$@"'
    words = ["unshare", "--mount", "--pid", "--mount-proc", "--fork", "--kill-child=SIGKILL", "sh", "-c", script, "sh"]
    os.execvp("unshare", words + [RESERVED, sys.executable, "-B"] + sys.argv + ["--inside"])


def main() -> None:
    parser = argparse.ArgumentParser(description="mock of the ECS API")
    parser.add_argument("--port", type=int, default=0)
    parser.add_argument("--hosts", default="")
    parser.add_argument("--programs", default="")
    parser.add_argument("--network", default="10.90")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    wanted = parser.parse_args()
    if wanted.hosts and not wanted.inside:
        enter_namespaces()
    cloud = Cloud(RealHosts(wanted.hosts, wanted.programs) if wanted.hosts else Hosts(), network=wanted.network)
    server = serve(cloud, wanted.port)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    print("http://127.0.0.1:%d" % server.server_port, flush=True)
    sys.stdin.read()
    server.shutdown()
    cloud.end()


if __name__ == "__main__":
    main()
