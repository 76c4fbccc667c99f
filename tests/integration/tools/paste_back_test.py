"""What `skein log` prints can be typed again; filters find accesses; --at everywhere; reports; commands from C++."""
import csv
import io
import json
import os
import re
import subprocess
import unittest

from lab import REPOSITORY, Lab, binary, wait_until

STACK = """version: "3.8"
services:
  web: {image: "skein/whoami:1", secrets: [key], configs: [page]}
secrets:
  key: {file: ./text}
configs:
  page: {file: ./text}
"""
REASON = '=HYPERLINK("x", "a,b");@1'


class PasteBackTest(unittest.TestCase):
    """One history, which all tests read: a stack is deployed, entered, changed and removed."""

    @classmethod
    def setUpClass(cls):
        lab = Lab()
        cls.addClassCleanup(lab.clean)
        cls.node = node = lab.daemon("paste", ["--hostname", "one"]).start().swarm()
        node.skein("setting", "set", "secrets.keep", "off")
        for name, text in (("shop.yaml", STACK), ("text", "hello")):
            with open(os.path.join(node.home, name), "w", encoding="utf-8") as file:
                file.write(text)
        node.skein("access", "create", "--read-only", "eve")
        node.docker("config", "create", "kept", node.home + "/text")
        node.docker("stack", "deploy", "--resolve-image", "never", "-c", node.home + "/shop.yaml", "shop")
        cls.task = node.wait_running("shop_web", 1)[0]
        node.skein("tag", "deployed")
        node.docker("exec", cls.task["Status"]["ContainerStatus"]["ContainerID"], "/whoami", "--help", status=None)
        node.docker("secret", "rm", "shop_key", status=1)
        wait_until(lambda: "secret rm" in node.skein("log", "tail"), "the refusal is logged")
        node.skein("--reason", REASON, "service", "update", "--detach", "--env-add", "PASSWORD=hunter2", "shop_web")
        node.docker("stack", "rm", "shop")
        node.skein("access", "rm", "eve")
        node.docker("config", "create", "gone", node.home + "/text")  # after the tag, which would keep its data
        cls.with_gone = node.skein("log", "tail", "-n", "1").split()[0]
        node.docker("config", "rm", "gone")

    def tail(self, *filters, flags=()):
        return self.node.skein("log", "tail", *flags, *["--filter=" + each for each in filters])

    def report(self, *flags):
        return [json.loads(line) for line in self.node.skein("log", "report", "--format", "json", *flags).splitlines()]

    def test_every_part_of_a_line_finds_that_line(self):
        line = self.tail("type=ConfigCreated").splitlines()[0]
        index, time, person, via, short_id = re.match(
            r" *(\d+)  (\S+ \S+)  (.*) via (.*?) +ConfigCreated +(\w{12})", line).groups()
        command = json.loads(self.tail("type=ConfigCreated", flags=["--format", "json-v2"]).splitlines()[0])["command"]
        command = command[:12]
        for typed in ("principal=" + person, "principal=root", "via=" + via, "via=docker-client", "command=" + command,
                      "id=" + short_id, "object=" + short_id, "object=kept", "kind=createconfig"):
            self.assertIn(line.strip(), self.tail(typed), typed)
            self.assertIn('"index":%s,' % index, self.tail(typed, flags=["--format", "json-v2"]), typed)
        for typed in (time, time[5:19] + "Z"):  # the second is the form for a terminal
            self.assertIn("kept", self.node.skein("config", "ls", "--at", typed))
            self.assertIn(line.strip(), self.tail(flags=["--from", typed, "--until", typed]))
            self.assertIn('"index":%s,' % index, self.tail(flags=["--from", typed, "--to", typed, "--format=json-v2"]))
        self.assertEqual(json.loads(self.node.skein("log", "show", command))["index"], int(index))
        self.assertIn("TaskObserved", self.tail("principal=one"))

    def test_service_and_node_include_accesses(self):
        for typed in ("service=shop_web", "node=one", "stack=shop", "secret=shop_key"):
            self.assertIn("container exec shop_web.1", self.tail(typed, "type=AccessLogged"), typed)
            _, text = self.node.http("GET", "/skein/v2/log?filter=type=AccessLogged&filter=" + typed, raw=True)
            self.assertIn("container exec", text, typed)

    def test_a_filter_that_matches_nothing_is_refused_but_streams_stay_lenient(self):
        for typed, advice in (("principal=rooot", '"root"'), ("via=docker", '"docker-client"'), ("node=onr", '"one"'),
                              ("object=kepd", '"kept"'), ("aggregate=servce", '"service"'), ("id=kept", "object="),
                              ("command=zz", "first 4"), ("service=nobody", "service=nobody")):
            self.node.skein("log", "tail", "--filter", typed, status=125)
            self.assertIn(advice, self.node.stderr)
            self.assertEqual(self.node.http("GET", "/skein/v2/log?filter=" + typed, raw=True), (200, ""))
            self.assertEqual(self.node.http("GET", "/skein/v2/log?strict=1&filter=" + typed)[0], 400)
        self.assertEqual(self.tail("service=shop_web", "type=NodeJoined"), "")
        follower = "/skein/v2/log?strict=1&follow=1&to=1&filter=service=later"
        self.assertEqual(self.node.http("GET", follower, raw=True), (200, ""))

    def test_every_list_and_inspect_takes_a_moment(self):
        for words, shown in (("stack ls", "shop"), ("stack services shop", "1/1"), ("stack ps shop", "Running"),
                             ("access ls", "eve"), ("secret ls", "shop_key"), ("inspect shop_web", "whoami"),
                             ("inspect shop_default", "overlay"), ("inspect shop_key", "shop_key"),
                             ("inspect " + self.task["ID"][:12], "running")):
            self.assertIn(shown, self.node.skein(*words.split(), "--at", "deployed"), words)
        self.assertIn("deployed", self.node.skein("tag", "ls", "--at", "now"))
        self.assertNotIn("deployed", self.node.skein("tag", "ls", "--at", "deployed"))
        self.assertIn("volumes.wait", self.node.skein("setting", "ls", "--at", "deployed"))
        self.assertNotIn("shop", self.node.skein("stack", "ls", "--at", "now"))
        self.assertNotIn("eve", self.node.skein("access", "ls", "--at", "now"))
        for words in (["inspect"], ["config", "inspect"]):
            kept, gone = json.loads(self.node.skein(*words, "--at", self.with_gone, "kept", "gone"))
            self.assertEqual((kept["Spec"]["Data"], gone["Spec"].get("Data")), ("aGVsbG8=", None))
            self.assertIn("gone had then has been destroyed", self.node.stderr)
        self.node.skein("inspect", "--at", "deployed", "skein/whoami:1", status=1)
        self.assertIn("not in the event log", self.node.stderr)
        self.node.skein("volume", "ls", "--at", "1")
        self.assertIn("Plain volumes are not listed", self.node.stderr)
        for words in ("ps", "images", "container inspect x", "image inspect x"):
            self.node.skein(*words.split(), "--at", "1", status=125)
            self.assertIn("not the containers, images and volumes of a node", self.node.stderr)
        self.node.skein("why", "x", "--at", status=125)
        self.node.skein("stack", "ls", "--at", "deploid", status=125)
        self.assertIn('did you mean "deployed"?', self.node.stderr)
        self.assertNotIn("ServiceCreated", self.tail(flags=["--from", "deployed", "--filter", "service=shop_web"]))
        self.assertIn("ServiceCreated", self.node.http("GET", "/skein/v2/log?to=deployed", raw=True)[1])

    def test_the_report_of_a_secret_has_all_who_could_get_it(self):
        rows = self.report("--secret", "shop_key")
        self.assertEqual([(row["Action"], row["Result"]) for row in rows if row["Action"] != "container exec"], [
            ("secret create", "done"), ("service create", "done"), ("secret rm", "refused"), ("service update", "done"),
            ("service rm", "done"), ("secret rm", "done")])
        self.assertIn("shop_web.1." + self.task["ID"], [row["Object"] for row in rows])
        self.assertEqual({(row["Person"], row["Node"]) for row in rows}, {("root", "one")})
        self.assertEqual([row["Object"] for row in rows if row["Action"] == "secret rm"], ["shop_key"] * 2)
        update = next(row for row in rows if row["Action"] == "service update")
        self.assertIn("PASSWORD", update["Details"])
        self.assertNotIn("hunter2", json.dumps(self.report()))
        self.assertEqual(self.report("--person", "root", "--from", update["Time"], "--to", update["Time"]), [update])
        self.assertIn("network create", [row["Action"] for row in self.report("--stack", "shop")])
        self.node.skein("log", "report", "--person", "nobody-here", status=125)
        self.assertIn("service create", self.node.skein("log", "report", "--object", "shop_web"))

    def test_the_csv_has_the_rows_of_the_json_and_no_formula(self):
        text = self.node.skein("log", "report", "--stack", "shop", "--format", "csv")
        rows = list(csv.DictReader(io.StringIO(text), strict=True))
        self.assertIn("'" + REASON.replace(";", ";'"), [row["Reason"] for row in rows])
        self.assertEqual([dict(row, Reason="") for row in rows],
                         [dict(row, Reason="") for row in self.report("--stack", "shop")])

    def test_the_example_in_cpp_is_that_of_the_page_and_creates_a_service_once(self):
        with open(REPOSITORY + "/docs/user/programs.md", encoding="utf-8") as page, open(
                REPOSITORY + "/tools/package/skein-dev/example/create.cpp", encoding="utf-8") as example:
            blocks, source = re.findall(r"^```cpp\n(.*?)^```", page.read(), re.MULTILINE | re.DOTALL), example.read()
        self.assertEqual([block in source for block in blocks], [True, True])

        def create(name):
            return subprocess.run([binary("example_create"), "order-1", name, "skein/whoami:1"],
                                  env={"SKEIN_HOST": "unix://%s/control.sock" % self.node.exec_root},
                                  capture_output=True, text=True, timeout=90, check=False)
        first = create("till")
        self.assertRegex(first.stdout, r"till runs; record \d+ created it", first.stderr)
        self.assertEqual(len(self.node.tasks("till")), 1)
        self.assertEqual(create("till").stdout, first.stdout)
        self.assertIn("the id order-1 belongs to another command", create("other").stderr)
        self.assertEqual(self.node.docker("service", "ls", "--format", "{{.Name}}"), "till")
