"""Flags mean to `skein` what they mean to the stock `docker` client."""
import json
import unittest

import registry
import shell_image
from lab import Lab, wait_until
from one_node import OneNodeTest

SERVICE = ("--replicas 0 --network front --network back --cap-add NET_ADMIN --cap-drop CHOWN --user me "
           "--host db:10.0.0.1 --host db:10.0.0.2 --publish 8080:80 --publish target=80,published=8081,mode=host "
           "--ulimit nofile=10 --mount src=old,dst=/data --log-driver json-file --log-opt max-size=1m "
           "--health-cmd true --sysctl net.core.somaxconn=1 --label b=1 --container-label b=1")
UPDATES = ("--network-rm front", "--network-rm back --network-add name=back,alias=other", "--cap-drop net_admin",
           "--cap-add CAP_CHOWN", "--cap-add RESET", "--cap-drop RESET", "--cap-drop KILL", "--host-rm db:10.0.0.1",
           "--host-rm db:10.0.0.9", "--host-rm db", "--publish-rm 80", "--publish-rm target=80,mode=host",
           "--publish-add 8080:80", "--mount-add src=new,dst=/data", "--ulimit-add nofile=20", "--log-driver local",
           "--health-cmd=", "--user=", "-w=/there", "--read-only=false --read-only", "--read-only --read-only=false",
           "--log-driver=", "--sysctl-rm net.core.somaxconn=1", "--ulimit-rm nofile=10", "--container-label-rm b",
           "--container-label-add c=2 --container-label-add a --container-label-add b=3=4")
CREATIONS = ("--entrypoint=", "--network one --network two", "--network name=one,alias=other", "--add-host a=10.0.0.1",
             "--add-host b:[::1]", "-h named", "-v /anonymous", "-v .:/there", "-e=A=b", "-i", "-it=false", "--")


def comparable(value):
    """Without the order of lists, empty values, and the spelling of capabilities."""
    if isinstance(value, dict):
        return {key: each for key, each in ((key, comparable(each)) for key, each in value.items()) if each}
    if isinstance(value, list):
        return sorted(map(comparable, value), key=lambda each: json.dumps(each, sort_keys=True))
    return value.removeprefix("CAP_") if isinstance(value, str) else value


class SameFlagsTest(OneNodeTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.node.docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        for name, driver in (("front", "overlay"), ("back", "overlay"), ("one", "bridge"), ("two", "bridge")):
            cls.node.docker("network", "create", "--driver", driver, name)

    def updated(self, client, flags):
        self.node.create("web", *SERVICE.split(), image=shell_image.NAME)
        try:
            client("service", "update", "--detach", "--no-resolve-image", *flags.split(), "web")
            spec = self.node.get("/services/web")["Spec"]
            return comparable([spec["TaskTemplate"], spec["EndpointSpec"]])
        finally:
            self.node.docker("service", "rm", "web")

    def created(self, client, flags):
        made = client("create", *flags.split(), shell_image.NAME, "echo", "--x=")
        shown = self.node.get("/containers/%s/json" % made)
        config, host = shown["Config"], shown["HostConfig"]
        networks = {name: [each["Aliases"]] for name, each in shown["NetworkSettings"]["Networks"].items()}
        keys = ("Entrypoint", "Cmd", "Env", "Volumes", "OpenStdin", "StdinOnce", "Tty")
        return comparable([{key: config[key] for key in keys}, config["Hostname"] == "named", host["Binds"],
                           host["ExtraHosts"], networks])

    def test_service_update(self):
        for flags in UPDATES:
            with self.subTest(flags=flags):
                self.assertEqual(self.updated(self.node.skein, flags), self.updated(self.node.docker, flags))

    def test_both_refuse_a_second_config_for_a_file_and_a_name_server_without_an_address(self):
        for name in ("first", "second"):
            self.node.docker("config", "create", name, "-", typed=name)
        for client in (self.node.docker, self.node.skein):
            client("service", "create", "-d", "--no-resolve-image", "--name", "web", "--replicas", "0", "--config",
                   "first", shell_image.NAME)
            client("service", "update", "-d", "--config-add", "source=second,target=first", "web", status=1)
            client("service", "update", "-d", "--dns-add", "bad", "web", status=125)
            client("service", "rm", "web")

    def test_create(self):
        for flags in CREATIONS:
            with self.subTest(flags=flags):
                self.assertEqual(self.created(self.node.skein, flags), self.created(self.node.docker, flags))

    def test_run_ends_with_its_input_and_removes_its_volumes(self):
        before = self.node.docker("volume", "ls", "-q")
        words = ["run", "--rm", "-i", "-v", "/anonymous", "--", shell_image.NAME, "wc", "-c"]
        self.assertEqual(self.node.skein(*words, typed="four"), "4")
        self.assertEqual(self.node.docker("volume", "ls", "-q"), before)

    def test_stop_waits_as_long_as_the_container_says(self):
        slow = "trap 'sleep 3; exit 0' TERM; echo ready; while :; do sleep 0.1; done"
        self.node.docker("run", "-d", "--name", "slow", "--stop-timeout", "0", shell_image.NAME, "sh", "-c", slow)
        wait_until(lambda: self.node.docker("logs", "slow"), "its trap")
        self.node.skein("stop", "slow")
        self.assertEqual(self.node.skein("wait", "slow"), "137")

    def test_a_forced_removal_of_nothing_succeeds(self):
        for client in (self.node.docker, self.node.skein):
            for verb in ("rm", "rmi"):
                client(verb, "-f", "missing")
                client(verb, "missing", status=1)

    def test_pruning_everything_keeps_named_volumes(self):
        self.node.docker("volume", "create", "--label", "prune=me", "named")
        self.node.skein("system", "prune", "--all", "--volumes", "--force", "--filter", "label=prune=me")
        self.assertIn("named", self.node.docker("volume", "ls", "-q").split())

    def test_attach_returns_the_status_of_the_container(self):
        self.node.docker("create", "-i", "--name", "reader", shell_image.NAME, "sh", "-c", "read line; sleep 1; exit 4")
        self.node.skein("attach", "reader", status=1)
        self.assertIn("cannot attach to a stopped container", self.node.stderr)
        self.node.docker("start", "reader")
        self.node.skein("attach", "reader", typed="a line\n", status=4)

    def test_attach_returns_the_status_of_a_container_that_is_removed(self):
        for flags, script in ((["-i"], "read line; exit 5"), ([], "sleep 1; exit 5")):
            for client in (self.node.docker, self.node.skein):
                name = self.node.docker("run", "-d", "--rm", *flags, shell_image.NAME, "sh", "-c", script)
                client("attach", name, typed="a line\n", status=5)

    def test_an_empty_limit_is_refused(self):
        for flag in ("--memory=", "--cpus="):
            for client in (self.node.docker, self.node.skein):
                client("create", flag, shell_image.NAME, "true", status=125)

    def test_a_token_gets_no_other_life_or_rights_than_were_typed(self):
        for flags in (["--read-only", "--expires", ""], ["--read-only=false"]):
            self.node.skein("access", "create", *flags, "reader", status=125)

    def test_a_job_completes_as_many_tasks_as_run_at_once(self):
        self.node.skein("service", "create", "--detach", "--no-resolve-image", "--name", "job", "--mode",
                        "replicated-job", "--max-concurrent", "2", shell_image.NAME, "true")
        self.addCleanup(self.node.docker, "service", "rm", "job")
        self.assertEqual(self.node.get("/services/job")["Spec"]["Mode"]["ReplicatedJob"]["TotalCompletions"], 2)

    def test_networks_and_shared_layers_are_shown_alike(self):
        self.node.docker("network", "create", "--label", "team=shop", "shown")
        self.node.docker("run", "-d", "--name", "member", "--network", "shown", shell_image.NAME, "sleep", "1000")
        self.node.docker("commit", "member", "child:1")
        for words in (["network", "inspect", "--format", "{{.Labels.team}} {{len .Containers}}", "shown"],
                      ["system", "df", "--format", "{{.Size}}"]):
            self.assertEqual(self.node.skein(*words).splitlines()[0], self.node.docker(*words).splitlines()[0])

    def test_a_login_is_stored_under_its_host(self):
        registry.start(self, self.node)
        self.node.skein("login", "-u", "me", "-p", "word", "http://%s/v2/" % registry.ADDRESS)
        self.assertIn("Removing login credentials", self.node.skein("logout", registry.ADDRESS))

    def test_the_printed_command_joins_a_node(self):
        with Lab() as lab:
            manager, worker = lab.host().start(), lab.host().start()
            said = manager.skein("swarm", "init", "--advertise-addr", manager.address, "--default-addr-pool",
                                 "10.20.0.0/16,10.30.0.0/16")
            (line,) = [line for line in said.splitlines() if "--token" in line]
            self.assertIn("joined a swarm as a worker", worker.skein(*line.split()[1:]))

    def test_what_an_unset_variable_leaves_is_refused(self):
        for words in (["swarm", "leave", "--force="], ["volume", "prune", "-f", "--all="], ["stop", "-t", "", "box"],
                      ["swarm", "update", "--task-history-limit", ""], ["swarm", "update", "--task-history-limit="]):
            for client in (self.node.docker, self.node.skein):
                client(*words, status=125)
        file = self.node.home + "/shipped"
        for words in (["log", "ship", file, "--keep", ""], ["log", "ship", file, "--keep", "-1"], ["cp", "box:/f", ""],
                      ["log", "ship", file, "--cursor", file], ["volume", "release", "--service", "", "rows"],
                      ["volume", "restore", "--from-backup", "--backup", "", "rows"], ["import", "", "app:1"],
                      ["stack", "config", "-c", ""]):
            self.node.skein(*words, status=125)
        self.node.skein("secret", "create", "key", self.node.home, status=1)
        self.assertIn("Is a directory", self.node.stderr)


if __name__ == "__main__":
    unittest.main()
