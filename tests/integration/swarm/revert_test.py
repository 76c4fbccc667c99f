"""`skein revert` with three managers and real containers. The docker client says what there is, before and after."""
import json
import os
import signal
import subprocess
import unittest

from lab import Lab, binary, wait_until

STACK = """version: "3.8"
services:
  web:
    image: shop/web:live
    ports: [{target: 80}]
    configs: [page]
    deploy: {replicas: 2}
  db:
    image: skein/whoami:1
    environment: {PASSWORD: swordfish}
    secrets: [key]
    volumes: ["data:/data"]
    stop_signal: SIGWINCH
    stop_grace_period: 3s
    deploy: {labels: {tier: prod}, placement: {constraints: [node.hostname==node3]}}
secrets: {key: {file: ./key}}
configs: {page: {file: ./page}}
volumes: {data: {}}
"""


class RevertTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)

    @staticmethod
    def write(node, name, text):
        with open(os.path.join(node.home, name), "w", encoding="utf-8") as file:
            file.write(text)
        return file.name

    def deploy(self, node, key, stack=STACK):
        self.write(node, "key", key)
        self.write(node, "page", "a page")
        node.docker("stack", "deploy", "--resolve-image", "never", "-c", self.write(node, "shop.yaml", stack), "shop")

    @staticmethod
    def specs(node):
        """Those of all objects, and the published ports, with names in place of ids."""
        objects = [each for kind in ("services", "networks", "secrets", "configs") for each in node.get("/" + kind)
                   if each.get("Scope") != "local"]
        text = json.dumps(sorted(json.dumps(
            [each.get("Spec") or [each["Name"], each["Labels"]], each.get("Endpoint", {}).get("Ports")], sort_keys=True)
            for each in objects))
        for each in objects:
            text = text.replace(each.get("ID") or each["Id"], each.get("Name") or each["Spec"]["Name"])
        return json.loads(text)

    @staticmethod
    def key_in_container(node, client):
        status = client.wait_running("shop_db", 1)[0]["Status"]["ContainerStatus"]
        pid = node.docker("inspect", "--format", "{{.State.Pid}}", status["ContainerID"])
        with open("/proc/%s/root/run/secrets/key" % pid, encoding="utf-8") as file:
            return file.read()

    @staticmethod
    def version(node):
        port = node.get("/services/shop_web")["Endpoint"]["Ports"][0]["PublishedPort"]
        page = wait_until(lambda: node.curl("http://127.0.0.1:%d/" % port)[1], "an answer of shop_web")
        return next(line for line in page.splitlines() if line.startswith("Version"))

    def test_a_removed_stack_comes_back_while_the_leader_is_killed(self):
        hosts = leader, asked, third = self.lab.swarm(managers=3)
        for host in hosts:
            host.docker("tag", "skein/whoami:1", "shop/web:live")
        self.deploy(asked, "first key")
        asked.wait_running("shop_web", 2)
        old_task = asked.wait_running("shop_db", 1)[0]
        before = self.specs(asked)
        for host in hosts:
            host.docker("tag", "skein/whoami:2", "shop/web:live")
        asked.docker("stack", "rm", "shop")
        with subprocess.Popen([binary("skein"), "-H", "unix://%s/control.sock" % asked.exec_root, "--reason", "oops",
                               "revert", "-d", "--stack", "shop", "--yes", "--format", "json"], stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL, text=True) as revert:
            wait_until(lambda: asked.skein("log", "tail", "--filter", "type=RevertBegun"), "the revert begins")
            leader.kill()
            leader.start()
            done = json.loads(revert.communicate(timeout=60)[0])
        self.assertEqual((revert.returncode, done["steps"], done["steps_done"]), (0, 5, 5), done)
        self.assertEqual(self.specs(asked), before)
        self.assertEqual(self.key_in_container(third, asked), "first key")
        self.assertFalse(os.path.exists("/proc/%d" % old_task["Status"]["ContainerStatus"]["PID"]))
        asked.wait_running("shop_web", 2)
        self.assertEqual(self.version(asked), "Version: 1", "the image that ran, although its name has moved")
        self.assertIn("revert", asked.skein("why", "shop_db.1").splitlines()[0])

        self.assertIn("Nothing to change.", third.skein("revert", "-d", "--stack", "shop", "--to",
                                                        str(done["to"]["index"])))
        third.skein("revert", "-d", "--command", done["revert"][:12], "--yes")
        self.assertEqual(third.docker("stack", "ls", "--format", "{{.Name}}"), "")
        for host in hosts:
            self.assertIn("the chain is intact", host.skein("log", "verify", "--deep"))
            self.assertNotIn("swordfish", host.log())

    def test_undoing_a_scale_or_a_constraint_keeps_the_tasks(self):
        node = self.lab.daemon("scaled").start().swarm()
        node.docker("stack", "deploy", "--resolve-image", "never", "-c", "-", "blog",
                    typed="services: {web: {image: 'skein/whoami:1'}}")
        (first,) = node.wait_running("blog_web", 1)
        node.docker("service", "scale", "--detach", "blog_web=2")
        both = {task["ID"] for task in node.wait_running("blog_web", 2)}
        self.assertIn(first["ID"], both)
        self.assertNotIn("restarts tasks", node.skein("revert", "-d", "--stack", "blog", "--yes"))
        kept = node.wait_running("blog_web", 1)[0]["ID"]
        self.assertIn(kept, both)

        node.docker("service", "update", "--detach", "--no-resolve-image", "--constraint-add", "node.role==manager",
                    "blog_web")
        node.skein("revert", "--service", "blog_web", "--yes", "--detach=false")
        self.assertEqual([task["ID"] for task in node.wait_running("blog_web", 1)], [kept])

    def test_undoing_a_revert_keeps_what_was_changed_while_it_waited(self):
        node = self.lab.daemon("waited").start().swarm()

        def set_variable(service, value):
            node.docker("service", "update", "--detach", "--no-resolve-image", "--env-add", "V=" + value, service)

        def variable(service):
            return node.get("/services/" + service)["Spec"]["TaskTemplate"]["ContainerSpec"]["Env"]

        def change_stack(stack, *names):
            """-> the index before the change, and the label of the stack"""
            label = ["--label", "com.docker.stack.namespace=" + stack]
            for name in names:
                node.create(name, *label, "--replicas", "0", "--env", "V=1")
            index = json.loads(node.skein("log", "tail", "--last", "1", "--format", "json"))["index"]
            for name in names:
                set_variable(name, "2")
            return str(index), label

        def revert_with_hotfix(stack, index, flags, service):
            """The hotfix comes while the revert waits for the task of STACK_m. -> the id of the revert"""
            node.create(stack + "_m", *flags, "--stop-signal", "SIGWINCH", "--stop-grace-period", "1h")
            container = node.wait_running(stack + "_m", 1)[0]["Status"]["ContainerStatus"]
            words = ["revert", "-d", "--stack", stack, "--to", index, "--yes", "--format", "json"]
            with subprocess.Popen([binary("skein"), "-H", "unix://%s/control.sock" % node.exec_root, *words],
                                  stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as revert:
                try:
                    wait_until(lambda: stack + "_m" not in node.docker("service", "ls"), "the removal")
                    if stack == "two":
                        wait_until(lambda: variable(service) == ["V=1"], "its step")
                    set_variable(service, "hotfix")
                finally:
                    os.kill(container["PID"], signal.SIGKILL)
                return json.loads(revert.communicate(timeout=60)[0])["revert"]

        # A service whose mode differs is removed before all updates, so the step for one_z fails.
        index, label = change_stack("one", "one_a", "one_m", "one_z")
        node.docker("service", "rm", "one_m")
        stopped = revert_with_hotfix("one", index, [*label, "--mode", "global"], "one_z")
        self.assertEqual(variable("one_a"), ["V=1"])
        node.skein("revert", "-d", "--yes", "--command", stopped)
        self.assertEqual((variable("one_a"), variable("one_z")), (["V=2"], ["V=hotfix"]))

        # A network is removed after all updates.
        index, label = change_stack("two", "two_a")
        node.docker("network", "create", "--driver", "overlay", *label, "two_net")
        done = revert_with_hotfix("two", index, [*label, "--network", "two_net"], "two_a")
        node.skein("revert", "-d", "--yes", "--command", done, status=1)
        self.assertIn("service two_a has changed since that command", node.stderr)
        self.assertEqual(variable("two_a"), ["V=hotfix"])
        self.assertIn("commands that were given while it ran", node.skein("revert", "--stack", "two", "--plan"))

    def test_a_revert_stops_before_it_undoes_a_new_secret(self):
        node = self.lab.daemon("rotated").start().swarm()
        label = ["--label", "com.docker.stack.namespace=shop"]
        node.docker("secret", "create", "key", "-", typed="old")
        node.create("shop_a", *label, "--replicas", "0", "--secret", "key")
        node.create("shop_m", *label, "--replicas", "0")
        node.skein("tag", "good")
        node.docker("service", "update", "--detach", "--no-resolve-image", "--env-add", "V=2", "shop_a")
        node.docker("service", "rm", "shop_m")
        node.create("shop_m", *label, "--mode", "global", "--stop-signal", "SIGWINCH", "--stop-grace-period", "1h")
        container = node.wait_running("shop_m", 1)[0]["Status"]["ContainerStatus"]
        with subprocess.Popen([binary("skein"), "-H", "unix://%s/control.sock" % node.exec_root, "revert", "-d",
                               "--stack",
                               "shop", "--to", "good", "--yes", "--format", "json"], stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL, text=True) as revert:
            try:
                wait_until(lambda: "shop_m" not in node.docker("service", "ls"), "the removal")
                node.skein("secret", "update", "key", self.write(node, "key", "new"))
            finally:
                os.kill(container["PID"], signal.SIGKILL)
            failure = json.loads(revert.communicate(timeout=60)[0])["failure"]
        self.assertIn("secret key has changed since the revert began", failure)

    def test_a_deployment_is_undone_unless_something_is_in_the_way(self):
        node = self.lab.daemon("node3", ["--hostname", "node3"])
        node.flags += ["--access-rules", self.write(node, "rules.json", '{"rules": []}')]
        node.start().swarm().docker("tag", "skein/whoami:2", "shop/web:live")
        stack = STACK.replace("3s", "0s")
        self.deploy(node, "first key", stack)
        self.assertEqual((self.key_in_container(node, node), self.version(node)), ("first key", "Version: 2"))
        before = self.specs(node)
        self.deploy(node, "second key", stack.replace("swordfish", "marlin").replace("replicas: 2", "replicas: 1"))
        after = self.specs(node)

        plan = node.skein("revert", "--stack", "shop", "--plan")
        self.assertRegex(plan, r"update secret shop_key\n  content: replaced\nupdate service shop_db\n")
        self.assertRegex(plan, r"env\[PASSWORD\]: .*restarts tasks")
        self.assertIn("replicas: 1 -> 2", plan)
        self.assertNotIn("swordfish", plan)
        self.assertIn("swordfish", node.skein("revert", "--stack", "shop", "--plan", "--show-values"))
        asked = subprocess.run([binary("skein"), "-H", "unix://%s/control.sock" % node.exec_root, "revert", "-d",
                                "--stack",
                                "shop"], input="\n", capture_output=True, text=True, check=False, timeout=60)
        self.assertEqual((asked.returncode, asked.stdout.splitlines()[-1]), (1, "Revert? [y/N] "))
        for words in ([], ["--stack", ""], ["--stack", "shop", "--service", "x"], ["--to", "soon"], ["--to", "99999"],
                      ["--command", "nonesuch"], ["--stack", "shop", "--format", "json"], ["--cancel", "--to", "5"]):
            node.skein("revert", *words, status=125)
        node.skein("rehearse", "--", binary("skein"), "revert", "--stack", "shop", "--yes", status=None)
        self.assertIn("a rehearsal has no history", node.stderr)
        for denied in ("service update", "revert"):
            self.set_rules(node, [{"deny": [denied], "labels": ["tier=prod"]}])
            node.skein("revert", "-d", "--stack", "shop", "--yes", status=1)
            self.assertIn('does not let root do "%s"' % denied, node.stderr)
        self.set_rules(node, [])
        self.assertEqual(self.specs(node), after)

        subprocess.run(asked.args, input="y\n", capture_output=True, text=True, check=True, timeout=60)
        self.assertEqual(self.specs(node), before)
        wait_until(lambda: [task for task in node.tasks("shop_db") if "swordfish" in json.dumps(task)], "the old spec")
        self.assertEqual(self.key_in_container(node, node), "first key")

        wait_until(lambda: node.get("/services/shop_db")["UpdateStatus"]["State"] == "completed", "the update ends")
        node.skein("log", "erase", "--service", "shop_db", "--yes")
        node.skein("revert", "-d", "--stack", "shop", "--yes", status=1)
        self.assertRegex(node.stderr, "cannot update service shop_db: .*erased")

        node.docker("service", "rm", "shop_web")
        wait_until(lambda: "shop_web" not in node.docker("ps", "-a"), "its containers are gone")
        node.docker("rmi", "shop/web:live", "skein/whoami:2")
        node.docker("tag", "skein/whoami:1", "shop/web:live")
        node.skein("revert", "-d", "--service", "shop_web", "--yes", status=1)
        self.assertIn("no node has the image shop/web:live", node.stderr)
        node.skein("revert", "-d", "--service", "shop_web", "--yes", "--current-images")
        self.assertEqual(self.version(node), "Version: 1")

    def set_rules(self, node, rules):
        """A further rule shows when the daemon has read them."""
        mark = "rules %d" % len(json.dumps(rules))
        self.write(node, "rules.json", json.dumps({"rules": rules + [{"deny": ["config rm"], "message": mark}]}))
        node.process.send_signal(signal.SIGHUP)
        wait_until(lambda: mark in str(node.http("DELETE", "/configs/none")), "the daemon has read its rules")

    def test_a_removed_service_is_found_by_its_id(self):
        node, = self.lab.swarm()
        node.create("web", "--replicas", "0")
        service = node.get("/services/web")
        node.docker("service", "rm", "web")
        node.skein("revert", "-d", "--yes", "--service", service["ID"][:12], "--to", str(service["Version"]["Index"]))
        self.assertEqual(node.get("/services/web")["Spec"], service["Spec"])
