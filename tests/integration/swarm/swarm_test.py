"""Several hosts, one swarm: founding, joining, roles, maintenance and loss of machines, typed with the docker CLI."""
import http.client
import itertools
import json
import os
import re
import signal
import threading
import unittest

from lab import Lab, wait_until

NOT_A_MANAGER = "This node is not a swarm manager."
NO_LEADER = "The swarm does not have a leader"


class Writers:
    """Create configs on any of `hosts`, several at once, until they are told to end."""

    def __init__(self, hosts):
        self.hosts = hosts
        self.acknowledged = set()
        self._numbers = itertools.count()
        self._ending = threading.Event()
        self._threads = [threading.Thread(target=self._write) for _ in range(6)]
        for thread in self._threads:
            thread.start()

    def _write(self):
        while not self._ending.is_set():
            number, hosts = next(self._numbers), self.hosts
            name, host = "c%06d" % number, hosts[number % len(hosts)]
            try:
                status, _ = host.http("POST", "/v1.44/configs/create", {"Name": name, "Data": "eA=="}, 5)
            except (OSError, http.client.HTTPException):
                continue  # nobody knows whether it was carried out
            if status == 201:
                self.acknowledged.add(name)

    def wait_for(self, more):
        """Until that many more are acknowledged."""
        wanted = len(self.acknowledged) + more
        wait_until(lambda: len(self.acknowledged) >= wanted, lambda: "%d are acknowledged, there are %d:\n%s" % (
            wanted, len(self.acknowledged), [host.log()[-1500:] for host in self.hosts]), 60)

    def end(self):
        self._ending.set()
        for thread in self._threads:
            thread.join()


class SwarmTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)

    def wait_nodes(self, manager, wanted, seconds=60):
        """`wanted`: {host name: (status, manager status)}; "" for a worker."""
        def same():
            return {name: (row[0], row[2]) for name, row in manager.nodes().items()} == wanted
        wait_until(same, lambda: "node ls says %s; it says\n%s\n%s" % (wanted, manager.docker("node", "ls"),
                                                                      manager.log()[-3000:]), seconds)

    def hosts_of(self, manager, service):
        """Host names of a service's running tasks."""
        names = {n["ID"]: n["Description"]["Hostname"] for n in manager.get("/v1.44/nodes")}
        return sorted(names[task["NodeID"]] for task in manager.tasks(service))

    def test_machines_found_and_join_a_swarm_and_change_their_roles(self):
        one, two, three = [self.lab.host().start() for _ in range(3)]
        said = one.docker("swarm", "init", "--advertise-addr", one.address)
        self.assertRegex(said, r"docker swarm join --token SWMTKN-1-\w{50}-\w{25} %s:2377" % one.address)
        worker, manager = [one.docker("swarm", "join-token", "-q", role) for role in ("worker", "manager")]
        self.assertNotEqual(worker, manager)
        two.docker("swarm", "join", "--token", worker[:-5] + "xxxxx", one.address + ":2377", status=1)
        self.assertIn("A valid join token is necessary to join this cluster", two.stderr)
        self.assertEqual(two.docker("swarm", "join", "--token", worker, one.address + ":2377"),
                         "This node joined a swarm as a worker.")
        self.assertEqual(three.docker("swarm", "join", "--token", manager, one.address + ":2377"),
                         "This node joined a swarm as a manager.")
        two.docker("swarm", "join", "--token", worker, one.address + ":2377", status=1)
        self.assertIn("This node is already part of a swarm", two.stderr)
        self.wait_nodes(three, {"node1": ("Ready", "Leader"), "node2": ("Ready", ""), "node3": ("Ready", "Reachable")})
        two.docker("node", "ls", status=1)
        self.assertIn(NOT_A_MANAGER, two.stderr)
        one.docker("info")
        self.assertIn("WARNING: Running Swarm in a two-manager configuration.", one.stderr)
        three.docker("swarm", "leave", status=1)
        self.assertIn("Removing this node leaves 1 managers out of 2. Without a Raft quorum your swarm will be "
                      "inaccessible. The only way to restore a swarm that has lost consensus", three.stderr)

        self.assertIn("promoted to a manager", three.docker("node", "promote", "node2"))
        everybody = {"node1": ("Ready", "Leader"), "node2": ("Ready", "Reachable"), "node3": ("Ready", "Reachable")}
        wait_until(lambda: two.http("GET", "/v1.44/nodes")[0] == 200, "node2 manages", 60)
        self.assertEqual(two.docker("info", "--format", "{{.Swarm.ControlAvailable}}"), "true")
        self.wait_nodes(two, everybody)
        self.assertEqual(two.docker("info", "--format", "{{.Swarm.Managers}} {{.Swarm.Nodes}}"), "3 3")
        two.docker("swarm", "leave", status=1)
        self.assertNotIn("Removing this node leaves", two.stderr)  # the others go on
        two.docker("config", "create", "from-two", __file__)
        self.assertIn("from-two", three.docker("config", "ls"))

        one.docker("node", "demote", "node1")  # the leader hands over first
        wait_until(lambda: two.nodes()["node1"] == ("Ready", "Active", ""), lambda: "node1 works\n" + one.log()[-3000:],
                   60)
        self.assertEqual(sorted(row[2] for row in two.nodes().values()), ["", "Leader", "Reachable"])
        wait_until(lambda: NOT_A_MANAGER in (one.docker("node", "ls", status=None) + one.stderr),
                   lambda: "node1 knows\n%s\n%s" % (one.stderr, one.log()[-3000:]), 60)
        wait_until(lambda: not {"log", "history"} & set(os.listdir(one.data_root + "/swarm")), "its copies are deleted")

        two.docker("node", "rm", "node1", status=1)
        self.assertIn("is not down and can't be removed", two.stderr)
        self.assertEqual(one.docker("swarm", "leave"), "Node left the swarm.")
        wait_until(lambda: two.nodes()["node1"][0] == "Down", "node1 is down", 60)
        two.docker("node", "rm", "node1")
        self.assertNotIn("node1", two.nodes())

    def test_services_follow_the_nodes(self):
        one, two, three = self.lab.swarm(managers=1, workers=2)
        one.docker("node", "update", "--label-add", "type=db", "node2")
        one.create("db", "--replicas", "3", "--constraint", "node.labels.type==db")
        one.create("web", "--replicas", "6")
        one.create("all", "--mode", "global")
        one.wait_running("web", 6, 60)
        one.wait_running("all", 3, 60)
        one.wait_running("db", 3, 60)
        self.assertEqual(self.hosts_of(one, "db"), ["node2"] * 3)
        self.assertEqual(self.hosts_of(one, "all"), ["node1", "node2", "node3"])
        self.assertEqual(self.hosts_of(one, "web"), ["node1", "node1", "node2", "node2", "node3", "node3"])

        one.docker("node", "update", "--availability", "drain", "node3")
        wait_until(lambda: "node3" not in self.hosts_of(one, "web") and len(one.tasks("web")) == 6, "web moves", 60)
        self.assertEqual(one.docker("node", "ps", "--filter", "desired-state=running", "-q", "node3"), "")
        one.docker("node", "update", "--availability", "active", "node3")
        wait_until(lambda: self.hosts_of(one, "all") == ["node1", "node2", "node3"], "the global one is back", 60)
        self.assertNotIn("node3", self.hosts_of(one, "web"))

        three.kill()
        self.lab.cut(three)  # the machine is gone
        wait_until(lambda: one.nodes()["node3"][0] == "Down", "node3 is down", 90)
        wait_until(lambda: self.hosts_of(one, "all") == ["node1", "node2"], "its tasks are let go", 60)
        self.assertEqual(one.docker("service", "ls", "--filter", "name=all", "--format", "{{.Replicas}}"), "2/2")
        self.lab.mend(three)
        three.start()
        wait_until(lambda: one.nodes()["node3"][0] == "Ready", "node3 is back", 60)
        wait_until(lambda: self.hosts_of(one, "all") == ["node1", "node2", "node3"], "and works", 60)
        two.docker("swarm", "leave")
        wait_until(lambda: one.nodes()["node2"][0] == "Down" and "node2" not in self.hosts_of(one, "web") and
                   len(one.tasks("web")) == 6, "web moves again", 90)

    def test_no_acknowledged_command_is_lost_while_leaders_die(self):
        hosts = self.lab.swarm(managers=3)
        hosts[0].create("web", "--replicas", "3")
        names = {n["ID"]: n["Description"]["Hostname"] for n in hosts[0].get("/v1.44/nodes")}
        homes = {t["ID"]: names[t["NodeID"]] for t in hosts[0].wait_running("web", 3, 60)}
        writers = Writers(hosts)
        self.addCleanup(writers.end)
        for way in ("kill", "stop", "cut", "kill"):
            writers.wait_for(250)
            lost = self.leader(hosts)
            if way == "kill":
                lost.kill()
            elif way == "stop":
                lost.process.send_signal(signal.SIGSTOP)
            else:
                self.lab.cut(lost)
                homes = {task: name for task, name in homes.items() if name != lost.name}  # they run elsewhere
            writers.hosts = [host for host in hosts if host is not lost]
            writers.wait_for(250)
            wait_until(lambda: writers.hosts[0].nodes()[lost.name][2] == "Unreachable", "its absence shows", 60)
            if way == "kill":
                lost.start()
            elif way == "stop":
                lost.process.send_signal(signal.SIGCONT)
            else:
                self.lab.mend(lost)
            self.wait_managers(hosts)
            writers.hosts = hosts
        writers.end()
        for host in hosts:
            names = {c["Spec"]["Name"] for c in host.get("/v1.44/configs")}
            self.assertEqual(writers.acknowledged - names, set())
            self.assertIn("the chain is intact", host.skein("log", "verify"))
            self.assertIn("equals the live state", host.skein("log", "replay"))
        self.assertLessEqual(set(homes), {t["ID"] for t in hosts[0].wait_running("web", 3, 60)})  # nothing else moved

    def leader(self, hosts):
        name = wait_until(lambda: [name for name, row in hosts[0].nodes().items() if row[2] == "Leader"], "one leads")
        return next(host for host in hosts if host.name == name[0])

    def wait_managers(self, hosts):
        def well():
            for host in hosts:
                rows = host.docker("node", "ls", "--format", "{{.ManagerStatus}} {{.Status}}", status=None).split("\n")
                if sorted(rows) != ["Leader Ready", "Reachable Ready", "Reachable Ready"]:
                    return False
            return True
        wait_until(well, lambda: "all managers are well:\n" + hosts[0].docker("node", "ls", status=None) +
                   "\n".join(host.log()[-2000:] for host in hosts), 90)

    def test_a_swarm_without_a_majority_refuses_changes_and_can_be_founded_anew(self):
        one, two, three = self.lab.swarm(managers=3)
        one.create("web", "--replicas", "2")
        one.wait_running("web", 2, 60)
        two.kill()
        three.kill()
        wait_until(lambda: NO_LEADER in (one.docker("service", "ls", status=None) + one.stderr), "it says so", 60)
        one.docker("service", "scale", "--detach", "web=3", status=1)
        self.assertIn(NO_LEADER, one.stderr)
        self.assertIn(NO_LEADER, one.docker("info", "--format", "{{.Swarm.Error}}"))
        for pid in [int(p) for p in re.findall(r"\d+", json.dumps([c["Id"] and one.get(
                "/v1.44/containers/%s/json" % c["Id"])["State"]["Pid"] for c in one.get("/v1.44/containers/json")]))]:
            os.kill(pid, 0)  # what ran runs on
        one.docker("swarm", "init", "--force-new-cluster", "--advertise-addr", one.address)
        self.assertEqual(one.nodes()["node1"], ("Ready", "Active", "Leader"))
        wait_until(lambda: self.hosts_of(one, "web") == ["node1", "node1"], "what the lost ones ran runs here", 120)
