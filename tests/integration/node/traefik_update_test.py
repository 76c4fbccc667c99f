"""Updates behind Traefik 3 lose no request with the settings of docs/user/traefik.md."""
import json
import os
import subprocess
import unittest

import shell_image
from lab import Lab, wait_until

TRAEFIK = "/opt/skein-test-clients/bin/traefik"  # tools/install-deps puts it there
# Keeps connections open, as real servers do. After SIGTERM it answers the requests that it has read.
SERVER = """
import http.server, os, signal, threading, time
busy = threading.Semaphore(100)
class Page(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    def do_POST(self):
        with busy:
            self.rfile.read(int(self.headers["Content-Length"]))
            self.wfile.write(b"HTTP/1.1 200 OK\\r\\nContent-Length: 1\\r\\n\\r\\n" + os.environ["V"].encode())
def stop(*_):
    threading.Thread(target=lambda: (time.sleep(0.3), [busy.acquire() for _ in range(100)], os._exit(0))).start()
signal.signal(signal.SIGTERM, stop)
http.server.ThreadingHTTPServer(("", 80), Page).serve_forever()
"""
# Sends POST requests, which Traefik must not repeat, on four connections until its input ends.
CLIENT = """
import collections, http.client, json, sys, threading, time
seen, over = [], threading.Event()
def ask():
    connection = http.client.HTTPConnection("127.0.0.1", 8080, timeout=40)
    while not over.is_set():
        connection.request("POST", "/", "x", {"Host": "shop.example"})
        answer = connection.getresponse()
        text = answer.read().decode()
        seen.append(text if answer.status == 200 else str(answer.status))
        time.sleep(0.01)
threads = [threading.Thread(target=ask) for _ in range(4)]
for thread in threads:
    thread.start()
sys.stdin.read()
over.set()
for thread in threads:
    thread.join()
print(json.dumps(collections.Counter(seen)))
"""


def binds(*mounts: str) -> list[str]:
    return [word for mount in mounts for word in ("--mount", "type=bind,readonly,src=%s,dst=%s" % (*mount.split(":"),))]


class TraefikUpdateTest(unittest.TestCase):
    LABELS = ["traefik.swarm.lbswarm=true"]
    FLAGS = ["--serverstransport.maxidleconnsperhost=-1"]

    def test_three_updates_lose_nothing(self) -> None:
        self.assertTrue(os.path.exists(TRAEFIK), "tools/install-deps takes Traefik from conda-forge")
        lab = Lab()
        self.addCleanup(lab.clean)
        node = lab.daemon().start()
        shell_image.load(node)
        node.docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        node.docker("network", "create", "-d", "overlay", "web")
        create = ("service", "create", "-d", "--no-resolve-image", "--network", "web",
                  *binds("/usr:/usr", "/usr/lib:/lib", "/usr/lib/x86_64-linux-gnu:/lib64"))
        labels = ["traefik.http.routers.shop.rule=Host(`shop.example`)",
                  "traefik.http.services.shop.loadbalancer.server.port=80", *self.LABELS]
        node.docker(*create, "--name", "shop", "--replicas", "2", "--env", "V=1", "--update-monitor", "1s",
                    "--health-cmd", "netstat -ltn | grep -q :80", "--health-interval", "1s", "--health-retries", "60",
                    "--update-order", "start-first", *["--label=" + label for label in labels], shell_image.NAME,
                    "/usr/bin/python3", "-c", SERVER)
        node.wait_running("shop", 2)
        node.docker(*create, "--name", "traefik", "--publish", "8080:80",
                    *binds(node.socket + ":/docker.sock", TRAEFIK + ":/traefik"), shell_image.NAME, "/traefik",
                    "--global.checknewversion=false", "--global.sendanonymoususage=false",
                    "--entrypoints.web.address=:80", "--providers.swarm.endpoint=unix:///docker.sock", *self.FLAGS)
        wait_until(lambda: node.curl("-d", "x", "-H", "Host: shop.example", "http://127.0.0.1:8080/")[1] == "1",
                   lambda: node.docker("service", "logs", "traefik") + node.docker("service", "logs", "shop"), 60)
        with subprocess.Popen(["nsenter", "--net=/run/netns/" + node.netns, "python3", "-c", CLIENT],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as client:
            for version in "234":
                node.docker("service", "update", "--quiet", "--env-add", "V=" + version, "shop")
            answers = json.loads(client.communicate(timeout=90)[0])
        print(answers)
        self.assertEqual(sorted(answers), ["1", "2", "3", "4"], answers)


if __name__ == "__main__":
    unittest.main()
