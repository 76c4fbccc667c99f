"""Log drivers that send logs away: syslog, gelf and journald, each to a real receiver over each way it knows."""
import ctypes
import gzip
import json
import os
import queue
import socket
import ssl
import subprocess
import threading
import time
import unittest
import zlib

import shell_image
from lab import Lab, wait_until

SPEAK = "echo hello; echo oops >&2; while :; do sleep 1; done"


def in_namespace(netns, make):
    """Runs `make` on a thread inside the namespace; sockets it returns stay there."""
    made = []

    def run():
        with open("/run/netns/" + netns, encoding="ascii") as file:
            assert ctypes.CDLL(None, use_errno=True).setns(file.fileno(), 0) == 0
        made.append(make())

    thread = threading.Thread(target=run)
    thread.start()
    thread.join()
    return made[0]


class Receiver:
    """A server of one kind of socket that keeps what comes: datagrams whole, streams cut at `end`."""

    def __init__(self, listener, end=None, tls=None, pause=0):
        self.listener, self.end, self.tls = listener, end, tls
        self.pause = pause  # seconds between two reads of a stream
        self.listener.settimeout(60)
        self.messages = queue.Queue()
        self.connection = None
        threading.Thread(target=self._stream if end else self._datagrams, daemon=True).start()

    def _datagrams(self):
        try:
            while True:
                self.messages.put(self.listener.recv(65536))
        except OSError:  # closed
            pass

    def _stream(self):
        try:
            while True:
                self.connection = self.listener.accept()[0]
                if self.tls:
                    self.connection = self.tls.wrap_socket(self.connection, server_side=True)
                with self.connection.makefile("rb") as file:
                    self._cut(file)
        except OSError:
            pass

    def _cut(self, file):
        rest = b""
        while data := file.read1(65536):
            *whole, rest = (rest + data).split(self.end)
            for message in whole:
                self.messages.put(message)
            time.sleep(self.pause)

    def take(self, count):
        """-> the next `count`, sorted: two streams of a container have no order."""
        return sorted(self.messages.get(timeout=60) for _ in range(count))

    def hang_up(self):
        self.connection.shutdown(socket.SHUT_RDWR)

    def close(self):
        self.listener.close()


class LogDriverTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.node = cls.lab.daemon()
        # Its own view of /run, where a journal of our own can listen without the machine noticing.
        cls.node.wrapper = ["unshare", "--mount", "--propagation", "slave"]
        cls.node.start()
        shell_image.load(cls.node)

    def receiver(self, family, kind, address, **options):
        def bound():
            made = socket.socket(family, kind)
            made.bind(address)
            if kind == socket.SOCK_STREAM:
                made.listen()
            return made

        made = Receiver(in_namespace(self.node.netns, bound), **options)
        self.addCleanup(made.close)
        return made

    def on_ip(self, kind, **options):
        """-> a receiver beside the daemon, and its "address:port"."""
        made = self.receiver(socket.AF_INET, kind, ("127.0.0.1", 0), **options)
        return made, "127.0.0.1:%d" % made.listener.getsockname()[1]

    def run_with(self, driver, *options, script=SPEAK, flags=()):
        words = [word for option in options for word in ("--log-opt", option)]
        container = self.node.docker("run", "--detach", "--log-driver", driver, *words, *flags, shell_image.NAME, "sh",
                                     "-c", script)
        self.addCleanup(self.node.docker, "rm", "--force", container)
        return container

    # ---- syslog ----

    def test_syslog_by_udp(self):
        server, address = self.on_ip(socket.SOCK_DGRAM)
        self.run_with("syslog", "syslog-address=udp://" + address, "syslog-format=rfc5424", "syslog-facility=local3",
                      "tag=shop")
        error, info = (message.decode() for message in server.take(2))
        self.assertRegex(error, r"^<155>1 \S+Z \S+ shop \d+ shop - oops\n$")  # local3, error
        self.assertRegex(info, r"^<158>1 \S+Z \S+ shop \d+ shop - hello\n$")  # local3, informational

    def test_syslog_by_tcp_goes_on_after_the_server_hung_up(self):
        server, address = self.on_ip(socket.SOCK_STREAM, end=b"\n")
        container = self.run_with("syslog", "syslog-address=tcp://" + address, "syslog-format=rfc3164",
                                  script="echo hello; while ! [ -e /go ]; do sleep 0.1; done; echo again; sleep 1000")
        tag = container[:12]
        self.assertRegex(server.take(1)[0].decode(), r"^<30>\w{3} [ \d]\d [\d:]{8} \S+ %s\[\d+\]: hello$" % tag)
        server.hang_up()
        self.node.docker("exec", container, "touch", "/go")
        self.assertIn("]: again", server.take(1)[0].decode())

    def test_syslog_by_tls_trusts_the_root_it_was_given(self):
        key, certificate = (os.path.join(self.node.home, name) for name in ("syslog.key", "syslog.crt"))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1",
                        "-nodes", "-days", "2", "-subj", "/CN=syslog", "-addext", "subjectAltName=IP:127.0.0.1",
                        "-keyout", key, "-out", certificate], check=True, capture_output=True, timeout=60)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        server, address = self.on_ip(socket.SOCK_STREAM, end=b"\n", tls=tls)
        self.run_with("syslog", "syslog-address=tcp+tls://" + address, "syslog-format=rfc5424micro",
                      "syslog-tls-ca-cert=" + certificate, script="echo hello; sleep 1000")
        message = server.take(1)[0].decode()
        length, _, text = message.partition(" ")
        self.assertRegex(text, r"^<30>1 \S+\.\d{6}Z .* - hello$")
        self.assertEqual(int(length), len(text) + 1)  # counted, as RFC 5425 wants it

    def test_syslog_by_a_socket_of_the_host(self):
        for kind, scheme in ((socket.SOCK_DGRAM, "unixgram"), (socket.SOCK_STREAM, "unix")):
            path = os.path.join(self.node.exec_root, scheme)
            server = self.receiver(socket.AF_UNIX, kind, path, end=b"\n" if kind == socket.SOCK_STREAM else None)
            self.run_with("syslog", "syslog-address=%s://%s" % (scheme, path), "tag={{ .Name }}/{{.ID}}",
                          script="echo hello", flags=["--name", scheme])
            self.assertRegex(server.take(1)[0].decode(),
                             r"^<30>\w{3} [ \d]\d [\d:]{8} %s/\w{12}\[\d+\]: hello" % scheme)

    def test_a_server_that_was_away_gets_all_that_the_files_still_hold(self):
        path = os.path.join(self.node.exec_root, "late")
        container = self.run_with("syslog", "syslog-address=unix://" + path, "cache-max-size=40k", "cache-max-file=20",
                                  script="for i in 1 2 3 4 5 6 7 8; do seq ${i}000 ${i}999; sleep 0.7; done; sleep 99")
        whole_id, shown = self.node.docker("inspect", "-f", "{{.Id}}|{{.LogPath}}", container).split("|")
        self.assertEqual(shown, "", "only the file of json-file is for other programs")
        log = os.path.join(self.node.data_root, "containers", whole_id, whole_id + "-local.log")
        wait_until(lambda: os.path.exists(log + ".3.gz"), "three files are behind, and old ones packed", 60)
        server = self.receiver(socket.AF_UNIX, socket.SOCK_STREAM, path, end=b"\n")
        numbers = [int(server.messages.get(timeout=60).rsplit(b" ", 1)[1]) for _ in range(8000)]
        self.assertEqual(numbers, list(range(1000, 9000)))

    def test_a_server_is_told_of_the_lines_that_the_files_do_not_hold_any_more(self):
        path = os.path.join(self.node.exec_root, "later")
        container = self.run_with("syslog", "syslog-address=unix://" + path, "cache-max-size=40k", "cache-max-file=2",
                                  script="for i in 1 2 3 4 5 6; do seq ${i}000 ${i}999; sleep 0.7; done; sleep 99")
        wait_until(lambda: self.node.docker("logs", "--tail", "1", container) == "6999", "all is written", 60)
        server = self.receiver(socket.AF_UNIX, socket.SOCK_STREAM, path, end=b"\n")
        texts = []
        while len(texts) < 6000 and texts[-1:] != ["6999"]:
            texts.append(server.messages.get(timeout=60).decode().split("]: ")[1].strip())
        notices = [at for at, text in enumerate(texts) if text.startswith("skein: lines are missing here")]
        numbers = [999] + [int(text) for text in texts if text.isdigit()]
        self.assertEqual(len(notices), sum(after != before + 1 for before, after in zip(numbers, numbers[1:])))
        self.assertTrue(notices)
        self.node.docker("run", "--log-driver", "syslog", "--log-opt", "mode=blocking", shell_image.NAME, "true",
                         status=125)
        self.assertIn("never waits for its collector", self.node.stderr)

    def test_a_removal_waits_for_a_slow_server_but_not_for_one_that_is_away(self):
        slow, away = (os.path.join(self.node.exec_root, name) for name in ("slow", "away"))
        server = self.receiver(socket.AF_UNIX, socket.SOCK_STREAM, slow, end=b"\n", pause=0.5)
        containers = [self.node.docker("run", "--detach", "--rm", "--log-driver", "syslog", "--log-opt",
                                       "syslog-address=unix://" + path, shell_image.NAME, "sh", "-c",
                                       "printf '%01000d\\n' $(seq 1000)")
                      for path in (slow, away)]
        numbers = [int(server.messages.get(timeout=60).rsplit(b" ", 1)[1]) for _ in range(1000)]
        self.assertEqual(numbers, list(range(1, 1001)))
        wait_until(lambda: not set(containers) & set(self.node.docker("ps", "-aq", "--no-trunc").split()), "removed")
        lost = ["were not delivered container=" + container in self.node.log() for container in containers]
        self.assertEqual(lost, [False, True])

    # ---- gelf ----

    def test_gelf_by_udp_and_read_back(self):
        server, address = self.on_ip(socket.SOCK_DGRAM)
        container = self.run_with("gelf", "gelf-address=udp://" + address, "tag={{.ImageName}}", "env=A",
                                  "labels-regex=^shop", flags=["--env", "A=b", "--env", "B=c", "--label", "shop.id=7"])
        seen = [json.loads(gzip.decompress(message)) for message in server.take(2)]
        by_text = {message["short_message"]: message for message in seen}
        self.assertEqual((by_text["hello"]["level"], by_text["oops"]["level"]), (6, 3))
        hello = by_text["hello"]
        self.assertEqual((hello["version"], hello["_container_id"], hello["_tag"], hello["_A"], hello["_shop.id"]),
                         ("1.1", container, shell_image.NAME, "b", "7"))
        self.assertNotIn("_B", hello)
        self.assertEqual(self.node.docker("logs", container), "hello")

    def test_gelf_cuts_what_is_too_long_for_a_datagram(self):
        server, address = self.on_ip(socket.SOCK_DGRAM)
        for packing, unpack in (("none", bytes), ("zlib", zlib.decompress)):
            self.run_with("gelf", "gelf-address=udp://" + address, "gelf-compression-type=" + packing,
                          script="head -c 6000 /dev/urandom | od -An -v -tx1 | tr -d ' \\n'; echo; sleep 1000")
            first = server.take(1)[0]
            chunks = [first] + server.take(first[11] - 1)
            self.assertGreater(len(chunks), 4)
            self.assertEqual({(chunk[:2], chunk[2:10], chunk[11]) for chunk in chunks},
                             {(b"\x1e\x0f", first[2:10], len(chunks))})
            self.assertEqual(sorted(chunk[10] for chunk in chunks), list(range(len(chunks))))
            whole = unpack(b"".join(chunk[12:] for chunk in sorted(chunks, key=lambda chunk: chunk[10])))
            self.assertRegex(json.loads(whole)["short_message"], "^[0-9a-f]{12000}$")

    def test_gelf_by_tcp(self):
        server, address = self.on_ip(socket.SOCK_STREAM, end=b"\0")
        self.run_with("gelf", "gelf-address=tcp://" + address, "gelf-tcp-reconnect-delay=1")
        self.assertEqual({json.loads(message)["short_message"] for message in server.take(2)}, {"hello", "oops"})

    # ---- journald ----

    def test_journald_by_a_journal_that_reads_it_back(self):
        inside = ["nsenter", "--mount", "--target", str(self.node.process.pid)]
        subprocess.run(inside + ["sh", "-ec", "for dir in /run/systemd /run/log; do mkdir -p $dir; mount -t tmpfs none "
                                 "$dir; done; mkdir -p /run/systemd/journal /run/log/journal"], check=True, timeout=60)
        with open(os.path.join(self.node.home, "journald.log"), "wb") as log:
            journal = subprocess.Popen(inside + ["/lib/systemd/systemd-journald"], stdout=log, stderr=log)
        self.addCleanup(lambda: (journal.kill(), journal.wait()))
        container = self.run_with("journald", "tag=shop", "labels=team.name", flags=["--label", "team.name=a"])

        def entries():
            done = subprocess.run(inside + ["journalctl", "-D", "/run/log/journal", "-o", "json", "-q",
                                            "CONTAINER_ID_FULL=" + container], capture_output=True, timeout=60,
                                  check=False)
            found = [json.loads(line) for line in done.stdout.splitlines()]
            return len(found) == 2 and {entry["MESSAGE"]: entry for entry in found}

        found = wait_until(entries, "the journal has both lines", 60)
        self.assertEqual({text: entry["PRIORITY"] for text, entry in found.items()}, {"hello": "6", "oops": "3"})
        hello = found["hello"]
        self.assertEqual((hello["CONTAINER_ID"], hello["CONTAINER_TAG"], hello["SYSLOG_IDENTIFIER"], hello["TEAM_NAME"],
                          hello["IMAGE_NAME"]), (container[:12], "shop", "shop", "a", shell_image.NAME))
        self.assertEqual(hello["CONTAINER_NAME"], self.node.docker("inspect", "-f", "{{.Name}}", container)[1:])


if __name__ == "__main__":
    unittest.main()
