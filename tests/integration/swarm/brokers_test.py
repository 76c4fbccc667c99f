"""`skein log ship` to the mock cluster of librdkafka, a NATS server with JetStream, and receivers with size limits."""
from __future__ import annotations

import base64
import http.server
import json
import os
import socket
import subprocess
import threading
import unittest
from typing import Any

from lab import Daemon, Lab, binary, wait_until

# Prints its address; after a line on its input, all messages as JSON.
KAFKA = """
import json, sys
from confluent_kafka import Consumer, Producer, TopicPartition
producer = Producer({"test.mock.num.brokers": 1})
broker = next(iter(producer.list_topics(timeout=20).brokers.values()))
address = "%s:%d" % (broker.host, broker.port)
print(address, flush=True)
sys.stdin.readline()
consumer = Consumer({"bootstrap.servers": address, "group.id": "test", "enable.partition.eof": True})
partitions = consumer.list_topics("events", timeout=20).topics["events"].partitions
consumer.assign([TopicPartition("events", number, 0) for number in partitions])
ended = 0
while ended < len(partitions):
    message = consumer.poll(20)
    if message.error():
        ended += 1
        continue
    print(json.dumps([message.key().decode(), dict(message.headers())["position"].decode(), message.value().decode()]))
"""


def free_port() -> int:
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", 0))
        return int(taken.getsockname()[1])


class Nats:
    """The few words of the NATS protocol that a test needs."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=20)
        self.file = self.socket.makefile("rb")
        self.socket.sendall(b"CONNECT {\"verbose\":false}\r\nSUB answers 1\r\n")

    def ask(self, subject: str, question: dict[str, Any]) -> dict[str, Any]:
        text = json.dumps(question).encode()
        self.socket.sendall(b"PUB %s answers %d\r\n%s\r\n" % (subject.encode(), len(text), text))
        while not (line := self.file.readline()).startswith(b"MSG answers"):
            self.assert_open(line)
        answer: dict[str, Any] = json.loads(self.file.read(int(line.split()[-1])))
        return answer

    @staticmethod
    def assert_open(line: bytes) -> None:
        if not line:
            raise ConnectionError("the NATS server has closed the connection")


class BulkApi(http.server.HTTPServer):
    """The action `create` of Elasticsearch's Bulk API, which refuses an id that exists, and large requests."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:  # noqa: N802
            body = self.rfile.read(int(self.headers["Content-Length"]))
            fits = len(body) <= self.server.bytes_max
            answer = json.dumps(self.server.create(body) if fits else {}).encode()
            self.send_response(200 if fits else 413)
            self.send_header("Content-Length", str(len(answer)))
            self.end_headers()
            self.wfile.write(answer)

        def log_message(self, *_: object) -> None:
            pass

    def __init__(self, bytes_max: int) -> None:
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.bytes_max = bytes_max
        self.documents: dict[str, dict[str, Any]] = {}
        self.url = "elasticsearch+http://127.0.0.1:%d" % self.server_port
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def create(self, body: bytes) -> dict[str, Any]:
        lines, items = [json.loads(line) for line in body.splitlines()], []
        for action, document in zip(lines[::2], lines[1::2]):
            name = action["create"]["_id"]
            items.append({"create": {"_id": name, "status": 409 if name in self.documents else 201}})
            del document["@timestamp"]
            self.documents.setdefault(name, document)
        return {"errors": any(item["create"]["status"] != 201 for item in items), "items": items}


class BrokersTest(unittest.TestCase):
    lab: Lab
    node: Daemon
    other: Daemon  # a second cluster, whose log has one event of more than 1.2 MB

    @classmethod
    def setUpClass(cls) -> None:
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.node = cls.lab.daemon().start()
        cls.node.docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        for number in range(5):
            cls.node.create("shipped%d" % number, "--replicas", "0")
            cls.node.docker("service", "update", "-d", "--label-add", "x=y", "shipped%d" % number)
        cls.other = cls.lab.daemon("other").start()
        cls.other.docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        for node in (cls.node, cls.other):  # so that what is shipped equals what root reads
            node.skein("setting", "set", "values.hide", "off")
        container = {"Image": "skein/whoami:1", "Labels": {"v%d" % number: "x" * 4000 for number in range(200)}}
        status, answer = cls.other.http("POST", "/v1.44/services/create", {
            "Name": "large", "Labels": {"l%d" % number: "x" * 4000 for number in range(100)},
            "Mode": {"Replicated": {"Replicas": 0}}, "TaskTemplate": {"ContainerSpec": container}})
        assert status == 201, answer
        cls.other.create("after-large", "--replicas", "0")

    def begin(self, *command: str) -> subprocess.Popen[str]:
        server = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                                  stderr=subprocess.DEVNULL)
        self.addCleanup(server.communicate)
        self.addCleanup(server.kill)
        return server

    def cursor(self, node: Daemon) -> str:
        return os.path.join(node.home, "cursor-" + self.id().rsplit(".", 1)[-1])

    def ship(self, destination: str, *flags: str, node: Daemon | None = None) -> subprocess.CompletedProcess[str]:
        node = node or self.node
        environment = dict(os.environ, SKEIN_HOST="unix://%s/control.sock" % node.exec_root)
        command = [binary("skein"), "log", "ship", destination, "--once", "--cursor", self.cursor(node), *flags]
        return subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60, check=False)

    def lines(self, node: Daemon | None = None) -> list[dict[str, Any]]:
        _, text = (node or self.node).http("GET", "/skein/v2/log", raw=True)
        return [json.loads(line) for line in text.splitlines()]

    def ship_both(self, destination: str, *flags: str) -> list[dict[str, Any]]:
        """Ships the logs of both clusters. -> the lines that must have arrived, the large one without its details"""
        wanted = self.lines() + self.lines(self.other)
        for node in (self.node, self.other):
            done = self.ship(destination, *flags, node=node)
            self.assertEqual(done.returncode, 0, done.stderr)
        large, = [line for line in wanted if len(json.dumps(line)) > 1200000]
        self.assertIn("Event %s has" % large["position"], done.stderr)
        large.update(event={}, omitted_bytes=len(json.dumps(large, separators=(",", ":"))))
        return wanted

    def assert_each_once(self, wanted: list[dict[str, Any]], arrived: list[dict[str, Any]]) -> None:
        self.assertEqual([line["position"] for line in wanted if arrived.count(line) != 1], [])

    def test_an_index_has_the_events_of_two_clusters(self) -> None:
        index = BulkApi(bytes_max=8000)  # less than a batch of small events
        self.addCleanup(index.server_close)
        self.addCleanup(index.shutdown)
        self.ship_both(index.url)
        for node in (self.node, self.other):
            os.remove(self.cursor(node))
        self.assert_each_once(self.ship_both(index.url), list(index.documents.values()))

    def test_nats_has_the_events_of_two_clusters(self) -> None:
        for limits in ({}, {"max_msg_size": 100000}):  # the limit of the server, and that of the stream
            with self.subTest(limits):
                nats, url = self.nats_stream(limits, "max_payload: 8MB" if limits else "")
                wanted = self.ship_both(url)
                count = nats.ask("$JS.API.STREAM.INFO.EVENTS", {})["state"]["messages"]
                self.assert_each_once(wanted, [self.stored(nats, number + 1) for number in range(count)])
                for node in (self.node, self.other):
                    os.remove(self.cursor(node))

    def test_kafka_gets_the_events_after_a_large_one(self) -> None:
        server = self.begin("/usr/bin/python3", "-c", KAFKA)
        assert server.stdin and server.stdout
        wanted = self.ship_both("kafka://" + server.stdout.readline().strip() + "/events")
        server.stdin.write("\n")
        server.stdin.flush()
        self.assert_each_once(wanted, [json.loads(json.loads(line)[2]) for line in server.stdout])

    def test_syslog_by_udp_gets_the_events_after_a_large_one(self) -> None:
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as receiver:
            receiver.bind(("127.0.0.1", 0))
            receiver.settimeout(20)
            url = "syslog+udp://127.0.0.1:%d" % receiver.getsockname()[1]
            lines = self.ship_both(url, "--filter", "type=ServiceCreated")  # few enough for the socket's buffer
            wanted = [line for line in lines if line["type"] == "ServiceCreated"]
            self.assertEqual([json.loads(receiver.recv(65536).split(b" - - - ", 1)[1]) for _ in wanted], wanted)

    def test_syslog_by_tcp_reports_a_receiver_that_has_ended_without_reading(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as receiver:
            receiver.settimeout(20)
            command = [binary("skein"), "-H", "unix://%s/control.sock" % self.node.exec_root, "log", "ship",
                       "syslog+tcp://127.0.0.1:%d" % receiver.getsockname()[1], "--cursor", self.cursor(self.node),
                       "--filter", "type=NetworkCreated"]
            shipper = self.begin("sh", "-c", 'exec "$@" 2>&1', "-", *command)
            with receiver.accept()[0]:
                wait_until(lambda: os.path.exists(self.cursor(self.node)), "the first events are sent")
            self.node.docker("network", "create", "-d", "overlay", "unread")
            receiver.accept()[0].close()
            shipper.kill()
            assert shipper.stdout
            self.assertIn("events that it had not read may be lost", shipper.stdout.read())

    def test_a_cursor_of_version_0_2_is_continued(self) -> None:
        lines, path = self.lines(), self.node.home + "/continued.json"
        with open(self.cursor(self.node), "w", encoding="utf-8") as file:
            json.dump({"position": lines[4]["position"], "record": lines[4]["index"], "digest": lines[4]["digest"]},
                      file)
        self.assertEqual(self.ship(path).returncode, 0)
        with open(path, encoding="utf-8") as file:
            self.assertEqual([json.loads(line) for line in file][:len(lines) - 5], lines[5:])

    def test_a_long_line_that_was_written_in_part_is_removed_from_a_file(self) -> None:
        lines, path = self.lines(), self.node.home + "/torn.json"
        with open(path, "w", encoding="utf-8") as file:
            file.write(json.dumps(lines[0]) + '\n{"schema":2,"event":"' + "x" * 5000000)
        self.assertEqual(self.ship(path).returncode, 0)
        with open(path, encoding="utf-8") as file:
            self.assertEqual([json.loads(line) for line in file][:len(lines)], lines)

    def test_kafka_has_every_event_in_the_order_of_its_object(self) -> None:
        server = self.begin("/usr/bin/python3", "-c", KAFKA)
        assert server.stdin and server.stdout
        address = server.stdout.readline().strip()
        done = self.ship("kafka://" + address + "/events")
        self.assertEqual(done.returncode, 0, done.stderr)
        server.stdin.write("\n")
        server.stdin.flush()
        messages = [json.loads(line) for line in server.stdout]
        shipped = {position: json.loads(text) for _, position, text in messages}
        wanted = {line["position"]: line for line in self.lines()}
        self.assertGreater(len(shipped), 5)
        self.assertEqual(shipped, {position: wanted[position] for position in shipped})
        self.assertLessEqual(set(list(wanted)[:len(shipped)]), set(shipped), "there is no gap")
        last: dict[str, tuple[int, ...]] = {}
        for key, position, _ in messages:
            place = tuple(map(int, position.split(".")))
            self.assertGreater(place, last.get(key, (0,)))
            last[key] = place

    def nats_stream(self, limits: dict[str, int], settings: str = "") -> tuple[Nats, str]:
        """Starts a server with the stream EVENTS. -> a client, and the destination"""
        port = free_port()
        store = "%s/nats%d" % (self.node.home, port)
        with open(store + ".conf", "w", encoding="utf-8") as file:
            file.write("listen: 127.0.0.1:%d\n%s\n" % (port, settings))
        self.begin("nats-server", "-c", store + ".conf", "-js", "-sd", store)
        nats = wait_until(lambda: self.connected(port), "the NATS server")
        created = nats.ask("$JS.API.STREAM.CREATE.EVENTS", {"name": "EVENTS", "subjects": ["cluster.*"], **limits})
        self.assertNotIn("error", created)
        return nats, "nats://127.0.0.1:%d/cluster.events" % port

    @staticmethod
    def stored(nats: Nats, number: int) -> Any:
        message = nats.ask("$JS.API.STREAM.MSG.GET.EVENTS", {"seq": number})["message"]
        return json.loads(base64.b64decode(message["data"]))

    def test_a_stream_of_nats_has_every_event_once(self) -> None:
        nats, url = self.nats_stream({})
        done = self.ship(url)
        self.assertEqual(done.returncode, 0, done.stderr)
        os.remove(self.cursor(self.node))
        done = self.ship(url)  # all of them again, and the server drops what it has
        self.assertEqual(done.returncode, 0, done.stderr)
        state = nats.ask("$JS.API.STREAM.INFO.EVENTS", {})["state"]
        wanted = self.lines()
        self.assertTrue(5 < state["messages"] <= len(wanted), state)
        for number in (1, state["messages"]):
            self.assertEqual(self.stored(nats, number), wanted[number - 1])

    def test_each_subject_of_a_stream_gets_its_events(self) -> None:
        nats, url = self.nats_stream({})
        for destination in (url, url + "2"):
            done = self.ship(destination, "--filter", "type=ServiceCreated")
            self.assertEqual(done.returncode, 0, done.stderr)
            os.remove(self.cursor(self.node))
        state = nats.ask("$JS.API.STREAM.INFO.EVENTS", {"subjects_filter": ">"})["state"]
        self.assertEqual(state["subjects"], {"cluster.events": 5, "cluster.events2": 5})

    @staticmethod
    def connected(port: int) -> Nats | None:
        try:
            return Nats(port)
        except ConnectionError:
            return None

    def test_wrong_destinations_and_settings_are_refused(self) -> None:
        config = self.node.home + "/client"
        with open(config, "w", encoding="utf-8") as file:
            file.write("# comment\r\nno.such.setting = secret\r\n")
        for destination, flags, why in (("kafka://127.0.0.1:1", (), "give kafka://"),
                                        ("kafka://127.0.0.1:1/x", ("--client-config", config), "no.such.setting"),
                                        ("nats://127.0.0.1:1/x", ("--client-config", config), "no.such.setting"),
                                        ("nats://127.0.0.1:1", (), "give nats://")):
            done = self.ship(destination, *flags)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(why, done.stderr)
            self.assertNotIn("secret", done.stderr)


if __name__ == "__main__":
    unittest.main()
