"""`skein stack clone` and `skein revert --with-data` after a migration that destroys the rows of another service."""
import copy
import json
import os
import re
import shlex
import unittest
from concurrent.futures import ThreadPoolExecutor

import shell_image
from lab import Lab, wait_until

# A request for /cgi-bin/drop stands for DROP TABLE.
DATABASE = ("mkdir -p /tmp/cgi-bin; printf '#!/bin/sh\\n: >/store/rows; echo\\n' >/tmp/cgi-bin/drop; "
            "chmod +x /tmp/cgi-bin/drop; exec httpd -f -p 80 -h /tmp")
BAD_MIGRATION = "until timeout 2 wget -q -O - http://db/cgi-bin/drop; do sleep 0.2; done; exec sleep 1000"


class UndoDataTest(unittest.TestCase):
    def setUp(self):
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        (self.node,) = self.lab.swarm()
        shell_image.load(self.node)

    def deploy(self, script):
        common = {"image": shell_image.NAME, "stop_signal": "SIGKILL"}
        stack = {"version": "3.8",
                 "services": {"db": dict(common, command=["sh", "-c", DATABASE], volumes=["data:/store"],
                                         ports=[{"target": 80}]),
                              "app": dict(common, command=["sh", "-c", script], volumes=["cache:/cache"])},
                 "volumes": {"data": {"driver": "skein", "driver_opts": {"size": "256M", "copies": "1"}}, "cache": {}}}
        path = os.path.join(self.node.home, "shop.yaml")
        with open(path, "w", encoding="utf-8") as file:
            json.dump(stack, file)
        self.node.docker("stack", "deploy", "--resolve-image", "never", "-c", path, "shop")

    def shell(self, service, script):
        container = self.node.wait_running(service, 1, 60)[0]["Status"]["ContainerStatus"]["ContainerID"]
        return self.node.docker("exec", container, "sh", "-c", script)

    def rows(self, stack):
        return self.shell(stack + "_db", "cat /store/rows").split()

    def script_of_app(self):
        return self.node.get("/services/shop_app")["Spec"]["TaskTemplate"]["ContainerSpec"]["Args"][-1]

    def begin_slow_database(self):
        """Its tasks stop only when they are killed. Version 1 has written a row before snapshot 1, and version 2 one
        after it."""
        self.background = ThreadPoolExecutor()
        self.addCleanup(self.background.shutdown)
        self.node.docker("service", "create", "-d", "--no-resolve-image", "--name", "slow_db", "-e", "V=1",
                         "--stop-grace-period", "50s", "--mount",
                         "src=data,dst=/store,volume-driver=skein,volume-opt=size=256M,volume-opt=copies=1",
                         shell_image.NAME, "sleep", "1000")
        self.shell("slow_db", "echo $V >>/store/rows")
        self.node.docker("service", "update", "-d", "--env-add", "V=2", "slow_db")
        self.end_stopping_task()
        self.shell("slow_db", "echo $V >>/store/rows")

    def end_stopping_task(self):
        wait_until(lambda: not self.node.tasks("slow_db"), "its task is told to stop")
        self.node.docker("kill", self.node.docker("ps", "-q", "-f", "name=slow_db"))

    def wait_for_restore(self):
        wait_until(lambda: "VolumeMoveBegun" in self.node.skein("log", "tail", "--filter", "type=VolumeMoveBegun"),
                   "a restore has begun")

    def follow_advice_after_failed_restore(self, advice):
        """-> the version that runs, and the rows"""
        node = self.node
        self.begin_slow_database()
        node.create("unrelated", "--replicas", "0")
        client = copy.copy(node)  # for a stderr of its own
        undo = self.background.submit(client.skein, "revert", "-d", "--service", "slow_db", "--with-data", "--yes",
                                      status=1)
        self.wait_for_restore()
        node.skein("volume", "move", "--cancel", "data")
        undo.result()
        self.end_stopping_task()
        wait_until(lambda: "is paused" in node.docker("service", "ps", "--no-trunc", "slow_db"), "its task waits")
        self.assertIn("the volume is paused", node.skein("volume", "ls"))
        said = node.skein(*shlex.split(client.stderr.split(advice + ": skein ")[1].splitlines()[0]), "--yes", "-d")
        node.docker(*said.split("until: docker ")[1].splitlines()[0].split())
        node.get("/services/unrelated")
        self.undo_words = shlex.split(said.split("To undo this: skein ")[1].splitlines()[0])
        return self.shell("slow_db", "echo $V; cat /store/rows").split()

    def test_a_failed_restore_starts_no_task_and_can_be_repeated(self):
        self.assertEqual(self.follow_advice_after_failed_restore("To try again"), ["1", "1"])
        said = self.node.skein(*self.undo_words, "--yes", status=1)
        self.assertIn("a revert had failed to restore it", said + self.node.stderr)

    def test_undoing_a_revert_whose_restore_has_failed_keeps_the_data(self):
        self.assertEqual(self.follow_advice_after_failed_restore("To undo that"), ["2", "1", "2"])
        self.assertNotIn("before-restore", self.node.skein("volume", "snapshot", "ls"))

    def test_a_restore_that_cannot_begin_pauses_its_volume(self):
        node, worker = self.node, self.lab.host().start()
        worker.join(node)
        shell_image.load(worker)
        create = ("service", "create", "-d", "--no-resolve-image", "--label", "com.docker.stack.namespace=shop")
        node.docker(*create, "--name", "db", "--stop-signal", "KILL", "--constraint", "node.role==worker", "--mount",
                    "src=data,dst=/store,volume-driver=skein,volume-opt=size=256M,volume-opt=copies=1",
                    shell_image.NAME, "sleep", "1000")
        node.wait_running("db", 1, 60)
        node.skein("tag", "good")
        node.docker("service", "update", "--update-monitor", "1ms", "-q", "--env-add", "V=2", "db")
        node.docker(*create, "--name", "slow", "--stop-grace-period", "50s", "--constraint", "node.role==manager",
                    shell_image.NAME, "sleep", "1000")
        node.wait_running("slow", 1, 60)
        client = copy.copy(node)  # for a stderr of its own
        with ThreadPoolExecutor() as background:
            undo = background.submit(client.skein, "revert", "-d", "--stack", "shop", "--to", "good", "--with-data",
                                     "--yes",
                                     status=1)
            wait_until(lambda: "slow" not in node.docker("service", "ls"), "the revert waits for that service's task")
            node.skein("volume", "move", "data", node.name, status=1)
            self.assertIn("is being moved or restored", node.stderr)
            worker.power_off()
            wait_until(lambda: node.nodes()[worker.name][0] == "Down", node.nodes, 45)
            node.docker("kill", node.docker("ps", "-q", "-f", "name=slow"))
            undo.result()
        self.assertIn("the volume is paused", client.stderr)
        worker.start()
        wait_until(lambda: "is paused" in node.docker("service", "ps", "--no-trunc", "db"), "its task waits")
        self.assertEqual(worker.docker("ps", "-q"), "")

    def test_undoing_an_update_during_a_restore_keeps_the_restore(self):
        node = self.node
        self.begin_slow_database()
        restore = self.background.submit(node.skein, "volume", "restore", "data@1", "--yes")
        self.wait_for_restore()
        node.docker("service", "update", "-d", "--env-add", "V=3", "--stop-signal", "KILL", "slow_db")
        self.end_stopping_task()
        restore.result()
        self.shell("slow_db", "echo $V >>/store/rows")
        node.skein("revert", "-d", "--service", "slow_db", "--with-data", "--yes")
        self.assertEqual(self.shell("slow_db", "echo $V; cat /store/rows").split(), ["2", "1"])

    def test_a_revert_is_not_undone_with_an_older_snapshot(self):
        node = self.node
        self.deploy("exec sleep 1000")
        self.shell("shop_db", "true")
        node.docker("service", "update", "--update-monitor", "1ms", "-q", "--env-add", "V=2", "shop_db")
        node.skein("revert", "-d", "--service", "shop_db", "--with-data", "--yes")
        self.shell("shop_db", "true")
        node.skein("volume", "snapshot", "rm", "shop_data@2")
        said = node.skein("revert", "-d", "--service", "shop_db", "--with-data", "--yes", status=1)
        self.assertIn("no snapshot from just before that revert", said + node.stderr)

    def test_the_plan_warns_of_a_snapshot_from_after_another_update(self):
        node = self.node
        self.deploy("exec sleep 1000")
        for service in ("shop_app", "shop_db"):
            self.shell(service, "true")
        node.skein("tag", "before")
        for service in ("shop_app", "shop_db"):
            node.docker("service", "update", "--update-monitor", "1ms", "-q", "--env-add", "V=2", service)
        words = ("revert", "--stack", "shop", "--to", "before", "--with-data", "--plan")
        self.assertNotIn("The snapshot of", node.skein(*words))
        node.skein("volume", "snapshot", "rm", "shop_data@1")
        self.assertIn("may contain what service shop_app wrote after its update", node.skein(*words))
        self.assertIn("shop_data has no snapshot from before the first change since that moment", node.skein(*words))

    def test_the_plan_warns_of_a_snapshot_from_before_the_spec(self):
        node = self.node
        self.begin_slow_database()
        words = ("revert", "--service", "slow_db", "--with-data", "--plan")
        self.assertNotIn("The snapshot of", node.skein(*words))
        node.docker("service", "update", "-d", "--label-add", "starts=nothing", "slow_db")
        self.assertIn("is older than the spec to which service slow_db returns", node.skein(*words))
        node.docker("service", "rm", "slow_db")
        self.assertIn("Without --with-data, volume data keeps all that it wrote", node.skein(*words))

    def test_revert_and_diff_say_that_a_volume_was_removed(self):
        node = self.node
        self.deploy("exec sleep 1000")
        self.shell("shop_db", "true")
        node.wait_running("shop_app", 1, 60)
        node.skein("tag", "good")
        node.docker("stack", "rm", "shop")
        wait_until(lambda: node.docker("volume", "rm", "shop_data", status=None), lambda: node.stderr)
        wait_until(lambda: "shop_data" not in node.skein("volume", "ls"), "the volume is removed")
        self.assertRegex(node.skein("diff", "--from", "good", status=2), r"volume shop_data: removed\n  by root")
        self.assertIn("Volume shop_data was removed; its data does not return. Tasks start with an empty one.",
                      node.skein("revert", "-d", "--stack", "shop", "--to", "good", "--yes"))
        self.shell("shop_db", "true")
        self.assertIn("the earlier data was removed", node.skein("diff", "--from", "good", "--stack", "shop", status=2))

    def test_the_plan_names_a_manual_snapshot_from_before_the_moment(self):
        node = self.node
        self.deploy("exec sleep 1000")
        self.shell("shop_db", "true")
        snapshot = node.skein("volume", "snapshot", "create", "shop_data")
        node.skein("tag", "good")
        node.docker("service", "update", "--update-monitor", "1ms", "-q", "--env-add", "V=2", "shop_db")
        plan = node.skein("revert", "--service", "shop_db", "--with-data", "--plan")
        number = re.search(r"shop_data@(\d+)", snapshot)[1]
        self.assertIn("skein volume restore shop_data@" + number, plan)
        plan = node.skein("revert", "--service", "shop_db", "--to", "good", "--with-data", "--plan")
        self.assertIn("from snapshot %s of" % number, plan)

    def test_a_repeated_revert_does_not_bring_back_what_it_has_discarded(self):
        node = self.node
        self.deploy("exec sleep 1000")
        self.shell("shop_db", "echo good >/store/rows")
        node.skein("volume", "snapshot", "create", "shop_data")
        moment = node.skein("log", "tail", "--format", "json").splitlines()[-1]
        node.docker("config", "create", "later", "-", typed="x")
        self.shell("shop_db", "echo bad >/store/rows")
        for _ in range(2):
            node.skein("revert", "-d", "--stack", "shop", "--to", str(json.loads(moment)["index"]), "--with-data",
                       "--yes")
            self.assertEqual(self.rows("shop"), ["good"])

    def test_plans_and_updates_warn_that_snapshots_are_removed(self):
        node = self.node
        mount = "src=data,dst=/store,volume-driver=skein,volume-opt=size=256M,volume-opt=copies=1,volume-opt=keep="
        node.docker("service", "create", "-d", "--no-resolve-image", "--name", "db", "--stop-signal", "KILL",
                    "--mount", mount + "off", shell_image.NAME, "sleep", "1000")
        node.wait_running("db", 1, 60)
        node.docker("service", "update", "-d", "--mount-add", mount + "24h", "db")
        warning = "data gets keep=off, which removes its automatic snapshots"
        wait_until(lambda: warning in node.skein("revert", "--service", "db", "--plan") + node.stderr, "the plan warns")
        self.assertIn(warning, node.docker("service", "update", "-d", "--mount-add", mount + "off", "db") + node.stderr)

    def test_rows_that_a_migration_has_destroyed_come_back(self):
        node = self.node
        written = [str(number) for number in range(1, 101)]
        self.deploy("exec sleep 1000")
        node.wait_running("shop_app", 1, 60)
        self.shell("shop_db", "seq 100 >/store/rows")
        node.skein("tag", "good")
        self.deploy(BAD_MIGRATION)
        wait_until(lambda: self.rows("shop") == [], "the migration has dropped the rows")
        self.shell("shop_db", "echo later >/store/rows")

        self.assertIn("docker volume rm try_data", node.skein("stack", "clone", "shop", "try", "--at", "good"))
        self.assertEqual(self.rows("try"), written)
        self.assertFalse(node.get("/services/try_db")["Endpoint"].get("Ports"))
        self.assertTrue(node.get("/networks/try_default")["Internal"])
        self.shell("try_app", BAD_MIGRATION.replace("exec sleep 1000", "true"))
        self.assertEqual((self.rows("try"), self.rows("shop")), ([], ["later"]), "db means the clone's own")
        node.skein("stack", "clone", "shop", "try", status=1)
        self.assertIn("stack try exists already", node.stderr)

        self.assertIn("see --with-data", node.skein("revert", "--stack", "shop", "--to", "good", "--plan"))
        node.skein("revert", "-d", "--service", "shop_app", "--with-data", "--yes", status=1)
        self.assertIn("finds no volume of the driver skein", node.stderr)
        words = ["revert", "-d", "--stack", "shop", "--to", "good", "--with-data"]
        plan = node.skein(*words, "--plan")
        self.assertRegex(plan, r"restore volume shop_data\n  from snapshot \d+ of ")
        self.assertIn("Volume shop_cache does not have the driver skein", plan)
        self.assertEqual(self.rows("shop"), ["later"])
        first = json.loads(node.skein(*words, "--yes", "--format", "json"))
        self.assertEqual((self.rows("shop"), self.script_of_app()), (written, "exec sleep 1000"))

        # No spec differs for this one, so the migration does not run again when it is undone.
        self.shell("shop_db", "echo 101 >>/store/rows")
        second = json.loads(node.skein(*words, "--yes", "--format", "json"))
        self.assertEqual((second["steps_done"], self.rows("shop")), (1, written))
        self.assertIn("only --with-data undoes this", node.skein("revert", "--command", second["revert"], "--plan"))
        node.skein("revert", "-d", "--command", second["revert"], "--with-data", "--yes")
        self.assertEqual(self.rows("shop"), written + ["101"])

        node.skein("stack", "clone", "shop", "present")
        self.assertEqual(self.rows("present"), written + ["101"])

        node.skein("revert", "-d", "--command", first["revert"], "--with-data", "--yes")
        self.assertEqual(self.script_of_app(), BAD_MIGRATION)
        self.assertIn(self.rows("shop"), (["later"], []))
        self.assertIn("the chain is intact", node.skein("log", "verify", "--deep"))
