"""Nodes and clients of the previous release beside this one, before and after the log's level rises."""
import contextlib
import lzma
import os
import pathlib
import shutil
import subprocess
import sys
import unittest
from typing import Any

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
from lab import Daemon, Lab, binary, wait_until  # noqa: E402  pylint: disable=wrong-import-position
from route_lab import Client, Load, create_site, proxy_pid, route_labels  # noqa: E402

VOLUME = ("--mount", "type=volume,src=data,dst=/data")
PREVIOUS, TOO_OLD = "236ebd86", "4ea57cb"  # 0.3 and 0.2
UPGRADE_FIRST = "runs a release before 0.3: upgrade it to 0.3 first"


def unpacked(program: str, folder: str, release: str = PREVIOUS) -> str:
    path = os.path.join(folder, release + "-" + program)
    with lzma.open(os.path.join(os.environ["SKEIN_RELEASES"], release, program + ".xz")) as packed:
        with open(path, "wb") as file:
            shutil.copyfileobj(packed, file)
    os.chmod(path, 0o755)
    return path


def lead_beside(new: Daemon, old: Daemon) -> None:
    """Makes a cluster of two started managers that `new` leads. One that `new` has founded would refuse `old`."""
    old.docker("swarm", "init", "--advertise-addr", old.address)
    new.join(old, "manager")

    def role() -> str:
        return str(new.docker("node", "ls", "--filter", "name=" + new.name, "--format", "{{.ManagerStatus}}",
                              status=None))
    for _ in range(20):
        if wait_until(lambda: role() in ("Leader", "Reachable") and role(), role, 60) == "Leader":
            return
        old.stop()
        old.start()
    raise AssertionError("the new manager has never been elected")


class LogLevelTest(unittest.TestCase):
    def setUp(self) -> None:
        self.lab = lab = Lab()
        self.addCleanup(lab.clean)
        self.first, self.second = lab.host(), lab.host()
        self.old = unpacked("skeind", self.first.home)
        self.second.program = self.old

    def found(self) -> None:
        self.first.start().docker("swarm", "init", "--advertise-addr", self.first.address)
        self.second.start()
        for host in (self.first, self.second):
            host.docker("load", "-i", binary("whoami.tar"))

    def write(self, text: str) -> str:
        path = os.path.join(self.first.home, "content")
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def test_an_old_worker_gets_the_content_of_the_tasks_spec(self) -> None:
        self.found()
        self.second.join(self.first)
        self.first.docker("secret", "create", "pw", "-", typed="one")
        self.first.create("app", "--secret", "pw", "--constraint", "node.role==worker")

        def contents() -> list[str]:
            found = []
            for task in self.first.tasks("app"):
                with contextlib.suppress(OSError):  # it has just ended
                    pid = task["Status"]["ContainerStatus"]["PID"]
                    found.append(pathlib.Path("/proc/%d/root/run/secrets/pw" % pid).read_text(encoding="utf-8"))
            return found

        wait_until(lambda: contents() == ["one"], contents)
        self.first.skein("secret", "update", "pw", self.write("two"))
        wait_until(lambda: contents() == ["two"], contents)
        self.first.docker("service", "rollback", "--detach", "app")
        wait_until(lambda: contents() == ["one"], contents)

    def start_as(self, host: Any, program: str | None) -> None:
        host.stop()
        host.program = program
        host.start()

    def test_a_manager_that_is_too_old_is_told_the_step(self) -> None:
        self.first.program = self.second.program = unpacked("skeind", self.first.home, TOO_OLD)
        self.found()
        self.second.join(self.first, "manager")
        wait_until(lambda: self.first.nodes()[self.second.name][2] == "Reachable", self.first.nodes)
        self.start_as(self.second, None)
        wait_until(lambda: UPGRADE_FIRST in self.first.log(), self.first.log)
        self.start_as(self.first, self.old)
        wait_until(lambda: self.second.http("GET", "/v1.44/nodes")[0] == 200, self.second.log, 60)

    def test_a_join_with_a_release_that_is_too_old_is_refused_in_both_directions(self) -> None:
        self.second.program = unpacked("skeind", self.first.home, TOO_OLD)
        self.found()

        def refusal(joiner: Any, manager: Any) -> str:
            token = manager.docker("swarm", "join-token", "-q", "worker")
            joiner.docker("swarm", "join", "--token", token, "--advertise-addr", joiner.address,
                          manager.address + ":2377", status=1)
            self.assertEqual(list(manager.nodes()), [manager.name])
            return str(joiner.stderr)

        self.assertIn(UPGRADE_FIRST, refusal(self.second, self.first))
        self.first.docker("swarm", "leave", "--force")
        self.second.docker("swarm", "init", "--advertise-addr", self.second.address)
        self.assertIn(UPGRADE_FIRST, refusal(self.first, self.second))

    def owners(self) -> str:
        return str(self.first.skein("volume", "owners", "--format", "{{.Name}} {{.Node}} {{.LeftBehindOn}}"))

    def test_an_old_manager_agrees_with_a_new_leader_on_the_state(self) -> None:
        lead_beside(self.first.start(), self.second.start())
        for host in (self.first, self.second):
            host.docker("load", "-i", binary("whoami.tar"))
        wait_until(lambda: self.first.nodes()[self.second.name][2] == "Reachable", self.first.nodes)
        self.first.create("db", *VOLUME)
        self.first.wait_running("db", 1)
        self.first.create("night", "--mode", "replicated-job", "--label", "skein.cron=@yearly")
        self.first.docker("service", "update", "--detach", "--no-resolve-image", "--env-add", "A=1", "night")
        self.first.skein("access", "create", "reader", "--read-only", "--scope", "catalog", status=1)
        self.assertIn("needs a newer version of skein on all managers", self.first.stderr)
        self.first.docker("secret", "create", "pw", "-", typed="one")
        self.first.skein("secret", "update", "pw", self.write("two"))

        def digests() -> set[str]:
            return {host.skein("log", "replay").splitlines()[2] for host in (self.first, self.second)}

        wait_until(lambda: len(digests()) == 1, digests)

    def test_a_log_of_the_first_level_rises_and_a_worker_that_is_too_old_is_refused(self) -> None:
        self.first.program = self.second.program = unpacked("skeind", self.first.home, TOO_OLD)
        self.found()
        self.second.join(self.first)
        self.first.docker("node", "update", "--availability", "pause", self.first.name)
        self.first.create("db", *VOLUME)
        self.first.wait_running("db", 1)
        self.first.docker("node", "update", "--availability", "active", self.first.name)
        self.start_as(self.first, None)
        wait_until(lambda: self.first.http("GET", "/v1.44/swarm")[0] == 200, self.first.log)
        wait_until(lambda: UPGRADE_FIRST in self.first.log(), self.first.log)
        self.start_as(self.second, self.old)
        wait_until(lambda: self.first.nodes()[self.second.name][0] == "Ready", self.first.nodes)
        wait_until(lambda: self.owners() == "data node2", self.owners)
        wait_until(lambda: self.settings()["volumes.wait"] == "on", self.settings)
        self.assertNotIn("skein setting set", self.first.skein("doctor", status=None))

        self.first.docker("node", "promote", self.second.name, status=1)
        self.assertIn("update it before it becomes a manager", self.first.stderr)
        self.deploy_by_the_old_client()

    def settings(self) -> dict[str, str]:
        rows = self.first.skein("setting", "ls", "--format", "{{.Name}} {{.Value}}", status=None).splitlines()
        return dict(row.split() for row in rows)

    def test_a_worker_that_serves_routes_goes_on_without_a_break(self) -> None:
        self.first.program = self.old
        self.found()
        self.second.join(self.first)
        self.first.create("web", *route_labels(host="web.test", port=80, https="off"))
        wait_until(lambda: self.second.curl("-fH", "Host: web.test", self.second.address)[0] == 0, self.second.log)
        proxy = proxy_pid(self.second)
        self.start_as(self.first, None)
        wait_until(lambda: "http.managers-only on" in self.first.skein("log", "tail", status=None), self.first.log)
        wait_until(lambda: self.first.skein("route", "nodes").count("serving") == 2, self.first.log)
        self.assertEqual(self.first.get("/nodes/" + self.second.name)["Spec"]["Labels"], {"skein.entry": "upgraded"})
        self.assertEqual(proxy_pid(self.second), proxy)

    def test_an_upgraded_entry_node_stores_requests_and_fails_none(self) -> None:
        self.first.program = self.old
        self.found()
        client = Client(self.lab.outside())
        create_site(self.first, "web", host="web.test", port=80, https="off")
        client.wait_for(self.first, "web.test")
        former = proxy_pid(self.first)
        with Load(client, [self.first], "web.test") as load:
            load.wait_for_more()
            self.start_as(self.first, None)
            wait_until(lambda: "POST http://web.test/slow/0.5" in self.first.skein("route", "logs", status=None),
                       self.first.log)
            load.wait_for_more()
        self.assertEqual(load.failures, [])
        stat = pathlib.Path(f"/proc/{former}/cmdline")
        wait_until(lambda: not stat.exists() or not stat.read_bytes(), "the former proxy has ended")

    def test_settings_and_images_become_safe_with_the_last_manager_and_no_task_restarts(self) -> None:
        def upgrade(host: Any, program: str | None) -> None:
            self.start_as(host, program)
            wait_until(lambda: [row[0] for row in self.first.nodes().values()] == ["Ready"] * 2
                       if self.first.http("GET", "/v1.44/nodes")[0] == 200 else False, host.log, 60)

        def deploy() -> set[str]:
            file = "{version: '3.8', services: {web: {image: 'skein/whoami:1', deploy: {replicas: 2}}}}"
            self.first.docker("stack", "deploy", "--resolve-image", "never", "-c", "-", "shop", typed=file)
            self.first.wait_running("shop_web", 2)
            return {task["ID"] for task in self.first.tasks("shop_web", running=False)}

        self.first.program = self.second.program = unpacked("skeind", self.first.home, TOO_OLD)
        self.found()
        self.second.join(self.first, "manager")
        wait_until(lambda: self.first.nodes()[self.second.name][2] == "Reachable", self.first.nodes)
        for host in (self.first, self.second):
            upgrade(host, self.old)
        for value in ("on", "off"):
            wait_until(lambda v=value: self.first.skein("setting", "set", "volumes.move", v, status=None), "it is set")
        tasks = deploy()
        upgrade(self.first, None)
        self.assertEqual(deploy(), tasks)
        self.assertEqual(set(self.settings().values()), {"off", "0.0.0.0/0"})  # it trusts all networks
        upgrade(self.second, None)
        wait_until(lambda: self.settings().get("values.hide") == "on", self.settings)
        self.assertEqual((self.settings()["volumes.wait"], self.settings()["volumes.move"]), ("on", "off"))
        self.assertIn("volumes.wait on", self.first.skein("log", "tail", "--filter", "type=SettingChanged"))
        self.assertEqual(deploy(), tasks)
        self.first.docker("tag", "skein/whoami:2", "skein/whoami:1")
        self.first.docker("service", "scale", "--detach", "shop_web=4")
        self.assertLess(tasks, {task["ID"] for task in self.first.wait_running("shop_web", 4)})
        images = {host.docker("inspect", "-f", "{{.Image}}", container) for host in (self.first, self.second)
                  for container in host.docker("ps", "-q").split()}
        self.assertEqual(len(images), 1)

    def deploy_by_the_old_client(self) -> None:
        """It tries the deployment on a copy of the state first."""
        client = [unpacked("skein", self.first.home), "--host", "unix://%s/control.sock" % self.first.exec_root]
        done = subprocess.run(client + ["stack", "deploy", "--detach", "--resolve-image", "never", "-c", "-", "shop"],
                              input="services: {web: {image: 'skein/whoami:1', deploy: {replicas: 0}}}",
                              capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.first.docker("service", "scale", "--detach", "shop_web=1")
        self.first.wait_running("shop_web", 1)


if __name__ == "__main__":
    unittest.main()
