"""Following the logs of a service, and sending them to a collector, costs no thread for each task."""
import os
import subprocess
import unittest

import shell_image
from lab import Lab, binary, wait_until

TASKS = 14
SPARE = 3  # threads of pools that do periodic work come and go


def threads_of(daemon):
    return len(os.listdir("/proc/%d/task" % daemon.process.pid))


class FollowThreadsTest(unittest.TestCase):
    def follow(self, daemon, program):
        """-> a function that returns the slots from which the client has got a line."""
        path = "%s/heard-%d" % (daemon.home, len(os.listdir(daemon.home)))
        environment = dict(os.environ, DOCKER_HOST="unix://" + daemon.socket, DOCKER_CONFIG=daemon.home,
                           SKEIN_HOST="unix://%s/control.sock" % daemon.exec_root)
        with open(path, "wb") as file:
            client = subprocess.Popen([program, "service", "logs", "--raw", "--follow", "speak"], stdout=file,
                                      env=environment)
        self.addCleanup(lambda: (client.kill(), client.wait()))

        def slots():
            with open(path, encoding="ascii") as file:
                return sorted(int(line) for line in file if line.endswith("\n"))

        return slots

    def test_threads_do_not_grow_with_the_followed_tasks(self):
        lab = Lab()
        self.addCleanup(lab.clean)
        nodes = lab.swarm(managers=1, workers=1)
        manager = nodes[0]
        for node in nodes:
            shell_image.load(node)
        manager.docker("service", "create", "--detach", "--no-resolve-image", "--name", "speak", "--replicas", "2",
                       "--env", "SLOT={{.Task.Slot}}", "--log-driver", "gelf", "--log-opt",
                       "gelf-address=udp://127.0.0.1:9", shell_image.NAME, "sh", "-c", "echo $SLOT; exec sleep 1000")
        clients = [self.follow(manager, "docker") for _ in range(3)] + [self.follow(manager, binary("skein"))]

        def wait_for_slots(count):
            wait_until(lambda: all(heard() == list(range(1, count + 1)) for heard in clients),
                       lambda: "each client hears each task once: %s" % [heard() for heard in clients], 120)

        wait_for_slots(2)
        before = [threads_of(node) for node in nodes]
        manager.docker("service", "scale", "--detach", "speak=%d" % TASKS)
        wait_for_slots(TASKS)
        self.assertEqual(len({task["NodeID"] for task in manager.tasks("speak")}), 2)
        for node, count in zip(nodes, before):
            wait_until(lambda node=node, count=count: threads_of(node) <= count + SPARE,
                       lambda node=node, count=count: "%d threads, %d with two tasks" % (threads_of(node), count), 30)


if __name__ == "__main__":
    unittest.main()
