"""`skein status` explains broken services; their problems are logged once, and reach a webhook."""
import datetime
import http.server
import json
import os
import threading
import unittest

import shell_image
from lab import Lab, wait_until

BROKEN = {("loop", "service-crash-loop"), ("quitter", "service-given-up"), ("nowhere", "service-unplaceable"),
          ("sick", "service-unhealthy"), ("backup", "job-failed"), ("paused", "update-paused"),
          ("undone", "update-rolled-back")}


class Webhook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.server.events += [json.loads(line) for line in body.splitlines()]
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


class ProblemsTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.node = self.lab.daemon(flags=["--metrics-addr", "127.0.0.1:9323"]).start().swarm()
        shell_image.load(self.node)
        self.hook = http.server.HTTPServer(("127.0.0.1", 0), Webhook)
        self.hook.events = []
        threading.Thread(target=self.hook.serve_forever, daemon=True).start()
        self.addCleanup(lambda: (self.hook.shutdown(), self.hook.server_close()))

    def create(self, name, script, *flags):
        self.node.docker("service", "create", "-d", "--no-resolve-image", "--name", name, "--stop-grace-period", "0s",
                         *flags, shell_image.NAME, "sh", "-c", script)

    def status(self, *flags):
        rows = map(json.loads, self.node.skein("status", "--format", "json", *flags, status=None).splitlines())
        return {(row["Name"], row["Code"]): row for row in rows if row["Kind"] == "service"}

    def alarms(self, kind):
        """The problems of `BROKEN` that the webhook has got so far. On a slow machine, others may precede them."""
        self.node.skein("log", "ship", "--once", "--cursor", os.path.join(self.node.home, "cursor"), "--filter",
                        "type=Problem*", "http://127.0.0.1:%d/alarm" % self.hook.server_port)
        problems = [each["event"]["problem"] for each in self.hook.events if each["type"] == kind]
        return [key for key in ((each["name"], each["code"]) for each in problems) if key in BROKEN]

    def break_services(self):
        self.create("loop", "exit 3", "--restart-delay", "2s")
        self.create("quitter", "exit 4", "--restart-condition", "none")
        self.create("nowhere", "sleep 999", "--constraint", "node.labels.gpu==yes")
        self.create("sick", "sleep 999", "--health-cmd", "false", "--health-interval", "200ms", "--health-retries",
                    "1", "--restart-delay", "10s")
        self.create("backup", "exit 5", "--mode", "replicated-job", "--restart-condition", "none")
        for name, action in (("paused", "pause"), ("undone", "rollback")):
            self.create(name, "sleep 999", "--update-failure-action", action, "--update-order", "start-first")
            self.node.wait_running(name, 1)
            self.node.docker("service", "update", "-d", "--entrypoint", "/missing", name)

    def test_a_paused_update_keeps_its_cause_while_its_task_is_restarted(self):
        self.create("web", "sleep 999", "--restart-delay", "100ms")
        self.node.wait_running("web", 1)
        self.node.docker("service", "update", "-d", "--args", "sh -c 'exit 3'", "web")
        wait_until(lambda: ("web", "service-crash-loop") in self.status(), self.status)
        self.assertIn("non-zero exit (3)", self.status()["web", "update-paused"]["Why"])

    def test_problems_are_explained_logged_once_and_shipped(self):
        self.create("web", "sleep 999", "--replicas", "2", "--update-monitor", "100ms")
        self.create("migration", "exit 0", "--restart-condition", "none")
        self.assertEqual(self.node.skein("status"), "No problems.")
        self.node.wait_running("web", 2)
        self.node.docker("service", "update", "-d", "--force", "web")
        wait_until(lambda: self.node.skein("status") == "No problems." and
                   self.node.get("/services/web").get("UpdateStatus", {}).get("State") == "completed", "the rollout")
        well = str(self.node.get("/skein/v1/status")["Index"])

        self.break_services()
        found = wait_until(lambda: (lambda now: set(now) == BROKEN and now)(self.status()), self.status, 90)
        first_seen = datetime.datetime.now(datetime.UTC).isoformat()
        for key, why in ((("loop", "service-crash-loop"), "non-zero exit (3)"),
                         (("quitter", "service-given-up"), "non-zero exit (4)"),
                         (("nowhere", "service-unplaceable"), "no suitable node"),
                         (("sick", "service-unhealthy"), "unhealthy"), (("backup", "job-failed"), "non-zero exit (5)"),
                         (("paused", "update-paused"), "/missing"), (("undone", "update-rolled-back"), "/missing")):
            self.assertIn(why, found[key]["Why"])
        self.assertRegex(self.node.skein("status", status=1), r"\ncritical +service +quitter .* 0 of 1 tasks run; ")

        wait_until(lambda: set(self.alarms("ProblemBegan")) == BROKEN, lambda: self.hook.events, 120)
        broken = str(self.node.get("/skein/v1/status")["Index"])
        self.node.stop()
        self.node.start()
        after = wait_until(lambda: (lambda now: set(now) >= BROKEN and now)(self.status()), self.status)
        self.assertEqual([after[key]["Since"] for key in BROKEN], [found[key]["Since"] for key in BROKEN])

        self.node.docker("service", "rm", "loop", "quitter", "sick", "backup", "paused")
        self.node.docker("node", "update", "--label-add", "gpu=yes", self.node.docker("node", "ls", "-q"))
        self.node.docker("service", "update", "-d", "--env-add", "MENDED=1", "undone")
        wait_until(lambda: set(self.alarms("ProblemEnded")) == BROKEN, lambda: self.hook.events, 120)
        self.assertCountEqual(self.alarms("ProblemBegan"), BROKEN)
        self.assertEqual(self.status(), {})
        self.assertGreaterEqual(set(self.status("--at", broken)), BROKEN)
        self.assertGreaterEqual(set(self.status("--at", first_seen)), BROKEN, "they were not logged yet")
        self.assertEqual(self.node.skein("status", "--at", well), "No problems.")
        self.assertIn("service quitter: 0 of 1 tasks run", self.node.skein("log", "tail", "--filter", "type=Problem*"))

    def test_all_services_are_judged_and_counted_when_their_tasks_take_several_reads(self):
        def pending(count):
            line = 'swarm_manager_tasks_total{state="pending"} %d\n' % count
            return line in self.node.curl("http://127.0.0.1:9323/metrics")[1]
        for name in "abc":
            self.create(name, "sleep 999", "--constraint", "node.labels.gpu==yes", "--replicas", "5000")
        wait_until(lambda: pending(15000), "all tasks are counted", 120)
        expected = {(name, "service-unplaceable") for name in "abc"}
        wait_until(lambda: set(self.status()) == expected, self.status, 60)
        self.node.stop()
        self.node.start()  # a new leader reads all services in its first round
        wait_until(lambda: set(self.status()) == expected, self.status, 60)


if __name__ == "__main__":
    unittest.main()
