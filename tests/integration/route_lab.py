"""Services with routes, and clients that ask the entry nodes from another machine of the lab."""
import collections
import concurrent.futures
import ctypes
import http.client
import json
import os
import socket
import ssl
import subprocess
import threading

from lab import wait_until

SITE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "route_site.py")
MIRROR = os.path.join(os.path.dirname(SITE), "mirror_site.py")
Answer = collections.namedtuple("Answer", "status headers text")


def route_labels(flag="--label", **labels):
    return [word for key, value in labels.items()
            for word in (flag, "skein.http.%s=%s" % (key.replace("__", ".").replace("_", "-"), value))]


def make_entry_nodes(manager, *workers):
    for worker in workers:
        manager.docker("node", "update", "--label-add", "skein.entry=true", worker.name)


def create_site(manager, name, *flags, status=0, program=SITE, **labels):
    # Sorted as `docker service update` sorts them.
    places = sorted((("/usr", "/usr"), ("/usr/lib", "/lib"), ("/usr/lib64", "/lib64"), (program, "/site.py")))
    mounts = [word for source, target in places
              for word in ("--mount", "type=bind,readonly,src=%s,dst=%s" % (source, target))]
    return manager.docker("service", "create", "--detach", "--no-resolve-image", "--name", name, "--env",
                          "NAME=" + name,
                          "--entrypoint", "/usr/bin/python3 -B /site.py", *mounts, *route_labels(**labels), *flags,
                          "skein/whoami:1", status=status)


def in_namespace(netns, work):
    """Runs `work` on a thread in that network namespace; the sockets that it opens stay there."""
    def enter_and_work():
        with open(os.path.join("/run/netns", netns), "rb") as space:
            if ctypes.CDLL(None).setns(space.fileno(), 0) != 0:
                raise OSError("cannot enter " + netns)
        return work()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        return pool.submit(enter_and_work).result()


class Client:
    def __init__(self, netns):
        self.netns = netns
        self.address = subprocess.run(["ip", "-n", netns, "-4", "-o", "addr", "show", "eth0"], check=True, text=True,
                                      capture_output=True).stdout.split()[3].split("/")[0]

    def connect(self, address, tls=None, first=b"", port=None):
        """`tls`: the name to ask for."""
        connection = http.client.HTTPConnection(address)
        connection.auto_open = False
        target = (address, port or (443 if tls else 80))
        connection.sock = in_namespace(self.netns, lambda: socket.create_connection(target, 60))
        connection.sock.sendall(first)
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            connection.sock = context.wrap_socket(connection.sock, server_hostname=tls)
        return connection

    @staticmethod
    def ask_on(connection, host, path="/", headers=(), body=None):
        connection.request("POST" if body else "GET", path, body, {"Host": host, **dict(headers)})
        response = connection.getresponse()
        return Answer(response.status, response.headers, response.read().decode())

    def ask(self, node, host, path="/", headers=(), tls=False, first=b"", port=None):
        """A refused or broken connection has the status 0."""
        try:
            connection = self.connect(getattr(node, "address", node), host if tls else None, first, port)
            try:
                return self.ask_on(connection, host, path, headers)
            finally:
                connection.close()
        except (OSError, http.client.HTTPException) as error:
            return Answer(0, {}, repr(error))

    def wait_for(self, node, host, path="/", status=200, **more):
        last = []

        def has_status():
            last[:] = [self.ask(node, host, path, **more)]
            return last[0].status == status
        wait_until(has_status, lambda: "%s%s answers %d, not %s\n%s" % (host, path, status, last, node.log()[-3000:]),
                   60)
        return last[0]

    def site(self, node, host, path="/", **more):
        """What the task has seen."""
        return json.loads(self.wait_for(node, host, path, **more).text)


class Load:
    """POSTs on kept connections to every node, without retries, while it is entered."""

    def __init__(self, client, nodes, host, paths=("/", "/", "/slow/0.5")):
        self.client, self.host = client, host
        self.answers, self.failures = [], []
        self.ended = threading.Event()
        self.threads = [threading.Thread(target=self.ask, args=(node, path)) for node in nodes for path in paths]

    def ask(self, node, path):
        connection = None
        while not self.ended.wait(0.02):
            try:
                if connection is None or connection.sock is None:
                    connection = self.client.connect(node.address)
                answer = self.client.ask_on(connection, self.host, path, body=b"order")
                if answer.status == 200:
                    self.answers.append(json.loads(answer.text))
                else:
                    self.failures.append((node.name, path, answer.status, answer.text))
            except (OSError, http.client.HTTPException) as error:
                self.failures.append((node.name, path, repr(error)))
                connection = None
        if connection is not None:
            connection.close()

    def wait_for_more(self, count=30):
        wanted = len(self.answers) + count
        wait_until(lambda: len(self.answers) >= wanted, lambda: "more answers; failures: %s" % self.failures[:5])

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        for thread in self.threads:
            thread.join()


def proxy_pid(node):
    """Of HAProxy's master; None if it does not run."""
    try:
        with open(node.exec_root + "/entry/process", encoding="ascii") as file:
            return int(file.read().split()[0])
    except FileNotFoundError:
        return None


def proxy_workers(node):
    with open("/proc/{0}/task/{0}/children".format(proxy_pid(node)), encoding="ascii") as file:
        return set(file.read().split())
