"""A stack is the same whichever client deploys it, and one that is refused has changed nothing."""
import json
import os
import subprocess
import unittest

from lab import Lab, binary

STACK = """
version: "3.9"
services:
  web:
    image: skein/whoami:1
    environment: {A: 1, A1: two, UNSET: }
    labels: {zone: b}
    ports: ["8080:80", {target: 81, mode: host}]
    volumes: ["data:/data:ro", "/etc:/host-etc:ro"]
    networks: {front: {aliases: [w]}}
    secrets: [{source: key, mode: 0400}]
    configs: [site]
    healthcheck: {test: "true", interval: 1m}
    cap_drop: [net_raw]
    ulimits: {nofile: 1000}
    stop_grace_period: 3s
    read_only: True
    deploy:
      replicas: 2
      labels: [tier=front]
      resources: {limits: {cpus: "0.5", memory: 64M}}
      restart_policy: {condition: on-failure, max_attempts: 3}
      update_config: {order: start-first}
      placement: {preferences: [{spread: node.labels.zone}]}
  job: {image: "skein/whoami:1", command: "--help", deploy: {mode: global}}
networks: {front: {attachable: true}}
volumes: {data: {labels: {kept: "no"}}}
secrets: {key: {file: ./key}}
configs: {site: {file: ./site}}
"""


class StackTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.node = cls.lab.daemon().start().swarm()
        cls.write("key", "secret")
        cls.write("site", "port=80")

    @classmethod
    def write(cls, name, text):
        path = os.path.join(cls.node.home, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def deploy(self, text, *flags, status=0, name="demo"):
        """By skein. -> stdout and stderr"""
        environment = dict(os.environ, SKEIN_HOST="unix://%s/control.sock" % self.node.exec_root,
                           DOCKER_CONFIG=self.node.home)
        done = subprocess.run([binary("skein"), "stack", "deploy", "-d", "--resolve-image", "never", *flags, "-c",
                               self.write("stack.yml", text), name], env=environment, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=60, check=False)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def specs(self):
        names = self.node.docker("service", "ls", "-q").split()
        found = json.loads(self.node.docker("service", "inspect", *names))
        return {each["Spec"]["Name"]: each["Spec"] for each in found}

    def objects(self):
        kinds = ("service", "network", "secret", "config")
        return {kind: sorted(self.node.docker(kind, "ls", "--format", "{{.Name}}").split()) for kind in kinds}

    def test_both_clients_deploy_the_same(self):
        self.node.docker("stack", "deploy", "--resolve-image", "never", "-c", self.write("stack.yml", STACK), "demo")
        by_docker = self.specs()
        told = self.deploy(STACK)
        self.assertIn("Updating service demo_web", told)
        self.assertEqual(self.specs(), by_docker)
        self.node.docker("stack", "rm", "demo")

    def test_an_empty_name_is_refused(self):
        before = self.objects()
        for verb in ("rm", "ps", "services", "logs"):
            self.node.skein("stack", verb, "", status=1)
            self.assertIn('invalid stack name: ""', self.node.stderr)
        for words in ("logs", "top", "port", "rm", "container inspect", "image inspect", "volume inspect"):
            self.node.skein(*words.split(), "", status=1)
            self.assertIn("value is empty", self.node.stderr)
        self.assertEqual(self.objects(), before)

    def test_a_deployment_that_was_rolled_back_has_failed(self):
        text = ("services: {a: {image: 'skein/whoami:1', %s deploy: {update_config: "
                "{order: start-first, failure_action: rollback, monitor: 2s}}}}")
        self.deploy(text % "", "--detach=false", name="back")
        for flags in ((), ("--quiet",)):
            told = self.deploy(text % "entrypoint: /missing,", "--detach=false", *flags, status=1, name="back")
            self.assertIn("service back_a was rolled back", told)
        self.assertIn("converged", self.deploy(text % "", "--detach=false", name="back"))
        self.node.docker("stack", "rm", "back")

    def test_a_deployment_runs_no_cron_job(self):
        text = ("services: {a: {image: 'skein/whoami:%d', command: --help, "
                "deploy: {mode: replicated-job, labels: {skein.cron: '30 2 29 2 *'}}}}")

        def runs():
            return self.node.get("/v1.44/services/cron_a")["JobStatus"]["JobIteration"].get("Index", 0)

        for version in (1, 1, 2):
            self.assertIn("job runs by its schedule", self.deploy(text % version, "--detach=false", name="cron"))
        self.node.docker("stack", "deploy", "--resolve-image", "never", "-c", self.write("stack.yml", text % 1), "cron")
        self.node.docker("service", "rollback", "--detach", "cron_a")
        self.assertEqual(runs(), 0)
        self.node.docker("service", "update", "--detach", "--no-resolve-image", "--force", "cron_a")
        self.assertEqual(runs(), 1)
        self.node.docker("stack", "rm", "cron")

    def test_changed_content_is_refused_by_name(self):
        self.node.skein("setting", "set", "secrets.versions", "off")
        self.addCleanup(self.node.skein, "setting", "set", "secrets.versions", "on")
        text = "services: {a: {image: 'skein/whoami:1', configs: [c]}}\nconfigs: {c: {file: ./changing}}\n"
        self.write("changing", "one")
        self.deploy(text, name="content")
        self.deploy(text, name="content")
        self.write("changing", "two")
        before = self.objects()
        told = self.deploy(text + "networks: {n: }\n", status=1, name="content")
        self.assertIn("config content_c exists with other content", told)
        self.assertEqual(self.objects(), before)
        self.node.docker("stack", "rm", "content")

    def test_what_the_cluster_refuses_changes_nothing(self):
        self.node.create("taken", "--publish", "9090:80")
        before = self.objects()
        told = self.deploy("services:\n  a: {image: 'skein/whoami:1', networks: [n]}\n"
                           "  b: {image: 'skein/whoami:1', ports: ['9090:80'], secrets: [s]}\n"
                           "networks: {n: }\nsecrets: {s: {file: ./key}}\n", status=1, name="refused")
        self.assertIn("service refused_b: port '9090' is already in use", told)
        self.assertEqual(self.objects(), before)
        self.node.docker("service", "rm", "taken")


if __name__ == "__main__":
    unittest.main()
