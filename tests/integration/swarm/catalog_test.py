"""The catalog as its readers see it, on managers and on a worker: Prometheus, python3-consul, HAProxy and dig."""
import json
import os
import subprocess
import textwrap
import unittest
from typing import Any, Callable

import shell_image
from lab import Daemon, Lab, binary, wait_until

FLAGS = ["--catalog-addr", "127.0.0.1:8500", "--catalog-dns", "127.0.0.1:53"]
PROMETHEUS = "/opt/skein-test-clients/bin/prometheus"  # of tools/install-deps; Debian's has no consul_sd_configs
CHECK = ["--health-cmd", "test ! -e /tmp/sick", "--health-interval", "1s", "--health-retries", "1"]

# Waits for a service that is not there yet as python3-consul does it, then lists all.
CONSUL = """
import consul, json
client = consul.Consul(port=8500)
index, nodes = client.health.service("late", passing=True)
print("waiting", flush=True)
while not nodes:
    index, nodes = client.health.service("late", passing=True, index=index, wait="20s")
print(json.dumps([nodes[0]["Service"]["Port"], sorted(client.catalog.services()[1]), client.agent.self()["Config"],
                  client.status.leader(), client.kv.get("none")[1]]))
"""

BY_SRV = """\
scrape_configs:
  - job_name: catalog
    dns_sd_configs: [{names: [_shop._tcp.service.consul], refresh_interval: 1s}]
"""
BY_CATALOG = """\
scrape_configs:
  - job_name: catalog
    consul_sd_configs: [{server: "127.0.0.1:8500", refresh_interval: 1s}]
"""

HAPROXY = """\
defaults
  mode http
  timeout connect 5s
  timeout client 5s
  timeout server 5s
resolvers catalog
  nameserver skein 127.0.0.1:53
  accepted_payload_size 8192
  hold valid 1s
frontend all
  bind 127.0.0.1:8099
  default_backend web
backend web
  server-template web 5 _shop._tcp.service.consul resolvers catalog init-addr none
"""


class CatalogTest(unittest.TestCase):
    """Three managers and a worker, all of which serve the catalog."""

    lab: Any
    hosts: "list[Daemon]"
    one: Daemon
    worker: Daemon

    @classmethod
    def setUpClass(cls) -> None:
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.hosts = [cls.lab.host(flags=FLAGS).start() for _ in range(4)]
        cls.one, cls.worker = cls.hosts[0], cls.hosts[3]
        cls.one.docker("swarm", "init", "--advertise-addr", cls.one.address)
        for host in cls.hosts[1:]:
            host.join(cls.one, "worker" if host is cls.worker else "manager")
        for host in cls.hosts:
            host.docker("load", "-i", binary("whoami.tar"))
        cls.one.create("shop", "--replicas", "2", "--publish", "8080:80", "--container-label", "SERVICE_NAME=shop",
                       "--label", "SERVICE_TAGS=v1,traefik.enable=true")
        cls.one.wait_running("shop", 2, 60)

    def run_here(self, host: Daemon, *command: str) -> str:
        """Runs a program of this machine on a host. -> stdout"""
        done = subprocess.run(["nsenter", "--net=/run/netns/" + host.netns, *command], capture_output=True, text=True,
                              timeout=60, check=False)
        self.assertEqual(done.returncode, 0, (command, done.stdout, done.stderr))
        return done.stdout

    def begin_here(self, host: Daemon, name: str, *command: str) -> "subprocess.Popen[str]":
        """Starts one that runs until the test ends; its output is in <name>.log."""
        with open(os.path.join(host.home, name + ".log"), "w", encoding="utf-8") as log:
            # pylint: disable-next=consider-using-with
            process = subprocess.Popen(["nsenter", "--net=/run/netns/" + host.netns, *command], stdout=log, stderr=log,
                                       text=True)
        self.addCleanup(lambda: (process.kill(), process.wait()))
        return process

    @staticmethod
    def said(host: Daemon, name: str) -> str:
        with open(os.path.join(host.home, name + ".log"), encoding="utf-8") as log:
            return log.read()

    def ask(self, host: Daemon, path: str) -> "tuple[int, Any]":
        """-> (index, answer)"""
        text = self.run_here(host, "curl", "-sS", "-i", "--max-time", "50", "http://127.0.0.1:8500/v1/" + path)
        head, _, body = text.partition("\n\n")
        headers = dict(line.split(": ", 1) for line in head.splitlines()[1:])
        return int(headers["X-Consul-Index"]), json.loads(body)

    def wait_for(self, host: Daemon, path: str, fits: Callable[[Any], Any]) -> Any:
        return wait_until(lambda: fits(self.ask(host, path)[1]), lambda: (path, self.ask(host, path)))

    def standalone(self, host: Daemon, name: str, *flags: str, image: str = "skein/whoami:1") -> None:
        command = [] if image == "skein/whoami:1" else ["httpd", "-f"]
        host.docker("run", "-d", "--name", name, *flags, image, *command)
        self.addCleanup(lambda: host.docker("rm", "-f", name))

    def test_every_node_lists_tasks_and_standalone_containers_of_all(self) -> None:
        shell_image.load(self.worker)
        self.standalone(self.worker, "cache", "-p", "8081:80", "-e", "SERVICE_80_NAME=cache", "-e", "PASSWORD=secret",
                        "-l", "SERVICE_REGION=north", *CHECK, image=shell_image.NAME)
        for host in (self.one, self.worker):
            self.wait_for(host, "health/service/cache?passing", lambda found: len(found) == 1)
            found = self.ask(host, "catalog/service/cache")[1][0]
            self.assertEqual((found["Node"], found["ServiceAddress"], found["ServicePort"], found["ServiceMeta"]),
                             (self.worker.name, self.worker.address, 8081, {"region": "north"}))
            self.assertEqual(found["ServiceID"], self.worker.name + ":cache:80")
            self.assertNotIn("secret", json.dumps(found))
            shop = self.ask(host, "catalog/service/shop")[1]
            self.assertEqual([each["ServicePort"] for each in shop], [8080, 8080])
            self.assertEqual(shop[0]["ServiceTags"], ["v1", "traefik.enable=true"])
            own = {each["ServiceTaggedAddresses"]["lan"]["Address"] for each in shop}
            self.assertEqual(len(own), 2)
            self.assertEqual(len(self.ask(host, "catalog/nodes")[1]), 4)
        self.worker.docker("exec", "cache", "touch", "/tmp/sick")
        self.wait_for(self.one, "health/checks/cache", lambda found: found[0]["Status"] == "critical")
        self.assertEqual(self.ask(self.one, "health/service/cache?passing")[1], [])
        self.worker.docker("rm", "-f", "cache")
        for host in (self.one, self.worker):
            self.wait_for(host, "catalog/services", lambda found: "cache" not in found)

    def test_images_name_the_tasks_of_all_nodes(self) -> None:
        for host in self.hosts:
            shell_image.load(host, "ENV SERVICE_NAME=imaged", "HEALTHCHECK --interval=100ms CMD true",
                             name="skein/imaged:1")
        self.one.docker("service", "create", "-d", "-q", "--no-resolve-image", "--name", "from-image",
                        "--mode", "global", "--publish", "8087:80", "skein/imaged:1", "sleep", "1000")
        self.addCleanup(lambda: self.one.docker("service", "rm", "from-image"))
        for host in (self.one, self.worker):
            found = self.wait_for(host, "health/service/imaged?passing", lambda found: len(found) == 4 and found)
            self.assertEqual({each["Checks"][1]["Output"].split(" is ")[1] for each in found}, {"healthy"})
            self.assertNotIn("imaged-80", self.ask(host, "catalog/services")[1])

    def test_a_node_in_no_swarm_lists_its_own_containers_and_goes_on_in_one(self) -> None:
        alone = self.lab.daemon("alone", FLAGS).start()
        alone.docker("load", "-i", binary("whoami.tar"))
        self.standalone(alone, "first", "-p", "8080:80")
        path = "catalog/service/whoami"
        self.wait_for(alone, path, lambda found: [each["ServicePort"] for each in found] == [8080])
        waits = self.begin_here(alone, "waits", "curl", "-sS", "http://127.0.0.1:8500/v1/%s?index=%d" % (
            path, self.ask(alone, path)[0]))
        alone.docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        waits.wait(timeout=20)
        self.wait_for(alone, path, lambda found: [each["ServicePort"] for each in found] == [8080])

    def test_a_reader_is_woken_by_its_service_only_and_soon(self) -> None:
        index = self.ask(self.worker, "health/service/shop")[0]
        waits = self.begin_here(self.worker, "shop", "curl", "-sS",
                                "http://127.0.0.1:8500/v1/health/service/shop?wait=50s&index=%d" % index)
        seen = self.begin_here(self.worker, "soon", "curl", "-sS",
                               "http://127.0.0.1:8500/v1/health/service/soon?wait=50s&index=%d" % index)
        self.standalone(self.one, "soon", "-p", "8082:80", "-e", "SERVICE_NAME=soon")
        seen.wait(timeout=20)  # long before the end of its wait
        self.assertIsNone(waits.poll())
        retag = ["service", "update", "--detach", "shop", "--label-add"]
        self.one.docker(*retag, "SERVICE_TAGS=v1,traefik.enable=true,new")
        waits.wait(timeout=20)
        self.one.docker(*retag, "SERVICE_TAGS=v1,traefik.enable=true")
        self.wait_for(self.worker, "catalog/services", lambda found: "new" not in found["shop"])

    def test_python_consul(self) -> None:
        self.begin_here(self.worker, "consul", "/usr/bin/python3", "-c", CONSUL)
        wait_until(lambda: self.said(self.worker, "consul"), "python3-consul to wait")
        self.standalone(self.one, "late", "-p", "8083:80", "-e", "SERVICE_NAME=late")
        answer = wait_until(lambda: self.said(self.worker, "consul").splitlines()[1:],
                            lambda: "an answer; there is " + self.said(self.worker, "consul"))
        port, services, config, leader, key = json.loads(answer[0])
        self.assertEqual((port, config["Datacenter"], config["NodeName"]), (8083, "dc1", self.worker.name))
        self.assertLessEqual({"late", "shop"}, set(services))
        self.assertTrue(leader.endswith(":2377"), leader)
        self.assertIsNone(key)

    def test_dig(self) -> None:
        dig = ["dig", "@127.0.0.1", "+short"]
        homes = {each["Node"] for each in self.ask(self.worker, "catalog/service/shop")[1]}
        for how in ("+notcp", "+tcp", "+noedns"):
            found = self.run_here(self.worker, *dig, how, "shop.service.consul", "SRV").splitlines()
            self.assertEqual(set(found), {"1 1 8080 %s.node.dc1.consul." % home for home in homes})
        addresses = self.run_here(self.worker, *dig, "shop.service.consul").split()
        self.assertEqual(set(addresses), {host.address for host in self.hosts if host.name in homes})
        self.assertEqual(self.run_here(self.one, *dig, "-x", self.one.address).strip(),
                         self.one.name + ".node.dc1.consul.")

    def prometheus(self, host: Daemon, program: str, settings: str) -> "Callable[[], dict[str, dict[str, str]]]":
        """Starts it. -> a function that returns its targets: their labels by address"""
        path = os.path.join(host.home, "prometheus.yml")
        with open(path, "w", encoding="utf-8") as file:
            file.write(settings)
        resolvers = os.path.join(host.home, "resolv.conf")
        with open(resolvers, "w", encoding="utf-8") as file:
            file.write("nameserver 127.0.0.1\n")
        command = "mount --bind %s /etc/resolv.conf && exec %s --config.file %s --storage.tsdb.path %s/tsdb" % (
            resolvers, program, path, host.home)
        self.begin_here(host, "prometheus", "unshare", "--mount", "sh", "-c",
                        command + " --web.listen-address=127.0.0.1:9590")

        def targets() -> "dict[str, dict[str, str]]":
            code, text = host.curl("--fail", "http://127.0.0.1:9590/api/v1/targets")
            found = json.loads(text)["data"]["activeTargets"] if code == 0 else []
            return {each["discoveredLabels"]["__address__"]: each["discoveredLabels"] for each in found}
        return targets

    def test_prometheus_by_srv(self) -> None:
        targets = self.prometheus(self.one, "prometheus", BY_SRV)
        homes = {each["Node"] for each in self.ask(self.one, "catalog/service/shop")[1]}
        wait_until(lambda: set(targets()) == {home + ".node.dc1.consul:8080" for home in homes},
                   lambda: "targets: %s\n%s" % (targets(), self.said(self.one, "prometheus")), 60)

    @unittest.skipUnless(os.path.exists(PROMETHEUS), "tools/install-deps takes %s from conda-forge" % PROMETHEUS)
    def test_prometheus_by_the_catalog(self) -> None:
        self.standalone(self.one, "seen", "-p", "8086:80", "-e", "SERVICE_TAGS=v1,blue", "-l", "SERVICE_REGION=north")
        targets = self.prometheus(self.worker, PROMETHEUS, BY_CATALOG)
        address = self.one.address + ":8086"
        labels = wait_until(lambda: targets().get(address),
                            lambda: "targets: %s\n%s" % (targets(), self.said(self.worker, "prometheus")), 60)
        wanted = {"service": "whoami", "service_id": self.one.name + ":seen:80", "tags": ",v1,blue,",
                  "health": "passing", "node": self.one.name, "dc": "dc1", "service_metadata_region": "north"}
        self.assertEqual({name: labels.get("__meta_consul_" + name) for name in wanted}, wanted)
        self.one.docker("rm", "-f", "seen")
        wait_until(lambda: address not in targets(), lambda: "targets: %s" % targets(), 60)
        self.assertTrue(any(address.endswith(":8080") for address in targets()))  # the service's are still there

    def test_haproxy_by_srv(self) -> None:
        path = os.path.join(self.worker.home, "haproxy.cfg")
        with open(path, "w", encoding="utf-8") as file:
            file.write(textwrap.dedent(HAPROXY))
        self.begin_here(self.worker, "haproxy", "haproxy", "-db", "-f", path)
        wait_until(lambda: "Version: 1" in self.worker.curl("http://127.0.0.1:8099/")[1], "an answer by HAProxy")

    def test_a_change_of_leader_wakes_nobody_and_no_index_goes_back(self) -> None:
        self.standalone(self.worker, "stays", "-p", "8085:80", "-e", "SERVICE_NAME=stays")
        self.wait_for(self.worker, "catalog/services", lambda found: "stays" in found)
        before = {name: self.ask(self.worker, "health/service/" + name) for name in ("shop", "stays")}
        leader = self.ask(self.worker, "status/leader")[1]
        old = next(host for host in self.hosts if leader.startswith(host.address + ":"))
        waits = [self.begin_here(self.worker, name, "curl", "-sS", "http://127.0.0.1:8500/v1/health/service/%s?index=%d"
                                 % (name, before[name][0])) for name in before]
        old.stop()
        self.addCleanup(lambda: old.runs() or old.start())
        self.wait_for(self.worker, "status/leader", lambda found: found not in ("", leader))
        old.start()
        self.wait_for(self.worker, "health/state/critical", lambda found: not found)
        for name, (index, answer) in before.items():
            now = self.ask(self.worker, "health/service/" + name)
            self.assertGreaterEqual(now[0], index)
            self.assertEqual([each["Service"]["ID"] for each in now[1]], [each["Service"]["ID"] for each in answer])
        self.assertEqual([each.poll() for each in waits], [None, None])


if __name__ == "__main__":
    unittest.main()
