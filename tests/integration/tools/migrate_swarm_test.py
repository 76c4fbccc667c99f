"""A Docker Swarm of three nodes with its services moves to Skein while it runs, and stays as it was."""
import json
import os
import unittest
from typing import Any

import shell_image
from lab import Lab, wait_until
from old_engine import old_swarm

IMAGE = shell_image.NAME
SLEEP = ("sleep", "1000")
SERVE = ("httpd", "-f", "-p", "80", "-h", "/data")
ON_MANAGER = ("--constraint", "node.role==manager")  # whose tasks' secrets can be read
# What people run on a swarm, one flag or another of it each: name, flags of `service create`, command.
SERVICES: list[tuple[str, tuple[str, ...], tuple[str, ...]]] = [
    ("web", ("--replicas", "2", "--publish", "8080:80", "--network", "front"), SERVE),
    ("ping", ("--replicas", "1"), ("ping", "127.0.0.1")),
    ("db", ("--constraint", "node.labels.type==db", "--update-delay", "10s", "--update-parallelism", "2", "--env",
            "MYVAR=foo", "--publish", "6379:6379", "--mount", "type=volume,src=rows,dst=/rows"), SLEEP),
    ("gateway", ("--publish", "published=8443,target=443,mode=host", *ON_MANAGER), SLEEP),
    ("agent", ("--mode", "global", "--mount", "type=bind,src=/etc,dst=/host,readonly"), SLEEP),
    ("spread", ("--replicas", "3", "--placement-pref", "spread=node.labels.type"), SLEEP),
    ("careful", ("--update-failure-action", "rollback", "--update-order", "start-first", "--update-monitor", "5s",
                 "--rollback-parallelism", "2"), SLEEP),
    ("small", ("--limit-cpu", "0.5", "--limit-memory", "50M", "--reserve-memory", "10M", "--limit-pids", "99"), SLEEP),
    ("checked", ("--health-cmd", "true", "--health-interval", "1s", "--health-retries", "2"), SLEEP),
    ("keeper", ("--secret", "source=key,target=/run/key,mode=0400,uid=1000", "--config", "source=site,target=/site",
                *ON_MANAGER), SLEEP),
    ("names", ("--network", "name=back,alias=n", "--endpoint-mode", "dnsrr", "--hostname", "{{.Node.Hostname}}"),
     SLEEP),
    ("ana", ("--user", "ana", "--group", "staff", "--workdir", "/tmp", "--read-only"), SLEEP),
    ("limits", ("--ulimit", "nofile=99:100", "--cap-drop", "NET_RAW", "--sysctl", "net.ipv4.ip_forward=0"), SLEEP),
    ("dns", ("--dns", "10.0.0.53", "--dns-search", "corp.example", "--host", "old:10.0.0.9", "--init"), SLEEP),
    ("slow", ("--stop-grace-period", "3s", "--stop-signal", "SIGINT", "--restart-condition", "on-failure",
              "--restart-max-attempts", "3", "--restart-delay", "2s"), SLEEP),
    ("logs", ("--log-driver", "json-file", "--log-opt", "max-size=1m", "--label", "team=shop", "--container-label",
              "tier=back"), SLEEP),
    ("scratch", ("--mount", "type=tmpfs,dst=/scratch,tmpfs-size=1048576,tmpfs-mode=1777"), SLEEP),
    ("idle", ("--replicas", "0"), SLEEP),
]
STACK = """
version: "3.8"
services:
  proxy:
    image: %(image)s
    command: httpd -f -p 80 -h /data
    ports: ["8081:80"]
    networks: [edge, shop]
    configs: [{source: routes, target: /routes}]
    deploy: {replicas: 2, labels: {tier: front}, update_config: {parallelism: 1, order: start-first}}
  api:
    image: %(image)s
    command: sleep 1000
    environment: {DATABASE: "tcp://rows:5432", EMPTY: ""}
    networks: {shop: {aliases: [service]}}
    deploy: {resources: {limits: {cpus: "0.5", memory: 64M}}, restart_policy: {condition: on-failure}}
  rows:
    image: %(image)s
    command: sleep 1000
    volumes: ["rows:/rows", "/etc:/host:ro"]
    networks: [shop]
    secrets: [password]
    deploy: {placement: {constraints: ["node.role == manager"]}}
  metrics: {image: "%(image)s", command: "sleep 1000", deploy: {mode: global}}
networks: {edge: {attachable: true}, shop: {driver_opts: {com.docker.network.driver.mtu: "1400"}}}
volumes: {rows: {labels: {kept: "yes"}}}
configs: {routes: {file: ./routes}}
secrets: {password: {file: ./password}}
"""
OF_THE_STACK = ["shop_api", "shop_metrics", "shop_proxy", "shop_rows"]


class MigrateSwarmTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.old = old_swarm(cls.lab, 3)
        cls.manager = cls.old[0]
        for node in cls.old:
            shell_image.load(node)
        cls.fill(cls.manager)
        # With the name of the old node that has the label, so that services that ask for it find a place.
        cls.new = cls.lab.host("old2").start()
        cls.new.docker("swarm", "init", "--advertise-addr", cls.new.address)

    @classmethod
    def fill(cls, manager: Any) -> None:
        manager.docker("node", "update", "--label-add", "type=db", "old2")
        for name in ("front", "back"):
            manager.docker("network", "create", "--driver", "overlay", name)
        manager.docker("config", "create", "site", "-", typed="port 80\n")
        manager.docker("secret", "create", "key", "-", typed="s3cret")
        for name, flags, command in SERVICES:
            manager.docker("service", "create", "--detach", "--no-resolve-image", "--name", name, *flags, IMAGE,
                           *command)
        for name, text in (("routes", "/ -> api\n"), ("password", "pa$$word"), ("stack.yml", STACK % {"image": IMAGE})):
            with open(os.path.join(manager.home, name), "w", encoding="utf-8") as file:
                file.write(text)
        manager.docker("stack", "deploy", "--resolve-image", "never", "-c", os.path.join(manager.home, "stack.yml"),
                       "shop")
        for name in ("keeper", "shop_rows", "db", "web"):
            manager.wait_running(name, 2 if name == "web" else 1, 120)

    def migrate(self, *arguments: str, status: int = 0) -> dict[tuple[str, str], dict[str, str]]:
        text = self.new.skein("migrate", "--from", "unix://" + self.manager.socket, "--format", "json", *arguments,
                              status=status)
        return {(row["Kind"], row["Name"]): row for row in map(json.loads, text.splitlines())}

    @staticmethod
    def specs(engine: Any) -> dict[str, Any]:
        return {service["Spec"]["Name"]: service["Spec"] for service in engine.get("/v1.44/services")}

    def tasks(self) -> set[str]:
        """Those that run on the old swarm."""
        running = [task for task in self.manager.get("/v1.44/tasks") if task["Status"]["State"] == "running"]
        return {task["ID"] for task in running}

    def test_a_swarm_of_three_nodes_with_its_services(self) -> None:
        names = sorted([name for name, _, _ in SERVICES] + OF_THE_STACK)
        self.assertGreaterEqual(len(names), 20)
        before, specs = self.tasks(), self.specs(self.manager)
        done = self.migrate("--yes", "--secrets-from-tasks", status=1)
        self.assertEqual({name for (_, name), row in done.items() if row["State"] != "taken over"},
                         {"db", "shop_rows"}, done)
        self.assertIn("its task on old2 writes to volume rows", done["service", "db"]["Note"])
        self.assertEqual(sorted(name for kind, name in done if kind == "service"), names)
        self.assertEqual(self.specs(self.manager), specs)
        self.assertLessEqual(before, self.tasks())  # some have started meanwhile
        self.take_over_databases()
        self.check_specs(specs)
        self.check_tasks()
        again = self.migrate("--yes")
        self.assertEqual({row["State"] for row in again.values()}, {"there already"}, again)

    def take_over_databases(self) -> None:
        """One has its volume on the manager, the other on a worker."""
        worker = self.old[1]
        worker.docker("exec", worker.docker("ps", "-q", "--filter", r"name=^db\.1"), "touch", "/rows/table")
        self.manager.docker("exec", self.manager.docker("ps", "-q", "--filter", r"name=^shop_rows\.1"), "sh", "-c",
                            "echo row >/rows/table")
        self.manager.docker("service", "scale", "--detach", "db=0", "shop_rows=0")
        for node, name in ((worker, "rows"), (self.manager, "shop_rows")):
            wait_until(lambda n=node, v=name: not n.docker("ps", "-aq", "--filter", "volume=" + v), "it stops", 60)
        self.assertIn("may be on another node", self.migrate("--yes", "db", status=1)["service", "db"]["Note"])
        self.new.skein("migrate", "--from", "unix://" + worker.socket, "--yes", "--only", "volumes", "rows")
        self.migrate("--yes")
        self.new.docker("service", "scale", "--detach", "db=1", "shop_rows=1")
        self.new.wait_running("db", 1, 60)
        task = self.new.docker("ps", "-q", "--filter", r"name=^db\.1")
        self.assertEqual(self.new.docker("exec", task, "ls", "/rows"), "table")

    def check_specs(self, old: dict[str, Any]) -> None:
        new = self.specs(self.new)
        self.assertEqual(sorted(new), sorted(old))
        for name, spec in old.items():
            with self.subTest(name):
                for part in ("Labels", "Mode", "UpdateConfig", "RollbackConfig", "EndpointSpec"):
                    self.assertEqual(new[name].get(part), spec.get(part), part)
                for part in ("Resources", "RestartPolicy", "Placement", "LogDriver"):
                    self.assertEqual(new[name]["TaskTemplate"].get(part), spec["TaskTemplate"].get(part), part)

    def check_tasks(self) -> None:
        """On one node, which has less room than three: all that asks for one task has it."""
        new = self.new
        for name in ("db", "keeper", "shop_rows", "agent", "ana"):
            new.wait_running(name, 1, 60)
        task = new.docker("ps", "-q", "--filter", r"name=^keeper\.1")
        self.assertEqual(new.docker("exec", task, "cat", "/run/key", "/site"), "s3cretport 80")
        task = new.docker("ps", "-q", "--filter", r"name=^shop_rows\.1")
        self.assertEqual(new.docker("exec", task, "cat", "/run/secrets/password"), "pa$$word")
        for port in (8080, 8081):
            wait_until(lambda port=port: new.curl("http://127.0.0.1:%d/seed" % port)[1] == "from the image\n",
                       "port %d answers" % port)
        self.assertEqual(self.manager.docker("node", "ls", "-q", "--filter", "role=manager").count("\n"), 0)


if __name__ == "__main__":
    unittest.main()
