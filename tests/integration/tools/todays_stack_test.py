"""A project that was written for Compose on one host runs as a stack."""
import json
import os
import unittest
from pathlib import Path

import shell_image
from lab import Lab, wait_until

FILES = {
    "compose.yaml": """
name: shop
include: [db/compose.yaml]
services:
  web:
    extends: {file: base.yaml, service: base}
    depends_on: [db]
    env_file: [web.env, {path: missing.env, required: false}]
    shm_size: 100m
    tmpfs: /scratch:size=1m
    mem_limit: 64m
    group_add: [50]
    security_opt: ["no-new-privileges:true"]
    configs: [greeting]
    secrets: [token]
    networks: [back]
  tool:
    extends: {file: base.yaml, service: base}
    profiles: [tools]
    secrets: [absent]
configs: {greeting: {content: "hello ${WHO}"}}
secrets: {token: {environment: TOKEN}, absent: {environment: ONLY_FOR_TOOLS}}
""",
    "base.yaml": "services: {base: {image: '${IMAGE}', command: sleep 1000, stop_grace_period: 0s, restart: always}}",
    "db/compose.yaml": "services: {db: {image: skein/whoami:1, networks: [back]}}\nnetworks: {back: {driver: bridge}}",
    ".env": "\ufeffIMAGE=%s\r\nWHO='the world'\r\nTOKEN=hunter2 # a comment\r\n" % shell_image.NAME,
    "tools.env": "IMAGE=%s\nTOKEN=hunter2\nWHO='the world'\nONLY_FOR_TOOLS=1\n" % shell_image.NAME,
    "web.env": 'QUOTED="a ${WHO}"\n',
}


class TodaysStackTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Lab()).daemon().start().swarm()
        shell_image.load(cls.node)
        os.mkdir(cls.node.home + "/db")
        for name, text in FILES.items():
            Path(cls.node.home, name).write_text(text, encoding="utf-8")

    def deploy(self, *words, file="compose.yaml", status=0):
        self.node.skein("stack", "deploy", "--resolve-image", "never", "-c", os.path.join(self.node.home, file), *words,
                        status=status)
        return self.node.stderr

    def refusal(self, text):
        Path(self.node.home, "other.yaml").write_text(text, encoding="utf-8")
        return self.deploy("other", file="other.yaml", status=1)

    def test_its_tasks_get_what_the_files_say(self):
        self.assertNotIn("Ignoring", self.deploy())
        web = wait_until(lambda: self.node.docker("ps", "-q", "--filter", "name=shop_web"), "its task")
        script = ("echo $QUOTED; cat /greeting /run/secrets/token; echo; id -G; grep NoNewPrivs /proc/self/status; "
                  "df -k /dev/shm /scratch | awk 'NR > 1 {print $2}'; stat -c %a /dev/shm; "
                  "wget -qO/dev/null db && echo db")
        self.assertEqual(self.node.docker("exec", web, "sh", "-c", script).splitlines(),
                         ["a the world", "hello the worldhunter2", "0 50", "NoNewPrivs:\t1", "102400", "1024", "1777",
                          "db"])
        self.assertEqual(json.loads(self.node.docker("inspect", web))[0]["HostConfig"]["Memory"], 64 << 20)
        self.assertNotIn("hunter2", self.node.skein("stack", "config", "-c", self.node.home + "/compose.yaml"))
        self.assertIn("the variable ONLY_FOR_TOOLS is not set", self.deploy("--profile", "tools", status=1))
        self.deploy("-d", "--profile", "tools", "--env-file", self.node.home + "/tools.env")
        self.deploy("-d", "--prune")
        self.assertEqual(self.node.docker("service", "ls", "--format", "{{.Name}}").split(),
                         ["shop_db", "shop_tool", "shop_web"])

    def test_what_would_be_less_safe_on_a_cluster_is_refused(self):
        for keys, cause in (("ports: ['127.0.0.1:5432:5432']", "the address 127.0.0.1 of port 5432"),
                            ("network_mode: 'service:vpn'", "network_mode service:vpn is not supported"),
                            ("runtime: runsc", "runtime is not supported"), ("volumes_from: [b]", "volumes_from"),
                            ("extends: a", "refers to itself"), ("extends: b", "no such service")):
            self.assertIn(cause, self.refusal("name: a\nservices: {a: {image: x, %s}}" % keys))
        self.assertIn("other.yaml refers to itself", self.refusal("include: [other.yaml]"))

    def test_a_file_of_docker_keeps_the_values_of_its_variables_when_it_gets_a_newer_key(self):
        for more in ("", "name: a\n"):
            Path(self.node.home, "old.yaml").write_text(
                more + "version: '3.8'\nservices: {a: {image: 'x:$WHO-alpine', env_file: web.env}}", encoding="utf-8")
            printed = self.node.skein("stack", "config", "-c", self.node.home + "/old.yaml")
            self.assertIn("image: x:the world\n", printed + "\n")
            self.assertIn(r'QUOTED: "\"a $${WHO}\""', printed)
            self.assertIn("QUOTED keeps its quotes", self.node.stderr)


if __name__ == "__main__":
    unittest.main()
