"""Plants a distinct marker in each place that can hold a password, and searches what readers, disks, backups and logs
get, before and after an erasure. tests/events/domain/value_fields_test.cpp does the same for every field."""
import base64
import http.client
import io
import json
import os
import re
import socket
import tarfile
import time
import unittest

import certificates
import reader_views
import sealed_backup
import sealed_bytes
import shell_image
from lab import Lab, wait_until

STACK = {"com.docker.stack.namespace": "shop"}
ON_WORKER = ("--constraint", "node.hostname==node2", "--label", "com.docker.stack.namespace=shop")
OF_RUNNING = {"env", "variable", "arg", "label", "containerlabel", "health", "logopt", "output"}
OF_IDLE = {"command", "user", "sysctl", "selinux", "volumelabel", "volumeopt", "mistyped"}
IN_LOG_ONLY = {"program", "runprogram", "refusal", "error", "crash"}
OF_OTHER_OBJECTS = {"nodelabel", "networklabel", "networkopt", "secretlabel"}  # hidden, but no erasure names them
PAYLOADS = {"secret", "login"}  # in no record
ALL = sorted(OF_RUNNING | OF_IDLE | IN_LOG_ONLY | OF_OTHER_OBJECTS | PAYLOADS | {"rotated", "early", "ended", "later"},
             reverse=True)  # "secretlabel" before "secret"


def markers_in(text):
    """The places of all markers; for one that is cut or unknown, the text after it. No random id has the prefix."""
    return set(re.findall("m4_rk_(?=(%s|.{0,80}))" % "|".join(ALL), reader_views.with_claims_decoded(text)))


def markers_in_files(*roots):
    return {place for root in roots for _, data in sealed_bytes.files(root) if b"m4_rk_" in data
            for place in markers_in(data.decode(errors="replace"))}


def printing(place):
    """A script that prints a marker which it does not contain."""
    return "echo m4_$(echo rk_)" + place


CRASHING = (shell_image.NAME, "sh", "-c", printing("crash") + "; exit 3")


class MarkerCase(unittest.TestCase):
    def start(self, *flags_of_worker):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.manager = manager = self.lab.host()
        certificates.make(manager.home, manager.address, alice="/CN=alice", eve="/OU=auditor/CN=eve")
        manager.flags += ["-H", "unix://" + manager.socket, "-H", "tcp://0.0.0.0:2376", "--console", "0.0.0.0:8443",
                          "--catalog-addr", "0.0.0.0:8501"] + certificates.server_flags(manager.home)
        manager.start().docker("swarm", "init", "--advertise-addr", manager.address)
        self.worker = self.lab.host(flags=flags_of_worker).start()
        self.worker.join(manager)
        shell_image.load(manager)

    def create(self, name, *words):
        return self.manager.docker("service", "create", "--detach", "--no-resolve-image", "--name", name,
                                   "--stop-signal", "KILL", *ON_WORKER, *words)

    def log(self):
        return self.manager.http("GET", "/skein/v2/log?from=1", raw=True)[1]

    def logs(self, service):
        return markers_in(self.manager.docker("service", "logs", service))

    def assert_intact(self):
        self.assertIn("the records give the same state", self.manager.skein("log", "verify", "--deep"))
        self.assertIn("equals the live state", self.manager.skein("log", "replay"))


class PlantedMarkersTest(MarkerCase):
    def plant_in_idle_service(self):
        """With a login, and with fields that would keep a task from starting."""
        spec = {"Name": "idle", "Labels": STACK, "Mode": {"Replicated": {"Replicas": 0}}, "TaskTemplate": {
            "ContainerSpec": {
                "Image": shell_image.NAME, "Command": ["m4_rk_command"], "User": "ann:m4_rk_user",
                "Env": ["PASSWORD: m4_rk_mistyped"], "Sysctls": {"net.ipv4.tcp_fastopen_key": "m4_rk_sysctl"},
                "Privileges": {"SELinuxContext": {"User": "m4_rk_selinux"}},
                "Mounts": [{"Type": "volume", "Source": "data", "Target": "/v", "VolumeOptions": {
                    "Labels": {"key": "m4_rk_volumelabel"},
                    "DriverConfig": {"Options": {"device": "m4_rk_volumeopt"}}}}]}}}
        self.login = base64.urlsafe_b64encode(json.dumps({"username": "ann", "password": "m4_rk_login"}).encode())
        connection = http.client.HTTPConnection("localhost", timeout=30)
        self.addCleanup(connection.close)
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.connect(self.manager.socket)
        connection.request("POST", "/v1.44/services/create", json.dumps(spec),
                           {"Content-Type": "application/json", "X-Registry-Auth": self.login})
        answer = connection.getresponse()
        self.assertEqual(answer.status, 201, answer.read())

    def plant(self):
        manager, worker = self.manager, self.worker
        manager.docker("node", "update", "--label-add", "key=m4_rk_nodelabel", "--label-add", "catalog.zone=north",
                       "node2")
        manager.docker("network", "create", "-d", "overlay", "--label", "key=m4_rk_networklabel", "-o",
                       "key=m4_rk_networkopt", "net")
        manager.docker("secret", "create", "--label", "key=m4_rk_secretlabel", "pin", "-", typed="m4_rk_secret")
        self.plant_in_idle_service()
        self.create("app", "--env", "PASSWORD=m4_rk_env", "--env", "SERVICE_DATABASE_URL=db://app:m4_rk_variable@db",
                    "--env", "SERVICE_NAME=app", "--label", "users=ann:m4_rk_label", "--container-label",
                    "key=m4_rk_containerlabel", "--health-cmd", "true m4_rk_health", "--health-interval", "500ms",
                    "--log-driver", "json-file", "--log-opt", "labels=m4_rk_logopt", "--secret", "pin", "-p", "8080:80",
                    shell_image.NAME, "sh", "-c", printing("output") + "; exec sleep 1000 # m4_rk_arg")
        self.create("crash", "--restart-condition", "none", *CRASHING)
        self.create("broken", "--restart-condition", "none", shell_image.NAME, "TOKEN=m4_rk_error", "app")
        container = manager.wait_running("app", 1)[0]["Status"]["ContainerStatus"]["ContainerID"]
        worker.docker("exec", container, "PGPASSWORD=m4_rk_program", "psql", status=None)
        manager.docker("run", "--detach", "--name", "alone", "--network", "none", shell_image.NAME, "sleep", "1000")
        manager.docker("exec", "alone", "PGPASSWORD=m4_rk_runprogram", "psql", status=None)
        manager.docker("service", "update", "--detach", "--label-add", "skein.http.port=m4_rk_refusal", "app", status=1)
        expected = OF_RUNNING - {"output"} | OF_IDLE | IN_LOG_ONLY | OF_OTHER_OBJECTS
        wait_until(lambda: markers_in(self.log()) == expected and '"service-given-up"' in self.log(),
                   lambda: markers_in(self.log()) ^ expected, 90)
        self.assertIn("m4_rk_error", manager.docker("service", "ps", "--no-trunc", "broken"))

    def far(self, port, path, *flags, client=""):
        return self.manager.curl("https://%s:%d%s" % (self.manager.address, port, path),
                                 *certificates.curl_flags(self.manager.home, client), *flags)[1]

    def assert_readers_get_none(self, objects):
        manager, shipped = self.manager, os.path.join(self.manager.home, "shipped")
        token = ("-H", "Authorization: Bearer " + self.token)
        manager.skein("log", "ship", "--once", "--cursor", shipped + ".cursor", shipped)
        with open(shipped, encoding="utf-8") as file:
            got = {"shipped events": file.read()}
        got["auditor"] = "".join(self.far(2376, path, client="eve") for path in (
            "/skein/v2/log", "/skein/v2/log?format=cloudevents"))
        got["console"] = reader_views.all_of_the_console(lambda path: self.far(8443, path, *token), objects)
        got["claims"] = reader_views.with_claims_decoded("".join(
            manager.skein("log", "prove", str(json.loads(line)["index"])) for line in self.log().splitlines()
            if "m4_rk_" in line or "hidden:" in line))
        for reader, text in got.items():
            self.assertRegex(text, "hidden:[0-9a-f]{16}", reader)
            self.assertEqual(markers_in(text), set(), reader)
        catalog = "".join(self.far(8501, "/v1/" + path, *token) for path in ("catalog/nodes", "health/service/app"))
        self.assertIn('"zone":"north"', catalog)
        self.assertEqual(markers_in(catalog), set())
        self.assertEqual(markers_in("".join(node.log() for node in (manager, self.worker, self.idle))), set())
        self.assertEqual(markers_in_files(self.idle.data_root, self.idle.exec_root), set())
        self.assertNotIn(self.login.decode(), "".join(got.values()))

    def unpacked_backup(self, name):
        folder = os.path.join(self.manager.home, name)
        self.manager.skein("backup", folder + ".backup")
        with open(folder + ".backup", "rb") as file:
            self.assertNotIn(b"m4_rk_", file.read())
        with tarfile.open(fileobj=io.BytesIO(sealed_backup.unsealed(folder + ".backup"))) as tar:
            tar.extractall(folder + "/swarm")
        return folder

    def test_markers_reach_no_reader_and_an_erasure_leaves_none(self):
        self.start()
        manager, worker = self.manager, self.worker
        self.idle = self.lab.host().start()
        self.idle.join(manager)
        self.token = manager.skein("access", "create", "bob", "--read-only")
        self.plant()
        objects = [(kind, each["ID" if kind != "network" else "Id"]) for kind in ("service", "task", "node", "network")
                   for each in manager.get("/v1.44/%ss" % kind)]
        self.assert_readers_get_none(objects)
        self.assertLessEqual({"env", "label", "output", "crash", "error"}, markers_in_files(worker.data_root))
        self.assertEqual(markers_in_files(worker.data_root) & (OF_IDLE | OF_OTHER_OBJECTS | PAYLOADS), set())
        self.assertTrue(sealed_bytes.find(self.unpacked_backup("before"), b"m4_rk_error"))

        manager.docker("service", "rm", "app", "crash", "broken", "idle")
        wait_until(lambda: not worker.docker("ps", "-aq") and not manager.get("/v1.44/tasks"), worker.log)
        self.assertEqual(markers_in_files(worker.data_root), {"output", "crash"})
        manager.skein("log", "erase", "--access", "aloen", "--yes", status=1)
        self.assertIn("the log has no access to aloen", manager.stderr)
        worker.kill()
        erase = ("log", "erase", "--stack", "shop", "--access", "alone", "--yes")
        manager.skein(*erase, "--wait", "3s", status=1)
        self.assertIn("Incomplete: node node2 ", manager.stderr)
        worker.start()
        wait_until(lambda: "Erased on 1 manager" in manager.skein(*erase, status=None), lambda: manager.stderr)
        manager.skein(*erase)

        self.assertEqual(markers_in(self.log()), OF_OTHER_OBJECTS)
        self.assertEqual(markers_in_files(worker.data_root, worker.exec_root), set())
        for root in (manager.data_root, self.unpacked_backup("after")):
            for place in sorted(OF_RUNNING | OF_IDLE | IN_LOG_ONLY):
                self.assertEqual(list(sealed_bytes.find(root, b"m4_rk_" + place.encode())), [], place)
        past = reader_views.all_of_the_console(lambda path: self.far(8443, path, client="alice"), objects)
        self.assertLessEqual(markers_in(past), OF_OTHER_OBJECTS)
        self.assert_readers_get_none(objects)
        self.assert_intact()


class ErasedOutputTest(MarkerCase):
    def test_running_and_ended_containers_lose_their_output_once(self):
        self.start()
        manager, worker = self.manager, self.worker
        self.create("web", "--log-driver", "json-file", "--log-opt", "max-size=1k", "--log-opt", "max-file=9",
                    shell_image.NAME, "sh", "-c",
                    printing("rotated") + "; seq 40; " + printing("early") + "; exec sleep 1000")
        self.create("once", "--restart-condition", "none", shell_image.NAME, "sh", "-c", printing("ended"))
        task, = manager.wait_running("web", 1)
        wait_until(lambda: self.logs("web") == {"rotated", "early"} and self.logs("once"), worker.log)
        manager.skein("log", "erase", "--service", "web", "--yes", status=1)
        self.assertIn("the current spec still has all values", manager.stderr)
        manager.skein("log", "erase", "--stack", "shop", "--only-output", "--yes")
        self.assertEqual(markers_in_files(worker.data_root), set())
        worker.docker("exec", task["Status"]["ContainerStatus"]["ContainerID"], "sh", "-c",
                      printing("later") + " > /proc/1/fd/1")
        wait_until(lambda: self.logs("web") == {"later"}, worker.log)
        worker.kill()
        worker.start()
        wait_until(lambda: "m4_rk_later" in manager.docker("service", "logs", "web", status=None), worker.log)
        self.assertEqual(manager.wait_running("web", 1)[0]["ID"], task["ID"])

    def test_events_and_answers_of_health_checks_are_erased_from_the_nodes_memory(self):
        self.start()
        manager, worker = self.manager, self.worker
        self.create("web", "--container-label", "a=m4_rk_containerlabel", "--stop-grace-period", "0s", shell_image.NAME,
                    "sleep", "1000")
        self.create("sick", "--restart-condition", "none", "--stop-grace-period", "0s", "--health-interval", "100ms",
                    "--health-cmd", printing("health") + "; exit 1", shell_image.NAME, "sleep", "1000")
        task, = manager.wait_running("web", 1)
        worker.docker("exec", task["Status"]["ContainerStatus"]["ContainerID"], "echo", "m4_rk_program")
        wait_until(lambda: "Failed" in manager.docker("service", "ps", "sick"), worker.log)

        def shown():
            sick = worker.docker("ps", "-aq", "-f", "name=sick").split()
            return markers_in(worker.docker("events", "--since", "1h", "--until", "%f" % time.time()) +
                              "".join(worker.docker("inspect", "-f", "{{json .State}}", each) for each in sick))
        self.assertEqual(shown(), {"containerlabel", "program", "health"})
        manager.docker("service", "rm", "web")
        wait_until(lambda: not worker.docker("ps", "-aq", "-f", "name=web"), "its container is gone")
        manager.skein("log", "erase", "--service", "web", "--yes")
        manager.skein("log", "erase", "--service", "sick", "--only-output", "--yes")
        self.assertEqual(shown(), set())

    def test_the_status_is_1_while_a_container_has_an_erased_error(self):
        self.start()
        manager = self.manager
        self.create("broken", "--restart-condition", "none", shell_image.NAME, "TOKEN=m4_rk_error")
        wait_until(lambda: "m4_rk_error" in manager.docker("service", "ps", "--no-trunc", "broken"), self.worker.log)
        task = manager.tasks("broken", running=False)[0]["ID"]
        manager.skein("log", "erase", "--task", task, "--yes", status=1)
        self.assertIn("values stay in the containers of 1 ended task", manager.stderr)
        for node in (manager, self.worker):
            node.kill()
            node.start()
        wait_until(lambda: manager.docker("service", "logs", "broken", status=None) == "" and not manager.stderr,
                   lambda: manager.stderr)
        self.assertEqual(manager.tasks("broken", running=False)[0]["Status"]["Err"], "erased")
        self.assert_intact()

    def test_what_a_failed_task_has_printed_expires_with_its_kept_output(self):
        self.start("--output-keep-age", "5s")
        self.create("crash", "--restart-condition", "none", *CRASHING)
        wait_until(lambda: "m4_rk_crash" in self.log(), self.worker.log)
        self.manager.docker("service", "rm", "crash")
        wait_until(lambda: "ErasureFinished" in self.log(), self.manager.log, 60)
        self.assertEqual(list(sealed_bytes.find(self.manager.data_root, b"m4_rk_crash")), [])
        self.assertEqual(markers_in_files(self.worker.data_root), set())
        self.assert_intact()


if __name__ == "__main__":
    unittest.main()
