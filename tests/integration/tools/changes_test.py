"""A plan says what the deployment then does, and is not deployed over somebody else's change."""
import fcntl
import json
import os
import subprocess
import unittest

from lab import Lab, binary, wait_until

PIPE_BYTES = 4096


def service(**more):
    return dict({"image": "skein/whoami:1", "stop_grace_period": "0s"}, **more)


def idle(**labels):
    return service(deploy={"replicas": 0, "labels": labels})


def without_authors(report):
    return [(each["kind"], each["name"], each["change"],
             [] if each["change"] == "created" else
             [{key: value for key, value in field.items() if key != "by"} for field in each["fields"]])
            for each in report["objects"]]


class ChangesTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.node = cls.lab.daemon().start().swarm()

    def write(self, name, text):
        path = os.path.join(self.node.home, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def command(self, stack, services, *flags, **more):
        path = self.write(stack + ".json", json.dumps(dict(more, version="3.9", services=services)))
        return ["stack", "deploy", "-d", "--resolve-image", "never", "-c", path, *flags, stack]

    def index(self):
        return str(json.loads(self.node.skein("log", "tail", "-n", "1", "--format", "json"))["index"])

    def running(self, name):
        return {task["ID"] for task in self.node.tasks(name)}

    def test_what_a_deployment_cannot_change_is_named(self):
        node = self.node
        services = {"db": dict(idle(), volumes=["data:/data"], networks={"back": {}}, configs=["site"])}
        parts = {"networks": {"back": {"ipam": {"config": [{"subnet": "10.66.0.0/24"}]}}}, "volumes": {"data": {}},
                 "configs": {"site": {"file": self.write("site", "{{.Task.Slot}}")}}}
        node.docker(*self.command("fixed", services, "--detach", **parts))
        node.skein(*self.command("fixed", services, **parts))
        self.assertEqual(node.stderr, "")

        parts["networks"]["back"].update(attachable=True)
        parts["volumes"]["data"]["driver_opts"] = {"type": "none", "o": "bind", "device": node.home}
        services["db"].update(privileged=True, networks={"back": {"ipv4_address": "10.66.0.7"}})
        node.skein(*self.command("fixed", services, "--plan", **parts), status=2)
        for text in ("network fixed_back differs from the file in attachable,",
                     "volume fixed_data gets its new driver or options only", "options: ipv4_address, privileged"):
            self.assertIn(text, node.stderr)
        said = node.docker(*self.command("fixed", services, "--detach", **parts))
        self.assertIn("volume fixed_data gets its new driver or options only", said + node.stderr)

        parts["configs"]["site"]["template_driver"] = "golang"
        for client, flag in ((node.skein, "--plan"), (node.skein, "--detach"), (node.docker, "--detach")):
            client(*self.command("fixed", services, flag, **parts), status=1)
            self.assertIn("the template driver of config fixed_site cannot be changed", node.stderr)

    def test_the_plan_is_what_the_deployment_does(self):
        node, quick = self.node, {"update_config": {"parallelism": 0, "monitor": "1ms"}}
        secrets = {"key": {"file": self.write("key", "s3cret-1")}}
        services = {"web": service(environment={"A": "s3cret-1"}, deploy=dict(quick, replicas=2)),
                    "db": service(secrets=["key"], deploy=quick), "scaled": service(), "same": service(), "old": idle()}
        node.skein(*self.command("shop", services, secrets=secrets))
        counts = {"web": 2, "db": 1, "scaled": 1, "same": 1}
        before = {name: {task["ID"] for task in node.wait_running("shop_" + name, count)}
                  for name, count in counts.items()}

        self.write("key", "s3cret-2")
        services["web"].update(environment={"A": "s3cret-2"}, cap_add=["SYS_ADMIN"])
        services["scaled"]["deploy"] = {"replicas": 2, "labels": {"tier": "back"}}
        services["new"] = dict(services.pop("old"), networks=["back"])
        deploy = self.command("shop", services, "--prune", secrets=secrets, networks={"back": {}})
        text = node.skein(*deploy, "--plan", "--format", "json", status=2)
        self.assertNotIn("s3cret", text)
        plan = json.loads(text)
        index = str(plan["from"]["index"])
        self.assertIn("No differences", node.skein("diff", "--from", index))
        self.assertEqual({each["name"]: [field["field"] for field in each["fields"] if field["restarts"] == "all"]
                          for each in plan["objects"]},
                         {"shop_web": ["env[A]", "cap_add[CAP_SYS_ADMIN]"], "shop_db": ["secrets[shop_key].content"],
                          "shop_scaled": [], "shop_new": [], "shop_old": [], "shop_back": [], "shop_key": []})

        node.skein("--reason", "ticket 7", *deploy, "--if-unchanged-since", index)
        rehearsed = {each["service"]: (each["start"], each["stop"]) for each in plan["rehearsal"]["tasks"]}
        self.assertEqual(rehearsed, {"shop_web": (2, 2), "shop_db": (1, 1), "shop_scaled": (1, 0)})

        def happened():
            now = {name: self.running("shop_" + name) for name in before}
            return {"shop_" + name: (len(now[name] - was), len(was - now[name]))
                    for name, was in before.items() if now[name] != was}
        wait_until(lambda: happened() == rehearsed, happened)
        done = json.loads(node.skein("diff", "--from", index, "--stack", "shop", "--format", "json", status=2))
        self.assertEqual(without_authors(done), without_authors(plan))
        authors = [by for each in done["objects"]
                   for by in ([each["by"]] if "by" in each else [field["by"][0] for field in each["fields"]])]
        self.assertEqual({(by["principal"], by["reason"]) for by in authors}, {("root (uid 0)", "ticket 7")})
        self.assertIn("No spec changes.", node.skein(*deploy, "--plan"))
        self.assertRegex(node.skein("service", "history", "shop_old"), r"created, image .*\n.* removed +ticket 7$")
        wait_until(lambda: "completed" in node.skein("service", "history", "shop_web"), "the end of the rollout")

    def test_only_changes_of_users_to_these_objects_stop_a_deployment(self):
        node = self.node
        node.skein(*self.command("a", {"web": service()}))
        index = self.index()
        node.docker("kill", node.wait_running("a_web", 1)[0]["Status"]["ContainerStatus"]["ContainerID"])
        node.create("unrelated", "--replicas", "0")
        node.skein(*self.command("a", {"web": idle(version="2")}, "--if-unchanged-since", index))
        for change, word in ((("service", "update", "-d", "--label-add", "by=hand", "a_web"), "changed"),
                             (("service", "rm", "a_web"), "removed")):
            index = self.index()
            node.docker(*change)
            after = self.index()
            node.skein(*self.command("a", {"web": idle(), "more": idle()}, "--if-unchanged-since", index), status=1)
            self.assertIn("service a_web was %s after index %s" % (word, index), node.stderr)
            node.skein("diff", "--from", after)

    def deploy_with_pause(self, command, first_line_bytes, meanwhile):
        """The client prints a line before each command. Its pipe has room for one, so it waits before the second."""
        reader, writer = os.pipe()
        fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, PIPE_BYTES)
        os.write(writer, b"." * (PIPE_BYTES - first_line_bytes))
        environment = dict(os.environ, SKEIN_HOST="unix://%s/control.sock" % self.node.exec_root)
        with subprocess.Popen([binary("skein")] + command, env=environment, stdout=writer, stderr=subprocess.PIPE,
                              text=True) as client, open(reader, "rb") as output:
            os.close(writer)
            try:
                meanwhile()
            finally:
                output.read()
            self.assertIn("update out of sequence", client.stderr.read())
            self.assertEqual(client.wait(), 1)

    def test_a_change_after_the_check_is_not_overwritten_or_pruned(self):
        node = self.node

        def labelled(label):
            return node.docker("service", "ls", "--format", "{{.Name}}", "--filter", "label=" + label).split()

        def change_by_hand(label):
            wait_until(lambda: len(labelled(label)) == 1, "the first step")
            node.docker("service", "update", "-d", "--label-add", "by=hand", *labelled(label))

        for stack, services, line in (("b", {"x": idle(), "y": idle()}, "Updating service b_x (id: %s)\n" % ("x" * 25)),
                                      ("c", {"z": idle()}, "Removing service c_x\n")):
            old = "old=" + stack
            node.skein(*self.command(stack, {"x": idle(old=stack), "y": idle(old=stack)}))
            command = self.command(stack, services, "--prune", "--if-unchanged-since", self.index())
            self.deploy_with_pause(command, len(line), lambda label=old: change_by_hand(label))
            self.assertEqual(len(labelled(old)), 1)
            self.assertIn(labelled(old)[0], labelled("by=hand"))


if __name__ == "__main__":
    unittest.main()
