"""A deployment succeeds only if the new version works, and otherwise fails with the cause."""
import threading
import unittest

import shell_image
from lab import Lab, wait_until
from route_lab import Client

COMMON = "image: skein/shell:1, stop_signal: SIGKILL"
SITE = """services:
  web:
    {%s, volumes: ["%%s:/w"], command: httpd -f -h /w, environment: [V=%%d],
     deploy: {update_config: {monitor: 4s, order: start-first},
              labels: {skein.http.host: shop.test, skein.http.port: "80", skein.http.https: "off"%%s}}}
""" % COMMON


class DeploymentTest(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())
        (self.node,) = self.lab.swarm()
        shell_image.load(self.node)

    def deploy(self, text, status=0):
        said = self.node.skein("stack", "deploy", "--resolve-image", "never", "-c", "-", "shop", typed=text,
                               status=status)
        return said + "\n" + self.node.stderr

    def versions(self, service):
        return sorted(task["Spec"]["ContainerSpec"]["Env"][0] for task in self.node.tasks(service))

    def test_it_waits_for_all_at_once_and_not_for_what_is_unchanged(self):
        stack = "services: {%s}" % ", ".join("%s: {%s, command: sleep 999}" % (name, COMMON) for name in "abc")
        said = self.deploy(stack)
        self.assertLess(said.index("shop_c: overall progress"), said.index("Service shop_a converged"))
        self.assertIn("Waiting 1 seconds", said)
        self.assertNotIn("Waiting", self.deploy(stack))

    def test_a_service_that_never_comes_up_fails_it_and_one_that_needs_another_does_not(self):
        restarts = "deploy: {restart_policy: {delay: 300ms}}"
        self.node.docker("volume", "create", "--driver", "skein", "--opt", "copies=1", "--opt", "size=256M", "data")
        self.node.docker("volume", "update", "--availability", "pause", "data")
        said = self.deploy("volumes: {data: {external: true}}\n"
                           "services: {db: {%s, command: sh -c 'exit 3', %s}, web: {%s, command: sleep 999, "
                           "depends_on: {db: {condition: service_healthy}}, restart: 'no'}, "
                           "files: {%s, volumes: ['data:/data']}}" % (
                               COMMON + ", healthcheck: {test: 'false'}", restarts, COMMON, COMMON), status=1)
        self.assertRegex(said, "service shop_files does not come up: .*volume data is paused")
        self.assertRegex(said, r"service shop_db does not come up: .*non-zero exit \(3\)")
        self.assertRegex(said, "service shop_web does not come up: .*waits for service db")
        self.assertEqual(self.node.get("/services/shop_web")["Spec"]["TaskTemplate"]["RestartPolicy"]["Condition"],
                         "none")
        mount = "volumes: ['%s:/notes']" % self.node.home
        self.deploy("""services:
          slow: {%s, %s, command: sh -c 'sleep 4; touch /notes/up; exec sleep 999',
                 healthcheck: {test: test -e /notes/up, interval: 200ms, retries: 999}}
          eager: {%s, %s, command: sh -c 'test -e /notes/up && exec sleep 999', %s}""" % (
              COMMON, mount, COMMON, mount, restarts))

    def test_a_service_that_fails_while_others_start_fails_it(self):
        said = self.deploy("""services:
          early: {%s, command: sh -c 'sleep 4; exit 1', deploy: {update_config: {monitor: 1ms}}}
          late: {%s, command: sleep 999, deploy: {update_config: {monitor: 10s}}}""" % (COMMON, COMMON), status=1)
        self.assertIn("service shop_early was up, but has failed since", said)

    def test_a_bad_version_costs_one_task(self):
        stack = "services: {web: {%s, command: sh -c '%%s', environment: [V=%%d], deploy: {replicas: 4}}}" % COMMON
        self.deploy(stack % ("sleep 999", 1))
        self.assertIn("non-zero exit (7)", self.deploy(stack % ("sleep 1; exit 7", 2), status=1))
        self.assertEqual(self.versions("shop_web").count("V=1"), 3)

    def test_the_old_release_runs_on_if_the_migration_fails(self):
        stack = """services:
          app: {%s, command: sleep 999, environment: [V={0}], deploy: {{update_config: {{monitor: 1ms}}}},
                depends_on: {{migrate: {{condition: service_completed_successfully}}}}}}
          migrate: {%s, command: "test {0} != 2", restart: "no"}}""" % ("{" + COMMON, "{" + COMMON)
        self.deploy(stack.format(1))
        (before,) = self.node.tasks("shop_app")
        self.assertIn("job shop_migrate has failed", self.deploy(stack.format(2), status=1))
        self.assertEqual([task["ID"] for task in self.node.tasks("shop_app")], [before["ID"]])
        self.deploy(stack.format(3))
        self.assertEqual(self.versions("shop_app"), ["V=3"])

    def test_a_network_that_cannot_become_internal_is_refused(self):
        stack = "services: {web: {%s, deploy: {replicas: 0}}}\nnetworks: {default: {internal: %%s}}" % COMMON
        self.deploy(stack % "false")
        self.assertIn("network shop_default is not internal", self.deploy(stack % "true", status=1))

    def test_requests_that_fail_end_a_canary_and_a_deployment_and_are_a_problem(self):
        def answer(script):
            self.node.docker("run", "--rm", "-v", self.node.home + "/site:/w", shell_image.NAME, "sh", "-c",
                             "mkdir -p /w/cgi-bin; cd /w/cgi-bin; echo '#!/bin/sh\n%s; echo' >new; chmod +x new; "
                             "mv new index.cgi" % script)
        answer("echo Status: 200 fine")
        site, client, enough = self.node.home + "/site", Client(self.lab.outside()), threading.Event()
        self.deploy(SITE % (site, 1, ""))
        client.wait_for(self.node, "shop.test")

        def ask():
            while not enough.wait(0.03):
                client.ask(self.node, "shop.test")
        load = threading.Thread(target=ask)
        load.start()
        self.addCleanup(lambda: (enough.set(), load.join()))
        answer("echo Status: 500 broken")
        wait_until(lambda: "requests have failed" in self.node.skein("status", status=None), "the problem")
        self.assertIn("the last change before it was that of shop_web", self.node.skein("status", status=1))
        self.assertIn("before the update", self.deploy(SITE % (site, 2, ', skein.canary: "50%:5s"'), status=1))
        self.assertIn("service shop_web runs, but", self.deploy(SITE % (site, 3, ""), status=1))
        answer("echo Status: 200 fine")
        self.deploy(SITE % (site, 4, ""))
        self.assertEqual(self.node.skein("status"), "No problems.")


if __name__ == "__main__":
    unittest.main()
