"""`skein` and `docker` show the same rows and the same refusals for the filters of lists."""
import unittest

from lab import Lab, wait_until

NAME = {"node ls": "{{.Hostname}}"}
# The list, its filters, and the names that dockerd shows; or a part of its refusal.
CASES = [
    ("network ls", "label=a=b", ["local", "wide"]),
    ("network ls", "type=custom label=a", ["local", "used", "wide"]),
    ("network ls", "type=builtin", ["bridge", "host", "none"]),
    ("network ls", "name=^l.*l$", ["local"]),
    ("network ls", "dangling=true name=local", ["local"]),
    ("network ls", "colour=red", "filter 'colour'"),
    ("node ls", "role=manager", ["HOST"]),
    ("node ls", "role=boss", "Invalid role filter: 'boss'"),
    ("node ls", "membership=maybe", "Invalid membership filter: 'maybe'"),
    ("service ls", "mode=global", ["all"]),
    ("service ls", "LABEL=tier=front", ["web"]),
    ("service ls", "runtime=container", ["all", "web"]),
    ("service ls", "name", "bad format of filter (expected name=value)"),
    ("service ps web", "name=web.1.", ["web.1"]),
    ("service ps web", "label=tier=front", ["web.1", "web.2"]),
    ("service ps web", "label=tier=back", []),
    ("service ps web", "node=self", ["web.1", "web.2"]),
    ("service ps web", "node=NODE_PREFIX", ["web.1", "web.2"]),
    ("service ps web", "node=nowhere", "node nowhere not found"),
    ("service ps web", "service=all", ["all.NODE", "web.1", "web.2"]),
    ("service ps web", "desired-state=lost", "desired-state filter"),
    ("node ps", "service=all", ["all.NODE"]),
    ("node ps", "service=nothing", "service nothing not found"),
    ("secret ls", "names=key", ["key"]),
    ("secret ls", "name=key", ["key", "key2"]),
    ("config ls", "label=a=b", ["page"]),
]


def fill(node):
    """Creates the objects of CASES. The tasks need not run."""
    node.docker("network", "create", "--label", "a=b", "local")
    node.docker("network", "create", "-d", "overlay", "--label", "a=b", "wide")
    node.docker("network", "create", "-d", "overlay", "--label", "a=c", "used")
    for name in ("key", "key2"):
        node.docker("secret", "create", name, "-", typed="x")
    node.docker("config", "create", "--label", "a=b", "page", "-", typed="x")
    node.docker("config", "create", "other", "-", typed="x")
    node.create("web", "--replicas", "2", "--label", "tier=front", "--restart-condition", "none")
    node.create("all", "--mode", "global", "--restart-condition", "none")
    wait_until(lambda: sum(bool(task.get("NodeID")) for task in node.get("/v1.44/tasks")) == 3, "tasks are assigned")


def listed(node, client, command, filters):
    """The sorted names, or the first line of the refusal."""
    flags = [word for one in filters.split() for word in ("--filter", one)]
    names = client(*command.split(), *flags, "--format", NAME.get(command, "{{.Name}}"), status=None)
    return node.stderr.splitlines()[0] if node.stderr else sorted(names.split())


def cases_for(node):
    [own] = node.get("/v1.44/nodes")
    host = own["Description"]["Hostname"]
    for command, filters, wanted in CASES:
        if isinstance(wanted, list):
            wanted = [name.replace("HOST", host).replace("NODE", own["ID"]) for name in wanted]
        yield command, filters.replace("NODE_PREFIX", own["ID"][:6]), wanted


class ListFiltersTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        [cls.node] = cls.lab.swarm(managers=1, workers=0)
        fill(cls.node)

    def test_both_clients_agree_with_dockerd(self):
        for command, filters, wanted in cases_for(self.node):
            with self.subTest(command=command, filters=filters):
                by_docker = listed(self.node, self.node.docker, command, filters)
                self.assertEqual(listed(self.node, self.node.skein, command, filters), by_docker)
                (self.assertEqual if isinstance(wanted, list) else self.assertIn)(wanted, by_docker)

    def test_networks_of_the_past_are_filtered_too(self):
        at = ["network", "ls", "--at", str(self.node.get("/v1.44/services/all")["Version"]["Index"])]
        self.assertEqual(self.node.skein(*at, "--filter", "label=a=b", "--format", "{{.Name}}"), "wide")
        self.node.skein(*at, "--filter", "dangling=true", status=1)
        self.assertIn("cannot be combined with --at", self.node.stderr)

    def test_a_prefix_finds_a_network_of_the_node(self):
        whole = self.node.docker("network", "inspect", "--format", "{{.Id}}", "local")
        self.assertEqual(self.node.skein("network", "inspect", "--format", "{{.Name}}", whole[:8]), "local")
