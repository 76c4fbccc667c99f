"""Volume plugins: Docker's results and calls, ends of the daemon, plugins that fail, and services."""
import os
import subprocess
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

import shell_image
from lab import Lab, binary, wait_until
from volume_plugin import VolumePlugin
from volume_plugin_steps import check_steps

IMAGE = shell_image.NAME


class DockersResultsTest(unittest.TestCase):
    def test_output_and_calls(self) -> None:
        with Lab() as lab:
            node = lab.daemon().start()
            check_steps(self, node, node.plugin_folder, is_skein=True)


class WithPlugin(unittest.TestCase):
    def setUp(self) -> None:
        self.lab = Lab()
        self.addCleanup(self.lab.clean)
        self.node = self.lab.daemon()
        self.plugin = VolumePlugin(self.node.plugin_folder + "/rec.sock", self.node.home + "/rec")
        self.addCleanup(self.plugin.stop)
        shell_image.load(self.node.start())

    def run_with(self, volume: str, *flags: str, status: int | None = 0) -> str:
        mount = "src=%s,dst=/x,volume-driver=rec" % volume
        return str(self.node.docker("run", "-d", "--network", "none", "--mount", mount, *flags, IMAGE, "sleep", "1000",
                                    status=status))

    def pid_of(self, container: str) -> int:
        return int(self.node.get("/containers/%s/json" % container)["State"]["Pid"])

    def ids(self, call: str, volume: str) -> list[str]:
        return [user for each, name, user in self.plugin.calls if (each, name) == (call, volume)]

    def hang(self, call: str, volume: str) -> threading.Event:
        """The call is carried out when the event is set."""
        go_on = threading.Event()
        self.addCleanup(go_on.set)

        def wait() -> None:
            go_on.wait(120)

        self.plugin.faults[call, volume] = wait
        return go_on

    def wait_for_mounted(self, *volumes: str) -> None:
        wait_until(lambda: sorted(name for name, _ in self.plugin.mounted) == sorted(volumes),
                   lambda: "%s are mounted; calls: %s" % (volumes, self.plugin.calls))


class DaemonEndsTest(WithPlugin):
    def test_only_containers_that_have_ended_lose_their_mounts(self) -> None:
        stays, ends = self.run_with("data"), self.run_with("data")
        self.run_with("again", "--name", "again", "--restart", "always")
        first, second = self.ids("Mount", "data")
        pids = self.pid_of(ends), self.pid_of("again"), self.pid_of(self.run_with("again"))
        self.node.kill()
        self.plugin.stop()
        for pid in pids:
            self.lab.end(pid)
        self.node.start()
        wait_until(lambda: "unmount failed, will try again" in self.node.log(), self.node.log)
        self.plugin.start()
        wait_until(lambda: self.ids("Unmount", "data") and self.pid_of("again"), lambda: str(self.plugin.calls))
        self.assertEqual([call for call, name, _ in self.plugin.calls if name == "again" and "ount" in call],
                         ["Mount", "Mount", "Unmount", "Unmount", "Mount"])
        self.assertEqual(self.ids("Unmount", "data"), [second])
        self.node.docker("stop", "-t", "0", stays)
        self.assertEqual(self.ids("Unmount", "data"), [second, first])

    def test_an_interrupted_mount_is_undone_when_nobody_has_the_volume(self) -> None:
        database = self.run_with("data")
        go_on = self.hang("Mount", "data")
        with ThreadPoolExecutor() as pool:
            pool.submit(self.run_with, "data", status=None)
            wait_until(lambda: len(self.ids("Mount", "data")) == 2, "the second Mount")
            self.node.kill()
        go_on.set()
        self.node.start()
        self.node.docker("rm", "-f", self.run_with("other"))
        self.assertEqual(self.ids("Unmount", "data"), [])
        self.node.docker("stop", "-t", "0", database)
        self.assertEqual(sorted(self.ids("Unmount", "data")), sorted(self.ids("Mount", "data")))

    def test_cleanup_unmounts(self) -> None:
        self.run_with("data", "--stop-timeout", "0")
        self.node.stop()
        self.wait_for_mounted("data")
        subprocess.run(["nsenter", "--net=/run/netns/" + self.node.netns, binary("skeind"), "cleanup", "--data-root",
                        self.node.data_root, "--exec-root", self.node.exec_root, "--cgroup-parent", self.node.cgroup,
                        "--plugin-dir", self.node.plugin_folder], check=True, capture_output=True, timeout=60)
        self.assertEqual(self.plugin.mounted, [])


class FailingPluginTest(WithPlugin):
    def test_calls_that_hang_delay_nothing_else(self) -> None:
        names = ["hangs%d" % number for number in range(7)]  # more than the executor has workers
        for name in names:
            self.hang("Mount", name)
        with ThreadPoolExecutor(len(names)) as pool:
            for name in names:
                pool.submit(self.run_with, name, status=None)
            wait_until(lambda: all(self.ids("Mount", name) for name in names), "all Mounts")
            self.node.docker("rm", "-f", self.run_with("free"))
            self.node.docker("run", "--rm", "--network", "none", "-v", "plain:/x", IMAGE, "true")
            self.assertEqual(self.node.docker("volume", "inspect", "-f", "{{.Driver}}", "plain", names[0]),
                             "local\nrec")
            self.assertEqual(len(self.node.docker("ps", "-aq").split()), len(names))
            self.assertEqual(self.node.stop(), 0)
        for name in names:
            self.hang("Unmount", name)
        self.node.start()
        wait_until(lambda: all(self.ids("Unmount", name) for name in names), "all Unmounts")
        self.node.docker("rm", "-f", self.run_with("free"))

    def test_answers_that_make_no_sense(self) -> None:
        for number, (body, cause) in enumerate([
                (b'{"Mountpoint": "data"}', "not an absolute path"), (b'{"Mountpoint": "/tmp/.."}', "root of the node"),
                (b'{"Mountpoint": "/no/such"}', "No such file"), (b"{}", "not an absolute path"),
                (b"<html>", "cannot read the answer"), (b" " * (2 << 20), "larger than 1 MiB")]):
            name = "odd%d" % number

            def answer(name: str = name, body: bytes = body) -> bytes:
                self.plugin.mounted.append((name, self.ids("Mount", name)[-1]))
                return body

            self.plugin.faults["Mount", name] = answer
            self.run_with(name, "--rm", status=None)
            self.assertRegex(self.node.stderr, "error while mounting volume '%s': .*%s" % (name, cause))
        self.wait_for_mounted()
        self.assertEqual([call for call, _, _ in self.plugin.calls if "ount" in call].count("Unmount"), 6)

    def test_a_plugin_that_is_down_keeps_its_names(self) -> None:
        database = self.run_with("data")
        self.plugin.stop()
        listed = self.node.get("/volumes")
        self.assertEqual([volume["Name"] for volume in listed["Volumes"]], ["data"])
        self.assertRegex(listed["Warnings"][0], "^list rec: .*cannot reach plugin rec")
        self.node.docker("volume", "inspect", "data", status=1)
        self.assertIn("cannot reach plugin rec", self.node.stderr)
        self.node.docker("rm", "-f", database)
        self.node.docker("run", "--rm", "--network", "none", "-v", "plain:/x", IMAGE, "true")
        self.plugin.start()
        self.wait_for_mounted()

        self.plugin.faults["Get", "data"] = lambda: b'{"Err": "the storage is offline"}'
        self.node.docker("create", "-v", "data:/x", IMAGE, "true", status=1)
        self.assertIn("the storage is offline", self.node.stderr)
        del self.plugin.options["data"]  # as by another node
        self.node.docker("volume", "create", "data")

    def test_passwords_rules_and_names_of_drivers(self) -> None:
        self.node.docker("volume", "create", "-d", "rec", "-o", "o=user=ana,password=hunter2", "--label", "tier=prod",
                         "data")
        container = self.run_with("data")
        self.plugin.faults["Unmount", "data"] = lambda: b'{"Err": "busy: hunter2"}'
        self.node.docker("rm", "-f", container)
        self.assertIn("busy: ***", self.node.log())
        self.assertNotIn("hunter2", self.node.log())
        del self.plugin.faults["Unmount", "data"]
        self.wait_for_mounted()

        for driver, why in (("skein", "on a manager"), ("../plugins/rec", "not found"), ("absent", "not found")):
            self.node.docker("volume", "create", "-d", driver, "new", status=1)
            self.assertIn(why, self.node.stderr)
        self.node.docker("plugin", "install", "localhost/x", status=1)
        self.assertIn("managed plugins are not available", self.node.stderr)

        rules = os.path.join(self.node.home, "rules.json")
        with open(rules, "w", encoding="ascii") as file:
            file.write('{"rules": [{"deny": ["volume rm"], "labels": ["tier=prod"], "message": "ask first"}]}')
        self.node.stop()
        self.node.flags += ["--access-rules", rules]
        self.node.start().docker("volume", "rm", "-f", "data", status=1)
        self.assertIn("ask first", self.node.stderr)
        self.assertEqual(list(self.plugin.options), ["data"])


class ServiceTest(WithPlugin):
    def test_a_task_has_its_volume_only_while_it_runs(self) -> None:
        node = self.node
        node.docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        stack = """{"version": "3.8", "services": {"db": {"image": "%s", "command": "sleep 1000",
            "stop_grace_period": "0s", "volumes": ["data:/data"], "deploy": {"restart_policy": {"delay": "1h"}}}},
            "volumes": {"data": {"name": "db-{{.Task.Slot}}", "driver": "rec",
                                 "driver_opts": {"of": "{{.Service.Name}}"}}}}""" % IMAGE
        node.docker("stack", "deploy", "--resolve-image", "never", "-c", "-", "shop", typed=stack)
        node.wait_running("shop_db", 1)
        self.assertEqual(self.plugin.options, {"db-1": {"of": "shop_db"}})
        self.assertEqual(os.listdir(self.plugin.folder("db-1")), ["seed"])

        # The next task is prepared at once, and waits for the delay, also across an end of the daemon.
        self.lab.end(node.tasks("shop_db")[0]["Status"]["ContainerStatus"]["PID"])
        wait_until(lambda: any(task["Status"]["State"] == "ready" for task in node.tasks("shop_db", running=False)),
                   "a prepared task")
        self.assertEqual(self.plugin.mounted, [])
        node.kill()
        node.start().docker("service", "update", "--detach", "--restart-delay", "0s", "--force", "shop_db")
        old = node.wait_running("shop_db", 1)[0]["ID"]
        node.docker("service", "update", "--detach", "--force", "shop_db")
        wait_until(lambda: [task for task in node.tasks("shop_db") if task["ID"] != old], "the next task")
        node.docker("service", "rm", "shop_db")
        self.wait_for_mounted()
        self.assertEqual([call for call, _, _ in self.plugin.calls if "ount" in call], ["Mount", "Unmount"] * 3)

    def test_a_prepared_task_starts_after_an_end_of_the_daemon(self) -> None:
        node = self.node
        node.docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        node.docker("service", "create", "--detach", "--no-resolve-image", "--name", "db", "--stop-grace-period", "1h",
                    "--mount", "dst=/data,volume-driver=rec", IMAGE, "sleep", "1000")
        pid = node.wait_running("db", 1)[0]["Status"]["ContainerStatus"]["PID"]
        node.docker("service", "update", "--detach", "--force", "db")
        ready = wait_until(lambda: [task["ID"] for task in node.tasks("db", running=False)
                                    if task["Status"]["State"] == "ready"], "a prepared task")
        self.assertEqual((len(self.plugin.options), len(self.plugin.mounted)), (2, 1))
        node.kill()
        self.lab.end(pid)
        self.assertEqual([task["ID"] for task in node.start().wait_running("db", 1)], ready)
        wait_until(lambda: len(self.plugin.mounted) == 1, lambda: str(self.plugin.calls))
        self.assertEqual(len(self.plugin.options), 2)
        node.docker("swarm", "leave", "--force")
        wait_until(lambda: not self.plugin.options, lambda: str(self.plugin.calls))
