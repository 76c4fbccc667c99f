"""An old task waits until the new one has its image, but not if the new one needs what the old one holds."""
import unittest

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


if __name__ == "__main__":
    unittest.main()
