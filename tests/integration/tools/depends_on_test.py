"""depends_on with conditions in `skein stack deploy`, and the same order after a power cut."""
import os
import unittest

import shell_image
from lab import Lab, wait_until

# The database is healthy while the file `well` exists. Each program notes its start.
STACK = """
x-common: &common
  image: skein/shell:1
  stop_signal: SIGKILL
  volumes: ["{folder}:/notes"]
services:
  db:
    <<: *common
    command: sh -c "echo db >> /notes/order; exec sleep 1000"
    environment: [VERSION={version}]
    healthcheck: {{test: test -e /notes/well, interval: 100ms, start_interval: 100ms, start_period: 10m, retries: 9999}}
    deploy: {{placement: {{constraints: [node.hostname==node2]}}, restart_policy: {{delay: 0s}}}}
  migrate:
    <<: *common
    command: sh -c "echo migrate >> /notes/order"
    depends_on:
      db: {{condition: service_healthy}}
  app:
    <<: *common
    command: sh -c "echo app >> /notes/order; exec sleep 1000"
    depends_on:
      db: {{condition: service_healthy, restart: true}}
      migrate: {{condition: service_completed_successfully}}
      absent: {{condition: service_started, required: false}}
    deploy: {{placement: {{constraints: [node.hostname==node1]}}, restart_policy: {{delay: 0s}}}}
  agent:
    <<: *common
    command: sleep 1000
    depends_on:
      db: {{condition: service_started}}
      broken: {{condition: service_healthy, required: false}}
  broken:
    <<: *common
    command: /no/such/program
    deploy: {{restart_policy: {{condition: none}}}}
"""
MIGRATED = """
services:
  app:
    image: skein/shell:1
    command: sleep 1000
    stop_signal: SIGKILL
    environment: [VERSION={version}]
    depends_on: {{migrate: {{condition: service_completed_successfully, restart: true}}}}
    deploy: {{update_config: {{monitor: 1ms}}}}
  migrate:
    image: skein/shell:1
    command: ["{migration}"]
    deploy: {{restart_policy: {{condition: none}}}}
"""


class StartOrderTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)

    def deploy(self, node, text, status=0):
        with open(node.home + "/stack.yaml", "w", encoding="ascii") as file:
            file.write(text)
        node.skein("stack", "deploy", "--detach", "--resolve-image", "never", "-c", node.home + "/stack.yaml", "shop",
                   status=status)
        return node.stderr

    def test_conditions_hold_at_the_first_start_after_a_power_cut_and_in_an_update(self):
        one, two = self.lab.swarm(managers=1, workers=1)
        for host in (one, two):
            shell_image.load(host)
        folder = one.home + "/notes"
        os.mkdir(folder)

        def order():
            with open(folder + "/order", "a+", encoding="ascii") as file:
                file.seek(0)
                return file.read().split()

        def app_waits_for_db():
            def errors():
                return [task["Status"].get("Err") for task in one.tasks("shop_app", running=False)]
            wait_until(lambda: "waits for service db" in errors(), errors)

        def starts_when_well(before, after):
            app_waits_for_db()
            wait_until(lambda: "db" in order(), "the database starts")
            self.assertEqual(order(), before)
            os.mknod(folder + "/well")
            wait_until(lambda: "app" in order(), order)
            one.wait_running("shop_app", 1)
            self.assertEqual([name for name in order() if name in after], after)
            os.unlink(folder + "/well")
            os.unlink(folder + "/order")

        said = self.deploy(one, STACK.format(folder=folder, version=1))
        self.assertIn("services.migrate runs as a replicated-job", said)
        one.wait_running("shop_agent", 1)
        starts_when_well(["db"], ["db", "migrate", "app"])

        for host in (one, two):
            host.power_off()
        one.start()
        app_waits_for_db()  # the log still says that the database runs
        two.start()
        starts_when_well(["db"], ["db", "app"])

        self.deploy(one, STACK.format(folder=folder, version=2))
        starts_when_well(["db"], ["db", "app"])

    def test_a_failed_migration_ends_the_deployment_and_a_rollback_starts_the_old_version(self):
        node = self.lab.daemon().start().swarm()
        shell_image.load(node)

        def deploy(version, migration, status):
            with open(node.home + "/stack.yaml", "w", encoding="ascii") as file:
                file.write(MIGRATED.format(version=version, migration=migration))
            return node.skein("stack", "deploy", "--detach=false", "--resolve-image", "never", "-c",
                              node.home + "/stack.yaml", "shop", status=status)
        deploy(1, "true", 0)
        self.assertIn("service shop_app waits for service migrate, which has failed", deploy(2, "false", 1))
        node.docker("service", "rollback", "--detach", "shop_app")
        task, = node.wait_running("shop_app", 1)
        self.assertEqual(task["Spec"]["ContainerSpec"]["Env"], ["VERSION=1"])
        deploy(3, "true", 0)

    def test_mistakes_are_refused_before_anything_is_deployed(self):
        node = self.lab.daemon().start().swarm()
        for first, second, message in (
                ("{b: {condition: service_ready}}", "", "services.a.depends_on.b.condition must be service_started"),
                ("{b: {restart: 3}}", "", "services.a.depends_on.b.restart must be a boolean"),
                ("{c: {condition: service_started}}", "", 'service "a" depends on undefined service "c"'),
                ("{b: {}}", "depends_on: {a: {}}", "dependency cycle detected among the services a, b"),
                ("{b: {condition: service_completed_successfully}}", "deploy: {mode: global}", "be replicated-job")):
            text = "services: {a: {image: x, depends_on: %s}, b: {image: x, %s}}" % (first, second)
            self.assertIn(message, self.deploy(node, text, status=1))
        self.assertEqual(node.docker("service", "ls", "-q"), "")
