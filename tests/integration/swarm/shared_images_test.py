"""Images that no registry gives: nodes get them from a manager that has them."""
import unittest

import registry
import shell_image
from lab import Lab, wait_until

SHELL = shell_image.NAME


def running_images(nodes):
    return {node.docker("inspect", "-f", "{{.Image}}", container, status=None) for node in nodes
            for container in node.docker("ps", "-q").split()}


class SharedImagesTest(unittest.TestCase):
    def test_a_worker_gets_it_from_a_manager(self):
        with Lab() as lab:
            manager, worker = lab.swarm(managers=1, workers=1)
            shell_image.load(manager)
            manager.docker("service", "create", "-d", "--no-resolve-image", "--name", "web", "--constraint",
                           "node.role==worker", SHELL, "sleep", "99")
            manager.wait_running("web", 1, 60)
            ask = ("inspect", "-f", "{{.Id}} {{json .RootFS}}", manager.docker("images", "-q", SHELL))
            self.assertEqual(worker.docker(*ask), manager.docker(*ask))
            self.assertIn("images: fetched from a manager", worker.log())
            self.assertEqual(worker.docker("ps", "--format", "{{.Image}}"), SHELL)

    def test_a_tag_comes_from_the_manager_that_has_loaded_it_last(self):
        with Lab() as lab:
            *managers, worker = lab.swarm(managers=2, workers=1)

            def update(at, *flags):
                at.docker("service", "update", "-d", "--no-resolve-image", *flags, "web")

            def wait_for(maker):
                wanted = {maker.docker("inspect", "-f", "{{.Id}}", "app:1")}
                wait_until(lambda: running_images(managers + [worker]) == wanted, lambda: maker.skein("why", "web"), 60)

            first, second = managers
            shell_image.load(second, "ENV V=1", 'CMD ["sleep", "99"]', name="app:1")
            first.create("web", "--mode", "global", "--stop-signal", "KILL", "--update-parallelism", "0", image="app:1")
            first.wait_running("web", 3, 60)
            wait_for(second)
            shell_image.load(first, "ENV V=2", 'CMD ["sleep", "99"]', name="app:1")
            update(first, "--force")
            wait_for(first)
            before = {task["ID"] for task in first.wait_running("web", 3, 60)}
            update(second, "--force")  # its own image is older
            wait_until(lambda: len(now := {task["ID"] for task in first.tasks("web")}) == 3 and not now & before, "new")
            wait_for(first)

    def test_a_manager_keeps_it_for_a_service_without_tasks(self):
        with Lab() as lab:
            manager = lab.daemon().start().swarm()
            shell_image.load(manager)
            manager.create("idle", "--replicas", "0", image=SHELL)
            self.assertIn("service idle has it in its spec", manager.skein("image", "prune", "-af") + manager.stderr)
            manager.docker("service", "rm", "idle")
            self.assertIn(SHELL, manager.docker("image", "prune", "-af"))

    def test_the_error_names_a_manager_that_does_not_answer(self):
        with Lab() as lab:
            first, _, maker = lab.swarm(managers=3)
            shell_image.load(maker)
            maker.stop()
            first.create("web", "--constraint", "node.hostname==" + first.name, image=SHELL)
            wait_until(lambda: "the manager at %s:2377 may have it" % maker.address
                       in first.docker("service", "ps", "--no-trunc", "web"), first.log, 60)

    def test_a_manager_and_a_worker_get_it_from_a_worker_that_shares(self):
        with Lab() as lab:
            manager, maker, other = lab.swarm(managers=1, workers=2)
            shell_image.load(maker)
            maker.docker("run", "--name", "made", SHELL, "touch", "/made")
            maker.docker("commit", "--change", 'CMD ["sleep", "99"]', "made", "app:1")
            manager.docker("node", "update", "--label-add", "skein.images=share",
                           maker.docker("info", "-f", "{{.Swarm.NodeID}}"))
            manager.docker("service", "create", "-d", "--no-resolve-image", "--mode", "global", "--name", "web",
                           "app:1")
            manager.wait_running("web", 3, 60)
            made = maker.docker("inspect", "-f", "{{.Id}}", "app:1")
            self.assertEqual(running_images([manager, maker, other]), {made})
            self.assertIn("images: fetched from another node", manager.log())

    def test_a_worker_that_shares_must_prove_a_digest(self):
        with Lab() as lab:
            manager, maker = lab.swarm(managers=1, workers=1)
            shell_image.load(maker)
            name = registry.start(self, maker) + "/shop"
            maker.docker("tag", SHELL, name)
            maker.docker("push", name)
            true = maker.docker("image", "inspect", "-f", "{{index .RepoDigests 0}}", name)
            maker.docker("pull", true)
            claimed = "sha256:" + "1" * 64
            self.assertEqual(maker.http("POST", "/images/%s/tag?repo=%s&tag=%s" % (SHELL, name, claimed))[0], 201)
            manager.docker("node", "update", "--label-add", "skein.images=share",
                           maker.docker("info", "-f", "{{.Swarm.NodeID}}"))
            for service, image in (("false", name + "@" + claimed), ("true", true)):
                manager.docker("service", "create", "-d", "--no-resolve-image", "--name", service, "--constraint",
                               "node.role==manager", image, "sleep", "99")
            manager.wait_running("true", 1, 60)
            wait_until(lambda: "no manifest that proves this digest" in
                       manager.docker("service", "ps", "--no-trunc", "false"), "the reason")
            self.assertEqual(manager.docker("image", "inspect", "-f", "{{.RepoTags}} {{.RepoDigests}}", true),
                             "[] [%s]" % true)

    def test_only_for_its_own_tasks(self):
        with Lab() as lab:
            manager, worker = lab.swarm(managers=1, workers=1)
            shell_image.load(manager)
            manager.docker("service", "create", "-d", "--no-resolve-image", "--name", "none", "--constraint",
                           "node.role==worker", "skein/nowhere:1")
            wait_until(lambda: "No such image" in manager.docker("service", "ps", "--no-trunc", "none"), "the reason")
            self.assertIn("No such image: skein/nowhere:1", worker.log())
            self.assertEqual(worker.docker("images", "-q", SHELL), "")

    def test_by_digest_while_its_registry_is_out_of_reach(self):
        with Lab() as lab:
            manager, worker = lab.swarm(managers=1, workers=1)
            shell_image.load(manager)
            name = registry.start(self, manager) + "/shop:1"
            manager.docker("tag", SHELL, name)
            manager.docker("push", name)
            manager.docker("service", "create", "-d", "--name", "shop", "--constraint", "node.role==worker", name,
                           "sleep", "99")
            manager.wait_running("shop", 1, 60)
            digest = manager.docker("image", "inspect", "-f", "{{index .RepoDigests 0}}", name)
            self.assertIn(digest.split("@")[1], manager.docker("service", "inspect", "shop"))
            self.assertEqual(worker.docker("image", "inspect", "-f", "{{index .RepoDigests 0}}", digest), digest)


if __name__ == "__main__":
    unittest.main()
