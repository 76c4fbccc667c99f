"""A rule holds for every way of asking: the Engine API, the control socket and the console."""
import collections
import json
import os
import shlex
import signal
import subprocess
import unittest
import urllib.parse

import console_login
import operations
import shell_image
from lab import Lab, binary, wait_until

CONSOLE = "127.0.0.1:8800"
PROD = ("--label", "tier=prod")
# What users type, and the word that must stop it. This list is not made from the daemon's table.
BOTH_CLIENTS = {
    "swarm leave --force": "swarm leave", "swarm init --force-new-cluster": "swarm init",
    "swarm update --task-history-limit 3": "swarm update", "service logs web": "service logs",
    "service scale --detach web=2": "service update", "service rollback --detach web": "service rollback",
    "service rm web": "service rm", "logs box": "container logs", "exec box true": "container exec",
    "kill box": "container kill", "cp box:/data/seed -": "container cp", "volume create more": "volume create",
    "network create --driver overlay more": "network create", "tag skein/shell:1 more": "image tag",
}


class RulesTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.node = cls.lab.daemon()
        cls.rules = os.path.join(cls.node.home, "rules.json")
        with open(cls.rules, "w", encoding="utf-8") as file:
            file.write('{"rules": []}')
        cls.node.flags += ["--access-rules", cls.rules, "--console", CONSOLE]
        cls.node.start().docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        cls.token = console_login.new_token(cls.node, "http://" + CONSOLE)
        shell_image.load(cls.node)
        cls.node.docker("run", "-d", "--name", "box", shell_image.NAME, "sleep", "1000")
        cls.node.create("web", "--replicas", "0", image=shell_image.NAME)

    def set_rules(self, *rules):
        before = self.node.log().count("Reloaded configuration")
        with open(self.rules, "w", encoding="utf-8") as file:
            json.dump({"rules": rules}, file)
        self.node.process.send_signal(signal.SIGHUP)
        wait_until(lambda: self.node.log().count("Reloaded configuration") > before, self.node.log)

    def setUp(self):
        self.addCleanup(self.set_rules)

    def accesses(self):
        lines = map(json.loads, self.node.http("GET", "/skein/v2/log?from=1", raw=True)[1].splitlines())
        return [line["event"] for line in lines if line["type"] == "AccessLogged"]

    def answers(self, operation):
        """Asks in each way. -> the text of each refusal"""
        node, target = self.node, operations.target_of(operation, "box")
        if operation["listener"] == "control":
            call = operations.grpc_message(operation)
            return [urllib.parse.unquote(operations.grpc_call(node.exec_root + "/control.sock", *call))]
        if operation["listener"] == "console":
            answer = node.curl("-w", "%{http_code}", *console_login.cookie(self.token), "http://" + CONSOLE + target)[1]
            self.assertTrue(answer.endswith("403"), answer)
            return [json.loads(answer[:-3])["message"]]
        texts = []
        for method in ("GET", "HEAD") if operation["method"] == "GET" else (operation["method"],):
            for version in ("", "/v1.24"):
                status, answer = node.http(method, version + target)
                self.assertEqual(status, 403, (method, answer))
                texts.append(None if method == "HEAD" else answer["message"])
        return texts

    def test_no_update_or_rollback_gives_a_service_a_protected_label(self):
        node = self.node
        node.create("demoted", "--replicas", "0", *PROD, image=shell_image.NAME)
        update = ("service", "update", "--detach", "--no-resolve-image", "demoted", "--label-add")
        node.docker(*update, "tier=test")
        self.set_rules({"deny": ["service *"], "labels": ["tier=prod"]})
        for client in (node.docker, node.skein):
            for words in ((*update, "tier=prod"), ("service", "rollback", "--detach", "demoted")):
                client(*words, status=1)
                self.assertIn("has the label tier=prod", node.stderr)
        node.docker("service", "rm", "demoted")

    def test_no_update_gives_a_node_a_protected_label_or_takes_it_away(self):
        node = self.node
        update = ("node", "update", node.docker("node", "ls", "-q"), "--label-add")
        self.addCleanup(node.docker, *update[:3], "--label-rm", "tier")
        self.addCleanup(self.set_rules)
        for before, after in (("tier=test", "tier=prod"), ("tier=prod", "tier=test")):
            self.set_rules()
            node.docker(*update, before)
            self.set_rules({"deny": ["node update"], "labels": ["tier=prod"]})
            node.docker(*update, after, status=1)
            self.assertIn("has the label tier=prod", node.stderr)

    def test_a_rule_that_may_never_apply_gets_a_warning(self):
        start = len(self.node.log())
        self.set_rules({"deny": ["node rm"], "users": ["%root", "%no-such-group", "ann,bob"],
                        "labels": ["a=b c", "tier=*", "tier==prod"]})
        warned = {line.split("text=")[1] for line in self.node.log()[start:].splitlines() if "may never apply" in line}
        self.assertEqual(warned, {'"%no-such-group"', '"ann,bob"', '"tier=*"', '"tier==prod"'})

    def test_a_repeated_key_gets_a_warning(self):
        path = self.node.home + "/repeated.json"
        for second, warns in (("users", False), ("deny", True)):
            with open(path, "w", encoding="utf-8") as file:
                file.write('{"rules": [{"deny": "node rm", "%s": "service rm"}]}' % second)
            done = subprocess.run([binary("skeind"), "--validate", "--access-rules", path], capture_output=True,
                                  text=True, check=True)
            self.assertEqual("a key is repeated" in done.stdout + done.stderr, warns, done)

    def test_each_word_stops_each_of_its_operations_and_the_log_says_so(self):
        by_word = collections.defaultdict(list)
        for operation in filter(operations.has_rules, operations.all_operations()):
            by_word[operation["action"]].append(operation)
        self.assertGreater(len(by_word), 50)
        asked = collections.Counter()
        for word, its_operations in by_word.items():
            self.set_rules({"deny": [word], "message": "generated"})
            for operation in its_operations:
                with self.subTest(operation):
                    texts = self.answers(operation)
                    asked[word] += len(texts)
                    for text in filter(None, texts):
                        self.assertIn('do "%s": generated' % word, text)

        def logged():
            return collections.Counter(each["action"] for each in self.accesses()
                                       if each.get("refusal", "").endswith(": generated") or
                                       each.get("refusal") == "status 403")
        wait_until(lambda: logged() == asked, lambda: (asked - logged(), logged() - asked))

    def test_every_call_that_is_no_get_has_a_rule(self):
        without = {operation["path"] if operation["action"] == "console" else operation["action"]
                   for operation in operations.all_operations()
                   if operation["method"] not in ("GET", "HEAD", "gRPC") and operation["effect"] in ("read", "quiet")}
        # The last two open a connection for gRPC calls or pages, each of which has its own word.
        connections = "/skein/v1/console/connections"
        self.assertEqual(without, {"container wait", "ping", connections})
        answer = subprocess.run(["curl", "-s", "--unix-socket", self.node.exec_root + "/docker.sock", "-H",
                                 "Upgrade: tcp", "--json", json.dumps({"Key": "k" * 25}), "http://x" + connections],
                                capture_output=True, text=True, check=True)
        self.assertIn("this console is closed", answer.stdout)

    def test_the_commands_of_both_clients_are_stopped_by_their_words(self):
        for typed, word in BOTH_CLIENTS.items():
            self.set_rules({"deny": [word]})
            for client in (self.node.docker, self.node.skein):
                with self.subTest(typed=typed, client=client.__name__):
                    client(*shlex.split(typed), status=None)
                    self.assertIn('does not let root do "%s"' % word, self.node.stderr)

    def test_a_request_cannot_pass_as_another_one(self):
        self.set_rules({"deny": ["console", "container logs"]})
        status, text = self.node.http("POST", "/containers/none/wait?x=/skein/v1/console", raw=True)
        self.assertEqual(status, 404, text)
        self.assertEqual(self.node.http("POST", "/containers/box/attach?logs=1&stdout=1")[0], 403)

    def test_what_has_a_protected_label_survives_rm_and_prune(self):
        node = self.node
        for name, labels in (("kept", PROD), ("gone", ())):
            node.docker("create", "--name", name, *labels, shell_image.NAME, "true")
            node.docker("volume", "create", *labels, name)
            node.docker("network", "create", *labels, name)
            node.docker("network", "create", "--driver", "overlay", "--attachable", *labels, name + "-overlay")
            node.docker("commit", *(("--change", "LABEL tier=prod") if labels else ()), name, name + ":1")
        self.set_rules({"deny": ["container rm", "volume rm", "network rm", "image rm", "network connect",
                                 "network create", "volume create"], "labels": ["tier=prod"]})
        for typed in ("rm kept", "volume rm kept", "network rm kept", "network rm kept-overlay", "rmi kept:1",
                      "network connect kept box", "network connect kept-overlay box",
                      "network create --label tier=prod more", "volume create --label tier=prod more"):
            node.docker(*typed.split(), status=1)
            self.assertIn("on what has the label tier=prod", node.stderr, typed)
        for target in ("/containers/prune", "/v1.41/volumes/prune", "/networks/prune",
                       '/images/prune?filters={"dangling":["false"]}'):
            self.assertEqual(node.http("POST", target)[0], 200, target)
        left = " ".join(node.docker(*typed.split()) for typed in (
            "ps -a --format {{.Names}}", "volume ls -q", "network ls --format {{.Name}}",
            "images --format {{.Repository}}")).split()
        self.assertEqual(sorted(name for name in left if name[:4] in ("kept", "gone")), ["kept"] * 4 + ["kept-overlay"])
        wanted = {("container prune", "gone"), ("volume prune", "gone"), ("network prune", "gone"),
                  ("network prune", "gone-overlay"), ("image prune", "gone:1"), ("network create", "gone")}
        wait_until(lambda: wanted <= {(each["action"], each.get("name")) for each in self.accesses()}, self.accesses)

    def denied(self, typed, words, client=None, typed_text=""):
        (client or self.node.docker)(*typed.split(), status=None, typed=typed_text)
        self.assertRegex(self.node.stderr, words + ".*a rule of this node", typed)

    def test_a_rule_on_an_object_holds_for_whatever_uses_it(self):
        node, image = self.node, shell_image.NAME
        for kind in ("secret", "config"):
            node.docker(kind, "create", *PROD, "p-" + kind, "-", typed="content")
            node.docker(kind, "create", "free-" + kind, "-", typed="content")
        node.docker("volume", "create", *PROD, "p-here")
        node.docker("network", "create", "--driver", "overlay", "--attachable", *PROD, "p-net")
        node.create("p-mounter", "--replicas", "0", "--mount", "src=p-elsewhere,dst=/d,volume-label=tier=prod",
                    image=image)
        node.create("had-it", "--replicas", "0", "--secret", "p-secret", image=image)
        before = node.skein("log", "tail", "--filter", "type=ServiceCreated").splitlines()[-1].split()[0]
        node.docker("service", "update", "--detach", "--secret-rm", "p-secret", "had-it")
        node.docker("run", "-d", "--name", "p-user", "-v", "p-here:/d", "--network", "p-net", image, "sleep", "1000")
        self.addCleanup(node.docker, "service", "rm", "p-mounter", "had-it")
        self.addCleanup(node.docker, "rm", "--force", "p-user")
        self.addCleanup(self.set_rules)
        context = os.path.join(node.home, "context")
        os.mkdir(context)
        with open(context + "/Dockerfile", "w", encoding="ascii") as file:
            file.write("FROM " + image)
        uses = {"--secret p-secret": "secret p-secret", "--config p-config": "config p-config",
                "--mount src=p-here,dst=/d": "volume p-here", "--mount src=p-elsewhere,dst=/d": "volume p-elsewhere",
                "--network p-net": "network p-net",
                "-l skein.http.host=a.test -l skein.http.port=80 -l skein.http.passwords=p-secret": "secret p-secret"}
        for deny in (["*"], ["secret use", "config *", "volume use", "network use"]):
            self.set_rules({"deny": deny, "labels": ["tier=prod"]})
            for client in (node.docker, node.skein):
                for flags, words in uses.items():
                    self.denied("service create -d --no-resolve-image %s %s" % (flags, image), words, client)
                self.denied("service update -d --secret-add p-secret had-it", "secret p-secret", client)
                self.denied("service rollback -d had-it", "secret p-secret", client)
            for flags in ("-v p-here:/d", "-v p-elsewhere:/d", "--volumes-from p-user", "--pid container:p-user"):
                self.denied("create %s %s true" % (flags, image), "volume p-")
            for flags in ("--network p-net", "--network container:p-user"):
                self.denied("create %s %s true" % (flags, image), "network p-net")
            self.denied("network connect p-net box", "")
            self.denied("setting set backup.secret p-secret", "secret p-secret", node.skein)
            self.denied("build --network p-net " + context, "network p-net", node.skein)
            said = node.skein("revert", "-d", "--service", "had-it", "--to", before, "--yes", status=1) + node.stderr
            self.assertIn("secret p-secret: a rule", said)
        node.create("other", "--replicas", "0", "--secret", "free-secret", "--mount", "src=free,dst=/d", image=image)
        node.docker("service", "rm", "other")

    def test_a_stack_that_a_rule_stops_has_changed_nothing(self):
        node = self.node
        node.docker("secret", "create", *PROD, "of-prod", "-", typed="content")
        stack = {"version": "3.8", "secrets": {"of-prod": {"external": True}}, "services": {
            "a": {"image": shell_image.NAME, "deploy": {"replicas": 0}},
            "b": {"image": shell_image.NAME, "deploy": {"replicas": 0}, "secrets": ["of-prod"]}}}
        deploy = "stack deploy --detach --resolve-image never -c - "
        node.skein(*(deploy + "first").split(), typed=json.dumps(stack))
        self.addCleanup(node.docker, "service", "rm", "first_a", "first_b")
        self.set_rules({"deny": ["secret use"], "labels": ["tier=prod"]})
        for typed in (deploy + "second", deploy + "--plan second", "stack clone first second"):
            self.denied(typed, "secret of-prod", node.skein, typed_text=json.dumps(stack))
            self.assertNotIn("second", node.docker("service", "ls") + node.docker("network", "ls"))

    def test_new_content_does_not_update_a_protected_service(self):
        node = self.node
        node.docker("secret", "create", "shared", "-", typed="one")
        node.create("guarded", "--replicas", "0", "--secret", "shared", *PROD, image=shell_image.NAME)
        self.addCleanup(node.docker, "service", "rm", "guarded")
        self.set_rules({"deny": ["service update"], "labels": ["tier=prod"]})
        node.skein("secret", "update", "shared", "-", typed="one")
        self.denied("secret update shared -", "new content would update a service", node.skein, typed_text="two")

    def test_the_values_of_a_protected_service_are_not_erased(self):
        node = self.node
        node.create("pay", "--replicas", "0", "--env", "KEY=1", *PROD, image=shell_image.NAME)
        self.addCleanup(node.docker, "service", "rm", "pay")
        node.skein("service", "update", "--detach", "--env-add", "KEY=2", "pay")
        self.set_rules({"deny": ["log erase"], "labels": ["tier=prod"]})
        node.skein("log", "erase", "--service", "pay", "--yes", status=1)
        self.assertIn('do "log erase" on what has the label tier=prod', node.stderr)

    def test_a_protected_volume_is_not_removed_with_its_container(self):
        node = self.node
        node.docker("create", "--name", "owner", "--mount", "type=volume,dst=/v,volume-label=tier=prod",
                    shell_image.NAME, "true")
        self.set_rules({"deny": ["volume rm"], "labels": ["tier=prod"]})
        node.docker("rm", "-v", "owner", status=1)
        self.assertIn('do "volume rm" on what has the label tier=prod', node.stderr)
        node.docker("rm", "owner")

    def test_the_control_socket_validates_as_the_engine_api_does(self):
        for client in (self.node.docker, self.node.skein):
            client("service", "create", "--detach", "--no-resolve-image", "--name", "bad", "--hostname", "{{.Nothing",
                   shell_image.NAME, status=1)
            self.assertIn("template", self.node.stderr)


if __name__ == "__main__":
    unittest.main()
