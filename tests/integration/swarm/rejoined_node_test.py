"""A machine leaves the cluster and joins again, so it is listed twice. It still has the data of a service."""
import shlex
import unittest

import shell_image
from backup_steps import in_service
from lab import Lab, wait_until


class RejoinedNodeTest(unittest.TestCase):
    def test_the_advice_of_a_waiting_task_leads_to_its_data(self):
        with Lab() as lab:
            manager, worker = lab.swarm(managers=1, workers=1)
            shell_image.load(worker)
            manager.docker("service", "create", "-d", "--no-resolve-image", "--name", "db", "--constraint",
                           "node.role==worker", "--mount", "src=data,dst=/data", shell_image.NAME, "sleep", "99")
            in_service(worker, "echo row >/data/rows")
            wait_until(lambda: worker.name in manager.skein("volume", "owners"), "the owner is logged")
            worker.docker("swarm", "leave")
            worker.join(manager, "worker")

            def errors():
                return manager.docker("service", "ps", "--no-trunc", "--format", "{{.Error}}", "db")

            wait_until(lambda: "which has left; if it has joined again: skein " in errors(), errors)
            manager.skein(*shlex.split(errors().split("joined again: skein ")[1].split(";")[0].split('"')[0]))
            self.assertEqual(in_service(worker, "cat /data/rows"), "row")


if __name__ == "__main__":
    unittest.main()
