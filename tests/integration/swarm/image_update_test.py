"""Which image the tasks of a service run after an update, when old tasks wait for it, and when it expires."""
import base64
import json
import os
import unittest

import registry
import registry_front
import shell_image
from lab import Lab, wait_until

HOLDERS = {
    "cluster-volume": ("--mount", "src=shared,dst=/db,volume-driver=skein,volume-opt=size=256M"),
    "plain-volume": ("--mount", "src=plain,dst=/db"),
    "host-port": ("--publish", "mode=host,published=8081,target=80"),
    "global-port": ("--mode", "global", "--publish", "mode=host,published=8082,target=80"),
    "one-a-node": ("--replicas-max-per-node", "1"),
    "all-cores": ("--reserve-cpu", "CORES"),
}


class ImageUpdateTest(unittest.TestCase):
    def test_an_update_ends_whatever_the_old_task_holds(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        node = lab.daemon().start().swarm()
        cores = node.docker("info", "-f", "{{.NCPU}}")
        for name, flags in HOLDERS.items():
            node.create(name, "--update-monitor", "0s", *[flag.replace("CORES", cores) for flag in flags])
        for name in HOLDERS:
            node.wait_running(name, 1)
            node.docker("service", "update", "--detach", "--no-resolve-image", "--image", "skein/whoami:2", name)
        wait_until(lambda: node.docker("ps", "--format", "{{.Image}}").split() == ["skein/whoami:2"] * len(HOLDERS),
                   lambda: node.docker("service", "ps", "--no-trunc", *HOLDERS))

    def test_a_missing_image_costs_no_replica_at_the_limit_of_replicas_per_node(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        node = lab.daemon().start().swarm()
        node.create("shop", "--replicas-max-per-node", "1", "--restart-delay", "100ms")
        old, = node.wait_running("shop", 1)

        def has_retried(image):
            errors = [task["Status"].get("Err", "") for task in node.tasks("shop", running=False)
                      if task["Spec"]["ContainerSpec"]["Image"] == image]
            return len(list(filter(None, errors))) >= 2
        for image in ("127.0.0.1:1/missing:1", "127.0.0.1:1/missing:2"):
            node.docker("service", "update", "--detach", "--no-resolve-image", "--image", image, "shop")
            wait_until(lambda image=image: has_retried(image), lambda: node.docker("service", "ps", "shop"))
            self.assertEqual([task["ID"] for task in node.tasks("shop")], [old["ID"]], image)
        node.docker("service", "update", "--detach", "--no-resolve-image", "--image", "skein/whoami:2", "shop")
        wait_until(lambda: node.docker("ps", "--format", "{{.Image}}") == "skein/whoami:2", "the next update")


def build(node, name, version):
    """-> the id"""
    shell_image.load(node, "ENV V=" + version, 'CMD ["sleep", "999"]', "STOPSIGNAL KILL", name=name)
    return node.docker("image", "inspect", "-f", "{{.Id}}", name)


def image_ids(node):
    return set(node.docker("images", "-q", "--no-trunc").split())


class OneImageTest(unittest.TestCase):
    """A manager and a worker. Debian's registry is behind a proxy, and a third machine pushes to it."""

    def setUp(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        *self.nodes, self.pusher = [lab.host(flags=["--insecure-registry", "10.77.0.0/16"]).start() for _ in range(3)]
        self.manager, self.worker = self.nodes
        self.manager.docker("swarm", "init", "--advertise-addr", self.manager.address)
        self.worker.join(self.manager)
        registry.start(self, self.pusher)
        self.front = registry_front.start(self, self.pusher, self.pusher.address)
        self.name = self.front.address + "/app:latest"

    def push(self, version):
        name = registry.ADDRESS + "/app:latest"
        made = build(self.pusher, name, version)
        self.pusher.docker("push", name)
        return made

    def wait_for(self, image, count=2, service="web"):
        """-> the ids of the tasks"""
        def running():
            label = "label=com.docker.swarm.service.name=" + service
            return [node.docker("inspect", "-f", "{{.Image}}", container, status=None) for node in self.nodes
                    for container in node.docker("ps", "-q", "-f", label).split()]
        wait_until(lambda: running() == [image] * count, lambda: self.manager.skein("why", service), 60)
        return {task["ID"] for task in self.manager.wait_running(service, count)}

    def create(self, *flags):
        self.manager.docker("service", "create", "-d", "--name", "web", "--update-parallelism", "0", *flags, self.name)

    def update(self, *flags):
        self.manager.docker("service", "update", "-d", *flags, "web")

    def test_tasks_run_what_the_tag_meant_at_the_deployment(self):
        one = self.push("1")
        self.manager.docker("node", "update", "--availability", "pause", self.worker.name)
        self.create("--no-resolve-image")
        first = self.wait_for(one, 1)
        two = self.push("2")
        self.manager.docker("node", "update", "--availability", "active", self.worker.name)
        self.manager.docker("service", "scale", "-d", "web=2")
        self.assertLess(first, self.wait_for(one))
        self.assertEqual(self.worker.docker("ps", "--format", "{{.Image}}"), self.name)
        self.update("--no-resolve-image", "--image", self.name)
        self.wait_for(two)
        self.manager.docker("service", "rollback", "-d", "web")
        before = self.wait_for(one)
        self.update("--env-add", "A=1")
        self.assertIn("keeps image", self.manager.stderr)
        wait_until(lambda: not before & self.wait_for(one), "the tasks are replaced")
        self.update("--force")
        before = self.wait_for(two)

        self.front.rule = lambda request: request.answer(404)
        self.update("--force")
        self.assertIn("has meant so far", self.manager.stderr)
        wait_until(lambda: not before & self.wait_for(two), "the tasks are replaced")

    def test_the_stored_login_resolves_the_tag_and_goes_to_no_other_registry(self):
        login = "Basic " + base64.b64encode(b"user:word").decode()
        self.front.rule = lambda request: request.headers["Authorization"] != login and request.answer(
            401, headers={"WWW-Authenticate": 'Basic realm="r"'})
        one = self.push("1")
        self.manager.docker("login", "-u", "user", "--password-stdin", self.front.address, typed="word")
        self.create("--replicas", "2", "--with-registry-auth")
        self.wait_for(one)
        for version in "23":
            pushed = self.push(version)
            self.update("--force", "--image", self.name)
            self.wait_for(pushed)

        other, logins = registry_front.start(self, self.pusher, self.pusher.address), []
        other.rule = lambda request: logins.append(request.headers["Authorization"]) or request.answer(
            401, headers={"WWW-Authenticate": 'Basic realm="r"'})
        self.update("--image", other.address + "/app:latest")
        wait_until(lambda: "No such image" in self.manager.docker("service", "ps", "--no-trunc", "web"), "a pull")
        self.assertEqual(set(logins), {None})

    def test_the_managers_own_image_wins_and_an_unchanged_stack_restarts_nothing(self):
        path = os.path.join(self.manager.home, "stack.yml")
        with open(path, "w", encoding="utf-8") as file:
            json.dump({"version": "3.8", "services": {"web": {"image": self.name, "deploy": {
                "mode": "global", "update_config": {"parallelism": 0}}}}}, file)
        deploy = ("stack", "deploy", "-d", "-c", path, "shop")
        stranger = self.push("stranger")
        for client in (self.manager.docker, self.manager.skein):
            own = build(self.manager, self.name, client.__name__)
            client(*deploy)
            tasks = self.wait_for(own, service="shop_web")
            client(*deploy)
            self.assertEqual(self.wait_for(own, service="shop_web"), tasks)
            self.assertEqual(len([task for task in self.manager.tasks("shop_web", running=False)
                                  if task["DesiredState"] != "shutdown"]), 2)
        self.manager.skein(*deploy, "--plan")
        build(self.manager, self.name, "planned")
        self.assertIn("pinned_image", self.manager.skein(*deploy, "--plan", status=2))
        self.assertEqual(self.front.seen, [])
        self.manager.docker("pull", self.name)
        self.manager.docker(*deploy)
        self.wait_for(stranger, service="shop_web")

    def test_images_expire_unless_something_needs_them(self):
        self.manager.docker("swarm", "update", "--task-history-limit", "0")
        named = build(self.worker, "mine:1", "named")
        one = self.push("1")
        self.create("--replicas", "2", "--no-resolve-image")
        self.wait_for(one)
        self.manager.skein("tag", "first")
        later = []
        for version in "234":
            later.append(self.push(version))
            self.update("--force")
            self.wait_for(later[-1])
        unused, for_rollback, current = later
        self.manager.skein("setting", "set", "images.keep", "1s")
        for node in self.nodes:
            wait_until(lambda n=node: unused not in image_ids(n), node.log)
            self.assertEqual(image_ids(node) - {named}, {one, for_rollback, current})
        self.manager.docker("service", "scale", "-d", "web=0")
        for node in self.nodes:
            wait_until(lambda n=node: for_rollback not in image_ids(n), node.log)
        self.manager.skein("tag", "rm", "first")
        wait_until(lambda: image_ids(self.worker) == {named, current}, self.worker.log)
        wait_until(lambda: image_ids(self.manager) == {current}, self.manager.log)


if __name__ == "__main__":
    unittest.main()
