"""A volume plugin of Docker's that records its calls. Its volumes are folders below `home`."""
from __future__ import annotations

import contextlib
import http.server
import json
import os
import shutil
import socketserver
import threading
from typing import Any, Callable

Fault = Callable[[], "bytes | None"]  # returns the body to answer with; None: the plugin answers as usual


class _Server(socketserver.ThreadingMixIn, socketserver.UnixStreamServer):
    daemon_threads = True
    request_queue_size = 128
    plugin: VolumePlugin


class _Handler(http.server.BaseHTTPRequestHandler):
    server: _Server

    def do_POST(self) -> None:  # noqa: N802
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, answer = self.server.plugin.answer(self.path.split(".")[-1], json.loads(body or b"{}") or {})
        with contextlib.suppress(OSError):  # the daemon does not wait for every answer
            self.send_response(status)
            self.send_header("Content-Length", str(len(answer)))
            self.end_headers()
            self.wfile.write(answer)

    def log_message(self, format: str, *args: Any) -> None:
        pass


class VolumePlugin:
    """`calls`: (call, volume, id) in order. `mounted`: (volume, id) once for each Mount that has had no Unmount.
    `faults`: by (call, volume), run before the call is carried out."""

    def __init__(self, socket: str, home: str, scope: str = "local") -> None:
        self.socket, self.home, self.scope = socket, home, scope
        self.options: dict[str, Any] = {}
        self.calls: list[tuple[str, str, str]] = []
        self.mounted: list[tuple[str, str]] = []
        self.faults: dict[tuple[str, str], Fault] = {}
        self._server: _Server | None = None
        self.start()

    def start(self) -> None:
        os.makedirs(os.path.dirname(self.socket), exist_ok=True)
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self.socket)
        self._server = _Server(self.socket, _Handler)
        self._server.plugin = self
        threading.Thread(target=self._server.serve_forever, args=(0.02,), daemon=True).start()

    def stop(self) -> None:
        """Leaves the socket's file, as a crash does."""
        if self._server:
            self._server.shutdown()
            self._server.server_close()
        self._server = None

    def folder(self, name: str) -> str:
        return os.path.join(self.home, name.replace("/", "_"))

    def add(self, name: str, options: Any = None) -> None:
        self.options[name] = options
        os.makedirs(self.folder(name), exist_ok=True)

    def answer(self, call: str, asked: dict[str, Any]) -> tuple[int, bytes]:
        name, user = asked.get("Name", ""), asked.get("ID", "")
        self.calls.append((call, name, user))
        body = self.faults.get((call, name), lambda: None)()
        if body is not None:
            return 200, body
        answer = self._carry_out(call, name, user, asked.get("Opts"))
        return 500 if answer.get("Err") else 200, json.dumps(answer).encode()

    def _mountpoint(self, name: str) -> str:
        return self.folder(name) if any(volume == name for volume, _ in self.mounted) else ""

    def _carry_out(self, call: str, name: str, user: str, options: Any) -> dict[str, Any]:
        if call == "Activate":
            return {"Implements": ["VolumeDriver"]}
        if call == "Capabilities":
            return {"Capabilities": {"Scope": self.scope}}
        if call == "List":
            return {"Volumes": [{"Name": each, "Mountpoint": self._mountpoint(each)} for each in list(self.options)]}
        if call == "Create" and "refuse" in (options or {}):
            return {"Err": "cannot log in with " + options["refuse"]}
        if call == "Create":
            self.add(name, options)
        if name not in self.options:
            return {"Err": "volume not found"}
        if call == "Get":
            return {"Volume": {"Name": name, "Mountpoint": self._mountpoint(name), "Status": {"size": 5, "a": "b"},
                               "CreatedAt": "2020-01-02T03:04:05Z"}}
        if call == "Mount":
            self.mounted.append((name, user))
        if call == "Unmount" and (name, user) not in self.mounted:
            return {"Err": "not mounted with this id"}
        if call == "Unmount":
            self.mounted.remove((name, user))
        if call == "Remove" and self._mountpoint(name):
            return {"Err": "still mounted"}
        if call == "Remove":
            del self.options[name]
            shutil.rmtree(self.folder(name))
        return {"Mountpoint": self._mountpoint(name)}
