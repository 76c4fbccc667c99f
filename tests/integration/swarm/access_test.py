"""Who did what: on nodes, with certificates, behind sudo, for which reason; and who may not."""
import json
import os
import signal
import subprocess
import unittest
from typing import Any

import certificates
import shell_image
from authorization_plugin import AuthorizationPlugin
from lab import Lab, wait_until

RULES = {"rules": [{"users": ["root"], "deny": ["service rm"], "labels": ["tier=prod"], "message": "ask olga"}]}


class AccessTest(unittest.TestCase):
    """A manager that other machines reach by TLS, and a worker."""

    @classmethod
    def setUpClass(cls) -> None:
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.manager = cls.lab.host()
        certificates.make(cls.manager.home, cls.manager.address, alice="/CN=alice", eve="/OU=auditor/CN=eve")
        cls.rules = os.path.join(cls.manager.home, "rules.json")
        cls.write_rules({"rules": []})
        cls.settings = os.path.join(cls.manager.home, "skeind.json")
        cls.write_plugins()
        cls.manager.flags += ["-H", "unix://" + cls.manager.socket, "-H", "tcp://0.0.0.0:2376", "--access-rules",
                              cls.rules, "--config-file", cls.settings] + certificates.server_flags(cls.manager.home)
        cls.manager.start().docker("swarm", "init", "--advertise-addr", cls.manager.address)
        cls.worker = cls.lab.host().start()
        cls.worker.join(cls.manager)
        for node in (cls.manager, cls.worker):
            shell_image.load(node)

    @classmethod
    def write_rules(cls, rules: Any) -> None:
        with open(cls.rules, "w", encoding="utf-16") as file:  # as PowerShell saves it
            json.dump(rules, file)

    @classmethod
    def write_plugins(cls, *names: str) -> None:
        with open(cls.settings, "w", encoding="utf-8") as file:
            json.dump({"authorization-plugins": names}, file)

    def reload(self, said: str) -> None:
        before = self.manager.log().count(said)
        self.manager.process.send_signal(signal.SIGHUP)
        wait_until(lambda: self.manager.log().count(said) > before, self.manager.log)

    def events(self, kind: str) -> list[dict[str, Any]]:
        status, text = self.manager.http("GET", "/skein/v2/log?from=1", raw=True)
        self.assertEqual(status, 200)
        return [event for event in map(json.loads, text.splitlines()) if event["type"] == kind]

    def noted(self, action: str, **wanted: str) -> dict[str, Any]:
        """The last access like this, once the log has it."""
        def found() -> list[dict[str, Any]]:
            return [line for line in self.events("AccessLogged") if line["event"]["action"] == action and all(
                value in line["event"].get(key, line.get(key, "")) for key, value in wanted.items())]
        return wait_until(found, lambda: "the log has %s %s; it has %s" % (
            action, wanted, [line["event"] for line in self.events("AccessLogged")[-5:]]))[-1]

    def far(self, client: str, path: str) -> tuple[str, str]:
        """By TLS, from the worker's machine. -> (status, body)"""
        out = self.worker.curl("-w", "\n%{http_code}", "https://%s:2376%s" % (self.manager.address, path),
                               *certificates.curl_flags(self.manager.home, client))[1]
        body, _, status = out.rpartition("\n")
        return status, body

    def test_exec_and_run_on_a_worker_are_in_the_log_without_secrets(self) -> None:
        worker = self.worker
        worker.docker("run", "-d", "--name", "box", "--privileged", "-e", "KEY=variable-secret", "-v", "/tmp:/host:ro",
                      shell_image.NAME, "sleep", "1000")
        worker.docker("exec", "-e", "KEY=variable-secret", "box", "echo", "argument-secret")
        made, ran = self.noted("container create", name="box"), self.noted("container exec", name="box")
        self.assertEqual((made["principal"], made["event"]["image"]), ("root (uid 0)", shell_image.NAME))
        self.assertEqual(made["event"]["mounts"], ["/tmp:/host:ro"])
        self.assertEqual(made["event"]["options"], ["privileged"])
        self.assertEqual(ran["event"]["program"], "echo")
        names = {node["ID"]: node["Description"]["Hostname"] for node in self.manager.get("/v1.44/nodes")}
        self.assertEqual(names[ran["origin_node"]], "node2")
        worker.docker("rm", "-f", "box")
        self.noted("container rm", name="box")
        self.assertNotIn("-secret", json.dumps(self.events("AccessLogged")))

    def test_options_that_weaken_confinement_are_named(self) -> None:
        flags = ("--pid=container:first --security-opt=seccomp=unconfined --security-opt=systempaths=unconfined "
                 "--security-opt=no-new-privileges=false --device=/dev/null:/dev/other").split()
        self.worker.docker("run", "-d", "--name", "first", shell_image.NAME, "sleep", "1000")
        self.worker.docker("create", "--name", "wide", *flags, "--device-cgroup-rule", "b 8:* rw",
                           *("--volume=/tmp:/m%d" % number for number in range(24)), shell_image.NAME, "true")
        made = self.noted("container create", name="wide")["event"]
        self.assertEqual(made["options"], [
            "pid=container:first", "seccomp=unconfined", "systempaths=unconfined", "no-new-privileges=false",
            "device=/dev/null", "device-cgroup-rule=b 8:* rw"])
        self.assertEqual(made["mounts"][19:], ["(5 more)"])
        self.assertFalse(self.noted("container create", name="first")["event"].get("options"))
        lists = self.worker.get("/containers/first/json")["HostConfig"]
        older = {"MaskedPaths": [path for path in reversed(lists["MaskedPaths"]) if path != "/proc/interrupts"]}
        for name, config, options in (("older", older, None),
                                      ("open", {"ReadonlyPaths": ["/proc/bus"]}, ["systempaths=custom"])):
            self.worker.http("POST", "/containers/create?name=" + name,
                             {"Image": shell_image.NAME, "Cmd": ["true"], "HostConfig": config})
            self.assertEqual(self.noted("container create", name=name)["event"].get("options") or None, options)
        self.worker.docker("rm", "-f", "wide", "first", "older", "open")

    def test_reading_tokens_and_keys_and_a_backup_are_noted(self) -> None:
        manager = self.manager
        manager.docker("swarm", "join-token", "-q", "worker")
        manager.skein("backup", manager.home + "/backup.tar")
        for action in ("swarm join-token", "backup"):
            self.noted(action, principal="root (uid 0)")
        manager.docker("service", "rm", "nothing-like-that", status=1)
        self.noted("service rm", refusal="not found")

    def test_a_reason_comes_with_the_command_from_either_client(self) -> None:
        manager, settings = self.manager, os.path.join(self.manager.home, "config.json")
        with open(settings, "w", encoding="utf-8") as file:
            json.dump({"HttpHeaders": {"Skein-Reason": "ticket 4711"}}, file)
        self.addCleanup(os.unlink, settings)
        manager.docker("config", "create", "with-reason", "-", typed="x")
        made = self.events("ConfigCreated")[-1]
        self.assertEqual((made["reason"], made["principal"]), ("ticket 4711", "root (uid 0)"))
        manager.skein("--reason", "x" * 100000, "config", "ls")
        self.assertIn("only the first 256 bytes of a reason", manager.stderr)
        manager.skein("--reason", "spring cleaning", "config", "rm", "with-reason")
        self.assertEqual(self.events("ConfigRemoved")[-1]["reason"], "spring cleaning")
        self.assertIn("(reason: ticket 4711)", manager.skein("log", "tail", "--filter", "reason=ticket 4711"))

    def test_why_names_the_person_who_killed_a_task_and_shows_its_last_words(self) -> None:
        manager = self.manager
        manager.docker("service", "create", "--detach", "--no-resolve-image", "--name", "frail", "--constraint",
                       "node.hostname==node1", "--restart-condition", "none", shell_image.NAME, "sh", "-c",
                       "echo the last words; exec sleep 1000")
        task = manager.wait_running("frail", 1)[0]["ID"]
        wait_until(lambda: "the last words" in manager.docker("service", "logs", "--raw", "frail"), "it speaks")
        manager.docker("kill", manager.docker("ps", "-q", "--filter", r"name=^frail\."))
        why = wait_until(lambda: [text for text in [manager.skein("why", "--records", task)]
                                  if "TaskFailureDescribed" in text],
                         lambda: "the end is explained: " + manager.skein("why", task))[0]
        for text in ("root (uid 0) via Docker-Client", "AccessLogged", "container kill frail.", "non-zero exit (137)",
                     "stdout: the last words"):
            self.assertIn(text, why)
        manager.docker("service", "rm", "frail")

    def test_somebody_who_became_root_by_sudo_is_named(self) -> None:
        with open("/proc/self/loginuid", encoding="ascii") as file:
            if int(file.read()) != 4294967295:
                self.skipTest("this process has a login of its own, which counts more than sudo's word")
        command = ["env", "SUDO_UID=65534", "docker", "-H", "unix://" + self.manager.socket, "config", "create",
                   "by-sudo", "-"]
        subprocess.run(command, input=b"x", check=True, capture_output=True, timeout=30)
        made = self.events("ConfigCreated")[-1]
        self.assertEqual((made["principal"], made["acting_as"]), ("nobody (uid 65534)", "root (uid 0)"))

    def test_certificates_name_people_and_an_auditor_reads_only_the_log(self) -> None:
        self.assertEqual(self.far("alice", "/v1.44/services")[0], "200")
        status, log = self.far("eve", "/skein/v2/log")
        self.assertEqual(status, "200")
        self.assertIn("ClusterFounded", log)
        for path in ("/v1.44/services", "/v1.44/swarm", "/v1.44/containers/json"):
            status, answer = self.far("eve", path)
            self.assertEqual(status, "403", path)
            self.assertIn("the certificate of an auditor", answer)
        self.noted("swarm join-token", principal="eve (TLS certificate)", refusal="auditor")
        self.assertNotEqual(self.far("", "/v1.44/services")[0], "200")
        self.noted("login", refusal="TLS: ", principal="client at " + self.worker.address)

    def test_rules_are_read_again_and_say_why_they_deny(self) -> None:
        manager = self.manager
        for name, tier in (("shop", "prod"), ("trial", "test")):
            manager.docker("service", "create", "--detach", "--no-resolve-image", "--label", "tier=" + tier,
                           "--replicas", "0", "--name", name, shell_image.NAME)
        self.write_rules({"rules": [{"deny": ["service remove"]}]})
        self.reload("unknown command")
        self.assertIn('unknown command "service remove"', manager.log().replace("\\", ""))
        self.write_rules(RULES)
        self.reload("Reloaded configuration")
        why = 'a rule of this node does not let root do "service rm" on what has the label tier=prod: ask olga'
        manager.docker("service", "rm", "shop", status=1)
        self.assertIn(why, manager.stderr)
        manager.skein("service", "rm", "shop", status=1)
        self.assertIn(why, manager.stderr)
        manager.docker("service", "rm", "trial")
        self.noted("service rm", refusal="ask olga", via="skein/")
        self.write_rules({"rules": []})
        self.reload("Reloaded configuration")
        manager.docker("service", "rm", "shop")

    def test_an_authorization_plugin_is_asked_about_each_request(self) -> None:
        manager, plugin = self.manager, AuthorizationPlugin("skein-test", self.manager.plugin_folder)
        self.addCleanup(plugin.close)
        self.addCleanup(self.reload, "Reloaded configuration")
        self.addCleanup(self.write_plugins)
        self.write_plugins(plugin.name)
        self.reload("Reloaded configuration")
        self.assertIn("Authorization: " + plugin.name, manager.docker("info"))
        run = ["run", "--rm", "-i", "--name", "asked"]
        self.assertEqual(manager.docker(*run, shell_image.NAME, "cat", typed="through the stream"),
                         "through the stream")
        manager.docker(*run, "--privileged", shell_image.NAME, "true", status=125)
        why = "authorization denied by plugin %s: privileged containers are not allowed" % plugin.name
        self.assertIn("Error response from daemon: " + why, manager.stderr)
        self.noted("container create", refusal=why, name="asked", principal="root (uid 0)")
        self.assertEqual(self.far("alice", "/v1.44/services")[0], "200")
        self.assertEqual([(told["User"], told["UserAuthNMethod"]) for told in plugin.asked if "User" in told],
                         [("alice", "TLS")])
        self.write_plugins("skein-test-absent")
        self.reload("not reloaded")
        manager.docker(*run, "--privileged", shell_image.NAME, "true", status=125)
        self.write_plugins()
        self.reload("Reloaded configuration")
        manager.docker(*run, "--privileged", shell_image.NAME, "true")

    def test_a_machine_that_is_not_let_in_is_noted_without_its_token(self) -> None:
        stranger = self.lab.host().start()
        token = self.manager.docker("swarm", "join-token", "-q", "worker")
        wrong = token[:-10] + token[-10:][::-1]  # of this swarm, by its digest, but not the secret
        stranger.docker("swarm", "join", "--token", wrong, self.manager.address + ":2377", status=1)
        self.noted("swarm join", refusal="valid join token", principal="client at " + stranger.address)
        self.assertNotIn(wrong, json.dumps(self.events("AccessLogged")))


class NodeAloneTest(unittest.TestCase):
    def test_outside_of_a_swarm_the_daemons_log_has_it(self) -> None:
        with Lab() as lab:
            node = lab.daemon().start()
            shell_image.load(node)
            node.docker("run", "--rm", "--name", "lone", "-e", "KEY=variable-secret", shell_image.NAME, "true")
            wait_until(lambda: 'action="container start" principal="root (uid 0)"' in node.log(), node.log)
            self.assertNotIn("variable-secret", node.log())


if __name__ == "__main__":
    unittest.main()
