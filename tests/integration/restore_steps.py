"""Steps of the tests that restore a cluster whose services have volumes."""
import os
import unittest

import shell_image
from backup_steps import use_repository
from lab import Lab, wait_until

OF_CLUSTER = ",dst=/data,volume-driver=skein,volume-opt=size=256M,volume-opt=interval=1s,volume-opt=copies=1"
MOUNTS = {"plain": "src=plain,dst=/data",
          "copied": "src=copied" + OF_CLUSTER}


class RestoreSteps(unittest.TestCase):
    def begin(self, workers):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        hosts = self.lab.swarm(workers=workers)
        self.manager = hosts[0]
        self.backup = os.path.join(self.manager.home, "backup")
        for host in hosts:
            shell_image.load(host)
        return hosts

    def create(self, name, *flags, mount=None):
        self.manager.docker("service", "create", "--detach", "--no-resolve-image", "--name", name, "--restart-delay",
                            "200ms", "--stop-grace-period", "0s", "--mount", mount or MOUNTS[name], *flags,
                            shell_image.NAME, "sleep", "1000")

    def errors(self, name):
        return self.manager.docker("service", "ps", "--no-trunc", "--format", "{{.Error}}", name, status=None)

    def says(self, name, text):
        wait_until(lambda: text in self.errors(name), lambda: self.errors(name), 60)

    def inside(self, host, name, script):
        words = ("ps", "-q", "-f", r"name=^%s\." % name, "-f", "status=running")
        container = wait_until(lambda: host.docker(*words), lambda: self.errors(name), 60)
        return host.docker("exec", container, "sh", "-c", script)

    def has_copy(self, name):
        wait_until(lambda: any(copy["Standby"] for copy in self.manager.get("/volumes/" + name)["Status"]["Copies"]),
                   lambda: self.manager.skein("volume", "ls"))

    def restore_elsewhere(self, *workers):
        self.manager.power_off()
        self.manager = self.lab.host().start()
        self.manager.skein("restore", "--replace", "--advertise-addr", self.manager.address, self.backup)
        for host in workers:
            wait_until(lambda h=host: h.skein("swarm", "reconnect", self.manager.address, status=None), "it returns")

    def back_up_to_repository(self):
        repository = use_repository(self.manager, "backups", "RESTIC_REPOSITORY=" + self.backup)
        self.manager.skein("backup", "--now")
        return repository
