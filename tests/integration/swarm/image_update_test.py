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


if __name__ == "__main__":
    unittest.main()
