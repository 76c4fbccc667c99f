"""A lab for one or more daemons: a network namespace, two roots and a cgroup of its own, all gone afterwards.

A Lab starts the real skeind with real containers; tests talk to it by the stock docker CLI or by HTTP on its socket.
The daemon is started by nsenter, not by `ip netns exec`: the latter gives it a mount namespace that dies with it, and
with it would go the mounts that containers need to outlive the daemon. Processes are ended by pid only.
"""
import contextlib
import glob
import http.client
import json
import logging
import os
import random
import shutil
import signal
import socket
import subprocess
import tempfile
import time

BUILD = os.environ.get("SKEIN_BUILD_DIR", "")
REPOSITORY = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", ".."))
READY = "Daemon has completed initialization"


def binary(name):
    path = os.path.join(BUILD, "bin", name)
    if not BUILD or not os.path.exists(path):
        raise FileNotFoundError("no %s; build first and set SKEIN_BUILD_DIR to the build tree" % (path or name))
    return path


def wait_until(condition, what, seconds=30.0):
    """Returns the first true answer of `condition`. AssertionError names `what` when there is none in time."""
    began = time.monotonic()
    while True:
        answer = condition()
        if answer:
            return answer
        waited = time.monotonic() - began
        if waited > seconds:
            raise AssertionError("waited %d s in vain: %s" % (seconds, what() if callable(what) else what))
        time.sleep(min(0.05 + waited / 10, 0.5))  # most conditions start a program, which takes 40 ms of CPU time


def end_wireguard(netns):
    """Removes the devices of the tunnel, and so ends each wireguard-go."""
    if glob.glob("/run/wireguard/skw%x-*" % (os.stat("/run/netns/" + netns).st_ino & 0xffffff)) or \
            os.path.exists("/sys/module/wireguard"):
        links = json.loads(subprocess.run(["ip", "-j", "-n", netns, "link"], capture_output=True, check=True).stdout)
        for name in [link["ifname"] for link in links if link["ifname"].startswith("skw")]:
            subprocess.run(["ip", "-n", netns, "link", "delete", name], check=False)


class _UnixConnection(http.client.HTTPConnection):
    def __init__(self, path, timeout):
        super().__init__("localhost", timeout=timeout)
        self._path = path

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(self.timeout)
        self.sock.connect(self._path)


class Daemon:
    """One skeind with its roots. It may be started, stopped and killed any number of times."""

    def __init__(self, netns, name, flags=()):
        self.netns = netns
        self.name = name
        self.home = tempfile.mkdtemp(prefix="skein-%s-" % name)
        self.exec_root = tempfile.mkdtemp(prefix="sk-", dir="/run")  # short: socket paths end at 108 bytes
        self.data_root = os.path.join(self.home, "data")
        self.cgroup = "/" + os.path.basename(self.exec_root)
        self.socket = os.path.join(self.exec_root, "docker.sock")
        self.log_path = os.path.join(self.home, "skeind.log")
        self.plugin_folder = os.path.join(self.home, "plugins")
        self.flags = list(flags)
        self.program = None  # instead of the skeind of the build tree
        self.wrapper = []  # a command that runs the daemon, if it needs surroundings of its own
        self.process = None
        self.address = "127.0.0.1"
        self.trusted_lan = None  # of a swarm that it founds; None: its nodes use the tunnel

    # ---- life ----

    def start(self, wait=True):
        command = self.wrapper + ["nsenter", "--net=/run/netns/" + self.netns, self.program or binary("skeind"),
                                  "--data-root", self.data_root, "--exec-root", self.exec_root, "--cgroup-parent",
                                  self.cgroup] + self.flags
        if self.is_of_this_build():  # earlier releases lack the flag
            command += ["--plugin-dir", self.plugin_folder]
        self._log_from = os.path.getsize(self.log_path) if os.path.exists(self.log_path) else 0
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, stdin=subprocess.DEVNULL)
        if wait:
            wait_until(self.is_ready, lambda: "skeind is ready; its log:\n" + self.log())
        return self

    def is_of_this_build(self):
        return self.program in (None, binary("skeind"))

    def is_ready(self):
        if self.process.poll() is not None:
            raise AssertionError("skeind ended with status %d:\n%s" % (self.process.returncode, self.log()))
        return READY in self.log(self._log_from)

    def log(self, offset=0):
        with open(self.log_path, encoding="utf-8", errors="replace") as log:
            log.seek(offset)
            return log.read()

    def kill(self):
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        return self.process.wait(timeout=30)

    def shut_down(self, wait=True):
        """As the daemon's unit does it when the machine shuts down."""
        self.process.send_signal(signal.SIGPWR)
        self.process.send_signal(signal.SIGTERM)
        if wait:
            assert self.process.wait(timeout=90) == 0, self.log()

    def power_off(self, keeps_kernel=False):
        """All processes are gone at once; with them, as after a reboot, what the kernel had."""
        self.kill()
        self._end_containers()
        if keeps_kernel:
            return
        for point in self.mounts():
            if point.startswith(self.data_root + "/pools/"):
                subprocess.run(["umount", "-l", point], check=False)
                os.rmdir(point)  # ends its copies in other mount namespaces
        for path in glob.glob(self.exec_root + "/netns/*"):
            subprocess.run(["umount", "-l", path], check=False)
            os.unlink(path)
        end_wireguard(self.netns)
        for words in ("ip link delete skgwbridge", "nft flush ruleset"):
            subprocess.run(["nsenter", "--net=/run/netns/" + self.netns] + words.split(), check=False)

    def runs(self):
        return self.process is not None and self.process.poll() is None

    # ---- talk ----

    def docker(self, *arguments, status=0, timeout=90, typed=""):
        """Runs the stock CLI, with `typed` as its user's answers. -> stdout; `status` None: any. Its stderr is kept in
        `self.stderr`."""
        environment = dict(os.environ, DOCKER_HOST="unix://" + self.socket, DOCKER_CONFIG=self.home)
        done = subprocess.run(["docker"] + list(arguments), env=environment, capture_output=True, text=True,
                              timeout=timeout, check=False, input=typed)
        self.stderr = done.stderr
        if status is not None and done.returncode != status:
            raise AssertionError("docker %s: status %d\n%s%s\n--- skeind ---\n%s" % (
                " ".join(arguments), done.returncode, done.stdout, done.stderr, self.log()[-4000:]))
        founds = arguments[:2] == ("swarm", "init") and done.returncode == 0 and "--force-new-cluster" not in arguments
        if founds and self.trusted_lan and self.is_of_this_build():
            self.skein("setting", "set", "network.trusted-lan", self.trusted_lan)
        return done.stdout.strip()

    def skein(self, *arguments, status=0, typed=None):
        """Runs our own CLI. -> stdout."""
        environment = dict(os.environ, SKEIN_HOST="unix://%s/control.sock" % self.exec_root, DOCKER_CONFIG=self.home)
        # These two connect to other hosts of the lab, whose addresses lead elsewhere outside of it.
        inside = ["nsenter", "--net=/run/netns/" + self.netns] if {"doctor", "restore"} & set(arguments) else []
        done = subprocess.run(inside + [binary("skein")] + list(arguments), env=environment, capture_output=True,
                              text=True, timeout=60, check=False, input=typed)
        self.stderr = done.stderr
        if status is not None and done.returncode != status:
            raise AssertionError("skein %s: status %d\n%s%s" % (" ".join(arguments), done.returncode, done.stdout,
                                                                done.stderr))
        return done.stdout.strip()

    def http(self, method, path, body=None, timeout=30, raw=False):
        """-> (status, decoded JSON or text)."""
        connection = _UnixConnection(self.socket, timeout)
        try:
            data = body if isinstance(body, (bytes, type(None))) else json.dumps(body).encode()
            connection.request(method, path, data, {"Content-Type": "application/json"} if data is not None else {})
            response = connection.getresponse()
            text = response.read()
        finally:
            connection.close()
        if raw or "json" not in response.headers.get("Content-Type", "") or not text:
            return response.status, text.decode(errors="replace")
        try:
            return response.status, json.loads(text)
        except ValueError:
            return response.status, text.decode(errors="replace")

    def get(self, path):
        status, answer = self.http("GET", path)
        assert status == 200, (path, status, answer)
        return answer

    def curl(self, *arguments):
        """From inside the daemon's network namespace. -> (exit status, stdout)."""
        command = ["nsenter", "--net=/run/netns/" + self.netns, "curl", "-sS", "--max-time", "5"] + list(arguments)
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        return done.returncode, done.stdout

    # ---- short forms ----

    def swarm(self):
        """Founds a swarm of one and loads the demo image."""
        self.docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        self.docker("load", "-i", binary("whoami.tar"))
        return self

    def join(self, manager, role="worker", *flags):
        token = manager.docker("swarm", "join-token", "-q", role)
        return self.docker("swarm", "join", "--token", token, "--advertise-addr", self.address,
                           *flags, manager.address + ":2377")

    def is_worker(self):
        """False while the daemon does not answer. The client then prints the values of an empty answer."""
        state = "{{.Swarm.LocalNodeState}} {{.Swarm.ControlAvailable}}"
        return self.docker("info", "--format", state, status=None) == "active false"

    def nodes(self):
        """What `node ls` says, by host name: (status, availability, manager status)."""
        rows = self.docker("node", "ls", "--format", "{{.Hostname}}|{{.Status}}|{{.Availability}}|{{.ManagerStatus}}")
        return {row.split("|")[0]: tuple(row.split("|")[1:]) for row in rows.splitlines()}

    def create(self, name, *arguments, image="skein/whoami:1"):
        return self.docker("service", "create", "--detach", "--no-resolve-image", "--name", name, *arguments, image)

    def tasks(self, service, running=True):
        filters = json.dumps({"service": [service]})
        tasks = self.get("/v1.44/tasks?filters=" + filters.replace('"', "%22").replace(" ", ""))
        return [t for t in tasks if not running or
                (t["Status"]["State"] == "running" and t["DesiredState"] == "running")]

    def wait_running(self, service, count, seconds=30):
        return wait_until(lambda: len(found := self.tasks(service)) == count and found,
                          lambda: "%d running tasks of %s; there are %s" % (count, service, [
                              (t["Status"], t["DesiredState"]) for t in self.tasks(service, running=False)]), seconds)

    # ---- the end ----

    def clean(self):
        """Ends and removes everything this daemon made, whatever state it is in."""
        if self.runs():
            self.kill()
        if os.path.exists(self.log_path):  # tests/support/cases.py prints it if the test has failed
            logging.getLogger("lab").info("--- end of the log of %s ---\n%s", self.name, self.log()[-4000:])
        self._end_containers()
        self._unmount()
        for folder in (self.home, self.exec_root):
            shutil.rmtree(folder, ignore_errors=True)

    def cgroup_folders(self):
        found = []
        for pattern in ("/sys/fs/cgroup%s", "/sys/fs/cgroup/*%s"):
            found += [path for path in glob.glob(pattern % self.cgroup) if os.path.isdir(path)]
        return found

    def _end_containers(self):
        pids = set()
        for folder in self.cgroup_folders():
            for path, _, files in os.walk(folder):
                if "cgroup.procs" in files:
                    with open(os.path.join(path, "cgroup.procs"), encoding="ascii") as procs:
                        pids.update(int(line) for line in procs)
        pids.update(self._watchers())
        for pid in pids:
            try:
                os.kill(pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
        for folder in self.cgroup_folders():
            for path in glob.glob(folder + "/*/freezer.state"):  # with cgroups v1, a frozen process does not end
                with contextlib.suppress(OSError), open(path, "w", encoding="ascii") as state:
                    state.write("THAWED")
        for folder in self.cgroup_folders():
            for path, _, _ in os.walk(folder, topdown=False):
                for _ in range(40):
                    try:
                        os.rmdir(path)
                        break
                    except OSError:
                        time.sleep(0.05)

    def _watchers(self):
        """The conmon processes of this daemon's containers, and its proxies: those that name its roots."""
        for path in glob.glob("/proc/[0-9]*/cmdline"):
            try:
                with open(path, "rb") as file:
                    words = file.read().split(b"\0")
                if words[0].endswith(b"haproxy") and os.readlink(path[:-7] + "fd/3") == self.exec_root + "/entry":
                    yield int(path.split("/")[2])
            except OSError:
                continue
            roots = (self.home.encode(), self.exec_root.encode())
            is_watcher = words[0].endswith(b"conmon") or b"network-proxy" in words
            if is_watcher and any(w.startswith(roots) for w in words):
                yield int(path.split("/")[2])

    def mounts(self):
        with open("/proc/self/mountinfo", encoding="utf-8") as file:
            points = [line.split()[4] for line in file]
        return [p for p in points if p.startswith((self.home + "/", self.exec_root + "/"))]

    def _unmount(self):
        for point in sorted(self.mounts(), key=len, reverse=True):
            subprocess.run(["umount", "-l", point], stderr=subprocess.DEVNULL, check=False)


class Lab:
    """Makes daemons and removes them. Use as a context, or call clean().

    daemon() is a machine by itself; host() one that shares a network with the other hosts of this lab: a switch in a
    namespace of its own, where each host has `daemon.address` on eth0. Their swarm trusts that network, unless
    `tunnel` is true.
    """

    def __init__(self, tunnel=False):
        self.tunnel = tunnel
        self.daemons = []
        self.namespaces = []
        self.switch = None

    def daemon(self, name="node", flags=(), kind=Daemon):
        daemon = kind(self._namespace(), name, flags)
        self.daemons.append(daemon)
        return daemon

    def host(self, name=None, flags=(), kind=Daemon):
        self._need_switch()
        number = len(self.daemons) + 1
        daemon = self.daemon(name or "node%d" % number, flags, kind)
        daemon.flags += ["--hostname", daemon.name]
        daemon.address = "10.77.0.%d" % number
        daemon.trusted_lan = None if self.tunnel else "10.77.0.0/24"
        daemon.port_on_switch = "p%d" % number
        self._plug_in(daemon.netns, daemon.port_on_switch, daemon.address)
        return daemon

    def outside(self):
        """A machine on the same network that is not in the swarm. -> its namespace"""
        self._need_switch()
        netns = self._namespace()
        number = 255 - len(self.namespaces)
        self._plug_in(netns, "p%d" % number, "10.77.0.%d" % number)
        return netns

    def _need_switch(self):
        if self.switch is None:
            self.switch = self._namespace()
            _ip(self.switch, "link add sw0 type bridge")
            _ip(self.switch, "link set sw0 up")

    def _plug_in(self, netns, port, address):
        _ip(self.switch, "link add %s type veth peer name eth0 netns %s" % (port, netns))
        _ip(self.switch, "link set %s master sw0 up" % port)
        _ip(netns, "addr add %s/24 dev eth0" % address)
        _ip(netns, "link set eth0 up")

    def swarm(self, managers=1, workers=0):
        """A swarm of started hosts, managers first, the demo image on each."""
        hosts = [self.host().start() for _ in range(managers + workers)]
        hosts[0].docker("swarm", "init", "--advertise-addr", hosts[0].address)
        for number, host in enumerate(hosts):
            if number > 0:
                host.join(hosts[0], "manager" if number < managers else "worker")
            host.docker("load", "-i", binary("whoami.tar"))
        return hosts

    def cut(self, daemon):
        """Pulls the host's cable."""
        _ip(self.switch, "link set %s down" % daemon.port_on_switch)

    @staticmethod
    def end(pid):
        """Ends a container's first process, and waits until it is gone."""
        os.kill(pid, signal.SIGKILL)
        wait_until(lambda: not os.path.exists("/proc/%d" % pid), "the end of %d" % pid)

    def mend(self, daemon):
        _ip(self.switch, "link set %s up" % daemon.port_on_switch)

    def clean(self):
        # spdlog prints this in place of a line whose format does not fit its arguments.
        lost = [daemon.name for daemon in self.daemons
                if daemon.program is None and os.path.exists(daemon.log_path) and "*** LOG ERROR" in daemon.log()]
        for daemon in self.daemons:
            daemon.clean()
        for netns in self.namespaces:
            if os.path.exists("/run/netns/" + netns):
                end_wireguard(netns)
            subprocess.run(["ip", "netns", "del", netns], check=False)
        assert not lost, "a line of the log of %s has a wrong format" % lost

    def _namespace(self):
        netns = "skt-%08x" % random.getrandbits(32)
        subprocess.run(["ip", "netns", "add", netns], check=True)
        self.namespaces.append(netns)
        _ip(netns, "link set lo up")
        return netns

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.clean()


def _ip(netns, words):
    subprocess.run(["ip", "-n", netns] + words.split(), check=True)
