"""Every flag of `docker service create` has its effect inside the container, told by the container itself."""
import json
import os
import unittest

import shell_image
from lab import Lab, wait_until

# What the container sees, a word and the rest of the line each.
REPORT = r"""
say() { name=$1; shift; echo "$name: $*"; }
say env "$A,$B,$WHO,$EMPTY."; say hostname "$(hostname)"; say user "$(id -u):$(id -g)"; say groups "$(id -G)"
say folder "$(pwd)"; say first "$(tr '\0' ' ' </proc/1/cmdline | head -n 1)"; say terminal "$(tty)"
say files "$(ulimit -n) $(ulimit -Hn)"; say capabilities "$(grep CapBnd /proc/self/status | cut -f2)"
say sysctl "$(cat /proc/sys/net/ipv4/ip_local_port_range)"; say oom "$(cat /proc/self/oom_score_adj)"
say root "$(touch /x 2>/dev/null && echo writable || echo read-only)"
say volume "$(cat /data/seed)"; say bind "$(cat /bound/file)"; say sealed "$(touch /bound/x 2>/dev/null || echo yes)"
say tmpfs "$(stat -c %a /scratch) $(df -k /scratch | tail -n1 | awk '{print $2}')"
say secret "$(stat -c '%a %u %g' /run/secrets/key) $(cat /run/secrets/key)"
say config "$(stat -c '%a %u %g' /etc/app.conf) $(cat /etc/app.conf)"
say template "$(cat /templated)"
say hosts "$(grep db /etc/hosts)"; say resolv "$(grep -v ^nameserver /etc/resolv.conf | tr '\n' ' ')"
say generic "$DOCKER_RESOURCE_GPU $DOCKER_RESOURCE_BANANAS"
say done yes
trap 'echo caught USR1; exit 0' USR1
while :; do sleep 0.1; done
"""


class ServiceFlagsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.clean)
        cls.node = cls.lab.daemon(flags=["--node-generic-resource", "gpu=one,gpu=two",
                                         "--node-generic-resource", "bananas=3"]).start()
        cls.node.docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        shell_image.load(cls.node)

    def create(self, name, *flags, command):
        client = self.node.docker
        if "--oom-score-adj" in flags and "--oom-score-adj" not in client("service", "create", "--help"):
            client = self.node.skein  # the docker client 20.10 lacks this flag
        client("service", "create", "--detach", "--no-resolve-image", "--name", name, *flags, shell_image.NAME,
               *command)

    def path(self, name, text):
        path = os.path.join(self.node.home, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def logs(self, service):
        return self.node.docker("service", "logs", "--raw", service).replace("\r", "")

    def report(self, service):
        text = wait_until(lambda: "done: yes" in self.logs(service) and self.logs(service),
                          lambda: service + " reports:\n" + self.node.docker("service", "ps", "--no-trunc", service))
        return dict(line.split(": ", 1) for line in text.splitlines() if ": " in line)

    def cgroup(self, container, name):
        """A cgroup file of a container, v2 or v1."""
        found = [os.path.join(folder, container, name) for folder in self.node.cgroup_folders()]
        found = [path for path in found if os.path.exists(path)]
        if not found:
            return None
        with open(found[0], encoding="ascii") as file:
            return file.read().split()

    def test_every_flag_reaches_the_container(self):
        node = self.node
        node.docker("secret", "create", "password", self.path("password", "s3cret"))
        node.docker("config", "create", "app", self.path("app", "port=80"))
        node.docker("config", "create", "--template-driver", "golang", "app-templated",
                    self.path("template", '{{.Service.Name}} on {{.Node.Hostname}} {{env "A"}} {{secret "key"}}'))
        os.mkdir(os.path.join(node.home, "bound"))
        self.path("bound/file", "from the host")
        self.create(
            "all", "--env", "A=1", "--env-file", self.path("env", "B=from a file\nEMPTY=\n"),
            "--env", "WHO={{.Service.Name}}.{{.Task.Slot}}", "--hostname", "h-{{.Task.Slot}}", "--user", "ana",
            "--group", "77", "--workdir", "/made/here", "--stop-signal", "USR1", "--stop-grace-period", "50s",
            "--limit-cpu", "0.5", "--limit-memory", "64M", "--limit-pids", "40", "--reserve-cpu", "0.1",
            "--reserve-memory", "16M", "--ulimit", "nofile=123:456", "--cap-drop", "ALL", "--cap-add", "NET_ADMIN",
            "--sysctl", "net.ipv4.ip_local_port_range=20000 30000", "--oom-score-adj", "500", "--init", "--read-only",
            "--tty", "--mount", "type=volume,source=kept,target=/data",
            "--mount", "type=bind,source=%s/bound,target=/bound,readonly" % node.home,
            "--mount", "type=tmpfs,target=/scratch,tmpfs-size=1M,tmpfs-mode=1770",
            "--secret", "source=password,target=key,uid=1000,gid=1001,mode=0400",
            "--config", "source=app,target=/etc/app.conf,uid=1000,mode=0440",
            "--config", "source=app-templated,target=/templated",
            "--host", "db:10.9.8.7", "--dns", "10.1.1.1", "--dns-search", "example.test", "--dns-option", "ndots:2",
            "--generic-resource", "gpu=1", "--generic-resource", "bananas=2", "--isolation", "default",
            "--container-label", "c=d", command=["sh", "-c", REPORT])
        told = self.report("all")
        task = node.wait_running("all", 1)[0]
        container = task["Status"]["ContainerStatus"]["ContainerID"]
        self.assertEqual(told.pop("first").split()[:2], ["/sbin/docker-init", "--"])
        self.assertRegex(told.pop("terminal"), "^/dev/(console|pts/0)$")
        self.assertEqual(told, {
            "env": "1,from a file,all.1,.", "hostname": "h-1", "user": "1000:1001", "groups": "1001 50 77",
            "folder": "/made/here", "files": "123 456", "capabilities": "0000000000001000",
            "sysctl": "20000\t30000", "oom": "500", "root": "read-only", "volume": "from the image",
            "bind": "from the host", "sealed": "yes", "tmpfs": "1770 1024", "secret": "400 1000 1001 s3cret",
            "config": "440 1000 0 port=80", "template": "all on %s 1 s3cret" % os.uname().nodename,
            "hosts": "10.9.8.7\tdb", "resolv": "search example.test options ndots:2 ", "generic": "one 2",
            "done": "yes"})
        memory = self.cgroup(container, "memory.max") or self.cgroup(container, "memory.limit_in_bytes")
        self.assertEqual(memory, [str(64 << 20)])
        pids = self.cgroup(container, "pids.max")
        self.assertEqual(pids, ["40"])
        cpu = self.cgroup(container, "cpu.max") or (self.cgroup(container, "cpu.cfs_quota_us") +
                                                    self.cgroup(container, "cpu.cfs_period_us"))
        self.assertEqual(cpu, ["50000", "100000"])
        self.the_signal_ends_it("all", task["ID"])

    def the_signal_ends_it(self, service, task):
        """With its grace of 50 s, only the signal it listens to can end it soon."""
        self.node.docker("service", "scale", "--detach", service + "=0")
        wait_until(lambda: "caught USR1" in self.logs(service) or not self.node.tasks(service, running=False),
                   "the stop signal arrives")
        wait_until(lambda: task not in [t["ID"] for t in self.node.tasks(service, running=False)], "the task is gone")

    def test_changing_a_flag_replaces_the_task_and_a_label_does_not(self):
        node = self.node
        self.create("change", "--env", "A=1", command=["sh", "-c", "echo A is $A; exec sleep 1000"])
        first = node.wait_running("change", 1)[0]["ID"]
        node.docker("service", "update", "--detach=false", "--label-add", "a=b", "change")
        self.assertEqual(node.wait_running("change", 1)[0]["ID"], first)
        node.docker("service", "update", "--detach=false", "--no-resolve-image", "--update-monitor", "0s", "--env-add",
                    "A=2", "--limit-memory", "32M", "change")
        second = node.wait_running("change", 1)[0]
        self.assertNotEqual(second["ID"], first)
        self.assertIn("A is 2", self.logs("change"))
        # An update that changes nothing leaves something to roll back to.
        node.docker("service", "update", "--detach", "change")
        node.docker("service", "rollback", "--detach=false", "change")
        spec = json.loads(node.docker("service", "inspect", "change"))[0]["Spec"]["TaskTemplate"]
        self.assertEqual(spec["ContainerSpec"]["Env"], ["A=1"])

    def test_secrets_and_configs_are_rotated_by_an_update(self):
        node = self.node
        for number in ("1", "2"):
            node.docker("secret", "create", "key." + number, self.path("key", "key " + number))
            node.docker("config", "create", "conf." + number, self.path("conf", "conf " + number))
        self.create("rotated", "--secret", "source=key.1,target=key", "--config", "source=conf.1,target=/conf",
                    command=["sh", "-c", "echo has $(cat /run/secrets/key), $(cat /conf); exec sleep 1000"])
        wait_until(lambda: "has key 1, conf 1" in self.logs("rotated"), "the first ones are there", 60)
        node.docker("service", "update", "--detach=false", "--no-resolve-image", "--update-monitor", "0s",
                    "--secret-rm", "key.1", "--secret-add", "source=key.2,target=key",
                    "--config-rm", "conf.1", "--config-add", "source=conf.2,target=/conf", "rotated")
        wait_until(lambda: "has key 2, conf 2" in self.logs("rotated"), "the second ones are there", 60)
        node.docker("secret", "rm", "key.1")  # nobody has it any more
        node.docker("config", "rm", "conf.1")
        node.docker("secret", "rm", "key.2", status=1)
        self.assertIn("secret 'key.2' is in use by the following service: rotated", node.stderr)
        node.docker("service", "rm", "rotated")

    def test_what_does_not_fit_says_which_filter_failed(self):
        node = self.node
        for name, flags, why in (
                ("gpus", ["--generic-resource", "gpu=9"], "insufficient resources on 1 node"),
                ("room", ["--reserve-memory", "900G"], "insufficient resources on 1 node"),
                ("crowd", ["--replicas", "2", "--replicas-max-per-node", "1"], "max replicas per node limit exceed"),
                ("where", ["--constraint", "node.platform.os!=linux"],
                 "scheduling constraints not satisfied on 1 node"),
                ("plug", ["--mount", "type=volume,source=x,target=/x,volume-driver=far"], "missing plugin on 1 node")):
            self.create(name, *flags, command=["sleep", "1000"])
            wait_until(lambda: "no suitable node (%s)" % why in node.docker("service", "ps", "--no-trunc", name),
                       lambda: "%s says why:\n%s" % (name, node.docker("service", "ps", "--no-trunc", name)))
            node.docker("service", "rm", name)
