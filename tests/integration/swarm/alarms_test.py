"""The cluster sends its own alarms: to each type of receiver, once, and through failures of receivers and leaders."""
import json
import time
import unittest

import shell_image
from lab import Lab, wait_until
from receivers import KEY, Receivers
from route_lab import Client, route_labels


class AlarmCase(unittest.TestCase):
    def begin(self, managers=1, workers=0):
        self.lab = self.enterContext(Lab())
        self.nodes = self.lab.swarm(managers, workers)
        self.node = self.nodes[0]
        for node in self.nodes:
            shell_image.load(node)
        self.to = Receivers(self, self.lab)

    def add(self, kind, address, *flags, status=0):
        return self.node.skein("alarm", "add", kind, *flags, typed=address + "\n", status=status)

    def create(self, name, script, *flags):
        self.node.docker("service", "create", "-d", "--no-resolve-image", "--name", name, "--stop-grace-period", "0s",
                         *flags, shell_image.NAME, "sh", "-c", script)

    def status(self):
        return self.node.skein("status", status=None)

    def alarm(self, name, state="began", words=""):
        def found():
            return [one for one in self.to.alarms() if one["name"] == name and one["state"] == state
                    and words in one["text"]]
        return wait_until(found, lambda: "%s %s in %s\n%s" % (name, state, self.to.alarms(), self.status()), 90)[0]


class ReceiversTest(AlarmCase):
    def test_each_type_gets_the_beginning_and_the_end_once(self):
        self.begin()
        to = self.to
        for kind, address in (("webhook", to.url("/hook")), ("slack", to.url("/T0/hush-slack")),
                              ("ntfy", to.url("/topic").replace("//", "//ana:hush@")),
                              ("pagerduty", KEY + " " + to.url("/v2/enqueue")), ("heartbeat", to.url("/beat")),
                              ("alertmanager", to.alertmanager()), ("mail", "smtp://" + to.mail_server())):
            self.assertEqual(self.add(kind, address, "--cluster-name", "shop"), kind)
        self.create("api", "exit 3")
        began = self.alarm("api")
        self.assertRegex(began["text"], r"^\[shop\] critical: service api: 0 of 1 tasks run.*non-zero exit \(3\)")
        wait_until(lambda: to.documents("/from-alertmanager") and to.mails(), "Alertmanager and the mail server")
        self.node.stop()
        self.node.start()
        self.node.docker("service", "rm", "api")
        self.assertEqual(self.alarm("api", "ended")["id"], began["id"])
        wait_until(lambda: len(to.documents("/from-alertmanager")) == len(to.mails()) == 2, "the ends")
        self.assertEqual([one["state"] for one in to.alarms()], ["began", "ended"])
        self.assertEqual([one["status"] for one in to.documents("/from-alertmanager")], ["firing", "resolved"])
        self.assertEqual([one["text"] for one in to.documents("/T0/hush-slack")][0], began["text"])
        events = to.documents("/v2/enqueue")
        self.assertEqual([(one["event_action"], one["routing_key"], one["dedup_key"]) for one in events],
                         [("trigger", KEY, began["id"]), ("resolve", KEY, began["id"])])
        self.assertLessEqual({"summary", "source", "severity"}, set(events[0]["payload"]))
        self.assertEqual([(head["Priority"], head["Authorization"]) for head, _ in to.got("/topic")],
                         [("urgent", "Basic YW5hOmh1c2g="), ("default", "Basic YW5hOmh1c2g=")])
        (mail,) = [one for one in to.mails() if "critical" in one["Subject"]]
        self.assertEqual((mail.get_content().strip(), mail["X-RcptTo"]),
                         (began["text"], "ops@shop.test, dev+ops@shop.test"))
        self.assertTrue(to.got("/beat"))
        self.assertEqual(self.node.skein("alarm", "test").count("has taken the test"), 7)
        self.assertNotIn("hush", self.node.log() + self.node.skein("log", "tail", "--format", "json"))
        self.node.skein("alarm", "rm", "slack", "ntfy")
        self.assertNotIn("alarm-slack", self.node.docker("secret", "ls"))

    def test_a_mail_server_gets_the_login_only_if_its_certificate_is_trusted(self):
        self.lab = self.enterContext(Lab())
        self.to = Receivers(self, self.lab)
        address, root = self.to.mail_server_with_login("ana", "p@ss")
        self.node = self.lab.host().start()
        self.node.docker("swarm", "init", "--advertise-addr", self.node.address)
        self.add("mail", "smtp://ana:p%40ss@" + address)
        self.node.skein("alarm", "test", status=1)
        self.assertIn("certificate", self.node.stderr)
        self.node.stop()
        self.node.wrapper = ["unshare", "--mount", "sh", "-c",
                             'mount --bind "$0" /etc/ssl/certs/ca-certificates.crt && exec "$@"', root]
        self.node.start()
        wait_until(lambda: "has taken the test" in self.node.skein("alarm", "test", status=None),
                   lambda: self.node.stderr)
        self.assertTrue(self.to.mails())

    def test_mistakes_and_a_receiver_that_fails_are_named_without_the_address(self):
        self.begin()
        for kind, address, words in (("slack", "hooks.test/hush", "https://"), ("pagerduty", "hush", "32 characters"),
                                     ("mail", "smtp://ana:hush@mail.test?to=a@b.test", "from=")):
            self.add(kind, address, status=1)
            self.assertIn(words, self.node.stderr)
            self.assertNotIn("hush", self.node.stderr)
        self.assertEqual(self.node.docker("secret", "ls", "-q"), "")
        self.add("mail", "smtp://ana:hush@" + self.to.mail_server())
        self.node.skein("alarm", "test", "mail", status=1)
        self.assertIn("no TLS", self.node.stderr)
        self.node.docker("secret", "rm", "alarm-mail")
        wait_until(lambda: "the secret alarm-mail does not exist" in self.status(), self.status)
        self.node.skein("alarm", "rm", "mail")
        self.add("webhook", self.to.url("/hook"))
        self.add("webhook", self.to.url("/hush").replace("8000", "8001"), "--name", "chat")
        self.node.skein("alarm", "silence", "1h", "quiet")
        self.assertIn("no node, stack, service or volume is named quiet", self.node.stderr)
        for name in ("quiet", "api"):
            self.create(name, "exit 3")
        self.alarm("cluster", words="alarms do not reach chat")
        self.assertNotIn("hush", self.status() + self.node.skein("alarm", "ls") + self.node.log())
        self.node.skein("secret", "update", "alarm-chat", "-", typed=self.to.url("/mended"))
        wait_until(lambda: "api" in [one["name"] for one in self.to.alarms("/mended")], self.status)
        self.assertNotIn("quiet", [one["name"] for one in self.to.alarms()])
        self.node.skein("alarm", "silence", "off", "quiet")
        self.alarm("quiet")


class OutagesTest(AlarmCase):
    def test_outages_arrive_once_with_their_cause_also_if_the_leader_dies(self):
        self.begin(managers=3)
        self.add("webhook", self.to.url("/hook"), "--only-critical")
        self.create("db", "sleep 999", "--constraint", "node.hostname==node1")
        self.create("shop", "mkdir -p /w/cgi-bin; cd /w/cgi-bin; printf '#!/bin/sh\\necho Status: 500; echo' >index.cgi"
                    "; chmod +x *; exec httpd -f -h /w", "--constraint", "node.hostname==node2",
                    *route_labels(host="shop.test", port=80, https="off"))
        self.node.wait_running("db", 1)
        client = Client(self.to.netns)
        client.wait_for(self.nodes[1], "shop.test", status=500)
        began = time.monotonic()
        elsewhere = ("--constraint", "node.hostname!=node1")
        self.create("crashes", "exit 3", *elsewhere)
        self.create("quits", "exit 4", "--restart-condition", "none", *elsewhere)
        self.create("sick", "sleep 999", "--health-cmd", "echo no db; false", "--health-interval", "100ms", *elsewhere)
        self.create("nowhere", "sleep 999", "--constraint", "node.labels.gpu==yes")
        self.create("missing", "", "--entrypoint", "/missing", *elsewhere)
        self.create("hungry", "tail /dev/zero", "--limit-memory", "8M", *elsewhere)
        self.node.docker("service", "create", "-d", "--no-resolve-image", "--name", "imageless", *elsewhere,
                         "127.0.0.1:1/none:1")
        self.create("dataless", "sleep 999", "--mount", "type=cluster,src=none,dst=/d")
        wait_until(lambda: client.ask(self.nodes[1], "shop.test") and "shop" in json.dumps(self.to.alarms()),
                   self.status, 60)
        causes = {"shop": "requests have failed", "crashes": "exit (3)", "quits": "exit (4)", "sick": "health",
                  "nowhere": "no suitable node", "missing": "0 of 1 tasks run", "hungry": "137",
                  "imageless": "0 of 1 tasks run", "dataless": "there is no volume none"}
        seconds = {name: self.alarm(name, words=words)["arrived"] - began for name, words in causes.items()}
        for task in self.node.tasks("sick", running=False):
            if task["Status"]["State"] == "failed":
                self.assertIn("health check: no db", self.node.skein("why", task["ID"]))
        self.assertIn("Leader", self.node.nodes()["node1"])
        began = time.monotonic()
        self.lab.cut(self.node)
        self.node.power_off()
        self.node = self.nodes[1]
        seconds["leader"] = self.alarm("node1")["arrived"] - began
        wait_until(lambda: [one for one in self.to.alarms() if one["name"] == "node1" and "service db" in one["text"]],
                   self.to.alarms, 90)
        print("seconds until each alarm:", {name: round(value, 1) for name, value in seconds.items()})
        self.assertCountEqual([one["name"] for one in self.to.alarms() if one["state"] == "began"], [*causes, "node1"])

    def test_a_failover_that_loses_writes_is_a_problem_until_it_is_acknowledged(self):
        self.begin(managers=1, workers=2)
        self.node.docker("swarm", "update", "--dispatcher-heartbeat", "2s")
        self.add("webhook", self.to.url("/hook"))
        self.create("db", "while :; do date >>/d/table; sleep 1; done", "--constraint", "node.role==worker", "--mount",
                    "src=rows,dst=/d,volume-driver=skein,volume-opt=max-loss=5m,volume-opt=size=256M")

        def volume():
            return self.node.http("GET", "/v1.44/volumes/rows")[1].get("Status", {})
        wait_until(lambda: any(copy["Standby"] for copy in volume().get("Copies") or []), volume, 90)
        (owner,) = [node for node in self.nodes if node.name == volume()["Owner"]]
        self.lab.cut(owner)
        owner.power_off()
        self.alarm("rows", words="are lost after a failover")
        self.assertRegex(self.node.skein("why", "volume", "rows"),
                         r"^volume rows is on node. because it failed over .*after %s went down; "
                         r"what was written after .* was lost.*used by db\.\nProblem of rows" % owner.name)
        self.node.stop()
        self.node.start()
        self.node.skein("alarm", "ack", "db", status=1)
        wait_until(lambda: "skein alarm ack rows" in self.status(), self.status)
        self.node.skein("alarm", "ack", "rows")
        self.assertNotIn("are lost", self.status())
        self.alarm("rows", "ended", "are lost")


if __name__ == "__main__":
    unittest.main()
