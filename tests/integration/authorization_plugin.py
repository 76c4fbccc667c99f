"""An authorization plugin of Docker's: an HTTP server on a unix socket where the daemon looks for plugins."""
from __future__ import annotations

import base64
import http.server
import json
import os
import socketserver
import threading
from typing import Any


class _Server(socketserver.ThreadingMixIn, socketserver.UnixStreamServer):
    daemon_threads = True
    plugin: AuthorizationPlugin


class _Handler(http.server.BaseHTTPRequestHandler):
    server: _Server

    def do_POST(self) -> None:  # noqa: N802
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        answer = json.dumps(self.server.plugin.answer(self.path, json.loads(body or b"{}"))).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    def address_string(self) -> str:
        return "a unix socket"

    def log_message(self, *_: object) -> None:
        pass


class AuthorizationPlugin:
    """Denies privileged containers, and nothing else. `asked`: the requests that it was asked about."""

    def __init__(self, name: str, folder: str) -> None:
        self.name, self.asked = name, list[dict[str, Any]]()
        self._path = "%s/%s.sock" % (folder, name)
        os.makedirs(folder, exist_ok=True)
        self._server = _Server(self._path, _Handler)
        self._server.plugin = self
        threading.Thread(target=self._server.serve_forever, daemon=True).start()

    def close(self) -> None:
        self._server.shutdown()
        self._server.server_close()
        os.unlink(self._path)

    def answer(self, path: str, told: dict[str, Any]) -> dict[str, Any]:
        if path == "/Plugin.Activate":
            return {"Implements": ["authz"]}
        if path == "/AuthZPlugin.AuthZReq":
            self.asked.append(told)
        body = base64.b64decode(told.get("RequestBody", ""))
        wanted = json.loads(body) if told["RequestUri"].split("?")[0].endswith("/containers/create") else {}
        if wanted.get("HostConfig", {}).get("Privileged"):
            return {"Allow": False, "Msg": "privileged containers are not allowed"}
        return {"Allow": True}
