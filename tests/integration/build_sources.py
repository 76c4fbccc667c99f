"""A server of files and Git repositories for builds, at URL in the network namespace of a daemon.

Below /private/ the same is served, but only for the login ana with the password "hid/den". As a program, it serves the
current folder.
"""
import base64
import http.server
import os
import subprocess
import sys
from typing import Callable

import image_files
from lab import Daemon, wait_until

URL = "http://127.0.0.1:8098"
PRIVATE_URL = "http://ana:hid%2Fden@127.0.0.1:8098/private"
LOGIN = "Basic " + base64.b64encode(b"ana:hid/den").decode()
WORK_TREES = {"w/top": "f 644 0:0 1", "w/sub/run": "f 755 0:0 run", "w/sub/link": "l 777 0:0 ../top",
              "w/sub/deep/x.md": "f 600 0:0 x", "w/to-sub": "l 777 0:0 sub", "m/part": "f 644 0:0 part"}
# The commits have the same ids each time.
MAKE_REPOSITORIES = """
cd m && git init -q -b main && git add . && git commit -qm 1 && git clone -q --bare . ../module.git
cd ../w && git init -q -b main && git add . && git commit -qm 1 && git tag v1 && git tag -a -m a annotated
git checkout -qb side/x && printf side > top && git commit -qam side && git update-ref refs/pull/1/head HEAD
git checkout -qb modules main && git -c protocol.file.allow=always submodule -q add ../module.git m
git commit -qm modules && git checkout -q main 2>/dev/null && printf 2 > top && git commit -qam 2
git clone -q --mirror . ../r.git
"""
AUTHOR = {"GIT_%s_%s" % (role, field): value for role in ("AUTHOR", "COMMITTER")
          for field, value in (("NAME", "test"), ("EMAIL", "test@example.com"), ("DATE", "1700000000 +0000"))}


class Handler(http.server.SimpleHTTPRequestHandler):
    def do_GET(self) -> None:
        if self.path.startswith("/private/") and self.headers["Authorization"] != LOGIN:
            self.send_response(401)
            self.send_header("WWW-Authenticate", 'Basic realm="test"')
            self.end_headers()
            return
        self.path = self.path.removeprefix("/private")
        if ".git/" in self.path:
            self.answer_by_git()
        else:
            super().do_GET()

    do_POST = do_GET

    def answer_by_git(self) -> None:
        path, _, query = self.path.partition("?")
        request = {"PATH": os.environ["PATH"], "GIT_PROJECT_ROOT": os.getcwd(), "GIT_HTTP_EXPORT_ALL": "1",
                   "REQUEST_METHOD": self.command, "PATH_INFO": path, "QUERY_STRING": query,
                   "CONTENT_TYPE": self.headers["Content-Type"] or "",
                   "GIT_PROTOCOL": self.headers["Git-Protocol"] or ""}
        answer = subprocess.run(["git", "http-backend"], env=request, capture_output=True, check=False,
                                input=self.rfile.read(int(self.headers["Content-Length"] or 0))).stdout
        self.wfile.write(b"HTTP/1.0 %s\r\n%s" % (b"404 No" if answer.startswith(b"Status") else b"200 OK", answer))


def write(folder: str, files: image_files.Files) -> None:
    """Writes the files, and the repositories r.git and module.git."""
    image_files.write(folder, {**files, **WORK_TREES})
    subprocess.run(["sh", "-ec", MAKE_REPOSITORIES], cwd=folder, env={"PATH": os.environ["PATH"], **AUTHOR}, check=True)


def serve(daemon: Daemon, folder: str) -> Callable[[], None]:
    """-> what ends the server."""
    server = subprocess.Popen(["nsenter", "--net=/run/netns/" + daemon.netns, sys.executable, "-B", __file__],
                              cwd=folder, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def end() -> None:
        server.kill()
        server.wait()
    try:
        wait_until(lambda: daemon.curl(URL)[0] == 0, "the server answers")
    except AssertionError:
        end()
        raise
    return end


if __name__ == "__main__":
    http.server.ThreadingHTTPServer(("127.0.0.1", 8098), Handler).serve_forever()
