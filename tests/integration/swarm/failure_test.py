"""Tags, the images that services really ran, and the rehearsal of a failure beside the failure itself."""
import json
import os
import unittest

import registry
import shell_image
from lab import Lab, wait_until

APP = "127.0.0.1:1/app:1"  # no registry answers there


def build(node, content, name=APP):
    """Makes `name` mean a new image, whose containers have `content` in a variable. -> its id"""
    shell_image.load(node, "ENV CONTENT=" + content, 'CMD ["sleep", "999"]', name=name)
    return node.docker("image", "inspect", "-f", "{{.Id}}", name)


def contents(nodes, service):
    """Of the running containers; None while one of them is ending."""
    found = [node.docker("exec", container, "sh", "-c", "echo $CONTENT", status=None) for node in nodes
             for container in node.docker("ps", "-q", "-f", "label=com.docker.swarm.service.name=" + service).split()]
    return sorted(found) if all(found) else None


def wait_for_contents(nodes, service, wanted):
    wait_until(lambda: contents(nodes, service) == wanted, lambda: "%s runs %s, not %s" % (
        service, contents(nodes, service), wanted), 60)


def images(node):
    return set(node.docker("images", "-q", "--no-trunc").split())


def remove_service(manager, nodes, service):
    manager.docker("service", "rm", service)
    wait_until(lambda: not any(node.docker("ps", "-aq") for node in nodes), "its containers are gone")


class TagTest(unittest.TestCase):
    def test_one_word_names_a_moment_and_two_words_an_image(self):
        with Lab() as lab:
            node = lab.daemon().start().swarm()
            node.create("web")
            node.wait_running("web", 1)
            index = node.skein("tag", "one").split()[-1]
            node.docker("service", "scale", "-d", "web=2")
            node.skein("tag", "again", "--at", "one")
            rows = [json.loads(row) for row in node.skein("tag", "ls", "--format", "json").splitlines()]
            self.assertEqual([(row["Name"], row["Index"], row["Images"], row["CreatedBy"]) for row in rows],
                             [(name, index, "1", "root (uid 0)") for name in ("again", "one")])
            for moment in ("one", rows[0]["Time"]):
                self.assertEqual(node.skein("service", "ls", "--at", moment, "--format", "{{.Replicas}}"), "1/1")
            for words, text in ((["one"], "already exists"), (["10m"], "must begin with a letter"),
                                (["skein/whoami:1"], "to tag an image"), (["late", "--at", "999999"], "999999"),
                                (["rm", "none"], "not found"), (["a", "b", "--at", "1"], "takes one name")):
                self.assertEqual(node.skein("tag", *words, status=None), "")
                self.assertIn(text, node.stderr)
            node.skein("rehearse", os.path.join(os.environ["SKEIN_BUILD_DIR"], "bin", "skein"), "tag", "rehearsed")
            for target in ("copy:2", "ls", "rm"):
                node.skein("tag", "skein/whoami:1", target)
                self.assertEqual(node.docker("images", "-q", target), node.docker("images", "-q", "skein/whoami:1"))
            self.assertEqual(node.skein("tag", "rm", "one"), "one")
            self.assertEqual(node.skein("tag", "ls", "-q"), "again")


class ImagesThatRanTest(unittest.TestCase):
    def test_a_revert_runs_the_old_content_after_the_tag_has_moved_and_after_a_prune(self):
        with Lab() as lab:
            nodes = manager, first, other = lab.swarm(managers=1, workers=2)
            old = build(manager, "old")
            manager.docker("node", "update", "--label-add", "app=1", "node2")
            stack = os.path.join(manager.home, "stack.yaml")
            with open(stack, "w", encoding="utf-8") as file:
                json.dump({"version": "3.8", "services": {"web": {
                    "image": APP, "stop_signal": "SIGKILL",
                    "deploy": {"placement": {"constraints": ["node.labels.app==1"]}}}}}, file)
            deploy = ("stack", "deploy", "-d", "--resolve-image", "never", "-c", stack, "shop")
            manager.docker(*deploy)
            manager.wait_running("shop_web", 1, 60)
            good = manager.skein("tag", "good").split()[-1]
            manager.skein("tag", "rm", "good")  # from here on, only images.keep protects the image
            for node in nodes:
                build(node, "new")
            remove_service(manager, nodes, "shop_web")
            self.assertIn("kept: %s: service shop_web ran it" % old, first.skein("image", "prune", "-f"))
            self.assertIn("kept: %s: a service has used it in the last 7d" % old, manager.skein("image", "prune", "-f"))
            for node in (manager, first):
                node.docker("system", "prune", "-f")
                self.assertIn(old, images(node))
            manager.skein("setting", "set", "images.keep", "1ms")
            wait_until(lambda: first.docker("image", "prune", "-f") and old not in images(first), "its time is over")

            # The service returns on a node that has never had the old image.
            manager.docker("node", "update", "--label-add", "app=1", "node3")
            manager.docker("node", "update", "--availability", "pause", "node2")
            manager.skein("revert", "-d", "--to", good, "--stack", "shop", "--yes")
            wait_for_contents(nodes, "shop_web", ["old"])
            self.assertNotIn(old[7:], manager.docker("service", "inspect", "shop_web"))
            self.assertEqual(other.docker("run", "--rm", APP, "sh", "-c", "echo $CONTENT"), "new")
            manager.docker("service", "scale", "-d", "shop_web=2")
            manager.docker("service", "update", "-d", "--env-add", "A=1", "shop_web")
            self.assertIn("keeps image " + old[7:19], manager.stderr)
            wait_for_contents(nodes, "shop_web", ["old", "old"])
            manager.docker(*deploy)
            wait_for_contents(nodes, "shop_web", ["new"] * int(manager.docker(
                "service", "inspect", "-f", "{{.Spec.Mode.Replicated.Replicas}}", "shop_web")))

    def test_a_tag_keeps_its_images_and_one_that_was_removed_is_pulled_by_its_digest(self):
        with Lab() as lab:
            node = lab.daemon().start().swarm()
            name = registry.start(self, node) + "/app:1"
            old = build(node, "old", name)
            node.docker("push", name)
            node.skein("setting", "set", "images.keep", "off")
            node.create("web", "--stop-signal", "SIGKILL", image=name)
            node.wait_running("web", 1)
            node.skein("tag", "good")
            remove_service(node, [node], "web")
            build(node, "new", name)
            node.docker("push", name)
            node.stop()
            node.start()
            self.assertRegex(node.skein("image", "prune", "-af"), "kept: %s: tag good needs it" % old)
            self.assertEqual(images(node), {old})
            node.docker("rmi", old)
            node.skein("revert", "-d", "--to", "good", "--service", "web", "--yes")
            wait_for_contents([node], "web", ["old"])
            node.docker("service", "update", "-d", "--force", "--no-resolve-image", "web")
            wait_for_contents([node], "web", ["new"])
            remove_service(node, [node], "web")
            node.skein("tag", "rm", "good")
            wait_until(lambda: node.docker("image", "prune", "-af") and not images(node), "nothing is kept")


class FailureTest(unittest.TestCase):
    def test_the_report_is_what_happens_when_the_node_is_cut_off(self):
        with Lab() as lab:
            manager, worker, victim = lab.swarm(managers=1, workers=2)
            manager.docker("swarm", "update", "--dispatcher-heartbeat", "1s")
            build(victim, "local")
            image = "127.0.0.1:1/whoami:1"
            for node in (manager, victim):
                node.docker("tag", "skein/whoami:1", image)
            manager.docker("node", "update", "--availability", "pause", "node1")
            manager.docker("node", "update", "--availability", "pause", "node2")
            manager.create("moves", image=image)
            manager.create("db", "--mount", "src=data,dst=/data", image=image)
            manager.create("bound", "--constraint", "node.hostname==node3", image=image)
            manager.create("built", image=APP)
            for service in ("moves", "db", "bound", "built"):
                manager.wait_running(service, 1)
            manager.docker("node", "update", "--availability", "active", "node2")
            manager.create("spread", "--replicas", "2", "--replicas-max-per-node", "1", image=image)
            manager.create("all", "--mode", "global", image=image)
            for service in ("spread", "all"):
                manager.wait_running(service, 2, 60)
            manager.skein("tag", "whole")

            failure, = json.loads(manager.skein("rehearse", "--fail", "node3", "--format", "json",
                                                status=1))["Failures"]
            found = [(each["Kind"], each["Service"], each["Tasks"]) for each in failure["Findings"]]
            self.assertEqual(found, [("data", "db", 0), ("no-node", "bound", 1), ("no-node", "db", 1),
                                     ("no-node", "spread", 1), ("image", "built", 1), ("interruption", "moves", 1)])
            self.assertEqual((failure["TasksMoved"], failure["NotChecked"]["memory"]), (1, ["built", "moves"]))
            self.assertRegex(manager.skein("rehearse", "--fail", "each", status=1),
                             r"(?s)If node1 fails:\n  majority lost.*If node3 fails:.*If node2 fails:")

            lab.cut(victim)
            gone = failure["Nodes"][0]["ID"]

            def there(service, running=True):
                return [task for task in manager.tasks(service, running) if task.get("NodeID") != gone]

            def errors(service):
                return " ".join(task["Status"].get("Err", "") for task in there(service, running=False))

            for each in failure["Findings"]:
                if each["Kind"] == "no-node":  # the scheduler's own words
                    reason = each["Text"].split("cannot start: ")[1]
                    wait_until(lambda: reason in errors(each["Service"]), lambda: errors(each["Service"]), 60)
            wait_until(lambda: "No such image" in errors("built") and there("moves"), "the other tasks", 60)
            self.assertEqual({service: len(there(service)) for service in "moves db bound built spread all".split()},
                             {"moves": 1, "db": 0, "bound": 0, "built": 0, "spread": 1, "all": 1})
            self.assertEqual(len(worker.docker("ps", "-q").split()), 3)
            past = manager.skein("rehearse", "--fail", "node3", "--at", "whole", status=1)
            self.assertIn("db: the data of volume data is only on node3", past)
            self.assertIn("which nodes have the image: built, moves", past)

    def test_status_0_if_nothing_stays_down_and_125_for_words_that_name_nothing(self):
        with Lab() as lab:
            manager, _ = lab.swarm(managers=1, workers=1)
            manager.create("web", "--replicas", "2")
            manager.wait_running("web", 2)
            self.assertRegex(manager.skein("rehearse", "--fail", "node.role==worker"),
                             r"(?s)If node2 fails:\n  1 task starts on another node.*nothing would stay down")
            for words in (["--fail", "node9"], ["--fail", "zone=b"], ["--fail", "node1", "node2"],
                          ["--fail", "each", "--format", "xml"], ["--format", "json", "true"]):
                manager.skein("rehearse", *words, status=125)


if __name__ == "__main__":
    unittest.main()
